//! Containers that no task belongs to any more: of a killed agent, or of a removal that failed.
//!
//! Only those that carry the label of this very agent are looked at: several agents may share a daemon.

use std::path::Path;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use serde_json::{Value, json};
use text::percent_encode;

use crate::address::Address;
use crate::container::{AGENT_LABEL, TASK_LABEL};
use crate::daemon::{Daemon, reason};
use crate::exit::now_ns;
use crate::record::{Record, Records};
use crate::settings::Dangling;
use crate::tasks::{RemoveError, Tasks, remove, remove_container};

/// Looks for such containers now and then.
pub(crate) struct Reaper {
    rules: Option<Dangling>,
    last: Mutex<Instant>,
    /// The records of forgotten allocations whose containers a sweep has yet to remove.
    forgotten: Mutex<Vec<Record>>,
}

impl Reaper {
    pub(crate) fn new(rules: Option<Dangling>) -> Self {
        Self { rules, last: Mutex::new(Instant::now()), forgotten: Mutex::default() }
    }

    /// Finishes a sweep that failed. Removes what is dangling, if the last look is long enough ago.
    pub(crate) async fn run_if_due(&self, daemon: &Daemon, tasks: &Tasks) {
        self.remove_forgotten(daemon, tasks).await;
        let Some(rules) = &self.rules else { return };
        {
            let mut last = self.last.lock();
            if last.elapsed() < rules.period {
                return;
            }
            *last = Instant::now();
        }
        let newest =
            now_ns().saturating_sub(u64::try_from(rules.creation_grace.as_nanos()).unwrap_or(u64::MAX));
        let is_old = |container: &Value| {
            let created = container["Created"].as_u64().unwrap_or(u64::MAX);
            created.saturating_mul(1_000_000_000) < newest
        };
        if let Err(reason) = reap(daemon, tasks, rules.dry_run, &is_old).await {
            tracing::debug!(reason, "cannot look for dangling containers");
        }
    }

    /// Removes the containers of allocations that are not in `keep`.
    pub(crate) async fn sweep(
        &self,
        daemon: &Daemon,
        tasks: &Tasks,
        keep: impl Fn(&str) -> bool + Send + Sync,
    ) -> Result<Vec<String>, String> {
        let is_unknown = |container: &Value| {
            let alloc = task_of(container).and_then(|task| task.split_once('/')).map(|(alloc, _)| alloc);
            alloc.is_some_and(|alloc| !keep(alloc))
        };
        let reaped = reap(daemon, tasks, false, &is_unknown).await;
        let listing = tasks.records.all();
        let forgotten = listing.found.into_iter().filter(|record| !keep(&record.task.alloc)).collect();
        *self.forgotten.lock() = forgotten;
        self.remove_forgotten(daemon, tasks).await;
        listing.error.map_or(reaped, |error| Err(format!("cannot read the records of containers: {error}")))
    }

    async fn remove_forgotten(&self, daemon: &Daemon, tasks: &Tasks) {
        let forgotten = std::mem::take(&mut *self.forgotten.lock());
        for record in forgotten {
            if tasks.is_tracked(&record.task) {
                continue;
            }
            let removed = async { remove(&daemon.connect().await?, &record).await };
            if removed.await.is_err() || tasks.records.remove(&record.task).is_err() {
                self.forgotten.lock().push(record);
            }
        }
    }
}

fn task_of(container: &Value) -> Option<&str> {
    container["Labels"][TASK_LABEL].as_str()
}

async fn reap(
    daemon: &Daemon,
    tasks: &Tasks,
    dry_run: bool,
    unwanted: &(dyn Fn(&Value) -> bool + Sync),
) -> Result<Vec<String>, String> {
    let connection = daemon.connect().await.map_err(|error| error.to_string())?;
    let ours = format!("{AGENT_LABEL}={}", tasks.agent());
    let filters = percent_encode(&json!({ "label": [ours] }).to_string());
    let path = format!("/containers/json?all=true&filters={filters}");
    let found = connection.api.get(&path).await.map_err(|error| reason(&error))?;
    let mut removed = Vec::new();
    for container in found.as_array().map_or(&[][..], Vec::as_slice) {
        if !unwanted(container) {
            continue;
        }
        let (Some(id), Some(task)) = (container["Id"].as_str(), task_of(container)) else { continue };
        // A container is made before it is tracked: the record comes first, but only tracking counts.
        if tasks.is_tracked_by_name(task) {
            continue;
        }
        if dry_run {
            tracing::info!(task, container = id, "a dangling container would be removed");
            continue;
        }
        match remove_container(&connection, id).await {
            Ok(()) => removed.push(task.to_owned()),
            Err(error) => tracing::warn!(task, container = id, %error, "cannot remove a dangling container"),
        }
    }
    Ok(removed)
}

/// Removes the containers of an agent that is gone, by its records. Returns what could not be removed, as text for people.
/// Blocks; to be called outside of a runtime's own threads or on one for blocking.
#[must_use]
pub fn remove_leftovers(state_dir: &Path) -> Vec<String> {
    remove_recorded(state_dir, Daemon::new)
}

/// As [`remove_leftovers`], for any kind of daemon.
pub(crate) fn remove_recorded(state_dir: &Path, daemon_at: fn(Address) -> Daemon) -> Vec<String> {
    let records = Records::new(state_dir.to_path_buf());
    let files::Listing { found: left, error } = records.all();
    let unread = Vec::from_iter(error.map(|error| format!("records of containers: {error}")));
    if left.is_empty() {
        return unread;
    }
    let remove_all = || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.map_err(|error| vec![error.to_string()])?;
        let failed = runtime.block_on(async {
            let mut failed = unread.clone();
            for record in &left {
                if let Err(reason) = remove_left(record, daemon_at).await {
                    failed.push(format!("container of task {}: {reason}", record.task));
                } else if let Err(error) = records.remove(&record.task) {
                    failed.push(format!("record of task {}: {error}", record.task));
                }
            }
            failed
        });
        if failed.is_empty() { Ok(()) } else { Err(failed) }
    };
    // A thread of its own, because the caller's may belong to a runtime.
    let done = std::thread::scope(|scope| scope.spawn(remove_all).join());
    done.unwrap_or_else(|_| Err(vec!["removing containers panicked".to_owned()])).err().unwrap_or_default()
}

pub(crate) async fn remove_left(
    record: &Record,
    daemon_at: fn(Address) -> Daemon,
) -> Result<(), RemoveError> {
    let daemon = daemon_at(Address { endpoint: record.endpoint.clone(), tls: record.tls.clone() });
    let connection = daemon.connect().await?;
    tokio::time::timeout(Duration::from_secs(30), remove(&connection, record))
        .await
        .map_err(|_| RemoveError::Timeout)?
}
