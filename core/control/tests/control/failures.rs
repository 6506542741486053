//! Failed instances and deployments that meet a stop, a late report or a lower count.

use std::sync::Arc;

use control::request::{self, StopAlloc};
use model::{Alloc, AllocUpdate, ClientStatus, DeploymentStatus, EvalId, Nanos};
use state::FEATURE_LEVEL;

use crate::availability::{restart, service, updated};
use crate::servers::{counted, stop};
use crate::twins::Twins;

/// A service, and its only instance, which has used up its attempts.
fn failed_for_good() -> (Twins, Arc<Alloc>) {
    let mut job = counted("db", 1);
    job.task_groups[0].reschedule.as_mut().expect("every group has the block").unlimited = false;
    let mut twins = Twins::run(1, job);
    let failed = twins.live().remove(0);
    twins.end(&failed, true);
    twins.submit();
    assert_eq!(twins.live().len(), 0);
    (twins, failed)
}

fn stopped_after_failure() -> (Twins, Arc<Alloc>) {
    let (mut twins, failed) = failed_for_good();
    twins.stop();
    (twins, failed)
}

/// Commits what `changes` does before any evaluation of it is scheduled.
fn before_scheduling(twins: &mut Twins, changes: impl FnOnce(&mut Twins)) {
    twins.cluster.lazy = true;
    changes(twins);
    twins.cluster.lazy = false;
    twins.cluster.pass(Nanos::from_mins(5));
}

#[test]
fn stop_and_run_starts_a_service_that_has_used_up_its_attempts() {
    let (mut twins, _) = stopped_after_failure();
    twins.submit();
    assert_eq!(twins.live().len(), 1);
    assert_eq!(twins.live()[0].reschedule(), None);
}

#[test]
fn scaling_to_zero_and_back_starts_a_service_that_has_used_up_its_attempts() {
    let (mut twins, _) = failed_for_good();
    for count in [0, 1] {
        twins.job.task_groups[0].count = count;
        twins.submit();
    }
    assert_eq!(twins.live().len(), 1);
    assert_eq!(twins.live()[0].reschedule(), None);
}

#[test]
fn a_late_report_does_not_bring_back_the_attempts_from_before_a_stop() {
    let (mut twins, failed) = stopped_after_failure();
    before_scheduling(&mut twins, |twins| {
        twins.submit();
        let tasks = Arc::clone(&twins.cluster.state.alloc(failed.id).unwrap().tasks);
        let update = testkit::update(failed.id, ClientStatus::Failed);
        twins.report(&failed, AllocUpdate { tasks, description: "Failed tasks".into(), ..update });
        let job = twins.cluster.state.job(&twins.key()).unwrap();
        assert!(twins.cluster.state.alloc(failed.id).unwrap().modify_index > job.job_modify_index);
    });
    assert_eq!(twins.live().len(), 1);
}

#[test]
fn an_instance_that_outlives_an_overtaken_stop_is_rescheduled_like_any_other() {
    let mut twins = Twins::run(2, counted("db", 1));
    let first = twins.live().remove(0);
    before_scheduling(&mut twins, |twins| {
        let eval = twins.cluster.state.index;
        stop(&mut twins.cluster, "db", eval);
        twins.submit();
    });
    assert_eq!(twins.live()[0].id, first.id);

    twins.recover(&twins.live()[0]);
    twins.cluster.pass(Nanos::from_mins(1));
    twins.end(&twins.live()[0], true);
    twins.cluster.pass(Nanos::from_mins(1));
    assert_eq!(twins.live()[0].previous, first.id);
}

/// Three instances, of which the first has the new version and has failed its deployment.
fn failed_rollout() -> Twins {
    let mut twins = service();
    fail_rollout(&mut twins);
    twins
}

/// Submits a version whose first instance is unhealthy, and fails its deployment.
pub(crate) fn fail_rollout(twins: &mut Twins) {
    twins.edit();
    let updated =
        twins.live().into_iter().find(|alloc| alloc.job.version > 0).expect("the rollout has begun");
    let first = testkit::running(Arc::unwrap_or_clone(updated), twins.cluster.now);
    let (tasks, healthy) = (Arc::clone(&first.tasks), Some((false, twins.cluster.now)));
    twins.report(&first, AllocUpdate { tasks, healthy, ..testkit::update(first.id, ClientStatus::Running) });
    let failure =
        request::fail_deployment(&twins.cluster.state, twins.cluster.now, first.deployment, EvalId(1_000));
    twins.cluster.commit(failure.expect("it is active"));
}

/// Lowers the count to two, and returns the numbers that then have the failed version.
fn scale_in(twins: &mut Twins) -> Vec<u32> {
    twins.job.task_groups[0].count = 2;
    twins.submit();
    twins.recover(&twins.live()[0]);
    twins.cluster.pass(Nanos::from_mins(1));
    assert_eq!(twins.live().len(), 2);
    updated(twins)
}

#[test]
fn a_lower_count_does_not_resume_a_failed_deployment_whose_instance_was_repaired() {
    let mut twins = failed_rollout();
    restart(&mut twins, FEATURE_LEVEL).unwrap();
    (0..3).for_each(|number| twins.recover(&twins.live()[number]));
    assert_eq!(scale_in(&mut twins), [0]);
}

#[test]
fn a_lower_count_does_not_resume_a_failed_deployment_whose_instance_was_judged_anew() {
    let mut twins = failed_rollout();
    twins.recover(&twins.live()[0]);
    assert!(twins.cluster.state.level < 3, "the cluster can still be downgraded");
    assert_eq!(scale_in(&mut twins), Vec::<u32>::new(), "its verdict stands, so it is the one to stop");
}

#[test]
fn an_instance_that_is_healthy_twice_does_not_stand_in_for_one_that_never_is() {
    let mut twins = service();
    twins.stop();
    twins.submit();
    let first = twins.live().remove(0);
    twins.recover(&first);
    twins.recover(&twins.live()[1]);
    twins.cluster.pass(Nanos::from_secs(20));

    let stop = StopAlloc { id: first.id, no_shutdown_delay: false, reschedule: false, eval: EvalId(1_000) };
    twins.cluster.commit(request::stop_alloc(&twins.cluster.state, twins.cluster.now, stop).unwrap());
    twins.end(&first, false);
    twins.recover(&twins.live()[0]);
    twins.cluster.pass(Nanos::from_mins(20));

    let deployment = twins.cluster.state.deployment(first.deployment).unwrap();
    assert_eq!(deployment.groups.values().map(|group| group.healthy).sum::<u32>(), 3);
    assert_eq!(deployment.status, DeploymentStatus::Failed);
}
