//! The wait for the tasks whose namespaces a task joins with `task:NAME`. The main tasks of a group start side by side.
//!
//! Limits: [`JOIN_TIMEOUT`] for each, counted anew once its image is there.

use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use driver::{StartError, TaskId};
use parking_lot::Mutex;
use serde_json::Value;

use crate::config::Config;
use crate::container;
use crate::daemon::Connection;
use crate::tasks::AGAIN;

const JOIN_TIMEOUT: Duration = Duration::from_mins(1);

/// The tasks that are worth a longer wait, since they are getting their images.
#[derive(Default)]
pub(super) struct Joins {
    pulling: Mutex<Vec<Weak<TaskId>>>,
}

impl Joins {
    /// Marks a task as getting its image, until the result is dropped.
    pub(super) fn mark_pulling(&self, id: &TaskId) -> Arc<TaskId> {
        let mark = Arc::new(id.clone());
        let mut pulling = self.pulling.lock();
        pulling.retain(|other| other.strong_count() > 0);
        pulling.push(Arc::downgrade(&mark));
        mark
    }

    fn is_pulling(&self, id: &TaskId) -> bool {
        self.pulling.lock().iter().filter_map(Weak::upgrade).any(|other| *other == *id)
    }

    /// Waits until every task that `id` joins runs, and puts the actual names of their containers into `spec`.
    pub(super) async fn wait(
        &self,
        connection: &Connection,
        config: &Config,
        id: &TaskId,
        spec: &mut Value,
    ) -> Result<(), StartError> {
        for (key, field) in [("network_mode", "netns"), ("ipc_mode", "ipcns"), ("userns", "userns")] {
            let mode = config.filled(key).unwrap_or_default();
            let Some(task) = mode.strip_prefix("task:") else { continue };
            let other = TaskId { alloc: id.alloc.clone(), task: task.to_owned() };
            let mut since = Instant::now();
            loop {
                if let Some(name) = container::find_name(connection, &other).await
                    && connection.state(&name).await.is_ok_and(|state| state.running)
                {
                    spec[field]["value"] = name.into();
                    break;
                }
                if self.is_pulling(&other) {
                    since = Instant::now();
                } else if since.elapsed() > JOIN_TIMEOUT {
                    return Err(StartError::Recoverable(format!(
                        "config.{key}: task {task:?} is not running"
                    )));
                }
                tokio::time::sleep(AGAIN).await;
            }
        }
        Ok(())
    }
}
