//! Reasons why allocations of a deployment are not healthy. The deployment itself only counts them.
//!
//! Limits: the first [`MAX_EXPLAINED`] allocations, a line each. A request that fails costs a line, never the command.

use std::time::{Duration, Instant};

use api::Client;
use api::view::{AllocStub, DeploymentView};

use super::TaskReporter;
use crate::format::Length;

/// Further allocations usually fail for the same reason.
const MAX_EXPLAINED: usize = 5;
/// Characters of a reason.
const MAX_REASON: usize = 300;
/// The time that a node has to answer with its checks.
const PATIENCE: Duration = Duration::from_secs(2);
/// The event with which a client declares an allocation unhealthy.
const VERDICT: &str = "Alloc Unhealthy";

/// The unhealthy allocations of one deployment that were explained so far.
pub(super) struct UnhealthyAllocs {
    counted: i64,
    explained: Vec<String>,
    tasks: TaskReporter,
    listed_at: Instant,
}

impl UnhealthyAllocs {
    pub(super) fn new(length: Length) -> Self {
        Self {
            counted: 0,
            explained: Vec::new(),
            tasks: TaskReporter::new(length),
            listed_at: Instant::now(),
        }
    }

    /// Returns the news of tasks, and a line for each allocation that has become unhealthy since the last call.
    pub(super) async fn explain_new(
        &mut self,
        client: &Client,
        deployment: &DeploymentView,
        length: Length,
    ) -> Vec<String> {
        let count = deployment.task_groups.values().map(|group| group.unhealthy_allocs).sum();
        let mut lines = Vec::new();
        let has_more_unhealthy = count > std::mem::replace(&mut self.counted, count) && !self.is_full();
        if !has_more_unhealthy && !self.is_poll_due(deployment) {
            return lines;
        }

        let Ok(allocs) = client.deployments().allocations(&deployment.id).await else { return lines };
        lines.extend(self.tasks.report(client, &allocs.value).await.iter().map(ToString::to_string));
        self.listed_at = Instant::now();

        for alloc in &allocs.value {
            let health = alloc.deployment_status.as_ref().and_then(|status| status.healthy);
            if health == Some(false)
                && !self.is_full()
                && !self.explained.contains(&alloc.id)
                && let Some(reason) = reason(client, alloc).await
            {
                lines.push(format!(
                    "Allocation {:?} is unhealthy: {}",
                    length.id(&alloc.id),
                    one_line(&reason)
                ));
                self.explained.push(alloc.id.clone());
            }
        }
        lines
    }

    /// A task can download or crash for minutes before its deployment changes.
    fn is_poll_due(&self, deployment: &DeploymentView) -> bool {
        let groups = || deployment.task_groups.values();
        deployment.status != "successful"
            && groups().any(|group| group.healthy_allocs < group.placed_allocs)
            && groups().map(|group| group.placed_allocs).sum::<i64>() <= TaskReporter::MAX_POLLED
            && (deployment.is_settled() || self.listed_at.elapsed() >= TaskReporter::POLL_INTERVAL)
    }

    fn is_full(&self) -> bool {
        self.explained.len() >= MAX_EXPLAINED
    }
}

/// None for an allocation that counts as unhealthy only because it was stopped early.
async fn reason(client: &Client, alloc: &AllocStub) -> Option<String> {
    let mut events = alloc.task_states.values().flat_map(|task| &task.events);
    let Some(verdict) = events.find(|event| event.kind == VERDICT) else {
        return task_problem(alloc).filter(|_| alloc.task_states.values().any(|task| task.failed));
    };
    match task_problem(alloc) {
        Some(problem) => Some(problem),
        None => failing_check(client, alloc).await.or_else(|| Some(verdict.display_message.clone())),
    }
}

/// The last telling event of the task that has failed, or else restarts most, or else has got furthest without starting.
fn task_problem(alloc: &AllocStub) -> Option<String> {
    let troubled = alloc
        .task_states
        .iter()
        .filter(|(_, task)| task.failed || task.restarts > 0 || task.state == "pending");
    let (name, task) = troubled.max_by_key(|(_, task)| (task.failed, task.restarts, task.events.len()))?;
    Some(format!("task {name:?}: {}", task.telling_event()?.display_message))
}

async fn failing_check(client: &Client, alloc: &AllocStub) -> Option<String> {
    let asked = tokio::time::timeout(PATIENCE, client.client().alloc_checks(&alloc.id)).await;
    let check = asked.ok()?.ok()?.value?.into_values().find(|check| check.status == "failure")?;
    let mut text = format!("check {:?} fails", check.check);
    if check.status_code > 0 {
        text += &format!(" with status {}", check.status_code);
    }
    if !check.output.trim().is_empty() {
        text += &format!(": {}", check.output.trim());
    }
    Some(text)
}

/// A task's answer may be a whole page, or hold sequences that control the terminal.
fn one_line(text: &str) -> String {
    text.lines().take(1).flat_map(str::chars).filter(|one| !one.is_control()).take(MAX_REASON).collect()
}
