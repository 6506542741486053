//! The request to start a process in a sandbox, and its errors.

use std::ffi::OsString;
use std::fs::File;
use std::io;
use std::os::fd::OwnedFd;

use crate::spawn::{Identity, NO_INTERPRETER};

/// A program to start in a prepared sandbox.
#[derive(Debug)]
pub struct Isolated<'a> {
    /// Absolute paths in the task's root; the first that is there is run.
    pub candidates: &'a [String],
    /// Arguments, with the program's name first.
    pub args: &'a [OsString],
    /// The whole environment.
    pub env: &'a [(OsString, OsString)],
    /// Working directory in the task's root.
    pub work_dir: &'a str,
    /// Standard streams; `None` is `/dev/null`.
    pub streams: [Option<OwnedFd>; 3],
    /// Whether standard input is a terminal, to be the one of the new session.
    pub terminal: bool,
    /// Files of the groups to join, which take a `0`.
    pub join: Vec<File>,
    /// The user that it runs as.
    pub identity: Identity,
    /// Value for `oom_score_adj`; written always, so that the agent's is not inherited.
    pub oom_score_adj: i32,
}

/// An error from starting a process.
#[derive(Debug, thiserror::Error)]
pub enum SpawnError {
    /// None of the programs is there.
    #[error("program not found")]
    NotFound,
    /// A program is there, but not what is to run it.
    #[error("{NO_INTERPRETER}")]
    InterpreterNotFound,
    /// The program cannot be run.
    #[error("cannot run the program")]
    Run(#[source] io::Error),
    /// The working directory is not there, or not for this user.
    #[error("cannot enter the working directory")]
    WorkDir(#[source] io::Error),
    /// A step before.
    #[error("cannot {step}")]
    Step {
        /// The step that failed.
        step: &'static str,
        /// The system's answer.
        source: io::Error,
    },
}
