//! States of tasks.

use std::collections::BTreeMap;

use api::view::TaskFailureView;
use model::{TaskEvent, TaskState, TaskStates};
use schemars::JsonSchema;
use serde::Serialize;

use super::task_event::TaskEventView;
use super::{Lazy, Time, non_empty};

/// All tasks by name; null until the client has reported.
#[derive(Default, Serialize, JsonSchema)]
#[schemars(inline)]
pub(super) struct TaskStatesView<'a>(Option<BTreeMap<&'a str, Lazy<'a, TaskState, TaskStateView<'a>>>>);

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct TaskStateView<'a> {
    events: Vec<Lazy<'a, TaskEvent, TaskEventView<'a>>>,
    failed: bool,
    /// Ours, not Nomad's.
    #[serde(skip_serializing_if = "Option::is_none")]
    failure: Option<TaskFailureView>,
    finished_at: Time,
    last_restart: Time,
    paused: &'a str,
    restarts: u32,
    started_at: Time,
    state: &'a str,
}

impl<'a> From<&'a TaskStates> for TaskStatesView<'a> {
    fn from(states: &'a TaskStates) -> Self {
        Self(non_empty(states.iter().map(|(name, state)| (&**name, Lazy::new(state)))))
    }
}

impl<'a> From<&'a TaskState> for TaskStateView<'a> {
    fn from(state: &'a TaskState) -> Self {
        Self {
            events: state.events.iter().map(Lazy::new).collect(),
            failed: state.failed,
            failure: state.last_failure().map(|(event, failure)| TaskFailureView {
                kind: failure.kind().to_owned(),
                description: failure.to_string(),
                event,
            }),
            finished_at: Time(state.finished_at),
            last_restart: Time(state.last_restart),
            paused: "",
            restarts: state.restarts,
            started_at: Time(state.started_at),
            state: state.state.as_str(),
        }
    }
}
