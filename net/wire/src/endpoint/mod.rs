//! The agent's port: UDP, and TCP where that is blocked.
//!
//! Purpose: one endpoint that accepts and dials connections of all protocols.
//! Limits: 0-RTT is off; above [`EndpointConfig::retry_above`] half-open handshakes a stranger has to prove its
//! address first, above [`EndpointConfig::max_half_open`] it is refused; few are worked on at a time, and a handshake takes 5 s at most.
//! An overloaded endpoint leaves new connections unanswered, except those of other servers.

mod accept;
mod bind;
mod dial;
mod faults;
mod gate;
mod handshake;
mod hello;
mod newcomer;
mod plain_socket;
mod queue;
mod reset;
mod roam;
mod runtime;
mod socket;
mod tcp;
mod transport;

pub use accept::Listener;
pub use bind::{BindError, Endpoint, EndpointConfig};
pub use dial::{DialError, Expect};
pub use faults::Faults;
pub(crate) use hello::VERSION;
pub(crate) use newcomer::ADMISSION;
pub use newcomer::{AskError, Newcomer, Stranger};
pub(crate) use queue::Turn;
pub(crate) use runtime::ConnectionTask;
pub use tcp::probe_tcp;
pub(crate) use transport::{CLIENT_PING, RECEIVE_WINDOW, STREAM_WINDOW};
