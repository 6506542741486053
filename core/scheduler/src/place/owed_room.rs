//! Room beside a disk that its instance has had and needs again: after a crash, or if `auto_revert` restores a larger version.
//!
//! Holds keep other jobs out of it. They do not bind an instance of the same job that has to move, nor one that grows at its own data.
//! For those, the node is tried out with all that it owes.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Alloc, AllocId, GroupAsk, Job, Name, Node, NodeId, TaskGroup};
use state::State;
use state::tables::HoldPurpose;

use super::home::Instance;
use super::placer::{Placed, Placer};
use super::request::Request;
use super::tally::Verdict;
use crate::assign::take_room;
use crate::growth::{data_holders, is_dropped, is_larger, is_replaced};
use crate::held_room::{usable_holds, yields_to};
use crate::newcomers::Newcomer;
use crate::reconcile::{current_revert_target, earlier_holders_of_revert, is_auto_revert};
use crate::usage::NodeUse;

/// The version that would restore the job's stable one, and where a plan leaves the instances that it would replace.
#[derive(Debug, Clone)]
pub(super) struct Revert {
    version: Arc<Job>,
    /// By group and index.
    disks: BTreeMap<(Name, u32), Disk>,
    /// The last allocations of the instances that have to [leave their nodes](crate::newcomers).
    leaving: Vec<Arc<Alloc>>,
}

#[derive(Debug, Clone, Copy)]
struct Disk {
    node: NodeId,
    /// The allocation that had it before the plan.
    alloc: AllocId,
    /// Whether its instance is down and has a hold, which makes the revert likely.
    is_down: bool,
}

/// The reason for which a node owes room that an instance would grow into.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Debt {
    /// An instance will start again, so the node counts as if that ran.
    Interruption,
    /// A deployment may go back. The room is free if it succeeds.
    Revert,
}

/// The group and index of an instance that needs room.
type Need<'a> = (&'a TaskGroup, u32);

/// What instances will need on one node, by their last allocations.
type Owed<'a> = BTreeMap<AllocId, Need<'a>>;

impl Placer<'_> {
    /// Says which instances `version` would replace, by their last allocations.
    pub(crate) fn expect_revert(
        &mut self,
        version: &Arc<Job>,
        allocs: &[Arc<Alloc>],
        newcomers: &[Newcomer],
    ) {
        let hold = self.snapshot().data_hold(&self.eval.job);
        // Of two disks of one instance, the first counts.
        let disks = allocs.iter().rev().map(|alloc| {
            let is_held = hold.is_some_and(|(_, hold)| hold.on(alloc.node).is_some());
            let is_down = is_held && alloc.is_terminal() && alloc.next.is_none() && alloc.gang().is_none();
            ((alloc.group.clone(), alloc.index), Disk { node: alloc.node, alloc: alloc.id, is_down })
        });
        let leaving = newcomers.iter().map(|newcomer| Arc::clone(&newcomer.alloc)).collect();
        self.revert =
            Some(Arc::new(Revert { version: Arc::clone(version), disks: disks.collect(), leaving }));
    }

    /// Returns the node that an instance has to leave to older disks.
    pub(super) fn node_to_leave(&self, group: &TaskGroup, index: u32) -> Option<NodeId> {
        let mut leaving = self.revert.as_ref()?.leaving.iter();
        leaving.find(|alloc| alloc.index == index && *alloc.group == *group.name).map(|alloc| alloc.node)
    }

    /// Attempts a placement. One that leaves its disk would stay on its new node through a revert, so it goes where that leaves too
    /// little for the others only if it finds no other room, and never if one of them is down.
    pub(super) fn sparing_revert(
        &mut self,
        job: &Arc<Job>,
        group: usize,
        request: &Request,
        attempt: impl Fn(&mut Self) -> Option<Placed>,
    ) -> Option<Placed> {
        let Some(disk) = request.disk.filter(|_| self.revert.is_some()) else { return attempt(self) };
        let instance = Instance::of(job, group, request.index);
        let left = self.node_to_leave(instance.group, request.index);
        let home = self.cluster.row(disk).filter(|_| request.preferred == Some(disk) && left != Some(disk));
        let stays =
            home.is_some_and(|row| self.pass(job, group, request.index).0.verdict(row) == Verdict::Open);
        let tight = if stays { BTreeMap::new() } else { self.too_tight_for(instance, disk) };

        let with_down = || tight.iter().filter(|(_, is_down)| **is_down).map(|(node, _)| *node);
        let placed = self.closing(tight.keys().copied().chain(left), &attempt).or_else(|| {
            let has_others = with_down().count() < tight.len();
            if has_others { self.closing(with_down().chain(left), &attempt) } else { None }
        })?;

        if let Some(revert) = self.revert.as_mut().map(Arc::make_mut) {
            let key = (Name::from(instance.group.name.as_str()), request.index);
            let alloc = revert.disks.get(&key).map_or(AllocId::NONE, |disk| disk.alloc);
            revert.disks.insert(key, Disk { node: placed.node, alloc, is_down: false });
        }
        Some(placed)
    }

    /// Returns the nodes that have room for an instance which found none: [`Self::sparing_revert`] has kept it off them.
    pub(super) fn spared_for_revert(&mut self, job: &Arc<Job>, group: usize, index: u32) -> Vec<NodeId> {
        let Some(revert) = self.revert.clone() else { return Vec::new() };
        let left = self.node_to_leave(&job.task_groups[group], index);
        let (pass, cluster) = self.pass(job, group, index);
        let nodes = revert.disks.values().filter(|disk| disk.is_down).map(|disk| disk.node).chain(left);
        nodes
            .filter(|node| cluster.row(*node).is_some_and(|row| pass.verdict(row) == Verdict::Open))
            .collect()
    }

    /// Does something as if some nodes had no memory left.
    pub(super) fn closing<T>(
        &mut self,
        nodes: impl IntoIterator<Item = NodeId>,
        action: impl FnOnce(&mut Self) -> T,
    ) -> T {
        let all = |node: &Arc<Node>| GroupAsk { memory_mb: node.resources.memory_mb, ..GroupAsk::default() };
        let room = nodes.into_iter().filter_map(|node| Some((node, all(self.snapshot().node(node)?))));
        self.keeping_free(&room.collect(), action)
    }

    /// Returns the nodes on which the revert lacks room once an instance has moved there, each with whether another is down there.
    fn too_tight_for(&self, instance: Instance<'_>, own_disk: NodeId) -> BTreeMap<NodeId, bool> {
        let Some(Revert { version, disks, .. }) = self.revert.as_deref() else { return BTreeMap::new() };
        let stable = version.group(&instance.group.name);
        let Some(stable) = stable.filter(|group| i64::from(instance.index) < group.count) else {
            return BTreeMap::new();
        };

        let mut by_node = BTreeMap::<NodeId, Vec<(Need<'_>, Disk)>>::new();
        for ((group, index), disk) in disks.iter().filter(|(_, disk)| disk.node != own_disk) {
            if let Some(group) = version.group(group)
                && (&group.name, *index) != (&stable.name, instance.index)
            {
                by_node.entry(disk.node).or_default().push(((group, *index), *disk));
            }
        }

        let (state, reverted) = (self.snapshot(), Instance { job: version, group: stable, ..instance });
        let tight = by_node.into_iter().filter(|(node, others)| {
            let replaced: Vec<_> = others.iter().map(|(_, disk)| disk.alloc).collect();
            let used = reverted.lasting_use(state, *node, &replaced);
            // The others may go back before it or after it.
            let fits_beside = |own| {
                fit_together(
                    state,
                    *node,
                    used.clone(),
                    (own, instance.index),
                    others.iter().map(|(need, _)| *need),
                )
            };
            !(fits_beside(instance.group) && fits_beside(stable))
        });
        tight.map(|(node, others)| (node, others.iter().any(|(_, disk)| disk.is_down))).collect()
    }

    /// Returns why a node owes the room that an instance would grow into at its data there. One that goes back itself is owed that room.
    pub(super) fn debt_in_way(&self, instance: Instance<'_>, row: usize) -> Option<Debt> {
        let (state, node) = (self.snapshot(), self.cluster.id(row));
        if !self.holds.guard(row) {
            return None;
        }
        let own = state.allocs_on_node(node).filter(|alloc| instance.has(alloc) && !alloc.is_canary());
        let last = own.max_by_key(|alloc| alloc.create_index)?;
        if !is_larger(instance.job, last) || is_auto_revert(state, instance.job) {
            return None;
        }

        // Two that are down and both grow would keep each other out.
        let is_rival = |job: &Job, alloc: &Alloc| last.is_terminal() && is_larger(job, alloc);
        let (mut interrupted, mut reverted) = (Owed::new(), Owed::new());
        let holds = usable_holds(state).filter(|held| held.hold.on(node).is_some());
        for held in holds.filter(|held| !yields_to(state, instance.job, held)) {
            match held.purpose {
                HoldPurpose::Interrupted(alloc) if !instance.has(alloc) && !is_rival(held.job, alloc) => {
                    interrupted.extend(alloc.task_group().map(|group| (alloc.id, (group, alloc.index))));
                }
                HoldPurpose::Data(_) if !held.job.is_version_of(instance.job) => {
                    reverted.extend(owed_to_revert(state, held.job, node));
                }
                HoldPurpose::Queue
                | HoldPurpose::GangRestart(_)
                | HoldPurpose::Data(_)
                | HoldPurpose::Interrupted(_) => {}
            }
        }

        // Its siblings have their data there too, so they grow instead of making way.
        let siblings = state.allocs_on_node(node).filter(|alloc| {
            !alloc.is_terminal()
                && is_replaced(instance.job, alloc)
                && !is_dropped(instance.job, alloc)
                && !instance.has(alloc)
        });
        let siblings: Vec<_> = siblings
            .filter_map(|alloc| {
                let version = if is_larger(instance.job, alloc) { instance.job } else { &alloc.job };
                Some((version.group(&alloc.group)?, alloc.index))
            })
            .filter(|(group, _)| group.has_local_data())
            .collect();
        let is_in_way = |owed: &Owed<'_>| {
            let used = instance.lasting_use(state, node, &Vec::from_iter(owed.keys().copied()));
            let own = (instance.group, instance.index);
            !fit_together(state, node, used, own, siblings.iter().chain(owed.values()).copied())
        };

        if !interrupted.is_empty() && is_in_way(&interrupted) {
            return Some(Debt::Interruption);
        }
        let may_revert = !reverted.is_empty();
        let mut all = interrupted;
        all.extend(reverted);
        (may_revert && is_in_way(&all)).then_some(Debt::Revert)
    }
}

/// Returns the allocations with disks on a node that `auto_revert` may replace, each with the group that it would have then.
fn owed_to_revert<'a>(state: &'a State, job: &Job, node: NodeId) -> Owed<'a> {
    let Some(stable) = current_revert_target(state, job) else { return Owed::new() };
    let holders =
        data_holders(state, stable).into_iter().chain(earlier_holders_of_revert(state, job, stable));
    let holders = holders.filter(|alloc| alloc.node == node);
    holders.filter_map(|alloc| Some((alloc.id, (stable.group(&alloc.group)?, alloc.index)))).collect()
}

/// Whether a node has room for `first`, and then for each of the `others`.
fn fit_together<'g>(
    state: &State,
    node: NodeId,
    mut used: NodeUse,
    first: Need<'g>,
    others: impl IntoIterator<Item = Need<'g>>,
) -> bool {
    let mut needs = std::iter::once(first).chain(others);
    state.node(node).is_some_and(|node| needs.all(|(group, index)| take_room(node, &mut used, group, index)))
}
