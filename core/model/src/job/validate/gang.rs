//! `gang` blocks, and the blocks that cannot be combined with them.

use super::Problems;
use crate::{GangGroups, Job, JobKind, TaskGroup};

/// Most members of a gang: its plan is one command of the log.
const MAX_MEMBERS: u32 = 50_000;

/// The attributes of a node that need no key.
const NODE_FIELDS: [&str; 5] =
    ["node.unique.id", "node.unique.name", "node.datacenter", "node.class", "node.pool"];

pub(super) fn check(job: &Job, kind: JobKind, problems: &mut Problems) {
    if !job.has_gangs() {
        return;
    }
    if kind.is_system() {
        return problems.add("gang can only be used with service or batch jobs");
    }

    if let Some(rules) = &job.gang {
        check_rules(&GangGroups { rules, groups: job.task_groups.as_slice(), first: 0 }, problems);
    }
    for (first, group) in job.task_groups.iter().enumerate().filter(|(_, group)| job.is_in_gang(group)) {
        let mut group_problems = Problems::default();
        if job.gang.is_some() {
            group_problems
                .add_if(group.gang.is_some(), || "gang cannot be set in both the job and a group".to_owned());
            group_problems.add_if(!group.depends_on.is_empty(), || {
                "the groups of the job's gang start together, so depends_on belongs in the job".to_owned()
            });
        } else if let Some(rules) = &group.gang {
            check_rules(
                &GangGroups { rules, groups: std::slice::from_ref(group), first },
                &mut group_problems,
            );
        }
        check_member(group, &mut group_problems);
        problems.nest(&format!("Task group {}", group.name), &group_problems);
    }
}

fn check_rules(gang: &GangGroups<'_>, problems: &mut Problems) {
    let size = gang.size();
    problems
        .add_if(size > MAX_MEMBERS, || format!("a gang may have at most {MAX_MEMBERS} members; got {size}"));

    if let Some(min) = gang.rules.min {
        problems.add_if(min < 1 || (size > 0 && min > size.into()), || {
            format!("gang min must be between 1 and its {size} members; got {min}")
        });
    }

    let same = &gang.rules.same;
    problems.add_if(!same.is_empty() && !is_node_attribute(same), || {
        format!(r#"gang same must be one attribute of a node, such as "${{meta.rack}}"; got {same:?}"#)
    });
}

fn is_node_attribute(text: &str) -> bool {
    let Some(name) = text.strip_prefix("${").and_then(|rest| rest.strip_suffix('}')) else { return false };
    let key = name.strip_prefix("attr.").or_else(|| name.strip_prefix("meta."));
    NODE_FIELDS.contains(&name) || key.is_some_and(|key| !key.is_empty() && !key.contains('}'))
}

/// Canaries and allocations that outlast their client's connection would run beside the gang that replaces them.
fn check_member(group: &TaskGroup, problems: &mut Problems) {
    problems.add_if(group.update.as_ref().is_some_and(|update| update.canary > 0), || {
        "a gang is updated as a whole, so it cannot have canaries".to_owned()
    });
    problems.add_if(group.disconnect.is_some(), || {
        "a gang is replaced as soon as a member is lost, so it cannot have a disconnect block".to_owned()
    });
}
