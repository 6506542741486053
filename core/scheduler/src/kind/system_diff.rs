//! Comparison of a system job with its nodes: one allocation of each name on every node.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{
    Alloc, ClientStatus, DesiredStatus, EphemeralDisk, Job, JobKey, Name, NodeId, TaskGroup, Timestamp,
};
use state::State;
use state::availability::was_unknown;

use crate::feasible::{GroupFilter, in_scope};
use crate::reconcile::{Taint, has_started, present_lost_after, taint};

/// The action to take on an allocation of a system job.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum SystemClass {
    Stop,
    Migrate,
    Lost,
    Disconnect,
    Reconnect,
    Update,
    Ignore,
}

/// One name on one node.
pub(super) type Slot = (NodeId, Name, u32);

/// A name to place, with an ended allocation of the same name if there is one.
pub(super) type Vacancy = (Slot, Option<Arc<Alloc>>);

/// The allocations of a system job by what is done with them.
#[derive(Debug, Clone, Default)]
pub(super) struct SystemDiff {
    pub(super) known: Vec<(Arc<Alloc>, SystemClass)>,
    pub(super) missing: Vec<Vacancy>,
}

/// The filters of groups that changed, made when first needed.
type Filters = BTreeMap<Name, GroupFilter>;

/// The inputs for classifying a job's allocations.
#[derive(Debug, Clone, Copy)]
pub(super) struct SystemScope<'a> {
    pub(super) snapshot: &'a State,
    pub(super) job: &'a Job,
    pub(super) now: Timestamp,
    pub(super) sysbatch: bool,
    /// The job is an earlier version that held groups go on running, so no allocation is updated.
    pub(super) held: bool,
    /// A sysbatch job is looked at only because a client has gone or returned. Its work there may go on, and is not to be
    /// ended or repeated; nor does it spread to nodes that came later.
    pub(super) follows_client: bool,
}

impl SystemScope<'_> {
    /// Compares what there is with what is wanted on the `usable` nodes.
    pub(super) fn diff(&self, key: &JobKey, allocs: Vec<Arc<Alloc>>, usable: &[NodeId]) -> SystemDiff {
        let groups = self.job.task_groups.iter();
        let Some(held) = self.snapshot.held_groups(key) else {
            return self.diff_groups(groups, allocs, usable);
        };

        let (held_allocs, allocs): (Vec<_>, Vec<_>) =
            allocs.into_iter().partition(|alloc| held.contains(&alloc.group));
        let mut diff = self.diff_groups(groups.filter(|group| !held.contains(&group.name)), allocs, usable);

        let mut by_group: BTreeMap<Name, Vec<Arc<Alloc>>> = BTreeMap::new();
        for alloc in held_allocs {
            by_group.entry(alloc.group.clone()).or_default().push(alloc);
        }
        for name in held.serving.keys() {
            let Some(job) = self.snapshot.serving_version(key, name) else { continue };
            let earlier = SystemScope { job, held: true, ..*self };
            // A superseded sysbatch version finishes what it has begun, and begins nothing.
            let nodes: Vec<NodeId> =
                usable.iter().copied().filter(|node| !self.sysbatch && earlier.is_usable(*node)).collect();
            let serving = earlier.diff_groups(
                job.group(name).into_iter(),
                by_group.remove(name).unwrap_or_default(),
                &nodes,
            );
            diff.known.extend(serving.known);
            diff.missing.extend(serving.missing);
        }

        let unwanted = by_group.into_values().flatten().filter(|alloc| !alloc.is_terminal());
        diff.known.extend(unwanted.map(|alloc| match taint(self.snapshot, &alloc) {
            Taint::Gone | Taint::Down => (alloc, SystemClass::Lost),
            Taint::Fine | Taint::Awaited | Taint::Disconnected => (alloc, SystemClass::Stop),
        }));
        diff
    }

    fn diff_groups<'g>(
        &self,
        groups: impl Iterator<Item = &'g TaskGroup>,
        allocs: Vec<Arc<Alloc>>,
        usable: &[NodeId],
    ) -> SystemDiff {
        let mut diff = SystemDiff::default();
        let mut filters = Filters::new();
        let mut taken: BTreeSet<Slot> = BTreeSet::new();
        let mut staying: BTreeSet<Slot> = BTreeSet::new();
        let mut ended: BTreeMap<Slot, Arc<Alloc>> = BTreeMap::new();
        let mut disks: BTreeMap<Slot, Arc<Alloc>> = BTreeMap::new();
        for alloc in allocs {
            let slot = (alloc.node, alloc.group.clone(), alloc.index);
            if self.is_sticky(&alloc.group) {
                remember(&mut disks, slot.clone(), Arc::clone(&alloc));
            }
            // What a drain ended is not repeated.
            let for_good = alloc.transition().migrate_disable_placement == Some(true);
            if alloc.is_terminal() {
                let timed_out = alloc.expired_before_eviction() && !self.has_changed(&alloc);
                if alloc.desired == DesiredStatus::Run || for_good || timed_out {
                    remember(&mut ended, slot, alloc);
                }
                continue;
            }
            let mut class = self.classify(&alloc, &mut filters);
            // An allocation that was adopted late may find its place taken.
            let stays = matches!(class, SystemClass::Ignore | SystemClass::Update);
            if stays && alloc.client != ClientStatus::Unknown && !staying.insert(slot.clone()) {
                class = SystemClass::Stop;
            }
            let leaves = matches!(class, SystemClass::Stop | SystemClass::Migrate | SystemClass::Lost);
            if !leaves || for_good || !self.is_usable(alloc.node) {
                taken.insert(slot);
            }
            diff.known.push((alloc, class));
        }
        let groups: Vec<(Name, i64)> =
            groups.map(|group| (group.name.as_str().into(), group.count)).collect();
        for node in usable.iter().filter(|node| !self.follows_client || self.awaits_first_run(**node)) {
            for group in &groups {
                self.fill(&mut diff, *node, group, &taken, &ended);
            }
        }

        // A sticky disk stays on its node through a drain or a stop of the job.
        for (slot, previous) in &mut diff.missing {
            if let Some(holder) = disks.remove(slot) {
                *previous = Some(holder);
            }
        }
        diff
    }

    /// Whether a node was there when this version was submitted, and has had none of it.
    fn awaits_first_run(&self, node: NodeId) -> bool {
        let submitted = self.job.job_modify_index;
        let is_own = |job: &Job| job.job_modify_index == submitted && job.key() == self.job.key();
        self.snapshot.node(node).is_some_and(|node| node.create_index <= submitted)
            && !self.snapshot.allocs_on_node(node).any(|alloc| is_own(&alloc.job))
    }

    fn is_sticky(&self, group: &str) -> bool {
        self.job
            .group(group)
            .and_then(|group| group.ephemeral_disk.as_ref())
            .is_some_and(EphemeralDisk::is_sticky)
    }

    /// Names of a group that are missing on a node. What a sysbatch job ran to its end is not missing.
    fn fill(
        &self,
        diff: &mut SystemDiff,
        node: NodeId,
        (name, count): &(Name, i64),
        taken: &BTreeSet<Slot>,
        ended: &BTreeMap<Slot, Arc<Alloc>>,
    ) {
        for index in 0..u32::try_from(*count).unwrap_or(0) {
            let slot = (node, name.clone(), index);
            if taken.contains(&slot) {
                continue;
            }
            match ended.get(&slot).filter(|_| self.sysbatch) {
                Some(alloc) if self.has_changed(alloc) => {
                    diff.known.push((Arc::clone(alloc), SystemClass::Update))
                }
                Some(alloc) => diff.known.push((Arc::clone(alloc), SystemClass::Ignore)),
                None => diff.missing.push((slot.clone(), ended.get(&slot).cloned())),
            }
        }
    }

    fn has_changed(&self, alloc: &Alloc) -> bool {
        !self.held
            && (alloc.job.job_modify_index != self.job.job_modify_index
                || alloc.job.version != self.job.version)
    }

    fn is_usable(&self, node: NodeId) -> bool {
        self.snapshot.node(node).is_some_and(|node| node.is_ready() && in_scope(self.job, node))
    }

    /// The class of a live allocation; the first rule that matches decides.
    fn classify(&self, alloc: &Alloc, filters: &mut Filters) -> SystemClass {
        let group = self.job.group(&alloc.group).filter(|group| i64::from(alloc.index) < group.count);
        let Some(group) = group else { return SystemClass::Stop };
        if alloc.transition().should_migrate() {
            return SystemClass::Migrate;
        }
        let marked = was_unknown(alloc);
        let node = taint(self.snapshot, alloc);
        let node = if self.follows_client && node == Taint::Down { Taint::Disconnected } else { node };
        let drops_lost_after =
            alloc.task_group().and_then(TaskGroup::lost_after).is_some() && group.lost_after().is_none();
        if drops_lost_after && !matches!(node, Taint::Fine | Taint::Awaited) && !self.sysbatch {
            return SystemClass::Lost;
        }
        if alloc.client == ClientStatus::Unknown {
            let span = present_lost_after(self.snapshot, alloc);
            let expired = marked.zip(span).is_some_and(|(state, span)| state.time + span <= self.now);
            // Without a time of its own it is awaited for as long as its node is.
            let given_up = span.is_none() && matches!(node, Taint::Gone | Taint::Down);
            return if expired || given_up { SystemClass::Lost } else { SystemClass::Ignore };
        }
        match node {
            // One that runs an older version is updated instead: no later evaluation would look at it.
            Taint::Fine if marked.is_some() && !self.has_changed(alloc) => SystemClass::Reconnect,
            Taint::Fine => self.classify_on_node(alloc, group, filters),
            // Its node is looked at again when it returns.
            Taint::Awaited => SystemClass::Ignore,
            Taint::Gone | Taint::Down if self.sysbatch && alloc.ran_successfully() => SystemClass::Ignore,
            Taint::Gone | Taint::Down => SystemClass::Lost,
            Taint::Disconnected if self.follows_client || has_started(alloc) => SystemClass::Disconnect,
            Taint::Disconnected => SystemClass::Lost,
        }
    }

    fn classify_on_node(&self, alloc: &Alloc, group: &TaskGroup, filters: &mut Filters) -> SystemClass {
        let changed = self.has_changed(alloc);
        let Some(node) = self.snapshot.node(alloc.node) else { return SystemClass::Lost };
        if !node.is_ready() {
            return if changed { SystemClass::Stop } else { SystemClass::Ignore };
        }
        if !in_scope(self.job, node) {
            return SystemClass::Stop;
        }
        if !changed {
            return SystemClass::Ignore;
        }
        let filter = filters.entry(alloc.group.clone()).or_insert_with(|| GroupFilter::new(self.job, group));
        if filter.excludes(node) { SystemClass::Stop } else { SystemClass::Update }
    }
}

/// Keeps the newest of the allocations that ended under one name.
fn remember(ended: &mut BTreeMap<Slot, Arc<Alloc>>, slot: Slot, alloc: Arc<Alloc>) {
    let newer = ended.get(&slot).is_none_or(|known| known.create_index < alloc.create_index);
    if newer {
        ended.insert(slot, alloc);
    }
}
