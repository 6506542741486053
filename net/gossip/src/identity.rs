//! Identity of a server in gossip, in as few bytes as reach it.
//!
//! Purpose: up to three identities travel in the head of each datagram, so they hold only what is needed to dial.
//! Limits: region and address together have [`MAX_TEXT`] bytes at most.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

/// Longest region and address together, in bytes: three of them fit into a datagram with room for news.
const MAX_TEXT: usize = 230;

/// One life of a server in a pool.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    /// Its id in consensus: a new one with each data directory.
    pub id: u64,
    /// Grows with each start, and each time that it refutes its own death.
    pub generation: u64,
    /// Its region.
    pub region: Arc<str>,
    /// The address at which other agents reach it, `host:port`.
    pub address: Arc<str>,
}

/// An error that keeps a server from taking part in gossip.
#[derive(Debug, thiserror::Error, PartialEq, Eq)]
#[error("region and address have {len} characters together, {MAX_TEXT} are possible")]
pub struct IdentityError {
    len: usize,
}

impl Identity {
    /// Makes the identity of a server that starts now; `generation` is the time of its start.
    ///
    /// # Errors
    /// Its names are too long for a datagram.
    pub fn new(id: u64, generation: u64, region: &str, address: &str) -> Result<Self, IdentityError> {
        let len = region.len() + address.len();
        if len > MAX_TEXT {
            return Err(IdentityError { len });
        }
        Ok(Self { id, generation, region: region.into(), address: address.into() })
    }
}

impl foca::Identity for Identity {
    type Addr = u64;

    fn renew(&self) -> Option<Self> {
        Some(Self { generation: self.generation + 1, ..self.clone() })
    }

    fn addr(&self) -> u64 {
        self.id
    }

    fn win_addr_conflict(&self, adversary: &Self) -> bool {
        (self.generation, &self.address) > (adversary.generation, &adversary.address)
    }
}
