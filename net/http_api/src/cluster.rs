//! The interface of the routes about jobs, nodes and other nouns to the agent behind them.
//!
//! Purpose: the seam between routes and server beyond the framework's [`Backend`]: proposing commands, knowing
//! the servers, reaching a node, reading files of this agent's own client.
//! Limits: no route logic here.

use std::collections::BTreeMap;
use std::fs::File;
use std::sync::Arc;

use axum::extract::Request;
use axum::response::Response;
use control::event_ring::{LoggedEvent, Missed};
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use model::link::AllocPush;
use model::{
    AllocId, CsiError, CsiRequest, CsiResponse, DynamicVolume, EvalId, JobLimits, NodeId, Timestamp, UsageOf,
    UsageSeries,
};
use serde_json::Value;
use state::watch::WatchKey;
use state::{Applied, Command, Origin, Snapshot, State};

use crate::SearchLimits;
use crate::access::{AclSettings, Identity};
use crate::csi::VolumeLocks;
use crate::routes::{MadeVolume, SharedJobIndex};
use crate::stats::{AllocStatistics, CheckStatus, HostStatistics};
use crate::{ApiError, Backend, Diagnostics, Operations, Secrets, TaskCommand};

/// A server of this region.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServerInfo {
    /// Its name, without the region.
    pub name: String,
    /// Its id in consensus, as people see it.
    pub id: String,
    /// The same as a number.
    pub number: u64,
    /// Address for other agents, `host:port`.
    pub address: String,
    /// Address of its HTTP API, `host:port`.
    pub http_address: String,
    /// Whether it leads.
    pub leader: bool,
    /// Whether it votes.
    pub voter: bool,
    /// Whether it answers.
    pub alive: bool,
}

/// Returns the address of the leader; empty when nobody leads.
#[must_use]
pub fn leader_address(servers: &[ServerInfo]) -> &str {
    servers.iter().find(|server| server.leader).map_or("", |server| server.address.as_str())
}

/// This agent's description of itself.
#[derive(Clone, Debug, PartialEq)]
pub struct AgentInfo {
    /// Its name.
    pub name: String,
    /// Its datacenter.
    pub datacenter: String,
    /// Its configuration, as `/v1/agent/self` shows it.
    pub config: Arc<Value>,
    /// Its figures, as `/v1/agent/self` shows them.
    pub stats: Value,
    /// Its version.
    pub version: &'static str,
}

/// Every entry that is applied, in order. It ends with [`Missed`] when the reader is too slow.
pub type Events = BoxStream<'static, Result<LoggedEvent, Missed>>;

/// Everything the routes of the nouns need.
pub trait Cluster:
    Backend<Snapshot = Snapshot, Topic = WatchKey> + Operations + Secrets + Diagnostics
{
    /// Returns what operators let jobs ask for.
    fn job_limits(&self) -> JobLimits {
        JobLimits::default()
    }

    /// Returns what a search finds.
    fn search_limits(&self) -> SearchLimits {
        SearchLimits::default()
    }

    /// The feature level that every server of the region knows.
    fn feature_level(&self) -> u8 {
        state::FEATURE_LEVEL
    }

    /// Returns the time.
    fn now(&self) -> Timestamp;

    /// Returns a fresh random id.
    fn random_id(&self) -> u128;

    /// Has the region agree on a command; only on the leader. `origin` is the request behind it, if there is one.
    fn propose(
        &self,
        origin: Option<Origin>,
        command: Command,
    ) -> BoxFuture<'_, Result<Arc<Applied>, ApiError>>;

    /// Returns this server's history, unless that is switched off. Reading it blocks.
    fn history(&self) -> Option<Arc<dyn history::Source>>;

    /// Counts the records that a list has examined, including those that it skipped.
    fn count_examined(&self, records: u32) {
        telemetry::metrics::count("nomad.http.records_examined", records);
    }

    /// Returns the servers of this region.
    fn servers(&self) -> Vec<ServerInfo>;

    /// Returns the servers of all regions, with whether they are there; none on an agent that is no server.
    fn members(&self) -> Arc<[gossip::Member]>;

    /// The lasting failures of this agent.
    fn conditions(&self) -> Vec<model::AgentCondition> {
        Vec::new()
    }

    /// The lasting failures of the servers as far as this agent knows them, each with the server's name.
    fn server_conditions(&self) -> Vec<(String, model::AgentCondition)> {
        Vec::new()
    }

    /// Returns the regions that are known, sorted.
    fn regions(&self) -> Vec<String>;

    /// Returns what this agent says of itself.
    fn agent(&self) -> AgentInfo;

    /// Has the leader forget what nobody needs, whatever its age.
    fn force_gc(&self) -> BoxFuture<'_, Result<(), ApiError>>;

    /// Passes a request on to a node's client.
    fn to_node(&self, node: NodeId, request: Request) -> BoxFuture<'_, Result<Response, ApiError>>;

    /// Returns the locks of CSI volumes.
    fn volume_locks(&self) -> &VolumeLocks;

    /// Returns the index of jobs that pages are made from.
    fn job_index(&self) -> &SharedJobIndex;

    /// Returns this agent's own client, if it is one.
    fn local_client(&self) -> Option<Arc<dyn LocalClient>>;

    /// Follows the entries after an index. Also returns what is missing before the first that will come.
    fn follow_events(&self, index: u64) -> (Events, Option<Missed>);

    /// Returns the settings of ACLs.
    fn acl(&self) -> &AclSettings;

    /// Returns the logins through a browser that were begun here.
    fn logins(&self) -> &login::Pending;

    /// Checks the identity token of a task; none if it is not one of this region's that is valid in `state`.
    fn identify(&self, state: &State, token: &str) -> Option<Identity> {
        let _ = (state, token);
        None
    }

    /// Returns the index at which an operator allows another first token, written into a file of the server; 0 for none.
    fn acl_reset_index(&self) -> u64 {
        0
    }

    /// Says where that file is to be, for people; nothing when there is no place for it.
    fn acl_reset_place(&self) -> Option<String> {
        None
    }

    /// Removes that file: it allows one token.
    fn acl_reset_used(&self) {}

    /// Returns a fresh id for an evaluation.
    fn eval_id(&self) -> EvalId {
        EvalId(self.random_id())
    }
}

/// The metadata of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeMetadata {
    /// The effective values.
    pub all: BTreeMap<String, String>,
    /// The values set at run time; none removes a key of the configuration.
    pub dynamic: BTreeMap<String, Option<String>>,
    /// The values from its configuration.
    pub fixed: BTreeMap<String, String>,
}

/// A file in an allocation's directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FileInfo {
    /// Name without its directory.
    pub name: String,
    /// Whether it is a directory.
    pub is_dir: bool,
    /// Size in bytes.
    pub size: u64,
    /// Mode as `ls` writes it, such as `-rw-r--r--`.
    pub mode: String,
    /// The time of the last change.
    pub modified: Timestamp,
}

/// The client part of this agent. Calls read the disk and may block for a short time.
pub trait LocalClient: Send + Sync {
    /// Returns the node's id.
    fn node(&self) -> NodeId;

    /// Tells whether an allocation's directory is here.
    fn knows(&self, alloc: AllocId) -> bool;

    /// Tells whether a task has not ended; `None` when there is no such task.
    fn is_running(&self, alloc: AllocId, task: &str) -> Option<bool>;

    /// Lists a directory below the allocation's.
    fn list(&self, alloc: AllocId, path: &str) -> std::io::Result<Vec<FileInfo>>;

    /// Describes a file below the allocation's directory.
    fn stat(&self, alloc: AllocId, path: &str) -> std::io::Result<FileInfo>;

    /// Opens a file below the allocation's directory; never one outside.
    fn open(&self, alloc: AllocId, path: &str) -> std::io::Result<File>;

    /// Packs the data that an allocation leaves to the one that replaces it, as a tar archive, and names its directory;
    /// `None` for later.
    fn data(&self, alloc: AllocId) -> std::io::Result<Option<(File, std::path::PathBuf)>>;

    /// Returns the host's figures, as `/v1/client/stats` shows them.
    fn host_stats(&self) -> HostStatistics;

    /// Returns the figures of an allocation or of one of its tasks, as `/v1/client/allocation/:id/stats` shows them.
    fn alloc_stats(&self, alloc: AllocId, task: Option<String>) -> BoxFuture<'_, Option<AllocStatistics>>;

    /// Returns the usage that it has recorded since a time.
    fn usage(&self, of: &UsageOf, since: Timestamp) -> Vec<UsageSeries>;

    /// Returns the last results of an allocation's checks.
    fn checks(&self, alloc: AllocId) -> Vec<CheckStatus>;

    /// Runs a command in a task; the error says why it does not run.
    fn exec(
        &self,
        alloc: AllocId,
        task: String,
        command: Vec<String>,
        terminal: bool,
    ) -> BoxFuture<'_, Result<TaskCommand, ApiError>>;

    /// Removes the files of an allocation that has ended, or of all.
    fn collect_garbage(&self, alloc: Option<AllocId>) -> BoxFuture<'_, Result<(), ApiError>>;

    /// Returns the allocations that run here for another cluster, with their jobs.
    fn foreign_allocs(&self) -> BoxFuture<'_, Result<AllocPush, String>>;

    /// Stops an allocation that runs for another cluster, or all of them, and returns how many.
    fn stop_foreign(&self, alloc: Option<AllocId>) -> BoxFuture<'_, Result<usize, ApiError>>;

    /// Returns what is said of the node.
    fn metadata(&self) -> NodeMetadata;

    /// Changes what is said of the node; none takes a key away.
    fn apply_metadata(
        &self,
        changes: BTreeMap<String, Option<String>>,
    ) -> BoxFuture<'_, Result<NodeMetadata, ApiError>>;

    /// Restarts one task, or all that run; with `ended` also those that are over.
    fn restart(
        &self,
        alloc: AllocId,
        task: Option<String>,
        ended: bool,
    ) -> BoxFuture<'_, Result<(), ApiError>>;
    /// Has a plugin make a dynamic volume.
    fn create_volume(&self, volume: DynamicVolume) -> BoxFuture<'_, Result<MadeVolume, String>>;

    /// Offers a directory that is there as a dynamic volume.
    fn register_volume(&self, volume: DynamicVolume) -> BoxFuture<'_, Result<MadeVolume, String>>;

    /// Deletes a dynamic volume; one that was registered is only forgotten.
    fn delete_volume(&self, volume: DynamicVolume) -> BoxFuture<'_, Result<(), String>>;

    /// Passes a request to a CSI plugin of the node.
    fn call_csi(&self, request: CsiRequest) -> BoxFuture<'_, Result<CsiResponse, CsiError>>;

    /// Sends a signal to one task, or all.
    fn signal(
        &self,
        alloc: AllocId,
        task: Option<String>,
        signal: String,
    ) -> BoxFuture<'_, Result<(), ApiError>>;
}
