//! Starting an executor and, through it, a task.

use std::ffi::OsString;
use std::fs;
use std::os::unix::fs::DirBuilderExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use sandbox::cgroup::Hierarchies;
use sandbox::open_files;

use super::attach::Executor;
use super::fork::fork;
use super::process::Process;
use super::{LaunchError, LinkError, leftovers};
use crate::envelope;
use crate::protocol::{self, ProtocolError};
use crate::spec::LaunchSpec;
use crate::start::Reply;

/// The program that is an executor: in production this very binary with [`crate::SUBCOMMAND`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Program {
    /// Path of the binary.
    pub path: PathBuf,
    /// Arguments before the state directory.
    pub args: Vec<OsString>,
}

impl Program {
    /// Returns `binary executor`.
    #[must_use]
    pub fn subcommand_of(binary: PathBuf) -> Self {
        Self { path: binary, args: vec![OsString::from(crate::SUBCOMMAND)] }
    }

    /// Returns the running binary, also when its file was replaced by an upgrade: the kernel resolves it.
    #[must_use]
    pub fn current() -> Self {
        Self::subcommand_of(PathBuf::from("/proc/self/exe"))
    }

    /// Returns the command, still without its last arguments, its input and its output.
    pub(super) fn command(&self) -> Command {
        let mut command = Command::new(&self.path);
        command.arg0(crate::NAME).args(&self.args).env_clear().stderr(Stdio::null());
        command
    }
}

/// Starts an executor with its state in `state_dir` (created, mode 0700), and the task in it.
///
/// Blocks until the task runs or could not be started: milliseconds, at most 20 s. On an error no process, no cgroup
/// and no state directory is left. What an earlier executor left in `state_dir` is killed first: a task never runs twice.
///
/// # Errors
/// [`LaunchError::Task`] is about the task, the others about the executor.
pub fn launch(program: &Program, state_dir: &Path, spec: &LaunchSpec) -> Result<Executor, LaunchError> {
    let earlier = if state_dir.exists() { leftovers::destroy(state_dir) } else { Ok(()) };
    earlier.map_err(LaunchError::Earlier)?;
    create_state_dir(state_dir)?;
    let started = start(program, state_dir, spec);
    if started.is_err() {
        // Nothing was recorded, or what was recorded is ended here.
        let _ = leftovers::destroy(state_dir);
    }
    started
}

fn create_state_dir(path: &Path) -> Result<(), LaunchError> {
    fs::DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(path)
        .map_err(|source| LaunchError::StateDir { path: path.to_path_buf(), source })
}

fn start(program: &Program, state_dir: &Path, spec: &LaunchSpec) -> Result<Executor, LaunchError> {
    let failed = |source| LaunchError::Executor { program: program.path.clone(), source };
    let (mut process, template) = match fork(program, state_dir) {
        Some((process, template)) => (process, Some(template)),
        None => (Process::execute(program, state_dir).map_err(failed)?, None),
    };
    let state = match exchange(&mut process, spec) {
        Ok(Ok(state)) => state,
        Ok(Err(failure)) => {
            process.collect();
            return Err(LaunchError::Task(failure));
        }
        Err(error) => {
            // What it may have started is found by its state file.
            process.kill();
            process.collect();
            return Err(LaunchError::NoReport(error));
        }
    };
    let executor = match Executor::open(state_dir, &state) {
        Ok(executor) => executor,
        // A short task: its executor has recorded the end and is gone; it is still ours to collect.
        Err(LinkError::Ended) => {
            process.collect();
            Executor::ended(state_dir, &state)
        }
        Err(error) => return Err(LaunchError::Vanished(error)),
    };
    Ok(executor.keeping(template))
}

fn exchange(process: &mut Process, spec: &LaunchSpec) -> Result<Reply, ProtocolError> {
    // Without hierarchies the executor looks for itself, and reports why there are none.
    let input = (spec, Hierarchies::recent().ok(), open_files::original());
    protocol::send(&process.input, &input, envelope::MAX_BYTES)?;
    protocol::receive(&mut process.output, envelope::MAX_BYTES)
}
