//! Short faults of instances that meet a drain, a jump of the date, an election or a plan in the making.

use model::{Alloc, Migrate, Nanos, ServiceHealth};

use crate::availability::{drain_two, report_checks, service, stays, updated};
use crate::cluster::Consensus;
use crate::twins::Twins;

#[track_caller]
fn assert_moves_after_grace(twins: &mut Twins, waiting: &Alloc) {
    twins.cluster.pass(Nanos::from_secs(20));
    assert!(stays(twins, waiting));
    twins.cluster.pass(Nanos::from_secs(20));
    assert!(!stays(twins, waiting));
}

#[test]
fn a_short_fault_keeps_its_grace_in_a_drain_when_the_date_jumps() {
    let (mut twins, waiting) = drain_two();
    report_checks(&mut twins, &waiting, &[("alive", ServiceHealth::Critical)]);
    twins.cluster.jump(Nanos::from_secs(90));
    assert_moves_after_grace(&mut twins, &waiting);
}

#[test]
fn a_new_leader_restarts_the_grace_of_a_short_fault() {
    let (mut twins, waiting) = drain_two();
    report_checks(&mut twins, &waiting, &[("alive", ServiceHealth::Critical)]);
    twins.cluster.pass(Nanos::from_secs(20));
    twins.cluster.elect();
    twins.cluster.run();
    twins.cluster.pass(Nanos::from_secs(20));
    assert!(stays(&twins, &waiting));
}

#[test]
fn a_short_fault_keeps_its_grace_in_a_deployment_when_the_date_jumps() {
    let mut twins = service();
    let before = twins.live();
    twins.edit();
    twins.obey();
    twins.crash(&twins.live()[0]);
    twins.obey();
    report_checks(&mut twins, &before[2], &[("alive", ServiceHealth::Critical)]);

    twins.cluster.jump(Nanos::from_secs(90));
    twins.cluster.pass(Nanos::from_secs(20));
    assert_eq!(updated(&twins), [0, 1]);
    twins.cluster.pass(Nanos::from_secs(30));
    assert_eq!(updated(&twins), [0, 1, 2]);
}

#[test]
fn a_fault_whose_report_is_in_flight_at_a_jump_gets_its_grace() {
    let (mut twins, waiting) = drain_two();
    twins.cluster.consensus = Consensus::Holds;
    report_checks(&mut twins, &waiting, &[("alive", ServiceHealth::Critical)]);
    twins.cluster.jump(Nanos::from_secs(90));
    twins.cluster.release();
    assert_moves_after_grace(&mut twins, &waiting);
}

#[test]
fn a_lost_restart_of_a_grace_is_proposed_again() {
    let (mut twins, waiting) = drain_two();
    report_checks(&mut twins, &waiting, &[("alive", ServiceHealth::Critical)]);
    twins.cluster.consensus = Consensus::Loses;
    twins.cluster.jump(Nanos::from_secs(90));
    twins.cluster.release();
    assert_moves_after_grace(&mut twins, &waiting);
}

#[test]
fn a_jump_back_gives_a_lasting_fault_no_new_grace() {
    let mut twins = service();
    let before = twins.live();
    report_checks(&mut twins, &before[1], &[("alive", ServiceHealth::Critical)]);
    twins.cluster.pass(Nanos::from_mins(1));
    report_checks(&mut twins, &before[0], &[("alive", ServiceHealth::Critical)]);
    twins.cluster.jump(Nanos::from_secs(-90));

    twins.edit();
    assert_eq!(updated(&twins), [1]);
}

#[test]
fn a_deployment_spares_an_instance_that_recovers_while_its_repair_is_planned() {
    let mut twins = service();
    let before = twins.live();
    for alloc in &before[..2] {
        report_checks(&mut twins, alloc, &[("alive", ServiceHealth::Critical)]);
    }
    twins.cluster.consensus = Consensus::Holds;
    report_checks(&mut twins, &before[0], &[("alive", ServiceHealth::Passing)]);
    twins.edit();
    twins.cluster.release();

    twins.cluster.pass(Nanos::from_mins(1));
    assert_eq!(updated(&twins), [1]);
}

#[test]
fn a_drain_moves_a_recovered_instance_only_once_the_last_replacement_is_healthy() {
    let mut job = service().job;
    job.task_groups[0].migrate =
        Some(Migrate { max_parallel: 1, min_healthy_time: Nanos::from_mins(1), ..Migrate::default() });
    let mut twins = Twins::run(5, job);
    let before = twins.live();
    for health in [ServiceHealth::Critical, ServiceHealth::Passing] {
        before.iter().for_each(|alloc| report_checks(&mut twins, alloc, &[("alive", health)]));
    }
    twins.drain(before[0].node, true);
    twins.drain(before[1].node, true);
    twins.end(&before[0], false);

    let replacement = testkit::running((*twins.live()[0]).clone(), twins.cluster.now);
    report_checks(&mut twins, &replacement, &[("alive", ServiceHealth::Passing)]);
    assert!(stays(&twins, &before[1]));
    twins.recover(&replacement);
    assert!(!stays(&twins, &before[1]));
}
