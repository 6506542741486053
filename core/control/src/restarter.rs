//! Pacing of rolling restarts: chooses each batch by what is down at that moment.
//!
//! ```text
//!  a batch is healthy ──▶ broken instances first, others while fewer than the batch size are unavailable ──▶ next batch
//!                           └── none may go ──▶ waits, and names the cause ── healthy_deadline ──▶ failed
//! ```
//!
//! Limits: one entry for each restart that is between two batches. A new leader begins each wait anew.

use std::collections::BTreeMap;

use model::{Alloc, ClientStatus, EvalStatus, JobKey, JobKind, Nanos, StopReason, Timestamp};
use state::apply::{RestartCommand, RestartStep};
use state::availability::{Condition, HealthBlock, Wait};
use state::tables::RollingRestart;
use state::{Command, State};

use crate::disruptions::Disruptions;

/// The longest wait in a group without a `healthy_deadline`.
const DEFAULT_DEADLINE: Nanos = Nanos::from_mins(5);

/// The machine.
#[derive(Debug, Default)]
pub(crate) struct Restarter {
    /// The jobs whose restarts await a step, and since when.
    due: BTreeMap<JobKey, Timestamp>,
}

impl Restarter {
    /// Notes that a job's restart has begun, or has finished a batch.
    pub(crate) fn note(&mut self, now: Timestamp, key: JobKey) {
        self.due.insert(key, now);
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.due.is_empty()
    }

    /// Looks at all restarts that await a step; returns what to propose.
    pub(crate) fn look(&mut self, disruptions: &mut Disruptions<'_>) -> Vec<Command> {
        let state = disruptions.state;
        let mut commands = Vec::new();
        self.due.retain(|key, since| {
            let Some(restart) = state.rolling_restart(key).filter(|restart| restart.awaits_step()) else {
                return false;
            };
            let command = |step| RestartCommand::Step { key: key.clone(), seen: restart.modify_index, step };
            commands.extend(next_step(disruptions, restart, *since).map(command).map(Command::Restart));
            true
        });
        commands
    }
}

/// Returns none while the restart waits for the reason that it already gives.
fn next_step(
    disruptions: &mut Disruptions<'_>,
    restart: &RollingRestart,
    since: Timestamp,
) -> Option<RestartStep> {
    let state = disruptions.state;
    let remaining = restart.remaining().iter().filter_map(|id| state.alloc(*id));
    let mut remaining: Vec<(Condition, &Alloc)> = remaining
        .filter(|alloc| !alloc.is_terminal() && !alloc.transition().should_migrate())
        .map(|alloc| (Condition::of(state, disruptions.now, alloc), &**alloc))
        .collect();
    remaining.sort_by_key(|(condition, _)| *condition);
    let Some(&(condition, first)) = remaining.first() else { return finish(disruptions, restart, since) };
    if let Some(failed) = uncounted_failure(state, first) {
        return wait(
            restart,
            first,
            Wait::Instance(failed, Condition::Crashed),
            disruptions.now.since(since),
        );
    }

    let allowed = remaining.iter().filter(|(condition, alloc)| {
        let group = disruptions.group_of(HealthBlock::Update, alloc);
        let has_just_left = group.condition(alloc.id) == Condition::Leaving && !alloc.is_canary();
        // A silent client would begin its turn whenever it is back.
        *condition != Condition::Unreachable && !has_just_left && group.take(alloc.id, restart.batch_size)
    });
    let batch: Vec<_> = allowed.map(|(_, alloc)| alloc.id).take(restart.batch_size).collect();
    if !batch.is_empty() {
        return Some(RestartStep::Batch(batch));
    }

    let cause =
        disruptions.group_of(HealthBlock::Update, first).wait().unwrap_or(Wait::Instance(first, condition));
    wait(restart, first, cause, disruptions.now.since(since))
}

/// Returns a failed allocation in the group of a system job's `alloc` whose version has just been superseded, as by `auto_revert`.
/// It no longer counts as an instance, although the pending evaluation may replace it.
fn uncounted_failure<'a>(state: &'a State, alloc: &Alloc) -> Option<&'a Alloc> {
    let key = alloc.job_key();
    let job = state.job(&key).filter(|job| job.kind() == JobKind::System)?;
    state
        .open_evals_of_job(&key)
        .find(|eval| eval.status == EvalStatus::Pending && eval.wait_until.is_never())?;
    let is_superseded_failure = |other: &Alloc| {
        let is_left =
            other.client == ClientStatus::Failed && !other.desired.is_terminal() && other.next.is_none();
        is_left && other.group == alloc.group && other.job.version != job.version
    };
    state.allocs_of_job(&key).map(AsRef::as_ref).find(|other| is_superseded_failure(other))
}

/// An instance that was replaced instead of restarted has to be healthy too.
fn finish(
    disruptions: &mut Disruptions<'_>,
    restart: &RollingRestart,
    since: Timestamp,
) -> Option<RestartStep> {
    let state = disruptions.state;
    let is_wanted =
        |alloc: &Alloc| state.job(&alloc.job_key()).is_some_and(|job| !job.stop && !job.kind().is_batch());
    let replaced = restart.allocs.iter().filter_map(|id| state.alloc(*id)).filter(|alloc| {
        (alloc.desired.is_terminal() || alloc.transition().should_migrate())
            && alloc.reason != StopReason::NotNeeded
    });
    let by_group: BTreeMap<_, _> = replaced.map(|alloc| (&alloc.group, alloc)).collect();
    for alloc in by_group.into_values().filter(|alloc| is_wanted(alloc)) {
        if let Some(cause) = disruptions.group_of(HealthBlock::Update, alloc).wait() {
            return wait(restart, alloc, cause, disruptions.now.since(since));
        }
    }
    Some(RestartStep::Finish)
}

/// Returns the step of a restart that has `waited` for an instance in the group of `alloc`.
fn wait(restart: &RollingRestart, alloc: &Alloc, cause: Wait<'_>, waited: Nanos) -> Option<RestartStep> {
    let update = alloc.task_group().and_then(|group| group.update.as_ref());
    let deadline = update.map(|update| update.healthy_deadline).filter(|span| *span > Nanos::ZERO);
    let deadline = deadline.unwrap_or(DEFAULT_DEADLINE);
    if waited >= deadline {
        return Some(RestartStep::Fail(format!("waited {deadline} for {cause}").into()));
    }
    let reason = format!("waiting for {cause}");
    (*restart.description != *reason).then(|| RestartStep::Wait(reason.into()))
}
