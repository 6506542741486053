//! A short summary of what differs between two versions of a job.
//!
//! It has the values of counts, images, CPU and memory. Other parts may hold secrets, and are only named.

use model::{Job, Task, TaskGroup};

const MAX_NAMED: usize = 6;

/// Returns a clause such as `: web count 2 → 3, server env`; nothing if only the job's `stop` differs.
pub(super) fn between(old: &Job, new: &Job) -> String {
    let mut changes = differing(
        "job",
        [
            ("meta", old.meta != new.meta),
            ("priority", old.priority != new.priority),
            ("datacenters", old.datacenters != new.datacenters),
            ("node pool", old.node_pool != new.node_pool),
            ("constraints", old.constraints != new.constraints),
            ("schedule", old.periodic != new.periodic),
        ],
    );
    changes.extend(of_named("group", &old.task_groups, &new.task_groups, |group| &group.name, of_group));

    let more = changes.len().saturating_sub(MAX_NAMED);
    changes.truncate(MAX_NAMED);
    changes.extend((more > 0).then(|| format!("and {more} more")));
    if changes.is_empty() { String::new() } else { format!(": {}", changes.join(", ")) }
}

/// Compares the groups of two jobs, or the tasks of two groups.
fn of_named<T: PartialEq>(
    noun: &str,
    old: &[T],
    new: &[T],
    name: fn(&T) -> &str,
    compare: fn(&T, &T) -> Vec<String>,
) -> Vec<String> {
    let mut old: std::collections::BTreeMap<&str, &T> = old.iter().map(|part| (name(part), part)).collect();
    let mut changes = Vec::new();
    for part in new {
        match old.remove(name(part)) {
            None => changes.push(format!("{noun} {} added", name(part))),
            Some(before) if before == part => {}
            Some(before) => {
                let found = compare(before, part);
                changes.extend(found.is_empty().then(|| format!("{} settings", name(part))));
                changes.extend(found);
            }
        }
    }
    changes.extend(old.keys().map(|name| format!("{noun} {name} removed")));
    changes
}

fn of_group(old: &TaskGroup, new: &TaskGroup) -> Vec<String> {
    let mut changes = Vec::from_iter(value(&new.name, "count", old.count, new.count));
    changes.extend(of_named("task", &old.tasks, &new.tasks, |task| &task.name, of_task));
    changes.extend(differing(
        &new.name,
        [
            ("network", old.networks != new.networks),
            ("services", old.services != new.services),
            ("volumes", old.volumes != new.volumes),
            ("constraints", old.constraints != new.constraints),
            ("update", old.update != new.update),
            ("meta", old.meta != new.meta),
        ],
    ));
    changes
}

fn of_task(old: &Task, new: &Task) -> Vec<String> {
    let resources = |task: &Task| {
        task.resources.as_ref().map_or((0, 0), |resources| (resources.cpu, resources.memory_mb))
    };
    let ((old_cpu, old_memory), (new_cpu, new_memory)) = (resources(old), resources(new));
    let image =
        old.image().zip(new.image()).and_then(|(before, after)| value(&new.name, "image", before, after));

    let others = differing(
        &new.name,
        [
            ("config", old.config != new.config && image.is_none()),
            ("driver", old.driver != new.driver),
            ("env", old.env != new.env),
            ("templates", old.templates != new.templates),
            ("artifacts", old.artifacts != new.artifacts),
            ("services", old.services != new.services),
            ("meta", old.meta != new.meta),
        ],
    );
    let values = [
        image,
        value(&new.name, "cpu", old_cpu, new_cpu),
        value(&new.name, "memory", old_memory, new_memory),
    ];
    values.into_iter().flatten().chain(others).collect()
}

fn value<T: PartialEq + std::fmt::Display + Copy>(owner: &str, key: &str, old: T, new: T) -> Option<String> {
    (old != new).then(|| format!("{owner} {key} {old} → {new}"))
}

fn differing<const N: usize>(owner: &str, parts: [(&str, bool); N]) -> Vec<String> {
    parts.into_iter().filter(|(_, differs)| *differs).map(|(part, _)| format!("{owner} {part}")).collect()
}
