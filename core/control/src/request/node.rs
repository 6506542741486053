//! Requests about nodes: register, change status, drain, eligibility, purge.

use std::collections::{BTreeMap, BTreeSet};

use model::{
    DrainNote, DrainStrategy, Eval, EvalTrigger, HostVolume, Job, JobKey, JobKind, Name, Nanos, Node,
    NodeEvent, NodeId, NodeStatus, Timestamp,
};
use state::{Command, State};

use super::RequestError;
use super::job::eval_of;
use crate::token::EvalIds;

/// The event of a node whose client has said that it leaves for good.
const LEFT: &str = "Node left";

/// A request to change the drain of a node.
#[derive(Debug, Clone)]
pub struct DrainNode {
    /// The node.
    pub id: NodeId,
    /// Time allowed and whether system jobs stay; none ends the drain. Times are filled in.
    pub spec: Option<(Nanos, bool)>,
    /// Takes new allocations again after the end of a drain.
    pub mark_eligible: bool,
    /// The node's agent asks because it leaves.
    pub by_itself: bool,
    /// The requester and the reason.
    pub note: DrainNote,
}

impl DrainNode {
    /// Whether the node has to be marked ineligible first. In the log, any end of an agent's own drain lets its return
    /// make the node eligible, and [`set_eligibility`] makes that drain the operator's.
    #[must_use]
    pub fn needs_cordon(&self, state: &State) -> bool {
        let running = state.node(self.id).and_then(|node| node.drain.as_ref());
        self.spec.is_none() && !self.mark_eligible && running.is_some_and(|drain| drain.by_itself)
    }
}

/// Whether a node is registered exactly so and ready: thousands that come back after a short cut need no entry in the log.
#[must_use]
pub fn is_registered(state: &State, node: &Node) -> bool {
    let Some(known) = state.node(node.id) else { return false };
    let by_itself = known.drain.as_ref().is_some_and(|drain| drain.by_itself);
    if known.status != NodeStatus::Ready || known.awaited || known.left_empty || by_itself {
        return false;
    }
    if missed_epoch(state, node).is_some() {
        return false;
    }
    let mut announced = node.clone();
    announced.keep_server_fields(known);
    announced.drop_epoch_claim();
    announced == **known
}

/// Returns the epoch that the state of a registering client has missed, if that state is an older copy.
#[must_use]
pub fn missed_epoch(state: &State, node: &Node) -> Option<Timestamp> {
    let (claim, known) = (node.epoch_claim()?, state.node(node.id));
    if known.is_some_and(|known| known.secret != node.secret) {
        return None;
    }
    let latest = known.map_or(Timestamp::NEVER, |known| known.epoch()).max(claim.missed);
    // A client may not have learnt that its own epoch was accepted.
    (claim.seen < latest && claim.current != latest).then_some(latest)
}

/// The command that registers a node or its changes. It is ready from then on: it would not have connected
/// otherwise.
///
/// # Errors
/// The node is registered with another secret, or its state has [missed an epoch](missed_epoch).
pub fn register_node(
    state: &State,
    now: Timestamp,
    ids: &mut EvalIds,
    mut node: Node,
) -> Result<Command, RequestError> {
    let known = state.node(node.id);
    if known.is_some_and(|known| known.secret != node.secret) {
        return Err(RequestError::NodeSecret(node.id));
    }
    if missed_epoch(state, &node).is_some() {
        return Err(RequestError::OutdatedState(node.id));
    }

    node.drop_epoch_claim();
    let evals = match known {
        Some(known) if known.status != NodeStatus::Ready => evals_of_return(state, now, ids, &node),
        Some(known) if !offers_more(known, &node) && !regains_address(known, &node) => Vec::new(),
        Some(_) | None => evals_of_system_jobs(state, now, ids, &node),
    };
    Ok(Command::RegisterNode { node: Box::new(node), evals })
}

/// The command that changes the status of a node, with the evaluations that follow.
///
/// One that is silent is disconnected and awaited: no job is looked at, what runs there stays as it is until the grace is
/// over. Then the node stays disconnected while an allocation on it may come back later, and is down otherwise.
///
/// # Errors
/// The node is not there.
pub fn set_status(
    state: &State,
    now: Timestamp,
    ids: &mut EvalIds,
    id: NodeId,
    status: NodeStatus,
) -> Result<Command, RequestError> {
    let node = state.node(id).ok_or(RequestError::NodeNotFound(id))?;
    let mut stored = status;
    let evals = match status {
        NodeStatus::Disconnected => Vec::new(),
        NodeStatus::Down => {
            if may_come_back(state, id) {
                stored = NodeStatus::Disconnected;
            }
            evals_of_allocs(state, now, ids, node, |_| true)
        }
        NodeStatus::Ready | NodeStatus::Init => evals_of_return(state, now, ids, node),
    };
    let message = match status {
        NodeStatus::Ready if node.status == NodeStatus::Init => "Node became ready",
        NodeStatus::Ready => "Node reregistered by heartbeat",
        NodeStatus::Disconnected | NodeStatus::Down => "Node heartbeat missed",
        NodeStatus::Init => "Node initializes",
    };
    let awaited = status == NodeStatus::Disconnected;
    // Nomad has no event for the return of a node whose allocations were waited for.
    let reconnects = status == NodeStatus::Ready && node.status == NodeStatus::Disconnected && !node.awaited;
    let event = (!reconnects).then(|| event(now, "Cluster", message));
    Ok(Command::SetNodeStatus { id, status: stored, awaited, event, evals })
}

/// The command for a node whose client has said that it leaves for good: that of a lost one, with another event.
///
/// # Errors
/// The node is not there.
pub(crate) fn leave(
    state: &State,
    now: Timestamp,
    ids: &mut EvalIds,
    id: NodeId,
) -> Result<Command, RequestError> {
    let mut command = set_status(state, now, ids, id, NodeStatus::Down)?;
    if let Command::SetNodeStatus { event: Some(event), .. } = &mut command {
        event.message = Name::from(LEFT);
    }
    Ok(command)
}

/// Whether the last thing that happened to a node is that its client left for good.
pub(crate) fn has_left(node: &Node) -> bool {
    node.events.last().is_some_and(|event| &*event.message == LEFT)
}

/// The command that changes whether a node takes new allocations.
///
/// # Errors
/// The node is not there.
pub fn set_eligibility(
    state: &State,
    now: Timestamp,
    ids: &mut EvalIds,
    id: NodeId,
    eligible: bool,
) -> Result<Command, RequestError> {
    let node = state.node(id).ok_or(RequestError::NodeNotFound(id))?;
    let message = if eligible {
        "Node marked as eligible for scheduling"
    } else {
        "Node marked as ineligible for scheduling"
    };
    // The agent's return would undo its own drain and make the node eligible, so the drain becomes the operator's.
    if let Some(own) = node.drain.as_ref().filter(|drain| drain.by_itself && !eligible) {
        return Ok(Command::SetNodeDrain {
            id,
            drain: Some(DrainStrategy { by_itself: false, ..own.clone() }),
            mark_eligible: false,
            note: None,
            event: Some(event(now, "Cluster", message)),
            evals: Vec::new(),
        });
    }

    let evals =
        if eligible && !node.eligible { evals_of_system_jobs(state, now, ids, node) } else { Vec::new() };
    Ok(Command::SetNodeEligibility { id, eligible, event: Some(event(now, "Cluster", message)), evals })
}

/// The command that starts, changes or ends a drain.
///
/// # Errors
/// The node is not there.
pub fn drain_node(
    state: &State,
    now: Timestamp,
    ids: &mut EvalIds,
    request: &DrainNode,
) -> Result<Command, RequestError> {
    let node = state.node(request.id).ok_or(RequestError::NodeNotFound(request.id))?;
    // The agent's return undoes its own drain and makes the node eligible, which must not lift an operator's cordon.
    let was_open = node.drain.as_ref().map_or(node.eligible || node.left_empty, |drain| drain.by_itself);
    let mut drain = request.spec.map(|(deadline, ignore_system_jobs)| DrainStrategy {
        deadline,
        ignore_system_jobs,
        force_deadline: if deadline > Nanos::ZERO { now + deadline } else { Timestamp::NEVER },
        started_at: node.drain.as_ref().map_or(now, |drain| drain.started_at),
        by_itself: request.by_itself && was_open,
    });
    let mut note = request.note.clone();
    if request.by_itself
        && !was_open
        && let (Some(drain), Some(running)) = (&mut drain, &node.drain)
    {
        tighten(drain, running);
        // An empty note keeps the operator's.
        note = DrainNote::default();
    }
    let message = match (&drain, &node.drain) {
        (Some(_), None) => "Node drain strategy set",
        (Some(_), Some(_)) => "Node drain strategy updated",
        (None, _) => "Node drain disabled",
    };
    let evals = evals_of_node(state, now, ids, node);
    Ok(Command::SetNodeDrain {
        id: request.id,
        drain,
        mark_eligible: request.mark_eligible,
        note: Some(note),
        event: Some(event(now, "Drain", message)),
        evals,
    })
}

/// Makes a drain at least as strict as the one that it replaces.
fn tighten(drain: &mut DrainStrategy, running: &DrainStrategy) {
    // Forced drains come first, and those without a deadline last.
    let end = |drain: &DrainStrategy| {
        (drain.deadline == Nanos::ZERO, drain.deadline > Nanos::ZERO, drain.force_deadline)
    };
    if end(running) < end(drain) {
        (drain.deadline, drain.force_deadline) = (running.deadline, running.force_deadline);
    }
    drain.ignore_system_jobs &= running.ignore_system_jobs;
}

/// The command that forgets a node.
///
/// # Errors
/// The node is not there.
pub fn purge_node(
    state: &State,
    now: Timestamp,
    ids: &mut EvalIds,
    id: NodeId,
) -> Result<Command, RequestError> {
    let node = state.node(id).ok_or(RequestError::NodeNotFound(id))?;
    Ok(Command::PurgeNodes { ids: vec![id], evals: evals_of_allocs(state, now, ids, node, |_| true) })
}

/// The command that has every job planned again that has allocations on the node, or may want it.
///
/// # Errors
/// The node is not there.
pub fn evaluate_node(
    state: &State,
    now: Timestamp,
    ids: &mut EvalIds,
    id: NodeId,
) -> Result<Command, RequestError> {
    let node = state.node(id).ok_or(RequestError::NodeNotFound(id))?;
    Ok(Command::UpsertEvals(evals_of_return(state, now, ids, node)))
}

/// One evaluation for each job with an allocation on the node that its client is not done with. Sysbatch jobs are left alone:
/// their work is neither moved by a drain nor repeated when a client is back.
fn evals_of_node(state: &State, now: Timestamp, ids: &mut EvalIds, node: &Node) -> Vec<Eval> {
    evals_of_allocs(state, now, ids, node, |kind| kind != JobKind::Sysbatch)
}

fn evals_of_allocs(
    state: &State,
    now: Timestamp,
    ids: &mut EvalIds,
    node: &Node,
    wanted: impl Fn(JobKind) -> bool,
) -> Vec<Eval> {
    let mut jobs = BTreeMap::new();
    let allocs = state.allocs_on_node(node.id).filter(|alloc| !alloc.client_terminal());
    // An allocation that is stopping holds its quota until it has ended, or an evaluation finds it lost.
    for alloc in allocs.filter(|alloc| wanted(alloc.job.kind()) || alloc.desired.is_terminal()) {
        jobs.entry(alloc.job_key()).or_insert_with(|| alloc.job.clone());
    }
    jobs.into_iter()
        .map(|(key, version)| {
            let job = state.job(&key).unwrap_or(&version);
            about(node, eval_of(now, ids.next_id(), job, EvalTrigger::NodeUpdate))
        })
        .collect()
}

/// A node that is back may have allocations to reconcile, and is feasible for system jobs again.
fn evals_of_return(state: &State, now: Timestamp, ids: &mut EvalIds, node: &Node) -> Vec<Eval> {
    let mut evals = evals_of_node(state, now, ids, node);
    let known: BTreeSet<JobKey> = evals.iter().map(|eval| eval.job.clone()).collect();
    let more = evals_of_system_jobs(state, now, ids, node);
    evals.extend(more.into_iter().filter(|eval| !known.contains(&eval.job)));
    evals
}

/// System jobs run on every feasible node, so each may want this one.
fn evals_of_system_jobs(state: &State, now: Timestamp, ids: &mut EvalIds, node: &Node) -> Vec<Eval> {
    state
        .system_jobs()
        .filter(|job| wants_new_nodes(job))
        .map(|job| about(node, eval_of(now, ids.next_id(), job, EvalTrigger::NodeUpdate)))
        .collect()
}

fn about(node: &Node, mut eval: Eval) -> Eval {
    eval.node = node.id;
    eval.node_modify_index = node.modify_index;
    eval
}

/// Whether a job runs on nodes that come later as well. What a sysbatch job did once is not begun anew there.
pub(crate) fn wants_new_nodes(job: &Job) -> bool {
    job.kind() == JobKind::System && !job.stopped() && !job.is_parent()
}

/// Whether something on the node is to be waited for while its client is away.
pub(crate) fn may_come_back(state: &State, id: NodeId) -> bool {
    state.allocs_on_node(id).any(|alloc| !alloc.is_terminal() && tolerates_absence(alloc))
}

fn tolerates_absence(alloc: &model::Alloc) -> bool {
    alloc
        .task_group()
        .and_then(|group| group.disconnect.as_ref()?.lost_after)
        .is_some_and(|lost_after| lost_after > Nanos::ZERO)
}

/// Whether a registration may make room for jobs that found none: anything that constraints can rely on changed.
fn offers_more(known: &Node, node: &Node) -> bool {
    known.resources != node.resources
        || known.reserved != node.reserved
        || known.lasting_attributes().ne(node.lasting_attributes())
        || known.meta != node.meta
        || known.drivers != node.drivers
        || known.datacenter != node.datacenter
        || known.pool != node.pool
        || known.class != node.class
        || node
            .csi_plugins
            .iter()
            .any(|(id, plugin)| plugin.healthy && known.csi_plugins.get(id) != Some(plugin))
        || !same_volumes(&known.host_volumes, &node.host_volumes)
}

/// Whether an address is back, for lack of which a system job's tasks may have failed.
fn regains_address(known: &Node, node: &Node) -> bool {
    known.lost_addresses().any(|address| !node.has_lost(address))
}

/// Whether a node has the same volumes as before; who may use them is the servers' knowledge.
fn same_volumes(known: &BTreeMap<Name, HostVolume>, given: &BTreeMap<Name, HostVolume>) -> bool {
    let same = |(name, volume): (&Name, &HostVolume)| {
        let known = known.get(name);
        known.is_some_and(|known| {
            (&known.path, known.read_only, &known.id) == (&volume.path, volume.read_only, &volume.id)
        })
    };
    known.len() == given.len() && given.iter().all(same)
}

fn event(now: Timestamp, subsystem: &str, message: &str) -> NodeEvent {
    NodeEvent {
        time: now,
        subsystem: Name::from(subsystem),
        message: Name::from(message),
        details: BTreeMap::new(),
        create_index: 0,
    }
}
