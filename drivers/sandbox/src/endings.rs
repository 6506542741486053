//! The ways in which processes and connections end, as both back ends report them.

use std::time::Duration;

/// The exit status of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    /// It returned this code.
    Code(i32),
    /// This signal killed it.
    Signal(i32),
}

/// The sender of a SIGTERM.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Terminator {
    /// Process 1, which sends it to every process when the host shuts down.
    Init,
    /// Any other.
    Other,
}

/// The state of what was written to a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Delivery {
    /// The peer has acknowledged all of it.
    Complete,
    /// It is on its way, or the peer answers that it has no room yet.
    Pending,
    /// Repeated packets get no answer, and the last one came this long ago.
    Unanswered(Duration),
}
