//! `distinct_property` in a system job, which then runs on only some of its feasible nodes.

use std::collections::BTreeMap;

use model::{Job, Node, TaskGroup};

use crate::feasible::DistinctProperty;

/// Estimates how many of the feasible `nodes` can run a group at once. Without a rule, that is all of them.
///
/// Nodes are taken greedily, and each is assumed to run every group, so the result may be too low.
pub(super) fn count_nodes<'a>(job: &Job, group: &TaskGroup, nodes: impl Iterator<Item = &'a Node>) -> usize {
    let mut rules = DistinctProperty::of(job, group);
    for rule in &mut rules {
        rule.limit = (rule.limit / per_node(job, group, rule)).max(rule.limit.min(1));
    }

    let mut uses = BTreeMap::new();
    let mut admit = |node: &Node| {
        let mut keys = Vec::new();
        for (position, rule) in rules.iter().enumerate() {
            let key = (position, rule.target.resolve(node)?.into_owned());
            if uses.get(&key).copied().unwrap_or(0) >= rule.limit {
                return None;
            }
            keys.push(key);
        }
        for key in keys {
            *uses.entry(key).or_insert(0) += 1;
        }
        Some(())
    };
    nodes.filter(|node| admit(node).is_some()).count()
}

/// Returns how much of a rule's limit one node takes.
pub(super) fn per_node(job: &Job, group: &TaskGroup, rule: &DistinctProperty) -> u64 {
    let count =
        if rule.group_only { group.count } else { job.task_groups.iter().map(|group| group.count).sum() };
    count.max(1).cast_unsigned()
}
