//! The return of an instance to its disk in a rollback, or to an [earlier one](state::storage::EarlierDisk), and who has to make way there.

use std::sync::Arc;

use model::{Alloc, Job, Node, NodeId, NodeStatus, TaskGroup, needs_replacement};
use state::State;
use state::availability::Condition;
use state::storage::EarlierDisk;

use crate::assign::{has_room, take_room};
use crate::feasible::{DistinctHosts, GroupFilter, in_scope};
use crate::growth::{
    changes_ports, disk_holders, is_dropped, is_larger, is_replaced, is_replaced_in_steps, needs_less,
};
use crate::usage::{Claim, NodeUse};

/// The return of one instance.
pub(crate) struct WayBack<'a> {
    /// The allocation that has the disk.
    pub(crate) holder: &'a Arc<Alloc>,
    pub(crate) node: &'a Node,
    /// Whether the version restores the stable one.
    pub(crate) is_rollback: bool,
    /// Whether the instance can wait for later steps of the rollout. A gang cannot, and one that is down might be needed for them.
    can_wait: bool,
    group: &'a TaskGroup,
    job: &'a Job,
}

impl<'a> WayBack<'a> {
    /// Returns that of the instance whose newest allocation is `last`, if the node will have room for the version `job`.
    pub(crate) fn find(state: &'a State, job: &'a Job, last: &Alloc) -> Option<Self> {
        let way = Self::wanted(state, job, last)?;
        ((way.node.is_ready() || way.is_awaited()) && way.will_fit(state)).then_some(way)
    }

    /// Returns that of a rollback, to the earlier disk or else the present one. An instance does not claim room for a disk that it began
    /// during the update, nor if it has enough.
    pub(crate) fn of_rollback(state: &'a State, job: &'a Job, last: &Alloc) -> Option<Self> {
        if state.earlier_disk(last).is_some() {
            return Self::find(state, job, last).filter(|way| way.is_rollback);
        }
        let group = job.group(&last.group).filter(|group| group.has_fixed_disk())?;
        let lacks_room = last.is_terminal() || is_larger(job, last);
        if job.stable || !lacks_room || !is_restored(state, job, group) {
            return None;
        }

        let holder = state.lineage(last.id).last()?;
        let node =
            state.node(holder.node).filter(|node| node.is_ready() && suits(job, group, last.index, node))?;
        Some(Self { holder, node, is_rollback: true, can_wait: can_wait(state, job, last), group, job })
            .filter(|way| way.will_fit(state))
    }

    /// Like [`Self::find`], whatever the status of the node and the room on it. A rollback goes back, and so does any other new version of
    /// an instance that has not become healthy since it left.
    fn wanted(state: &'a State, job: &'a Job, last: &Alloc) -> Option<Self> {
        let EarlierDisk { holder, elsewhere } = state.earlier_disk(last)?;
        let group = job.group(&last.group)?;
        let node =
            state.node(holder.node).filter(|node| node.eligible && suits(job, group, last.index, node))?;

        let is_rollback = is_restored(state, job, group);
        // An update in place erases the verdict.
        let may_have_been_healthy =
            |alloc: &Alloc| alloc.verdict() == Some(true) || alloc.was_updated_in_place();
        let is_unproven = elsewhere.iter().any(|alloc| !alloc.deployment.is_none())
            && !elsewhere.iter().any(|alloc| may_have_been_healthy(alloc));
        let returns = (is_rollback || is_unproven)
            && elsewhere.iter().all(|alloc| alloc.job.version != job.version)
            && group.has_fixed_disk()
            && group.sticky_volumes().next().is_none();
        returns.then(|| Self { holder, node, is_rollback, can_wait: can_wait(state, job, last), group, job })
    }

    /// Whether the node has just fallen silent, so that the instance has to wait for it.
    pub(crate) fn is_awaited(&self) -> bool {
        self.node.status == NodeStatus::Disconnected && self.node.awaited
    }

    /// Whether it fits once the job's earlier versions have gone, beside the instances that have older data there.
    fn will_fit(&self, state: &State) -> bool {
        let (outdated, mut lasting): (Vec<_>, Vec<_>) =
            self.neighbours(state).partition(|alloc| is_replaced(self.job, alloc));
        lasting.retain(|alloc| !alloc.is_terminal());
        let mut used = NodeUse::default();
        lasting.iter().for_each(|alloc| used.add(&Claim::of(alloc)));

        for alloc in outdated {
            if let Some(group) = self.staying_group(state, alloc) {
                take_room(self.node, &mut used, group, alloc.index);
                lasting.push(alloc);
            }
        }
        !lasting.iter().any(|alloc| self.cannot_join(alloc))
            && has_room(self.node, &mut used, self.group, self.holder.index)
    }

    /// Returns the outdated allocations that have to be rolled back before it fits, beside the `others` that return to its node.
    /// Those that make way in steps of their own are waited for instead, if all can wait.
    pub(crate) fn in_the_way(&self, state: &'a State, others: &[Self]) -> Vec<&'a Arc<Alloc>> {
        let waits = others.iter().chain([self]).all(|way| way.can_wait);
        // A gang has the room of its own members in any case.
        let is_fellow = |alloc: &Alloc| {
            self.job.gang_of(&self.group.name).is_some_and(|gang| gang.contains(&alloc.group))
        };
        let may_go_at_once = |alloc: &Alloc| {
            let is_awaited = waits && is_replaced_in_steps(state, self.job, alloc);
            let group =
                self.job.group(&alloc.group).filter(|_| !is_dropped(self.job, alloc) && !alloc.is_canary());
            !is_awaited && !is_fellow(alloc) && group.is_some_and(|group| is_restored(state, self.job, group))
        };
        let live = self.neighbours(state).filter(|alloc| !alloc.is_terminal());
        let (mut outdated, lasting): (Vec<_>, Vec<_>) = live.partition(|alloc| is_replaced(self.job, alloc));
        outdated.retain(|alloc| may_go_at_once(alloc));
        let mut used = NodeUse::default();
        let returns = |alloc: &Alloc| others.iter().any(|other| other.is_of(alloc));
        // A gang among the others keeps its room until it starts, which may be too late.
        let shrinks_with_gang = |alloc: &&Arc<Alloc>| {
            let groups = self.job.group(&alloc.group).zip(alloc.task_group());
            alloc.gang().is_some() && groups.is_some_and(|(new, old)| needs_less(new, old))
        };
        let mut leaving: Vec<_> =
            outdated.extract_if(.., |alloc| returns(alloc)).filter(shrinks_with_gang).collect();
        lasting.iter().chain(&outdated).for_each(|alloc| used.add(&Claim::of(alloc)));

        let all_fit = |used: &NodeUse| {
            let mut used = used.clone();
            others
                .iter()
                .chain([self])
                .all(|way| take_room(self.node, &mut used, way.group, way.holder.index))
        };
        for alloc in outdated {
            let new = self.staying_group(state, alloc);
            let frees_room = new.zip(alloc.task_group()).is_none_or(|(new, old)| needs_less(new, old))
                || changes_ports(self.job, alloc);
            if self.cannot_join(alloc) || (frees_room && !all_fit(&used)) {
                used.remove(&Claim::of(alloc));
                if let Some(new) = new {
                    take_room(self.node, &mut used, new, alloc.index);
                }
                leaving.push(alloc);
            }
        }
        leaving
    }

    /// Returns the new group of an outdated neighbour that keeps its place. One that has come during the update yields to the older disk.
    fn staying_group(&self, state: &State, alloc: &Alloc) -> Option<&'a TaskGroup> {
        let stays = !is_dropped(self.job, alloc) && !alloc.is_canary() && state.earlier_disk(alloc).is_none();
        self.job.group(&alloc.group).filter(|group| stays && group.has_local_data())
    }

    /// Whether `distinct_hosts` keeps it away from a neighbour.
    fn cannot_join(&self, alloc: &Alloc) -> bool {
        alloc.job.is_version_of(self.job)
            && match DistinctHosts::of(self.job, self.group) {
                DistinctHosts::Off => false,
                DistinctHosts::Group => alloc.group == self.holder.group,
                DistinctHosts::Job => true,
            }
    }

    /// Whether an allocation belongs to its instance.
    pub(crate) fn is_of(&self, alloc: &Alloc) -> bool {
        (&alloc.group, alloc.index) == (&self.holder.group, self.holder.index)
            && alloc.job.is_version_of(self.job)
    }

    /// Returns the allocations of other instances on the node that run or await their replacement.
    fn neighbours<'s>(&self, state: &'s State) -> impl Iterator<Item = &'s Arc<Alloc>> {
        let is_wanted =
            |alloc: &Alloc| !alloc.desired.is_terminal() && (!alloc.is_terminal() || alloc.next.is_none());
        state.allocs_on_node(self.node.id).filter(move |alloc| is_wanted(alloc) && !self.is_of(alloc))
    }
}

fn can_wait(state: &State, job: &Job, last: &Alloc) -> bool {
    job.gang_of(&last.group).is_none()
        && !last.is_terminal()
        && !Condition::of(state, state.now, last).is_broken()
}

fn suits(job: &Job, group: &TaskGroup, index: u32, node: &Node) -> bool {
    in_scope(job, node) && GroupFilter::new(job, group).reason_alone(node, index).is_none()
}

/// Whether a group of `job` runs the same, under the same rules for nodes, as in the last stable version.
pub(crate) fn is_restored(state: &State, job: &Job, group: &TaskGroup) -> bool {
    let Some(stable) = state.last_stable(&job.key(), job.version + 1) else { return false };
    let has_same_constraints = |old: &TaskGroup| {
        old.constraints == group.constraints
            && old.tasks.iter().zip(&*group.tasks).all(|(old, new)| old.constraints == new.constraints)
    };
    !needs_replacement(stable, job, &group.name)
        && (&stable.constraints, &stable.datacenters, &stable.node_pool)
            == (&job.constraints, &job.datacenters, &job.node_pool)
        && stable.group(&group.name).is_some_and(has_same_constraints)
}

/// The nodes that the next allocation of an instance tries before any other.
pub(crate) struct Homes {
    pub(crate) preferred: Option<NodeId>,
    pub(crate) second_choice: Option<NodeId>,
}

impl Homes {
    pub(crate) fn of(
        state: &State,
        job: &Job,
        group: &TaskGroup,
        index: u32,
        previous: Option<&Alloc>,
    ) -> Self {
        let present = state.preferred_node(job, group, index, previous);
        let last = previous.filter(|last| last.index == index);
        let earlier = last.and_then(|last| state.earlier_disk(last)).map(|disk| disk.holder.node);
        if earlier.and(last).is_some_and(|last| WayBack::find(state, job, last).is_some()) {
            Self { preferred: earlier, second_choice: present }
        } else {
            Self { preferred: present, second_choice: earlier }
        }
    }
}

/// Returns the allocations with the earlier disks to which the version `target` would take its instances.
pub(crate) fn earlier_holders(state: &State, target: &Job) -> Vec<Arc<Alloc>> {
    let instances = disk_holders(state, target);
    instances
        .iter()
        .filter_map(|last| WayBack::wanted(state, target, last))
        .map(|way| Arc::clone(way.holder))
        .collect()
}
