//! Records of nodes: they join, fall silent, come back, are drained and are purged.

use std::slice;
use std::sync::Arc;

use model::{DrainNote, DrainStrategy, Nanos, Node, NodeId, NodeStatus};
use state::Command;

use super::Records;
use crate::{Action, Subject, SubjectKind};

/// The nodes that a command is about.
pub(super) fn named(command: &Command) -> &[NodeId] {
    match command {
        Command::RegisterNode { node, .. } => slice::from_ref(&node.id),
        Command::SetNodeStatus { id, .. }
        | Command::SetNodeEligibility { id, .. }
        | Command::SetNodeDrain { id, .. } => slice::from_ref(id),
        Command::PurgeNodes { ids, .. } => ids,
        _ => &[],
    }
}

impl Records<'_> {
    pub(super) fn of_nodes(&mut self, before: &[Arc<Node>]) {
        let state = self.state;
        if let (Command::RegisterNode { node, .. }, []) = (self.command(), before) {
            self.add_requested(subject(node), Action::NodeReady, "joined");
        }

        for old in before {
            let event = state
                .node(old.id)
                .map_or(Some((Action::Deleted, "purged".to_owned())), |new| self.change(old, new));
            if let Some((action, message)) = event {
                self.add_requested(subject(old), action, message);
            }
        }
    }

    fn change(&self, old: &Node, new: &Node) -> Option<(Action, String)> {
        let (action, message) = match (self.command(), new.status) {
            (Command::SetNodeDrain { drain: Some(_), note: None, .. }, _)
                if old.drain.as_ref().is_some_and(|drain| drain.by_itself) =>
            {
                (Action::NodeChanged, "marked ineligible")
            }
            (Command::SetNodeDrain { drain: Some(drain), note, .. }, _) => {
                return Some((Action::NodeDraining, drain_began(drain, note.as_ref())));
            }
            (Command::SetNodeDrain { note: None, .. }, _) if old.drain.is_some() => {
                (Action::NodeChanged, "drain complete")
            }
            (Command::SetNodeDrain { .. }, _) if old.drain.is_some() => {
                (Action::NodeChanged, "drain cancelled")
            }
            (_, status) if status == old.status => match (old.eligible, new.eligible) {
                (false, true) => (Action::NodeChanged, "marked eligible"),
                (true, false) => (Action::NodeChanged, "marked ineligible"),
                _ => return Some((Action::NodeChanged, device_news(old, new)?)),
            },
            (_, NodeStatus::Down) => (Action::NodeDown, "is down: it has missed its heartbeats, or has left"),
            (_, NodeStatus::Disconnected) => (Action::NodeDisconnected, "does not answer"),
            (_, NodeStatus::Ready | NodeStatus::Init) => (Action::NodeReady, "is back"),
        };
        Some((action, message.to_owned()))
    }
}

/// Names the devices whose health has changed.
fn device_news(old: &Node, new: &Node) -> Option<String> {
    let [before, after] =
        [old, new].map(|node| node.resources.devices.iter().flat_map(|group| &group.instances));
    let unhealthy: Vec<_> = before.filter(|device| !device.healthy).map(|device| &device.id).collect();
    let news: Vec<_> = after
        .filter_map(|device| match (unhealthy.contains(&&device.id), device.healthy) {
            (false, false) => {
                Some(format!("device {} is unhealthy: {}", device.id, device.health_description))
            }
            (true, true) => Some(format!("device {} is healthy again", device.id)),
            _ => None,
        })
        .collect();
    (!news.is_empty()).then(|| news.join("; "))
}

fn subject(node: &Node) -> Subject {
    Subject { node: node.id, ..Subject::new(SubjectKind::Node, node.name.clone()) }
}

fn drain_began(drain: &DrainStrategy, note: Option<&DrainNote>) -> String {
    let deadline = match drain.deadline {
        Nanos::ZERO => "without a deadline".to_owned(),
        deadline if deadline < Nanos::ZERO => "by force".to_owned(),
        deadline => format!("with a deadline of {deadline}"),
    };
    let reason = note.and_then(|note| note.meta.get("message")).map(|message| format!(": {message}"));
    format!("drain started {deadline}{}", reason.unwrap_or_default())
}
