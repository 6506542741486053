//! Agents and the servers they know.

use std::collections::BTreeMap;

use super::view;

view! {
    /// The servers that an agent knows.
    Members {
        /// Name of the asked agent.
        server_name: String,
        /// Its region.
        server_region: String,
        /// Its datacenter.
        #[serde(rename = "ServerDC")]
        server_dc: String,
        /// The servers.
        members: Vec<Member>,
    }

    /// A server.
    Member {
        /// Name.
        name: String,
        /// Address.
        addr: String,
        /// Port of its gossip.
        port: u16,
        /// `alive`, `failed` or `left`.
        status: String,
        /// Version of its gossip.
        protocol_cur: u64,
        /// The tags that it announces.
        tags: BTreeMap<String, String>,
    }

    /// Keys that gossip is sealed with.
    GossipKeys {
        /// The number of servers on which each key is installed.
        keys: BTreeMap<String, u64>,
        /// Servers that were asked.
        num_nodes: u64,
    }

    /// The result of an attempt to join clusters.
    JoinAnswer {
        /// The number of addresses that led to a cluster.
        #[serde(rename = "num_joined")]
        joined: u64,
        /// The error, if none did.
        #[serde(rename = "error")]
        error: String,
    }

    /// The Raft membership of a region.
    RaftConfiguration {
        /// The servers.
        servers: Vec<RaftServer>,
        /// Index of the configuration.
        index: u64,
    }

    /// A server of the Raft group.
    RaftServer {
        /// Id.
        #[serde(rename = "ID")]
        id: String,
        /// Name.
        node: String,
        /// Address.
        address: String,
        /// Whether it leads.
        leader: bool,
        /// Whether it votes.
        voter: bool,
        /// Version.
        raft_protocol: String,
    }
}
