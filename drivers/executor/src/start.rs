//! From an empty process to a supervised task, and the answer to the agent that waits for it.

use std::fs::File;
use std::io::{self, Write as _};
use std::os::fd::OwnedFd;
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

use rustix::stdio;
use sandbox::cgroup::{CgroupError, Group, GroupName, Hierarchies, Limits};
use sandbox::descendants::Family;
use sandbox::session::{self, Signals};
use sandbox::spawn::NO_INTERPRETER;
use sandbox::{open_files, pidfd};
use serde::{Deserialize, Serialize};
use text::with_causes;

use crate::envelope;
use crate::first;
use crate::logs::{RotatingFiles, Stream};
use crate::protocol;
use crate::socket::Socket;
use crate::spec::{CgroupPlan, LaunchSpec};
use crate::state_file::{self, Phase, ProcessId, State, StateError};
use crate::supervise::{self, Task};

/// An error from starting a task. Serialised: the executor sends it to the agent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum StartFailure {
    /// The program does not exist.
    #[error("program {0} not found")]
    ProgramNotFound(String),
    /// The program exists, but the kernel does not find what is to run it.
    #[error("cannot run {0}: {NO_INTERPRETER}")]
    InterpreterNotFound(String),
    /// None of the places in the task's root has the program.
    #[error("command {command:?} not found in the task's root; looked for {}", searched.join(", "))]
    CommandNotFound {
        /// As the job has it.
        command: String,
        /// The paths that were searched.
        searched: Vec<String>,
    },
    /// The program may not be executed, or the user may not be changed.
    #[error("not permitted to run {program}: {reason}")]
    NotPermitted {
        /// The program.
        program: String,
        /// The system's answer.
        reason: String,
    },
    /// The working directory is not there.
    #[error("working directory {0} not found")]
    DirectoryNotFound(String),
    /// The task's world could not be made.
    #[error("cannot isolate the task: {0}")]
    Isolation(String),
    /// The limits could not be set.
    #[error("cannot set up the task's cgroup: {0}")]
    Cgroup(String),
    /// Anything else; the text has the step and the reason.
    #[error("{0}")]
    Other(String),
}

/// The executor's standard input, read once: the task, the cgroup hierarchies that the agent found, and the limit of open
/// files that the agent was started with if it has raised its own.
type Input = (LaunchSpec, Option<Hierarchies>, Option<u64>);

/// The executor's standard output, written once.
pub(crate) type Reply = Result<State, StartFailure>;

/// Runs an executor in `state_dir`; see [`crate::main`].
pub(crate) fn run(state_dir: &Path) -> i32 {
    session::close_inherited();
    // Not "nomadctl": `pkill nomadctl` is meant for the agent.
    session::set_name(c"executor");
    let started = prepare(state_dir).and_then(Prepared::start);
    let reply: Reply = started.as_ref().map(|task| task.state.clone()).map_err(Clone::clone);
    // An agent that has died meanwhile finds the task by the state file.
    let _ = protocol::send(io::stdout(), &reply, envelope::MAX_BYTES);
    let _ = io::stdout().flush();
    detach_standard_streams();
    match started {
        Ok(task) => {
            supervise::run(task);
            0
        }
        Err(_) => 1,
    }
}

/// An executor that is ready to start its task.
struct Prepared {
    spec: LaunchSpec,
    state_dir: PathBuf,
    state: State,
    socket: Socket,
    signals: Signals,
    family: Family,
    group: Option<Group>,
    lock: File,
}

/// Log streams, and the write ends for the task; empty when output is discarded.
#[derive(Default)]
struct Output {
    streams: Vec<Stream>,
    stdout: Option<OwnedFd>,
    stderr: Option<OwnedFd>,
}

fn other(step: &'static str) -> impl Fn(io::Error) -> StartFailure {
    move |error| StartFailure::Other(format!("{step}: {error}"))
}

fn prepare(state_dir: &Path) -> Result<Prepared, StartFailure> {
    let (spec, hierarchies, file_limit): Input = protocol::receive(io::stdin(), envelope::MAX_BYTES)
        .map_err(|error| StartFailure::Other(format!("cannot read the launch spec: {error}")))?;
    if let Some(limit) = file_limit {
        // The task inherits it, and so do commands that run in the task.
        open_files::set(limit).map_err(other("cannot set the limit of open files"))?;
    }
    // Fails only when this process leads its session already, and then it has what it wants.
    let _ = session::leave_session();
    session::adopt_orphans().map_err(other("cannot become a subreaper"))?;
    let signals = Signals::open().map_err(other("cannot watch for children"))?;
    let family = Family::new().map_err(other("cannot start a watchdog"))?;
    if let Some(entry) = &spec.network {
        sandbox::network::join(entry).map_err(|error| StartFailure::Isolation(error.to_string()))?;
    }
    std::env::set_current_dir(state_dir).map_err(other("cannot enter the state directory"))?;
    let lock = lock_state_dir()?;
    let socket = Socket::listen().map_err(other("cannot listen for the agent"))?;
    let boot_id = pidfd::boot_id().map_err(other("cannot read the boot id"))?;
    let own = i32::try_from(std::process::id()).unwrap_or(0);
    let executor = process_id(own).map_err(other("cannot read the own start time"))?;
    let group =
        own_group(&spec.cgroup, hierarchies).map_err(|error| StartFailure::Cgroup(with_causes(&error)))?;
    let cgroup = group.as_ref().map(|group| group.name().as_str().to_owned());
    let state = State { boot_id, executor, cgroup, phase: Phase::Starting };
    // A relative path now: the state directory is the current one, and stays right if a parent is renamed.
    let state_dir = PathBuf::from(".");
    if let Err(error) = state_file::create(&state_dir, &state) {
        remove_unused(group.as_ref());
        return Err(not_recorded(&error));
    }
    Ok(Prepared { spec, state_dir, state, socket, signals, family, group, lock })
}

/// Removes a group that nothing was started in.
fn remove_unused(group: Option<&Group>) {
    if let Some(group) = group {
        // The failure of the start is the one to report.
        let _ = group.remove();
    }
}

fn not_recorded(error: &StateError) -> StartFailure {
    StartFailure::Other(with_causes(error))
}

impl Prepared {
    fn start(mut self) -> Result<Task, StartFailure> {
        let started = self.output().and_then(|output| self.spawn(output));
        let (pid, streams) = match started {
            Ok(started) => started,
            Err(error) => {
                remove_unused(self.group.as_ref());
                return Err(error);
            }
        };
        self.family.follow(pid);
        let task = process_id(pid).map_err(other("cannot read the task's start time"))?;
        self.state.phase = Phase::Running { task, started_ns: now_ns() };
        let recorded = state_file::advance(&self.state_dir, &self.state);
        let Self { spec, state, state_dir, group, signals, family, socket, lock } = self;
        let task =
            Task { spec, task, state, state_dir, group, signals, family, socket, streams, _lock: lock };
        match recorded {
            Ok(()) => Ok(task),
            Err(error) => {
                // A task that nobody could find again must not run.
                supervise::abandon(task);
                Err(not_recorded(&error))
            }
        }
    }

    /// Starts the task's first process; returns its pid with the streams to supervise.
    fn spawn(&self, output: Output) -> Result<(i32, Vec<Stream>), StartFailure> {
        let Output { streams, stdout, stderr } = output;
        let join = join_files(self.group.as_ref(), &self.spec.cgroup)?;
        let pid = first::spawn(&self.spec, [None, stdout, stderr], join)?;
        Ok((pid, streams))
    }

    /// Opens the log streams; returns them with the write ends for the task.
    fn output(&self) -> Result<Output, StartFailure> {
        let Some(logs) = &self.spec.logs else { return Ok(Output::default()) };
        let failure =
            |error: io::Error| StartFailure::Other(format!("cannot open log files in {}: {error}", logs.dir));
        let prefixes = [logs.stdout.as_str(), logs.stderr.as_str()];
        let files = RotatingFiles::open_both(Path::new(&logs.dir), prefixes, logs.max_files, logs.max_bytes);
        let [stdout, stderr] = files.map_err(failure)?;
        let (stdout, stdout_write) = Stream::open(stdout).map_err(failure)?;
        let (stderr, stderr_write) = Stream::open(stderr).map_err(failure)?;
        let streams = vec![stdout, stderr];
        Ok(Output { streams, stdout: Some(stdout_write), stderr: Some(stderr_write) })
    }
}

/// Opens the files by which a process joins the groups of a task.
pub(crate) fn join_files(group: Option<&Group>, plan: &CgroupPlan) -> Result<Vec<File>, StartFailure> {
    if let Some(group) = group {
        return group.join_files().map_err(|error| StartFailure::Cgroup(with_causes(&error)));
    }
    let CgroupPlan::Join { dirs } = plan else { return Ok(Vec::new()) };
    let open = |dir: &String| {
        let path = Path::new(dir).join("cgroup.procs");
        let failure = |error| StartFailure::Cgroup(format!("cannot join {}: {error}", path.display()));
        File::options().write(true).open(&path).map_err(failure)
    };
    dirs.iter().map(open).collect()
}

/// Locks the current directory for the life of this process: two executors must never share one.
fn lock_state_dir() -> Result<File, StartFailure> {
    let dir = File::open(".").map_err(other("cannot open the state directory"))?;
    rustix::fs::flock(&dir, rustix::fs::FlockOperation::NonBlockingLockExclusive)
        .map_err(|_| StartFailure::Other("another executor runs in this state directory".to_owned()))?;
    Ok(dir)
}

/// Creates the task's own group, if one is wanted and the host allows it.
///
/// A host that allows a group but no limits still gets the group: it is what holds the processes together.
fn own_group(plan: &CgroupPlan, known: Option<Hierarchies>) -> Result<Option<Group>, CgroupError> {
    let CgroupPlan::Own { name, limits, required } = plan else { return Ok(None) };
    let name = GroupName::new(name)?;
    let hierarchies = known.map_or_else(Hierarchies::detect, Ok);
    if *required {
        return Group::create(&hierarchies?, &name, limits).map(Some);
    }
    let created = hierarchies.and_then(|hierarchies| match Group::create(&hierarchies, &name, limits) {
        Err(error) if error.is_unsupported() => Group::create(&hierarchies, &name, &Limits::default()),
        other => other,
    });
    match created {
        Err(error) if error.is_unsupported() => Ok(None),
        other => other.map(Some),
    }
}

fn process_id(pid: i32) -> io::Result<ProcessId> {
    Ok(ProcessId { pid, start_ticks: pidfd::start_ticks(pid)? })
}

/// Lets go of the agent's pipes, so that it sees their end. The agent gives every executor `/dev/null` for its errors.
fn detach_standard_streams() {
    let _ = stdio::dup2_stdin(stdio::stderr());
    let _ = stdio::dup2_stdout(stdio::stderr());
}

/// Returns the time of the host, in nanoseconds since the epoch.
pub fn now_ns() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since.as_nanos()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_group_is_made_in_the_hierarchies_that_the_agent_found() {
        let dir = tempfile::tempdir().expect("directory");
        let mounts = format!("1 2 0:1 / {} rw - cgroup cgroup rw,pids\n", dir.path().display());
        let plan =
            CgroupPlan::Own { name: "nomad-test".to_owned(), limits: Limits::default(), required: true };
        own_group(&plan, Hierarchies::from_mountinfo(&mounts)).expect("group");
        assert!(dir.path().join("nomad-test").is_dir());
    }
}
