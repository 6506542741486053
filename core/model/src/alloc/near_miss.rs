//! Near misses: the reasons that kept an allocation off its nodes, with the node that came closest to each.
//!
//! Limits: at most [`NearMiss::MOST`] reasons are kept, those with the most nodes.

use serde::{Deserialize, Serialize};

use crate::{Name, NodeId};

/// One reason, how many nodes it holds for, and the node that came closest.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NearMiss {
    /// The reason in words, as metrics count it: a constraint, a missing thing, or a dimension.
    pub reason: Name,
    /// Whether nodes were without room; otherwise a filter removed them.
    pub exhausted: bool,
    /// Nodes that it holds for.
    pub nodes: u32,
    /// Nodes among them that would take the allocation if it were not for this reason alone.
    pub only: u32,
    /// The node that came closest.
    pub node: NodeId,
    /// Its name.
    pub node_name: Name,
    /// Its shortfall.
    pub lack: Lack,
    /// The node's own explanation, such as why it did not detect a driver.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub detail: Option<Name>,
}

impl NearMiss {
    /// Reasons that are kept of one failure.
    pub const MOST: usize = 16;
}

/// The way in which a node falls short.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Lack {
    /// There is too little of something.
    Short {
        /// The missing amount.
        by: u64,
        /// The requested amount.
        asked: u64,
        /// The unit of both amounts: `MHz`, `MiB`, `cores`, `allocations`.
        unit: Name,
    },
    /// The node says something else than the job wants.
    Has(Name),
    /// The node says nothing of what the job asks about.
    Unset,
    /// An allocation of this job holds it.
    HeldBy(Name),
    /// Something is not there: a driver, a volume, a device.
    Without(Name),
    /// The reason says it all.
    Plain,
}

/// One task's request in the dimensions that nodes were short of.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ExhaustedAsk {
    /// CPU in MHz; 0 where no node was short of it.
    pub cpu_mhz: u64,
    /// Memory in MB; 0 where no node was short of it.
    pub memory_mb: u64,
}
