//! The image of a task: from local storage, a registry or an archive.

use std::path::Path;

use bytes::Bytes;
use driver::{PullObserver, StartError, TaskConfig};
use futures::{StreamExt, stream};
use sandbox::beneath::{Links, Root};
use tokio::io::AsyncReadExt;

use crate::api::Call;
use crate::auth;
use crate::config::Config;
use crate::daemon::{Connection, is_missing, reason};
use crate::image_gc::ImageGc;
use crate::pull::{Pull, Pulls};
use crate::settings::DockerSettings;

/// Bytes of an archive that are read at a time.
const CHUNK: usize = 256 << 10;

/// The images of one agent's tasks.
pub(crate) struct Images {
    pulls: Pulls,
    pub(crate) gc: ImageGc,
}

impl Images {
    pub(crate) fn new(gc: ImageGc) -> Self {
        Self { pulls: Pulls::default(), gc }
    }

    /// Returns the id of a task's image, which is there from now on until [`ImageGc::release`].
    ///
    /// # Errors
    /// [`StartError::Fatal`] for an image that does not exist.
    pub(crate) async fn acquire(
        &self,
        connection: &Connection,
        settings: &DockerSettings,
        config: &Config,
        task: &TaskConfig,
        observer: PullObserver<'_>,
    ) -> Result<String, StartError> {
        if let Some(archive) = config.filled("load") {
            load(connection, &task.dirs.local, &archive).await?;
        }
        // What has a tag that moves is asked for again, unless it came as a file.
        let moves = config.image.ends_with(":latest")
            && config.filled("load").is_none()
            && !settings.prefers_local_images;
        let local = if (moves && task.may_pull) || config.on("force_pull") {
            None
        } else {
            self.find(connection, config).await?
        };
        let id = match local {
            Some(id) => id,
            None => {
                require_pull(config, task)?;
                self.pull(connection, settings, config, Vec::new(), observer).await?;
                let found = self.find(connection, config).await?;
                found
                    .ok_or_else(|| StartError::Recoverable(format!("image {} is gone again", config.image)))?
            }
        };
        self.gc.retain(&id, Some(&config.image), &task.id);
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
        observer: PullObserver<'_>,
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
        self.pulls.pull(connection, pull, observer).await.map_err(|error| match error.is_final {
            true => StartError::Fatal(error.to_string()),
            false => StartError::Recoverable(error.to_string()),
        })
    }
}

/// Refuses a pull that the client has ruled out.
pub(crate) fn require_pull(config: &Config, task: &TaskConfig) -> Result<(), StartError> {
    if task.may_pull {
        return Ok(());
    }
    Err(StartError::Recoverable(format!(
        "cannot pull {}: this node's container daemon could reach isolated namespaces; see the node's conditions",
        config.image
    )))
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
