//! The dry run: what would happen if a job was registered now.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{AllocMetric, Eval, EvalId, EvalTrigger, Job, JobKey, Name, Outcome, PlanAnnotations, Timestamp};
use scheduler::{DependencyChecker, UnmetDependency};
use state::apply::{DependencyResolution, RegisteredBy};
use state::{Command, Entry, Snapshot, State};

use super::job::{new_eval, priority_of};
use super::scale_in::check_scale_in;
use super::{AdmittedJob, RequestError, ScaleError};
use crate::dependencies::resolve;

/// The result of a dry run.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct PlanReport {
    /// Changes by group; of a template or a schedule what one child would need.
    pub annotations: Option<PlanAnnotations>,
    /// The failed placements, by group.
    pub failed: BTreeMap<Name, AllocMetric>,
    /// Evaluations that would follow: later ones, and one that waits for room.
    pub created: Vec<Eval>,
    /// The dependencies that groups would wait for, or fail by.
    pub dependencies: Vec<UnmetDependency>,
    /// The reason why a lower count would be refused. The job can still be run with the counts that it has now.
    pub scale_in_refusal: Option<ScaleError>,
}

/// Runs the production scheduler on a copy of the state in which `job` is registered. Nothing else changes.
///
/// # Errors
/// The state or the scheduler refuses the job.
pub fn plan_job(
    state: &State,
    now: Timestamp,
    job: AdmittedJob,
    seed: u128,
) -> Result<PlanReport, RequestError> {
    let scale_in_refusal = check_scale_in(state, now, &job).err();
    let key = job.key();
    let id = EvalId::derive(&[seed]);
    let mut eval = new_eval(now, id, key.clone(), job.kind(), priority_of(&job), EvalTrigger::JobRegister);
    let registered = with_job(state, now, job)?;
    if let Some(job) = registered.job(&key) {
        eval.job_modify_index = job.job_modify_index;
    }

    let resolved = with_dependencies_resolved(&registered, now, &key)?;
    let outcome = dry_run(&resolved, now, &eval)?;
    let mut report = PlanReport {
        annotations: outcome.plan.annotations,
        failed: outcome.eval.failed,
        created: outcome.created.into_iter().map(of_dry_run).collect(),
        dependencies: DependencyChecker::new(&resolved).unmet_of_job(&key),
        scale_in_refusal,
    };

    // Held groups are shown with what they will do once released. How much room they will find then is not known.
    if let Some(held) = registered.held_groups(&key).filter(|_| resolved.held_groups(&key).is_some()) {
        let release = DependencyResolution {
            since_index: held.since_index,
            released: held.waiting.iter().cloned().collect(),
            failed: Vec::new(),
            eval: eval.clone(),
        };
        let released = with_command(&registered, now, Command::ResolveDependencies(vec![release]))?;
        let mut later = dry_run(&released, now, &eval)?;
        later
            .eval
            .failed
            .retain(|_, metric| metric.pass.nodes_exhausted == 0 && metric.pass.quota_exhausted.is_empty());

        report.annotations = later.plan.annotations;
        report.failed.extend(later.eval.failed);
    }
    Ok(report)
}

/// A copy of the state in which `job` is registered and nothing of it is placed yet.
///
/// # Errors
/// The state refuses the job.
pub fn planned_state(state: &State, now: Timestamp, job: AdmittedJob) -> Result<Snapshot, RequestError> {
    let key = job.key();
    with_dependencies_resolved(&with_job(state, now, job)?, now, &key)
}

fn with_job(state: &State, now: Timestamp, job: AdmittedJob) -> Result<Snapshot, RequestError> {
    let mut registration = job.into_registration(RegisteredBy::Caller, None);
    if registration.job.is_parent() && registration.job.has_dependencies() {
        // The plan is that of one child, and only children wait.
        registration.job = Job { periodic: None, parameterized: None, ..registration.job };
    }
    with_command(state, now, Command::RegisterJob(Box::new(registration)))
}

/// Applies what the leader would decide about the job's dependencies right away.
fn with_dependencies_resolved(
    state: &Snapshot,
    now: Timestamp,
    key: &JobKey,
) -> Result<Snapshot, RequestError> {
    let Some(mut resolution) = resolve(state, now, &mut DependencyChecker::new(state), key) else {
        return Ok(Arc::clone(state));
    };
    resolution.eval.id = EvalId::derive(&[state.index.into()]);
    with_command(state, now, Command::ResolveDependencies(vec![resolution]))
}

fn with_command(state: &State, now: Timestamp, command: Command) -> Result<Snapshot, RequestError> {
    let mut copy = state.clone();
    let index = copy.index.saturating_sub(copy.base) + 1;
    if let Err(error) = copy.apply(index, &Entry::new(now, command)).reply {
        return Err(RequestError::InvalidJob(error.to_string()));
    }
    Ok(Arc::new(copy))
}

fn dry_run(state: &Snapshot, now: Timestamp, eval: &Eval) -> Result<Outcome, RequestError> {
    let options = scheduler::Options { now, annotate: true, ..scheduler::Options::default() };
    scheduler::schedule(state, eval, &options).map_err(|error| RequestError::InvalidJob(error.to_string()))
}

/// An evaluation as a dry run shows it: the index of the copy that it was made on says nothing.
fn of_dry_run(eval: Eval) -> Eval {
    Eval { snapshot_index: 0, ..eval }
}
