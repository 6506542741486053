//! A state whose entries leave records, as on a server.

use std::sync::Arc;

use history::{Observation, Record};
use model::{
    AllocId, AllocUpdate, CheckReport, ClientStatus, EvalStatus, Job, Name, Nanos, Plan, ServiceHealth,
    ServiceInstance, TaskEvent, TaskEventKind, TaskState, Timestamp,
};
use state::apply::{JobRegistration, PlanCommit, PlanGroup, RegisteredBy};
use state::{Builder, Command, Entry, State};

pub(crate) struct Cluster {
    pub(crate) state: State,
    pub(crate) records: Vec<Record>,
}

impl Cluster {
    /// Two nodes, and no records yet.
    pub(crate) fn new() -> Self {
        Self { state: Builder::new().nodes([0, 1].map(testkit::node)).build(), records: Vec::new() }
    }

    /// Applies a command a second after the last.
    pub(crate) fn apply(&mut self, command: Command) {
        let entry = Entry::new(self.state.now + Nanos::from_secs(1), command);
        let observation = Observation::before(&self.state, &entry);
        let applied = self.state.apply(self.state.index + 1, &entry);
        assert!(applied.reply.is_ok(), "{:?}", applied.reply);
        self.records.extend(observation.records(&self.state, &applied));
    }

    /// Registers a job, and places one allocation of it on the first node.
    pub(crate) fn run(&mut self, job: Job) -> AllocId {
        let registration = JobRegistration {
            job: job.clone(),
            submission: None,
            enforce_index: None,
            eval: None,
            by: RegisteredBy::Caller,
        };
        self.apply(Command::RegisterJob(Box::new(registration)));
        let placement = testkit::placement(testkit::alloc_id(&job.id, 0), 0, testkit::node_id(0));
        self.commit(&job, |plan| plan.placements[0].placements.push(placement));
        testkit::alloc_id(&job.id, 0)
    }

    /// Commits a plan for a job, which is empty until `fill` has seen it.
    pub(crate) fn commit(&mut self, job: &Job, fill: impl FnOnce(&mut Plan)) {
        let mut eval = testkit::eval(self.state.index, job);
        let mut plan = testkit::plan(&eval, job, &[]);
        fill(&mut plan);
        eval.status = EvalStatus::Complete;
        self.apply(Command::ApplyPlans(PlanGroup::on(
            &self.state,
            vec![PlanCommit { plan, evals: vec![eval] }],
        )));
    }

    /// Reports the result of the one check of a running allocation.
    pub(crate) fn report_check(&mut self, id: AllocId, health: ServiceHealth) {
        let services = vec![ServiceInstance {
            id: format!("{}{id}-shop", model::SERVICE_ID_PREFIX).into(),
            name: "shop".into(),
            tags: Vec::new(),
            address: "192.0.2.1".into(),
            port: 80,
            checks: vec![CheckReport { name: "ready".into(), health }],
            mesh: None,
        }];
        let updates = vec![AllocUpdate { services, ..testkit::update(id, ClientStatus::Running) }];
        self.apply(Command::UpdateAllocs { updates, evals: Vec::new() });
    }

    /// Reports all events of an allocation's task so far, as its client does.
    pub(crate) fn report(&mut self, id: AllocId, status: ClientStatus, events: &[TaskEventKind]) {
        let events =
            (0..).zip(events).map(|(at, kind)| TaskEvent { time: Timestamp(at), kind: kind.clone() });
        let task = TaskState {
            events: events.collect(),
            failed: status == ClientStatus::Failed,
            ..TaskState::pending()
        };
        let tasks = Arc::new([(Name::from("server"), task)].into_iter().collect());
        let updates = vec![AllocUpdate { tasks, ..testkit::update(id, status) }];
        self.apply(Command::UpdateAllocs { updates, evals: Vec::new() });
    }
}
