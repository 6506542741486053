//! The changes that would let a group be placed.

use api::view::{ChangeView, StoppedView};
use model::{AllocId, NodeId};
use scheduler::{Change, Resource};
use state::Snapshot;

use super::explain::{MaySee, name_of};

pub(super) fn change_view(state: &Snapshot, change: &Change, may_see: MaySee<'_>) -> ChangeView {
    let of_kind = |kind: &str| ChangeView { kind: kind.to_owned(), ..ChangeView::default() };
    let for_nodes = |kind, nodes: &u32| ChangeView { nodes: (*nodes).into(), ..of_kind(kind) };
    let on_node = |kind, node: &NodeId| ChangeView {
        node_id: node.to_string(),
        node_name: name_of(state, *node),
        ..of_kind(kind)
    };
    let of_resource = |kind, resource: &Resource, node| ChangeView {
        resource: resource.as_str().to_owned(),
        unit: Some(resource.unit().to_owned()),
        port: if let Resource::Port(port) = resource { (*port).into() } else { 0 },
        ..on_node(kind, node)
    };

    match change {
        Change::Lower { resource, task, from, to, node } => ChangeView {
            task: Some(task.to_string()),
            from: *from,
            to: Some(*to),
            ..of_resource("lower", resource, node)
        },
        Change::Free { resource, by, node, stopping } => {
            let stopping = stopping.iter().map(|id| stopped(state, *id, may_see)).collect();
            ChangeView { by: *by, stopping: Some(stopping), ..of_resource("free", resource, node) }
        }
        Change::Drop { constraint, nodes } => {
            ChangeView { constraint: constraint.to_string(), ..for_nodes("drop", nodes) }
        }
        Change::Device { from, to, nodes } => {
            ChangeView { name: to.to_string(), instead_of: from.to_string(), ..for_nodes("device", nodes) }
        }
        Change::Provide { volume, name, node } => {
            let what = if *volume { "volume" } else { "driver" };
            ChangeView { what: what.to_owned(), name: name.to_string(), ..on_node("provide", node) }
        }
        Change::Admit { node, nodes } => ChangeView { nodes: (*nodes).into(), ..on_node("admit", node) },
        Change::Datacenter { name, nodes } => {
            ChangeView { name: name.to_string(), ..for_nodes("datacenter", nodes) }
        }
        Change::Pool { name, nodes } => ChangeView { name: name.to_string(), ..for_nodes("pool", nodes) },
    }
}

/// An allocation whose end would help; of jobs that the caller may not see only the id.
fn stopped(state: &Snapshot, id: AllocId, may_see: MaySee<'_>) -> StoppedView {
    match state.alloc(id).filter(|alloc| may_see(&alloc.job.namespace)) {
        Some(alloc) => StoppedView {
            id: id.to_string(),
            job_id: alloc.job.id.clone(),
            namespace: alloc.job.namespace.clone(),
            task_group: alloc.group.to_string(),
            priority: alloc.job.priority,
        },
        None => StoppedView { id: id.to_string(), ..StoppedView::default() },
    }
}
