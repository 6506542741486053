//! Reconciliation of a gang, whose members start, stop and are replaced together.
//!
//! ```text
//!  nothing ── `min` members fit ──▶ whole ── a member fails, is lost, evicted or has to move ──▶ broken: the others stop
//!                                   ▲ │ ▲                                                          │
//!       a new version that fits ────┴─┘ └───────── at once, or by the failed member's `reschedule` ┘
//! ```
//!
//! The members are the allocations that servers still want. A start stops all earlier ones, the finished ones too.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{
    Alloc, ClientStatus, DesiredStatus, GangGroups, RescheduleEvent, StopReason, TaskGroup, needs_replacement,
};
use state::reschedule::will_be_rescheduled;

use super::followup::Followups;
use super::gang_run::{GangRun, is_lost};
use super::group::{deployment_state, note_later};
use super::outcome::{GangStart, GroupOutcome, PendingPlacement, Stop};
use super::place::version_to_resume;
use super::reschedule::{is_held_back, sort};
use super::scope::Scope;
use super::taint::{Class, classify};

/// Returns one outcome for each group of the gang. `allocs` are those of all these groups.
pub(crate) fn reconcile_gang(
    scope: &Scope<'_>,
    gang: GangGroups<'_>,
    allocs: &[Arc<Alloc>],
    followups: &mut Followups<'_>,
    can_stay: &mut dyn FnMut(&Alloc, &TaskGroup) -> bool,
) -> Vec<GroupOutcome> {
    let is_purged = |alloc: &Alloc| alloc.is_terminal() && alloc.job.create_index != scope.job.create_index;
    let allocs: Vec<&Arc<Alloc>> = allocs.iter().filter(|alloc| !is_purged(alloc)).collect();
    let members = allocs.iter().copied().filter(|alloc| alloc.desired == DesiredStatus::Run).collect();
    let outcomes = gang.groups.iter().map(|group| GroupOutcome::new(group.name.as_str().into())).collect();
    let mut reconciler = Reconciler { scope, gang, allocs, members, outcomes };

    if reconciler.has_timed_out() {
        return reconciler.outcomes;
    }

    let is_broken = reconciler.is_broken();
    let is_outdated = reconciler.is_outdated(is_broken, can_stay);
    reconciler.stop_members(is_broken);

    if reconciler.members.is_empty() || (is_outdated && (is_broken || !(scope.paused() || scope.failed()))) {
        reconciler.start(None);
        if is_broken || reconciler.members.is_empty() {
            reconciler.prepare_fallback(followups);
        }
    } else if is_broken {
        reconciler.restart(followups);
    } else if !is_outdated {
        reconciler.update_in_place();
        reconciler.add_missing();
    }

    reconciler.follow_deployment(is_broken || is_outdated);
    reconciler.outcomes
}

struct Reconciler<'a> {
    scope: &'a Scope<'a>,
    gang: GangGroups<'a>,
    allocs: Vec<&'a Arc<Alloc>>,
    members: Vec<&'a Arc<Alloc>>,
    outcomes: Vec<GroupOutcome>,
}

impl<'a> Reconciler<'a> {
    /// Whether it was evicted only after its time was up, and so is not to start again.
    fn has_timed_out(&self) -> bool {
        let scope = self.scope;
        scope.batch
            && !GangRun::of(scope.snapshot, scope.job, self.gang)
                .expired_before_eviction(scope.job.version)
                .is_empty()
    }

    /// Whether some member cannot go on under the job's current version. Batch work that has ended runs anew.
    fn is_outdated(&self, is_broken: bool, can_stay: &mut dyn FnMut(&Alloc, &TaskGroup) -> bool) -> bool {
        let scope = self.scope;
        let mut older = self.members.iter().filter(|alloc| !scope.held && !scope.is_current(alloc));
        let is_running = self.members.iter().any(|alloc| !alloc.is_terminal()) && !is_broken;
        older.any(|alloc| {
            (scope.batch && alloc.is_terminal() && !is_running)
                || scope.failed_before_stop(alloc)
                || needs_replacement(&alloc.job, scope.job, &alloc.group)
                || scope
                    .job
                    .group(&alloc.group)
                    .is_none_or(|group| !(scope.batch && alloc.is_terminal() || can_stay(alloc, group)))
        })
    }

    /// Whether the members that started together are no longer all there. Those of a version without the gang never did.
    fn is_broken(&self) -> bool {
        let members = || self.members.iter().filter(|alloc| alloc.gang().is_some());
        let Some(started) = members().map(|alloc| alloc.create_index).min() else { return false };

        let has_dropped_out = |alloc: &Alloc| match alloc.client {
            ClientStatus::Pending | ClientStatus::Running => self.class(alloc) != Class::Untainted,
            ClientStatus::Complete => !self.scope.batch,
            ClientStatus::Failed | ClientStatus::Lost | ClientStatus::Unknown => true,
        };
        members().any(|alloc| has_dropped_out(alloc))
            || self.allocs.iter().any(|alloc| alloc.desired.is_terminal() && alloc.create_index >= started)
    }

    fn class(&self, alloc: &Alloc) -> Class {
        classify(self.scope.snapshot, alloc, self.scope.now)
    }

    /// Stops the members that have to leave their nodes, and the other live ones if the gang is broken.
    fn stop_members(&mut self, is_broken: bool) {
        for alloc in self.members.clone().into_iter().filter(|alloc| !alloc.is_terminal()) {
            let stop = match self.class(alloc) {
                Class::Lost => Stop::lost(Arc::clone(alloc)),
                Class::Migrate => Stop::new(Arc::clone(alloc), StopReason::Migrating),
                Class::Untainted | Class::Disconnecting | Class::Reconnecting | Class::Ignore
                    if is_broken =>
                {
                    Stop::new(Arc::clone(alloc), StopReason::GangBroken)
                }
                Class::Untainted | Class::Disconnecting | Class::Reconnecting | Class::Ignore => continue,
            };
            let outcome = self.outcome_of(&alloc.group);
            outcome.desired.stop += 1;
            outcome.stops.push(stop);
        }
    }

    /// Starts a broken gang again. The member that failed first decides when, and whether at all.
    fn restart(&mut self, followups: &mut Followups<'_>) {
        let run = GangRun::of(self.scope.snapshot, self.scope.job, self.gang);
        let Some(failed) = run.first_failure() else { return self.start(None) };
        if !will_be_rescheduled(&failed) && run.is_open() {
            self.outcomes[0].wait = Some("the members of a failed gang to end".to_owned());
        }

        let sorted = sort(self.scope, vec![Arc::clone(&failed)]);
        if sorted.now.is_empty() {
            note_later(self.outcome_of(&failed.group), followups, sorted.later);
        } else if !is_held_back(self.scope, &failed) {
            self.start(Some(failed));
        }
    }

    /// Has a service that is down go back to the version that ran last, for as long as the current one does not fit. A stable version also
    /// comes back while the deployment is paused or has failed.
    fn prepare_fallback(&mut self, followups: &mut Followups<'_>) {
        let scope = self.scope;
        let Some(last) = self.allocs.iter().max_by_key(|alloc| alloc.create_index) else { return };
        let Some(job) = version_to_resume(scope.snapshot, scope.job, last).filter(|_| !scope.batch) else {
            return;
        };
        let is_within =
            |gang: &GangGroups<'_>| gang.groups.iter().all(|group| self.gang.contains(&group.name));
        let Some(gang) = job.gang_of(&last.group).filter(is_within) else { return };

        let allocs: Vec<_> =
            self.allocs.iter().copied().filter(|alloc| gang.contains(&alloc.group)).cloned().collect();
        let earlier = Scope { job, held: true, deployment: None, ..scope.clone() };
        // Groups that only the current version adds to the gang would stay down.
        let is_whole = gang.groups.len() == self.gang.groups.len();
        let is_halted = job.stable && is_whole && (scope.paused() || scope.failed());
        if is_halted {
            for outcome in &mut self.outcomes {
                (outcome.gang, outcome.desired.place, outcome.desired.destructive_update) = (None, 0, 0);
            }
        }
        for outcome in reconcile_gang(&earlier, gang, &allocs, followups, &mut |_, _| true) {
            let own = self.outcome_of(&outcome.group);
            own.notes.extend(outcome.notes);
            if is_halted {
                own.desired.place = outcome.desired.place;
            }
            match (&mut self.outcomes[0].gang, outcome.gang) {
                (Some(start), Some(fallback)) => start.fallback = Some(fallback),
                (start, Some(stable)) => *start = Some(stable),
                (_, None) => {}
            }
        }
    }

    fn start(&mut self, failed: Option<Arc<Alloc>>) {
        let stopped: BTreeSet<_> =
            self.outcomes.iter().flat_map(|outcome| &outcome.stops).map(|stop| stop.alloc.id).collect();
        let replaced = self.members.iter().filter(|alloc| !stopped.contains(&alloc.id)).map(|alloc| {
            let reason = if alloc.is_terminal() { StopReason::None } else { StopReason::Updating };
            Stop::new(Arc::clone(alloc), reason)
        });

        let start = GangStart {
            members: self.placements(self.gang.members()),
            required: self.gang.min() as usize,
            replaced: replaced.collect(),
            failed,
            beside: None,
            fallback: None,
            goes_first: false,
        };
        self.request(start);
    }

    /// Adds the members that did not fit when the gang started with `min`, until the first one has finished.
    fn add_missing(&mut self) {
        let present: BTreeSet<_> = self.members.iter().map(|alloc| (&*alloc.group, alloc.index)).collect();
        let groups = &self.scope.job.task_groups;
        let missing = self
            .gang
            .members()
            .filter(|(group, index)| !present.contains(&(groups[*group].name.as_str(), *index)));
        let members = self.placements(missing);

        if !members.is_empty() && !self.members.iter().any(|alloc| alloc.is_terminal()) {
            let beside = self.members.first().map(|alloc| alloc.node);
            self.request(GangStart {
                members,
                required: 1,
                replaced: Vec::new(),
                failed: None,
                beside,
                fallback: None,
                goes_first: false,
            });
        }
    }

    /// Returns a placement for each member, linked to the last allocation that had its rank.
    fn placements(&self, members: impl Iterator<Item = (usize, u32)>) -> Vec<(usize, PendingPlacement)> {
        let scope = self.scope;
        let is_other_work = |alloc: &Alloc| scope.batch && alloc.is_terminal() && !scope.is_current(alloc);
        let mut earlier: Vec<_> =
            self.allocs.iter().filter(|alloc| alloc.next.is_none() && !is_other_work(alloc)).collect();
        earlier.sort_by_key(|alloc| alloc.create_index);
        let last: BTreeMap<_, _> =
            earlier.into_iter().map(|alloc| ((&*alloc.group, alloc.index), *alloc)).collect();

        let attempts = self.inherited_attempts(last.values().copied());
        let placement = |(group, index): (usize, u32)| {
            let previous = last.get(&(scope.job.task_groups[group].name.as_str(), index)).copied().cloned();
            (
                group,
                PendingPlacement {
                    previous,
                    inherited: attempts.to_vec(),
                    ..PendingPlacement::new(index, scope.job)
                },
            )
        };
        members.map(placement).collect()
    }

    /// Returns the reschedule attempts that new members take over from the `last` ones: those of a gang that they join, or
    /// that lost a node. A new version starts with none.
    fn inherited_attempts(&self, last: impl Iterator<Item = &'a Arc<Alloc>>) -> &'a [RescheduleEvent] {
        let is_whole = !self.is_broken();
        let passes_on =
            |alloc: &Alloc| is_lost(self.scope.snapshot, alloc) || (is_whole && !alloc.is_terminal());
        last.filter(|alloc| self.scope.is_current(alloc) && passes_on(alloc))
            .max_by_key(|alloc| alloc.create_index)
            .and_then(|alloc| alloc.reschedule())
            .map_or(&[], |tracker| &tracker.events)
    }

    fn request(&mut self, start: GangStart) {
        for (group, placement) in &start.members {
            let desired = &mut self.outcomes[group - self.gang.first].desired;
            let is_update =
                |previous: &Arc<Alloc>| !previous.is_terminal() && !self.scope.is_current(previous);
            if placement.previous.as_ref().is_some_and(is_update) {
                desired.destructive_update += 1;
            } else {
                desired.place += 1;
            }
        }
        self.outcomes[0].gang = Some(Box::new(start));
    }

    fn update_in_place(&mut self) {
        let scope = self.scope;
        for alloc in self.members.clone() {
            let outcome = self.outcome_of(&alloc.group);
            if scope.held || scope.is_current(alloc) {
                outcome.desired.ignore += 1;
            } else {
                outcome.desired.in_place_update += 1;
                outcome.in_place.push(Arc::clone(alloc));
            }
        }
    }

    /// Has a new version begin a deployment, which is complete once all members that found room are healthy.
    fn follow_deployment(&mut self, is_unsettled: bool) {
        let scope = self.scope;
        let is_quiet =
            !is_unsettled && self.outcomes[0].gang.as_ref().is_none_or(|start| start.beside.is_some());
        let has_version = self.allocs.iter().any(|alloc| scope.is_current(alloc));

        for (group, outcome) in self.gang.groups.iter().zip(&mut self.outcomes) {
            let state = deployment_state(scope, group);
            let placed = self.members.iter().filter(|alloc| *alloc.group == *group.name).count();
            // A second deployment of a version has only the groups that were left to update.
            let is_exempt = scope
                .deployment
                .as_ref()
                .is_some_and(|current| !current.groups.contains_key(group.name.as_str()));
            let is_healthy =
                is_exempt || state.healthy >= state.desired_total || state.healthy as usize >= placed;
            outcome.complete = is_quiet && outcome.in_place.is_empty() && is_healthy;

            let deploys = !scope.batch && group.rolling_update().is_some() && state.desired_total > 0;
            outcome.deployment = (deploys && scope.deployment.is_none() && !has_version).then_some(state);
        }
    }

    fn outcome_of(&mut self, group: &str) -> &mut GroupOutcome {
        let position =
            self.scope.job.group_position(group).expect("members are allocations of the gang's groups");
        &mut self.outcomes[position - self.gang.first]
    }
}
