//! Supervisor of the program of `var lock`: a child process that exits only when all of its descendants are gone.
//!
//! It is a subreaper, so it also finds processes that have left their group or session, while the program keeps the terminal.
//! As a process of its own, it can kill them when `var lock` itself is killed.
//! Limits: it cannot signal processes of another user, such as those below `sudo`; it reports that they are left.

use std::ffi::OsString;
use std::io;
use std::process::{Command, ExitCode};
use std::time::{Duration, Instant};

use frontend::{Ui, is_signal_ignored};
use rustix::process::{
    Pid, Signal, WaitOptions, getpid, getppid, kill_process, set_parent_process_death_signal, wait,
};
use sandbox::descendants;
use signal_hook::consts::{SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM};
use signal_hook::iterator::Signals;

/// The first argument of a supervisor. The PID of its parent and the program follow.
pub const SUBCOMMAND: &str = "lock-supervisor";

/// Asks the supervisor to send SIGTERM to all processes, and SIGKILL after [`GRACE`].
const TERMINATE: Signal = Signal::USR1;
/// Asks it to send SIGKILL at once.
const KILL: Signal = Signal::USR2;
/// The longest time between SIGTERM and SIGKILL.
const GRACE: Duration = Duration::from_secs(10);
/// The time that processes have to disappear after SIGKILL.
const KILL_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// The outcome of a supervised program, which is the supervisor's exit code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    Succeeded = 0,
    Failed = 1,
    /// Some of its processes may still be running.
    Survivors = 2,
}

/// The handle of a running supervisor.
pub(super) struct Supervisor(tokio::process::Child);

impl Supervisor {
    pub(super) fn spawn(program: &[String]) -> io::Result<Self> {
        let mut command = tokio::process::Command::new("/proc/self/exe");
        command.arg0(frontend::PROGRAM).arg(SUBCOMMAND).arg(std::process::id().to_string());
        command.args(program).spawn().map(Self)
    }

    pub(super) async fn wait(&mut self) -> Outcome {
        match self.0.wait().await.map(|status| status.code()) {
            Ok(Some(0)) => Outcome::Succeeded,
            Ok(Some(1)) => Outcome::Failed,
            _ => Outcome::Survivors,
        }
    }

    pub(super) fn terminate(&self) {
        self.signal(TERMINATE);
    }

    /// Terminates the program, and kills it at `deadline` even if its grace period has not ended.
    pub(super) async fn stop_by(&mut self, deadline: tokio::time::Instant) -> Outcome {
        self.terminate();
        if let Ok(outcome) = tokio::time::timeout_at(deadline, self.wait()).await {
            return outcome;
        }
        self.signal(KILL);
        self.wait().await
    }

    fn signal(&self, signal: Signal) {
        if let Some(pid) = self.0.id() {
            send(pid.cast_signed(), signal);
        }
    }
}

/// Runs a supervisor with the arguments of this process.
#[must_use]
pub fn main() -> ExitCode {
    let words: Vec<OsString> = std::env::args_os().skip(2).collect();
    let [parent, program, args @ ..] = words.as_slice() else { return ExitCode::FAILURE };
    let parent = parent.to_str().and_then(|pid| pid.parse().ok()).and_then(Pid::from_raw);

    let outcome = supervise(parent, Command::new(program).args(args)).unwrap_or_else(|error| {
        Ui::standard().warn(&format!("Error starting {:?}: {error}", program.to_string_lossy()));
        Outcome::Failed
    });
    ExitCode::from(outcome as u8)
}

fn supervise(parent: Option<Pid>, command: &mut Command) -> io::Result<Outcome> {
    // Signals to the whole process group are caught only to survive them. The program inherits those that are ignored.
    let survived =
        [SIGHUP, SIGINT, SIGQUIT, SIGTERM].into_iter().filter(|signal| !is_signal_ignored(*signal));
    let mut signals = Signals::new(survived.chain([SIGCHLD, TERMINATE.as_raw(), KILL.as_raw()]))?;
    sandbox::session::adopt_orphans()?;
    set_parent_process_death_signal(Some(KILL))?;
    if getppid() != parent {
        return Ok(Outcome::Failed);
    }

    let mut tree = ProcessTree { program: Pid::from_child(&command.spawn()?), outcome: None };
    let last_signal = signals.forever().find(|signal| {
        tree.reap();
        tree.outcome.is_some() || [TERMINATE.as_raw(), KILL.as_raw()].contains(signal)
    });

    if last_signal != Some(KILL.as_raw()) {
        tree.terminate(&mut signals);
    }
    Ok(tree.kill())
}

/// The program and everything that it has started.
struct ProcessTree {
    program: Pid,
    /// Set once the program itself has exited.
    outcome: Option<Outcome>,
}

impl ProcessTree {
    /// Collects the processes that have exited, and returns whether any is left.
    fn reap(&mut self) -> bool {
        loop {
            match wait(WaitOptions::NOHANG) {
                Ok(Some((pid, status))) if pid == self.program => {
                    let has_succeeded = status.exit_status() == Some(0);
                    self.outcome = Some(if has_succeeded { Outcome::Succeeded } else { Outcome::Failed });
                }
                Ok(Some(_)) => {}
                Ok(None) => return true,
                Err(_) => return false,
            }
        }
    }

    /// Sends SIGTERM, and waits until all are gone, the grace period ends, or [`KILL`] arrives.
    fn terminate(&mut self, signals: &mut Signals) {
        send_to_descendants(Signal::TERM);
        let started = Instant::now();
        while self.reap()
            && started.elapsed() < GRACE
            && signals.pending().all(|signal| signal != KILL.as_raw())
        {
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    fn kill(mut self) -> Outcome {
        let started = Instant::now();
        while self.reap() {
            if started.elapsed() >= KILL_TIMEOUT {
                return Outcome::Survivors;
            }
            send_to_descendants(Signal::KILL);
            std::thread::sleep(POLL_INTERVAL);
        }
        self.outcome.unwrap_or(Outcome::Failed)
    }
}

fn send_to_descendants(signal: Signal) {
    for pid in descendants::of(getpid().as_raw_nonzero().get()) {
        send(pid, signal);
    }
}

fn send(pid: i32, signal: Signal) {
    if let Some(pid) = Pid::from_raw(pid) {
        // It may have exited meanwhile. If it stays, whoever waits for it finds out.
        let _ = kill_process(pid, signal);
    }
}
