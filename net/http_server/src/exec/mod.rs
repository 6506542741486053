//! Commands that run in tasks, over WebSockets.
//!
//! Purpose: the frames of `alloc exec` and `job action`, a session with a command of this agent's own client
//! ([`attend`]), one that another agent attends ([`relay`]), and those without a WebSocket ([`Sessions`]).
//! Limits: nothing is queued but one message in each direction, so whoever is slow holds the other side back. A
//! session ends with its connection, its command, or the right of the caller to have it.

mod close;
mod command;
mod frame;
mod local;
mod plain;
mod relay;

pub use close::refuse;
pub use command::{CommandInput, CommandOutput, TaskCommand};
pub use frame::handshake;
pub use local::{Manner, attend};
pub use plain::{Owner, Sessions};
pub use relay::relay;

use std::time::Duration;

/// Largest message of a client in bytes.
pub const MAX_MESSAGE: usize = 1 << 20;
/// The interval at which a session checks that its client is still there.
const SIGN: Duration = Duration::from_secs(15);
