//! Views of the autopilot and of the servers' health.

use super::{RaftServer, view};

view! {
    /// The settings with which the servers maintain their group.
    AutopilotConfigView {
        /// Whether dead servers are taken out.
        cleanup_dead_servers: bool,
        /// A server that was not heard of for longer is unhealthy, as Go writes durations.
        last_contact_threshold: String,
        /// A server whose log is further behind is unhealthy, in entries.
        max_trailing_logs: u64,
        /// So many voters are left at least.
        min_quorum: u64,
        /// The time for which a new server must be healthy before it votes.
        server_stabilization_time: String,
        /// Without effect.
        enable_redundancy_zones: bool,
        /// Without effect.
        disable_upgrade_migration: bool,
        /// Without effect.
        enable_custom_upgrades: bool,
        /// Index that first stored it.
        create_index: u64,
        /// Index that last changed it.
        modify_index: u64,
    }

    /// The health of the servers.
    AutopilotHealth {
        /// The number of voters that may fail.
        failure_tolerance: u64,
        /// Whether all are healthy.
        healthy: bool,
        /// Id of the leader.
        leader: String,
        /// The servers.
        servers: Vec<ServerHealthView>,
        /// Ids of those that vote.
        voters: Vec<String>,
    }

    /// The health of one server.
    ServerHealthView {
        /// Id.
        #[serde(rename = "ID")]
        id: String,
        /// Name.
        name: String,
        /// Address.
        address: String,
        /// `alive` or `failed`.
        serf_status: String,
        /// Version.
        version: String,
        /// Whether it leads.
        leader: bool,
        /// The time since the last contact with it, in Go's duration format.
        last_contact: String,
        /// Term of its last entry.
        last_term: u64,
        /// Index of its last entry.
        last_index: u64,
        /// Whether it is healthy.
        healthy: bool,
        /// Whether it votes.
        voter: bool,
        /// The time at which its health last changed.
        stable_since: String,
    }

    /// The result of a leadership transfer.
    LeadershipTransfer {
        /// The previous leader.
        from: RaftServer,
        /// The new leader.
        to: RaftServer,
        /// Whether it led before.
        noop: bool,
        /// Always null: a failure is answered with an error status.
        err: Option<String>,
    }
}
