//! `depends_on` blocks, as far as they can be checked without other jobs.

use super::Problems;
use crate::{Dependency, Job};

pub(super) fn check(job: &Job, problems: &mut Problems) {
    if !job.has_dependencies() {
        return;
    }

    for dependency in &job.depends_on {
        check_block(job, dependency, problems);
    }
    for group in &job.task_groups {
        let mut group_problems = Problems::default();
        for dependency in &group.depends_on {
            check_block(job, dependency, &mut group_problems);
        }
        problems.nest(&format!("Task group {}", group.name), &group_problems);
    }

    // A block without a target would look like a dependency on its own job.
    if job.dependencies().all(has_target)
        && let Err(cycle) = job.check_dependency_cycles(|_| None)
    {
        problems.add(cycle.to_string());
    }
}

fn has_target(dependency: &Dependency) -> bool {
    !dependency.job.is_empty() || !dependency.group.is_empty()
}

fn check_block(job: &Job, dependency: &Dependency, problems: &mut Problems) {
    if !has_target(dependency) {
        return problems.add("depends_on must name a job or a group");
    }

    let condition = &dependency.condition;
    problems.add_if(condition.is_misspelt(), || {
        format!(r#"depends_on {dependency}: condition must be "started", "healthy" or "succeeded"; got {condition:?}"#)
    });

    if dependency.job_id(job) != job.id || dependency.group.is_empty() {
        return;
    }
    if job.group(&dependency.group).is_none() {
        problems.add(format!("depends_on {dependency}: this job has no such group"));
    } else if let Err(error) = dependency.check_target(job, job) {
        problems.add(format!("depends_on {dependency}: {error}"));
    }
}
