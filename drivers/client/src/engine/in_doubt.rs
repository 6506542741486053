//! Tasks in doubt: an earlier agent may have started them, and their driver could not read its records.
//!
//! Such a task is not started until the driver can tell. Limits: it fails after [`TIMEOUT`].

use std::io;
use std::sync::Arc;
use std::time::Duration;

use driver::{Driver, TaskHandle, TaskId};
use lifecycle::task::Event;
use model::{Name, TaskEventKind};
use tokio::time::{Instant, timeout};

use super::operate::{learn_address, start};
use crate::notes::Notes;
use crate::shared::Shared;
use crate::task::{AllocContext, record_service_environment};

const TIMEOUT: Duration = Duration::from_mins(5);
const RETRY: Duration = Duration::from_secs(2);

/// Starts a task, or takes it over if it was in doubt and turns out to be there.
pub(super) async fn start_or_recover(shared: &Arc<Shared>, context: &AllocContext, notes: &Notes) -> Event {
    let task = Name::from(notes.task());
    if shared.allocs.take_doubt(context.id, &task)
        && let Some(driver) = context.driver(&shared.drivers, &task)
    {
        let message = Name::from("Waiting for the driver to tell whether the task already runs");
        notes.note(TaskEventKind::Driver { message }).await;
        match find(shared, context, &driver, context.task_id(&task)).await {
            Ok(None) => {}
            Ok(Some(handle)) => {
                // If the task is lost, this has the start remove what is left of it.
                shared.db.put_handle(context.id, &task, &handle);
                if driver.recover(&handle).await.is_ok() {
                    record_service_environment(shared, context, &task);
                    learn_address(shared, context, &task, &*driver).await;
                    return Event::Started;
                }
            }
            Err(error) => {
                shared.allocs.show_doubt(context.id, &task);
                let message = format!("cannot tell whether the task already runs: {error}").into();
                return Event::StartFailed { message, recoverable: false };
            }
        }
    }
    start(shared, context, notes).await
}

/// Asks a driver until it can tell, the time is up, or the allocation is to stop.
async fn find(
    shared: &Shared,
    context: &AllocContext,
    driver: &Arc<dyn Driver>,
    id: TaskId,
) -> io::Result<Option<TaskHandle>> {
    let began = Instant::now();
    loop {
        let (driver, id) = (Arc::clone(driver), id.clone());
        let found = shared.block(move || driver.find(&id)).await.ok_or(io::ErrorKind::Interrupted)?;
        if found.is_ok()
            || began.elapsed() >= TIMEOUT
            || timeout(RETRY, shared.allocs.stopping(context.id)).await.is_ok()
        {
            return found;
        }
    }
}
