//! Stopping a cluster in this process: slow tasks are named, and another Ctrl-C kills them.

use std::time::Duration;

use agent::dev::leftovers::{Abandoned, clean};
use agent::dev::owner::Record;
use agent::dev::{DevCluster, DevOptions, Tasks};
use frontend::{CommandError, Context, Ui};
use model::JobKey;
use telemetry::log;
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::{sleep, timeout};

use super::DevArgs;

/// The time between two looks at the tasks. Until the first, Ctrl-C kills nothing: wrappers such as `npm run` repeat the signal.
const LOOK_INTERVAL: Duration = Duration::from_secs(1);
const MAX_NAMED: usize = 5;

/// Stops the tasks and the agents.
pub(super) async fn shut_down(cluster: DevCluster, start_order: Vec<JobKey>, ui: &Ui) {
    let tasks = cluster.tasks();
    tokio::select! {
        () = cluster.shutdown(start_order) => {}
        never = attend(&tasks, ui) => never,
    }
}

/// Ends what a killed cluster has left running, and returns its record.
pub(super) async fn abandoned(
    cluster: Abandoned,
    args: &DevArgs,
    context: &Context<'_>,
) -> Result<Record, CommandError> {
    match cluster {
        Abandoned::Temporary(record) => {
            clean(&record).await;
            Ok(record)
        }
        Abandoned::Kept(dir) => {
            let options = DevOptions { http_port: 0, ..args.options(Some(dir), context)? };
            log::start(&options.config.log_settings().map_err(CommandError::caused_by)?)
                .map_err(CommandError::caused_by)?;
            let cluster = DevCluster::start(options).await.map_err(CommandError::caused_by)?;
            let record = cluster.record().clone();
            shut_down(cluster, Vec::new(), context.ui).await;
            Ok(record)
        }
    }
}

async fn attend(tasks: &Tasks, ui: &Ui) -> ! {
    sleep(LOOK_INTERVAL).await;
    let Ok(mut interrupts) = signal(SignalKind::interrupt()) else { std::future::pending().await };

    let mut named = Vec::new();
    loop {
        let running = tasks.running();
        if running != named && !running.is_empty() {
            ui.print(&format!("    Waiting for {}. Ctrl-C kills what is left.", summary(&running)));
            named = running;
        }
        if timeout(LOOK_INTERVAL, interrupts.recv()).await.is_ok() {
            break;
        }
    }

    // Poststop tasks start afterwards.
    loop {
        tasks.kill().await;
        sleep(LOOK_INTERVAL).await;
    }
}

fn summary(names: &[String]) -> String {
    match names.split_at(names.len().min(MAX_NAMED)) {
        (all, []) => all.join(", "),
        (first, rest) => format!("{} and {} more", first.join(", "), rest.len()),
    }
}
