//! Fetching images: once, however many tasks wait for the same one.

use std::sync::Arc;
use std::time::Duration;

use driver::{ImagePull, PullObserver};
use futures::future::{BoxFuture, FutureExt, Shared};
use parking_lot::Mutex;
use text::percent_encode;
use tokio::sync::watch;

use crate::api::Call;
use crate::auth::Credentials;
use crate::daemon::{Connection, reason, status};
use crate::layers::Layers;

/// An error from pulling an image.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("failed to pull {image}: {reason}")]
pub(crate) struct PullError {
    image: String,
    reason: String,
    /// Whether the registry said that there is no such image for us.
    pub(crate) is_final: bool,
}

/// An image to pull, with its credentials and timeouts.
#[derive(Clone, PartialEq)]
pub(crate) struct Pull {
    pub(crate) image: String,
    /// Part of what is the same: nobody gets an image by the password of another.
    pub(crate) credentials: Option<Credentials>,
    /// Further query parameters, for Podman.
    pub(crate) parameters: Vec<(&'static str, String)>,
    pub(crate) timeout: Duration,
    /// Longest silence.
    pub(crate) activity: Duration,
}

#[derive(Clone)]
struct Running {
    result: Shared<BoxFuture<'static, Result<(), PullError>>>,
    progress: watch::Receiver<ImagePull>,
}

/// Pulls under way.
#[derive(Default)]
pub(crate) struct Pulls {
    running: Arc<Mutex<Vec<(Pull, Running)>>>,
}

impl Pulls {
    /// Fetches an image, or waits for the same pull of another task.
    pub(crate) async fn pull(
        &self,
        connection: &Connection,
        pull: Pull,
        observer: PullObserver<'_>,
    ) -> Result<(), PullError> {
        let Running { mut result, mut progress } = {
            let mut running = self.running.lock();
            // Those that have ended, and those that everybody gave up.
            running.retain(|(_, other)| {
                other.result.peek().is_none() && other.result.strong_count().is_some_and(|n| n > 1)
            });
            match running.iter().find(|(other, _)| *other == pull) {
                Some((_, other)) => other.clone(),
                None => {
                    let (sender, progress) = watch::channel(Layers::default().progress(&pull.image));
                    let new = Running {
                        result: fetch(connection.clone(), pull.clone(), sender).boxed().shared(),
                        progress,
                    };
                    running.push((pull, new.clone()));
                    new
                }
            }
        };

        loop {
            observer(progress.borrow_and_update().clone());
            tokio::select! {
                result = &mut result => return result,
                Ok(()) = progress.changed() => {}
            }
        }
    }
}

async fn fetch(
    connection: Connection,
    pull: Pull,
    progress: watch::Sender<ImagePull>,
) -> Result<(), PullError> {
    let Pull { image, credentials, timeout, activity, .. } = pull.clone();
    let failed = |reason: String, is_final| PullError { image: image.clone(), reason, is_final };
    let refused = |error| {
        let reason = reason(&error);
        let unknown = ["not found", "manifest unknown", "access denied", "did not resolve to an alias"];
        let is_final = status(&error) == Some(404) || unknown.iter().any(|text| reason.contains(text));
        failed(reason, is_final)
    };
    if let Some(libpod) = &connection.libpod {
        return libpod.pull(&pull).await.map_err(refused);
    }
    let mut call = Call::new("POST", &format!("/images/create?fromImage={}", percent_encode(&image)));
    if let Some(credentials) = credentials {
        call = call.header("X-Registry-Auth", &credentials.header());
    }
    let all = async {
        let silent = |_| failed(format!("no progress for {}s", activity.as_secs()), false);
        let opened = tokio::time::timeout(activity, connection.api.open(call)).await;
        let mut news = opened.map_err(silent)?.map_err(refused)?;
        let mut layers = Layers::default();
        loop {
            let report = tokio::time::timeout(activity, news.report()).await.map_err(silent)?;
            let Some(report) = report.map_err(refused)? else { return Ok::<_, PullError>(()) };
            layers.update(&report);
            progress.send_replace(layers.progress(&image));
        }
    };
    match tokio::time::timeout(timeout, all).await {
        Ok(pulled) => pulled,
        Err(_) => Err(failed(format!("not finished within {}s", timeout.as_secs()), false)),
    }
}
