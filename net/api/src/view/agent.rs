//! Agents and the servers they know.

use std::collections::BTreeMap;

use serde::{Serialize as _, Serializer};

use super::view;

view! {
    /// The servers that an agent knows.
    Members {
        /// The servers.
        members: Vec<Member>,
        /// Its datacenter.
        #[serde(rename = "ServerDC")]
        server_dc: String,
        /// Name of the asked agent.
        server_name: String,
        /// Its region.
        server_region: String,
    }

    /// A server.
    Member {
        /// Address.
        addr: String,
        /// Version of the messages that its gossip carries.
        delegate_cur: u64,
        /// The newest such version that it understands.
        delegate_max: u64,
        /// The oldest such version that it understands.
        delegate_min: u64,
        /// Name.
        name: String,
        /// Port of its gossip.
        port: u16,
        /// Version of its gossip.
        protocol_cur: u64,
        /// The newest version of gossip that it understands.
        protocol_max: u64,
        /// The oldest version of gossip that it understands.
        protocol_min: u64,
        /// `alive`, `failed` or `left`.
        status: String,
        /// The tags that it announces.
        #[serde(serialize_with = "null_if_empty")]
        #[schemars(with = "Option<BTreeMap<String, String>>")]
        tags: BTreeMap<String, String>,
    }

    /// Keys that gossip is sealed with.
    GossipKeys {
        /// The number of servers on which each key is installed.
        keys: BTreeMap<String, u64>,
        /// Remarks of servers, by their names.
        messages: BTreeMap<String, String>,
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
        /// A problem that did not prevent joining.
        #[serde(rename = "warning")]
        warning: String,
    }

    /// The result of stopping what a node runs for another cluster.
    ForeignStopped {
        /// The number of allocations that were stopped.
        stopped: u64,
    }

    /// The Raft membership of a region.
    RaftConfiguration {
        /// Index of the configuration.
        index: u64,
        /// The servers.
        servers: Vec<RaftServer>,
    }

    /// A server of the Raft group.
    RaftServer {
        /// Address.
        address: String,
        /// Id.
        #[serde(rename = "ID")]
        id: String,
        /// Whether it leads.
        leader: bool,
        /// Name.
        node: String,
        /// Version.
        raft_protocol: String,
        /// Whether it votes.
        voter: bool,
    }
}

fn null_if_empty<S: Serializer>(tags: &BTreeMap<String, String>, serializer: S) -> Result<S::Ok, S::Error> {
    (!tags.is_empty()).then_some(tags).serialize(serializer)
}
