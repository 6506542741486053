//! Automatic reverts by deployments that fail.

use control::request;
use model::{Deployment, Job, Timestamp};
use state::{Builder, Command};
use testkit::{deployment, deployment_id, eval_id, job};

/// Fails the deployment of the last of these versions, `(priority, stable)` each; returns the version that its job goes
/// back to and how the status says so.
fn fail(versions: &[(i64, bool)], auto_revert: bool) -> (Option<u64>, String) {
    let version = |(number, &(priority, stable)): (u64, &(i64, bool))| Job {
        version: number,
        priority,
        stable,
        ..job("web")
    };
    let mut versions: Vec<Job> = (0..).zip(versions).map(version).collect();
    let current = versions.pop().expect("valid in a test");
    let mut failing: Deployment = deployment(1, &current);
    failing.groups.values_mut().for_each(|group| group.auto_revert = auto_revert);
    let state = versions.into_iter().fold(Builder::new().job(current), Builder::job_version);
    let state = state.deployment(failing).build();
    let command = request::fail_deployment(&state, Timestamp(1), deployment_id(1), eval_id(1));
    let Ok(Command::SetDeploymentStatus { update, job, eval: Some(_) }) = command else { panic!() };
    (job.map(|job| job.version), update.description.to_string())
}

#[test]
fn a_deployment_failed_by_hand_goes_back_to_the_last_stable_version() {
    let failed = "Deployment marked as failed";
    let versions = [(1, true), (2, true), (3, false), (4, false)];
    assert_eq!(fail(&versions, true), (Some(1), format!("{failed} - rolling back to job version 1")));
    assert_eq!(fail(&versions, false), (None, failed.to_owned()));
    let nothing = format!("{failed} - no stable job version to auto revert to");
    assert_eq!(fail(&versions[2..], true), (None, nothing));
}

#[test]
fn a_version_that_was_taken_back_and_fails_again_is_not_taken_back_for_ever() {
    let (version, said) = fail(&[(1, true), (2, false), (1, false)], true);
    assert_eq!(version, None);
    assert!(said.ends_with("not rolling back to stable job version 2 as current job has same specification"));
}

#[test]
fn a_version_that_was_registered_meanwhile_is_not_taken_back() {
    let version = |version, stable| Job { version, stable, priority: 10 + i64::from(stable), ..job("web") };
    let mut failing = deployment(1, &version(1, false));
    failing.groups.values_mut().for_each(|group| group.auto_revert = true);
    let built =
        Builder::new().job(version(2, false)).job_version(version(1, false)).job_version(version(0, true));
    let mut state = built.deployment(failing).build();
    let fail = |state: &state::State| {
        request::fail_deployment(state, Timestamp(1), deployment_id(1), eval_id(1)).expect("it is active")
    };
    let Command::SetDeploymentStatus { job, .. } = fail(&state) else { panic!() };
    assert!(job.is_none());
    // Nor is one that the log has before the failure.
    let mut earlier = state.clone();
    earlier = Builder::new()
        .job(version(1, false))
        .job_version(version(0, true))
        .deployment(earlier.deployment(deployment_id(1)).expect("there").as_ref().clone())
        .build();
    let command = fail(&earlier);
    assert!(matches!(&command, Command::SetDeploymentStatus { job: Some(_), .. }));
    let _applied = state.apply(state.index + 1, &state::Entry::new(Timestamp(1), command));
    assert_eq!(state.job(&version(0, true).key()).expect("the job").version, 2);
}

#[test]
fn a_deployment_that_is_over_takes_no_orders() {
    let over = Deployment { status: model::DeploymentStatus::Failed, ..deployment(1, &job("web")) };
    let state = Builder::new().job(job("web")).deployment(over).build();
    let (now, id, eval) = (Timestamp(1), deployment_id(1), eval_id(1));
    for (verb, answer) in [
        ("fail", request::fail_deployment(&state, now, id, eval)),
        ("promote", request::promote_deployment(&state, now, id, None, eval)),
        ("pause", request::pause_deployment(&state, now, id, true, eval)),
        ("resume", request::pause_deployment(&state, now, id, false, eval)),
        ("set health of allocations for a", request::set_alloc_health(&state, now, id, vec![], vec![], eval)),
    ] {
        assert_eq!(answer.expect_err(verb).to_string(), format!("can't {verb} terminal deployment"));
    }
}
