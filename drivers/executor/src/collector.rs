//! The log collector: a process that copies a task's output from named pipes into its rotating log files.
//!
//! It is for tasks that Podman or a plugin runs. Like an executor it outlives the agent, so a task never loses its reader.
//! It is found by its control pipe rather than by a pid: the pipe has a reader exactly as long as the collector lives.

use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::fd::AsFd;
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::fs::{Mode, OFlags, open};
use rustix::io::Errno;
use serde::{Deserialize, Serialize};

use crate::RotatingFiles;
use crate::cri_log::CriLog;
use crate::link::Program;

/// The argument that makes an executor a collector.
pub(crate) const MODE: &str = "collect";
/// The timeout for a collector to finish, and the interval at which an idle one checks that its control pipe still exists.
const PATIENCE: Timespec = Timespec { tv_sec: 10, tv_nsec: 0 };
const BUFFER: usize = 16 << 10;
/// Reads of one pipe per wake-up: enough to empty the largest pipe.
const READS: usize = 64;

/// The pipes that a task's output arrives in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Pipes {
    /// One for stdout and one for stderr.
    Plain(PathBuf, PathBuf),
    /// One for both, in the CRI log format.
    Cri(PathBuf),
}

/// Everything needed to start the collector of a task, or to find it again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Collector {
    /// The control pipe, in a directory that only the agent can write to.
    pub control: PathBuf,
    /// The pipes that carry the output.
    pub pipes: Pipes,
    /// The user who writes to the pipes, if not the agent's.
    pub writer: Option<u32>,
    /// Directory of the log files.
    pub dir: PathBuf,
    /// Name of the task.
    pub task: String,
    /// Files kept per stream.
    pub max_files: u32,
    /// Size of one file.
    pub max_bytes: u64,
}

impl Collector {
    /// Creates the pipes and returns the command that starts the collector, or `None` if it is running. The command
    /// inherits the open pipes as its standard streams, so writers need not wait for it. The caller reaps the process.
    ///
    /// # Errors
    /// A pipe or a log file cannot be opened, or something else is in its place.
    pub fn prepare(&self, program: &Program) -> io::Result<Option<Command>> {
        if open_pipe(&self.control, OFlags::WRONLY).is_ok() {
            return Ok(None);
        }
        open_files(&self.dir, &self.task, self.max_files, self.max_bytes)?;
        let pipe = |path| create_pipe(path, self.writer).map(Stdio::from);
        let (format, first, second) = match &self.pipes {
            Pipes::Plain(stdout, stderr) => ("plain", pipe(stdout)?, pipe(stderr)?),
            Pipes::Cri(both) => ("cri", pipe(both)?, Stdio::null()),
        };
        let mut command = Command::new(&program.path);
        command.arg0("nomadctl").args(&program.args).args([MODE, format]).arg(&self.dir).arg(&self.task);
        command.args([self.max_files.to_string(), self.max_bytes.to_string()]).env_clear();
        command.stdin(create_pipe(&self.control, None)?).stdout(first).stderr(second);
        Ok(Some(command))
    }

    /// Has the collector write what is left and exit, then removes the pipes. Blocks for at most ten seconds.
    pub fn finish(&self) {
        if let Ok(mut control) = open_pipe(&self.control, OFlags::WRONLY)
            && control.write_all(b"\n").is_ok()
        {
            // The write end reports an error once the reader is gone.
            while poll(&mut [PollFd::new(&control, PollFlags::empty())], Some(&PATIENCE)) == Err(Errno::INTR)
            {
            }
        }
        for path in [&self.control].into_iter().chain(self.output_pipes()) {
            // An earlier call may have removed it.
            let _ = fs::remove_file(path);
        }
    }

    /// Returns the means to replace the collector, should it die.
    #[must_use]
    pub fn standby(&self) -> Standby<'_> {
        let pipes = self.output_pipes().into_iter().filter_map(|path| open_pipe(path, OFlags::RDONLY).ok());
        Standby { collector: self, pipes: Some(pipes.collect()) }
    }

    fn output_pipes(&self) -> Vec<&PathBuf> {
        match &self.pipes {
            Pipes::Plain(stdout, stderr) => vec![stdout, stderr],
            Pipes::Cri(both) => vec![both],
        }
    }
}

/// The agent's hold on a collector's pipes, so that output waits in them until a dead collector is replaced.
#[derive(Debug)]
pub struct Standby<'a> {
    collector: &'a Collector,
    /// Released while no collector can be started, since the task would block on a full pipe.
    pipes: Option<Vec<File>>,
}

impl Standby<'_> {
    /// Calls `start` if the collector has died, and returns whether it was replaced.
    ///
    /// # Errors
    /// Only the first of a series of failures of `start`.
    pub fn replace_if_dead(&mut self, start: impl FnOnce() -> io::Result<()>) -> io::Result<bool> {
        // One that was told to finish has no control pipe.
        let has_no_reader = |error: io::Error| error.raw_os_error() == Some(Errno::NXIO.raw_os_error());
        if !open_pipe(&self.collector.control, OFlags::WRONLY).is_err_and(has_no_reader) {
            return Ok(false);
        }
        if let Err(error) = start() {
            return if self.pipes.take().is_some() { Err(error) } else { Ok(false) };
        }
        self.pipes = self.collector.standby().pipes;
        Ok(true)
    }
}

fn create_pipe(path: &Path, owner: Option<u32>) -> io::Result<File> {
    sandbox::streams::ensure_fifo(path)?;
    // Opened for writing too, so that it does not end between two writers.
    let pipe = open_pipe(path, OFlags::RDWR)?;
    std::os::unix::fs::fchown(&pipe, owner, None)?;
    Ok(pipe)
}

fn open_pipe(path: &Path, access: OFlags) -> io::Result<File> {
    let flags = access | OFlags::NONBLOCK | OFlags::NOFOLLOW | OFlags::CLOEXEC;
    let file = File::from(open(path, flags, Mode::empty())?);
    if !file.metadata()?.file_type().is_fifo() {
        return Err(io::Error::other(format!("{} is not a named pipe", path.display())));
    }
    Ok(file)
}

fn open_files(dir: &Path, task: &str, max_files: u32, max_bytes: u64) -> io::Result<[RotatingFiles; 2]> {
    let (stdout, stderr) = (format!("{task}.stdout"), format!("{task}.stderr"));
    RotatingFiles::open_both(dir, [stdout.as_str(), stderr.as_str()], max_files, max_bytes)
}

/// Runs the collector with the arguments that [`Collector::prepare`] gave it; `None` if it cannot start.
pub(crate) fn run(args: &[OsString]) -> Option<()> {
    let [format, dir, task, max_files, max_bytes] = args else { return None };
    sandbox::session::close_inherited();
    let _ = sandbox::session::leave_session();
    let (max_files, max_bytes) = (max_files.to_str()?.parse().ok()?, max_bytes.to_str()?.parse().ok()?);
    let mut files = open_files(Path::new(dir), task.to_str()?, max_files, max_bytes).ok()?;
    let mut cri = (format == "cri").then(CriLog::default);
    let control = File::from(io::stdin().as_fd().try_clone_to_owned().ok()?);
    let all = [control.as_fd(), rustix::stdio::stdout(), rustix::stdio::stderr()];
    let watched = if cri.is_some() { &all[..2] } else { &all[..] };
    let mut polled: Vec<PollFd<'_>> = watched.iter().map(|fd| PollFd::new(fd, PollFlags::IN)).collect();
    let mut buffer = [0; BUFFER];
    loop {
        let idle = poll(&mut polled, Some(&PATIENCE)) == Ok(0);
        for (stream, pipe) in watched[1..].iter().enumerate() {
            for _ in 0..READS {
                let Ok(read @ 1..) = rustix::io::read(pipe, &mut buffer) else { break };
                match &mut cri {
                    Some(log) => {
                        let decoded = log.decode(&buffer[..read]);
                        files.iter_mut().zip(decoded).for_each(|(files, bytes)| files.append(&bytes));
                    }
                    None => files[stream].append(&buffer[..read]),
                }
            }
        }
        let abandoned = idle && control.metadata().is_ok_and(|pipe| pipe.nlink() == 0);
        if abandoned || !polled[0].revents().is_empty() {
            return Some(());
        }
    }
}
