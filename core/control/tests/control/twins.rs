//! A cluster of identical nodes that runs the one job `db`. Its clients report only when a test has them do so.

use std::sync::Arc;

use control::request::{self, DrainNode};
use control::{EvalIds, Event, LeaderCall};
use model::{
    Alloc, AllocUpdate, ClientStatus, DrainNote, DynamicVolume, GANGS_ATTRIBUTE, HostVolume, Job, JobKey,
    Nanos, Node, NodeId, ROLLING_RESTART_ATTRIBUTE, RunState, TaskEvent, TaskEventKind, TaskState,
};
use state::Command;
use state::apply::VolumeCommand;

use crate::cluster::{Cluster, without_heartbeats};
use crate::servers::{add, register, stop};

pub(crate) struct Twins {
    pub(crate) cluster: Cluster,
    pub(crate) job: Job,
}

impl Twins {
    /// Runs a job until it is healthy, on so many nodes. Each has a volume `data`.
    pub(crate) fn run(nodes: u64, job: Job) -> Self {
        let mut cluster = Cluster::with_options(1, without_heartbeats());
        for number in 0..nodes {
            let mut node = Node { class: "".into(), ..testkit::node(number) };
            let (id, node_id) = (format!("data-{number}"), node.id.to_string());
            node.attributes
                .extend([GANGS_ATTRIBUTE, ROLLING_RESTART_ATTRIBUTE].map(|key| (key.into(), "true".into())));
            node.host_volumes
                .insert("data".into(), HostVolume { id: id.as_str().into(), ..HostVolume::default() });
            add(&mut cluster, number, node);

            let (name, namespace) = ("data".to_owned(), "default".to_owned());
            let volume = DynamicVolume { id, name, namespace, node_id, ..DynamicVolume::default() };
            cluster.commit(Command::Volume(VolumeCommand::Upsert(Box::new(volume))));
        }

        let mut twins = Self { cluster, job };
        twins.submit();
        twins.obey();
        twins
    }

    pub(crate) fn key(&self) -> JobKey {
        self.job.key()
    }

    pub(crate) fn submit(&mut self) {
        let eval = self.cluster.state.index;
        register(&mut self.cluster, self.job.clone(), eval);
    }

    /// Submits a version that replaces the allocations.
    pub(crate) fn edit(&mut self) {
        self.job.task_groups[0].tasks[0].env.insert("EDIT".to_owned(), self.cluster.state.index.to_string());
        self.submit();
    }

    pub(crate) fn stop(&mut self) {
        let eval = self.cluster.state.index;
        stop(&mut self.cluster, &self.job.id, eval);
        self.obey();
    }

    /// Drains a node within an hour, or opens it again.
    pub(crate) fn drain(&mut self, id: NodeId, drains: bool) {
        let spec = drains.then_some((Nanos::from_mins(60), false));
        let drain =
            DrainNode { id, spec, mark_eligible: !drains, by_itself: false, note: DrainNote::default() };
        let mut ids = EvalIds::new(self.cluster.state.index.into());
        self.cluster.commit(
            request::drain_node(&self.cluster.state, self.cluster.now, &mut ids, &drain)
                .expect("a known node"),
        );
    }

    pub(crate) fn node(&self, id: NodeId) -> &Node {
        self.cluster.state.node(id).expect("a known node")
    }

    /// The wanted allocations, by number.
    pub(crate) fn live(&self) -> Vec<Arc<Alloc>> {
        let mut live: Vec<_> =
            self.cluster.state.allocs().filter(|alloc| !alloc.is_terminal()).cloned().collect();
        live.sort_by_key(|alloc| alloc.index);
        live
    }

    pub(crate) fn homes(&self) -> Vec<(u32, NodeId)> {
        self.live().iter().map(|alloc| (alloc.index, alloc.node)).collect()
    }

    /// What is told to stop ends, and what is new becomes healthy.
    pub(crate) fn obey(&mut self) {
        for alloc in Arc::clone(&self.cluster.state).allocs().filter(|alloc| !alloc.client_terminal()) {
            if alloc.desired.is_terminal() {
                self.end(alloc, false);
            } else if alloc.tasks.is_empty() {
                self.recover(alloc);
            }
        }
    }

    /// Has an allocation run and be healthy, also in its turn of a rolling restart.
    pub(crate) fn recover(&mut self, alloc: &Alloc) {
        let tasks = testkit::running(alloc.clone(), self.cluster.now).tasks;
        let restart = alloc.restart().map(|turn| model::AllocRestart { healthy: Some(true), ..turn });
        let healthy = Some((true, self.cluster.now));
        self.report(
            alloc,
            AllocUpdate { tasks, healthy, restart, ..testkit::update(alloc.id, ClientStatus::Running) },
        );
    }

    /// Has an allocation's task wait in the delay of its `restart` block, which fails its turn of a rolling restart.
    pub(crate) fn crash(&mut self, alloc: &Alloc) {
        let kind = TaskEventKind::DriverFailure { message: "bad setting".into() };
        let events = vec![TaskEvent { time: self.cluster.now, kind }];
        let task = TaskState { state: RunState::Pending, restarts: 1, events, ..TaskState::pending() };
        let tasks = Arc::new([("web".into(), task)].into_iter().collect());
        let restart = alloc.restart().map(|turn| model::AllocRestart { healthy: Some(false), ..turn });
        self.report(
            alloc,
            AllocUpdate { tasks, restart, ..testkit::update(alloc.id, ClientStatus::Pending) },
        );
    }

    pub(crate) fn end(&mut self, alloc: &Alloc, failed: bool) {
        let ended = testkit::finished(alloc.clone(), failed, self.cluster.now);
        self.report(alloc, AllocUpdate { tasks: ended.tasks, ..testkit::update(alloc.id, ended.client) });
    }

    pub(crate) fn report(&mut self, alloc: &Alloc, update: AllocUpdate) {
        let (id, node) = (self.cluster.call(), alloc.node);
        self.cluster.send(Event::Call {
            id,
            call: LeaderCall::UpdateAllocs { node, seen: 0, updates: vec![update] },
        });
        self.cluster.pass(Nanos::from_secs(1));
    }
}
