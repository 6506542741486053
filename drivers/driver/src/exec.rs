//! A command that runs inside a task, besides it: `alloc exec`, script checks.

use std::os::fd::OwnedFd;

use crate::{BoxFuture, TaskError};

/// A command to run in a task.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ExecRequest {
    /// Program and arguments; the program is found as the task's own command is.
    pub command: Vec<String>,
    /// Whether it gets a terminal.
    pub terminal: Option<TerminalSize>,
}

/// Size of a terminal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TerminalSize {
    /// Lines.
    pub rows: u16,
    /// Characters of a line.
    pub columns: u16,
}

/// A running command. Dropping `exit` kills it.
pub struct ExecSession {
    /// The command's input: a pipe, or the master side of its terminal.
    pub input: OwnedFd,
    /// Its output: a pipe, or the master side of its terminal (a copy of `input`).
    pub output: OwnedFd,
    /// Its errors; with a terminal they are in `output`.
    pub errors: Option<OwnedFd>,
    /// Its end.
    pub exit: BoxFuture<'static, Result<ExecExit, TaskError>>,
}

/// The exit status of a command.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ExecExit {
    /// Its exit code; 128 and the signal when one killed it.
    pub exit_code: i32,
    /// The signal that killed it; 0 otherwise.
    pub signal: i32,
}
