//! Watcher of `depends_on`: releases held groups whose conditions are met, and fails batch groups whose conditions never will be.
//!
//! A job is checked when it changes or a job that it names does, so waiting costs nothing, and takes no evaluation and no
//! place in a queue. Limits: one proposal at a time; a round checks [`MAX_CHECKS`] jobs and resolves [`MAX_RESOLUTIONS`],
//! and a costly one is followed by a pause.

use std::cmp::Reverse;
use std::collections::{BTreeSet, VecDeque};

use model::{Eval, EvalId, EvalTrigger, JobKey, Name, Nanos, Timestamp};
use scheduler::DependencyChecker;
use state::apply::DependencyResolution;
use state::{Change, Command, State};

use crate::request::eval_of;
use crate::token::EvalIds;

/// Jobs that one round checks.
const MAX_CHECKS: usize = 2_048;
/// Jobs in one proposal.
const MAX_RESOLUTIONS: usize = 256;
/// Dependencies and allocations that a round may look at without a pause.
const FREE_COST: u64 = 1_000;
/// The pause for each one beyond that: several times what looking at it takes.
const PAUSE_PER_ITEM: Nanos = Nanos(10_000);

/// The machine.
#[derive(Debug, Default)]
pub(crate) struct DependencyWatcher {
    /// Jobs with waiting groups.
    waiting: BTreeSet<JobKey>,
    /// Jobs that changed since `due` was filled.
    changed: BTreeSet<JobKey>,
    /// Waiting jobs to check, by priority and age.
    due: VecDeque<JobKey>,
    /// The jobs of the proposal in flight.
    proposed: Vec<JobKey>,
    paused_until: Timestamp,
}

impl DependencyWatcher {
    /// Returns the watcher of a new leader, which checks every waiting job once.
    pub(crate) fn new(state: &State) -> Self {
        let waiting: BTreeSet<JobKey> = state.jobs_awaiting_dependencies().cloned().collect();
        Self { changed: waiting.clone(), waiting, ..Self::default() }
    }

    /// Takes note of a change that `state` includes.
    pub(crate) fn note(&mut self, state: &State, change: &Change) {
        if let Change::Job(key) | Change::JobRemoved(key) = change {
            if state.awaits_dependencies(key) {
                self.waiting.insert(key.clone());
            } else {
                self.waiting.remove(key);
            }
        }

        if !self.waiting.is_empty() {
            self.changed.extend(affected_job(state, change));
        }
    }

    /// Returns the time of the next round, if there is work for one.
    pub(crate) fn next_deadline(&self, now: Timestamp) -> Option<Timestamp> {
        let has_work = !self.due.is_empty() || !self.changed.is_empty();
        (has_work && self.proposed.is_empty()).then(|| self.paused_until.max(now))
    }

    /// Whether a job waits, and a change that may end its wait has yet to be acted on.
    pub(crate) fn may_release(&self, key: &JobKey) -> bool {
        let is_behind = !self.due.is_empty() || !self.changed.is_empty();
        self.waiting.contains(key) && (is_behind || self.proposed.contains(key))
    }

    /// Runs a round if one is due, and returns what to propose.
    pub(crate) fn check(&mut self, state: &State, now: Timestamp, ids: &mut EvalIds) -> Option<Command> {
        self.next_deadline(now).filter(|deadline| *deadline <= now)?;
        let scanned = if self.due.is_empty() { self.fill_due(state) } else { 0 };

        let mut checker = DependencyChecker::new(state);
        let mut resolutions: Vec<DependencyResolution> = std::iter::from_fn(|| self.due.pop_front())
            .take(MAX_CHECKS)
            .filter_map(|key| resolve(state, now, &mut checker, &key))
            .take(MAX_RESOLUTIONS)
            .collect();

        let excess = (scanned + checker.cost()).saturating_sub(FREE_COST);
        self.paused_until = now + Nanos(PAUSE_PER_ITEM.0 * excess.cast_signed());

        // The broker hands out the evaluations of one entry by id.
        let ascending_ids: BTreeSet<EvalId> = resolutions.iter().map(|_| ids.next_id()).collect();
        for (resolution, id) in resolutions.iter_mut().zip(ascending_ids) {
            resolution.eval.id = id;
            self.proposed.push(resolution.eval.job.clone());
        }
        (!resolutions.is_empty()).then_some(Command::ResolveDependencies(resolutions))
    }

    /// Ends the proposal in flight. Its jobs are checked again, in case it was lost.
    pub(crate) fn settle(&mut self) {
        self.changed.extend(self.proposed.drain(..));
    }

    /// Queues the waiting jobs that the changes concern, and returns how many dependents it went through.
    fn fill_due(&mut self, state: &State) -> u64 {
        let changed = std::mem::take(&mut self.changed);
        let mut due: Vec<&JobKey> = changed.iter().flat_map(|key| state.dependents(key)).collect();
        let scanned = due.len() as u64;

        due.extend(&changed);
        due.retain(|key| self.waiting.contains(*key));
        due.sort_by_cached_key(|key| {
            (state.job(key).map(|job| (Reverse(job.priority), job.job_modify_index)), *key)
        });
        due.dedup();

        self.due = due.into_iter().cloned().collect();
        scanned
    }
}

/// Decides about the waiting groups of a job; `None` if they all go on waiting. The evaluation has no id yet.
pub(crate) fn resolve(
    state: &State,
    now: Timestamp,
    checker: &mut DependencyChecker<'_>,
    key: &JobKey,
) -> Option<DependencyResolution> {
    let (job, held) = (state.job(key)?, state.held_groups(key)?);
    let (mut released, mut failed) = (Vec::new(), Vec::new());
    for group in &held.waiting {
        let unmet = checker.unmet_of_group(key, group);
        if unmet.is_empty() {
            released.push(Name::clone(group));
        } else if let Some(failure) = unmet.into_iter().find(|dependency| dependency.failed) {
            failed.push((failure.group, failure.reason));
        }
    }
    if released.is_empty() && failed.is_empty() {
        return None;
    }

    // If it has to wait for room next, it does so with the priority and age of its submission.
    let mut eval = eval_of(now, EvalId::NONE, job, EvalTrigger::QueuedAllocs);
    if let Some(first) = state.evals_of_job(key).find(|first| first.create_index == held.since_index) {
        eval = Eval { previous: first.id, priority: first.priority, ..eval };
    }
    Some(DependencyResolution { since_index: held.since_index, released, failed, eval })
}

/// Returns the job whose progress a change may have altered.
#[expect(clippy::wildcard_enum_match_arm, reason = "most changes are not about a job")]
fn affected_job(state: &State, change: &Change) -> Option<JobKey> {
    match change {
        Change::Job(key) | Change::Summary(key) => Some(key.clone()),
        // New allocations come by the thousand, and change their job's summary.
        Change::Alloc { alloc, .. } if alloc.create_index != alloc.modify_index => Some(alloc.job_key()),
        Change::Eval(id) => state.eval(*id).map(|eval| eval.job.clone()),
        Change::Deployment(id) => state.deployment(*id).map(|deployment| deployment.job.clone()),
        _ => None,
    }
}
