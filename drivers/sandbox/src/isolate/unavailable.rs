//! The POSIX back end, which isolates nothing. [`missing`] keeps such tasks from its nodes.

use std::io;
use std::process::Child;

use super::{Isolated, Plan, PrepareError, SpawnError};

/// A sandbox, of which there is none.
#[derive(Debug)]
pub enum Prepared {}

/// The way into a sandbox, of which there is none.
#[derive(Debug)]
pub enum Entrance {}

impl Entrance {
    /// Fails.
    pub fn open(_pid: i32, _plan: &Plan) -> io::Result<Self> {
        Err(unavailable())
    }

    /// Cannot be called.
    pub fn spawn(self, _isolated: Isolated<'_>) -> Result<Child, SpawnError> {
        match self {}
    }
}

/// Says why.
#[must_use]
pub fn missing() -> Option<String> {
    Some(unavailable().to_string())
}

/// Fails.
pub fn prepare(plan: &Plan) -> Result<Prepared, PrepareError> {
    Err(PrepareError::Mount { what: plan.root.clone(), source: unavailable() })
}

/// Cannot be called.
pub fn spawn(_isolated: Isolated<'_>, world: Prepared) -> Result<Child, SpawnError> {
    match world {}
}

fn unavailable() -> io::Error {
    os::needs_linux("isolation")
}
