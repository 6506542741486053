//! CSI plugins as their nodes announce them.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::{AllocId, Name, Timestamp};

/// The node service or the controller service of a storage plugin on one node.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct CsiNodePlugin {
    /// Whether it works now.
    pub healthy: bool,
    /// Its provider: the name that the plugin reports for itself.
    pub provider: Name,
    /// Its version.
    pub version: Name,
    /// Volumes that it mounts on the node at most; 0 means any number.
    pub max_volumes: u32,
    /// The node's location, as the plugin reports it.
    pub topology: BTreeMap<Name, Name>,
    /// The task that runs it; none on a simulated node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub instance: Option<CsiInstance>,
}

/// A running plugin task.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct CsiInstance {
    /// Its allocation.
    pub alloc: AllocId,
    /// The reason that it is unhealthy; empty while it is healthy.
    pub problem: String,
    /// The time at which its health last changed.
    pub updated_at: Timestamp,
    /// The plugin's own name for the node.
    pub node_id: String,
    /// Capabilities of its controller service, as the numbers of [`ControllerCapability`].
    pub controller_capabilities: BTreeSet<i32>,
    /// Capabilities of its node service, as the numbers of [`NodeCapability`].
    pub node_capabilities: BTreeSet<i32>,
    /// Whether the plugin has a controller service, in this task or another.
    pub has_controller: bool,
    /// Whether it can expand only volumes that are not published.
    pub expands_offline: bool,
}

/// An optional part of a controller service, numbered as in the CSI specification.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ControllerCapability {
    /// Creates and deletes volumes.
    CreateDelete = 1,
    /// Attaches volumes to nodes.
    AttachDetach = 2,
    /// Lists volumes.
    ListVolumes = 3,
    /// Reports free space.
    GetCapacity = 4,
    /// Creates and deletes snapshots.
    CreateDeleteSnapshot = 5,
    /// Lists snapshots.
    ListSnapshots = 6,
    /// Copies volumes.
    Clone = 7,
    /// Attaches volumes read-only.
    ReadOnlyAttach = 8,
    /// Expands volumes.
    Expand = 9,
    /// Lists volumes with their nodes.
    ListVolumesAttachedNodes = 10,
    /// Reports the condition of volumes.
    Condition = 11,
    /// Describes a single volume.
    Get = 12,
}

/// An optional part of a node service, numbered as in the CSI specification.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NodeCapability {
    /// Stages a volume once per node before it is published.
    Stage = 1,
    /// Reports the usage of volumes.
    Stats = 2,
    /// Expands file systems.
    Expand = 3,
    /// Reports the condition of volumes.
    Condition = 4,
}

impl CsiNodePlugin {
    /// Whether its controller service has a capability.
    #[must_use]
    pub fn controller_can(&self, capability: ControllerCapability) -> bool {
        self.instance.as_ref().is_some_and(|one| one.controller_capabilities.contains(&(capability as i32)))
    }

    /// Whether its node service has a capability.
    #[must_use]
    pub fn node_can(&self, capability: NodeCapability) -> bool {
        self.instance.as_ref().is_some_and(|one| one.node_capabilities.contains(&(capability as i32)))
    }
}
