//! The watch on pause containers. Docker takes a group's link and ports away with its pause container, and leaves its tasks running.

use std::sync::Arc;
use std::time::Duration;

use lifecycle::alloc::{Event, Pause};
use tokio::sync::mpsc;

use crate::message::Message;
use crate::notes::Notes;
use crate::shared::Shared;
use crate::task::dev_endpoint;

const INTERVAL: Duration = Duration::from_secs(2);

/// Has the network of a bridge group made again when somebody stops or restarts its pause container.
pub(crate) async fn watch_holders(shared: Arc<Shared>, inbox: mpsc::Sender<Message>) {
    let Some(docker) = &shared.networks.dev else { return };
    loop {
        tokio::time::sleep(INTERVAL).await;
        for (alloc, task) in shared.allocs.running() {
            let is_shared = dev_endpoint(&shared, &alloc, &task).is_some_and(|place| place.is_shared);
            if is_shared && docker.daemon.is_cut_off(&alloc.task_id(&task)).await {
                Notes::new(inbox.clone(), alloc.id, &task).tell_alloc(Event::Pause(Pause::NetworkLost)).await;
            }
        }
    }
}
