//! External plugins in the client: launching them, and recording their drivers' task events.

use std::sync::Arc;

use model::{Name, Node, TaskEventKind};
use plugin::{Host, Plugins, TaskEvent};
use tokio::sync::mpsc;

use crate::Config;
use crate::config::driver_table::external_dir;
use crate::message::Message;
use crate::notes::Notes;
use crate::shared::Shared;
use crate::task::DENIED_ENVIRONMENT;

/// Launches the configured plugins. The client must hold the lock on its state directory.
pub(crate) async fn start(config: &Config, node: &Node) -> Arc<Plugins> {
    let mut denied_environment = config.drivers.denied_environment.clone();
    denied_environment.extend(DENIED_ENVIRONMENT.map(str::to_owned));
    let host = Host {
        state_dir: external_dir(&config.state_dir),
        executor: config.executor.clone(),
        cores: node.resources.cores.clone(),
        cpu_mhz: node.resources.cpu_mhz,
        denied_environment,
    };
    Arc::new(Plugins::start(config.drivers.external.clone(), host).await)
}

/// Adds what drivers say about their tasks to the tasks' events.
pub(crate) async fn record_events(shared: Arc<Shared>, inbox: mpsc::Sender<Message>) {
    let Some(plugins) = shared.drivers.plugins() else { return };
    while let Some(TaskEvent { task, message }) = plugins.next_event().await {
        if let Ok(alloc) = task.alloc.parse() {
            let notes = Notes::new(inbox.clone(), alloc, &Name::from(task.task));
            notes.note(TaskEventKind::Driver { message: message.into() }).await;
        }
    }
}
