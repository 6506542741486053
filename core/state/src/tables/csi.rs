//! Volumes of storage plugins, and which allocations have them.
//!
//! Which those are follows from what their groups ask for and ends with them: nothing is claimed or released by itself.
//! While a plan grows the scheduler goes on with a copy of the table, which costs nothing.

use std::collections::BTreeMap;
use std::sync::Arc;

use imbl::{OrdMap, OrdSet};
use model::document::Choice;
use model::{
    AccessMode, Alloc, AllocId, AttachmentMode, CsiPublication, CsiVolume, Job, Name, NodeId, Sealed,
    TaskGroup, VolumeRequest,
};
use serde::{Deserialize, Serialize};

use super::ranges::{Span, values_in};
use crate::{State, Table};

/// Namespace and id of a volume.
pub type CsiKey = (Name, Name);

/// An allocation's use of a volume.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CsiUse {
    /// Its node.
    pub node: NodeId,
    /// Id of its job, which is of the volume's namespace.
    pub job: Name,
    /// The mode in which it shares the volume.
    pub access_mode: Choice<AccessMode>,
    /// The form of the volume in its tasks: file system or block device.
    pub attachment_mode: Choice<AttachmentMode>,
    /// Whether it may write.
    pub writes: bool,
}

/// The data that the servers keep about a volume besides its public document.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct CsiDetails {
    /// Its secrets.
    pub secrets: Option<Sealed>,
    /// Whether its controller attaches volumes to nodes; none until a controller has been seen.
    pub attaches: Option<bool>,
    /// Whether it has grown in a way that nodes have to complete.
    pub expand_on_nodes: bool,
    /// The nodes that may have it.
    pub publications: BTreeMap<NodeId, Arc<CsiPublication>>,
}

static NO_DETAILS: CsiDetails =
    CsiDetails { secrets: None, attaches: None, expand_on_nodes: false, publications: BTreeMap::new() };

/// Volumes of storage plugins with their uses.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct CsiTable {
    volumes: OrdMap<CsiKey, Arc<CsiVolume>>,
    details: OrdMap<CsiKey, Arc<CsiDetails>>,
    uses: OrdMap<(CsiKey, AllocId), CsiUse>,
    on_nodes: OrdSet<(NodeId, CsiKey, AllocId)>,
}

/// The volume that an allocation of a job asks for.
fn asked_by(job: &Job, ask: &VolumeRequest, index: u32) -> CsiKey {
    (Name::from(job.namespace.as_str()), Name::from(&*ask.source_of(index)))
}

impl CsiTable {
    /// The volume of that id.
    #[must_use]
    pub fn volume(&self, namespace: &str, id: &str) -> Option<&Arc<CsiVolume>> {
        self.volumes.get(&(Name::from(namespace), Name::from(id)))
    }

    /// Volumes by namespace and ID.
    pub fn volumes_in(&self, span: Span<CsiKey>) -> impl DoubleEndedIterator<Item = &Arc<CsiVolume>> {
        values_in(&self.volumes, span)
    }

    /// Every volume, by namespace and id.
    pub fn volumes(&self) -> impl Iterator<Item = &Arc<CsiVolume>> {
        self.volumes.values()
    }

    /// The secrets and publications of a volume.
    #[must_use]
    pub fn details(&self, volume: &CsiVolume) -> &CsiDetails {
        self.details.get(&volume.key()).map_or(&NO_DETAILS, Arc::as_ref)
    }

    /// The details of every volume that has any.
    pub fn all_details(&self) -> impl Iterator<Item = (&CsiKey, &Arc<CsiDetails>)> {
        self.details.iter()
    }

    /// The volumes whose secrets a root key sealed.
    pub fn sealed_by(&self, root: model::RootKeyId) -> impl Iterator<Item = &CsiKey> {
        let is_sealed =
            move |details: &CsiDetails| details.secrets.as_ref().is_some_and(|one| one.key == root);
        self.details.iter().filter(move |(_, details)| is_sealed(details)).map(|(key, _)| key)
    }

    /// The allocations that have a volume and are not over for their clients, by id.
    pub fn uses_of(&self, volume: &CsiVolume) -> impl Iterator<Item = (AllocId, &CsiUse)> {
        let key = volume.key();
        let all = self.uses.range((key.clone(), AllocId(0))..=(key, AllocId(u128::MAX)));
        all.map(|((_, alloc), one)| (*alloc, one))
    }

    /// Returns the nodes on which allocations have volumes, each once.
    pub fn nodes_with_volumes(&self) -> impl Iterator<Item = NodeId> {
        let mut last = None;
        self.on_nodes.iter().map(|(node, ..)| *node).filter(move |node| last.replace(*node) != Some(*node))
    }

    /// The volumes that allocations on a node have, each once.
    pub fn volumes_on(&self, node: NodeId) -> impl Iterator<Item = &Arc<CsiVolume>> {
        let first = (node, (Name::from(""), Name::from("")), AllocId(0));
        let here = self.on_nodes.range(first..).take_while(move |(at, ..)| *at == node);
        let mut last = None;
        let each = here.map(|(_, key, _)| key).filter(move |key| last.replace(*key) != Some(*key));
        each.filter_map(|key| self.volumes.get(key))
    }

    /// Notes that an allocation has the volumes that its group asks for.
    pub fn take(&mut self, id: AllocId, node: NodeId, job: &Job, group: &TaskGroup, index: u32) {
        for ask in group.csi_volumes() {
            let key = asked_by(job, ask, index);
            let place = (key.clone(), id);
            let one = CsiUse {
                node,
                job: Name::from(job.id.as_str()),
                access_mode: ask.access_mode.clone(),
                attachment_mode: ask.attachment_mode.clone(),
                writes: !ask.read_only || self.uses.get(&place).is_some_and(|known| known.writes),
            };
            self.uses.insert(place, one);
            self.on_nodes.insert((node, key, id));
        }
    }

    fn take_all_of(&mut self, alloc: &Alloc) {
        if let Some(group) = alloc.task_group() {
            self.take(alloc.id, alloc.node, &alloc.job, group, alloc.index);
        }
    }

    fn release(&mut self, alloc: &Alloc) {
        for ask in alloc.task_group().into_iter().flat_map(TaskGroup::csi_volumes) {
            let key = asked_by(&alloc.job, ask, alloc.index);
            self.uses.remove(&(key.clone(), alloc.id));
            self.on_nodes.remove(&(alloc.node, key, alloc.id));
        }
    }
}

impl State {
    /// Volumes of storage plugins, and who has them.
    #[must_use]
    pub const fn csi(&self) -> &CsiTable {
        &self.csi
    }

    pub(crate) fn put_csi_volume(&mut self, volume: Arc<CsiVolume>) {
        self.csi.volumes.insert(volume.key(), volume);
        self.indexes.set(Table::CsiVolumes, self.index);
    }

    pub(crate) fn put_csi_details(&mut self, key: CsiKey, details: Arc<CsiDetails>) {
        if *details == NO_DETAILS {
            self.csi.details.remove(&key);
        } else {
            self.csi.details.insert(key, details);
        }
        self.indexes.set(Table::CsiVolumes, self.index);
    }

    pub(crate) fn remove_csi_volume(&mut self, volume: &CsiVolume) {
        self.csi.details.remove(&volume.key());
        self.csi.volumes.remove(&volume.key());
        self.indexes.set(Table::CsiVolumes, self.index);
    }

    /// Follows an allocation that was stored, replaced or forgotten.
    pub(crate) fn follow_csi(&mut self, old: Option<&Alloc>, new: Option<&Alloc>) {
        let holds = |alloc: &&Alloc| !alloc.client_terminal();
        old.filter(holds).into_iter().for_each(|alloc| self.csi.release(alloc));
        new.filter(holds).into_iter().for_each(|alloc| self.csi.take_all_of(alloc));
    }

    /// The table with the uses of all allocations, counted one by one.
    pub(crate) fn counted_csi(&self) -> CsiTable {
        let mut counted = CsiTable { uses: OrdMap::new(), on_nodes: OrdSet::new(), ..self.csi.clone() };
        let live = self.allocs().filter(|alloc| !alloc.client_terminal());
        live.for_each(|alloc| counted.take_all_of(alloc));
        counted
    }
}
