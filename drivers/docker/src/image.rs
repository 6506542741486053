//! Images: there when a task needs one, gone some time after the last task that used it.
//!
//! Limits: an agent that is restarted while an unused image waits to be removed does not remove it.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use driver::{StartError, TaskConfig, TaskId};
use futures::{StreamExt, stream};
use parking_lot::Mutex;
use sandbox::beneath::{Links, Root};
use tokio::io::AsyncReadExt;
use tokio::task::{AbortHandle, JoinSet};

use crate::api::Call;
use crate::auth;
use crate::config::Config;
use crate::daemon::{Connection, Daemon, is_missing, reason};
use crate::pull::{Pull, Pulls};
use crate::settings::DockerSettings;

/// Bytes of an archive that are read at a time.
const CHUNK: usize = 256 << 10;

/// The images of one agent's tasks.
pub(crate) struct Images {
    daemon: Arc<Daemon>,
    /// The time for which an unused image is kept; `None` is forever.
    delay: Option<Duration>,
    pulls: Pulls,
    used: Arc<Mutex<Used>>,
    removals: Mutex<JoinSet<()>>,
}

/// The tasks that use each image, and the pending removals.
#[derive(Debug, Default)]
struct Used {
    tasks: BTreeMap<String, BTreeSet<TaskId>>,
    leaving: BTreeMap<String, AbortHandle>,
}

impl Images {
    pub(crate) fn new(daemon: Arc<Daemon>, delay: Option<Duration>) -> Self {
        let (pulls, used, removals) = (Pulls::default(), Arc::default(), Mutex::default());
        Self { daemon, delay, pulls, used, removals }
    }

    /// Returns the id of a task's image, which is there from now on until [`Images::release`].
    ///
    /// # Errors
    /// [`StartError::Fatal`] for an image that does not exist.
    pub(crate) async fn acquire(
        &self,
        connection: &Connection,
        settings: &DockerSettings,
        config: &Config,
        task: &TaskConfig,
    ) -> Result<String, StartError> {
        if let Some(archive) = config.filled("load") {
            load(connection, &task.dirs.local, &archive).await?;
        }
        // What has a tag that moves is asked for again, unless it came as a file.
        let moves = config.image.ends_with(":latest") && config.filled("load").is_none();
        let local =
            if moves || config.on("force_pull") { None } else { self.find(connection, config).await? };
        let id = match local {
            Some(id) => id,
            None => {
                self.pull(connection, settings, config, Vec::new()).await?;
                let found = self.find(connection, config).await?;
                found
                    .ok_or_else(|| StartError::Recoverable(format!("image {} is gone again", config.image)))?
            }
        };
        self.retain(&id, &task.id);
        Ok(id)
    }

    async fn find(&self, connection: &Connection, config: &Config) -> Result<Option<String>, StartError> {
        match connection.image_id(&config.image).await {
            Ok(id) => Ok(Some(id)),
            Err(error) if is_missing(&error) => Ok(None),
            Err(error) => Err(StartError::Recoverable(reason(&error))),
        }
    }

    pub(crate) async fn pull(
        &self,
        connection: &Connection,
        settings: &DockerSettings,
        config: &Config,
        parameters: Vec<(&'static str, String)>,
    ) -> Result<(), StartError> {
        let credentials = match auth::credentials(settings, config).await {
            Ok(credentials) => credentials,
            Err(reason) if config.on("auth_soft_fail") => {
                tracing::warn!(image = config.image, reason, "pulling without credentials");
                None
            }
            Err(reason) => {
                return Err(StartError::Fatal(format!("no credentials for {}: {reason}", config.image)));
            }
        };
        let pull = Pull {
            image: config.image.clone(),
            credentials,
            parameters,
            timeout: config.duration("image_pull_timeout").unwrap_or(settings.pull_timeout),
            activity: settings.pull_activity_timeout,
        };
        self.pulls.pull(connection, pull).await.map_err(|error| match error.is_final {
            true => StartError::Fatal(error.to_string()),
            false => StartError::Recoverable(error.to_string()),
        })
    }

    /// Keeps an image for a task.
    pub(crate) fn retain(&self, image: &str, task: &TaskId) {
        let mut used = self.used.lock();
        used.tasks.entry(image.to_owned()).or_default().insert(task.clone());
        if let Some(removal) = used.leaving.remove(image) {
            removal.abort();
        }
    }

    /// Lets go of a task's image; the last one to do so has it removed after the delay.
    pub(crate) fn release(&self, image: &str, task: &TaskId) {
        let mut used = self.used.lock();
        let Some(tasks) = used.tasks.get_mut(image) else { return };
        tasks.remove(task);
        if !tasks.is_empty() {
            return;
        }
        used.tasks.remove(image);
        let Some(delay) = self.delay else { return };
        let removal = remove_later(Arc::clone(&self.daemon), Arc::clone(&self.used), image.to_owned(), delay);
        let mut removals = self.removals.lock();
        while removals.try_join_next().is_some() {}
        used.leaving.insert(image.to_owned(), removals.spawn(removal));
    }
}

async fn remove_later(daemon: Arc<Daemon>, used: Arc<Mutex<Used>>, image: String, delay: Duration) {
    tokio::time::sleep(delay).await;
    // From here on nobody can call it back: a task that comes now pulls the image again.
    if used.lock().leaving.remove(&image).is_none() {
        return;
    }
    let Ok(connection) = daemon.connect().await else { return };
    match connection.api.order("DELETE", &format!("/images/{image}")).await {
        Ok(()) => tracing::debug!(image, "removed an image that no task uses"),
        // Somebody else uses it, or it has several names.
        Err(error) => tracing::debug!(image, reason = reason(&error), "an unused image stays"),
    }
}

/// Loads an archive of images from below a directory, and returns the daemon's last message.
pub(crate) async fn load(connection: &Connection, local: &Path, archive: &str) -> Result<String, StartError> {
    let failed = |reason: String| StartError::Fatal(format!("cannot load {archive:?}: {reason}"));
    // The file may have been put there by anybody who can write to the allocation.
    let file = Root::open(local).and_then(|root| root.open_file(Path::new(archive), Links::Inside));
    let file = tokio::fs::File::from_std(file.map_err(|error| failed(error.to_string()))?);
    let chunks = stream::try_unfold(file, |mut file| async move {
        let mut chunk = Vec::with_capacity(CHUNK);
        let read = (&mut file).take(CHUNK as u64).read_to_end(&mut chunk).await?;
        Ok::<_, std::io::Error>((read > 0).then(|| (Bytes::from(chunk), file)))
    });
    let call = Call::new("POST", "/images/load?quiet=true").chunks(chunks.boxed());
    let news = connection.api.open(call).await.map_err(|error| failed(reason(&error)))?;
    news.last_words().await.map_err(|error| failed(reason(&error)))
}
