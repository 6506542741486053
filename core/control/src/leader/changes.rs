//! Reactions of the leader's machines to changes of the state.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{
    Alloc, ClientStatus, DeploymentId, EvalId, EvalStatus, JobKey, Name, NodeId, NodeStatus, Timestamp,
    VariableKey,
};
use scheduler::DispatchLimit;
use state::{Applied, Change, Snapshot};

use super::Leader;
use super::ended_services::ended_while_wanted;
use super::own_stops::waits_ended_with;
use crate::heartbeat::Pulse;
use crate::queue::Opened;
use crate::server::Action;

/// The objects that a batch of changes touches, each once.
#[derive(Debug, Default)]
struct Touched {
    /// The nodes on which room is held, once that was asked.
    held_nodes: Option<BTreeSet<NodeId>>,
    evals: BTreeSet<EvalId>,
    nodes: BTreeSet<NodeId>,
    deployments: BTreeSet<DeploymentId>,
    jobs: BTreeSet<JobKey>,
    summaries: BTreeSet<JobKey>,
    /// Jobs that are gone, and something of them changed.
    purged: BTreeSet<JobKey>,
    ended_services: BTreeSet<JobKey>,
    /// Evaluations that wait for silent clients, of jobs in which an allocation has ended.
    waits: BTreeSet<EvalId>,
    restarts: BTreeSet<JobKey>,
    opened: Opened,
    variables: BTreeSet<VariableKey>,
    namespaces: BTreeSet<Name>,
    allocs: bool,
    config: bool,
    /// Whether a node may have released a volume.
    publications: bool,
}

/// Names the concurrency limit of a job if it may have a free slot or was just lifted.
fn open_limit(before: &Snapshot, now: &Snapshot, job: &JobKey) -> Option<Name> {
    match DispatchLimit::of(now, job) {
        Some(limit) => (!limit.is_reached()).then(|| limit.name()),
        None => DispatchLimit::of(before, job).map(|limit| limit.name()),
    }
}

/// A copy that is stopped between two allocations frees its slot before its parent's summary changes.
fn parents_of_stopped(state: &Snapshot, jobs: &BTreeSet<JobKey>) -> BTreeSet<JobKey> {
    let stopped = jobs.iter().filter_map(|key| state.job(key)).filter(|job| job.dispatched && job.stop);
    stopped.map(|job| JobKey::new(job.namespace.as_str(), job.parent_id.as_str())).collect()
}

impl Leader {
    pub(super) fn applied(
        &mut self,
        now: Timestamp,
        snapshot: Snapshot,
        applied: &[Arc<Applied>],
        actions: &mut Vec<Action>,
    ) {
        let before = std::mem::replace(&mut self.snapshot, snapshot);
        let snapshot = Arc::clone(&self.snapshot);
        self.committed_index = self.committed_index.max(snapshot.index);
        if before.restore_progress() != snapshot.restore_progress() {
            self.restore_seen = snapshot.restore_progress().map(|_| now);
        }
        self.applier.applied(&snapshot);
        let since = self.since;
        let fresh = applied.iter().filter(|applied| applied.index > since);
        self.restart_late_graces(now, fresh.clone().flat_map(|applied| &applied.changes), actions);
        self.settle_due(now, actions);
        self.flush_updates(now, actions);
        let mut touched = Touched::default();
        self.accounting.follow(now, (&before, &snapshot), fresh.clone());
        for change in fresh.flat_map(|applied| &applied.changes) {
            self.note(&mut touched, change);
            self.dependencies.note(&snapshot, change);
            if let Change::Alloc { alloc, by_client: true } = change {
                self.successors.note(&snapshot, now, alloc);
                touched.waits.extend(waits_ended_with(&snapshot, alloc));
            }
        }
        if touched.config {
            self.pause_or_resume_broker();
        }
        for &node in &touched.opened.removed_nodes {
            self.heartbeats.forget(node);
            self.drainer.note(node, None);
        }
        for &node in &touched.nodes {
            self.note_node(now, node, &mut touched.opened.nodes, actions);
        }
        self.advance_queue(now, &before, &mut touched);
        let open = |state: &Snapshot, id: NodeId| state.node(id).is_some_and(|node| node.is_ready());
        let back: Vec<NodeId> =
            touched.nodes.iter().copied().filter(|id| open(&snapshot, *id) && !open(&before, *id)).collect();
        self.evaluate_system_jobs(now, &back, actions);
        for &eval in &touched.evals {
            self.note_eval(now, eval, actions);
        }
        for job in &touched.jobs {
            self.launcher.note(&snapshot, job);
        }
        self.end_needless_waits(now, &touched.waits);
        self.forget_purged(now, &touched.purged, actions);
        self.replace_ended_services(now, &touched.ended_services, actions);
        for variable in &touched.variables {
            self.locks.note(now, &snapshot, variable);
        }
        for &deployment in &touched.deployments {
            self.look_at_deployment(now, deployment, actions);
        }
        touched.restarts.iter().for_each(|job| self.restarter.note(now, job.clone()));
        if touched.allocs || touched.publications || !touched.nodes.is_empty() || !touched.restarts.is_empty()
        {
            self.look_at_disruptions(now, actions);
        }
        self.clean_broker(now, actions);
    }

    /// Tells the queue of room, quotas and volumes that may let its jobs start.
    fn advance_queue(&mut self, now: Timestamp, before: &Snapshot, touched: &mut Touched) {
        let mut opened = std::mem::take(&mut touched.opened);
        for state in [before, &self.snapshot] {
            let known = touched.namespaces.iter().filter_map(|name| state.namespace(name));
            opened.limits.extend(known.map(|namespace| Name::from(namespace.quota.as_str())));
        }
        let parents = parents_of_stopped(&self.snapshot, &touched.jobs);
        let jobs = touched.jobs.union(&touched.summaries).chain(&parents);
        opened.limits.extend(jobs.filter_map(|job| open_limit(before, &self.snapshot, job)));
        // Whoever waits for no quota is not woken by one.
        opened.limits.remove("");
        opened.reshaped |= !touched.nodes.is_empty() || !opened.removed_nodes.is_empty();
        let (old, new) = (&before.config, &self.snapshot.config);
        if touched.config && (old.queue() != new.queue() || old.preemption != new.preemption) {
            opened.nodes.extend(self.snapshot.nodes().map(|node| node.id));
        }
        self.queue.advance(&self.snapshot, now, self.snapshot.index, opened);
    }

    /// What moves out of a job's way counts toward its hold.
    fn note_rebalance(&self, touched: &mut Touched) {
        touched.allocs = true;
        touched.opened.reshaped |=
            self.snapshot.rebalance().is_some_and(|rebalance| rebalance.goal.job().is_some());
    }

    fn note(&self, touched: &mut Touched, change: &Change) {
        match change {
            Change::Eval(id) | Change::EvalRemoved(id) => {
                touched.evals.insert(*id);
                let over = self.snapshot.eval(*id).filter(|eval| eval.status.is_terminal());
                touched
                    .purged
                    .extend(over.filter(|eval| self.is_gone(&eval.job)).map(|eval| eval.job.clone()));
            }
            Change::Node(id) => {
                touched.nodes.insert(*id);
            }
            Change::NodeRemoved(id) => {
                touched.opened.removed_nodes.insert(*id);
            }
            Change::Alloc { alloc, by_client } => self.note_alloc(touched, alloc, *by_client),
            Change::Deployment(id) | Change::DeploymentRemoved(id) => {
                touched.deployments.insert(*id);
            }
            Change::Job(key) => {
                touched.jobs.insert(key.clone());
            }
            Change::JobRemoved(key) => {
                touched.jobs.insert(key.clone());
                touched.purged.insert(key.clone());
            }
            Change::Variable(key) | Change::LockRenewed(key) => {
                touched.variables.insert(key.clone());
            }
            Change::Summary(key) => {
                touched.summaries.insert(key.clone());
            }
            Change::Quota(name) => {
                touched.opened.limits.insert(Name::clone(name));
                touched.opened.narrowed = true;
            }
            Change::Namespace(name) => {
                touched.namespaces.insert(Name::clone(name));
                touched.opened.narrowed = true;
            }
            Change::RestartDue(key) => {
                touched.restarts.insert(key.clone());
            }
            Change::Rebalance => self.note_rebalance(touched),
            Change::Config => touched.config = true,
            Change::CsiVolume(_) | Change::Volume(_) | Change::Table(state::Table::VolumeClaims) => {
                touched.opened.csi = true
            }
            Change::Table(state::Table::CsiVolumes) => touched.publications = true,
            Change::AllocRemoved { .. }
            | Change::Service(_)
            | Change::Table(_)
            | Change::Acl(_)
            | Change::NodePool(_) => {}
        }
    }

    /// Whether the state has no job of that name.
    fn is_gone(&self, key: &JobKey) -> bool {
        self.snapshot.job(key).is_none()
    }

    fn note_alloc(&self, touched: &mut Touched, alloc: &Alloc, by_client: bool) {
        touched.allocs = true;
        if alloc.client_terminal() {
            let key = alloc.job_key();
            let present = self.snapshot.job(&key).map(|job| job.create_index);
            if present != Some(alloc.job.create_index) {
                touched.purged.insert(key);
            }
        }
        if by_client && ended_while_wanted(alloc) {
            touched.ended_services.insert(alloc.job_key());
        }
        if (by_client || alloc.client == ClientStatus::Unknown) && !alloc.deployment.is_none() {
            touched.deployments.insert(alloc.deployment);
        }
        if alloc.is_terminal()
            && let Some(quota) = self.snapshot.quota_of(&alloc.job.namespace)
        {
            touched.opened.limits.insert(Name::from(quota.spec.name.as_str()));
        }
        touched.opened.csi |= alloc.client_terminal()
            && alloc.task_group().is_some_and(|group| group.csi_volumes().next().is_some());
        // Only the client's word frees the room of an allocation.
        if by_client && alloc.client_terminal() {
            touched.opened.nodes.insert(alloc.node);
            touched.opened.reshaped |= !alloc.job.kind().is_batch();
        }
        touched.opened.narrowed |= alloc.create_index == alloc.modify_index && !alloc.job.kind().is_batch();
        // Work that passes a hold may delay its job, or keep it out for good.
        let find_held =
            || self.snapshot.holds().flat_map(|held| &held.hold.nodes).map(|room| room.node).collect();
        if !by_client && touched.held_nodes.get_or_insert_with(find_held).contains(&alloc.node) {
            touched.opened.nodes.insert(alloc.node);
        }

        // A port that is released on a shared host becomes free on all its nodes.
        if alloc.client_terminal()
            && !alloc.assigned.ports.is_empty()
            && self.snapshot.node(alloc.node).is_some_and(|node| node.is_on_shared_host())
        {
            let nodes = self.snapshot.nodes().filter(|node| node.is_on_shared_host() && node.is_ready());
            touched.opened.nodes.extend(nodes.map(|node| node.id));
        }
    }

    fn note_node(
        &mut self,
        now: Timestamp,
        id: NodeId,
        opened: &mut BTreeSet<NodeId>,
        actions: &mut Vec<Action>,
    ) {
        let Some(node) = self.snapshot.node(id).cloned() else { return };
        if node.is_ready() {
            opened.insert(id);
        }
        self.drainer.note(id, Some(&node));
        self.replace_stranded(now, &node, actions);
        match (node.status, self.heartbeats.pulse(id)) {
            // Nobody here made it ready: it registered again.
            (NodeStatus::Ready | NodeStatus::Init, Some(Pulse::Silent(_) | Pulse::GraceOver(_)))
                if !self.statuses_open.contains(&id) =>
            {
                let _alive = self.heartbeats.registered(now, id);
            }
            (NodeStatus::Ready | NodeStatus::Init, _) => self.heartbeats.track(now, id, true),
            (NodeStatus::Disconnected, _) => self.heartbeats.track(now, id, false),
            (NodeStatus::Down, _) => {}
        }
        if !self.statuses_open.contains(&id) {
            self.reconcile_node(now, id, actions);
        }
    }

    fn note_eval(&mut self, now: Timestamp, id: EvalId, actions: &mut Vec<Action>) {
        let Some(eval) = self.snapshot.eval(id).cloned() else {
            self.broker.discard(now, id);
            self.queue.forget(id);
            return;
        };
        match eval.status {
            EvalStatus::Pending => {
                self.queue.forget(id);
                self.enqueue(now, eval);
            }
            EvalStatus::Blocked => self.block(now, &eval, actions),
            EvalStatus::Complete | EvalStatus::Failed | EvalStatus::Canceled => {
                self.broker.discard(now, id);
                self.queue.forget(id);
            }
        }
    }
}
