//! Blocks that need more than their declared keys: shorthands, keys marked `by_hand`, and keys that fill two fields.

use model::document::Any;
use model::{GatewayDraft, JobDraft, NetworkAskDraft, PeriodicDraft, TaskDraft, TaskGroupDraft};

use super::constraint::{affinity, constraint};
use super::reader::Reader;
use super::sugar::{Pushed, push_group, push_job};
use super::task::task;

/// Completes a draft whose regular keys have been read.
pub(super) fn complete(reader: &mut Reader<'_>, draft: &mut dyn std::any::Any, label: &str) {
    if let Some(draft) = draft.downcast_mut() {
        job(reader, draft, label);
    } else if let Some(draft) = draft.downcast_mut() {
        push_group(&pushed(reader), draft);
    } else if let Some(draft) = draft.downcast_mut() {
        task(reader, draft);
    } else if let Some(draft) = draft.downcast_mut() {
        constraint(reader, draft);
    } else if let Some(draft) = draft.downcast_mut() {
        affinity(reader, draft);
    } else if let Some(draft) = draft.downcast_mut() {
        gateway(reader, draft);
    } else if let Some(draft) = draft.downcast_mut() {
        network(draft);
    } else if let Some(draft) = draft.downcast_mut() {
        periodic(draft);
    }
}

fn job(reader: &mut Reader<'_>, job: &mut JobDraft, label: &str) {
    job.id.get_or_insert_with(|| label.to_owned());
    job.name.get_or_insert_with(|| label.to_owned());

    // Each task at job level gets a group, and those come before the written ones.
    let lone = reader.labelled::<TaskDraft>("task").into_iter().flatten().map(|task| TaskGroupDraft {
        name: task.name.clone(),
        tasks: Some(vec![task]),
        ..TaskGroupDraft::default()
    });
    let mut groups: Vec<TaskGroupDraft> = lone.collect();
    groups.extend(reader.labelled::<TaskGroupDraft>("group").unwrap_or_default());
    push_job(&pushed(reader), &mut groups);
    job.task_groups = (!groups.is_empty()).then_some(groups);
}

fn pushed(reader: &mut Reader<'_>) -> Pushed {
    Pushed { vault: reader.single("vault"), secrets: reader.labelled("secret") }
}

/// Reads `mesh`, a block without keys.
fn gateway(reader: &mut Reader<'_>, gateway: &mut GatewayDraft) {
    if let Some(instance) = reader.only("mesh", &[]) {
        instance.reader(&reader.decoder).finish();
        gateway.mesh = Some(Any(serde_json::Map::new().into()));
    }
}

/// Moves the static ports to their own list.
fn network(network: &mut NetworkAskDraft) {
    for port in network.dynamic_ports.take().unwrap_or_default() {
        let is_static = port.value.is_some_and(|value| value > 0);
        let ports = if is_static { &mut network.reserved_ports } else { &mut network.dynamic_ports };
        ports.get_or_insert_default().push(port);
    }
}

fn periodic(periodic: &mut PeriodicDraft) {
    periodic.spec_type = (periodic.spec.is_some() || periodic.specs.is_some()).then(|| "cron".to_owned());
}
