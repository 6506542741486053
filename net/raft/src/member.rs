//! Members of the group: ids of servers and what is known about each.
//!
//! Limits: a [`ServerId`] is never reused; it comes from the incarnation of a data directory, so that a wiped server
//! is a new one.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The id of a server, derived from the incarnation of its data directory.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct ServerId(pub u64);

impl fmt::Display for ServerId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

/// The name and addresses of a server.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeInfo {
    /// The name that people gave it.
    pub name: String,
    /// The address at which other servers reach it (`host:port`).
    pub address: String,
    /// The address of its HTTP API (`host:port`).
    pub http_address: String,
}

/// One server of the group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    /// Its id.
    pub id: ServerId,
    /// Its name and addresses.
    pub info: NodeInfo,
}

/// A server of the group and whether it has a vote.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupMember {
    /// The server's id, name and addresses.
    pub member: Member,
    /// Whether it has a vote.
    pub voter: bool,
}

/// A server of the group as stored in the log and in snapshots.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename = "NodeInfo")]
pub(crate) struct StoredNode {
    name: String,
    address: String,
    http_address: String,
    /// The generation of the group; left out until a group is recovered, as versions did that knew of none.
    #[serde(default, skip_serializing_if = "is_first")]
    pub(crate) generation: u64,
}

fn is_first(generation: &u64) -> bool {
    *generation == 0
}

impl StoredNode {
    pub(crate) fn new(info: NodeInfo, generation: u64) -> Self {
        let NodeInfo { name, address, http_address } = info;
        Self { name, address, http_address, generation }
    }

    pub(crate) fn info(&self) -> NodeInfo {
        NodeInfo {
            name: self.name.clone(),
            address: self.address.clone(),
            http_address: self.http_address.clone(),
        }
    }
}

impl fmt::Display for Member {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({}, {})", self.info.name, self.id, self.info.address)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_group_that_was_never_recovered_is_stored_as_before() {
        let info = NodeInfo { name: "s1".into(), address: "a:1".into(), http_address: "a:2".into() };
        let plain = msgpack::to_vec(&info).unwrap();
        assert_eq!(msgpack::to_vec(&StoredNode::new(info.clone(), 0)).unwrap(), plain);
        assert_eq!(msgpack::from_slice::<StoredNode>(&plain).unwrap().generation, 0);
        let recovered = msgpack::to_vec(&StoredNode::new(info.clone(), 3)).unwrap();
        assert_eq!(msgpack::from_slice::<StoredNode>(&recovered).unwrap().generation, 3);
        assert_eq!(msgpack::from_slice::<NodeInfo>(&recovered).unwrap(), info, "an earlier version reads it");
    }
}
