//! Garbage collection of images: one is removed some time after its last task has ended.
//!
//! A file lists the images that tasks have used, so that a restarted agent still removes them; their delay then begins again.
//! Limits: an image stays if a container uses it, or if it has several tags and no task used one of them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use std::{fs, io};

use driver::TaskId;
use parking_lot::Mutex;
use serde_json::{Value, json};
use text::percent_encode;
use tokio::task::{AbortHandle, JoinSet};

use crate::api::Error;
use crate::daemon::{Connection, Daemon, reason, status};
use crate::record::Records;

/// The file in the driver's state directory. It has no extension, which tells it from the records of containers.
const FILE: &str = "images";

/// The collector of one agent's images.
pub(crate) struct ImageGc {
    daemon: Arc<Daemon>,
    /// The time for which an unused image is kept; `None` is forever.
    delay: Option<Duration>,
    usage: Arc<Mutex<Usage>>,
    removals: Mutex<JoinSet<()>>,
}

/// The use of images, by their ids.
#[derive(Default)]
struct Usage {
    state_dir: PathBuf,
    /// The names by which tasks asked for each image. This is the content of the file.
    names: BTreeMap<String, BTreeSet<String>>,
    tasks: BTreeMap<String, BTreeSet<TaskId>>,
    scheduled: BTreeMap<String, AbortHandle>,
}

impl ImageGc {
    pub(crate) fn new(daemon: Arc<Daemon>, delay: Option<Duration>, state_dir: &Path) -> Self {
        let saved = fs::read(state_dir.join(FILE)).unwrap_or_default();
        let names = serde_json::from_slice(&saved).unwrap_or_default();
        let usage = Usage { state_dir: state_dir.to_owned(), names, ..Usage::default() };
        Self { daemon, delay, usage: Arc::new(Mutex::new(usage)), removals: Mutex::default() }
    }

    /// Keeps an image for a task, which asked for it by `name`.
    pub(crate) fn retain(&self, image: &str, name: Option<&str>, task: &TaskId) {
        if self.delay.is_none() {
            return;
        }

        let mut usage = self.usage.lock();
        usage.tasks.entry(image.to_owned()).or_default().insert(task.clone());
        if let Some(removal) = usage.scheduled.remove(image) {
            removal.abort();
        }

        let is_new = !usage.names.contains_key(image);
        let names = usage.names.entry(image.to_owned()).or_default();
        if name.is_some_and(|name| names.insert(short_name(name).to_owned())) || is_new {
            usage.save();
        }
    }

    /// Releases a task's image, and schedules its removal if no other task uses it.
    pub(crate) fn release(&self, image: &str, task: &TaskId) {
        let mut usage = self.usage.lock();
        let Some(tasks) = usage.tasks.get_mut(image) else { return };
        tasks.remove(task);
        if tasks.is_empty() {
            usage.tasks.remove(image);
            self.schedule(&mut usage, image);
        }
    }

    /// Schedules the removals that an earlier agent left, or that failed because the daemon was away.
    pub(crate) fn resume(&self, records: &Records) {
        let mut usage = self.usage.lock();
        let is_idle =
            |image: &&String| !usage.tasks.contains_key(*image) && !usage.scheduled.contains_key(*image);
        let mut idle: BTreeSet<String> = usage.names.keys().filter(is_idle).cloned().collect();
        if idle.is_empty() {
            return;
        }

        // The tasks of an earlier agent may not be recovered yet.
        let files::Listing { found, error: None } = records.all() else { return };
        for record in found {
            idle.remove(&record.image);
        }
        for image in idle {
            self.schedule(&mut usage, &image);
        }
    }

    fn schedule(&self, usage: &mut Usage, image: &str) {
        let Some(delay) = self.delay else { return };
        let removal =
            remove_later(Arc::clone(&self.daemon), Arc::clone(&self.usage), image.to_owned(), delay);

        let mut removals = self.removals.lock();
        while removals.try_join_next().is_some() {}
        usage.scheduled.insert(image.to_owned(), removals.spawn(removal));
    }
}

impl Usage {
    fn save(&self) {
        if let Err(error) = self.write() {
            tracing::warn!(%error, "cannot record the images in use: a restart may leave some behind");
        }
    }

    fn write(&self) -> io::Result<()> {
        fs::create_dir_all(&self.state_dir)?;
        files::write_atomic_unsynced(&self.state_dir.join(FILE), serde_json::to_vec(&self.names)?, 0o600)
    }
}

async fn remove_later(daemon: Arc<Daemon>, usage: Arc<Mutex<Usage>>, image: String, delay: Duration) {
    tokio::time::sleep(delay).await;
    let names = usage.lock().names.get(&image).cloned().unwrap_or_default();

    let is_settled = match daemon.connect().await {
        Ok(connection) => remove(&connection, &image, &names).await.err().is_none_or(|error| {
            tracing::debug!(image, reason = reason(&error), "an unused image stays");
            matches!(status(&error), Some(400..500))
        }),
        Err(_) => false,
    };

    let mut usage = usage.lock();
    if usage.scheduled.remove(&image).is_some() && is_settled {
        usage.names.remove(&image);
        usage.save();
    }
}

async fn remove(connection: &Connection, image: &str, names: &BTreeSet<String>) -> Result<(), Error> {
    // The daemon removes an image with several names only by force.
    let force = names.len() > 1 && is_only_ours(connection, image, names).await?;
    connection.api.order("DELETE", &format!("/images/{image}?force={force}")).await
}

/// Whether tasks have used every tag of an image, and no container of anybody else needs it.
async fn is_only_ours(connection: &Connection, image: &str, names: &BTreeSet<String>) -> Result<bool, Error> {
    let details = connection.api.get(&format!("/images/{image}/json")).await?;
    let filter = percent_encode(&json!({ "ancestor": [image] }).to_string());
    let containers = connection.api.get(&format!("/containers/json?all=true&filters={filter}")).await?;

    let mut tags = details["RepoTags"].as_array().into_iter().flatten().filter_map(Value::as_str);
    Ok(tags.all(|tag| names.contains(short_name(tag))) && containers.as_array().is_none_or(Vec::is_empty))
}

/// Drops the default registry from a name, as the daemon does in tags.
fn short_name(name: &str) -> &str {
    let defaults = ["index.docker.io/", "docker.io/", "library/"];
    defaults.into_iter().fold(name, |name, prefix| name.strip_prefix(prefix).unwrap_or(name))
}
