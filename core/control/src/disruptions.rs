//! The availability of groups while the leader chooses instances to drain or restart.
//!
//! Four parties stop instances, and each has to see what the others have decided but not yet committed. Drains, rolling restarts and
//! rebalances decide together, on one [`Disruptions`] that knows the plans in flight. A plan that updates instances waits until their commands
//! are applied, and is made anew if [`is_overtaken`].

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Alloc, JobKey, Name, Nanos, Plan, StopReason, Timestamp};
use state::State;
use state::availability::{Availability, Condition, HealthBlock};

/// Instances also become available by the passing of time, so whoever waits for one looks this often.
const POLL: Nanos = Nanos::from_secs(1);
/// Among more instances than these some always have news, so a plan that gave way to it might never pass.
const MAX_RECHECKED: usize = 32;

/// The groups that have been looked at, with what was taken of them.
#[derive(Debug)]
pub struct Disruptions<'a> {
    pub(crate) state: &'a State,
    pub(crate) now: Timestamp,
    in_flight: &'a [Plan],
    jobs: BTreeMap<JobKey, (HealthBlock, BTreeMap<Name, Availability<'a>>)>,
}

impl<'a> Disruptions<'a> {
    /// Begins with what is down in `state`, and what the plans `in_flight` stop.
    #[must_use]
    pub const fn new(state: &'a State, now: Timestamp, in_flight: &'a [Plan]) -> Self {
        Self { state, now, in_flight, jobs: BTreeMap::new() }
    }

    /// Whether a plan in flight stops an allocation.
    pub(crate) fn is_being_stopped(&mut self, alloc: &Alloc) -> bool {
        let in_flight = self.in_flight;
        // The count is asked first, since it is quicker than a search of the plans.
        self.group_of(HealthBlock::Migrate, alloc).condition(alloc.id) == Condition::Leaving
            && in_flight.iter().flat_map(|plan| &plan.stops).any(|stop| stop.id == alloc.id)
    }

    /// Returns the group of an allocation. Its job is counted when it is first needed, and again for another `block`.
    pub(crate) fn group_of(&mut self, block: HealthBlock, alloc: &Alloc) -> &mut Availability<'a> {
        let Self { state, now, in_flight, .. } = *self;
        let count =
            || Availability::of_job(block, state, now, state.job(&alloc.job_key()).unwrap_or(&alloc.job));
        let (counted_by, groups) = self.jobs.entry(alloc.job_key()).or_insert_with_key(|key| {
            let mut groups = count();
            let stops = in_flight.iter().filter(|plan| plan.job == *key).flat_map(|plan| &plan.stops);
            for stopped in stops.filter_map(|stop| state.alloc(stop.id)) {
                groups.entry(Name::clone(&stopped.group)).or_default().stop(stopped.id);
            }
            (block, groups)
        });
        if *counted_by != block {
            *counted_by = block;
            for (name, earlier) in std::mem::replace(groups, count()) {
                groups.entry(name).or_default().inherit_stops(&earlier);
            }
        }
        groups.entry(Name::clone(&alloc.group)).or_default()
    }
}

/// Returns the time of the next look, which stays the same until it has come.
pub(crate) const fn next_poll(now: Timestamp) -> Timestamp {
    Timestamp((now.0 / POLL.0 + 1) * POLL.0)
}

/// Whether a plan stops instances in order to update them.
pub(crate) fn updates_instances(plan: &Plan) -> bool {
    plan.stops.iter().any(|stop| stop.reason == StopReason::Updating)
}

/// Returns instances that a plan stops for an update, and whose latest reports count: one may have been chosen for a fault that is over.
pub(crate) fn rechecked<'a>(state: &'a State, plan: &Plan) -> impl Iterator<Item = &'a Arc<Alloc>> {
    let updated = plan.stops.iter().filter(|stop| stop.reason == StopReason::Updating);
    updated.take(MAX_RECHECKED).filter_map(|stop| state.alloc(stop.id))
}

/// Whether an updating plan rests on outdated facts: a drain or a rolling restart has taken an instance that it counted on, or one
/// that it stops may have recovered, or was changed by the servers, as when its grace is restarted.
pub(crate) fn is_overtaken(state: &State, now: Timestamp, plan: &Plan) -> bool {
    let may_have_recovered = |alloc: &Alloc| {
        alloc.modify_index > plan.snapshot_index && Condition::of(state, now, alloc) == Condition::Unproven
    };
    let has_changed = |alloc: &Alloc| alloc.alloc_modify_index > plan.snapshot_index && !alloc.is_terminal();
    let was_taken = |alloc: &Alloc| {
        has_changed(alloc) && (alloc.transition().should_migrate() || alloc.restart().is_some())
    };
    let mut stopped = plan.stops.iter().filter_map(|stop| state.alloc(stop.id));
    updates_instances(plan)
        && (stopped.any(|alloc| has_changed(alloc))
            || rechecked(state, plan).any(|alloc| may_have_recovered(alloc))
            || state.allocs_of_job(&plan.job).any(|alloc| was_taken(alloc)))
}
