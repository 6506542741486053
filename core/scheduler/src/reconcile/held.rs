//! Reconciliation of a group that `depends_on` holds back.
//!
//! Nothing of the job's current version is placed. What the group ran before goes on as if that version did not exist: it
//! is rescheduled, replaced and drained at once, but not updated.

use std::sync::Arc;

use model::{Alloc, GangGroups, Job, Name};

use super::followup::Followups;
use super::gang::reconcile_gang;
use super::group::{deployment_state, reconcile_group};
use super::outcome::GroupOutcome;
use super::scope::Scope;
use super::sticky::UnclaimedDisks;

pub(crate) fn reconcile_held(
    scope: &Scope<'_>,
    name: Name,
    allocs: Vec<Arc<Alloc>>,
    followups: &mut Followups<'_>,
) -> GroupOutcome {
    let mut outcome = match scope.snapshot.serving_version(&scope.eval.job, &name) {
        Some(job) => keep_serving(
            &Scope { job, held: true, deployment: None, ..scope.clone() },
            name,
            allocs,
            followups,
        ),
        None => reconcile_group(scope, name, None, allocs, followups, &mut |_, _| true),
    };

    await_in_deployment(scope, &mut outcome);
    outcome
}

/// Reconciles a gang of the earlier version `serving`, which goes on running meanwhile.
pub(crate) fn reconcile_held_gang(
    scope: &Scope<'_>,
    serving: &Arc<Job>,
    gang: GangGroups<'_>,
    allocs: &[Arc<Alloc>],
    followups: &mut Followups<'_>,
) -> Vec<GroupOutcome> {
    let earlier = Scope { job: serving, held: true, deployment: None, ..scope.clone() };
    let mut outcomes = reconcile_gang(&earlier, gang, allocs, followups, &mut |_, _| true);
    outcomes.iter_mut().for_each(|outcome| await_in_deployment(scope, outcome));
    outcomes
}

/// Has the deployment list the group and wait for it. Its progress deadline begins with its first placement.
fn await_in_deployment(scope: &Scope<'_>, outcome: &mut GroupOutcome) {
    let group = scope.job.group(&outcome.group).filter(|_| !scope.batch && scope.deployment.is_none());
    outcome.deployment =
        group.map(|group| deployment_state(scope, group)).filter(|state| state.desired_total > 0);
    outcome.complete = false;
}

/// Reconciles a group against the earlier version in `scope`.
fn keep_serving(
    scope: &Scope<'_>,
    name: Name,
    allocs: Vec<Arc<Alloc>>,
    followups: &mut Followups<'_>,
) -> GroupOutcome {
    let stored_version = |alloc: &Alloc| {
        let job = scope.snapshot.job_version(&scope.eval.job, alloc.job.version);
        job.filter(|job| job.create_index == alloc.job.create_index)
    };
    // After an unfinished rollout several versions run, and a gap is filled with one that is known to work.
    let live_versions =
        allocs.iter().filter(|alloc| !alloc.is_terminal()).filter_map(|alloc| stored_version(alloc));
    let stable = live_versions.filter(|job| job.stable).max_by_key(|job| job.version);

    let group = scope.job.group(&name);
    let disks = UnclaimedDisks::find(scope, group, &allocs);
    let mut outcome = reconcile_group(scope, name, group, allocs, followups, &mut |_, _| true);
    outcome.destructive.clear();
    outcome.wait = None;
    outcome.desired.destructive_update = 0;

    if scope.batch {
        // Work of a superseded version that has not begun is left to the new one.
        let planned = outcome.place.len();
        outcome.place.retain(|placement| placement.previous.is_some());
        outcome.desired.place -= (planned - outcome.place.len()) as u64;
    }
    for placement in &mut outcome.place {
        let inherited = placement.previous.as_deref().and_then(stored_version);
        placement.job = Arc::clone(inherited.or(stable).unwrap_or(scope.job));
    }

    disks.assign(scope, &mut outcome);
    outcome
}
