//! Programs: run to their end, or started and watched. Only what a test started is ever killed, by its pid.

use std::fmt::Display;
use std::io::{BufRead, BufReader};
use std::net::{TcpListener, UdpSocket};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::mpsc::{Receiver, channel};
use std::time::{Duration, Instant};

pub(crate) use harness::eventually;

/// The binary under test.
pub(crate) fn binary() -> PathBuf {
    std::env::var_os("NOMADCTL_BINARY")
        .map_or_else(|| PathBuf::from(env!("CARGO_BIN_EXE_nomadctl")), PathBuf::from)
}

/// The binary of an earlier release, if `NOMADCTL_RELEASED` names one.
pub(crate) fn released_binary() -> Option<PathBuf> {
    std::env::var_os("NOMADCTL_RELEASED").map(PathBuf::from)
}

/// The output and exit code of a program.
#[derive(Debug)]
pub(crate) struct Finished {
    pub(crate) code: i32,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

impl Finished {
    /// Asserts the exit code and returns standard output.
    pub(crate) fn expect(self, code: i32) -> String {
        assert_eq!(self.code, code, "stdout:\n{}\nstderr:\n{}", self.stdout, self.stderr);
        self.stdout
    }
}

/// Runs the binary with arguments against an address; nothing of the caller's environment that could matter.
pub(crate) fn nomadctl(address: &str, args: &[&str]) -> Finished {
    run(Command::new(binary()).args(args).env("NOMAD_ADDR", address).env("NO_COLOR", "1"))
}

/// Runs a program to its end.
pub(crate) fn run(command: &mut Command) -> Finished {
    let output = without_user_contexts(command).stdin(Stdio::null()).output().unwrap();
    Finished {
        code: output.status.code().unwrap_or(-1),
        stdout: String::from_utf8_lossy(&output.stdout).into_owned(),
        stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
    }
}

/// Keeps a test away from the clusters of whoever runs it. A test of contexts sets a configuration directory of its own.
pub(crate) fn without_user_contexts(command: &mut Command) -> &mut Command {
    if command.get_envs().any(|(name, _)| name == "XDG_CONFIG_HOME") {
        command.env_remove("NOMAD_CONTEXT")
    } else {
        command.env("NOMAD_CONTEXT", frontend::contexts::NONE)
    }
}

/// A program that goes on; killed at the end of its test.
pub(crate) struct Running {
    child: Child,
    lines: Receiver<String>,
    seen: Vec<String>,
}

impl Running {
    /// Starts the binary with arguments in a directory.
    pub(crate) fn start(dir: &Path, args: &[&str]) -> Self {
        Self::spawn(Command::new(binary()).args(args).current_dir(dir))
    }

    /// Starts a program with arguments in a directory.
    pub(crate) fn start_program(program: &Path, dir: &Path, args: &[&str]) -> Self {
        Self::spawn(Command::new(program).args(args).current_dir(dir))
    }

    /// Starts a program with arguments in a directory, as the first of a group of its own.
    pub(crate) fn start_group(program: &Path, dir: &Path, args: &[&str]) -> Self {
        Self::spawn(Command::new(program).args(args).current_dir(dir).process_group(0))
    }

    fn spawn(command: &mut Command) -> Self {
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = without_user_contexts(command).spawn().unwrap();
        let (sender, lines) = channel();
        let stdout = child.stdout.take().unwrap();
        let stderr = child.stderr.take().unwrap();
        let other = sender.clone();
        std::thread::spawn(move || {
            BufReader::new(stdout).lines().map_while(Result::ok).try_for_each(|line| sender.send(line))
        });
        std::thread::spawn(move || {
            BufReader::new(stderr).lines().map_while(Result::ok).try_for_each(|line| other.send(line))
        });
        Self { child, lines, seen: Vec::new() }
    }

    /// Its pid.
    pub(crate) fn pid(&self) -> u32 {
        self.child.id()
    }

    /// Waits for a line that contains a text.
    pub(crate) fn await_line(&mut self, text: &str, limit: Duration) -> String {
        let deadline = Instant::now() + limit;
        loop {
            let rest = deadline.saturating_duration_since(Instant::now());
            match self.lines.recv_timeout(rest) {
                Ok(line) => {
                    self.seen.push(line.clone());
                    if line.contains(text) {
                        return line;
                    }
                }
                Err(_) => {
                    panic!("no line with {text:?} within {limit:?}; it printed:\n{}", self.seen.join("\n"))
                }
            }
        }
    }

    /// Sends a signal.
    pub(crate) fn signal(&self, name: &str) {
        signal(self.pid(), name);
    }

    /// Waits for its end and returns the exit code.
    pub(crate) fn wait(&mut self, limit: Duration) -> i32 {
        eventually(limit, || self.child.try_wait().unwrap()).code().unwrap_or(-1)
    }

    /// Whether it ends by itself in time.
    pub(crate) fn ends_within(&mut self, limit: Duration) -> bool {
        let deadline = Instant::now() + limit;
        while Instant::now() < deadline {
            if self.child.try_wait().unwrap().is_some() {
                return true;
            }
            std::thread::sleep(Duration::from_millis(5));
        }
        false
    }

    /// Kills it together with what it started, if any of that is left.
    pub(crate) fn kill_group(&mut self) {
        // Nobody of the group may be left, which `kill` calls a failure.
        try_signal(format!("-{}", self.pid()), "KILL");
        self.child.wait().unwrap();
    }

    /// Kills it as a crash would.
    pub(crate) fn kill(&mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }

    /// Everything it printed so far.
    pub(crate) fn output(&mut self) -> String {
        // The last lines of a process that has ended may still be on their way. Its children can keep its pipes open.
        let has_ended = self.child.try_wait().is_ok_and(|status| status.is_some());
        let until = Instant::now() + if has_ended { Duration::from_secs(2) } else { Duration::ZERO };
        let next = || self.lines.recv_timeout(until.checked_duration_since(Instant::now())?).ok();
        self.seen.extend(std::iter::from_fn(next));
        self.seen.extend(self.lines.try_iter());
        self.seen.join("\n")
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let status = self.child.try_wait().ok().flatten();
            let status = status.map_or_else(|| "running".to_owned(), |status| status.to_string());
            eprintln!("--- output of process {} ({status}):\n{}\n---", self.pid(), self.output());
        }
        // It may have ended by itself.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Says that something is over when it is dropped, also by a panic, so that threads which wait for it end.
pub(crate) struct Over<'a>(pub(crate) &'a AtomicBool);

impl Drop for Over<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// Sends a signal to a process that this test started.
pub(crate) fn signal(pid: u32, name: &str) {
    let done = try_signal(pid, name);
    assert_eq!(done.code, 0, "{}", done.stderr);
}

/// Sends a signal to a process that may have ended, or to a group if `target` is negative.
pub(crate) fn try_signal(target: impl Display, name: &str) -> Finished {
    // Minimal systems have `kill` only as a builtin of the shell.
    run(Command::new("sh").arg("-c").arg(format!("kill -s {name} -- {target}")))
}

/// Whether a process exists and is no zombie.
pub(crate) fn is_alive(pid: u32) -> bool {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
    stat.rsplit_once(") ").is_some_and(|(_, rest)| !rest.starts_with('Z'))
}

static FIRST_PORT: AtomicU32 = AtomicU32::new(10_000);

/// Moves [`free_port`] to other ports, so that this process can run beside another one.
pub(crate) fn use_second_port_range() {
    FIRST_PORT.store(15_000, Ordering::Relaxed);
}

/// A port that is free for TCP and UDP and was not given out before. It lies below those that tasks and outgoing connections
/// get, which could take it before its agent starts, or while that is away. For the same reason the drills have ports of their own.
pub(crate) fn free_port() -> u16 {
    /// The only port of this range that browsers refuse to connect to.
    const BLOCKED: u16 = 10_080;
    static NEXT: AtomicU32 = AtomicU32::new(0);
    let first = FIRST_PORT.load(Ordering::Relaxed);
    let candidate =
        || first + (std::process::id().wrapping_mul(613) + NEXT.fetch_add(1, Ordering::Relaxed)) % 5_000;
    let is_free = |port: &u16| {
        TcpListener::bind(("0.0.0.0", *port)).is_ok() && UdpSocket::bind(("0.0.0.0", *port)).is_ok()
    };
    std::iter::repeat_with(|| u16::try_from(candidate()).unwrap())
        .filter(|port| *port != BLOCKED)
        .find(is_free)
        .unwrap()
}
