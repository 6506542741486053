//! Supervisor of the program of `var lock`: a child process that exits only when all of its descendants are gone.
//!
//! It is a subreaper, so it also finds processes that have left their group or session, while the program keeps the terminal.
//! As a process of its own, it can kill them when `var lock` itself is killed.
//! Limits: it cannot signal processes of another user, such as those below `sudo`; it reports that they are left.
//! The POSIX back end has no subreaper. It finds orphans by a process group, and misses those that have left it.

use std::ffi::OsString;
use std::io;
use std::os::unix::process::CommandExt as _;
use std::process::Command;
use std::time::{Duration, Instant};

use rustix::process::{
    Pid, Signal, WaitOptions, getpgid, getpid, getppid, kill_process, kill_process_group,
    test_kill_process_group, wait,
};
use signal_hook::consts::{
    SIGCHLD, SIGCONT, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGTSTP, SIGTTIN, SIGTTOU, SIGWINCH,
};
use signal_hook::iterator::Signals;

use super::backend::signal_at_parent_death;
use super::job_control::SharedTerminal;
use super::process::{NAME, adopt_orphans, descendants, own_program};
use super::signals::is_ignored;
use super::watchdog::Watchdog;
use crate::Outcome;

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

/// The handle of a running supervisor.
#[derive(Debug)]
pub struct Supervisor(tokio::process::Child);

impl Supervisor {
    /// Starts a program with its arguments.
    pub fn spawn(program: &[String]) -> io::Result<Self> {
        let mut command = tokio::process::Command::new(own_program());
        command.arg0(NAME).arg(SUBCOMMAND).arg(std::process::id().to_string());
        command.args(program).spawn().map(Self)
    }

    /// Starts a command line in the system's shell.
    pub fn spawn_in_shell(line: String) -> io::Result<Self> {
        Self::spawn(&["/bin/sh".to_owned(), "-c".to_owned(), line])
    }

    /// Waits until the program has ended, and whatever it has started.
    pub async fn wait(&mut self) -> Outcome {
        match self.0.wait().await.map(|status| status.code()) {
            Ok(Some(0)) => Outcome::Succeeded,
            Ok(Some(1)) => Outcome::Failed,
            _ => Outcome::Survivors,
        }
    }

    /// Asks all processes to end.
    pub fn terminate(&mut self) {
        self.signal(TERMINATE);
    }

    /// Terminates the program, and kills it at `deadline` even if its grace period has not ended.
    pub async fn stop_by(&mut self, deadline: tokio::time::Instant) -> Outcome {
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

/// Runs a supervisor with the arguments of this process. Its outcome is to be the exit code.
///
/// # Errors
/// The program cannot be started.
pub fn main() -> io::Result<Outcome> {
    let words: Vec<OsString> = std::env::args_os().skip(2).collect();
    let [parent, program, args @ ..] = words.as_slice() else { return Ok(Outcome::Failed) };
    let parent = parent.to_str().and_then(|pid| pid.parse().ok()).and_then(Pid::from_raw);
    supervise(parent, Command::new(program).args(args))
        .map_err(|error| io::Error::new(error.kind(), format!("{:?}: {error}", program.to_string_lossy())))
}

fn supervise(parent: Option<Pid>, command: &mut Command) -> io::Result<Outcome> {
    // Signals to the whole process group are caught only to survive them. The program inherits those that are ignored.
    let survived = [SIGHUP, SIGINT, SIGQUIT, SIGTERM].into_iter().filter(|signal| !is_ignored(*signal));
    let job_control = [SIGTSTP, SIGTTIN, SIGTTOU, SIGCONT, SIGWINCH].into_iter().filter(|_| !crate::IS_LINUX);
    let mut signals =
        Signals::new(survived.chain(job_control).chain([SIGCHLD, TERMINATE.as_raw(), KILL.as_raw()]))?;
    adopt_orphans()?;
    signal_at_parent_death(KILL)?;
    if getppid() != parent {
        return Ok(Outcome::Failed);
    }

    let mut tree = ProcessTree::spawn(command)?;
    let last_signal = signals.forever().find(|signal| {
        tree.reap();
        tree.forward(*signal);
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
    /// Set while it has a process group of its own.
    group: Option<Watchdog>,
    terminal: Option<SharedTerminal>,
    /// Set once the program itself has exited.
    outcome: Option<Outcome>,
}

impl ProcessTree {
    fn spawn(command: &mut Command) -> io::Result<Self> {
        if crate::IS_LINUX {
            return Ok(Self {
                program: Pid::from_child(&command.spawn()?),
                group: None,
                terminal: None,
                outcome: None,
            });
        }
        let mut watchdog = Watchdog::start()?;
        let program = Pid::from_child(&command.process_group(0).spawn()?);
        watchdog.watch(program.as_raw_pid());
        Ok(Self { program, group: Some(watchdog), terminal: SharedTerminal::open(program), outcome: None })
    }

    /// Collects the processes that have exited, and returns whether any is left.
    fn reap(&mut self) -> bool {
        loop {
            match wait(WaitOptions::NOHANG | WaitOptions::UNTRACED) {
                Ok(Some((_, status))) if status.stopped() => {
                    if let Some((terminal, signal)) = self.terminal.as_ref().zip(status.stopping_signal()) {
                        terminal.follow_stop(signal);
                    }
                }
                Ok(Some((pid, status))) if pid == self.program => {
                    let has_succeeded = status.exit_status() == Some(0);
                    self.outcome = Some(if has_succeeded { Outcome::Succeeded } else { Outcome::Failed });
                }
                Ok(Some(_)) => {}
                children @ (Ok(None) | Err(_)) => return self.is_group_alive() || children.is_ok(),
            }
        }
    }

    /// Sends SIGTERM, and waits until all are gone, the grace period ends, or [`KILL`] arrives.
    fn terminate(&mut self, signals: &mut Signals) {
        self.send(Signal::TERM);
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
            self.send(Signal::KILL);
            std::thread::sleep(POLL_INTERVAL);
        }
        self.outcome.unwrap_or(Outcome::Failed)
    }

    fn is_group_alive(&mut self) -> bool {
        if let Some(mut watchdog) = self.group.take_if(|_| test_kill_process_group(self.program).is_err()) {
            watchdog.release();
        }
        self.group.is_some()
    }

    fn send(&self, signal: Signal) {
        let is_ungrouped = |pid: &i32| {
            self.group.as_ref().is_none_or(|watchdog| {
                *pid != watchdog.pid() && getpgid(Pid::from_raw(*pid)) != Ok(self.program)
            })
        };
        descendants(getpid().as_raw_pid()).into_iter().filter(is_ungrouped).for_each(|pid| send(pid, signal));
        self.send_to_group(signal);
    }

    /// Passes on what a program in a group of its own would miss. It stops with its caller, who no longer renews the lock.
    fn forward(&self, signal: i32) {
        self.send_to_group(match signal {
            SIGINT => Signal::INT,
            SIGQUIT => Signal::QUIT,
            SIGTSTP => Signal::TSTP,
            SIGTTIN | SIGTTOU => Signal::STOP,
            SIGCONT => Signal::CONT,
            SIGWINCH => Signal::WINCH,
            _ => return,
        });
    }

    fn send_to_group(&self, signal: Signal) {
        if self.group.is_some() {
            // It may be empty by now.
            let _ = kill_process_group(self.program, signal);
        }
    }
}

fn send(pid: i32, signal: Signal) {
    if let Some(pid) = Pid::from_raw(pid) {
        // It may have exited meanwhile. If it stays, whoever waits for it finds out.
        let _ = kill_process(pid, signal);
    }
}
