//! Destroying tasks. If the plugin is down or fails to end a task, the record stays for another attempt.

use grpc::Status;

use super::Record;
use crate::handshake::Address;
use crate::proto::driver::{self as proto, DestroyRequest, IdAndValue};
use crate::session::{Service, is_unanswered};
use crate::supervisor::Plugin;

/// Hands a task to the plugin's process, which may know it already.
pub(super) async fn recover_task(service: &Service, record: &Record) -> Result<(), Status> {
    let Some(handle) = record.handle.clone() else { return Ok(()) };
    service.call("RecoverTask", &IdAndValue { id: record.run.clone(), value: handle }).await
}

pub(super) async fn destroy_task(service: &Service, record: &Record) -> Result<(), Status> {
    service.call("DestroyTask", &DestroyRequest { task_id: record.run.clone(), force: true }).await
}

/// The protocol has no status code for an unknown task.
fn is_unknown(status: &Status) -> bool {
    status.message.contains("task not found")
}

/// Kills a task and removes everything that was made for it.
pub(super) async fn destroy(plugin: &Plugin, mut record: Record) -> Result<(), String> {
    let outcome = match plugin.session() {
        Some(session) => match destroy_task(&session.service, &record).await {
            Err(status) if is_unknown(&status) => {
                // If the task cannot be recovered, it is still unknown below.
                let _ = recover_task(&session.service, &record).await;
                destroy_task(&session.service, &record).await
            }
            outcome => outcome,
        },
        None => Err(Status::new(grpc::Code::Unavailable, plugin.trouble())),
    };
    record.unblock(Record::release).await;
    let may_run = record.handle.is_some() && record.exit.is_none();
    if outcome.as_ref().is_err_and(|status| is_unanswered(status) || (may_run && !is_unknown(status))) {
        record.discarded = true;
        record.update(&plugin.dir);
    } else {
        // A record that stays is removed as a leftover later.
        let _ = files::remove(&Record::path(&plugin.dir, &record.task));
        plugin.context.users.lock().retain(|user| Some(*user) != record.dynamic_user);
    }
    outcome.or_else(|status| if is_unknown(&status) { Ok(()) } else { Err(status.message) })
}

/// Destroys the tasks that were given up while the plugin did not answer: at once, and then every minute.
pub(super) async fn destroy_discarded(plugin: &Plugin) {
    loop {
        let cleanup = plugin.cleanup.lock().await;
        for record in Record::all(&plugin.dir).into_iter().filter(|record| record.discarded) {
            if let Err(reason) = destroy(plugin, record).await {
                tracing::warn!(plugin = plugin.config.name, reason, "cannot destroy a task");
            }
        }
        drop(cleanup);
        tokio::time::sleep(std::time::Duration::from_secs(60)).await;
    }
}

/// Destroys the tasks that a killed agent was starting. Without a handle, only that agent's plugin process knows them.
pub(crate) async fn abort_starts(plugin: &Plugin, earlier: &Address) {
    let Ok(channel) = earlier.connect().await else { return };
    let service = Service { channel, name: proto::SERVICE };
    for record in Record::all(&plugin.dir).into_iter().filter(|record| record.handle.is_none()) {
        // The start may never have reached the plugin.
        let _ = destroy_task(&service, &record).await;
    }
}
