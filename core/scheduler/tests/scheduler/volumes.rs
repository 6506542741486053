//! Dynamic volumes: only for jobs of their namespace, in the ways that they were made for, and kept by sticky groups.

use std::sync::Arc;

use model::{
    DynamicVolume, HostVolume, Job, Name, NodeId, Outcome, Timestamp, VolumeCapability, VolumeRequest,
};
use scheduler::{Options, schedule, verify};
use state::apply::{JobRegistration, PlanCommit, PlanGroup, RegisteredBy, VolumeCommand};
use state::{Command, Entry, State};
use testkit::{job, node, node_id};

/// The access mode of volumes that one allocation has for itself.
const OWN: &str = "single-node-single-writer";

pub(crate) struct World(pub(crate) Arc<State>);

impl World {
    /// Two nodes, each with a volume `data` of its own.
    pub(crate) fn new() -> Self {
        let mut world = Self(Arc::new(State::new()));
        for number in 0..2 {
            let id = format!("00000000-0000-4000-8000-00000000000{number}");
            let mut node = node(number);
            let offered = HostVolume { path: "/v".into(), id: id.as_str().into(), ..HostVolume::default() };
            node.host_volumes.insert("data".into(), offered);
            world.apply(Command::RegisterNode { node: Box::new(node), evals: Vec::new() });
            let capability = |access_mode: &str| VolumeCapability {
                attachment_mode: "file-system".into(),
                access_mode: access_mode.into(),
            };
            world.apply(Command::Volume(VolumeCommand::Upsert(Box::new(DynamicVolume {
                id,
                name: "data".to_owned(),
                namespace: "default".to_owned(),
                node_id: node_id(number).to_string(),
                capabilities: ["single-node-writer", OWN].map(capability).into(),
                ..DynamicVolume::default()
            }))));
        }
        world
    }

    pub(crate) fn apply(&mut self, command: Command) {
        let index = self.0.index + 1;
        let now = Timestamp(i64::try_from(index).unwrap() * 1_000_000_000);
        Arc::make_mut(&mut self.0).apply(index, &Entry::new(now, command)).reply.unwrap();
    }

    /// Registers a job and plans it.
    pub(crate) fn plan(&mut self, job: Job) -> Outcome {
        let eval = testkit::eval(self.0.index, &job);
        let by = RegisteredBy::Caller;
        let registration =
            JobRegistration { job, submission: None, enforce_index: None, eval: Some(eval.clone()), by };
        self.apply(Command::RegisterJob(Box::new(registration)));
        let eval = Arc::clone(self.0.eval(eval.id).unwrap());
        schedule(&self.0, &eval, &Options { now: self.0.now, ..Options::default() }).unwrap()
    }

    /// Places a job, and returns where its newest allocation is.
    pub(crate) fn place(&mut self, job: Job) -> Option<NodeId> {
        let key = job.key();
        let outcome = self.plan(job);
        let evals = std::iter::once(outcome.eval).chain(outcome.created).collect();
        let group = PlanGroup::on(&self.0, vec![PlanCommit { plan: outcome.plan, evals }]);
        self.apply(Command::ApplyPlans(group));
        let newest = self.0.allocs_of_job(&key).max_by_key(|alloc| alloc.create_index)?;
        Some(newest.node)
    }
}

fn asking(change: impl FnOnce(&mut VolumeRequest)) -> Job {
    let mut ask = VolumeRequest {
        name: "data".to_owned(),
        volume_type: "host".into(),
        source: "data".to_owned(),
        ..VolumeRequest::default()
    };
    change(&mut ask);
    let mut job = job("web");
    job.update = None;
    job.task_groups[0].update = None;
    job.task_groups[0].count = 1;
    job.task_groups[0].volumes.insert("data".to_owned(), ask);
    job
}

#[test]
fn a_volume_is_used_in_its_namespace_and_in_its_ways() {
    let place = |job: Job| World::new().place(job).is_some();
    assert!(place(asking(|_| {})));
    assert!(place(asking(|ask| ask.access_mode = "single-node-writer".into())));
    assert!(!place(asking(|ask| ask.access_mode = "single-node-multi-writer".into())));
    let mut world = World::new();
    let team = model::Namespace { name: "team".to_owned(), ..model::Namespace::default() };
    world.apply(Command::UpsertNamespace(Box::new(team)));
    let mut foreign = asking(|_| {});
    foreign.namespace = "team".to_owned();
    assert_eq!(world.place(foreign), None);
}

#[test]
fn of_three_plans_for_two_volumes_with_a_single_writer_the_third_is_rejected() {
    let mut world = World::new();
    let [first, second, third] = ["first", "second", "third"].map(|id| {
        let mut job = asking(|ask| ask.access_mode = OWN.into());
        job.id = id.to_owned();
        world.plan(job).plan
    });
    let mut committed = vec![first];
    let second = verify(&world.0, second, &committed);
    assert!(second.is_complete());
    committed.push(second.plan);
    let nodes: Vec<NodeId> = committed.iter().map(|plan| plan.placements[0].placements[0].node).collect();
    assert_ne!(nodes[0], nodes[1]);
    assert_eq!(verify(&world.0, third, &committed).rejected.len(), 1);
}

#[test]
fn a_sticky_group_comes_back_to_its_volume() {
    let mut world = World::new();
    let mut job = asking(|ask| ask.sticky = true);
    let first = world.place(job.clone()).unwrap();
    // The other node is the better one now, and would be taken without the claim.
    for round in 0..3 {
        job.task_groups[0].tasks[0].env.insert("ROUND".to_owned(), round.to_string());
        assert_eq!(world.place(job.clone()), Some(first));
    }
    assert_eq!(world.0.volume_claims().count(), 1);
    let claim = Name::from(world.0.volume_claims().next().unwrap().id.as_str());
    world.apply(Command::Volume(VolumeCommand::Release(claim)));
    assert_eq!(world.0.check().0, Vec::<String>::new());
}
