//! Dynamic volumes: stored by request, ready while their node has them; claims of groups that stay with theirs.

use model::{Alloc, AllocId, DynamicVolume, JobKey, Name, NodeId, NodeStatus, VolumeClaim};
use serde::{Deserialize, Serialize};

use super::{ApplyError, Change};
use crate::txn::Txn;

/// Every write about volumes.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum VolumeCommand {
    /// Stores a dynamic volume that its node has made or found.
    Upsert(Box<DynamicVolume>),
    /// Forgets a dynamic volume that nobody uses.
    Delete {
        /// Its namespace.
        namespace: Name,
        /// Its id.
        id: Name,
    },
    /// Lets go of a volume that a group holds, by the claim's id.
    Release(Name),
}

impl Txn<'_> {
    pub(super) fn change_volumes(&mut self, command: &VolumeCommand) -> Result<(), ApplyError> {
        match command {
            VolumeCommand::Upsert(volume) => self.upsert_volume(volume),
            VolumeCommand::Delete { namespace, id } => self.delete_volume(namespace, id),
            VolumeCommand::Release(claim) => self.delete_claim(claim),
        }
    }

    /// Stores a volume, or its changes. It is ready once its node says that it has it, which may have been before.
    fn upsert_volume(&mut self, volume: &DynamicVolume) -> Result<(), ApplyError> {
        if self.state.namespace(&volume.namespace).is_none() {
            return Err(ApplyError::NamespaceNotFound(Name::from(volume.namespace.as_str())));
        }
        let node = self.state.node(volume.node()).ok_or(ApplyError::NodeNotFound(volume.node()))?;
        let node = model::Node::clone(node);
        if self.state.volumes_on(node.id).any(|other| other.name == volume.name && other.id != volume.id) {
            let name = Name::from(volume.name.as_str());
            return Err(ApplyError::VolumeNameTaken { name, node: node.id });
        }
        self.state.check_volume_quota(volume)?;
        let mut volume = volume.clone();
        let (index, now) = (self.index(), self.now().0);
        let known = self.state.volume(&volume.id);
        volume.create_index = known.map_or(index, |known| known.create_index);
        volume.create_time = known.map_or(now, |known| known.create_time);
        volume.state = known.map_or(DynamicVolume::PENDING, |known| known.state.as_str()).to_owned();
        self.store_volume(volume);
        self.store_node(node);
        Ok(())
    }

    /// Forgets the volumes of a node that will not come back.
    pub(super) fn forget_volumes_of(&mut self, node: NodeId) {
        let volumes: Vec<String> = self.state.volumes_on(node).map(|volume| volume.id.clone()).collect();
        for id in volumes {
            self.forget_volume(&id);
        }
    }

    /// Forgets a volume with the claims on it.
    fn forget_volume(&mut self, id: &str) {
        let claims = self.state.volume_claims().filter(|claim| claim.volume_id == id);
        for claim in claims.map(|claim| claim.id.clone()).collect::<Vec<_>>() {
            self.state.remove_volume_claim(&claim);
        }
        self.will_remove(Change::Volume(Name::from(id)));
        self.state.remove_volume(id);
    }

    /// Forgets a volume that nobody uses.
    fn delete_volume(&mut self, namespace: &str, id: &str) -> Result<(), ApplyError> {
        let not_found = || ApplyError::VolumeNotFound(Name::from(id));
        let volume = self.state.volume(id).filter(|volume| volume.namespace == namespace);
        let volume = volume.cloned().ok_or_else(not_found)?;
        // Stopping allocations are checked before the files are deleted. Older servers ignore them here, so all must.
        let users = self.state.allocs_of_volume(&volume).filter(|alloc| !alloc.is_terminal());
        let users: Vec<AllocId> = users.map(|alloc| alloc.id).collect();
        if !users.is_empty() {
            return Err(ApplyError::VolumeInUse { volume: Name::from(id), allocs: users });
        }
        self.forget_volume(id);
        if let Some(node) = self.state.node(volume.node()).cloned() {
            self.store_node(model::Node::clone(&node));
        }
        Ok(())
    }

    /// Lets go of a volume that a group holds.
    fn delete_claim(&mut self, id: &str) -> Result<(), ApplyError> {
        if !self.state.remove_volume_claim(id) {
            return Err(ApplyError::VolumeClaimNotFound(Name::from(id)));
        }
        self.changes.push(Change::Table(super::Table::VolumeClaims));
        Ok(())
    }

    /// Makes the state of a node's volumes follow from whether it is there and has them.
    pub(crate) fn follow_volumes(&mut self, id: NodeId) {
        let node = self.state.node(id).cloned();
        let changed = self.state.volumes_on(id).filter_map(|volume| {
            let offered = node.as_ref().is_some_and(|node| {
                let same = node.host_volumes.get(volume.name.as_str());
                node.status == NodeStatus::Ready && same.is_some_and(|same| *same.id == *volume.id)
            });
            let state = match (offered, volume.state.as_str()) {
                (true, _) => DynamicVolume::READY,
                (false, DynamicVolume::PENDING) => DynamicVolume::PENDING,
                (false, _) => DynamicVolume::UNAVAILABLE,
            };
            (volume.state != state).then(|| DynamicVolume { state: state.to_owned(), ..(**volume).clone() })
        });
        for volume in changed.collect::<Vec<_>>() {
            self.store_volume(volume);
        }
    }

    /// Notes which volumes a new allocation holds for its group, where the group wants to stay with them.
    pub(super) fn claim_volumes(&mut self, key: &JobKey, alloc: &Alloc) {
        let Some(group) = alloc.task_group() else { return };
        let Some(node) = self.state.node(alloc.node).cloned() else { return };
        for (number, ask) in (0_u128..).zip(group.volumes.values()).filter(|(_, ask)| ask.sticky) {
            let Some(volume) = node.host_volumes.get(ask.source.as_str()).filter(|one| !one.id.is_empty())
            else {
                continue;
            };
            let held = self
                .state
                .volume_claims()
                .find(|claim| claim.volume_id == *volume.id && claim.is_of(key, &alloc.group));
            let index = self.index();
            let claim = VolumeClaim {
                id: held.map_or_else(
                    || AllocId::derive(&[alloc.id.0, number]).to_string(),
                    |held| held.id.clone(),
                ),
                namespace: key.namespace.to_string(),
                job_id: key.id.to_string(),
                task_group: alloc.group.to_string(),
                alloc_id: alloc.id.to_string(),
                volume_id: volume.id.to_string(),
                volume_name: ask.source.clone(),
                create_index: held.map_or(index, |held| held.create_index),
                modify_index: index,
            };
            self.state.put_volume_claim(claim);
            self.changes.push(Change::Table(super::Table::VolumeClaims));
        }
    }

    /// Lets go of everything that the groups of a forgotten job held.
    pub(super) fn drop_claims(&mut self, key: &JobKey) {
        let of_job = |claim: &&std::sync::Arc<VolumeClaim>| {
            claim.job_id == *key.id && claim.namespace == *key.namespace
        };
        let claims: Vec<_> =
            self.state.volume_claims().filter(of_job).map(|claim| claim.id.clone()).collect();
        for claim in claims {
            self.state.remove_volume_claim(&claim);
            self.changes.push(Change::Table(super::Table::VolumeClaims));
        }
    }

    fn store_volume(&mut self, mut volume: DynamicVolume) {
        volume.modify_index = self.index();
        volume.modify_time = self.now().0;
        self.changes.push(Change::Volume(Name::from(volume.id.as_str())));
        self.state.put_volume(volume);
    }
}
