//! The changes that a plan proposes.

use std::collections::BTreeMap;

use api::view::TaskGroupUpdate;
use model::{DesiredUpdates, Name, PlanAnnotations};
use schemars::JsonSchema;
use serde::Serialize;

use super::AllocationStub;

/// The changes that a plan proposes, by group.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Annotations<'a> {
    #[serde(rename = "DesiredTGUpdates")]
    groups: BTreeMap<Name, TaskGroupUpdate>,
    pub(crate) preempted_allocs: Option<Vec<AllocationStub<'a>>>,
}

impl From<&PlanAnnotations> for Annotations<'_> {
    fn from(annotations: &PlanAnnotations) -> Self {
        let groups = annotations.groups.iter().map(|(group, updates)| (group.clone(), counts(updates)));
        Self { groups: groups.collect(), preempted_allocs: None }
    }
}

const fn counts(updates: &DesiredUpdates) -> TaskGroupUpdate {
    TaskGroupUpdate {
        canary: updates.canary,
        destructive_update: updates.destructive_update,
        disconnect: updates.disconnect,
        ignore: updates.ignore,
        in_place_update: updates.in_place_update,
        migrate: updates.migrate,
        place: updates.place,
        preemptions: updates.preemptions,
        reconnect: updates.reconnect,
        reschedule_later: updates.reschedule_later,
        reschedule_now: updates.reschedule_now,
        stop: updates.stop,
    }
}
