//! Volumes of storage plugins: their registration, secrets and publications.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{AllocId, CsiPublication, CsiVolume, Name, NodeId, PublicationPhase, Sealed};
use serde::{Deserialize, Serialize};

use super::{ApplyError, Change, Table};
use crate::State;
use crate::tables::{CsiDetails, CsiKey};
use crate::txn::Txn;

/// Every write about volumes of storage plugins.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum CsiCommand {
    /// Makes volumes known that their plugins have: all of them or none.
    Register(Vec<CsiVolume>),
    /// Forgets a volume that no allocation has; its plugin keeps it.
    Deregister {
        /// Its namespace.
        namespace: Name,
        /// Its id.
        id: Name,
    },
    /// Registers or changes volumes: all of them or none.
    Upsert(Vec<CsiUpsert>),
    /// Forgets a volume whose storage was deleted, even if an allocation has been placed for it since.
    Deleted(CsiKey),
    /// Writes or removes the record that a node may have a volume.
    SetPublication {
        /// The volume.
        volume: CsiKey,
        /// The node.
        node: NodeId,
        /// The record.
        publication: Option<Arc<CsiPublication>>,
    },
    /// Replaces the secrets of a volume with the same ones under another root key.
    Reseal {
        /// The volume.
        volume: CsiKey,
        /// The secrets that were unsealed; secrets that have changed since are kept.
        before: Box<Sealed>,
        /// The replacement.
        after: Box<Sealed>,
    },
}

/// A new or changed volume; see [`CsiDetails`] for the fields beside it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CsiUpsert {
    /// The volume, without its secrets.
    pub volume: CsiVolume,
    /// Its secrets.
    pub secrets: Option<Sealed>,
    /// Whether its controller attaches volumes, if one runs.
    pub attaches: Option<bool>,
    /// Whether it has just grown in a way that nodes have to complete.
    pub expand_on_nodes: bool,
}

impl State {
    /// Checks that no live allocation asks for a volume.
    ///
    /// # Errors
    /// The allocations that do.
    pub fn require_unused(&self, volume: &CsiVolume) -> Result<(), ApplyError> {
        let allocs: Vec<AllocId> = self.csi().uses_of(volume).map(|(alloc, _)| alloc).collect();
        if allocs.is_empty() {
            Ok(())
        } else {
            Err(ApplyError::VolumeInUse { volume: volume.key().1, allocs })
        }
    }

    /// Checks that no node may have a volume.
    ///
    /// # Errors
    /// The first node that may.
    pub fn require_unpublished(&self, volume: &CsiVolume) -> Result<(), ApplyError> {
        let node = self.csi().details(volume).publications.keys().next();
        node.map_or(Ok(()), |node| Err(ApplyError::VolumePublished { volume: volume.key().1, node: *node }))
    }
}

impl Txn<'_> {
    pub(super) fn change_csi(&mut self, command: &CsiCommand) -> Result<(), ApplyError> {
        match command {
            CsiCommand::Register(volumes) => self.register_csi_volumes(volumes),
            CsiCommand::Deregister { namespace, id } => self.deregister_csi_volume(namespace, id),
            CsiCommand::Upsert(volumes) => self.upsert_csi_volumes(volumes),
            CsiCommand::Deleted((namespace, id)) => {
                self.forget_csi_volume(&*self.known_csi_volume(namespace, id)?)
            }
            CsiCommand::SetPublication { volume, node, publication } => {
                self.set_publication(volume, *node, publication.as_ref())
            }
            CsiCommand::Reseal { volume: (namespace, id), before, after } => {
                self.change_csi_details(&*self.known_csi_volume(namespace, id)?, |details| {
                    if details.secrets.as_ref() == Some(before) {
                        details.secrets = Some(Sealed::clone(after));
                    }
                });
                Ok(())
            }
        }
    }

    fn register_csi_volumes(&mut self, volumes: &[CsiVolume]) -> Result<(), ApplyError> {
        let mut new = BTreeSet::new();
        for volume in volumes {
            let (namespace, id) = (volume.namespace.as_str(), volume.id.as_str());
            if self.state.namespace(namespace).is_none() {
                return Err(ApplyError::NamespaceNotFound(Name::from(namespace)));
            }
            if self.state.csi().volume(namespace, id).is_some() || !new.insert((namespace, id)) {
                return Err(ApplyError::CsiVolumeExists(Name::from(id)));
            }
        }
        volumes.iter().for_each(|volume| self.store_csi_volume(volume));
        Ok(())
    }

    fn upsert_csi_volumes(&mut self, volumes: &[CsiUpsert]) -> Result<(), ApplyError> {
        let mut namespaces = volumes.iter().map(|one| one.volume.namespace.as_str());
        if let Some(unknown) = namespaces.find(|name| self.state.namespace(name).is_none()) {
            return Err(ApplyError::NamespaceNotFound(Name::from(unknown)));
        }
        for one in volumes {
            self.store_csi_volume(&one.volume);
            self.change_csi_details(&one.volume, |details| {
                details.secrets.clone_from(&one.secrets);
                details.attaches = one.attaches.or(details.attaches);
                details.expand_on_nodes |= one.expand_on_nodes;
            });
        }
        Ok(())
    }

    fn store_csi_volume(&mut self, volume: &CsiVolume) {
        let (modify_index, modify_time) = (self.index(), self.now().0);
        let known = self.state.csi().volume(&volume.namespace, &volume.id);
        let (create_index, create_time) =
            known.map_or((modify_index, modify_time), |known| (known.create_index, known.create_time));
        self.note_csi_volume(&volume.namespace, &volume.id);
        let stored = CsiVolume { create_index, modify_index, create_time, modify_time, ..volume.clone() };
        self.state.put_csi_volume(Arc::new(stored));
    }

    fn set_publication(
        &mut self,
        (namespace, id): &CsiKey,
        node: NodeId,
        new: Option<&Arc<CsiPublication>>,
    ) -> Result<(), ApplyError> {
        let volume = self.known_csi_volume(namespace, id)?;
        let is_published = |one: &&Arc<CsiPublication>| one.phase == PublicationPhase::Published;
        let old = self.state.csi().details(&volume).publications.get(&node).filter(is_published);
        // An allocation that was placed after the leader looked may already have been told to mount the volume.
        if let Some(old) = old.filter(|_| new.filter(is_published).is_none()) {
            let allocs: Vec<AllocId> = self.state.csi_queue(&volume).holders(node, old).collect();
            if !allocs.is_empty() {
                return Err(ApplyError::VolumeInUse { volume: Name::clone(id), allocs });
            }
        }
        self.change_csi_details(&volume, |details| match new {
            Some(new) => {
                details.attaches = new.attached.then_some(true).or(details.attaches);
                details.publications.insert(node, Arc::clone(new));
            }
            None => drop(details.publications.remove(&node)),
        });
        Ok(())
    }

    fn change_csi_details(&mut self, volume: &CsiVolume, change: impl FnOnce(&mut CsiDetails)) {
        let mut details = self.state.csi().details(volume).clone();
        change(&mut details);
        self.state.put_csi_details(volume.key(), Arc::new(details));
        self.changes.push(Change::Table(Table::CsiVolumes));
    }

    fn deregister_csi_volume(&mut self, namespace: &str, id: &str) -> Result<(), ApplyError> {
        let volume = self.known_csi_volume(namespace, id)?;
        self.state.require_unused(&volume)?;
        self.forget_csi_volume(&volume)
    }

    fn forget_csi_volume(&mut self, volume: &CsiVolume) -> Result<(), ApplyError> {
        self.state.require_unpublished(volume)?;
        self.will_remove(Change::CsiVolume(volume.key()));
        self.state.remove_csi_volume(volume);
        Ok(())
    }

    fn known_csi_volume(&self, namespace: &str, id: &str) -> Result<Arc<CsiVolume>, ApplyError> {
        self.state
            .csi()
            .volume(namespace, id)
            .cloned()
            .ok_or_else(|| ApplyError::VolumeNotFound(Name::from(id)))
    }

    fn note_csi_volume(&mut self, namespace: &str, id: &str) {
        self.changes.push(Change::CsiVolume((Name::from(namespace), Name::from(id))));
    }
}
