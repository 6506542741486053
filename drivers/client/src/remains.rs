//! Removal of the tasks and networks that drivers still hold for ended allocations, such as containers whose daemon was away.
//!
//! Nothing is recorded here: a task keeps its handle, and the next agent cleans up every ended allocation again. Limits: one
//! attempt per allocation and [`INTERVAL`].

use std::sync::Arc;
use std::time::Duration;

use driver::TaskError;

use crate::shared::Shared;
use crate::task::AllocContext;

const INTERVAL: Duration = Duration::from_secs(5);

/// Has the driver kill and forget a task, and then drops its handle.
pub(crate) async fn forget(shared: &Shared, context: &AllocContext, task: &str) -> Result<(), TaskError> {
    if let Some(driver) = context.driver(&shared.drivers, task) {
        driver.destroy(&context.task_id(task)).await?;
    }
    shared.db.remove_handle(context.id, task);
    Ok(())
}

/// Schedules another attempt if the cleanup of an allocation has left something with a driver.
pub(crate) async fn postpone_if_any(shared: &Shared, context: &Arc<AllocContext>) {
    let is_held = |task: &model::Task| {
        shared.db.has_handle(context.id, &task.name)
            || !matches!(shared.drivers.find(&task.driver, &context.task_id(&task.name)), Ok(None))
    };
    if tasks(context).iter().any(is_held) || shared.drivers.remove_network(context.id).await.is_err() {
        postpone(shared, context);
    }
}

/// Schedules another attempt for an allocation whose tasks will never start again.
pub(crate) fn postpone(shared: &Shared, context: &Arc<AllocContext>) {
    shared.remains.send_modify(|all| drop(all.insert(context.id, Arc::clone(context))));
}

/// Makes the scheduled attempts for as long as the client runs.
pub(crate) async fn run(shared: Arc<Shared>) {
    let mut remains = shared.remains.subscribe();
    while remains.wait_for(|all| !all.is_empty()).await.is_ok() {
        tokio::time::sleep(INTERVAL).await;
        // Until the end of a task is recorded, only its driver can tell the next agent.
        if shared.db.synced().await.is_err() {
            continue;
        }
        for context in shared.remains.send_replace(std::collections::BTreeMap::new()).into_values() {
            let mut is_gone = true;
            for task in tasks(&context) {
                is_gone &= forget(&shared, &context, &task.name).await.is_ok();
            }
            if !is_gone || shared.drivers.remove_network(context.id).await.is_err() {
                postpone(&shared, &context);
            }
        }
    }
}

fn tasks(context: &AllocContext) -> &[model::Task] {
    context.task_group().map_or(&[], |group| &group.tasks)
}
