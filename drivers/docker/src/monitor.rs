//! Monitoring of a container: its output while it runs, and its exit.
//!
//! Each container of the driver has one monitor, on a task of the runtime. It never changes the container. While the daemon is away it
//! asks again every second, for as long as the driver tracks the container.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use driver::ExitResult;
use executor::Collector;
use executor::link::Program;
use tokio::sync::watch;

use crate::api::Error;
use crate::daemon::{Daemon, is_missing};
use crate::events::{Cause, cause_of_end};
use crate::exit::{KILLED, by_own_clock, exit_result, now_ns};
use crate::logs::Copier;

const AGAIN: Duration = Duration::from_secs(1);
/// An exit that seems older may be dated by a daemon whose clock is behind, and would seem to precede its signal.
const RECENT_NS: u64 = 500_000_000;

/// The end of a container.
#[derive(Clone, Debug)]
pub(crate) enum End {
    Exited(ExitResult),
    /// The daemon has ended it as it stopped.
    Interrupted,
}

/// A container that is monitored until it ends.
pub(crate) struct MonitoredContainer {
    /// Its id.
    pub(crate) container: String,
    /// Whether its daemon had `live-restore` at its start.
    pub(crate) live_restore: bool,
    /// Whether this driver sent it a signal.
    pub(crate) signalled: Arc<AtomicBool>,
    /// The collector of its output, if it has one.
    pub(crate) collector: Option<Collector>,
    /// The program that collects logs.
    pub(crate) executor: Program,
}

/// Monitors a container until it ends, and sends the result when all its output is written.
pub(crate) async fn run(
    daemon: Arc<Daemon>,
    monitored: MonitoredContainer,
    output: Option<Copier>,
    end: watch::Sender<Option<End>>,
) {
    let (ended, has_ended) = watch::channel(false);
    let wait = async {
        let exit = wait_and_keep_collector(&daemon, &monitored).await;
        ended.send_replace(true);
        exit
    };
    let copy = async {
        if let Some(output) = output {
            output.run(has_ended).await;
        }
    };
    let (exit, ()) = tokio::join!(wait, copy);
    finish_logs(monitored.collector).await;
    end.send_replace(Some(exit));
}

/// Starts the log collector of a container, unless it has none or it is running.
pub(crate) fn collect_logs(collector: Option<&Collector>, executor: &Program) -> std::io::Result<()> {
    if let Some(collector) = collector
        && let Some(command) = collector.prepare(executor)?
    {
        // The runtime reaps it.
        tokio::process::Command::from(command).spawn()?;
    }
    Ok(())
}

/// Waits until a collector has written everything and exited.
pub(crate) async fn finish_logs(collector: Option<Collector>) {
    if let Some(collector) = collector {
        // Fails only when the runtime shuts down.
        let _ = tokio::task::spawn_blocking(move || collector.finish()).await;
    }
}

async fn wait_and_keep_collector(daemon: &Daemon, monitored: &MonitoredContainer) -> End {
    let mut waiting = std::pin::pin!(wait(daemon, monitored));
    let Some(collector) = &monitored.collector else { return waiting.await };
    let mut standby = collector.standby();
    loop {
        let ended = tokio::time::timeout(AGAIN, &mut waiting).await;
        match standby.replace_if_dead(|| collect_logs(Some(collector), &monitored.executor)) {
            Ok(false) => {}
            Ok(true) => tracing::warn!(container = %monitored.container, "replaced a dead log collector"),
            Err(error) => tracing::warn!(container = %monitored.container, %error, "cannot collect logs"),
        }
        if let Ok(end) = ended {
            return end;
        }
    }
}

async fn wait(daemon: &Daemon, monitored: &MonitoredContainer) -> End {
    loop {
        if let Some(exit) = look(daemon, monitored).await {
            return exit;
        }
        if let Ok(connection) = daemon.connect().await
            && let Ok(mut answer) = connection.api.open(connection.wait_call(&monitored.container)).await
        {
            // Whatever it says, a look tells more.
            let _ = answer.report().await;
        }
        if let Some(exit) = look(daemon, monitored).await {
            return exit;
        }
        tokio::time::sleep(AGAIN).await;
    }
}

/// Returns how a container ended; `None` while it runs, and while nobody can tell.
async fn look(daemon: &Daemon, monitored: &MonitoredContainer) -> Option<End> {
    let connection = daemon.connect().await.ok()?;
    let mut state = match connection.state(&monitored.container).await {
        Ok(state) if state.has_ended() => state,
        Err(error) if is_missing(&error) => {
            return Some(End::Exited(ExitResult::unknown("somebody removed the container", now_ns())));
        }
        Ok(_) | Err(_) => return None,
    };

    // Podman's containers do not depend on its service.
    if connection.libpod.is_none() && !state.oom_killed {
        match cause_of_end(&connection, &monitored.container, &state, monitored.live_restore).await {
            Ok(Cause::DaemonStopped) => return Some(End::Interrupted),
            // The daemon may learn of it only after the exit.
            Ok(Cause::OutOfMemory) => state.oom_killed = state.exit_code == KILLED,
            Ok(Cause::Unknown) | Err(Error::Refused { .. }) => {}
            Err(_) => return None,
        }
    }
    let mut exit = exit_result(&state, monitored.signalled.load(Ordering::Relaxed), now_ns());
    if exit.finished_ns + RECENT_NS < now_ns() {
        let info = connection.api.get("/info").await.unwrap_or_default();
        exit.finished_ns = by_own_clock(exit.finished_ns, &info, now_ns());
    }
    Some(End::Exited(exit))
}
