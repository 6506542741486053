//! The room that instances will need beside their sticky disks: to grow later in a rollout, or if `auto_revert` takes that back.
//!
//! That room is held against other jobs. The job's other groups may need it meanwhile: they take that of the rollout only as a last
//! resort, and that of a revert freely, since the revert takes them back too.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{
    Alloc, Deployment, GroupAsk, Hold, Job, Name, NodeId, PlacementRun, Plan, TaskGroup, needs_replacement,
};

use crate::growth::{changes_ports, disk_holders, has_mixed_groups, will_grow};
use crate::place::Placer;
use crate::reconcile::{PendingPlacement, Scope, is_auto_revert};

/// The instances whose room is kept at a time. Each costs every placement of the job a look at its node.
const MAX_INSTANCES: usize = 32;
/// The instances whose room is kept for a revert. Every poll writes their nodes to the log.
const MAX_REVERTED: usize = 256;

/// The last allocation of each such instance, also if it has ended.
#[derive(Default)]
pub(super) struct Growth {
    in_rollout: Vec<Arc<Alloc>>,
    /// With the version that a revert registers, be it one that may come or the one that is under way.
    in_revert: Option<(Job, Vec<Arc<Alloc>>)>,
    /// The hold on their room that is in force.
    hold: Option<Arc<Hold>>,
}

/// The room that a plan leaves to the instances that are next to grow.
#[derive(Default)]
pub(super) struct SparedRoom {
    /// The CPU, memory and disk that they will need beyond what they have.
    pub(super) by_node: BTreeMap<NodeId, GroupAsk>,
    /// The nodes on which they may need further ports, cores or devices. Which ones is not known yet.
    pub(super) avoided: BTreeSet<NodeId>,
    /// The instances that are down and have a hold, each with what a revert needs at its disk.
    down: Vec<(Arc<Alloc>, GroupAsk)>,
}

impl SparedRoom {
    /// Returns the room that an instance must not take if it leaves its own disk: unlike others, it would stay there through a revert.
    pub(super) fn closed_to(&self, place: &PendingPlacement) -> BTreeMap<NodeId, GroupAsk> {
        let mut closed = BTreeMap::<NodeId, GroupAsk>::new();
        let has_disk =
            |previous: &&Alloc| !place.canary && previous.task_group().is_some_and(TaskGroup::has_fixed_disk);
        let Some(own) = place.previous.as_deref().filter(has_disk) else { return closed };
        for (alloc, needs) in self.down.iter().filter(|(alloc, _)| alloc.node != own.node) {
            let sum = closed.entry(alloc.node).or_default();
            sum.cpu_mhz += needs.cpu_mhz;
            sum.memory_mb += needs.memory_mb;
            sum.disk_mb += needs.disk_mb;
        }
        closed
    }
}

impl Growth {
    /// Finds none after a deployment has failed, nor in groups that wait for a dependency.
    pub(super) fn of(scope: &Scope<'_>, active: Option<&Deployment>) -> Self {
        let Scope { snapshot, job, .. } = *scope;
        if scope.batch || job.stop || scope.failed() || !job.task_groups.iter().any(TaskGroup::has_fixed_disk)
        {
            return Self::default();
        }

        let mut in_rollout = Vec::new();
        if has_mixed_groups(job) {
            let held = snapshot.held_groups(&scope.eval.job);
            in_rollout = disk_holders(snapshot, job);
            in_rollout.retain(|alloc| {
                will_grow(job, alloc) && held.is_none_or(|held| !held.contains(&alloc.group))
            });
        }

        let reverts = active.is_some_and(|active| active.groups.values().any(|group| group.auto_revert));
        let stable = scope.last_stable().filter(|_| reverts || is_auto_revert(snapshot, job));
        let in_revert = stable.and_then(|stable| revert(scope, stable));
        let own = || snapshot.holds().find(|held| held.guards_data && held.eval.job == scope.eval.job);
        let hold = in_revert.as_ref().and_then(|_| own()).map(|held| Arc::clone(held.hold));
        Self { in_rollout, in_revert, hold }
    }

    /// Adds up what the next instances of the rollout need, and finds those that a plan leaves down.
    pub(super) fn spared_room(&self, job: &Job, plan: &Plan) -> SparedRoom {
        let mut room = SparedRoom::default();
        if let Some(((version, allocs), hold)) = self.in_revert.as_ref().zip(self.hold.as_ref()) {
            let placed = placed_instances(plan, |_| true);
            let down = allocs
                .iter()
                .filter(|alloc| alloc.is_terminal() && !placed.contains(&(&alloc.group, alloc.index)));
            let with_needs =
                |alloc: &Arc<Alloc>| Some((Arc::clone(alloc), GroupAsk::of(version.group(&alloc.group)?)));
            room.down = down
                .filter(|alloc| hold.on(alloc.node).is_some())
                .take(MAX_INSTANCES)
                .filter_map(with_needs)
                .collect();
        }
        for alloc in self.next(job, plan) {
            let Some((old, new)) = alloc.task_group().zip(job.group(&alloc.group)) else { continue };
            let has = if alloc.client_terminal() { GroupAsk::default() } else { GroupAsk::of(old) };
            let needs = GroupAsk::of(new);
            let sum = room.by_node.entry(alloc.node).or_default();
            sum.cpu_mhz += needs.cpu_mhz.saturating_sub(has.cpu_mhz);
            sum.memory_mb += needs.memory_mb.saturating_sub(has.memory_mb);
            sum.disk_mb += needs.disk_mb.saturating_sub(has.disk_mb);
            if needs.cores > has.cores
                || new.total_devices() > old.total_devices()
                || changes_ports(job, &alloc)
            {
                room.avoided.insert(alloc.node);
            }
        }
        room
    }

    /// Notes for a hold the room of the instances that a finished plan leaves to grow later.
    pub(super) fn hold(&self, placer: &mut Placer<'_>, job: &Job, plan: &Plan) {
        placer.note_growth(job, &self.next(job, plan));
        if let Some((version, allocs)) = &self.in_revert {
            placer.note_other_growth(version, allocs);
            placer.await_placed(plan);
        }
    }

    /// Returns the first instances of the rollout that a plan has not placed with the version `job`.
    fn next(&self, job: &Job, plan: &Plan) -> Vec<Arc<Alloc>> {
        if self.in_rollout.is_empty() {
            return Vec::new();
        }
        let placed = placed_instances(plan, |run| run.job_version == job.version);
        let waiting = self.in_rollout.iter().filter(|alloc| !placed.contains(&(&alloc.group, alloc.index)));
        waiting.take(MAX_INSTANCES).cloned().collect()
    }
}

fn placed_instances(plan: &Plan, is_meant: impl Fn(&PlacementRun) -> bool) -> BTreeSet<(&Name, u32)> {
    let runs = plan.placements.iter().filter(|run| is_meant(run));
    runs.flat_map(|run| run.placements.iter().map(|placement| (&run.group, placement.index))).collect()
}

/// Returns the version that would restore `stable`, and the instances that it would replace. Even one of the same size needs a hold before
/// it fails, since others are as quick to see that as its own job.
fn revert(scope: &Scope<'_>, stable: &Job) -> Option<(Job, Vec<Arc<Alloc>>)> {
    let groups = stable.task_groups.iter().map(|group| group.name.as_str());
    let changed: BTreeSet<_> = groups.filter(|group| needs_replacement(stable, scope.job, group)).collect();
    let has_left = |alloc: &Alloc| {
        alloc.job.version != stable.version && needs_replacement(&alloc.job, stable, &alloc.group)
    };
    let mut allocs = disk_holders(scope.snapshot, stable);
    allocs.retain(|alloc| changed.contains(&*alloc.group) || has_left(alloc));

    // If there are too many: those that have freed room, those on trial, those that are next, and the healthy ones last.
    allocs.sort_by_cached_key(|alloc| {
        let has_room = !alloc.is_terminal() && !will_grow(stable, alloc);
        (has_room, has_left(alloc) && alloc.verdict() == Some(true), !has_left(alloc))
    });
    allocs.truncate(MAX_REVERTED);
    (!allocs.is_empty()).then(|| (Job { version: scope.job.version + 1, ..stable.clone() }, allocs))
}
