//! Sticky host volumes on nodes that are alike: each instance returns to its own.

use control::Event;
use model::{Job, Nanos, VolumeRequest};
use state::Command;
use state::apply::VolumeCommand;

use crate::farm::with_cpu;
use crate::quotas::{allow, hold};
use crate::resizes::submit;
use crate::reverts::{fail, reverting};
use crate::servers::{counted, register};
use crate::twins::Twins;

fn database(count: i64) -> Job {
    let mut job = counted("db", count);
    let request = VolumeRequest {
        name: "data".to_owned(),
        volume_type: "host".into(),
        source: "data".to_owned(),
        access_mode: "single-node-writer".into(),
        sticky: true,
        ..VolumeRequest::default()
    };
    job.task_groups[0].volumes.insert("data".to_owned(), request);
    job
}

#[test]
fn every_instance_returns_after_a_crash() {
    let mut twins = Twins::run(6, database(3));
    let homes = twins.homes();
    twins.live().iter().for_each(|alloc| twins.end(alloc, true));
    twins.cluster.pass(Nanos::from_mins(1));
    assert_eq!((homes.len(), twins.homes()), (3, homes));
}

#[test]
fn every_instance_returns_after_a_stop_and_a_collection() {
    let mut twins = Twins::run(6, database(3));
    let homes = twins.homes();
    twins.stop();
    twins.cluster.send(Event::ForceGc);
    twins.submit();
    assert_eq!(twins.homes(), homes);
}

#[test]
fn a_drained_instance_waits_for_its_node_and_holds_no_other_up() {
    let mut twins = Twins::run(2, database(2));
    let homes = twins.homes();
    twins.drain(homes[0].1, true);
    twins.obey();
    assert_eq!(twins.homes(), homes[1..]);

    twins.stop();
    twins.submit();
    assert_eq!(twins.homes(), homes[1..]);
    twins.drain(homes[0].1, false);
    assert_eq!(twins.homes(), homes);
}

#[test]
fn deleting_its_claim_lets_a_waiting_instance_take_another_volume() {
    let mut twins = Twins::run(2, database(1));
    twins.drain(twins.homes()[0].1, true);
    twins.obey();
    assert_eq!(twins.homes(), []);

    let claim = twins.cluster.state.volume_claims().next().unwrap().id.as_str().into();
    twins.cluster.commit(Command::Volume(VolumeCommand::Release(claim)));
    assert_eq!(twins.homes().len(), 1);
}

#[test]
fn only_instances_that_ask_for_it_share_a_volume() {
    let mut job = database(2);
    assert_eq!(Twins::run(1, job.clone()).homes().len(), 1);
    job.task_groups[0].volumes.get_mut("data").unwrap().access_mode = "single-node-multi-writer".into();
    assert_eq!(Twins::run(1, job).homes().len(), 2);
}

#[test]
fn a_volume_stays_taken_while_an_instance_runs_on_it_without_a_claim() {
    let mut twins = Twins::run(2, database(2));
    let homes = twins.homes();
    twins.drain(homes[0].1, true);
    twins.obey();
    for claim in twins.cluster.state.clone().volume_claims() {
        twins.cluster.commit(Command::Volume(VolumeCommand::Release(claim.id.as_str().into())));
    }
    assert_eq!(twins.homes(), homes[1..]);
}

#[test]
fn a_lower_count_ends_the_highest_instance_while_a_lower_one_waits() {
    let mut twins = Twins::run(3, database(3));
    let homes = twins.homes();
    twins.drain(homes[0].1, true);
    twins.obey();
    twins.job.task_groups[0].count = 2;
    twins.submit();
    twins.drain(homes[0].1, false);
    assert_eq!(twins.homes(), homes[..2]);
}

#[test]
fn an_instance_that_is_down_when_its_volume_becomes_sticky_keeps_it() {
    let mut job = database(1);
    job.task_groups[0].volumes.get_mut("data").unwrap().sticky = false;
    let mut twins = Twins::run(2, job);
    let homes = twins.homes();
    twins.end(&twins.live()[0], true);
    twins.drain(homes[0].1, true);
    twins.job = database(1);
    twins.submit();
    twins.cluster.pass(Nanos::from_mins(1));
    twins.drain(homes[0].1, false);
    assert_eq!(twins.homes(), homes);
}

/// Runs a database of 3,600 MHz on the only node, with batch work that waits for more than is left there.
fn with_backlog(job: Job) -> Twins {
    let mut twins = Twins::run(1, with_cpu(job, 3_600));
    twins.cluster.pass(Nanos::from_secs(5));
    register(&mut twins.cluster, with_cpu(testkit::batch_job("backlog"), 2_000), 9_000);
    twins
}

fn running(twins: &Twins) -> Vec<(String, u64)> {
    twins.live().iter().map(|alloc| (alloc.job.id.clone(), alloc.job.version)).collect()
}

#[test]
fn a_crashed_instance_keeps_its_room_while_its_volume_exists() {
    let mut twins = with_backlog(database(1));
    twins.end(&twins.live()[0], true);
    assert_eq!(running(&twins), []);

    twins
        .cluster
        .commit(Command::Volume(VolumeCommand::Delete { namespace: "default".into(), id: "data-0".into() }));
    twins.cluster.pass(Nanos::from_secs(1));
    assert_eq!(running(&twins), [("backlog".to_owned(), 0)]);
}

#[test]
fn a_revert_finds_the_room_that_a_smaller_version_has_freed() {
    let mut twins = with_backlog(reverting(database(1)));
    let old = twins.live().remove(0);
    submit(&mut twins, with_cpu(reverting(database(1)), 1_000));
    twins.end(&old, false);
    twins.cluster.pass(Nanos::from_secs(5));

    fail(&mut twins).expect("it is active");
    twins.obey();
    twins.cluster.pass(Nanos::from_secs(5));
    assert_eq!(running(&twins), [("db".to_owned(), 2)]);
}

#[test]
fn deleting_its_claim_frees_the_room_of_a_crashed_instance() {
    let mut twins = Twins::run(1, with_cpu(database(1), 3_000));
    twins.end(&twins.live()[0], true);
    register(&mut twins.cluster, with_cpu(counted("other", 1), 3_000), 9_000);
    assert_eq!(twins.live().len(), 0);

    let claim = twins.cluster.state.volume_claims().next().unwrap().id.as_str().into();
    twins.cluster.commit(Command::Volume(VolumeCommand::Release(claim)));
    assert_eq!(twins.live().len(), 1);
}

#[test]
fn an_instance_whose_volumes_are_all_deleted_keeps_no_quota() {
    let mut twins = Twins::run(1, database(1));
    allow(&mut twins.cluster, 256);
    hold(&mut twins.cluster, "team");
    twins.end(&twins.live()[0], true);
    register(&mut twins.cluster, counted("other", 1), 9_000);
    assert_eq!(twins.live().len(), 0);

    twins
        .cluster
        .commit(Command::Volume(VolumeCommand::Delete { namespace: "default".into(), id: "data-0".into() }));
    assert_eq!(twins.live().len(), 1);
}
