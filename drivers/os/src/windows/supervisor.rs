//! Supervisor of the program of `var lock`: a job object, whose processes the system kills when its handle is closed.
//!
//! Limits: there is no graceful stop.

use std::io;
use std::time::Duration;

use tokio::process::{Child, Command};
use tokio::time::{Instant, sleep};
use win32job::{ExtendedLimitInfo, Job};

use crate::Outcome;

/// The time that killed processes have to disappear.
const KILL_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// A running program.
#[derive(Debug)]
pub struct Supervisor {
    child: Child,
    /// The program's processes.
    job: Option<Job>,
    /// Those and this process, with any that the program started before it had joined its own job. It is closed at exit.
    all: &'static Job,
}

impl Supervisor {
    /// Starts a program with its arguments.
    pub fn spawn(program: &[String]) -> io::Result<Self> {
        let (program, args) = program.split_first().ok_or(io::ErrorKind::InvalidInput)?;
        Self::start(Command::new(program).args(args))
    }

    /// Starts a command line in the system's shell.
    pub fn spawn_in_shell(line: String) -> io::Result<Self> {
        Self::start(Command::new("cmd").raw_arg(format!("/S /C \"{line}\"")))
    }

    fn start(command: &mut Command) -> io::Result<Self> {
        let create = || Job::create_with_limit_info(ExtendedLimitInfo::new().limit_kill_on_job_close());
        let (all, job) = (Box::leak(Box::new(create()?)), create()?);
        all.assign_current_process()?;

        let mut child = command.kill_on_drop(true).spawn()?;
        if let Some(Err(error)) = child.raw_handle().map(|process| job.assign_process(process as isize))
            && child.try_wait()?.is_none()
        {
            return Err(error.into());
        }
        Ok(Self { child, job: Some(job), all })
    }

    /// Waits until the program has ended, and whatever it has started.
    pub async fn wait(&mut self) -> Outcome {
        // A process that is killed with its job exits with 0.
        let has_succeeded =
            self.child.wait().await.is_ok_and(|status| status.success()) && self.job.is_some();
        self.terminate();

        let deadline = Instant::now() + KILL_TIMEOUT;
        while !self.all.query_process_id_list().is_ok_and(|processes| processes.len() <= 1) {
            if Instant::now() >= deadline {
                return Outcome::Survivors;
            }
            sleep(POLL_INTERVAL).await;
        }
        if has_succeeded { Outcome::Succeeded } else { Outcome::Failed }
    }

    /// Kills all processes.
    pub fn terminate(&mut self) {
        self.job = None;
    }

    /// Kills them, and waits until they are gone.
    pub async fn stop_by(&mut self, _deadline: Instant) -> Outcome {
        self.terminate();
        self.wait().await
    }
}
