//! Lines of the leader's log for operators.

use std::collections::BTreeMap;
use std::sync::Arc;

use control::Event;
use control::notice::notices;
use expect_test::{Expect, expect};
use model::{
    AllocMetric, Deployment, DeploymentStatus, Eval, EvalStatus, JobKey, JobKind, Nanos, Node, NodeStatus,
    PassMetrics,
};
use state::{Applied, Builder, Cause, Change, Excerpt, Reply, State};
use testkit::{deployment, eval, job, node};

use crate::cluster::Cluster;
use crate::servers::{add_node, counted, register};

pub(crate) fn applied(changes: Vec<Change>) -> [Arc<Applied>; 1] {
    [Arc::new(Applied {
        index: 9,
        cause: Cause::Other,
        reply: Ok(Reply::Done),
        changes,
        excerpt: Excerpt::default(),
    })]
}

fn check(before: &State, after: &State, changes: Vec<Change>, expected: &Expect) {
    let lines = notices(before, after, &applied(changes));
    let mark = |needs_attention| if needs_attention { "! " } else { "  " };
    let text: Vec<String> =
        lines.iter().map(|line| format!("{}{}", mark(line.needs_attention), line.text)).collect();
    expected.assert_eq(&text.join("\n"));
}

#[test]
fn clients_that_go_together_share_a_line_and_one_names_the_way_to_it() {
    let with = |status: NodeStatus, awaited: bool, numbers: std::ops::Range<u64>| {
        let nodes = numbers.map(move |number| {
            let name = format!("c{number}").as_str().into();
            Node { status, awaited, name, ..node(number) }
        });
        Builder::new().nodes(nodes).build()
    };
    let changes =
        |numbers: std::ops::Range<u64>| numbers.map(|number| Change::Node(node(number).id)).collect();
    let (ready, none) = (with(NodeStatus::Ready, false, 1..8), State::new());
    let silent = with(NodeStatus::Disconnected, true, 1..8);
    let lost = with(NodeStatus::Down, false, 1..8);
    check(&none, &ready, changes(1..2), &expect!["  client c1 has joined"]);
    check(
        &ready,
        &silent,
        changes(1..2),
        &expect![
            "! client c1 is silent, and its allocations are replaced if that lasts; check the agent and the network"
        ],
    );
    check(
        &silent,
        &lost,
        changes(1..8),
        &expect![
            "! 7 clients (c1, c2, c3, c4, c5 and 2 more) are lost: nothing was heard for too long, and their allocations are replaced; see 'nomadctl node status'"
        ],
    );
    check(&lost, &ready, changes(2..4), &expect!["  2 clients (c2, c3) are back"]);
    check(&ready, &ready, changes(1..8), &expect![""]);
}

#[test]
fn a_client_that_leaves_in_order_is_no_alarm_nor_is_a_job_without_room_once_all_have() {
    let mut cluster = Cluster::new(1);
    add_node(&mut cluster, 1);
    register(&mut cluster, counted("web", 1), 1);
    let (id, before) = (node(1).id, Arc::clone(&cluster.state));
    cluster.send(Event::Leaving { node: id, back_in: Nanos::ZERO });
    let left = Arc::clone(&cluster.state);
    let mut changes = vec![Change::Node(id)];
    changes.extend(left.evals_of_job(&JobKey::new("default", "web")).map(|eval| Change::Eval(eval.id)));
    let lines = notices(&before, &left, &applied(changes));
    assert!(lines.iter().all(|line| !line.needs_attention), "{lines:?}");
    assert_eq!(lines[0].text, format!("client {} has left", node(1).name));
    assert!(lines[1].text.starts_with("job web finds no capacity"), "{lines:?}");

    add_node(&mut cluster, 1);
    let back = Arc::clone(&cluster.state);
    cluster.pass(Nanos::from_secs(30));
    let lines = notices(&back, &cluster.state, &applied(vec![Change::Node(id)]));
    assert!(lines[0].needs_attention && lines[0].text.contains("is lost"), "{lines:?}");
}

#[test]
fn a_release_that_fails_is_told_once() {
    let with = |status| {
        let description = "Failed due to unhealthy allocations".into();
        Builder::new().deployment(Deployment { status, description, ..deployment(1, &job("web")) }).build()
    };
    let (running, failed) = (with(DeploymentStatus::Running), with(DeploymentStatus::Failed));
    let id = deployment(1, &job("web")).id;
    let changes = || vec![Change::Deployment(id)];
    let expected = format!(
        "! the release of version 0 of job web failed: Failed due to unhealthy allocations; see 'nomadctl deployment status {}'",
        id.short()
    );
    let line = |before, after| {
        let lines = notices(before, after, &applied(changes()));
        lines.first().map(|line| format!("! {}", line.text))
    };
    assert_eq!(line(&running, &failed), Some(expected));
    assert_eq!(line(&failed, &failed), None);
}

#[test]
fn a_service_without_room_is_told_with_the_main_reason_and_a_queue_is_not() {
    let blocked = |number, kind| {
        let pass = PassMetrics {
            nodes_evaluated: 42,
            constraint_filtered: [("missing drivers".into(), 30)].into(),
            dimension_exhausted: [("memory".into(), 9), ("cpu".into(), 3)].into(),
            ..PassMetrics::default()
        };
        let metric = AllocMetric { pass: Arc::new(pass), coalesced_failures: 2, ..AllocMetric::default() };
        let failed = BTreeMap::from([("api".into(), metric)]);
        Eval { status: EvalStatus::Blocked, failed, kind, ..eval(number, &job("web")) }
    };
    let state = |evals: Vec<Eval>| evals.into_iter().fold(Builder::new(), Builder::eval).build();
    let id = |number| vec![Change::Eval(eval(number, &job("web")).id)];
    let first = state(vec![blocked(1, JobKind::Service)]);
    check(
        &State::new(),
        &first,
        id(1),
        &expect![
            "! job web finds no capacity for 3 of group api (memory: 9 of 42 nodes); see 'nomadctl explain job web'"
        ],
    );
    let again = state(vec![blocked(1, JobKind::Service), blocked(2, JobKind::Service)]);
    check(&first, &again, id(2), &expect![""]);
    check(&State::new(), &state(vec![blocked(1, JobKind::Batch)]), id(1), &expect![""]);

    let constraint_filtered = [("missing drivers".into(), 1), (scheduler::INELIGIBLE.into(), 2)].into();
    let pass = Arc::new(PassMetrics { nodes_evaluated: 3, constraint_filtered, ..PassMetrics::default() });
    let failed = BTreeMap::from([("api".into(), AllocMetric { pass, ..AllocMetric::default() })]);
    check(
        &State::new(),
        &state(vec![Eval { failed, ..blocked(1, JobKind::Service) }]),
        id(1),
        &expect![
            "! job web finds no capacity for 1 of group api (missing drivers); see 'nomadctl explain job web'"
        ],
    );
}
