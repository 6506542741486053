//! A leader that keeps its term through a time without a majority.

use control::Event;
use model::{
    Blob, DeploymentStatus, JobKey, LockId, Nanos, NodeStatus, RootKeyId, Sealed, VariableKey, VariableLock,
};
use state::Command;
use state::apply::VariableCommand;
use testkit::node_id;

use crate::cluster::{Cluster, Consensus, Majority};
use crate::servers::{add_node, counted, register};

/// A cluster whose one node has just pinged.
fn cluster() -> Cluster {
    let mut cluster = Cluster::new(1);
    cluster.majority = Some(Majority::Answers);
    add_node(&mut cluster, 1);
    cluster.send(Event::Pings(vec![node_id(1)]));
    cluster
}

/// Whatever the leader proposes during the outage waits in its log, and commits at the end.
fn outage(cluster: &mut Cluster, length: Nanos) {
    cluster.majority = Some(Majority::SilentSince(cluster.now));
    cluster.consensus = Consensus::Holds;
    cluster.pass(length);

    cluster.majority = Some(Majority::Answers);
    cluster.release();
}

#[track_caller]
fn assert_lost_after(cluster: &mut Cluster, seconds: i64) {
    let status = |cluster: &Cluster| cluster.state.node(node_id(1)).expect("it registered").status;
    cluster.pass(Nanos::from_secs(seconds - 1));
    assert_eq!(status(cluster), NodeStatus::Disconnected);
    cluster.pass(Nanos::from_secs(2));
    assert_eq!(status(cluster), NodeStatus::Down);
}

#[test]
fn a_silent_node_is_lost_on_time_while_a_majority_answers() {
    assert_lost_after(&mut cluster(), 10);
}

#[test]
fn a_new_leader_waits_five_minutes_for_a_node() {
    let mut cluster = cluster();
    cluster.elect();
    cluster.run();
    assert_lost_after(&mut cluster, 300);
}

#[test]
fn every_node_has_a_new_leaders_grace_after_an_outage() {
    for (silent_ms, length) in [(0, 3), (0, 15), (0, 600), (9_990, 15)] {
        let mut cluster = cluster();
        cluster.pass(Nanos::from_millis(silent_ms));
        outage(&mut cluster, Nanos::from_secs(length));
        assert_lost_after(&mut cluster, 300);
    }
}

#[test]
fn the_first_ping_after_an_outage_brings_the_usual_grace_back() {
    let mut cluster = cluster();
    outage(&mut cluster, Nanos::from_secs(15));
    cluster.pass(Nanos::from_secs(1));
    cluster.send(Event::Pings(vec![node_id(1)]));
    assert_lost_after(&mut cluster, 10);
}

#[test]
fn a_registration_that_commits_after_an_outage_does_not_shorten_its_grace() {
    for silent_seconds in [5, 20] {
        let mut cluster = cluster();
        cluster.pass(Nanos::from_secs(silent_seconds));
        outage(&mut cluster, Nanos::from_secs(15));
        cluster.pass(Nanos::from_millis(500));
        add_node(&mut cluster, 1);
        assert_lost_after(&mut cluster, 300);
    }
}

#[test]
fn a_leader_that_was_frozen_has_had_an_outage() {
    let mut cluster = cluster();
    cluster.now = cluster.now + Nanos::from_secs(20);
    assert_lost_after(&mut cluster, 300);
}

#[test]
fn an_outage_does_not_shorten_an_announced_absence() {
    let mut cluster = cluster();
    cluster.send(Event::Leaving { node: node_id(1), back_in: Nanos::from_secs(500) });
    outage(&mut cluster, Nanos::from_secs(20));
    assert_lost_after(&mut cluster, 480);
}

#[test]
fn a_lock_has_a_full_ttl_after_an_outage() {
    let mut cluster = cluster();
    let key = VariableKey::new("default", "a");
    let items = Sealed { key: RootKeyId(1), data: Blob::from(Vec::new()) };
    let lock = VariableLock::new(LockId(1), Some(Nanos::from_secs(10)), None).unwrap();
    let acquire = VariableCommand::Acquire { key: key.clone(), items, keep_items: false, lock };
    cluster.commit(Command::Variables(Box::new(acquire)));

    outage(&mut cluster, Nanos::from_secs(60));
    cluster.pass(Nanos::from_secs(9));
    assert!(cluster.state.variable(&key).unwrap().lock.is_some());
    cluster.pass(Nanos::from_secs(2));
    assert!(cluster.state.variable(&key).unwrap().lock.is_none());
}

#[test]
fn a_deployment_waits_for_the_reports_that_an_outage_held_up() {
    let mut cluster = cluster();
    let mut job = counted("web", 1);
    let update = job.task_groups[0].update.as_mut().unwrap();
    (update.healthy_deadline, update.progress_deadline) = (Nanos::from_secs(20), Nanos::from_secs(30));
    register(&mut cluster, job, 1);
    let alloc = cluster.state.allocs().next().unwrap().id;
    let updates = vec![testkit::update(alloc, model::ClientStatus::Running)];
    cluster.commit(Command::UpdateAllocs { updates, evals: Vec::new() });
    let status =
        |cluster: &Cluster| cluster.state.latest_deployment(&JobKey::new("default", "web")).unwrap().status;

    outage(&mut cluster, Nanos::from_secs(60));
    cluster.pass(Nanos::from_secs(29));
    assert_eq!(status(&cluster), DeploymentStatus::Running);
    cluster.pass(Nanos::from_secs(2));
    assert_eq!(status(&cluster), DeploymentStatus::Failed);
}

#[test]
fn no_evaluation_is_handed_out_without_a_majority() {
    let mut cluster = cluster();
    cluster.majority = Some(Majority::SilentSince(cluster.now));
    cluster.pass(Nanos::from_secs(3));
    register(&mut cluster, counted("web", 1), 1);
    assert_eq!(cluster.server.stats().ready_evals, 1);

    cluster.majority = Some(Majority::Answers);
    cluster.pass(Nanos::from_secs(1));
    assert_eq!(cluster.state.allocs().count(), 1);
}
