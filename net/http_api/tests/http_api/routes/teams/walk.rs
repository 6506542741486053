//! Walks the whole route table: whatever alpha asks, bravo's things stay hidden and unchanged.
//!
//! Each route needs a request in `walk.txt`, unless it is about the cluster as a whole and refuses teams outright.

use http_api::authorize::Scope;
use http_api::{Watch, routes};
use state::{Snapshot, State};

use super::cluster::{Cluster, read_entries, split_request};
use crate::routes::fake::Fake;
use crate::routes::matrix::{first_of, methods};

/// What the other team must not learn. Names and IDs of host volumes are missing, because they are part of their node.
const SECRETS: &str = "marker-$team web-$team port-$team cron-$team batch-$team service-$team var-$team lock-$team \
    csi-$team vol-$team snap-$team quota-$team pool-$team acl-$team \
    $accessor $claim $deployment $eval $lock $role $scaling $secret";
/// What a node or a plugin must not be asked about on behalf of the other team.
const ON_NODES: &str = "$alloc $volume vol-$team snap-$team";

/// The effects of one request.
struct Outcome {
    status: u16,
    text: String,
    node_calls: String,
    state: Snapshot,
}

#[tokio::test]
async fn every_route_is_walked_or_refused_to_teams() {
    let cluster = Cluster::new().await;
    let table = routes::all::<Fake>();
    let mut walked = Vec::new();
    for (_, request) in requests() {
        let (method, uri, _) = split_request(&request);
        let path = uri.split('?').next().unwrap();
        let route = table.find(&method.parse().unwrap(), path).expect(&request).route;
        walked.push((route.method, route.path));
    }

    let mut missing = Vec::new();
    for route in table.all_routes().filter(|route| !walked.contains(&(route.method, route.path))) {
        let request = format!("{} {}", methods(route.method)[0], route.path);
        let mut is_refused = route.scope == Scope::Cluster;
        for namespace in ["alpha", "bravo", "*"] {
            is_refused &= try_out(&cluster, &cluster.alpha.token, &request, namespace).await.status == 403;
        }
        if !is_refused {
            missing.push(request);
        }
    }
    assert!(missing.is_empty(), "add these routes to walk.txt:\n{}", missing.join("\n"));
}

/// Without this, a request could be harmless merely because it is malformed.
#[tokio::test]
async fn every_request_works_for_the_owner() {
    let cluster = Cluster::new().await;
    let mut failures = Vec::new();
    for (expected, request) in requests() {
        let outcome = try_out(&cluster, &cluster.bravo.token, &cluster.bravo.fill(&request), "bravo").await;
        let is_as_expected = match expected.as_str() {
            "shows" => outcome.status == 200 && disclosed(&cluster, "", &outcome.text).is_some(),
            "node" => !outcome.node_calls.is_empty(),
            status => outcome.status.to_string() == status,
        };
        if !is_as_expected {
            failures.push(format!("{expected} {request:.100}: {} {:.200}", outcome.status, outcome.text));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[tokio::test]
async fn no_request_shows_or_changes_what_the_other_team_has() {
    let cluster = Cluster::new().await;
    let callers =
        [("alpha", cluster.alpha.token.as_str()), ("a task", "workload.alpha.web-alpha"), ("nobody", "")];
    let mut failures = Vec::new();
    for (_, template) in requests() {
        let mut requests = vec![cluster.alpha.fill(&template), cluster.bravo.fill(&template)];
        requests.dedup();
        for request in &requests {
            for (caller, token) in callers {
                for namespace in ["alpha", "bravo", "*"] {
                    let outcome = try_out(&cluster, token, request, namespace).await;
                    if let Some(breach) = breach(&cluster, request, &outcome) {
                        failures.push(format!("{request:.100} as {caller} in {namespace}: {breach}"));
                    }
                }
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[tokio::test]
async fn a_team_sees_only_its_own_fair_share() {
    let cluster = Cluster::new().await;
    for request in ["GET /v1/jobs/queue/shares", "GET /v1/ui/queue"] {
        let text = try_out(&cluster, &cluster.alpha.token, request, "*").await.text;
        assert!(text.contains("alpha") && !text.contains("bravo"), "{request}: {text}");
    }
}

/// The entries of `walk.txt`: what the owner gets, and the request.
fn requests() -> Vec<(String, String)> {
    let split = |entry: &String| {
        let (expected, request) = entry.split_once(' ').unwrap();
        (expected.to_owned(), request.trim_start().to_owned())
    };
    read_entries("teams/walk.txt").iter().map(split).collect()
}

/// Sends a request in a namespace, and then undoes its changes.
async fn try_out(cluster: &Cluster, token: &str, request: &str, namespace: &str) -> Outcome {
    let fake = &cluster.world.fake;
    let before = fake.snapshot();
    fake.take_node_calls();

    let (method, uri, body) = split_request(request);
    let separator = if uri.contains('?') { '&' } else { '?' };
    let uri = format!("{uri}{separator}namespace={namespace}");
    let response = cluster.world.open_as(token, method, &uri, body).await;
    let status = response.status().as_u16();
    let headers = format!("{:?}", response.headers());
    let text = first_of(response).await + &headers;

    let outcome = Outcome { status, text, node_calls: fake.take_node_calls(), state: fake.snapshot() };
    fake.go_back_to(&before);
    outcome
}

/// Describes how a request has reached bravo, if it has.
fn breach(cluster: &Cluster, request: &str, outcome: &Outcome) -> Option<String> {
    if let Some(secret) = disclosed(cluster, request, &outcome.text) {
        return Some(format!("shows {secret}"));
    }
    if let Some(id) = cluster.bravo.fill(ON_NODES).split(' ').find(|id| outcome.node_calls.contains(id)) {
        return Some(format!("asks the node about {id}"));
    }

    let before = cluster.world.fake.snapshot();
    let is_changed =
        outcome.state.index != before.index && records_of_bravo(&outcome.state) != records_of_bravo(&before);
    is_changed.then(|| "changes the state".to_owned())
}

/// Returns a secret of bravo that is in an answer, and is not just repeated from the request.
fn disclosed(cluster: &Cluster, request: &str, answer: &str) -> Option<String> {
    let secrets = cluster.bravo.fill(SECRETS);
    secrets.split(' ').find(|secret| answer.contains(secret) && !request.contains(secret)).map(str::to_owned)
}

fn records_of_bravo(state: &State) -> Vec<String> {
    fn dump(records: impl IntoIterator<Item = impl std::fmt::Debug>) -> String {
        format!("{:?}", records.into_iter().collect::<Vec<_>>())
    }

    vec![
        dump(state.jobs().filter(|job| job.namespace == "bravo")),
        dump(state.allocs().filter(|alloc| alloc.job.namespace == "bravo")),
        dump(state.evals().filter(|eval| &*eval.job.namespace == "bravo")),
        dump(state.deployments().filter(|deployment| &*deployment.job.namespace == "bravo")),
        dump(state.services_named("bravo", "service-bravo")),
        dump(state.variables_below("bravo", "")),
        dump(
            state
                .volumes()
                .filter(|volume| volume.namespace == "bravo" || volume.host_path.contains("bravo")),
        ),
        dump(state.volume_claims().filter(|claim| claim.namespace == "bravo")),
        dump(
            state
                .csi()
                .volumes()
                .filter(|volume| volume.namespace == "bravo" || volume.external_id == "vol-bravo"),
        ),
        dump(state.namespace("bravo")),
        dump(state.quota("quota-bravo")),
        dump(state.node_pool("pool-bravo")),
        dump(state.acl_policy("acl-bravo")),
        dump(state.acl_tokens().filter(|token| token.name == "acl-bravo")),
    ]
}
