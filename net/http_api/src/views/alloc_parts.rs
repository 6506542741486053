//! The parts that an allocation and its stub have in common.

use std::borrow::Cow;

use model::{Alloc, AllocTransition, ClientStatus, DeploymentHealth, RescheduleTracker, StopReason};
use schemars::JsonSchema;
use serde::Serialize;

use super::{Id, Time, non_empty};

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(super) struct DesiredTransition {
    force_reschedule: Option<bool>,
    migrate: Option<bool>,
    migrate_disable_placement: Option<bool>,
    no_shutdown_delay: Option<bool>,
    reschedule: Option<bool>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(super) struct AllocDeploymentStatus {
    canary: bool,
    healthy: Option<bool>,
    modify_index: u64,
    timestamp: Time,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(super) struct RescheduleHistory {
    events: Vec<RescheduleAttempt>,
    last_reschedule: &'static str,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct RescheduleAttempt {
    delay: i64,
    #[serde(rename = "PrevAllocID")]
    previous_alloc: Id,
    #[serde(rename = "PrevNodeID")]
    previous_node: Id,
    reschedule_time: i64,
}

impl From<AllocTransition> for DesiredTransition {
    fn from(transition: AllocTransition) -> Self {
        let AllocTransition {
            force_reschedule,
            migrate,
            migrate_disable_placement,
            no_shutdown_delay,
            reschedule,
        } = transition;
        Self { force_reschedule, migrate, migrate_disable_placement, no_shutdown_delay, reschedule }
    }
}

impl From<DeploymentHealth> for AllocDeploymentStatus {
    fn from(health: DeploymentHealth) -> Self {
        Self {
            canary: health.canary,
            healthy: health.healthy,
            modify_index: health.modify_index,
            timestamp: Time(health.time),
        }
    }
}

impl From<&RescheduleTracker> for RescheduleHistory {
    fn from(tracker: &RescheduleTracker) -> Self {
        let events = tracker.events.iter().map(|event| RescheduleAttempt {
            delay: event.delay.0,
            previous_alloc: Id(event.previous_alloc.0),
            previous_node: Id(event.previous_node.0),
            reschedule_time: event.time.0,
        });
        Self {
            events: events.collect(),
            last_reschedule: if tracker.last_failed { "no placement" } else { "ok" },
        }
    }
}

/// A missing client does not change the desired status.
pub(super) fn desired_description(alloc: &Alloc) -> String {
    if alloc.reason == StopReason::Unknown { String::new() } else { alloc.reason.text() }
}

/// A client stops being missing with its next report.
pub(super) fn client_description(alloc: &Alloc) -> Cow<'_, str> {
    if alloc.client == ClientStatus::Unknown {
        StopReason::Unknown.text().into()
    } else {
        Cow::Borrowed(&alloc.client_description)
    }
}

pub(super) fn preempted(alloc: &Alloc) -> Option<Vec<Id>> {
    non_empty(alloc.rare.as_ref()?.preempted.iter().map(|id| Id(id.0)))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;

    #[test]
    fn an_allocation_whose_client_is_back_is_not_called_unknown() {
        let alloc = testkit::alloc(&Arc::new(testkit::job("web")), 1, &testkit::node(1));
        let shown = |client: ClientStatus| {
            let alloc = Alloc {
                reason: StopReason::Unknown,
                client,
                client_description: "fine".into(),
                ..alloc.clone()
            };
            [desired_description(&alloc), client_description(&alloc).into_owned()]
        };
        assert_eq!(shown(ClientStatus::Unknown), ["", "alloc is unknown since its node is disconnected"]);
        assert_eq!(shown(ClientStatus::Running), ["", "fine"]);
    }
}
