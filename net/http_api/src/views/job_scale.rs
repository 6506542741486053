//! The counts of a job's groups, and their scaling events.

use std::collections::BTreeMap;

use model::{Alloc, ClientStatus, DesiredStatus, EvalId, Job};
use schemars::JsonSchema;
use serde::{Serialize, Serializer};
use serde_json::Value;
use state::State;
use state::tables::ScalingEvent;

use super::{Text, non_empty};

/// The counts of a job's groups.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct JobScaleStatus<'a> {
    job_create_index: u64,
    #[serde(rename = "JobID")]
    job_id: &'a str,
    job_modify_index: u64,
    job_stopped: bool,
    namespace: &'a str,
    #[serde(serialize_with = "as_map")]
    #[schemars(with = "BTreeMap<String, GroupScaleStatus<'static>>")]
    task_groups: Vec<(&'a str, GroupScaleStatus<'a>)>,
}

/// The count of a group, and the numbers of its live allocations.
#[derive(Default, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct GroupScaleStatus<'a> {
    desired: i64,
    /// Newest first.
    events: Option<Vec<GroupScalingEvent<'a>>>,
    healthy: u64,
    placed: u64,
    running: u64,
    unhealthy: u64,
}

/// A change of a group's count, or a remark about it.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct GroupScalingEvent<'a> {
    count: Option<i64>,
    create_index: u64,
    error: bool,
    #[serde(rename = "EvalID")]
    eval_id: Option<Text<EvalId>>,
    message: &'a str,
    meta: Option<&'a Value>,
    previous_count: i64,
    time: i64,
}

impl<'a> JobScaleStatus<'a> {
    pub(crate) fn new(state: &'a State, job: &'a Job) -> Self {
        let key = job.key();
        let live = state.allocs_of_job(&key).filter(|alloc| {
            alloc.job.create_index == job.create_index
                && alloc.desired == DesiredStatus::Run
                && !alloc.client.is_terminal()
        });
        let mut counts: BTreeMap<&str, GroupScaleStatus<'a>> = BTreeMap::new();
        for alloc in live {
            counts.entry(&alloc.group).or_default().count(alloc);
        }

        let record = state.job_record(&key);
        let groups = job.task_groups.iter().map(|group| {
            let name = group.name.as_str();
            let events = record.and_then(|record| record.scaling.get(name));
            let events = events.and_then(|events| non_empty(events.iter().map(GroupScalingEvent::from)));
            (
                name,
                GroupScaleStatus { desired: group.count, events, ..counts.remove(name).unwrap_or_default() },
            )
        });
        Self {
            job_create_index: job.create_index,
            job_id: &job.id,
            job_modify_index: job.modify_index,
            job_stopped: job.stop,
            namespace: &job.namespace,
            task_groups: groups.collect(),
        }
    }
}

impl GroupScaleStatus<'_> {
    fn count(&mut self, alloc: &Alloc) {
        self.placed += 1;
        self.running += u64::from(alloc.client == ClientStatus::Running);
        match alloc.health.and_then(|health| health.healthy) {
            Some(true) => self.healthy += 1,
            Some(false) => self.unhealthy += 1,
            None => {}
        }
    }
}

impl<'a> From<&'a ScalingEvent> for GroupScalingEvent<'a> {
    fn from(event: &'a ScalingEvent) -> Self {
        Self {
            count: event.count,
            create_index: event.create_index,
            error: event.error,
            eval_id: event.eval.map(Text),
            message: &event.message,
            meta: event.meta.as_ref().map(|meta| &meta.0),
            previous_count: event.previous_count,
            time: event.time.0,
        }
    }
}

/// Keeps the groups in the job's order.
fn as_map<S: Serializer>(groups: &[(&str, GroupScaleStatus<'_>)], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_map(groups.iter().map(|(name, status)| (name, status)))
}
