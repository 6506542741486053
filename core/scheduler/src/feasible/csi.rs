//! Volumes of storage plugins: whether a node can mount those of an allocation, and whether their other users let it.
//!
//! An allocation waits on its node for those of its own job that are on their way out, so only the others count. Reasons do not
//! name the node, so that all nodes that lack the same are counted together.
//!
//! Limits: the first user of a single-node volume chooses the node, whether or not the others fit there.

use std::sync::Arc;

use model::{AllocId, CsiVolume, Job, Node, NodeId, Sharing, TaskGroup, VolumeRequest, Writers};
use state::tables::CsiTable;

/// The reason given when others already write to a volume.
const WRITTEN: &str = "has exhausted its available writer claims";

/// The volumes of storage plugins that one allocation is to have.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Mounts(Vec<Mount>);

/// One of them.
#[derive(Debug, Clone, PartialEq)]
struct Mount {
    source: String,
    /// None while it is not registered.
    volume: Option<Arc<CsiVolume>>,
    /// The reason why no node may mount it.
    refused: Option<String>,
    /// The only node that may mount it, since another allocation has it there.
    only_on: Option<NodeId>,
    read_only: bool,
    /// Whether it is for one node, or wanted by its only writer.
    is_exclusive: bool,
}

impl Mounts {
    /// The volumes of a group's allocation of that number; none for most groups. `stays` tells which of the job's own users count.
    pub(crate) fn of(
        table: &CsiTable,
        job: &Job,
        group: &TaskGroup,
        index: u32,
        stays: &dyn Fn(AllocId) -> bool,
    ) -> Self {
        Self(group.csi_volumes().map(|ask| Mount::of(table, job, ask, index, stays)).collect())
    }

    /// Whether there is none.
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether one placement of a plan can restrict the next.
    pub(crate) fn is_exclusive(&self) -> bool {
        self.0.iter().any(|mount| mount.is_exclusive)
    }

    /// Whether one of them can be had on a single node only, because another allocation has it there.
    pub(crate) fn is_bound_to_node(&self) -> bool {
        self.0.iter().any(|mount| mount.only_on.is_some())
    }

    /// Returns the reason why a node cannot give them to the allocation; none when it can. `table` holds the current claims.
    pub(crate) fn reason(&self, table: &CsiTable, node: &Node) -> Option<String> {
        self.0.iter().find_map(|mount| mount.reason(self, table, node))
    }

    /// Counts the volumes of a plugin that a node would mount in addition to those that it has.
    fn new_on(&self, table: &CsiTable, node: &Node, plugin: &str) -> usize {
        let wanted = self.0.iter().filter_map(|mount| mount.volume.as_ref());
        let is_there =
            |volume: &Arc<CsiVolume>| table.volumes_on(node.id).any(|one| Arc::ptr_eq(one, volume));
        wanted.filter(|volume| volume.plugin_id == plugin && !is_there(volume)).count()
    }
}

impl Mount {
    fn of(
        table: &CsiTable,
        job: &Job,
        ask: &VolumeRequest,
        index: u32,
        stays: &dyn Fn(AllocId) -> bool,
    ) -> Self {
        let source = ask.source_of(index).into_owned();
        let volume = table.volume(&job.namespace, &source).cloned();
        let read_only = ask.read_only;
        let mut mount = Self { source, volume, refused: None, only_on: None, read_only, is_exclusive: false };
        if let Some(volume) = mount.volume.clone() {
            mount.heed_others(table, job, ask, &volume, stays);
        }
        mount
    }

    /// Follows from what the volume may be used for, and what others use it for.
    fn heed_others(
        &mut self,
        table: &CsiTable,
        job: &Job,
        ask: &VolumeRequest,
        volume: &CsiVolume,
        stays: &dyn Fn(AllocId) -> bool,
    ) {
        let mut ways = volume.capabilities.iter();
        let known =
            ways.any(|way| way.access_mode == ask.access_mode && way.attachment_mode == ask.attachment_mode);
        let sharing = Sharing::of(&ask.access_mode).filter(|_| known);
        let Some(sharing) = sharing.filter(|sharing| ask.read_only || sharing.writers != Writers::None)
        else {
            self.refused = Some(self.refusal("is unschedulable or is read-only"));
            return;
        };
        let writes_alone = !ask.read_only && sharing.writers == Writers::One;
        self.is_exclusive = sharing.one_node || writes_alone;
        for (_, other) in table.uses_of(volume).filter(|(id, other)| *other.job != *job.id || stays(*id)) {
            let same_way =
                other.access_mode == ask.access_mode && other.attachment_mode == ask.attachment_mode;
            let both_write = other.writes && writes_alone;
            if !same_way || both_write {
                self.refused = Some(self.refusal(WRITTEN));
            }
            if sharing.one_node {
                self.only_on = Some(other.node);
            }
        }
    }

    fn reason(&self, all: &Mounts, table: &CsiTable, node: &Node) -> Option<String> {
        let Some(volume) = &self.volume else {
            return Some(format!("missing CSI volume(s) {}", self.source));
        };
        let id = volume.plugin_id.as_str();
        let Some(plugin) = node.csi_plugins.get(id) else {
            return Some(format!("CSI plugin {id} is missing from client"));
        };
        if !plugin.healthy {
            return Some(format!("CSI plugin {id} is unhealthy on client"));
        }
        if plugin.max_volumes > 0 {
            let new = all.new_on(table, node, id);
            let there = table.volumes_on(node.id).filter(|one| one.plugin_id == id).count();
            if new > 0 && there + new > plugin.max_volumes as usize {
                return Some(format!("CSI plugin {id} has the maximum number of volumes on client"));
            }
        }
        if !volume.is_reached_from(&plugin.topology) {
            return Some("did not meet topology requirement".to_owned());
        }
        let elsewhere = self.only_on.is_some_and(|only| only != node.id);
        self.refused.clone().or_else(|| elsewhere.then(|| self.refusal(WRITTEN)))
    }

    /// Builds the refusal message: `to_writers` for a writer, and one fixed text for all readers.
    fn refusal(&self, to_writers: &str) -> String {
        let to_readers = "is unschedulable or has exhausted its available reader claims";
        format!("CSI volume {} {}", self.source, if self.read_only { to_readers } else { to_writers })
    }
}
