//! Connections to the servers that datagrams go to.
//!
//! ```text
//!  nothing ── a datagram ──▶ dialling ── done ──▶ open ── it ends, or the server starts anew ──▶ nothing
//!     ▲                         │
//!     └── a pause ── resting ◀──┘ in vain
//! ```
//!
//! Limits: [`WAITING`] datagrams wait for a connection, later ones are lost, which gossip is made for.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use bytes::Bytes;
use tokio::time::Instant;
use wire::{Connection, Endpoint, Expect, Region, with_causes};

use crate::Identity;

/// Datagrams that wait for a connection.
const WAITING: usize = 8;
/// Pause after a dial in vain.
const PAUSE: Duration = Duration::from_secs(1);

/// A connection for gossip.
pub(crate) type Line = Connection<wire::Gossip>;

enum Link {
    Dialling { generation: u64, waiting: Vec<Bytes> },
    Open { generation: u64, line: Line },
    Resting { until: Instant },
}

/// The connections of one server to the others, by id.
#[derive(Default)]
pub(crate) struct Links(BTreeMap<u64, Link>);

/// The next step for an outgoing datagram.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum SendOutcome {
    /// Nothing: it is on its way, waits, or is lost.
    Done,
    /// Dial the server and report.
    Dial,
}

impl Links {
    /// Sends a datagram as soon as there is a connection.
    pub(crate) fn send(&mut self, to: &Identity, datagram: Bytes) -> SendOutcome {
        match self.0.get_mut(&to.id) {
            Some(Link::Open { generation, line }) if *generation >= to.generation && !line.is_closed() => {
                // One that is lost is no error here; the next probe says more.
                let _ = line.send_datagram(datagram);
                SendOutcome::Done
            }
            Some(Link::Dialling { generation, waiting }) if *generation >= to.generation => {
                if waiting.len() < WAITING {
                    waiting.push(datagram);
                }
                SendOutcome::Done
            }
            Some(Link::Resting { until }) if *until > Instant::now() => SendOutcome::Done,
            Some(_) | None => {
                let link = Link::Dialling { generation: to.generation, waiting: vec![datagram] };
                self.0.insert(to.id, link);
                SendOutcome::Dial
            }
        }
    }

    /// The open connection to a server.
    pub(crate) fn line(&self, to: &Identity) -> Option<Line> {
        match self.0.get(&to.id)? {
            Link::Open { generation, line } if *generation >= to.generation && !line.is_closed() => {
                Some(line.clone())
            }
            Link::Open { .. } | Link::Dialling { .. } | Link::Resting { .. } => None,
        }
    }

    /// Takes the outcome of a dial.
    pub(crate) fn dialled(&mut self, to: &Identity, line: Option<Line>) {
        let Some(line) = line else {
            self.0.insert(to.id, Link::Resting { until: Instant::now() + PAUSE });
            return;
        };
        if let Some(Link::Dialling { waiting, .. }) = self.0.remove(&to.id) {
            for datagram in waiting {
                let _ = line.send_datagram(datagram);
            }
        }
        self.0.insert(to.id, Link::Open { generation: to.generation, line });
    }

    /// Forgets servers that are no members.
    pub(crate) fn keep(&mut self, is_member: impl Fn(u64) -> bool) {
        self.0.retain(|id, _| is_member(*id));
    }
}

/// Dials a server.
pub(crate) async fn dial(endpoint: &Endpoint, to: &Identity) -> Result<Line, String> {
    let region = Region::new(&to.region).map_err(|error| error.to_string())?;
    let address: SocketAddr = wire::resolve(&to.address).await.map_err(|error| with_causes(&error))?;
    endpoint.dial(address, &Expect::server(region)).await.map_err(|error| with_causes(&error))
}
