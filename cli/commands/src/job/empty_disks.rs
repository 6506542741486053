//! The closing warning of `job run` about sticky groups that started without earlier data.
//!
//! Limits: without a deployment nothing else waits for the tasks, so this does, for [`MAX_WAIT`].

use std::time::{Duration, Instant};

use api::view::AllocStub;
use api::{Client, JobQuery};
use frontend::Context;
use frontend::follow::{TaskReporter, empty_disks};
use frontend::format::Length;
use frontend::job_file::JobFile;
use serde_json::Value;

const MAX_WAIT: Duration = Duration::from_secs(15);

/// Warns of the empty starts among the allocations that were placed after the index `since`.
pub(super) async fn warn_of_empty_disks(
    client: &Client,
    context: &Context<'_>,
    file: &JobFile,
    since: u64,
    length: Length,
) {
    let is_sticky =
        |group: &&Value| ["Sticky", "Migrate"].iter().any(|key| group["EphemeralDisk"][*key] == true);
    let groups = file.job["TaskGroups"].as_array().into_iter().flatten();
    let sticky: Vec<&str> = groups.filter(is_sticky).filter_map(|group| group["Name"].as_str()).collect();
    if sticky.is_empty() {
        return;
    }

    let (id, deadline) = (file.text("ID").unwrap_or_default(), Instant::now() + MAX_WAIT);
    // A warning that cannot be read does not change the outcome of the run.
    while let Ok(reply) = client.jobs().allocations(id, JobQuery::Current).await {
        let mut allocs = reply.value;
        allocs.retain(|alloc| alloc.create_index > since && sticky.contains(&alloc.task_group.as_str()));
        if !allocs.iter().any(awaits_disk) || Instant::now() >= deadline {
            if let Some(section) = empty_disks(&allocs, length) {
                context.ui.warn(&format!("\n{section}"));
            }
            return;
        }
        tokio::time::sleep(TaskReporter::POLL_INTERVAL).await;
    }
}

fn awaits_disk(alloc: &AllocStub) -> bool {
    let mut events = alloc.task_states.values().flat_map(|task| &task.events);
    alloc.client_status == "pending" && !events.any(|event| event.kind == "Started")
}
