//! The life of a process.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::os::unix::fs::FileExt as _;
use std::process::ExitCode;
use std::time::Duration;

use tokio::signal::unix::{Signal, SignalKind, signal};

use crate::directory::{COUNTS_FILE, READY_FILE};
use crate::{Counts, Work, log};

const REPORT_EVERY: Duration = Duration::from_secs(1);

/// A process that is in its directory, and still has root's rights.
#[derive(Debug)]
pub struct Process {
    /// Its work.
    pub work: Work,
    interrupt: Signal,
    terminate: Signal,
}

/// Runs a process in the directory that its second argument names. If it cannot start, the last line of its log says why.
pub fn main(run: impl AsyncFnOnce(Process) -> io::Result<()>) -> ExitCode {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let outcome = runtime.and_then(|runtime| {
        let outcome = runtime.block_on(async { run(Process::enter()?).await });
        runtime.shutdown_background();
        outcome
    });

    let Err(error) = outcome else { return ExitCode::SUCCESS };
    writeln!(io::stderr(), "cannot start: {error}").ok();
    ExitCode::FAILURE
}

impl Process {
    fn enter() -> io::Result<Self> {
        sandbox::open_files::raise();
        // Without root, the files can be reached only from here.
        std::env::set_current_dir(std::env::args_os().nth(2).unwrap_or_default())?;
        for reload in [SignalKind::hangup(), SignalKind::user_defined1(), SignalKind::user_defined2()] {
            // The handler stays, and does nothing.
            drop(signal(reload)?);
        }
        Ok(Self {
            work: Work::default(),
            interrupt: signal(SignalKind::interrupt())?,
            terminate: signal(SignalKind::terminate())?,
        })
    }

    /// Reports that it is ready, gives up root, and lets the spawned listeners run until SIGINT, SIGTERM or the end of `needed`.
    /// Open work then gets `grace`, or the time until a second signal.
    pub async fn serve(mut self, needed: impl Future<Output = ()>, grace: Duration) -> io::Result<()> {
        let work = self.work.clone();
        tokio::spawn(report(File::create(COUNTS_FILE)?, work.clone()));
        fs::write(READY_FILE, "")?;
        sandbox::user::give_up_root()?;

        tokio::select! {
            () = needed => {}
            () = self.signalled() => {}
        }
        tokio::select! {
            () = work.drain() => return Ok(()),
            () = tokio::time::sleep(grace) => {}
            () = self.signalled() => {}
        }
        log(format_args!("stopping; connections that are still open: {}", work.open()));
        Ok(())
    }

    async fn signalled(&mut self) {
        tokio::select! {
            _ = self.interrupt.recv() => {}
            _ = self.terminate.recv() => {}
        }
    }
}

/// Writes in place and at a fixed length, since the process may no longer replace a file.
async fn report(file: File, work: Work) {
    let mut reported = None;
    loop {
        let counts = Counts { open: work.open() as u64, ..*work.counts() };
        if reported != Some(counts) {
            let text = format!("{:256}", serde_json::to_string(&counts).unwrap_or_default());
            reported = file.write_all_at(text.as_bytes(), 0).ok().map(|()| counts);
        }
        tokio::time::sleep(REPORT_EVERY).await;
    }
}
