//! The simulated cluster, and jobs for it: for the bench and for tests.

use std::sync::Arc;

use model::{
    Core, DeviceInstance, DriverInfo, Eval, EvalId, EvalTrigger, Job, JobDraft, Name, Node, NodeDevice,
    NodeId, NodeNetwork, NodeStatus, Outcome, SchedulerConfig, SecretId, TaskGroup, Timestamp,
};
use scheduler::{Options, schedule};
use serde_json::{Value, json};
use state::apply::{PlanCommit, PlanGroup};
use state::{Builder, Command, Entry, Snapshot};

/// Node `i` of the simulated cluster.
pub(crate) fn node(i: u32) -> Node {
    let scale = 1 << (i % 4);
    let id = NodeId::derive(&[u128::from(i), 1]);
    let mut node = Node::new(id, SecretId::NONE, format!("sim-{i}"));
    node.status = NodeStatus::Ready;
    node.datacenter = Name::from(if i.is_multiple_of(2) { "dc1" } else { "dc2" });
    node.class = format!("class-{}", i % 3).into();
    node.meta.insert("rack".into(), format!("r{}", i % 75).into());
    node.attributes.insert("kernel.name".into(), "linux".into());
    let driver = DriverInfo {
        detected: true,
        healthy: true,
        description: Name::from(""),
        updated_at: Timestamp::NEVER,
        attributes: std::collections::BTreeMap::new(),
        unconfined: false,
    };
    node.drivers.insert("exec".into(), driver);
    node.resources.cpu_mhz = 4 * scale * 2_000;
    node.resources.cores = (0..4 * scale)
        .map(|id| Core { id: id as u16, numa: 0, socket: 0, mhz: 2_000, disabled: false })
        .collect();
    node.resources.memory_mb = 16 * u64::from(scale) * 1_024;
    node.resources.disk_mb = 200 * 1_024;
    node.resources.networks.push(NodeNetwork {
        mode: "host".into(),
        device: "eth0".into(),
        ip: format!("10.{}.{}.{}", i >> 16, (i >> 8) & 255, i & 255).into(),
        cidr: Name::from(""),
        mbits: 1_000,
        alias: "default".into(),
    });
    node.announce_features();
    if i.is_multiple_of(8) {
        node.resources.devices.push(gpus(i, "H200", 2));
    }
    node
}

/// Returns so many cards of one model, with ids that follow from `i`.
pub(crate) fn gpus(i: u32, model: &str, count: u32) -> NodeDevice {
    let instance = |number: u32| DeviceInstance {
        id: format!("gpu-{i}-{number}").into(),
        healthy: true,
        health_description: Name::from(""),
        pci_bus: Name::from(""),
        numa_node: None,
    };
    NodeDevice {
        vendor: "nvidia".into(),
        device_type: "gpu".into(),
        name: model.into(),
        attributes: std::collections::BTreeMap::new(),
        instances: (0..count).map(instance).collect(),
    }
}

/// An evaluation of a job that was registered.
pub(crate) fn eval_of(job: &Job) -> Eval {
    let id = EvalId::derive(&[u128::from(job.create_index), 3]);
    Eval::new(id, job.key(), job.kind(), 50, EvalTrigger::JobRegister)
}

/// A job of one group; `extra` replaces keys of the job.
pub(crate) fn job(kind: &str, count: u32, extra: &Value) -> Job {
    let mut json = json!({
        "ID": "bench", "Name": "bench", "Namespace": "default", "Type": kind, "Priority": 50, "Datacenters": ["*"],
        "NodePool": "default",
        "TaskGroups": [{
            "Name": "g", "Count": count, "EphemeralDisk": {"SizeMB": 300},
            "Tasks": [{"Name": "t", "Driver": "exec", "Resources": {"CPU": 250, "MemoryMB": 256}}],
        }],
    });
    for (key, value) in extra.as_object().into_iter().flatten() {
        json[key] = value.clone();
    }
    let mut job = JobDraft::from_json(&json).unwrap().resolve();
    job.create_index = 10;
    job.modify_index = 10;
    job.job_modify_index = 10;
    job
}

/// A job whose only task requests these resources.
pub(crate) fn job_requesting(kind: &str, count: u32, resources: &Value) -> Job {
    let task = json!({"Name": "t", "Driver": "exec", "Resources": resources});
    job(kind, count, &json!({"TaskGroups": [{"Name": "g", "Count": count, "Tasks": [task]}]}))
}

/// A state of so many simulated nodes, and one job.
pub(crate) fn cluster(nodes: u32, job: &Job, algorithm: &str) -> Snapshot {
    with_job(&cluster_of((0..nodes).map(node), algorithm), job)
}

/// A state of these nodes.
pub(crate) fn cluster_of(nodes: impl Iterator<Item = Node>, algorithm: &str) -> Snapshot {
    let config = SchedulerConfig { algorithm: algorithm.to_owned(), ..SchedulerConfig::initial() };
    Arc::new(Builder::new().index(1_000).config(config).nodes(nodes).build())
}

/// The job with so many copies of its group.
pub(crate) fn with_groups(mut job: Job, groups: u32) -> Job {
    let copy = |at| TaskGroup { name: format!("g{at}"), ..job.task_groups[0].clone() };
    job.task_groups = (0..groups).map(copy).collect::<Vec<_>>().into();
    job
}

/// A state with a job in it.
pub(crate) fn with_job(snapshot: &Snapshot, job: &Job) -> Snapshot {
    Arc::new(Builder::from_state((**snapshot).clone()).job(job.clone()).build())
}

/// A state on which a plan was committed.
pub(crate) fn committed(before: &Snapshot, outcome: Outcome) -> Snapshot {
    let commit = PlanCommit { plan: outcome.plan, evals: vec![outcome.eval] };
    let command = Command::ApplyPlans(PlanGroup::on(before, vec![commit]));
    let entry = Entry::new(model::Timestamp(5), command);
    let mut state = (**before).clone();
    let index = state.index + 1;
    state.apply(index, &entry).reply.unwrap();
    Arc::new(state)
}

/// The outcome of registering a job.
pub(crate) fn register(snapshot: &Snapshot, job: &Job) -> Outcome {
    let options = Options { now: Timestamp(1_000_000_000), ..Options::default() };
    schedule(snapshot, &eval_of(job), &options).unwrap()
}

/// Counts the allocations that a plan places.
pub(crate) fn placed(outcome: &Outcome) -> usize {
    outcome.plan.placements.iter().map(|run| run.placements.len()).sum()
}

/// Seeded random numbers that are the same on every host.
pub(crate) struct Random(u64);

impl Random {
    pub(crate) const fn new(seed: u64) -> Self {
        Self(seed)
    }

    pub(crate) fn below(&mut self, limit: u32) -> u32 {
        self.0 = model::splitmix(self.0.wrapping_add(1));
        u32::try_from(self.0 % u64::from(limit)).unwrap()
    }

    pub(crate) fn choose<'a, T>(&mut self, items: &'a [T]) -> &'a T {
        &items[self.below(u32::try_from(items.len()).unwrap()) as usize]
    }
}
