//! Questions about placements: which job, group and allocation is meant, and what the scheduler says of it.
//!
//! Limits: [`MAX_GROUPS`] groups in one answer unless one is named.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Alloc, AllocId, ClientStatus, DesiredStatus, Eval, EvalId, EvalTrigger, Job, JobKey, NodeId};
use scheduler::{GroupExplained, Question, explain_group};
use state::Snapshot;

use crate::request::priority_of;

/// Groups that are explained in one answer.
pub const MAX_GROUPS: usize = 16;

/// The subject of a question.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Subject {
    /// One more allocation of a job's groups.
    Job(JobKey),
    /// An allocation, as if it was placed now.
    Alloc(AllocId),
    /// The placements that an evaluation made or failed to make.
    Eval(EvalId),
}

/// An error from explaining a subject.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ExplainError {
    /// The job is not there.
    #[error("job not found")]
    JobNotFound,
    /// The allocation is not there.
    #[error("alloc not found")]
    AllocNotFound,
    /// The evaluation is not there.
    #[error("eval not found")]
    EvalNotFound,
    /// The job has no such group.
    #[error("job {job} has no group {group:?}")]
    GroupNotFound {
        /// The job.
        job: JobKey,
        /// The group.
        group: String,
    },
}

/// The answer.
#[derive(Debug, Clone)]
pub struct Explained {
    /// The version of the job that is meant.
    pub job: Arc<Job>,
    /// The node that the allocation is on; none for other subjects.
    pub runs_on: Option<NodeId>,
    /// The groups.
    pub groups: Vec<GroupAnswer>,
    /// Groups that were left out.
    pub left_out: usize,
}

/// One group.
#[derive(Debug, Clone)]
pub struct GroupAnswer {
    /// Allocations that are wanted; of system jobs on each node.
    pub count: i64,
    /// Allocations that run or are about to.
    pub live: u32,
    /// Allocations of a batch job that have done their work, and so are not placed again.
    pub complete: u32,
    /// Allocations that wait for room.
    pub queued: u32,
    /// The scheduler's explanation.
    pub explained: GroupExplained,
}

/// The facts gathered before the groups are examined.
struct ExplainInput {
    job: Arc<Job>,
    eval: Eval,
    groups: Vec<String>,
    without: Option<AllocId>,
    /// The number of the allocation; none for the next one of each group.
    index: Option<u32>,
    penalty: Vec<NodeId>,
    runs_on: Option<NodeId>,
}

/// Explains a subject; with `group` only that group of it.
///
/// # Errors
/// What is asked about is not there.
pub fn explain(state: &Snapshot, subject: &Subject, group: Option<&str>) -> Result<Explained, ExplainError> {
    let mut asked = look_up(state, subject)?;
    if let Some(group) = group {
        let job = asked.job.key();
        if asked.job.group(group).is_none() {
            return Err(ExplainError::GroupNotFound { job, group: group.to_owned() });
        }
        asked.groups = vec![group.to_owned()];
    }
    let left_out = asked.groups.len().saturating_sub(MAX_GROUPS);
    asked.groups.truncate(MAX_GROUPS);
    let answers = asked.groups.iter().filter_map(|name| answer(state, &asked, name));
    Ok(Explained { groups: answers.collect(), runs_on: asked.runs_on, left_out, job: Arc::clone(&asked.job) })
}

fn answer(state: &Snapshot, asked: &ExplainInput, name: &str) -> Option<GroupAnswer> {
    let question = Question {
        job: &asked.job,
        group: name,
        eval: &asked.eval,
        index: asked.index.unwrap_or_else(|| next_index(state, &asked.job, name)),
        without: asked.without,
        penalty: &asked.penalty,
    };
    let explained = explain_group(state, &question)?;
    let key = asked.job.key();
    let is_complete = |alloc: &Alloc| {
        asked.job.kind().is_batch()
            && alloc.job.create_index == asked.job.create_index
            && alloc.desired == DesiredStatus::Run
            && alloc.client == ClientStatus::Complete
    };
    let (mut live, mut complete) = (0, 0);
    for alloc in state.allocs_of_job(&key).filter(|alloc| *alloc.group == *name) {
        live += u32::from(!alloc.is_terminal());
        complete += u32::from(is_complete(alloc));
    }
    let summary = state.job_summary(&key).and_then(|summary| summary.groups.get(name));
    Some(GroupAnswer {
        count: asked.job.group(name).map_or(0, |group| group.count),
        live,
        complete,
        queued: summary.map_or(0, |summary| summary.queued),
        explained,
    })
}

/// Returns the number of the instance that a group places next: a missing one, else an outdated one, else a further one.
pub(crate) fn next_index(state: &Snapshot, job: &Job, group: &str) -> u32 {
    let Some(group) = job.group(group).filter(|group| group.may_have_home() && !job.kind().is_system())
    else {
        return 0;
    };
    let count = u32::try_from(group.count).unwrap_or(u32::MAX);
    let is_placed = |alloc: &Alloc| {
        !alloc.is_terminal()
            || (job.kind().is_batch()
                && alloc.job.version == job.version
                && alloc.client == ClientStatus::Complete)
    };
    let placed =
        state.allocs_of_job(&job.key()).filter(|alloc| *alloc.group == *group.name && is_placed(alloc));
    let versions: BTreeMap<u32, u64> = placed.map(|alloc| (alloc.index, alloc.job.version)).collect();

    let missing = (0..count).find(|index| !versions.contains_key(index));
    let outdated =
        || versions.range(..count).find(|(_, version)| **version < job.version).map(|(index, _)| *index);
    // A further instance has no volume of its own yet.
    missing.or_else(outdated).unwrap_or(if group.has_volumes_by_instance() { 0 } else { count })
}

fn look_up(state: &Snapshot, subject: &Subject) -> Result<ExplainInput, ExplainError> {
    let names = |job: &Job| job.task_groups.iter().map(|group| group.name.clone()).collect::<Vec<_>>();
    match subject {
        Subject::Job(key) => {
            let job = state.job(key).ok_or(ExplainError::JobNotFound)?;
            let eval =
                Eval::new(EvalId::NONE, key.clone(), job.kind(), priority_of(job), EvalTrigger::JobRegister);
            Ok(ExplainInput { groups: names(job), eval, ..ExplainInput::of(job) })
        }
        Subject::Eval(id) => {
            let eval = state.eval(*id).ok_or(ExplainError::EvalNotFound)?;
            let job = state.job(&eval.job).ok_or(ExplainError::JobNotFound)?;
            let failed: Vec<String> = eval.failed.keys().map(ToString::to_string).collect();
            let groups = if failed.is_empty() { names(job) } else { failed };
            Ok(ExplainInput { groups, eval: Eval::clone(eval), ..ExplainInput::of(job) })
        }
        Subject::Alloc(id) => {
            let alloc = state.alloc(*id).ok_or(ExplainError::AllocNotFound)?;
            let mut eval =
                Eval::new(alloc.eval, alloc.job_key(), alloc.job.kind(), 50, EvalTrigger::JobRegister);
            if let Some(known) = state.eval(alloc.eval) {
                eval = Eval::clone(known);
            }
            let earlier = alloc.reschedule().map(|tracker| tracker.events.as_slice()).unwrap_or_default();
            Ok(ExplainInput {
                groups: vec![alloc.group.to_string()],
                eval,
                without: Some(*id),
                index: Some(alloc.index),
                penalty: earlier.iter().map(|event| event.previous_node).collect(),
                runs_on: Some(alloc.node),
                ..ExplainInput::of(&alloc.job)
            })
        }
    }
}

impl ExplainInput {
    fn of(job: &Arc<Job>) -> Self {
        Self {
            job: Arc::clone(job),
            eval: Eval::new(EvalId::NONE, job.key(), job.kind(), 50, EvalTrigger::JobRegister),
            groups: Vec::new(),
            without: None,
            index: None,
            penalty: Vec::new(),
            runs_on: None,
        }
    }
}
