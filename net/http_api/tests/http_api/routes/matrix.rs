//! Every route with every kind of token: who is refused, and that nobody reads what is not theirs.
//!
//! The requests follow from the route table, so that a new route is part of this without a word. What is expected
//! follows from the table as well, and from [`holds`], which says in plain words what each token was given.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::StreamExt;
use http_api::access::AclSettings;
use http_api::authorize::{Capability, Scope};
use http_api::route::{Filter, Method};
use http_api::{Watch, routes};
use model::JobKey;
use serde_json::{Value, json};

use super::fake::Fake;
use super::populate::World;

/// Stands in every object of the namespace `secret`, and is the name of a job, a service and a volume there.
const CANARY: &str = "canary-7f3a";

/// Kinds of tokens with the rules of their policy.
const KINDS: [(&str, &str); 17] = [
    ("reader", r#"namespace "secret" { policy = "read" }"#),
    ("writer", r#"namespace "secret" { policy = "write" } plugin { policy = "read" }"#),
    ("plugin lister", r#"plugin { policy = "list" }"#),
    ("other writer", r#"namespace "default" { policy = "write" }"#),
    ("glob writer", r#"namespace "sec*" { policy = "write" }"#),
    ("denied", r#"namespace "*" { policy = "write" } namespace "secret" { policy = "deny" }"#),
    ("node reader", r#"node { policy = "read" }"#),
    ("node writer", r#"node { policy = "write" }"#),
    ("agent writer", r#"agent { policy = "write" }"#),
    ("operator reader", r#"operator { policy = "read" }"#),
    ("operator writer", r#"operator { policy = "write" }"#),
    ("quota reader", r#"quota { policy = "read" }"#),
    ("quota writer", r#"quota { policy = "write" }"#),
    ("pool writer", r#"node_pool "*" { policy = "write" }"#),
    (
        "variables",
        r#"namespace "default" { variables { path "*" { capabilities = ["read", "list", "write", "destroy"] } } }"#,
    ),
    (
        "secret variables",
        r#"namespace "secret" { variables { path "nomad/*" { capabilities = ["read", "list", "write", "destroy"] } } }"#,
    ),
    ("nothing", ""),
];

/// Tokens that are worth nothing.
const WORTHLESS: [&str; 3] = ["garbage", "expired", "deleted"];

/// The capabilities that `read` and `write` of a namespace grant, limited to those that routes require.
const READS: [&str; 9] = [
    "list-jobs",
    "parse-job",
    "read-job",
    "read-job-scaling",
    "list-scaling-policies",
    "read-scaling-policy",
    "host-volume-read",
    "csi-read-volume",
    "csi-list-volume",
];
const WRITES: [&str; 11] = [
    "write-intentions",
    "submit-job",
    "scale-job",
    "dispatch-job",
    "read-logs",
    "read-fs",
    "alloc-exec",
    "alloc-lifecycle",
    "csi-write-volume",
    "csi-mount-volume",
    "host-volume-create",
];

/// Whether a kind of token was given a capability, in the namespace `secret` where it has one.
fn holds(kind: &str, capability: Capability) -> bool {
    if kind == "management" {
        return true;
    }
    let has_all = matches!(kind, "writer" | "glob writer");
    match capability {
        Capability::Namespace(name) => {
            (READS.contains(&name) && (has_all || kind == "reader")) || (WRITES.contains(&name) && has_all)
        }
        Capability::Services => has_all || matches!(kind, "reader" | "workload" | "own workload"),
        Capability::NodeRead => matches!(kind, "node reader" | "node writer"),
        Capability::NodeWrite => kind == "node writer",
        Capability::AgentRead | Capability::AgentWrite => kind == "agent writer",
        Capability::OperatorRead => matches!(kind, "operator reader" | "operator writer"),
        Capability::OperatorWrite | Capability::Operator("snapshot-save") => kind == "operator writer",
        Capability::Operator(name) => {
            kind == "operator writer" || (kind == "operator reader" && name.ends_with("-read"))
        }
        Capability::QuotaRead => matches!(kind, "quota reader" | "quota writer"),
        Capability::QuotaWrite => kind == "quota writer",
        Capability::NodePool(_) => kind == "pool writer",
        Capability::AnyToken => true,
        // Those of the hidden job; see [`ids`].
        Capability::Variables(name) => {
            kind == "secret variables" || (kind == "own workload" && matches!(name, "read" | "list"))
        }
        Capability::Plugin(name) => kind == "writer" || (kind == "plugin lister" && name == "list"),
        Capability::Management | Capability::HostVolume(_) => false,
    }
}

/// The cluster, and a token of each kind.
struct Rig {
    world: World,
    tokens: Vec<(&'static str, String)>,
    ids: Vec<(&'static str, String)>,
}

impl Rig {
    async fn new() -> Rig {
        let mut node = testkit::big_node(1);
        node.attributes.insert("nomad.service_discovery".into(), "true".into());
        let world = World::with_acl(node, AclSettings { enabled: true, ..AclSettings::default() });
        let root = world.ask_as("", "POST", "/v1/acl/bootstrap", None).await.json();
        let root = root["SecretID"].as_str().unwrap().to_owned();
        let put = async |path: &str, body: Value| {
            let answer = world.ask_as(&root, "PUT", path, Some(body.to_string())).await;
            assert_eq!(answer.status, 200, "{path}: {}", answer.text);
            serde_json::from_str(&answer.text).unwrap_or(Value::Null)
        };
        let mut tokens = vec![("management", root.clone()), ("anonymous", String::new())];
        for (place, (kind, rules)) in KINDS.into_iter().enumerate() {
            let name = format!("p{place}");
            put(&format!("/v1/acl/policy/{name}"), json!({ "Name": name, "Rules": rules })).await;
            let token = json!({ "Name": kind, "Type": "client", "Policies": [name] });
            tokens.push((kind, put("/v1/acl/token", token).await["SecretID"].as_str().unwrap().to_owned()));
        }
        let brief = json!({ "Type": "management", "Name": "brief", "ExpirationTTL": "1m" });
        let expired = put("/v1/acl/token", brief).await["SecretID"].as_str().unwrap().to_owned();
        let gone = put("/v1/acl/token", json!({ "Type": "management", "Name": "gone" })).await;
        let accessor = gone["AccessorID"].as_str().unwrap();
        world.ask_as(&root, "DELETE", &format!("/v1/acl/token/{accessor}"), None).await;
        tokens.push(("garbage", "deadbeef-0000-1111-2222-333344445555".to_owned()));
        tokens.push(("expired", expired));
        tokens.push(("deleted", gone["SecretID"].as_str().unwrap().to_owned()));
        tokens.push(("workload", "workload.secret.other-job".to_owned()));
        tokens.push(("own workload", "workload.secret.hidden".to_owned()));
        put("/v1/namespace", json!({ "Name": "secret", "Description": CANARY })).await;
        let variable = json!({ "Path": "nomad/jobs/hidden", "Items": { "c": CANARY } });
        put("/v1/var/nomad/jobs/hidden?namespace=secret", variable).await;
        for id in ["hidden", CANARY] {
            put("/v1/jobs?namespace=secret", job(id)).await;
        }
        world.settle();
        let node = world.fake.snapshot().nodes().next().unwrap().id.to_string();
        let volume = json!({ "Volume": {
            "Name": CANARY, "Namespace": "secret", "NodeID": node, "HostPath": "/v", "Parameters": { "c": CANARY },
            "RequestedCapabilities": [{ "AccessMode": "single-node-writer", "AttachmentMode": "file-system" }],
        }});
        put("/v1/volume/host/register?namespace=secret", volume).await;
        // The clock goes on by a second with every entry: long enough for the brief token to end.
        for _ in 0..60 {
            put("/v1/system/reconcile/summaries", Value::Null).await;
        }
        let ids = ids(&world);
        Rig { world, tokens, ids }
    }
}

fn job(id: &str) -> Value {
    let task = json!({ "Name": "t", "Driver": "mock_driver", "Config": { "run_for": "1h" }, "Env": { "C": CANARY } });
    let scaling = json!({ "Min": 1, "Max": 3, "Enabled": true });
    let service = json!({ "Name": CANARY, "Provider": "nomad", "Tags": [CANARY] });
    let group = json!({
        "Name": "g", "Count": 1, "Tasks": [task], "Meta": { "c": CANARY }, "Scaling": scaling, "Services": [service],
    });
    let job = json!({
        "ID": id, "Name": id, "Type": "service", "Namespace": "secret", "Datacenters": ["*"],
        "Meta": { "c": CANARY }, "TaskGroups": [group],
    });
    json!({ "Job": job, "Submission": { "Source": CANARY, "Format": "hcl2" } })
}

/// Ids of things that belong to the hidden job, by the beginnings of paths.
fn ids(world: &World) -> Vec<(&'static str, String)> {
    let state = world.fake.snapshot();
    let key = JobKey::new("secret", "hidden");
    let alloc = state.allocs_of_job(&key).next().unwrap();
    let deployment = state.latest_deployment(&key).unwrap().id.to_string();
    vec![
        ("/v1/job/", "hidden".to_owned()),
        ("/v1/ui/job/", "hidden".to_owned()),
        ("/v1/ui/plan/", "hidden".to_owned()),
        ("/v1/ui/allocation/", alloc.id.to_string()),
        ("/v1/ui/client/", alloc.node.to_string()),
        ("/v1/allocation/", alloc.id.to_string()),
        ("/v1/client/", alloc.id.to_string()),
        ("/v1/evaluation/", alloc.eval.to_string()),
        ("/v1/deployment/", deployment),
        ("/v1/node/pool/", "default".to_owned()),
        ("/v1/node/", alloc.node.to_string()),
        ("/v1/namespace/", "secret".to_owned()),
        ("/v1/var/", "nomad/jobs/hidden".to_owned()),
        ("/v1/scaling/policy/", alloc.job.scaling_policies().next().unwrap().id.clone()),
        ("/", "x".to_owned()),
    ]
}

/// The path of a route, with a thing of the hidden job in its holes.
fn concrete(path: &str, ids: &[(&str, String)]) -> String {
    let id = &ids.iter().find(|(start, _)| path.starts_with(start)).unwrap().1;
    let segment = |segment: &str| match segment.chars().next() {
        Some(':' | '*') => id.clone(),
        _ => segment.to_owned(),
    };
    path.split('/').map(segment).collect::<Vec<_>>().join("/")
}

/// Routes of which each token sees its own: who is refused what there is in the tests of those routes.
fn is_about_own_things(path: &str, capability: &[Capability]) -> bool {
    (path.starts_with("/v1/acl/") && capability == [Capability::AnyToken]) || path == "/v1/namespace/:name"
}

/// The methods that a route takes.
pub(super) fn methods(method: Method) -> &'static [&'static str] {
    match method {
        Method::Get => &["GET"],
        Method::GetOrWrite => &["GET", "PUT", "POST"],
        // No other route of the same path takes it.
        Method::Any => &["PATCH"],
        Method::Write => &["PUT", "POST"],
        Method::Put => &["PUT"],
        Method::Post => &["POST"],
        Method::Delete => &["DELETE"],
    }
}

/// Whether a kind of token may be shown what is in the namespace `secret` by a route.
fn may_see(kind: &str, path: &str, capability: &[Capability]) -> bool {
    // What lets somebody in there, and not to the cluster.
    let inside = |one: &&Capability| {
        matches!(one, Capability::Namespace(_) | Capability::Services | Capability::Variables(_))
    };
    holds(kind, Capability::Namespace("read-job"))
        || capability.iter().filter(inside).any(|one| holds(kind, *one))
        || (path.starts_with("/v1/namespace") && kind == "secret variables")
}

/// Routes that check by other means: on the WebSocket that follows, by a one-time token, by the server's certificate, or by the
/// listener.
fn checks_later(path: &str) -> bool {
    path.ends_with("/exec")
        || path.ends_with("/action")
        || matches!(path, "/v1/tls/certificate" | "/v1/tls/membership" | "/v1/tls/token")
        || matches!(path, "/v1/tls/renewal" | "/v1/client/foreign/report")
        || path == "/v1/acl/token/onetime/exchange"
        || path.starts_with("/v1/client/volume/")
}

/// The right that a handler requires in addition to that of the table.
fn second_right(method: &str, path: &str) -> Option<Capability> {
    let is_csi =
        path.starts_with("/v1/volume/csi/") || matches!(path, "/v1/volumes" | "/v1/volumes/snapshot");
    match (method, path) {
        _ if path.starts_with("/v1/node/pool/:name/") => Some(Capability::NodePool("read")),
        // None of the tokens here has a quota of its own.
        ("GET", _) if path.starts_with("/v1/quota") => Some(Capability::QuotaRead),
        ("GET", _) | ("DELETE", "/v1/volume/csi/*id") => None,
        _ => is_csi.then_some(Capability::Plugin("read")),
    }
}

/// Returns whether a route must refuse a kind of token.
fn is_refused(kind: &str, capability: &[Capability], scope: Scope) -> bool {
    let open = scope == Scope::Open && capability.is_empty();
    if open {
        return false;
    }
    WORTHLESS.contains(&kind) || !capability.iter().any(|one| holds(kind, *one))
}

#[tokio::test]
async fn every_route_refuses_every_token_that_the_table_does_not_allow() {
    let rig = Rig::new().await;
    let before = rig.world.fake.snapshot();
    let (mut asked, mut wrong, mut leaks) = (0, Vec::new(), Vec::new());
    for route in routes::all::<Fake>().all_routes().filter(|route| !checks_later(route.path)) {
        let path = concrete(route.path, &rig.ids);
        // The stream tells of everything since the beginning; other reads must not wait for an index.
        let since = if route.path == "/v1/event/stream" { "&index=1" } else { "" };
        let uri = format!(
            "{path}?namespace=secret&task=t&type=stdout&path=x&offset=0&source=a&destination=b&job=hidden{since}"
        );
        let every = methods(route.method)
            .iter()
            .flat_map(|method| rig.tokens.iter().map(move |token| (*method, token)));
        for (method, (kind, token)) in every {
            let body = (method != "GET").then(|| body(route.path).to_string());
            rig.world.fake.go_back_to(&before);
            let answer = rig.world.open_as(token, method, &uri, body).await;
            let status = answer.status().as_u16();
            let text = first_of(answer).await;
            asked += 1;
            let case = format!("{method} {} as {kind}", route.path);
            let refused = status == 403
                || text.starts_with("Unknown allocation")
                || (route.path == "/v1/event/stream" && text.is_empty());
            // A list whose entries are checked one by one is empty instead of refused.
            let is_list = route.scope == Scope::Object && route.filter == Filter::Entries;
            let scope = if is_list { Scope::Open } else { route.scope };
            let capability = if is_list { &[Capability::AnyToken] } else { route.capability };
            let expected = is_refused(kind, capability, scope)
                || second_right(method, route.path).is_some_and(|right| !holds(kind, right));
            let own = is_about_own_things(route.path, route.capability) && !WORTHLESS.contains(kind);
            if refused != expected && !own && route.path != "/v1/event/stream" {
                wrong.push(format!("{case}: {status} {}", text.chars().take(80).collect::<String>()));
            }
            if text.contains(CANARY) && !may_see(kind, route.path, route.capability) {
                leaks.push(case);
            }
        }
    }
    assert!(wrong.is_empty(), "{} of {asked} are not as the table says:\n{}", wrong.len(), wrong.join("\n"));
    assert!(
        leaks.is_empty(),
        "{} answers have something of another namespace:\n{}",
        leaks.len(),
        leaks.join("\n")
    );
    let kinds: BTreeSet<&str> = rig.tokens.iter().map(|(kind, _)| *kind).collect();
    assert!(kinds.len() >= 12 && asked > 1_000, "{} kinds, {asked} requests", kinds.len());
}

/// A body that reaches the check of the route.
fn body(path: &str) -> Value {
    match path {
        "/v1/jobs" | "/v1/job/*id" | "/v1/job/*id/plan" | "/v1/ui/plan/*id" | "/v1/validate/job" => {
            job("hidden")
        }
        "/v1/node/pools" | "/v1/node/pool/:name" => json!({ "Name": "default" }),
        "/v1/connect/intentions" => json!({ "Source": "a", "Destination": "secret/b", "Action": "deny" }),
        "/v1/whatif" => json!({ "Lose": { "NodePool": "default" } }),
        "/v1/search" | "/v1/search/fuzzy" => json!({ "Prefix": "", "Text": CANARY, "Context": "all" }),
        "/v1/volume/host/create" | "/v1/volume/host/register" => {
            json!({ "Volume": { "Name": "v", "Namespace": "secret", "PluginID": "mkdir" } })
        }
        _ => json!({}),
    }
}

/// Reads the start of an answer: all of it, or the part that a stream sends at once.
pub(super) async fn first_of(answer: axum::response::Response) -> String {
    first_with(answer, "").await
}

/// Like [`first_of`], but a pause in the stream does not end it before `expected` has come.
pub(super) async fn first_with(answer: axum::response::Response, expected: &str) -> String {
    let mut body = answer.into_body().into_data_stream();
    let mut text = String::new();
    // Events follow the first heartbeat from another thread.
    let patience = |text: &str| match text.trim() {
        _ if !text.contains(expected) => Duration::from_secs(10),
        "" | "{}" => Duration::from_millis(500),
        _ => Duration::from_millis(20),
    };
    while let Ok(Some(Ok(bytes))) = tokio::time::timeout(patience(&text), body.next()).await {
        text += &String::from_utf8_lossy(&bytes);
    }
    text
}
