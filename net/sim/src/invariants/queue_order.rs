//! No job starts against the order of the queue except by backfill or outside a hold, and in the end every job that fits starts.
//!
//! Holds are compared with the cards that allocations get, without the production rules. Limits: only holds of jobs that
//! have a higher priority, or the same and are older, are judged.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{Alloc, EvalStatus, Hold, Job, JobKey, Name, Share};
use state::State;

use crate::control_plane::crowd::{is_queued, never_fits};

/// The holds that were in force before the last entry, as one server has seen them.
#[derive(Debug, Default)]
pub(crate) struct QueueOrder {
    holds: Vec<(Arc<Job>, Arc<Hold>)>,
}

impl QueueOrder {
    /// Follows an entry that touched these jobs, and returns its starts in held room.
    pub(crate) fn violations(&mut self, state: &State, touched: &BTreeSet<JobKey>) -> Vec<String> {
        let holds = state.holds().map(|held| (Arc::clone(held.job), Arc::clone(held.hold))).collect();
        let before = std::mem::replace(&mut self.holds, holds);
        let mut found: Vec<String> = self
            .holds
            .iter()
            .filter(|(job, _)| never_fits(job))
            .map(|(job, _)| format!("room is held for job {}, which never fits", job.id))
            .collect();

        let lasting = before.iter().filter(|(_, hold)| self.holds.iter().any(|(_, later)| later == hold));
        for (holder, hold) in lasting {
            let started = touched
                .iter()
                .flat_map(|key| state.allocs_of_job(key))
                .filter(|alloc| alloc.create_index == state.index);
            for alloc in started.filter(|alloc| {
                is_behind(&alloc.job, holder)
                    && !replaces_service(state, alloc)
                    && takes_held_card(state, alloc, hold)
            }) {
                found.push(format!(
                    "job {} started against the order, in room that is held for job {}",
                    alloc.job.id, holder.id
                ));
            }
        }
        found
    }
}

fn is_behind(job: &Job, holder: &Job) -> bool {
    (job.priority, holder.job_modify_index) < (holder.priority, job.job_modify_index)
}

/// Whether an allocation stands in for an earlier one of a service, which no hold may prevent.
fn replaces_service(state: &State, alloc: &Alloc) -> bool {
    let is_earlier = |other: &Arc<Alloc>| {
        other.create_index < alloc.create_index && other.group == alloc.group && other.index == alloc.index
    };
    !alloc.job.kind().is_batch() && state.allocs_of_job(&alloc.job_key()).any(is_earlier)
}

/// Returns the cards of an allocation, each with its share.
fn cards(alloc: &Alloc) -> impl Iterator<Item = (&Name, Share)> {
    let tasks = alloc.assigned.exclusive.iter().flat_map(|exclusive| &exclusive.tasks);
    let devices = tasks.flat_map(|task| &task.devices);
    devices.flat_map(|device| device.ids.iter().map(|card| (card, device.share.unwrap_or(Share::WHOLE))))
}

/// Whether an allocation leaves less of a card than is held.
fn takes_held_card(state: &State, alloc: &Alloc, hold: &Hold) -> bool {
    let in_use = |card: &Name| -> Share {
        let live = state.allocs_on_node(alloc.node).filter(|other| !other.is_terminal());
        live.flat_map(|other| cards(other)).filter(|(id, _)| *id == card).map(|(_, share)| share).sum()
    };
    let is_held = hold.on(alloc.node).is_some_and(|room| {
        cards(alloc)
            .any(|(card, _)| room.devices.get(card).is_some_and(|held| in_use(card) + *held > Share::WHOLE))
    });

    // It was planned some time after its submission.
    let duration = alloc.task_group().and_then(|group| group.max_run_duration);
    let earliest_end =
        alloc.job.submit_time.zip(duration).map(|(submitted, duration)| submitted + duration.0);
    let backfills = earliest_end.zip(hold.latest_start).is_some_and(|(end, start)| end <= start.0);

    // A card that the same plan took from a victim or an earlier member was not free.
    let reuses = state
        .allocs_on_node(alloc.node)
        .any(|other| other.desired.is_terminal() && other.alloc_modify_index == state.index);
    is_held && !backfills && !reuses
}

/// Returns the jobs that still wait for room although they fit.
pub(crate) fn unfinished(state: &State) -> Vec<String> {
    let blocked = state
        .evals()
        .filter(|eval| eval.status == EvalStatus::Blocked)
        .filter_map(|eval| state.job(&eval.job));
    blocked
        .filter(|job| is_queued(job) && !never_fits(job))
        .map(|job| format!("job {} is still in the queue", job.id))
        .collect()
}
