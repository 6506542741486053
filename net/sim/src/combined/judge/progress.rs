//! Once faults stop, whatever can run does, and nothing else. Finished work is not run again.

use std::collections::{BTreeMap, BTreeSet};

use model::{
    Alloc, AllocId, ClientStatus, DesiredStatus, EvalStatus, Job, JobKey, JobKind, StopReason, TaskState,
};
use state::{Change, State};

use super::{Scene, Verdict, plain_search};
use crate::combined::host::{Host, Status};
use crate::combined::servers::{Commit, Decision};

/// The instances of batch jobs that have succeeded, by the job's creation and version, each with the index of its report.
#[derive(Default)]
pub(super) struct FinishedWork(BTreeMap<(u64, u64, u32), u64>);

impl FinishedWork {
    pub(super) fn follow(&mut self, commit: &Commit) -> Verdict {
        for change in &commit.applied.changes {
            if let Change::Alloc { alloc, .. } = change
                && has_succeeded(alloc)
                && commit.before.alloc(alloc.id).is_some_and(|before| before.client == ClientStatus::Failed)
            {
                return Err(format!("failed work counts as done: {} ({})", alloc.name(), alloc.id.short()));
            }
            // The members of a gang finish or run again together, and one that was replaced meanwhile has lost its say.
            if let Change::Alloc { alloc, .. } = change
                && has_succeeded(alloc)
                && alloc.gang().is_none()
                && alloc.next.is_none()
            {
                self.0
                    .entry((alloc.job.create_index, alloc.job.version, alloc.index))
                    .or_insert(commit.after.index);
            }
            // So has one whose move was on its way into the log with the report. `check` refuses a move that is decided later.
            if let Change::Alloc { alloc, .. } = change
                && alloc.reason == StopReason::Migrating
                && commit.before.alloc(alloc.id).is_some_and(|before| has_succeeded(before))
            {
                self.0.remove(&(alloc.job.create_index, alloc.job.version, alloc.index));
            }
        }
        Ok(())
    }

    pub(super) fn check(&self, decision: &Decision) -> Verdict {
        let Decision { state, outcome, .. } = decision;
        let Some(job) = state.job(&outcome.plan.job) else { return Ok(()) };
        for run in &outcome.plan.placements {
            for placement in &run.placements {
                let reported = self.0.get(&(job.create_index, run.job_version, placement.index));
                if reported.is_some_and(|index| *index > state.restored)
                    || has_late_result(state, job, placement.index)
                {
                    return Err(format!(
                        "finished work runs again: instance {} of {}",
                        placement.index, job.id
                    ));
                }
            }
        }
        Ok(())
    }
}

pub(super) fn check(scene: &Scene<'_>) -> Verdict {
    let state = scene.state;
    let is_back = |host: &&Host| {
        host.status == Status::Up && state.node(host.node.id).is_some_and(|node| node.is_ready())
    };
    if let Some(host) = scene.hosts.iter().find(|host| !is_back(host)) {
        return Err(format!("no progress: {} takes no work", host.node.name));
    }

    let running: BTreeSet<AllocId> =
        scene.hosts.iter().flat_map(|host| host.running(scene.now)).map(|(id, _)| id).collect();
    if let Some(id) = running.iter().find(|id| state.alloc(**id).is_none_or(|alloc| alloc.is_terminal())) {
        return Err(format!("no progress: {} runs although nobody wants it", id.short()));
    }
    if let Some(alloc) = state
        .allocs()
        .find(|alloc| !alloc.is_terminal() && state.job(&alloc.job_key()).is_none_or(|job| job.stop))
    {
        return Err(format!("no progress: {} is not stopped with its job", alloc.name()));
    }

    for job in state.jobs().filter(|job| !job.stop && !job.is_parent() && !awaits_dependency(state, job)) {
        check_job(state, job, &running).map_err(|problem| format!("no progress: {} {problem}", job.id))?;
    }
    Ok(())
}

fn check_job(state: &State, job: &Job, running: &BTreeSet<AllocId>) -> Verdict {
    let (key, group) = (job.key(), &job.task_groups[0]);
    let live: Vec<&Alloc> =
        state.allocs_of_job(&key).map(AsRef::as_ref).filter(|alloc| !alloc.is_terminal()).collect();
    if state.running_restart(&key).is_some() {
        return Err("is still being restarted".to_owned());
    }
    // An update that finds no room leaves the earlier version as it is.
    let is_blocked = state.evals_of_job(&key).any(|eval| eval.status == EvalStatus::Blocked);
    for alloc in &live {
        let is_current = alloc.job.version == job.version;
        if (is_current && !running.contains(&alloc.id)) || !(is_current || is_blocked) {
            return Err(format!("does not run its version in {}", alloc.id.short()));
        }
    }
    if group.count == 0 || job.kind() == JobKind::System {
        return check_nodes(state, job, &live);
    }

    let is_done = |alloc: &&Alloc| {
        // What a drain has cut off is not repeated.
        let is_cut_off = alloc.transition().migrate_disable_placement == Some(true) && alloc.gang().is_none();
        job.kind().is_batch() && (alloc.ran_successfully() || is_cut_off)
    };
    let done = state.allocs_of_job(&key).map(AsRef::as_ref).filter(is_done);
    let present: BTreeSet<u32> = live.iter().copied().chain(done).map(|alloc| alloc.index).collect();
    let count = usize::try_from(group.count).unwrap_or(0);
    let missing: Vec<u32> = (0..)
        .take(count)
        .filter(|index| !present.contains(index))
        // Only without data can a higher number stand in for a lower one.
        .take(if group.is_stateful() { count } else { count.saturating_sub(present.len()) })
        .collect();
    let is_updating = state
        .latest_deployment(&key)
        .is_some_and(|deployment| deployment.status.is_active() && deployment.requires_promotion());

    let fits = if group.gang.is_some() {
        !missing.is_empty() && plain_search::all_fit(state, job, &(0..).take(count).collect::<Vec<_>>())
    } else {
        missing.iter().any(|index| plain_search::all_fit(state, job, &[*index]))
    };
    if !missing.is_empty() && (!is_blocked || (fits && !is_updating)) {
        Err(format!(
            "lacks the instances {missing:?}, and {}",
            if fits { "there is room" } else { "is not queued" }
        ))
    } else if !is_blocked && live.len() > count {
        Err(format!("has {} instances instead of {count}", live.len()))
    } else if !is_blocked
        && state.latest_deployment(&key).is_some_and(|deployment| deployment.status.is_active())
    {
        Err("is still being deployed".to_owned())
    } else {
        Ok(())
    }
}

/// A system job runs on every node that has room. A failed instance stays down until its job or node changes.
fn check_nodes(state: &State, job: &Job, live: &[&Alloc]) -> Verdict {
    if job.task_groups[0].count == 0 {
        return if live.is_empty() { Ok(()) } else { Err("runs with a count of 0".to_owned()) };
    }
    for node in state.nodes().filter(|node| live.iter().all(|alloc| alloc.node != node.id)) {
        let has_failed = state
            .allocs_on_node(node.id)
            .any(|alloc| alloc.job.id == job.id && alloc.client == ClientStatus::Failed);
        if !has_failed
            && plain_search::places(state, job, node.id, |_| false) > 0
            && plain_search::is_within_quota(state, job, &[0])
        {
            return Err(format!("is missing on {}", node.name));
        }
    }
    Ok(())
}

/// Whether a job rightly waits for the first one, or has failed with it.
fn awaits_dependency(state: &State, job: &Job) -> bool {
    let key = JobKey::new("default", "job0");
    let has_started = state.job(&key).is_some_and(|target| {
        let runs =
            |alloc: &Alloc| alloc.client == ClientStatus::Running && alloc.job.version == target.version;
        let started = state.allocs_of_job(&key).filter(|alloc| runs(alloc)).count();
        started > 0 && i64::try_from(started) == Ok(target.task_groups[0].count)
    });
    state.held_groups(&job.key()).is_some_and(|held| held.waiting.is_empty() || !has_started)
}

/// Whether the last allocation of an instance was lost, and its client has since reported that the work was done.
fn has_late_result(state: &State, job: &Job, index: u32) -> bool {
    let allocs = state.allocs_of_job(&job.key()).filter(|alloc| alloc.index == index);
    let Some(last) = allocs.max_by_key(|alloc| alloc.create_index) else { return false };
    let is_own_result = last.job.job_modify_index == job.job_modify_index
        && last.gang().is_none()
        && last.next.is_none()
        && !last.transition().should_reschedule();
    job.kind() == JobKind::Batch
        && is_own_result
        && (last.reason, last.client) == (StopReason::Lost, ClientStatus::Complete)
        && last.tasks.values().all(TaskState::has_finished_by_itself)
}

fn has_succeeded(alloc: &Alloc) -> bool {
    alloc.job.kind().is_batch()
        && alloc.desired == DesiredStatus::Run
        && alloc.client == ClientStatus::Complete
}
