//! The loop. The kernel's notifications wake it, and a timer covers what sends none, such as the old `iptables`.
//!
//! Limits: after a round it rests for as long as that took, so a storm of events cannot keep allocations from their networks.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use model::ConditionKind;
use sandbox::cgroup::Hierarchies;
use sandbox::host_events::HostEvents;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, sleep_until};

use super::addresses::Addresses;
use super::limits;
use crate::message::Message;
use crate::network;
use crate::shared::Shared;

const EVERY: Duration = Duration::from_secs(30);
/// The time until the next round while something is not in order.
const RETRY: Duration = Duration::from_secs(2);
/// One change causes many notifications.
const SETTLE: Duration = Duration::from_millis(100);
const LONGEST_REST: Duration = Duration::from_secs(1);

/// Runs for ever.
pub(crate) async fn run(shared: Arc<Shared>, engine: mpsc::Sender<Message>) {
    let (interfaces, firewall, files) =
        (HostEvents::of_interfaces(), HostEvents::of_firewall(), HostEvents::of_files());
    let mut addresses = Addresses::new(shared.db.stand_in());
    let (mut due, mut has_network_changed) = (Instant::now(), true);
    loop {
        let began = Instant::now();
        network::host_directories()
            .into_iter()
            .chain(cgroup_directories(&shared))
            .for_each(|dir| files.watch(&dir));
        has_network_changed |= interfaces.drain() | firewall.drain() | files.drain();
        if due <= began {
            (due, has_network_changed) = (began + EVERY, true);
            shared.volumes.recheck.notify_one();
        }

        report_removed_volumes(&shared);
        let mut is_in_order = true;
        if has_network_changed {
            network::find_fetchers(&shared).await;
            network::fetcher_directories(&shared).await.iter().for_each(|dir| files.watch(dir));
            is_in_order &= network::repair(&shared).await;
            is_in_order &= network::repair_files(&shared).await;
            is_in_order &= addresses.follow(&shared, &engine).await;
        }
        if network::check_dns_path(&shared).await {
            is_in_order &= network::repair(&shared).await;
        }
        is_in_order &= limits::keep(&shared).await;
        if !is_in_order {
            due = due.min(Instant::now() + RETRY);
        }

        sleep(began.elapsed().min(LONGEST_REST)).await;
        has_network_changed = tokio::select! {
            () = interfaces.changed() => true,
            () = firewall.changed() => true,
            () = files.changed() => true,
            () = shared.tasks_changed.notified() => false,
            () = sleep_until(due) => true,
        };
        sleep(SETTLE).await;
    }
}

/// Reports a host volume that has left the configuration while a task uses it.
fn report_removed_volumes(shared: &Shared) {
    const SUBJECT: &str = "removed-host-volumes";

    let node = shared.node.current();
    let mut used = shared.allocs.host_volumes().into_iter();
    if let Some(name) =
        used.find(|name| !node.host_volumes.contains_key(name.as_str()) && !shared.volumes.has(name))
    {
        let message = format!(
            "host volume {name} is in use but no longer configured, so tasks that mount it cannot restart"
        );
        shared.conditions.report_lasting(ConditionKind::Volume, SUBJECT, &message);
    } else {
        shared.conditions.retain(ConditionKind::Volume, |subject| subject != SUBJECT);
    }
}

/// Returns the groups above those of tasks, in which systemd may switch controllers off or reset a weight.
fn cgroup_directories(shared: &Shared) -> Vec<PathBuf> {
    let Some(parent) = &shared.config.cgroup_parent else { return Vec::new() };
    let dir = Hierarchies::recent().ok().and_then(|host| host.directory(None, parent));
    dir.iter().flat_map(|dir| dir.ancestors().take(parent.split('/').count())).map(PathBuf::from).collect()
}
