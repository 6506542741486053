//! A cluster on which jobs start and end, without a leader.

use std::sync::Arc;

use control::rebalance::{Movable, RebalancePlan, RebalanceRequest, occupied_nodes, plan_rebalance};
use model::{ClientStatus, Job, JobKey, Node};
use state::apply::{JobRegistration, RegisteredBy};
use state::tables::RebalanceGoal;
use state::{Command, Entry, Snapshot};

use crate::cluster::{cluster_of, committed, placed, register};

pub(crate) struct Aged(Snapshot);

impl Aged {
    pub(crate) fn new(nodes: impl Iterator<Item = Node>) -> Self {
        Self(cluster_of(nodes, "pack"))
    }

    /// Starts a job. Returns false, and changes nothing, if none of it fits.
    pub(crate) fn start(&mut self, job: Job) -> bool {
        let (key, before) = (job.key(), Arc::clone(&self.0));
        let registration = JobRegistration {
            job,
            submission: None,
            enforce_index: None,
            eval: None,
            by: RegisteredBy::Caller,
        };
        self.apply(Command::RegisterJob(Box::new(registration)));

        let outcome = register(&self.0, self.0.job(&key).unwrap());
        if placed(&outcome) == 0 {
            self.0 = before;
            return false;
        }
        self.0 = committed(&self.0, outcome);
        self.report(&key, usize::MAX, ClientStatus::Running);
        true
    }

    /// Has so many allocations of a job complete, which are the first by their random IDs.
    pub(crate) fn end(&mut self, job: &JobKey, count: usize) {
        self.report(job, count, ClientStatus::Complete);
    }

    pub(crate) fn jobs(&self) -> Vec<JobKey> {
        self.0.jobs().map(|job| job.key()).collect()
    }

    pub(crate) fn free_nodes(&self) -> usize {
        self.0.nodes().count() - occupied_nodes(&self.0).len()
    }

    pub(crate) fn plan(&self) -> RebalancePlan {
        let movable = Movable { batch: true, gangs: false };
        let request = RebalanceRequest { goal: RebalanceGoal::Pack, movable, max_moves: None };
        plan_rebalance(&self.0, self.0.now, &request, self.0.index.into(), &|| true).unwrap()
    }

    /// Plans to free nodes, and goes on from the state of the rehearsal. Returns the number of moves.
    pub(crate) fn pack(&mut self) -> usize {
        let plan = self.plan();
        self.0 = plan.rehearsal.after;
        plan.moves.len()
    }

    fn report(&mut self, job: &JobKey, count: usize, status: ClientStatus) {
        let mut live: Vec<_> =
            self.0.allocs_of_job(job).filter(|alloc| !alloc.is_terminal()).map(|alloc| alloc.id).collect();
        live.sort_unstable();
        let updates = live.into_iter().take(count).map(|id| testkit::update(id, status)).collect();
        self.apply(Command::UpdateAllocs { updates, evals: Vec::new() });
    }

    fn apply(&mut self, command: Command) {
        let (index, entry) = (self.0.index + 1, Entry::new(self.0.now, command));
        Arc::make_mut(&mut self.0).apply(index, &entry).reply.unwrap();
    }
}
