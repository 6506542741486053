//! Upper bounds of a job, for those who check, place and store it. Nomad has no such bounds; they are far above what
//! people write.
//!
//! A job beyond them is looked at no further: its other faults could be as many as its parts.

use super::Problems;
use crate::{Affinity, Constraint, Job, Operator, Spread};

/// Largest job, in bytes as servers and clients keep it: each message between them holds at least one.
pub const MAX_JOB_BYTES: usize = 10 << 20;
/// Most groups: so many of the smallest kind take two thirds of [`MAX_JOB_BYTES`].
const MAX_GROUPS: usize = 10_000;
/// Most tasks of all groups together.
const MAX_TASKS: usize = 10_000;
/// Most constraints, affinities and spreads of all levels together.
const MAX_RULES: usize = 10_000;
/// Most rules with a pattern: each is compiled by whoever places the job, into a megabyte at most.
const MAX_PATTERNS: usize = 200;
/// Longest side of a rule, in bytes: it names the reason in every metric that counts it.
const MAX_RULE_BYTES: usize = 16 << 10;
/// Most `depends_on` blocks; one of the job counts once for each group.
const MAX_DEPENDENCIES: usize = 20_000;
/// Longest text of a `depends_on` block, in bytes: it is repeated for each group that waits.
const MAX_DEPENDENCY_BYTES: usize = 512;
/// Most targets of a spread.
const MAX_TARGETS: usize = 1_000;
/// Largest amount of a resource, in its own unit: sums over a job, and megabytes as bytes, still fit into 64 bits.
pub(super) const MAX_AMOUNT: i64 = 1 << 40;
/// Most cores, or devices of one kind, for a task: sums over a group still fit into 32 bits.
pub(super) const MAX_UNITS: i64 = 400_000;

/// Reports an amount of a resource that is negative or above `max`.
pub(super) fn check_amount(name: &str, amount: impl Into<i128>, max: i64, problems: &mut Problems) {
    let amount = amount.into();
    problems.add_if(amount < 0, || format!("{name} value ({amount}) cannot be negative"));
    problems.add_if(amount > i128::from(max), || format!("{name} value ({amount}) cannot exceed {max}"));
}

/// Reports the size limits that a job exceeds.
pub(super) fn check(job: &Job, problems: &mut Problems) {
    let mut at_most = |count: usize, limit: usize, what: &str| {
        problems.add_if(count > limit, || format!("job has {count} {what}; at most {limit} are allowed"));
    };
    at_most(job.task_groups.len(), MAX_GROUPS, "task groups");
    at_most(job.task_groups.iter().map(|group| group.tasks.len()).sum(), MAX_TASKS, "tasks");
    let dependencies = job.task_groups.iter().map(|group| job.depends_on.len() + group.depends_on.len());
    at_most(dependencies.sum(), MAX_DEPENDENCIES, "dependencies over all its groups");
    let names = job.dependencies().map(|dependency| dependency.job.len() + dependency.group.len());
    at_most(names.max().unwrap_or(0), MAX_DEPENDENCY_BYTES, "bytes of names in one depends_on block");
    let spreads = || spreads(job);
    at_most(
        constraints(job).count() + affinities(job).count() + spreads().count(),
        MAX_RULES,
        "constraints, affinities and spreads",
    );
    let patterns = constraints(job).filter(|rule| rule.operand == Operator::Regexp).count()
        + affinities(job).filter(|rule| rule.operand == Operator::Regexp).count();
    at_most(patterns, MAX_PATTERNS, "rules with a regular expression");
    at_most(
        spreads().map(|spread| spread.targets.len()).max().unwrap_or(0),
        MAX_TARGETS,
        "targets in one spread",
    );
    let sides = constraints(job)
        .flat_map(|rule| [rule.ltarget.as_str(), rule.operand.as_str(), rule.rtarget.as_str()])
        .chain(
            affinities(job)
                .flat_map(|rule| [rule.ltarget.as_str(), rule.operand.as_str(), rule.rtarget.as_str()]),
        )
        .chain(spreads().map(|spread| spread.attribute.as_str()))
        .chain(spreads().flat_map(|spread| spread.targets.iter().map(|target| target.value.as_str())));
    let longest = sides.map(str::len).max().unwrap_or(0);
    problems.add_if(longest > MAX_RULE_BYTES, || {
        format!("a constraint, affinity or spread has {longest} bytes of text; at most {MAX_RULE_BYTES} are allowed")
    });
}

fn constraints(job: &Job) -> impl Iterator<Item = &Constraint> {
    let groups = job.task_groups.iter().flat_map(|group| {
        group.constraints.iter().chain(group.tasks.iter().flat_map(|task| {
            let devices = task.resources.iter().flat_map(|resources| &resources.devices);
            task.constraints.iter().chain(devices.flat_map(|device| &device.constraints))
        }))
    });
    job.constraints.iter().chain(groups)
}

fn affinities(job: &Job) -> impl Iterator<Item = &Affinity> {
    let groups = job.task_groups.iter().flat_map(|group| {
        group.affinities.iter().chain(group.tasks.iter().flat_map(|task| {
            let devices = task.resources.iter().flat_map(|resources| &resources.devices);
            task.affinities.iter().chain(devices.flat_map(|device| &device.affinities))
        }))
    });
    job.affinities.iter().chain(groups)
}

fn spreads(job: &Job) -> impl Iterator<Item = &Spread> {
    job.spreads.iter().chain(job.task_groups.iter().flat_map(|group| &group.spreads))
}
