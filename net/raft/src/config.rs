//! The settings of consensus.
//!
//! Limits: timings are per cluster, not per server: all servers of a group have to agree on them.

use std::time::Duration;

use crate::{ENTRY_BYTES, NodeInfo};

/// Everything that [`Consensus::start`](crate::Consensus::start) needs to know.
#[derive(Clone, Debug)]
pub struct Config {
    /// The region; a data directory of another region is refused.
    pub region: String,
    /// The cluster's name; a data directory of another cluster is refused.
    pub cluster: String,
    /// Name and addresses of this server.
    pub info: NodeInfo,
    /// Heartbeats and elections.
    pub timing: Timing,
    /// The size of a log file, in bytes; it is reserved when the file is made.
    pub segment_bytes: u64,
    /// The size of the in-memory cache of recent entries for replication, in bytes.
    pub cache_bytes: usize,
    /// The longest command that one entry holds, in bytes; longer ones travel in parts of that length.
    pub entry_bytes: usize,
    /// The maximum bytes of entries in one replication request; a larger entry is still sent, alone.
    pub replication_bytes: usize,
    /// A snapshot is made after this many entries.
    pub snapshot_entries: u64,
    /// A snapshot is made after this many bytes of log as well; earlier while the state is small.
    pub snapshot_bytes: u64,
    /// So many entries behind the snapshot stay in the log, for followers that are a little late.
    pub keep_entries: u64,
    /// The maximum size of the chunks in which a snapshot is sent to another server, in bytes.
    pub chunk_bytes: usize,
    /// The maximum bytes of proposals that await their commit; further ones are refused as overloaded.
    pub in_flight_bytes: usize,
    /// **Unsafe; only the simulation turns it on, to prove that it would see the damage.** A restarted leader goes
    /// on in its old term without an election.
    pub plant_leader_restore: bool,
}

impl Config {
    /// Returns the settings for servers on their own hosts.
    #[must_use]
    pub fn production(region: &str, cluster: &str, info: NodeInfo) -> Self {
        Self {
            region: region.to_owned(),
            cluster: cluster.to_owned(),
            info,
            timing: Timing::production(),
            segment_bytes: 16 << 20,
            cache_bytes: 16 << 20,
            entry_bytes: ENTRY_BYTES,
            replication_bytes: 1 << 20,
            snapshot_entries: 50_000,
            snapshot_bytes: 128 << 20,
            keep_entries: 5_000,
            chunk_bytes: 512 << 10,
            in_flight_bytes: 64 << 20,
            plant_leader_restore: false,
        }
    }

    /// Returns the settings for a cluster in one process: shorter timings, smaller files.
    #[must_use]
    pub fn dev(region: &str, cluster: &str, info: NodeInfo) -> Self {
        Self {
            timing: Timing::dev(),
            segment_bytes: 4 << 20,
            cache_bytes: 4 << 20,
            ..Self::production(region, cluster, info)
        }
    }
}

/// The intervals and timeouts of the group.
#[derive(Clone, Copy, Debug)]
pub struct Timing {
    /// A leader is heard of at least this often.
    pub heartbeat: Duration,
    /// The shortest random wait of an election.
    pub election_min: Duration,
    /// The longest random wait of an election, and the leader's lease.
    pub election_max: Duration,
    /// The timeout for one request to another server; the time to transfer its entries is added.
    pub request: Duration,
    /// The timeout for one chunk of a snapshot, and for installing the whole snapshot.
    pub snapshot: Duration,
    /// The time a proposal waits for its commit before its outcome is reported as unknown; a large one waits longer.
    pub propose: Duration,
}

impl Timing {
    /// Returns timings for a network between hosts: a lost leader is replaced in about a second.
    #[must_use]
    pub fn production() -> Self {
        Self {
            heartbeat: Duration::from_millis(100),
            election_min: Duration::from_millis(300),
            election_max: Duration::from_millis(600),
            request: Duration::from_secs(1),
            snapshot: Duration::from_secs(30),
            propose: Duration::from_secs(10),
        }
    }

    /// Returns timings for servers of one process.
    #[must_use]
    pub fn dev() -> Self {
        Self {
            heartbeat: Duration::from_millis(30),
            election_min: Duration::from_millis(100),
            election_max: Duration::from_millis(200),
            ..Self::production()
        }
    }

    /// Returns timings for a network that is so many times slower.
    #[must_use]
    pub fn stretched(self, factor: u32) -> Self {
        let factor = factor.max(1);
        Self {
            heartbeat: self.heartbeat * factor,
            election_min: self.election_min * factor,
            election_max: self.election_max * factor,
            request: self.request * factor,
            ..self
        }
    }
}
