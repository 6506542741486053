//! Allocations of a system job beyond a `distinct_property` that its new version adds or tightens.
//!
//! Replacements are placed as if this surplus were gone. It stops only once they are healthy, so a bad version costs no more than in
//! any other rollout.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{Alloc, AllocId, Job, JobKind, Name, NodeId, Plan, TaskGroup, Timestamp};
use state::State;
use state::availability::Condition;

use super::system_distinct::per_node;
use super::system_health::survives;
use crate::feasible::DistinctProperty;

/// Bounds the quadratic work of an evaluation that tries many nodes in vain. The remaining ones keep the old version.
const MAX_VISITS: usize = 100_000;

/// A rule's target, its value on a node, and the group if the rule counts only that.
type Key = (String, String, Option<Name>);

/// The allocations that count towards one limit.
#[derive(Default)]
struct Bucket<'a> {
    members: BTreeMap<AllocId, &'a Arc<Alloc>>,
    /// Whether they were more than the rule allows when the evaluation began.
    is_exceeded: bool,
    /// The number of members with the current version.
    current: usize,
    /// The healthy ones among them.
    proven: usize,
    /// Nodes that have the current version of some group, and so keep their other groups too.
    chosen: BTreeSet<NodeId>,
}

#[derive(Default)]
pub(super) struct Surplus<'a> {
    buckets: BTreeMap<Key, Bucket<'a>>,
    /// The limits on each allocation that has yet to be updated.
    outdated: BTreeMap<AllocId, Vec<(Key, usize)>>,
    /// Outdated allocations whose nodes lack a property.
    excluded: BTreeSet<AllocId>,
    proven_groups: BTreeSet<&'a Name>,
    has_unproven: bool,
    visits: usize,
}

impl<'a> Surplus<'a> {
    /// Counts the allocations that `plan` leaves running. Only those in `updates` may be surplus.
    pub(super) fn new(
        state: &'a State,
        now: Timestamp,
        job: &Job,
        plan: &Plan,
        updates: &BTreeMap<Name, Vec<Arc<Alloc>>>,
    ) -> Self {
        let rules: BTreeMap<_, _> =
            job.task_groups.iter().map(|group| (group.name.as_str(), in_whole_nodes(job, group))).collect();
        let mut surplus = Self::default();
        if job.kind() != JobKind::System
            || rules.values().all(Vec::is_empty)
            || updates.values().all(Vec::is_empty)
        {
            return surplus;
        }

        let outdated: BTreeSet<AllocId> = updates.values().flatten().map(|alloc| alloc.id).collect();
        let stays = survives(plan);
        for alloc in state.allocs_of_job(&job.key()).filter(|alloc| stays(alloc)) {
            let Some((node, rules)) = state.node(alloc.node).zip(rules.get(&*alloc.group)) else { continue };
            let is_current = alloc.job.job_modify_index == job.job_modify_index;
            let is_proven = is_current && Condition::of(state, now, alloc) == Condition::Available;
            surplus.has_unproven |= is_current && !is_proven;
            surplus.proven_groups.extend(is_proven.then_some(&alloc.group));

            let mut limits = Vec::new();
            for (rule, limit) in rules {
                let Some(value) = rule.target.resolve(node) else { continue };
                let group = rule.group_only.then(|| Name::clone(&alloc.group));
                let key = (rule.text.clone(), value.into_owned(), group);
                let bucket = surplus.buckets.entry(key.clone()).or_default();
                bucket.chosen.extend(is_current.then_some(alloc.node));
                if bucket.members.insert(alloc.id, alloc).is_none() {
                    bucket.current += usize::from(is_current);
                    bucket.proven += usize::from(is_proven);
                }
                bucket.is_exceeded |= bucket.members.len() as u64 > rule.limit;
                limits.push((key, *limit));
            }
            if outdated.contains(&alloc.id) {
                surplus.excluded.extend((limits.len() < rules.len()).then_some(alloc.id));
                surplus.outdated.insert(alloc.id, limits);
            }
        }
        surplus
    }

    /// Forgets an allocation if the new version of its group is healthy and leaves no place for it, and returns whether that is so.
    pub(super) fn take_if_redundant(&mut self, alloc: &Alloc) -> bool {
        let has_no_place = self.excluded.contains(&alloc.id)
            || self.limits(alloc.id).any(|(bucket, limit)| bucket.is_exceeded && bucket.proven >= limit);
        let is_redundant = has_no_place && self.proven_groups.contains(&alloc.group);
        if is_redundant {
            self.excluded.remove(&alloc.id);
            for (key, _) in self.outdated.remove(&alloc.id).unwrap_or_default() {
                self.buckets.entry(key).or_default().members.remove(&alloc.id);
            }
        }
        is_redundant
    }

    /// Returns the outdated allocations on other nodes that do not count against the replacement of this one.
    pub(super) fn overlook_for(&mut self, alloc: &Alloc) -> Vec<&'a Arc<Alloc>> {
        let (mut overlooked, mut visits) = (BTreeMap::new(), self.visits);
        for (bucket, limit) in self.limits(alloc.id) {
            if bucket.members.len() > limit && bucket.current < limit && visits < MAX_VISITS {
                visits += bucket.members.len();
                let others = bucket.members.values().filter(|other| {
                    other.node != alloc.node
                        && !bucket.chosen.contains(&other.node)
                        && self.outdated.contains_key(&other.id)
                });
                overlooked.extend(others.map(|other| (other.id, *other)));
            }
        }
        self.visits = visits;
        overlooked.into_values().collect()
    }

    /// Notes that the plan gives an allocation the current version, or a replacement.
    pub(super) fn note_updated(&mut self, alloc: &Alloc) {
        self.has_unproven = true;
        for (key, _) in self.outdated.remove(&alloc.id).unwrap_or_default() {
            let bucket = self.buckets.entry(key).or_default();
            bucket.chosen.insert(alloc.node);
            bucket.current += 1;
        }
    }

    /// Whether some surplus is left that may stop once more allocations are healthy.
    pub(super) fn awaits_health(&self) -> bool {
        let mut limits = self.outdated.keys().flat_map(|id| self.limits(*id));
        self.has_unproven
            && (!self.excluded.is_empty() || limits.any(|(bucket, limit)| bucket.members.len() > limit))
    }

    fn limits(&self, id: AllocId) -> impl Iterator<Item = (&Bucket<'a>, usize)> {
        self.outdated.get(&id).into_iter().flatten().map(|(key, limit)| (&self.buckets[key], *limit))
    }
}

/// Returns a group's rules, each with its limit rounded down to whole nodes, since a node is updated with all its allocations or not
/// at all. A limit below one node stays as it is.
fn in_whole_nodes(job: &Job, group: &TaskGroup) -> Vec<(DistinctProperty, usize)> {
    let round = |rule: DistinctProperty| {
        let step = per_node(job, group, &rule);
        let limit = if rule.limit < step { rule.limit } else { rule.limit - rule.limit % step };
        (rule, usize::try_from(limit).unwrap_or(usize::MAX))
    };
    DistinctProperty::of(job, group).into_iter().map(round).collect()
}
