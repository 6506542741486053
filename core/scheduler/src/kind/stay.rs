//! Checks of an update in place: the node may still be used, the allocation keeps its distance from others as the job
//! demands, it still fits, it does not work on stale inputs, and it has no disk to go back to.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Alloc, GroupAsk, Job, Name, Node, StopReason, TaskGroup};
use state::State;

use crate::cluster::asks_own_volume;
use crate::dependency::has_stale_inputs;
use crate::feasible::{DistinctHosts, DistinctProperty, GroupFilter, in_scope};
use crate::fits::fits;
use crate::lazy_use::LazyUse;
use crate::place::RuledOut;
use crate::usage::Claim;
use crate::way_back::WayBack;

/// Live allocations of a job by the value of a property: those of each group, and without a group those of all.
type ByValue = BTreeMap<(String, Option<Name>), u64>;

/// Answers for the groups of one job.
#[derive(Debug)]
pub(super) struct Stay<'a> {
    snapshot: &'a State,
    job: &'a Arc<Job>,
    filters: BTreeMap<String, GroupFilter>,
    ruled_out: RuledOut,
    /// By the target of a `distinct_property`; counted when first needed.
    by_target: BTreeMap<String, ByValue>,
    /// By the group of an allocation and the index of its placement.
    stale: BTreeMap<(Name, u64), bool>,
}

impl<'a> Stay<'a> {
    pub(super) const fn new(snapshot: &'a State, job: &'a Arc<Job>) -> Self {
        Self {
            snapshot,
            job,
            filters: BTreeMap::new(),
            ruled_out: RuledOut::new(),
            by_target: BTreeMap::new(),
            stale: BTreeMap::new(),
        }
    }

    /// The classes of nodes that could not keep their allocation, by group.
    pub(super) fn into_ruled_out(self) -> RuledOut {
        self.ruled_out
    }

    /// Whether `alloc` could take the job's group where it is.
    pub(super) fn can_stay(&mut self, alloc: &Alloc, group: &TaskGroup) -> bool {
        let Some(node) = self.snapshot.node(alloc.node) else { return false };
        if !in_scope(self.job, node) || self.is_stale(alloc) || self.goes_back(alloc, group) {
            return false;
        }
        // Asking for other devices or cores replaces it anyway. It keeps those that it holds, even if the node no longer offers them.
        let filter = self
            .filters
            .entry(group.name.clone())
            .or_insert_with(|| GroupFilter::new(self.job, group).without_devices());
        if filter.reason_alone(node, alloc.index).is_some() {
            if filter.rules_class_out(node, alloc.index) {
                self.ruled_out.entry(group.name.clone()).or_default().insert(node.computed_class);
            }
            return false;
        }
        if self.breaks_distinct_rule(alloc, node, group) {
            return false;
        }
        let mut used = LazyUse::of(self.snapshot, node.id, asks_own_volume(group));
        let used = used.all(self.snapshot);
        if !alloc.client_terminal() {
            used.remove(&Claim::of(alloc));
        }
        let (ask, assigned) = (GroupAsk::of(group), &alloc.assigned);
        used.add(&Claim { id: alloc.id, ask, group: Some(group), assigned, index: alloc.index });
        used.cores.clear();
        if fits(node, used).is_ok() {
            return true;
        }

        // A node can seem overfull while allocations and their replacements overlap, which is no reason to leave it.
        for other in self.snapshot.allocs_on_node(node.id) {
            if other.id != alloc.id && other.desired.is_terminal() && !other.client_terminal() {
                used.remove(&Claim::of(other));
            }
        }
        fits(node, used).is_ok()
    }

    /// Whether a rollback undoes the update that has moved an allocation's instance off its disk.
    fn goes_back(&mut self, alloc: &Alloc, group: &TaskGroup) -> bool {
        WayBack::find(self.snapshot, self.job, alloc).is_some_and(|way| {
            way.is_rollback
                && way.holder.reason == StopReason::Updating
                && way.node.id != alloc.node
                && !self.breaks_distinct_rule(alloc, way.node, group)
        })
    }

    fn is_stale(&mut self, alloc: &Alloc) -> bool {
        let check = || has_stale_inputs(self.snapshot, self.job, alloc);
        self.job.kind().is_batch()
            && self.job.is_dependent(&alloc.group)
            && *self.stale.entry((alloc.group.clone(), alloc.create_index)).or_insert_with(check)
    }

    /// Whether others of the job or group are where this one could not join them.
    fn breaks_distinct_rule(&mut self, alloc: &Alloc, node: &Node, group: &TaskGroup) -> bool {
        let hosts = DistinctHosts::of(self.job, group);
        let properties = DistinctProperty::of(self.job, group);
        if hosts == DistinctHosts::Off && properties.is_empty() {
            return false;
        }
        let (snapshot, job) = (self.snapshot, self.job);
        let is_in_the_way = |other: &Arc<Alloc>| {
            let is_sibling = other.job.id == job.id && other.job.namespace == job.namespace;
            let counts = hosts == DistinctHosts::Job || other.group == alloc.group;
            is_sibling && counts && !other.client_terminal() && other.id != alloc.id
        };
        if hosts != DistinctHosts::Off && snapshot.allocs_on_node(node.id).any(is_in_the_way) {
            return true;
        }
        properties.iter().any(|rule| {
            let Some(value) = rule.target.resolve(node) else { return true };
            let counts =
                self.by_target.entry(rule.text.clone()).or_insert_with(|| by_value(snapshot, job, rule));
            let same = counts.get(&(value.into_owned(), rule.group_only.then(|| alloc.group.clone())));
            same.copied().unwrap_or(0).saturating_sub(u64::from(!alloc.is_terminal())) >= rule.limit
        })
    }
}

fn by_value(snapshot: &State, job: &Job, rule: &DistinctProperty) -> ByValue {
    let (key, mut counts) = (job.key(), ByValue::new());
    for alloc in snapshot.allocs_of_job(&key).filter(|alloc| !alloc.is_terminal()) {
        let Some(value) = snapshot.node(alloc.node).and_then(|node| rule.target.resolve(node)) else {
            continue;
        };
        for group in [None, Some(alloc.group.clone())] {
            *counts.entry((value.to_string(), group)).or_default() += 1;
        }
    }
    counts
}
