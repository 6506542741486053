//! The pipeline: refuse what is not handled, reconcile, place, hand over.

use model::{Eval, EvalStatus, EvalTrigger, JobKind, Name, Outcome, Plan};
use state::Snapshot;

use crate::evicted_gangs::evict_whole_gangs;
use crate::kind;
use crate::options::Options;
use crate::triggers::accepts;

/// An evaluation that cannot be looked at.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ScheduleError {
    /// It is over.
    #[error("evaluation {0} is {1} and needs no scheduler")]
    Over(model::EvalId, EvalStatus),
    /// The job asks for more than a plan can hold.
    #[error(
        "group {group:?} of job {job} asks for {count} allocations; at most {limit} can be placed by one evaluation"
    )]
    TooMany {
        /// The job.
        job: model::JobKey,
        /// Its group.
        group: Name,
        /// The count that it requests.
        count: i64,
        /// The maximum count.
        limit: i64,
    },
}

/// Allocations that one group may have.
const MAX_COUNT: i64 = 10_000_000;

/// Decides what to do for one evaluation.
///
/// # Errors
/// [`ScheduleError`] when the evaluation is over or its job asks for more than a plan can hold. An evaluation
/// that the scheduler of its kind does not handle is no error: its outcome says `failed`.
pub fn schedule(snapshot: &Snapshot, eval: &Eval, options: &Options<'_>) -> Result<Outcome, ScheduleError> {
    if eval.status.is_terminal() {
        return Err(ScheduleError::Over(eval.id, eval.status));
    }
    if !accepts(eval.kind, eval.trigger) {
        return Ok(refuse(snapshot, eval, eval.trigger));
    }
    let job = snapshot.job(&eval.job);
    let groups = job.iter().flat_map(|job| &job.task_groups);
    if let Some(group) = groups.into_iter().find(|group| group.count > MAX_COUNT) {
        let (name, count) = (Name::from(group.name.as_str()), group.count);
        return Err(ScheduleError::TooMany { job: eval.job.clone(), group: name, count, limit: MAX_COUNT });
    }
    let mut outcome = run(snapshot, eval, options);

    // Plans of jobs that are behind may lose their room to this one, so they are no reason for it to wait.
    if let Some((plans, job)) = options.in_flight.zip(job).filter(|_| !outcome.eval.failed.is_empty())
        && let Some(ahead) = plans.only_ahead_of(snapshot, job, eval)
    {
        outcome = run(snapshot, eval, &Options { in_flight: Some(&ahead), ..*options });
    }

    evict_whole_gangs(snapshot, &mut outcome.plan);
    note_held_groups(snapshot, &mut outcome.eval);
    Ok(outcome)
}

fn run(snapshot: &Snapshot, eval: &Eval, options: &Options<'_>) -> Outcome {
    // An evaluation can outlive a purge, and meet a new job of that name with another type.
    if let Some(job) = snapshot.job(&eval.job).filter(|job| job.kind() != eval.kind) {
        let mut outcome = run(snapshot, &Eval { kind: job.kind(), ..eval.clone() }, options);
        outcome.eval.kind = eval.kind;
        return outcome;
    }
    match eval.kind {
        JobKind::Service => kind::service(snapshot, eval, options),
        JobKind::Batch => kind::batch(snapshot, eval, options),
        JobKind::System => kind::system(snapshot, eval, options),
        JobKind::Sysbatch => kind::sysbatch(snapshot, eval, options),
    }
}

/// Counts waiting groups as queued, and tells whoever follows the evaluation why they were not placed.
fn note_held_groups(snapshot: &Snapshot, eval: &mut Eval) {
    let Some(held) = snapshot.held_groups(&eval.job) else { return };
    let Some(job) = snapshot.job(&eval.job) else { return };

    for name in held.waiting.iter().filter(|name| job.kind().is_batch() || !held.serving.contains_key(*name))
    {
        let count = job.group(name).and_then(|group| u32::try_from(group.count).ok());
        eval.queued.insert(Name::clone(name), count.unwrap_or(0));
    }
    if eval.status == EvalStatus::Complete {
        eval.status_description = job.status_description.as_str().into();
    }
}

fn refuse(snapshot: &Snapshot, eval: &Eval, trigger: EvalTrigger) -> Outcome {
    let mut refused = eval.clone();
    refused.status = EvalStatus::Failed;
    refused.status_description = format!("scheduler cannot handle '{trigger}' evaluation reason").into();
    Outcome { plan: Plan::new(eval, snapshot.index), eval: refused, created: Vec::new() }
}
