//! A cluster of GPU nodes whose clients do as they are told, for tests of the queue.

use std::collections::BTreeMap;
use std::sync::Arc;

use control::queue::queues;
use control::{EvalIds, request};
use model::{
    Alloc, AllocUpdate, ClientStatus, Constraint, DesiredStatus, Gang, Job, Namespace, Nanos, Node, NodeId,
    QueueConfig, SchedulerConfig,
};
use state::Command;
use testkit::{asking_gpu, big_node, with_gpus};

use crate::cluster::{Cluster, without_heartbeats};
use crate::servers::{add, register, stop};

pub(crate) struct Farm {
    pub(crate) cluster: Cluster,
    evals: u64,
    ids: EvalIds,
}

/// A batch job of `count` allocations with `gpus` cards each.
pub(crate) fn gpu_job(id: &str, count: i64, gpus: u64) -> Job {
    let mut job = asking_gpu(testkit::batch_job(id), None);
    job.task_groups[0].count = count;
    job.task_groups[0].tasks[0].resources.as_mut().expect("set by the testkit").devices[0].count = gpus;
    job
}

/// A batch job of `count` allocations without cards.
pub(crate) fn cpu_only(id: &str, count: i64) -> Job {
    let mut job = testkit::batch_job(id);
    job.task_groups[0].count = count;
    job
}

/// Like [`gpu_job`], as a gang.
pub(crate) fn gang(id: &str, count: i64, gpus: u64) -> Job {
    let mut job = gpu_job(id, count, gpus);
    job.task_groups[0].gang = Some(Gang::default());
    job
}

/// Turns a batch job into a service.
pub(crate) fn as_service(mut job: Job) -> Job {
    let service = testkit::job(&job.id);
    job.task_groups[0].reschedule.clone_from(&service.task_groups[0].reschedule);
    Job { job_type: service.job_type, ..job }
}

pub(crate) fn lasting(mut job: Job, minutes: i64) -> Job {
    job.task_groups[0].max_run_duration = Some(Nanos::from_mins(minutes));
    job
}

pub(crate) fn with_cpu(mut job: Job, mhz: i64) -> Job {
    job.task_groups[0].tasks[0].resources.as_mut().expect("set by the testkit").cpu = mhz;
    job
}

/// Ties the first group to the node of this number.
pub(crate) fn pinned(mut job: Job, node: u64) -> Job {
    job.task_groups[0].constraints.push(Constraint {
        ltarget: "${node.unique.name}".to_owned(),
        rtarget: format!("node-{node}"),
        operand: "=".into(),
    });
    job
}

impl Farm {
    /// Starts a cluster with holds and one node for each entry of `cards`.
    pub(crate) fn new(cards: &[u32]) -> Self {
        let cluster = Cluster::with_options(3, without_heartbeats());
        let mut farm = Self { cluster, evals: 0, ids: EvalIds::new(77) };
        farm.configure_queue(|queue| queue.holds = true);
        (1..).zip(cards).for_each(|(number, cards)| farm.add_node(with_gpus(big_node(number), *cards)));
        farm
    }

    pub(crate) fn add_node(&mut self, node: Node) {
        self.evals += 1;
        add(&mut self.cluster, self.evals, node);
    }

    pub(crate) fn lose_node(&mut self, number: u64) {
        let Cluster { state, now, .. } = &self.cluster;
        let command = request::purge_node(state, *now, &mut self.ids, testkit::node_id(number))
            .expect("the node exists");
        self.cluster.commit(command);
        self.obey();
    }

    pub(crate) fn add_namespace(&mut self, name: &str) {
        let namespace = Namespace { name: name.to_owned(), ..Namespace::default() };
        self.cluster.commit(Command::UpsertNamespace(Box::new(namespace)));
    }

    pub(crate) fn configure(&mut self, change: impl FnOnce(&mut SchedulerConfig)) {
        let mut config = Box::new(SchedulerConfig::clone(&self.cluster.state.config));
        change(&mut config);
        self.cluster.commit(Command::SetSchedulerConfig { config, cas: None });
    }

    pub(crate) fn configure_queue(&mut self, change: impl FnOnce(&mut QueueConfig)) {
        self.configure(|config| change(config.queue.get_or_insert_with(|| QueueConfig::upgraded().clone())));
    }

    pub(crate) fn submit(&mut self, job: Job) {
        self.evals += 1;
        register(&mut self.cluster, job, self.evals);
        self.obey();
    }

    /// Submits jobs of one card named `prefix` and a number from 1.
    pub(crate) fn submit_singles(&mut self, prefix: &str, count: u32, adapt: impl Fn(Job) -> Job) {
        (1..=count).for_each(|number| self.submit(adapt(gpu_job(&format!("{prefix}{number}"), 1, 1))));
    }

    pub(crate) fn stop(&mut self, id: &str) {
        self.evals += 1;
        stop(&mut self.cluster, id, self.evals);
        self.obey();
    }

    /// Ends the allocations of some jobs with success, in one report for each node.
    pub(crate) fn finish(&mut self, jobs: &str) {
        let ended: Vec<_> = jobs.split(' ').flat_map(|id| self.live(id)).collect();
        assert!(!ended.is_empty(), "none of {jobs} runs, but {}", self.running());
        self.end(&ended, ClientStatus::Complete);
    }

    pub(crate) fn end(&mut self, allocs: &[Arc<Alloc>], status: ClientStatus) {
        self.report(allocs, status);
        self.obey();
    }

    pub(crate) fn pass(&mut self, span: Nanos) {
        self.cluster.pass(span);
        self.obey();
    }

    /// Starts what is placed and ends what is stopped, until neither is left.
    pub(crate) fn obey(&mut self) {
        loop {
            let unfinished = self.cluster.state.allocs().filter(|alloc| !alloc.client_terminal());
            let (stopped, wanted): (Vec<_>, Vec<_>) =
                unfinished.cloned().partition(|alloc| alloc.desired != DesiredStatus::Run);
            let placed: Vec<_> =
                wanted.into_iter().filter(|alloc| alloc.client == ClientStatus::Pending).collect();
            if stopped.is_empty() && placed.is_empty() {
                return;
            }
            self.report(&stopped, ClientStatus::Complete);
            self.report(&placed, ClientStatus::Running);
        }
    }

    /// Reports a status without obeying what follows from it.
    pub(crate) fn report(&mut self, allocs: &[Arc<Alloc>], status: ClientStatus) {
        let mut by_node = BTreeMap::<_, Vec<AllocUpdate>>::new();
        for alloc in allocs {
            by_node.entry(alloc.node).or_default().push(testkit::update(alloc.id, status));
        }
        for (node, updates) in by_node {
            self.send(node, updates);
        }
    }

    pub(crate) fn send(&mut self, node: NodeId, updates: Vec<AllocUpdate>) {
        let Cluster { state, now, .. } = &self.cluster;
        let command = request::update_allocs(state, *now, &mut self.ids, node, updates).expect("few updates");
        self.cluster.commit(command);
    }

    /// Returns the allocations of a job that run, by index.
    pub(crate) fn live(&self, id: &str) -> Vec<Arc<Alloc>> {
        let of_job = self.cluster.state.allocs().filter(|alloc| alloc.job.id == id && !alloc.is_terminal());
        let mut live: Vec<_> = of_job.cloned().collect();
        live.sort_by_key(|alloc| (Arc::clone(&alloc.group), alloc.index));
        live
    }

    /// Lists the jobs that run by name, with the number of allocations if that is not 1: `a b×4`.
    pub(crate) fn running(&self) -> String {
        let mut counts = BTreeMap::<&str, u32>::new();
        for alloc in self.cluster.state.allocs().filter(|alloc| !alloc.is_terminal()) {
            *counts.entry(&alloc.job.id).or_default() += 1;
        }
        let named = counts
            .into_iter()
            .map(|(id, count)| if count == 1 { id.to_owned() } else { format!("{id}×{count}") });
        named.collect::<Vec<_>>().join(" ")
    }

    /// Lists the queue in its order, with the number of nodes on which room is held: `large(2) small`.
    pub(crate) fn waiting(&self) -> String {
        let queue = queues(&self.cluster.state, self.cluster.now).into_values().flatten();
        let named = queue.map(|waiting| match waiting.hold {
            Some(hold) => format!("{}({})", waiting.job.id, hold.nodes.len()),
            None => waiting.job.id.clone(),
        });
        named.collect::<Vec<_>>().join(" ")
    }

    /// Asserts what runs and what waits.
    #[track_caller]
    pub(crate) fn expect(&self, running: &str, waiting: &str) {
        assert_eq!((self.running().as_str(), self.waiting().as_str()), (running, waiting));
    }
}
