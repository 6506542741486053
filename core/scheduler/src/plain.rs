//! Plain jobs: those for which nothing is worked out node by node, so that a placement is cheap in any cluster.
//!
//! Limits: it says nothing about the size of a job. It may call a cheap job costly, never the other way round.

use model::{Job, JobKind, Task, TaskGroup};
use state::State;

/// Whether a job has no rules and asks for nothing but amounts, and an evaluation of this kind need not visit every node.
#[must_use]
pub fn is_plain(state: &State, kind: JobKind, job: &Job) -> bool {
    let looks_everywhere = match kind {
        JobKind::Service => state.config.preemption.service,
        JobKind::Batch => state.config.preemption.batch,
        JobKind::System | JobKind::Sysbatch => true,
    };
    !looks_everywhere
        && !job.has_gangs()
        && job.constraints.is_empty()
        && job.affinities.is_empty()
        && job.spreads.is_empty()
        && job.task_groups.as_slice().iter().all(is_plain_group)
}

fn is_plain_group(group: &TaskGroup) -> bool {
    group.constraints.is_empty()
        && group.affinities.is_empty()
        && group.spreads.is_empty()
        && group.volumes.is_empty()
        && group.all_networks().next().is_none()
        && group.tasks.iter().all(is_plain_task)
}

fn is_plain_task(task: &Task) -> bool {
    task.constraints.is_empty()
        && task.affinities.is_empty()
        && task.resources.as_ref().is_none_or(|asked| asked.cores == 0 && asked.devices.is_empty())
}

#[cfg(test)]
mod tests {
    use model::Resources;
    use model::document::Document;

    use super::*;

    #[test]
    fn no_field_of_a_job_counts_as_cheap_unseen() {
        let fields = [Job::fields(), TaskGroup::fields(), Task::fields(), Resources::fields()];
        assert_eq!(
            fields.map(|fields| fields.len()),
            [40, 26, 31, 10],
            "if the scheduler checks the new field node by node, `is_plain` must look at it; then count it here"
        );
    }
}
