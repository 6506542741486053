//! Marks of status: a shape, a colour and a word, never one of them alone.

use maud::{Markup, html};
use model::{Alloc, ClientStatus, Deployment, DeploymentStatus, Node, NodeStatus, ServiceHealth};
use state::State;

/// The status category of an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Mark {
    /// It fails, or is down.
    Bad,
    /// It waits for room, or takes nothing.
    Wait,
    /// Nobody hears of it.
    Lost,
    /// It changes: starts, is deployed, is drained.
    Busy,
    /// It is as it should be.
    Ok,
    /// It is over.
    Done,
}

impl Mark {
    /// All of them, what needs attention first.
    pub(crate) const ALL: [Self; 6] = [Self::Bad, Self::Wait, Self::Lost, Self::Busy, Self::Ok, Self::Done];

    /// Its name in styles and addresses.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Bad => "bad",
            Self::Wait => "wait",
            Self::Lost => "lost",
            Self::Busy => "busy",
            Self::Ok => "ok",
            Self::Done => "done",
        }
    }

    pub(crate) const fn sign(self) -> &'static str {
        match self {
            Self::Bad => "✕",
            Self::Wait => "◆",
            Self::Lost => "▽",
            Self::Busy => "◐",
            Self::Ok => "●",
            Self::Done => "○",
        }
    }
}

/// The shape alone, for those who see; what it means must stand beside it.
pub(crate) fn shape(mark: Mark) -> Markup {
    html! { i class=(format!("mark {}", mark.name())) aria-hidden="true" { (mark.sign()) } }
}

/// A mark with its word.
pub(crate) fn status(mark: Mark, word: &str) -> Markup {
    html! { span .status.(mark.name()) { (shape(mark)) (word) } }
}

/// Returns the mark and status word of an allocation.
pub(crate) fn of_alloc(state: &State, alloc: &Alloc) -> (Mark, &'static str) {
    let ends = alloc.desired.is_terminal();
    match alloc.client {
        ClientStatus::Pending if ends => (Mark::Done, "stopped"),
        ClientStatus::Pending if alloc.tasks.values().any(model::TaskState::has_crashed) => {
            (Mark::Bad, "waiting to restart")
        }
        ClientStatus::Pending => (Mark::Busy, "starting"),
        ClientStatus::Running if ends => (Mark::Busy, "stopping"),
        ClientStatus::Running if alloc.restart().is_some() => (Mark::Busy, "restarting"),
        ClientStatus::Running if alloc.health.is_some_and(|health| health.healthy == Some(false)) => {
            (Mark::Bad, "unhealthy")
        }
        ClientStatus::Running if crate::condition::failing_check(state, alloc).is_some() => {
            (Mark::Bad, "check failing")
        }
        ClientStatus::Running if is_unproven(state, alloc) => (Mark::Busy, "not healthy yet"),
        ClientStatus::Running => (Mark::Ok, "running"),
        ClientStatus::Complete if ends => (Mark::Done, "stopped"),
        ClientStatus::Complete => (Mark::Done, "complete"),
        ClientStatus::Failed => (Mark::Bad, "failed"),
        ClientStatus::Lost => (Mark::Lost, "lost"),
        ClientStatus::Unknown => (Mark::Lost, "unknown"),
    }
}

/// Tells whether a deployment still waits to hear that an allocation is healthy.
fn is_unproven(state: &State, alloc: &Alloc) -> bool {
    alloc.health.is_none_or(|health| health.healthy.is_none())
        && state.deployment(alloc.deployment).is_some_and(|deployment| deployment.status.is_active())
}

/// Returns the mark and status word of a service's health.
pub(crate) const fn of_health(health: ServiceHealth) -> (Mark, &'static str) {
    let mark = match health {
        ServiceHealth::Passing => Mark::Ok,
        ServiceHealth::Warning => Mark::Wait,
        ServiceHealth::Pending => Mark::Busy,
        ServiceHealth::Critical => Mark::Bad,
    };
    (mark, health.as_str())
}

/// Returns the mark and status word of a node.
pub(crate) fn of_node(node: &Node) -> (Mark, &'static str) {
    match node.status {
        NodeStatus::Down => (Mark::Bad, "down"),
        NodeStatus::Disconnected => (Mark::Lost, "disconnected"),
        NodeStatus::Init => (Mark::Busy, "initializing"),
        NodeStatus::Ready if node.drain.is_some() => (Mark::Busy, "draining"),
        NodeStatus::Ready if !node.eligible => (Mark::Wait, "ineligible"),
        NodeStatus::Ready => (Mark::Ok, "ready"),
    }
}

/// Returns the mark and status word of a deployment.
pub(crate) fn of_deployment(deployment: &Deployment) -> (Mark, &'static str) {
    let mark = match deployment.status {
        DeploymentStatus::Successful => Mark::Ok,
        DeploymentStatus::Failed => Mark::Bad,
        DeploymentStatus::Cancelled => Mark::Done,
        DeploymentStatus::Paused | DeploymentStatus::Blocked => Mark::Wait,
        DeploymentStatus::Running
        | DeploymentStatus::Initializing
        | DeploymentStatus::Pending
        | DeploymentStatus::Unblocking => Mark::Busy,
    };
    (mark, deployment.status.as_str())
}
