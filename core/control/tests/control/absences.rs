//! Clients that are away, and what is planned meanwhile.

use control::{Event, LeaderCall};
use expect_test::expect;
use model::{ClientStatus, Disconnect, Job, JobKey, Nanos};
use testkit::node_id;

use crate::cluster::Cluster;
use crate::servers::{add_node, counted, hear_second, register};

fn web(count: i64, disconnect: &Disconnect) -> Job {
    let mut job = counted("web", count);
    job.task_groups[0].disconnect = Some(disconnect.clone());
    job
}

fn report(cluster: &mut Cluster, status: ClientStatus) {
    let id = cluster.state.allocs_on_node(node_id(1)).next().expect("an allocation").id;
    let call = cluster.call();
    let updates = vec![testkit::update(id, status)];
    cluster.send(Event::Call {
        id: call,
        call: LeaderCall::UpdateAllocs { node: node_id(1), seen: 0, updates },
    });
}

/// One instance runs on the first of two nodes, whose client has been silent for longer than its grace.
fn away(disconnect: &Disconnect) -> Cluster {
    let mut cluster = Cluster::new(1);
    add_node(&mut cluster, 1);
    register(&mut cluster, web(1, disconnect), 1);
    report(&mut cluster, ClientStatus::Running);
    add_node(&mut cluster, 2);
    hear_second(&mut cluster, 16);
    cluster
}

#[test]
fn a_job_is_changed_while_a_client_that_may_come_back_is_away() {
    let patient = Disconnect { lost_after: Some(Nanos::from_mins(60)), ..Disconnect::default() };
    let mut cluster = away(&patient);
    register(&mut cluster, web(2, &patient), 2);
    expect![[r#"
        1 × eval alloc-reschedule pending
        2 × eval job-register complete
        1 × eval max-disconnect-timeout pending
        1 × eval node-update complete
        1 × node-1 run/unknown
        1 × node-2 run/pending
    "#]]
    .assert_eq(&cluster.show("web"));
    let version = |alloc: &model::Alloc| alloc.job.version;
    let versions: Vec<u64> =
        cluster.state.allocs_of_job(&JobKey::new("default", "web")).map(|alloc| version(alloc)).collect();
    assert!(versions.iter().all(|version| *version == 1), "{versions:?}");
}

#[test]
fn an_allocation_that_failed_after_its_client_came_back_is_replaced() {
    let patient = Disconnect { lost_after: Some(Nanos::from_mins(60)), ..Disconnect::default() };
    let mut cluster = away(&patient);
    cluster.send(Event::Pings(vec![node_id(1), node_id(2)]));
    report(&mut cluster, ClientStatus::Running);
    report(&mut cluster, ClientStatus::Failed);
    expect![[r#"
        1 × eval alloc-failure complete
        2 × eval alloc-reschedule pending
        1 × eval deployment-watcher complete
        1 × eval job-register complete
        1 × eval max-disconnect-timeout canceled
        2 × eval node-update complete
        1 × eval reconnect complete
        1 × node-1 run/failed
    "#]]
    .assert_eq(&cluster.show("web"));
}

#[test]
fn an_instance_is_not_replaced_until_its_lost_client_has_stopped_its_tasks_by_itself() {
    let strict = Disconnect { stop_on_client_after: Some(Nanos::from_mins(1)), ..Disconnect::default() };
    let mut cluster = away(&strict);
    register(&mut cluster, web(2, &strict), 2);
    expect![[r#"
        1 × eval alloc-failure pending
        2 × eval job-register complete
        1 × eval node-update complete
        1 × node-1 stop/lost
        1 × node-2 run/pending
    "#]]
    .assert_eq(&cluster.show("web"));
    hear_second(&mut cluster, 80);
    expect![[r#"
        1 × eval alloc-failure complete
        2 × eval job-register complete
        1 × eval node-update complete
        1 × node-1 stop/lost
        2 × node-2 run/pending
    "#]]
    .assert_eq(&cluster.show("web"));
}

#[test]
fn an_allocation_of_a_running_deployment_is_replaced_while_its_client_is_away() {
    let patient = Disconnect { lost_after: Some(Nanos::from_mins(60)), ..Disconnect::default() };
    let mut cluster = away(&patient);
    hear_second(&mut cluster, 60);
    let key = JobKey::new("default", "web");
    assert!(cluster.state.latest_deployment(&key).unwrap().status.is_active());

    let replacements: Vec<_> = cluster.state.allocs_on_node(node_id(2)).collect();
    let [replacement] = replacements[..] else { panic!("{}", cluster.show("web")) };
    assert_eq!(cluster.state.alloc(replacement.previous).unwrap().client, ClientStatus::Unknown);
}
