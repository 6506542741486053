//! The roster of a gang: where its members run, as their tasks are told.

use serde::{Deserialize, Serialize};

use crate::Name;

/// The addresses of the members of a gang.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Roster {
    /// The members that are placed, by rank. Only the first if the gang has more than [`Roster::MAX_PEERS`].
    pub peers: Vec<Peer>,
}

impl Roster {
    /// The size of the largest gang whose members are all listed. Each member gets the list, so the cost is quadratic.
    pub const MAX_PEERS: u32 = 512;
}

/// One member of a gang.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Peer {
    /// The address of its node.
    pub ip: Name,
    /// The ports of its group.
    pub ports: Vec<PeerPort>,
}

/// A port at which a member is reached.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct PeerPort {
    /// Its label in the job.
    pub label: Name,
    /// The address on the host.
    pub ip: Name,
    /// The port on the host.
    pub port: u16,
}
