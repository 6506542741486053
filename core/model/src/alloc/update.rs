//! Updates: a client's report about one allocation.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{AllocRestart, NetworkStatus};
use crate::{AllocId, ClientStatus, Name, ServiceInstance, TaskStates, Timestamp};

/// A client's report on one allocation. It replaces the last report.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AllocUpdate {
    /// The allocation.
    pub id: AllocId,
    /// Its status.
    pub status: ClientStatus,
    /// One sentence about it.
    pub description: Name,
    /// Its tasks, which the record of the allocation shares.
    pub tasks: Arc<TaskStates>,
    /// Whether it is healthy, once that is decided, and since when.
    pub healthy: Option<(bool, Timestamp)>,
    /// Its network, once it has one.
    pub network: Option<NetworkStatus>,
    /// The services that it offers now, at most [`crate::MAX_SERVICES`].
    #[serde(default)]
    pub services: Vec<ServiceInstance>,
    /// Its last turn in a rolling restart.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restart: Option<AllocRestart>,
}
