//! A leader whose clients never fall silent, and the two things that happen to it.

use model::{AllocId, ClientStatus, Job, Namespace, Node, QueueConfig, SchedulerConfig};
use state::apply::{JobRegistration, RegisteredBy};
use state::{Builder, Command};

use crate::leader::{Cluster, without_heartbeats};
use crate::workload::TEAMS;

const WORKERS: usize = 2;

pub(crate) fn start(nodes: impl Iterator<Item = Node>, queue: QueueConfig) -> Cluster {
    let state = Builder::new().index(1_000).nodes(nodes).build();
    let mut cluster = Cluster::on(state, WORKERS, without_heartbeats());
    cluster.checks_state = false;

    let config = Box::new(SchedulerConfig { queue: Some(queue), ..SchedulerConfig::initial() });
    cluster.commit(Command::SetSchedulerConfig { config, cas: None });
    for team in TEAMS {
        cluster.commit(Command::UpsertNamespace(Box::new(Namespace {
            name: team.name.to_owned(),
            ..Namespace::default()
        })));
    }
    cluster
}

/// Registers a job, whose ID is its number.
pub(crate) fn submit(cluster: &mut Cluster, number: usize, job: &Job) {
    let job = Job { id: number.to_string(), ..job.clone() };
    let eval = Some(testkit::eval(number as u64 + 1, &job));
    let registration =
        JobRegistration { job, submission: None, enforce_index: None, eval, by: RegisteredBy::Caller };
    cluster.commit(Command::RegisterJob(Box::new(registration)));
}

pub(crate) fn finish(cluster: &mut Cluster, allocs: &[AllocId]) {
    let updates = allocs.iter().map(|id| testkit::update(*id, ClientStatus::Complete)).collect();
    cluster.commit(Command::UpdateAllocs { updates, evals: Vec::new() });
}
