//! A new executor's process, until it has reported: a child of the agent, whether it was forked or executed.

use std::io::{self, PipeReader, PipeWriter, Read};
use std::os::fd::AsFd;
use std::path::Path;
use std::time::{Duration, Instant};

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::retry_on_intr;
use rustix::process::{Pid, Signal, WaitOptions, kill_process, waitpid};

use super::Program;

/// The timeout for an executor's report: it creates a cgroup and starts one program.
const REPORT: Duration = Duration::from_secs(20);

/// An executor that waits for its launch spec. Nobody else collects it, so its pid stays its own.
pub(super) struct Process {
    pub(super) pid: Pid,
    pub(super) input: PipeWriter,
    pub(super) output: Output,
}

impl Process {
    /// Starts an executor by loading the program.
    pub(super) fn execute(program: &Program, state_dir: &Path) -> io::Result<Self> {
        let ((stdin, input), (output, stdout)) = (io::pipe()?, io::pipe()?);
        let child = program.command().arg(state_dir).stdin(stdin).stdout(stdout).spawn()?;
        Ok(Self { pid: Pid::from_child(&child), input, output: Output::new(output) })
    }

    /// Kills it.
    pub(super) fn kill(&self) {
        // It may have ended by itself.
        let _ = kill_process(self.pid, Signal::KILL);
    }

    /// Waits for its end and collects it.
    pub(super) fn collect(self) {
        // Its status says nothing that its report has not.
        let _ = retry_on_intr(|| waitpid(Some(self.pid), WaitOptions::empty()));
    }
}

/// The standard output of an executor; reading fails with `TimedOut` once its report is overdue.
pub(super) struct Output {
    reader: PipeReader,
    until: Instant,
}

impl Output {
    pub(super) fn new(reader: PipeReader) -> Self {
        Self { reader, until: Instant::now() + REPORT }
    }
}

impl Read for Output {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let left = self.until.saturating_duration_since(Instant::now());
        let timeout = Timespec {
            tv_sec: i64::try_from(left.as_secs()).unwrap_or(i64::MAX),
            tv_nsec: left.subsec_nanos().into(),
        };
        match poll(&mut [PollFd::from_borrowed_fd(self.reader.as_fd(), PollFlags::IN)], Some(&timeout))? {
            0 => Err(io::ErrorKind::TimedOut.into()),
            _ => self.reader.read(buffer),
        }
    }
}
