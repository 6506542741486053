//! The room that instances will need beside their sticky disks: to grow or return later in a rollout, or if `auto_revert` takes that back.
//! The latter is kept beside sticky host volumes too.
//!
//! That room is held against other jobs. The job's other groups may need it meanwhile: they take that of the rollout only as a last
//! resort, and that of a revert freely, since the revert takes them back too.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{Alloc, Deployment, GroupAsk, Job, NodeId, Plan, needs_replacement};
use state::tables::is_tied_to_node;

use crate::growth::{changes_ports, data_holders, disk_holders, has_mixed_groups, is_larger, will_grow};
use crate::newcomers::{Newcomer, newcomers};
use crate::place::Placer;
use crate::reconcile::{Scope, earlier_holders_of_revert, revert_target};
use crate::way_back::WayBack;

/// The instances whose room is kept at a time. Each costs every placement of the job a look at its node.
const MAX_INSTANCES: usize = 32;
/// The instances whose room is kept for a revert. Every poll writes their nodes to the log.
const MAX_REVERTED: usize = 256;

/// The last allocation of each such instance, also if it has ended.
#[derive(Default)]
pub(super) struct Growth {
    in_rollout: Vec<Arc<Alloc>>,
    /// With the version that a revert registers, be it one that may come or the one that is under way.
    in_revert: Option<(Arc<Job>, Vec<Arc<Alloc>>)>,
    newcomers: Vec<Newcomer>,
}

/// The room that a plan leaves to the instances that are next to grow.
#[derive(Default)]
pub(super) struct SparedRoom {
    /// The CPU, memory and disk that they will need beyond what they have.
    pub(super) by_node: BTreeMap<NodeId, GroupAsk>,
    /// The nodes on which they may need further ports, cores or devices. Which ones is not known yet.
    pub(super) avoided: BTreeSet<NodeId>,
}

impl Growth {
    /// Finds none after a deployment has failed, nor in groups that wait for a dependency.
    pub(super) fn of(scope: &Scope<'_>, active: Option<&Deployment>) -> Self {
        let Scope { snapshot, job, .. } = *scope;
        if scope.batch || job.stop || scope.failed() || !job.task_groups.iter().any(is_tied_to_node) {
            return Self::default();
        }

        let mut in_rollout = Vec::new();
        if has_mixed_groups(job) {
            let held = snapshot.held_groups(&scope.eval.job);
            let grows = |last: Arc<Alloc>| match WayBack::find(snapshot, job, &last) {
                Some(way) => Some(Arc::clone(way.holder)),
                None => will_grow(job, &last).then_some(last),
            };
            in_rollout.extend(disk_holders(snapshot, job).into_iter().filter_map(grows));
            in_rollout.retain(|alloc| held.is_none_or(|held| !held.contains(&alloc.group)));
        }

        let in_revert = revert_target(snapshot, job, active).and_then(|stable| revert(scope, stable));
        Self { in_rollout, in_revert, newcomers: newcomers(snapshot, job) }
    }

    /// Returns the instances that have to leave their nodes in the revert that is under way.
    pub(super) fn newcomers(&self) -> &[Newcomer] {
        &self.newcomers
    }

    /// Has the instances that a plan moves leave the others the room of the revert.
    pub(super) fn announce_revert(&self, placer: &mut Placer<'_>) {
        if let Some((version, allocs)) = &self.in_revert {
            placer.expect_revert(version, allocs, &self.newcomers);
        }
    }

    /// Adds up what the next instances of the rollout need.
    pub(super) fn spared_room(&self, job: &Job, plan: &Plan) -> SparedRoom {
        let mut room = SparedRoom::default();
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
            let stays = |alloc: &&Arc<Alloc>| self.newcomers.iter().all(|other| other.alloc.id != alloc.id);
            placer.note_other_growth(version, &allocs.iter().filter(stays).cloned().collect::<Vec<_>>());
            placer.await_placed(plan);
        }
    }

    /// Returns the first instances of the rollout that a plan has not placed with the version `job`.
    fn next(&self, job: &Job, plan: &Plan) -> Vec<Arc<Alloc>> {
        if self.in_rollout.is_empty() {
            return Vec::new();
        }
        let runs = plan.placements.iter().filter(|run| run.job_version == job.version);
        let placed: BTreeSet<_> = runs
            .flat_map(|run| run.placements.iter().map(|placement| (&run.group, placement.index)))
            .collect();
        let waiting = self.in_rollout.iter().filter(|alloc| !placed.contains(&(&alloc.group, alloc.index)));
        waiting.take(MAX_INSTANCES).cloned().collect()
    }
}

/// Returns the version that would restore `stable`, and the instances that it would replace. Even one of the same size needs a hold before
/// it fails, since others are as quick to see that as its own job.
fn revert(scope: &Scope<'_>, stable: &Job) -> Option<(Arc<Job>, Vec<Arc<Alloc>>)> {
    let groups = stable.task_groups.iter().map(|group| group.name.as_str());
    let changed: BTreeSet<_> = groups.filter(|group| needs_replacement(stable, scope.job, group)).collect();
    let has_left = |alloc: &Alloc| {
        alloc.job.version != stable.version && needs_replacement(&alloc.job, stable, &alloc.group)
    };
    let mut allocs = data_holders(scope.snapshot, stable);
    allocs.retain(|alloc| changed.contains(&*alloc.group) || has_left(alloc));

    // If there are too many: earlier disks, those that have freed room, those on trial, those that are next, and the healthy ones last.
    allocs.sort_by_cached_key(|alloc| {
        let has_room = !alloc.is_terminal() && !is_larger(stable, alloc);
        (has_room, has_left(alloc) && alloc.verdict() == Some(true), !has_left(alloc))
    });
    allocs.splice(..0, earlier_holders_of_revert(scope.snapshot, scope.job, stable));
    allocs.truncate(MAX_REVERTED);
    (!allocs.is_empty()).then(|| (Arc::new(Job { version: scope.job.version + 1, ..stable.clone() }), allocs))
}
