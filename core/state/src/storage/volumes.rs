//! Owners of sticky host volumes.
//!
//! A claim says that a group has a sticky volume. Within the group it belongs to the instance whose latest allocation is on its node.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{AccessMode, Alloc, AllocId, Job, NodeId, NodeStatus, VolumeRequest, VolumeType};

use super::disks::took_over_at;
use crate::State;

/// The instances of a group that own the sticky volumes of one name. A node has at most one of those, and so stands for it.
#[derive(Debug, Clone, Default)]
pub struct VolumeOwners {
    homes: BTreeMap<u32, NodeId>,
    /// The instance that owns each volume, or still runs on it although the claim was deleted.
    users: BTreeMap<NodeId, u32>,
    /// Claimed volumes whose owner is not known, because an earlier release has collected its allocation.
    spare: BTreeSet<NodeId>,
    /// The allocations from which `homes` is known.
    witnesses: Vec<AllocId>,
    /// Whether several instances may have the same volume.
    is_shared: bool,
}

impl VolumeOwners {
    /// Finds the owners of the volumes that `request` of a group names.
    #[must_use]
    pub fn of(state: &State, job: &Job, group: &str, request: &VolumeRequest) -> Self {
        let key = job.key();
        let claimed_since: BTreeMap<NodeId, u64> = state
            .volume_claims()
            .filter(|claim| claim.volume_name == request.source && claim.is_of(&key, group))
            .filter_map(|claim| Some((state.volume(&claim.volume_id)?.node(), claim.create_index)))
            .collect();

        let mounts = |alloc: &Alloc| host_volumes(alloc).any(|other| other.source == request.source);
        let mut users: Vec<_> =
            state.allocs_of_job(&key).filter(|alloc| *alloc.group == *group && mounts(alloc)).collect();
        // Earlier releases put a canary on any of the group's volumes.
        users.sort_by_key(|alloc| (!alloc.is_canary(), took_over_at(alloc)));
        let latest: BTreeMap<u32, &Arc<Alloc>> =
            users.into_iter().map(|alloc| (alloc.index, alloc)).collect();

        let is_shared = request.read_only || request.access_mode == AccessMode::SingleNodeMultiWriter;
        let mut owners =
            Self { spare: claimed_since.keys().copied().collect(), is_shared, ..Self::default() };
        for (index, alloc) in latest {
            let is_claimed = claimed_since.get(&alloc.node).is_some_and(|since| *since <= alloc.create_index);
            let has_volume = || state.volumes_on(alloc.node).any(|volume| volume.name == request.source);
            // Without a claim to delete, nothing would free it of a node that is gone.
            let is_down_here = || {
                !alloc.desired.is_terminal()
                    && alloc.job.create_index == job.create_index
                    && state.node(alloc.node).is_some_and(|node| node.status != NodeStatus::Down)
                    && has_volume()
            };
            // An update that adds `sticky` finds no claim, and has to keep each instance where it is.
            let becomes_sticky =
                host_volumes(alloc).all(|other| !other.sticky) && (!alloc.is_terminal() || is_down_here());
            // There is none either for an allocation that the job has adopted, or taken over from a purged job of its name.
            let is_inherited = alloc.create_index <= job.create_index
                && (alloc.job.create_index == job.create_index || !alloc.is_terminal())
                && has_volume();
            if is_claimed || becomes_sticky || is_inherited {
                owners.assign(index, alloc.node);
                owners.witnesses.push(alloc.id);
            } else if !alloc.is_terminal() {
                owners.users.entry(alloc.node).or_insert(index);
            }
        }
        owners
    }

    /// The node that has the volume of an instance.
    #[must_use]
    pub fn home(&self, index: u32) -> Option<NodeId> {
        self.homes.get(&index).copied()
    }

    /// Whether an instance may use the volume on a node. One that has none yet takes a spare one before a new one.
    #[must_use]
    pub fn admits(&self, index: u32, node: NodeId) -> bool {
        match self.home(index) {
            Some(home) => home == node,
            None if self.spare.is_empty() => {
                self.is_shared || self.users.get(&node).is_none_or(|user| *user == index)
            }
            None => self.spare.contains(&node),
        }
    }

    /// Gives the volume on a node to an instance.
    pub fn assign(&mut self, index: u32, node: NodeId) {
        self.homes.insert(index, node);
        self.users.insert(node, index);
        self.spare.remove(&node);
    }

    pub(super) fn into_witnesses(self) -> Vec<AllocId> {
        self.witnesses
    }
}

fn host_volumes(alloc: &Alloc) -> impl Iterator<Item = &VolumeRequest> {
    let all = alloc.task_group().into_iter().flat_map(|group| group.volumes.values());
    all.filter(|request| request.volume_type != VolumeType::Csi)
}
