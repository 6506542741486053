//! Notices for operators in the leader's log: clients that went or came back, releases that failed, jobs that find no
//! room.
//!
//! [`notices`] compares two snapshots where the entries between them say that something changed. Many clients that go
//! together share a line. Limits: names of [`NAMED`] clients a line; batch jobs may wait for room without a word, since
//! that is what a queue is for.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{
    AllocMetric, Deployment, DeploymentId, DeploymentStatus, Eval, EvalId, EvalStatus, JobKey, JobKind, Node,
    NodeId, NodeStatus,
};
use state::{Applied, Change, State};

use crate::request::has_left;

/// Clients that a line names.
const NAMED: usize = 5;

/// A line for operators.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Notice {
    /// Whether somebody should look at it.
    pub needs_attention: bool,
    /// The line: what happened, to whom, and what helps.
    pub text: String,
}

impl Notice {
    fn info(text: String) -> Self {
        Self { needs_attention: false, text }
    }

    fn warning(text: String) -> Self {
        Self { needs_attention: true, text }
    }
}

/// A client's standing with the servers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Presence {
    /// Not registered, or not ready yet.
    Absent,
    Ready,
    /// Nothing is heard of it, but its allocations are still its own.
    Silent,
    /// Its allocations are replaced.
    Lost,
    /// The same, since it has said that it leaves for good.
    Left,
}

impl Presence {
    fn of(node: Option<&Arc<Node>>) -> Self {
        match node.map(|node| (node.status, node.awaited)) {
            None | Some((NodeStatus::Init, _)) => Self::Absent,
            Some((NodeStatus::Ready, _)) => Self::Ready,
            Some((NodeStatus::Disconnected, true)) => Self::Silent,
            Some((NodeStatus::Disconnected | NodeStatus::Down, _)) => {
                if node.is_some_and(|node| has_left(node)) { Self::Left } else { Self::Lost }
            }
        }
    }
}

/// Says what happened between two snapshots, by what was applied between them.
#[must_use]
#[expect(clippy::wildcard_enum_match_arm, reason = "few changes matter to an operator at night")]
pub fn notices(before: &State, after: &State, applied: &[Arc<Applied>]) -> Vec<Notice> {
    let (mut nodes, mut deployments, mut evals) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
    for change in applied.iter().flat_map(|applied| &applied.changes) {
        match change {
            Change::Node(id) => _ = nodes.insert(*id),
            Change::Deployment(id) => _ = deployments.insert(*id),
            Change::Eval(id) => _ = evals.insert(*id),
            _ => {}
        }
    }
    let mut found = of_clients(before, after, &nodes);
    found.extend(deployments.into_iter().filter_map(|id| of_deployment(before, after, id)));
    found.extend(evals.into_iter().filter_map(|id| of_eval(before, after, id)));
    found
}

fn of_clients(before: &State, after: &State, ids: &BTreeSet<NodeId>) -> Vec<Notice> {
    let mut moved: BTreeMap<(Presence, Presence), Vec<&Node>> = BTreeMap::new();
    for id in ids {
        let Some(node) = after.node(*id) else { continue };
        let step = (Presence::of(before.node(*id)), Presence::of(Some(node)));
        moved.entry(step).or_default().push(node);
    }
    let mut notices = Vec::new();
    for ((from, to), mut nodes) in moved {
        nodes.sort_by_key(|node| &node.name);
        let clients = names(&nodes);
        let one = nodes.len() == 1;
        let (is, has, its) = if one { ("is", "has", "its") } else { ("are", "have", "their") };
        notices.push(match (from, to) {
            (Presence::Absent, Presence::Ready) => {
                Notice::info(format!("{clients} {has} joined"))
            }
            (Presence::Absent | Presence::Ready | Presence::Silent, Presence::Left) => {
                Notice::info(format!("{clients} {has} left"))
            }
            (Presence::Silent | Presence::Lost | Presence::Left, Presence::Ready) => {
                Notice::info(format!("{clients} {is} back"))
            }
            (Presence::Ready, Presence::Silent) => Notice::warning(format!(
                "{clients} {is} silent, and {its} allocations are replaced if that lasts; check the agent and the network"
            )),
            (Presence::Absent | Presence::Ready | Presence::Silent, Presence::Lost) => {
                let look = match nodes.as_slice() {
                    [node] => format!("nomadctl node status {}", node.id.short()),
                    _ => "nomadctl node status".to_owned(),
                };
                Notice::warning(format!(
                    "{clients} {is} lost: nothing was heard for too long, and {its} allocations are replaced; \
                     see '{look}'"
                ))
            }
            _ => continue,
        });
    }
    notices
}

/// Names some nodes: `client c1`, or `37 clients (c1, c2, c3, c4, c5 and 32 more)`.
fn names(nodes: &[&Node]) -> String {
    if let [node] = nodes {
        return format!("client {}", node.name);
    }
    let named: Vec<&str> = nodes.iter().take(NAMED).map(|node| &*node.name).collect();
    let more = nodes.len().saturating_sub(NAMED);
    let more = if more == 0 { String::new() } else { format!(" and {more} more") };
    format!("{} clients ({}{more})", nodes.len(), named.join(", "))
}

fn of_deployment(before: &State, after: &State, id: DeploymentId) -> Option<Notice> {
    let now: &Deployment = after.deployment(id)?;
    if before.deployment(id).is_some_and(|before| before.status == now.status) {
        return None;
    }
    let release = format!("version {} of job {}", now.job_version, job_name(&now.job));
    match now.status {
        DeploymentStatus::Failed => Some(Notice::warning(format!(
            "the release of {release} failed: {}; see 'nomadctl deployment status {}'",
            now.description,
            now.id.short()
        ))),
        DeploymentStatus::Successful => Some(Notice::info(format!("{release} is released"))),
        DeploymentStatus::Running
        | DeploymentStatus::Paused
        | DeploymentStatus::Cancelled
        | DeploymentStatus::Initializing
        | DeploymentStatus::Pending
        | DeploymentStatus::Blocked
        | DeploymentStatus::Unblocking => None,
    }
}

fn of_eval(before: &State, after: &State, id: EvalId) -> Option<Notice> {
    let eval: &Eval = after.eval(id)?;
    let job = job_name(&eval.job);
    if eval.status == EvalStatus::Failed {
        let known = before.eval(id).is_some_and(|before| before.status == eval.status);
        return (!known).then(|| {
            let why = &eval.status_description;
            Notice::warning(format!(
                "job {job} was not scheduled: {why}; see 'nomadctl eval status {}'",
                id.short()
            ))
        });
    }
    let waits = |eval: &Eval| eval.status == EvalStatus::Blocked && !eval.failed.is_empty();
    let runs_for_ever = matches!(eval.kind, JobKind::Service | JobKind::System);
    // Each further try in vain makes an evaluation of its own.
    if !runs_for_ever || !waits(eval) || before.evals_of_job(&eval.job).any(|eval| waits(eval)) {
        return None;
    }
    let groups: Vec<String> = eval
        .failed
        .iter()
        .map(|(group, metric)| {
            let count = metric.coalesced_failures.saturating_add(1);
            format!("{count} of group {group} ({})", most_common_reason(metric))
        })
        .collect();
    let flag = if &*eval.job.namespace == "default" {
        String::new()
    } else {
        format!("-namespace={} ", eval.job.namespace)
    };
    let text = format!(
        "job {job} finds no capacity for {}; see 'nomadctl explain job {flag}{}'",
        groups.join(" and "),
        eval.job.id
    );
    Some(Notice { needs_attention: !is_shut_down(after), text })
}

/// Whether every client has left in order: somebody takes the cluster down, and expects no job to run.
fn is_shut_down(state: &State) -> bool {
    state.nodes().next().is_some() && state.nodes().all(|node| has_left(node))
}

/// Returns the resource that most feasible nodes lacked; without feasible nodes, the filter that ruled out the most.
fn most_common_reason(metric: &AllocMetric) -> String {
    let pass = &metric.pass;
    if let Some(limit) = pass.quota_exhausted.first() {
        return format!("quota: {limit}");
    }
    if let Some(obstacle) = pass.obstacle {
        return obstacle.to_string();
    }
    let reasons = if pass.dimension_exhausted.is_empty() {
        &pass.constraint_filtered
    } else {
        &pass.dimension_exhausted
    };
    match reasons.iter().max_by_key(|(reason, nodes)| (***reason != *scheduler::INELIGIBLE, **nodes)) {
        // Only the first node of each class is counted under its reason.
        Some((reason, _)) if reasons.contains_key(scheduler::INELIGIBLE) => reason.to_string(),
        // A system job records the first node that refused it.
        Some((reason, _)) if pass.nodes_evaluated == 1 => reason.to_string(),
        Some((reason, nodes)) => format!("{reason}: {nodes} of {} nodes", pass.nodes_evaluated),
        None => "no client is ready that the job allows".to_owned(),
    }
}

/// A job as people call it: the default namespace goes without saying.
fn job_name(key: &JobKey) -> String {
    if &*key.namespace == "default" { key.id.to_string() } else { key.to_string() }
}
