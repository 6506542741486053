//! Watches deployments: drives each on as its allocations become healthy, and fails it when they do not.
//!
//! ```text
//!                 healthy count grew            all canaries healthy, auto_promote
//!   running ─────▶ evaluation (next batch)  ─────▶ promote, evaluation
//!      │  │
//!      │  └── an allocation failed or is unhealthy ▶ mark it for rescheduling, evaluation
//!      └───── progress deadline passed ────────────▶ failed (back to the last stable version with auto_revert)
//!             unhealthy and will not be replaced ──▶ failed
//! ```
//!
//! That a deployment is complete is decided by the scheduler, which sees all of it. That takes long for a large one, which
//! therefore has a pause between two evaluations.
//! Limits: one entry per active deployment of the state; one proposal per deployment at a time.

use std::collections::{BTreeMap, BTreeSet};

use model::{
    Alloc, AllocId, AllocTransition, ClientStatus, DateTrust, Deployment, DeploymentGroup, DeploymentId,
    DeploymentStatus, DesiredStatus, EvalTrigger, Nanos, Timestamp,
};
use state::{Command, State};

use crate::request::{broken_canary, eval_of, fail, follow_up, may_move};
use crate::token::EvalIds;

/// The pause between two evaluations of a deployment, for each of its allocations: about ten times what an evaluation takes.
const PAUSE_FOR_EACH: Nanos = Nanos(50_000);
/// The allocations of a deployment that is too small to need a pause.
const SMALL: u32 = 1_000;
/// The wait for further verdicts once everything is placed. Only the last one is likely to give the scheduler something to do.
const WAIT_FOR_REST: Nanos = Nanos::from_secs(1);

/// The progress of a deployment that has been acted on.
#[derive(Debug, Clone, Copy, Default)]
struct DeploymentProgress {
    /// Its [`progress`] at the last look.
    progress: u32,
    /// The end of the pause after its last evaluation.
    paused_until: Option<Timestamp>,
    /// The end of [`WAIT_FOR_REST`].
    waits_until: Option<Timestamp>,
    /// Its entry among the deadlines.
    deadline: Option<Timestamp>,
}

/// The machine.
#[derive(Debug)]
pub struct DeploymentWatcher {
    seen: BTreeMap<DeploymentId, DeploymentProgress>,
    deadlines: BTreeSet<(Timestamp, DeploymentId)>,
    marked: BTreeSet<AllocId>,
    /// Whether the schedulers of all servers stop an unhealthy allocation that runs on when they replace it.
    pub replaces_running: bool,
    /// Progress deadlines after this time have not expired yet, whatever the clock says.
    pub confirmed_until: Timestamp,
    /// The start of this leadership, or the end of its last outage.
    listening_since: Timestamp,
    /// The longest wait from then on for reports that clients could not deliver before.
    grace: Nanos,
    trust: DateTrust,
}

impl DeploymentWatcher {
    /// Returns the watcher of a new leader, which gives clients `grace` to report their progress.
    #[must_use]
    pub const fn new(now: Timestamp, grace: Nanos, trust: DateTrust) -> Self {
        Self {
            seen: BTreeMap::new(),
            deadlines: BTreeSet::new(),
            marked: BTreeSet::new(),
            replaces_running: false,
            confirmed_until: now,
            listening_since: now,
            grace,
            trust,
        }
    }

    /// Gives clients that grace again, after a time in which they could not report.
    pub const fn restart_grace(&mut self, now: Timestamp) {
        self.listening_since = now;
    }

    /// Looks at a deployment that changed, or whose allocations did; returns what to propose.
    pub fn look(
        &mut self,
        state: &State,
        now: Timestamp,
        ids: &mut EvalIds,
        id: DeploymentId,
    ) -> Vec<Command> {
        let Some(deployment) = state.deployment(id).filter(|deployment| deployment.status.is_active()) else {
            self.forget(id);
            return Vec::new();
        };
        let deadline = self.progress_deadline(state, deployment);
        self.look_again_at(id, deadline);
        if deployment.status != DeploymentStatus::Running {
            return Vec::new();
        }
        if let Some(reason) = self.failure(state, deployment, deadline) {
            self.forget(id);
            return vec![fail(state, now, deployment, reason, ids.next_id())];
        }
        if promotable(state, deployment) {
            let eval = follow_up(state, now, id, ids.next_id());
            return vec![Command::PromoteDeployment { id, groups: None, eval }];
        }
        let reschedule = self.reschedule(state, now, ids, deployment);
        reschedule.into_iter().chain(self.drive_on(state, now, ids, deployment)).collect()
    }

    /// Notes that a proposal for a deployment was lost, so that the next check proposes it again.
    pub fn lost(&mut self, state: &State, id: DeploymentId) {
        if let Some(seen) = self.seen.get_mut(&id) {
            seen.progress = 0;
        }
        for alloc in state.allocs_of_deployment(id) {
            self.marked.remove(&alloc.id);
        }
    }

    /// Returns the deployments whose progress deadline or pause has passed.
    pub fn due(&mut self, now: Timestamp) -> Vec<DeploymentId> {
        let mut due = Vec::new();
        while let Some(&(at, id)) = self.deadlines.first() {
            if at > now {
                break;
            }
            self.deadlines.pop_first();
            due.push(id);
        }
        due
    }

    /// Returns the next time at which [`Self::due`] has a result.
    #[must_use]
    pub fn next_deadline(&self) -> Option<Timestamp> {
        self.deadlines.first().map(|entry| entry.0)
    }

    /// Returns the number of watched deployments.
    #[must_use]
    pub fn len(&self) -> usize {
        self.seen.len()
    }

    /// Whether none is watched.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.seen.is_empty()
    }

    fn forget(&mut self, id: DeploymentId) {
        if let Some(at) = self.seen.remove(&id).and_then(|seen| seen.deadline) {
            self.deadlines.remove(&(at, id));
        }
        if self.seen.is_empty() {
            self.marked.clear();
        }
    }

    /// Only a deployment that runs has a deadline, and of its groups those that nobody has to promote first.
    fn progress_deadline(&self, state: &State, deployment: &Deployment) -> Option<Timestamp> {
        let groups = deployment.groups.iter().filter(|_| deployment.status == DeploymentStatus::Running);
        let latest = deployment.groups.values().map(|group| group.require_progress_by).max()?;
        let is_promotion_awaited = deployment.groups.values().any(|group| awaits_promotion(state, group));
        groups
            .filter(|(name, _)| !is_healthy_below_count(state, deployment, name))
            .map(|(name, group)| (name, group, scheduler::healthy_instances(state, deployment, name)))
            .filter(|(_, group, healthy)| !complete(group, *healthy) && !awaits_promotion(state, group))
            .filter(|(_, group, _)| !group.require_progress_by.is_never())
            .filter(|(name, ..)| !(is_promotion_awaited && may_await_room(state, deployment, name)))
            .map(|(name, group, healthy)| {
                // A group that lacks only excused instances keeps a deadline, as their replacements may find no room.
                let is_excused =
                    complete(group, healthy + scheduler::excused_instances(state, deployment, name));
                let mut due = if is_excused { latest } else { group.require_progress_by };
                if may_await_room(state, deployment, name) {
                    let unfinished =
                        deployment.groups.values().filter(|other| !complete(other, other.healthy));
                    let own = due.max(deployment.modify_time + group.progress_deadline);
                    due = unfinished.map(|other| other.require_progress_by).fold(own, Ord::max);
                }
                if due <= self.confirmed_until
                    && group.unhealthy == 0
                    && let Some(time) =
                        scheduler::last_wait_for_client(state, self.confirmed_until, deployment, name)
                {
                    due = due.max(time + group.progress_deadline);
                }
                let end_of_grace = self.listening_since + self.grace.min(group.progress_deadline);
                due.max(end_of_grace).max(self.trust.earliest_end(group.progress_deadline))
            })
            .min()
    }

    /// Returns the cause of a deployment's failure, if any.
    fn failure(
        &self,
        state: &State,
        deployment: &Deployment,
        deadline: Option<Timestamp>,
    ) -> Option<&'static str> {
        if stays_unhealthy(state, deployment) {
            return Some("Failed due to unhealthy allocations");
        }
        deadline.is_some_and(|at| at <= self.confirmed_until).then_some("Failed due to progress deadline")
    }

    fn look_again_at(&mut self, id: DeploymentId, next: Option<Timestamp>) {
        let seen = self.seen.entry(id).or_default();
        if let Some(old) = std::mem::replace(&mut seen.deadline, next) {
            self.deadlines.remove(&(old, id));
        }
        self.deadlines.extend(next.map(|at| (at, id)));
    }

    /// Wakes the scheduler when a deployment has made [`progress`] since the last look.
    fn drive_on(
        &mut self,
        state: &State,
        now: Timestamp,
        ids: &mut EvalIds,
        deployment: &Deployment,
    ) -> Option<Command> {
        let progress = progress(state, deployment);
        let seen = self.seen.entry(deployment.id).or_default();
        if progress <= seen.progress {
            seen.progress = progress;
            return None;
        }

        let groups = || deployment.groups.values();
        let awaits_rest = groups()
            .all(|group| group.desired_canaries == 0 && group.placed == group.desired_total)
            && groups().any(|group| group.healthy < group.desired_total);
        seen.waits_until = awaits_rest.then(|| seen.waits_until.unwrap_or(now + WAIT_FOR_REST));
        if let Some(end) = seen.paused_until.max(seen.waits_until).filter(|end| now < *end) {
            let next = seen.deadline.map_or(end, |deadline| deadline.min(end));
            self.look_again_at(deployment.id, Some(next));
            return None;
        }
        let size: u32 = deployment.groups.values().map(|group| group.desired_total).sum();
        seen.progress = progress;
        seen.waits_until = None;
        seen.paused_until = (size > SMALL).then(|| now + Nanos(PAUSE_FOR_EACH.0 * i64::from(size)));
        let eval = follow_up(state, now, deployment.id, ids.next_id())?;
        Some(Command::UpsertEvals(vec![*eval]))
    }

    /// The scheduler moves a failed or unhealthy allocation of an active deployment only when it is told to.
    fn reschedule(
        &mut self,
        state: &State,
        now: Timestamp,
        ids: &mut EvalIds,
        deployment: &Deployment,
    ) -> Option<Command> {
        let transition = AllocTransition { reschedule: Some(true), ..AllocTransition::default() };
        let transitions: Vec<_> = state
            .failing_allocs_of_deployment(deployment.id)
            .filter(|alloc| alloc.next.is_none())
            .filter(|alloc| {
                alloc.client == ClientStatus::Failed || (self.replaces_running && is_unhealthy(alloc))
            })
            .filter(|alloc| !alloc.desired.is_terminal() && !alloc.transition().should_reschedule())
            .filter(|alloc| self.marked.insert(alloc.id))
            .map(|alloc| (alloc.id, transition))
            .collect();
        if transitions.is_empty() {
            return None;
        }
        let job = state.job(&deployment.job)?;
        let mut eval = eval_of(now, ids.next_id(), job, EvalTrigger::DeploymentWatcher);
        eval.deployment = deployment.id;
        Some(Command::SetAllocTransitions { transitions, evals: vec![eval] })
    }
}

/// Counts the allocations that were found healthy, and those that the deployment does not wait for.
fn progress(state: &State, deployment: &Deployment) -> u32 {
    let groups = deployment.groups.iter();
    groups.map(|(name, group)| group.healthy + scheduler::excused_instances(state, deployment, name)).sum()
}

const fn complete(group: &DeploymentGroup, healthy: u32) -> bool {
    let promoted = group.desired_canaries == 0 || group.promoted;
    let wanted = if group.desired_total > group.desired_canaries {
        group.desired_total
    } else {
        group.desired_canaries
    };
    promoted && healthy >= wanted
}

/// Whether a group belongs to a gang with `min`, and all its members that found room are healthy.
fn is_healthy_below_count(state: &State, deployment: &Deployment, group: &str) -> bool {
    let gang = state.job(&deployment.job).and_then(|job| job.gang_of(group));
    let members = || {
        state
            .allocs_of_deployment(deployment.id)
            .filter(|alloc| *alloc.group == *group && !alloc.is_terminal())
    };
    gang.is_some_and(|gang| gang.min() < gang.size())
        && members().next().is_some()
        && members().all(|alloc| alloc.health.is_some_and(|health| health.healthy == Some(true)))
}

/// Whether a group with sticky disks may have had to wait for the others to shrink. Their progress counts as its own
/// until one of its instances is unhealthy.
fn may_await_room(state: &State, deployment: &Deployment, name: &str) -> bool {
    let job = state.job_version(&deployment.job, deployment.job_version);
    let has_canaries = |group: &DeploymentGroup| group.desired_canaries > 0 && !group.promoted;
    deployment.groups.len() > 1
        && deployment.groups.get(name).is_some_and(|group| group.unhealthy == 0 && !has_canaries(group))
        && job.and_then(|job| job.group(name)).is_some_and(model::TaskGroup::has_fixed_disk)
}

/// Waits for a person to promote canaries that are all healthy: no deadline counts meanwhile.
fn awaits_promotion(state: &State, group: &DeploymentGroup) -> bool {
    group.desired_canaries > 0 && !group.promoted && has_healthy_canaries(state, group)
}

/// Whether as many canaries as are wanted live and are healthy; one that was moved counts no more.
fn has_healthy_canaries(state: &State, group: &DeploymentGroup) -> bool {
    // A person who promotes is told of it instead, and may take any time.
    if group.auto_promote && broken_canary(state, group).is_some() {
        return false;
    }
    let canaries = group.placed_canaries.iter().filter_map(|id| state.alloc(*id));
    let healthy = canaries
        .filter(|alloc| !alloc.is_terminal())
        .filter(|alloc| alloc.health.is_some_and(|health| health.healthy == Some(true)));
    healthy.count() >= usize::try_from(group.desired_canaries).unwrap_or(usize::MAX)
}

/// Whether an allocation that is wanted was found unhealthy.
fn is_unhealthy(alloc: &Alloc) -> bool {
    alloc.desired == DesiredStatus::Run && alloc.health.is_some_and(|health| health.healthy == Some(false))
}

/// Whether a deployment has an unhealthy allocation that will not be replaced.
fn stays_unhealthy(state: &State, deployment: &Deployment) -> bool {
    let gives_up = |alloc: &Alloc| {
        let group = deployment.groups.get(&alloc.group);
        group.is_some_and(|group| group.progress_deadline == Nanos::ZERO) || !may_move(alloc)
    };
    let failing = || state.failing_allocs_of_deployment(deployment.id);
    if state.job(&deployment.job).is_some_and(|job| job.kind().is_system()) {
        // A system job has no other node to try, and no reschedule policy that would pace attempts on the same one.
        failing().any(|alloc| alloc.failed_before_healthy() || (is_unhealthy(alloc) && alloc.next.is_none()))
    } else {
        let has_unhealthy = deployment.groups.values().any(|group| group.unhealthy > 0);
        has_unhealthy && failing().any(|alloc| is_unhealthy(alloc) && gives_up(alloc))
    }
}

/// Whether every group with canaries promotes them by itself and all of them are healthy.
fn promotable(state: &State, deployment: &Deployment) -> bool {
    deployment.requires_promotion()
        && deployment
            .groups
            .values()
            .filter(|group| group.desired_canaries > 0 && !group.promoted)
            .all(|group| group.auto_promote && has_healthy_canaries(state, group))
}
