//! Dynamic volumes and the claims on them, each by id.
//!
//! Limits: there are few of them, so that questions about a node or a job walk all.

use std::sync::Arc;

use model::{Alloc, DynamicVolume, Name, Node, NodeId, VolumeClaim, VolumeTerms, VolumeType};

use crate::{State, Table};

impl State {
    /// The dynamic volume of that id.
    #[must_use]
    pub fn volume(&self, id: &str) -> Option<&Arc<DynamicVolume>> {
        self.volumes.get(id)
    }

    /// Every dynamic volume, by id.
    pub fn volumes(&self) -> impl Iterator<Item = &Arc<DynamicVolume>> {
        self.volumes.values()
    }

    /// The path of a volume as its node offers it: a plugin's volume may have moved since it was stored.
    #[must_use]
    pub fn volume_path<'a>(&'a self, volume: &'a DynamicVolume) -> &'a str {
        let offered = self.node(volume.node()).and_then(|node| node.host_volumes.get(volume.name.as_str()));
        offered
            .filter(|offered| *offered.id == *volume.id && !volume.plugin_id.is_empty())
            .map_or(volume.host_path.as_str(), |offered| &*offered.path)
    }

    /// Every claim on a volume, by id.
    pub fn volume_claims(&self) -> impl Iterator<Item = &Arc<VolumeClaim>> {
        self.volume_claims.values()
    }

    /// The allocations that use a volume, by id, including those that are still stopping.
    pub fn allocs_of_volume<'a>(
        &'a self,
        volume: &'a DynamicVolume,
    ) -> impl Iterator<Item = &'a Arc<Alloc>> + 'a {
        let uses = |alloc: &&Arc<Alloc>| {
            let group = alloc.task_group();
            let mut asked = group.into_iter().flat_map(|group| group.volumes.values());
            alloc.job.namespace == volume.namespace
                && asked.any(|ask| {
                    ask.volume_type == VolumeType::Host && ask.source_of(alloc.index) == volume.name
                })
        };
        self.allocs_on_node(volume.node()).filter(|alloc| !self.is_released(alloc)).filter(uses)
    }

    /// Returns the pool of a volume's node, which may have changed since the volume was stored.
    #[must_use]
    pub fn volume_pool<'a>(&'a self, volume: &'a DynamicVolume) -> &'a str {
        self.node(volume.node()).map_or(volume.node_pool.as_str(), |node| &*node.pool)
    }

    pub(crate) fn put_volume(&mut self, volume: DynamicVolume) {
        self.volumes.insert(Name::from(volume.id.as_str()), Arc::new(volume));
        self.indexes.set(Table::Volumes, self.index);
    }

    pub(crate) fn remove_volume(&mut self, id: &str) {
        self.volumes.remove(id);
        self.indexes.set(Table::Volumes, self.index);
    }

    pub(crate) fn put_volume_claim(&mut self, claim: VolumeClaim) {
        self.volume_claims.insert(Name::from(claim.id.as_str()), Arc::new(claim));
        self.indexes.set(Table::VolumeClaims, self.index);
    }

    pub(crate) fn remove_volume_claim(&mut self, id: &str) -> bool {
        let removed = self.volume_claims.remove(id).is_some();
        if removed {
            self.indexes.set(Table::VolumeClaims, self.index);
        }
        removed
    }

    /// Says of the volumes that a node offers who may use them: what the servers do not know nobody may.
    pub(crate) fn set_terms(&self, node: &mut Node) {
        for volume in node.host_volumes.values_mut().filter(|volume| !volume.id.is_empty()) {
            volume.terms = self.volume(&volume.id).map(|known| Box::new(terms(known)));
        }
    }

    /// Volumes that are on a node, by id.
    pub(crate) fn volumes_on(&self, node: NodeId) -> impl Iterator<Item = &Arc<DynamicVolume>> {
        self.volumes().filter(move |volume| volume.node() == node)
    }
}

fn terms(volume: &DynamicVolume) -> VolumeTerms {
    let mode = |one: &model::VolumeCapability| {
        (Name::from(one.access_mode.as_str()), Name::from(one.attachment_mode.as_str()))
    };
    VolumeTerms {
        namespace: Name::from(volume.namespace.as_str()),
        modes: volume.capabilities.iter().map(mode).collect(),
    }
}
