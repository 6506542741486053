//! Progress of image pulls and artifact downloads, as task events.
//!
//! Limits: every event is a write to the servers' log, so the pauses between them grow to [`MAX_PAUSE`].

use std::pin::pin;
use std::time::Duration;

use driver::{Driver, ImagePull, StartError, TaskConfig, TaskHandle};
use model::TaskEventKind;
use tokio::sync::watch;
use tokio::time::{Instant, timeout};

use crate::notes::Notes;

const MIN_PAUSE: Duration = Duration::from_secs(1);
const MAX_PAUSE: Duration = Duration::from_secs(15);

/// Starts a task, and records the pull of its image if there is one.
pub(crate) async fn start_task(
    driver: &dyn Driver,
    task: TaskConfig,
    notes: &Notes,
) -> Result<TaskHandle, StartError> {
    let (sender, mut pull) = watch::channel(ImagePull::default());
    let observer = |progress| drop(sender.send_replace(progress));
    let mut start = driver.start_observed(task, &observer);
    tokio::select! {
        biased;
        _ = pull.changed() => {}
        result = &mut start => return result,
    }

    let subject = format!("Downloading image {}", pull.borrow().image);
    notes.note(TaskEventKind::Driver { message: subject.as_str().into() }).await;
    with_progress(notes, start, || describe_pull(&subject, &pull.borrow())).await
}

/// Awaits `download` and records what `describe` says of it meanwhile.
pub(crate) async fn with_progress<T>(
    notes: &Notes,
    download: impl Future<Output = T>,
    describe: impl Fn() -> String,
) -> T {
    let started = Instant::now();
    let mut download = pin!(download);
    loop {
        let pause = (started.elapsed() / 4).clamp(MIN_PAUSE, MAX_PAUSE);
        if let Ok(result) = timeout(pause, &mut download).await {
            return result;
        }

        let message = format!("{} ({}s)", describe(), started.elapsed().as_secs());
        notes.hook(TaskEventKind::DOWNLOAD_PROGRESS, message).await;
    }
}

/// Appends the received and the expected size to `subject`, as far as they are known.
pub(crate) fn describe_bytes(subject: &str, received: u64, total: Option<u64>) -> String {
    let mebibytes = |bytes: u64| bytes as f64 / f64::from(1 << 20);
    match total.filter(|total| *total >= received) {
        _ if received == 0 => subject.to_owned(),
        Some(total) => format!("{subject}: {:.1} of {:.1} MiB", mebibytes(received), mebibytes(total)),
        None => format!("{subject}: {:.1} MiB", mebibytes(received)),
    }
}

fn describe_pull(subject: &str, pull: &ImagePull) -> String {
    let bytes = describe_bytes(subject, pull.received_bytes, pull.total_bytes);
    if pull.layers == 0 {
        bytes
    } else {
        format!("{bytes}, {} of {} layers", pull.finished_layers, pull.layers)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_known_sizes_are_shown() {
        assert_eq!(describe_bytes("a", 0, None), "a");
        assert_eq!(describe_bytes("a", 1 << 19, Some(2 << 20)), "a: 0.5 of 2.0 MiB");
        assert_eq!(describe_bytes("a", 3 << 20, Some(2 << 20)), "a: 3.0 MiB");
    }
}
