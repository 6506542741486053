//! The settings of a server.

use std::path::PathBuf;

use control::HeartbeatOptions;
use gossip::SharedKeys;
use model::{AutopilotConfig, GcOptions, IntroductionRules, RootKeyLifetimes, SchedulerConfig};
use tokio::sync::watch;

use crate::WorkerSettings;

/// The settings of a server.
#[derive(Debug, Clone)]
pub struct ServerConfig {
    /// Region that it belongs to.
    pub region: String,
    /// Name of the agent.
    pub name: String,
    /// Directory of the log and its snapshots.
    pub data_dir: PathBuf,
    /// Address that other agents are told, `host:port` (UDP).
    pub rpc_address: String,
    /// Address of the HTTP API that others are told, `host:port`.
    pub http_address: String,
    /// Servers that found the cluster together.
    pub bootstrap_expect: usize,
    /// Addresses of other servers, tried until one answers.
    pub join: Vec<String>,
    /// Further addresses of servers of the region, as gossip learns of them.
    pub others: watch::Receiver<Vec<String>>,
    /// Whether it has a certificate of its region: it looks for the other servers only then.
    pub trusted: watch::Receiver<bool>,
    /// The keys of its gossip: a server with others is not taken in.
    pub gossip_keys: SharedKeys,
    /// Short timings for servers of one process.
    pub dev: bool,
    /// The heartbeat timeouts of nodes.
    pub heartbeat: HeartbeatOptions,
    /// The settings of its workers.
    pub workers: WorkerSettings,
    /// The retention periods of terminal objects.
    pub gc: GcOptions,
    /// The number of versions kept of each job while this server leads.
    pub tracked_versions: usize,
    /// The lifetimes of root keys.
    pub root_keys: RootKeyLifetimes,
    /// File of the key that root keys in saved states are sealed with.
    pub snapshot_key_file: Option<PathBuf>,
    /// Changes kept for event streams that come later; 0 for none.
    pub event_buffer: usize,
    /// The bounds of the history; a size of 0 switches it off.
    pub history: history_store::Retention,
    /// The initial autopilot configuration of a new cluster.
    pub autopilot: AutopilotConfig,
    /// The initial scheduler configuration of a new cluster.
    pub scheduler: SchedulerConfig,
    /// URL under which others find the keys that check identities; none if they are not published.
    pub oidc_issuer: Option<String>,
    /// Settings for the identities with which workloads log in to Vault and Consul.
    pub integrations: model::Integrations,
    /// Whether ACLs are enforced.
    pub acl_enabled: bool,
    /// The rules for introducing new clients.
    pub introductions: IntroductionRules,
    /// Stretches heartbeats and elections; 1 leaves them as they are.
    pub raft_multiplier: u32,
    /// Entries of the log between two snapshots; 0 means the default.
    pub snapshot_entries: u64,
    /// Entries behind a snapshot that stay in the log; 0 means the default.
    pub keep_entries: u64,
}
