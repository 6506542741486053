//! Supervisor of the program of `var lock`: a job object, whose processes the system kills when its handle is closed.
//!
//! Limits: there is no graceful stop.

use std::io;
use std::time::Duration;

use process_wrap::tokio::{ChildWrapper, CommandWrap, JobObject, KillOnDrop};
use tokio::process::Command;
use tokio::time::{Instant, timeout};

use crate::Outcome;

/// The time that killed processes have to disappear.
const KILL_TIMEOUT: Duration = Duration::from_secs(5);

/// A running program.
#[derive(Debug)]
pub struct Supervisor(Box<dyn ChildWrapper>);

impl Supervisor {
    /// Starts a program with its arguments.
    pub fn spawn(program: &[String]) -> io::Result<Self> {
        let (program, args) = program.split_first().ok_or(io::ErrorKind::InvalidInput)?;
        let mut command = Command::new(program);
        command.args(args);
        Self::start(command)
    }

    /// Starts a command line in the system's shell.
    pub fn spawn_in_shell(line: String) -> io::Result<Self> {
        let mut command = Command::new("cmd");
        command.raw_arg(format!("/S /C \"{line}\""));
        Self::start(command)
    }

    /// The program is suspended until it has joined its job, so none of its children starts outside.
    fn start(command: Command) -> io::Result<Self> {
        CommandWrap::from(command).wrap(KillOnDrop).wrap(JobObject).spawn().map(Self)
    }

    /// Waits until the program has ended, and whatever it has started.
    pub async fn wait(&mut self) -> Outcome {
        let has_succeeded = self.0.inner_mut().wait().await.is_ok_and(|status| status.success());
        self.terminate();
        match timeout(KILL_TIMEOUT, self.0.wait()).await {
            Ok(Ok(_)) if has_succeeded => Outcome::Succeeded,
            Ok(Ok(_)) => Outcome::Failed,
            _ => Outcome::Survivors,
        }
    }

    /// Kills all processes.
    pub fn terminate(&mut self) {
        // Whoever waits for them finds out if they stay.
        let _ = self.0.start_kill();
    }

    /// Kills them, and waits until they are gone.
    pub async fn stop_by(&mut self, _deadline: Instant) -> Outcome {
        self.terminate();
        self.wait().await
    }
}
