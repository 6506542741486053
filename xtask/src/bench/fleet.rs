//! Simulated nodes in a process of their own, so that the server's memory is measured apart from theirs.
//!
//! Limits: one command at a time; the process is killed when this is dropped, which is how its nodes die.

use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use serde_json::Value;

use super::server::Server;

/// Time between two looks, at the least.
const LOOK: Duration = Duration::from_millis(10);
/// The same for each node of a large fleet: a look counts them all, on the cores that are being measured.
const LOOK_FOR_EACH: Duration = Duration::from_micros(5);
/// The timeout for all nodes to register.
const JOINED: Duration = Duration::from_secs(180);

/// A process of simulated nodes.
pub(crate) struct Fleet {
    child: Child,
    commands: ChildStdin,
    answers: BufReader<ChildStdout>,
    look: Duration,
}

impl Fleet {
    /// Starts `count` nodes with the numbers from `first` on, which run what is placed on them.
    pub(crate) fn start(program: &Path, server: &Server, first: u32, count: u32) -> Result<Self> {
        Self::start_as("running", program, std::slice::from_ref(server), first, count)
    }

    /// Starts `count` nodes that are alive but never ask for what is placed on them.
    pub(crate) fn start_idle(program: &Path, server: &Server, count: u32) -> Result<Self> {
        Self::start_as("idle", program, std::slice::from_ref(server), 0, count)
    }

    /// Starts `count` nodes that are spread over the servers, and waits until all are registered.
    pub(crate) fn join(program: &Path, servers: &[Server], count: u32) -> Result<Self> {
        let mut fleet = Self::start_as("running", program, servers, 0, count)?;
        fleet.wait(Instant::now(), JOINED, |counts| counts["registered"] == count)?;
        Ok(fleet)
    }

    fn start_as(kind: &str, program: &Path, servers: &[Server], first: u32, count: u32) -> Result<Self> {
        let addresses: Vec<String> = servers.iter().map(|server| server.rpc.to_string()).collect();
        let mut command = Command::new(program);
        command.args(servers.first().context("a fleet needs a server")?.client_files());
        command.args([addresses.join(","), first.to_string(), count.to_string(), kind.to_owned()]);
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = command.spawn().with_context(|| format!("cannot run {}", program.display()))?;
        let commands = child.stdin.take().context("the fleet has no standard input")?;
        let answers = child.stdout.take().context("the fleet has no standard output")?;
        Ok(Self { child, commands, answers: BufReader::new(answers), look: LOOK.max(LOOK_FOR_EACH * count) })
    }

    /// Its pid.
    pub(crate) fn pid(&self) -> u32 {
        self.child.id()
    }

    /// Cuts every connection; returns what the nodes had seen then.
    pub(crate) fn cut(&mut self) -> Result<Value> {
        self.ask("cut")
    }

    /// Returns the counts of what the nodes have seen.
    pub(crate) fn counts(&mut self) -> Result<Value> {
        self.ask("counts")
    }

    /// Waits until what the nodes have seen is as wanted; returns the time since `started`.
    pub(crate) fn wait(
        &mut self,
        started: Instant,
        limit: Duration,
        wanted: impl Fn(&Value) -> bool,
    ) -> Result<Duration> {
        loop {
            let counts = self.counts()?;
            let elapsed = started.elapsed();
            if wanted(&counts) {
                return Ok(elapsed);
            }
            if elapsed > limit {
                bail!("after {} s the nodes are only as far as {counts}", limit.as_secs());
            }
            // A long wait needs no more than a hundredth of precision, which is never in favour of what is measured.
            sleep(self.look.max(elapsed / 100));
        }
    }

    fn ask(&mut self, command: &str) -> Result<Value> {
        writeln!(self.commands, "{command}").context("the fleet has ended")?;
        let mut answer = String::new();
        self.answers.read_line(&mut answer)?;
        serde_json::from_str(&answer).with_context(|| format!("the fleet answered {answer:?}"))
    }
}

impl Drop for Fleet {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
