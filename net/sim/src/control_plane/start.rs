//! The control plane as a subject: what runs on a server, who its clients are, when it has healed.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use model::{Nanos, Timestamp};
use openraft::AsyncRuntime;
use openraft_rt_sim::SimRuntime;
use raft::Encoded;
use state::{Command, Entry, State, codec};

use super::keeper::Keeper;
use super::ledger::Ledger;
use super::listener::{Listener, STREAMS};
use super::machine::ControlPlane;
use super::node::SimNode;
use super::person::Person;
use super::reader::{PARTS, Reader};
use super::shell::Shell;
use super::{crowd, worker};
use crate::invariants::{
    accounted, changes_told, evals_end, jobs_kept, jobs_run, node_room, nodes_back, one_each, one_process,
    queue_order, start_order, whole_gangs,
};
use crate::subject::{Boot, Site, Subject};
use crate::world::Stage;
use crate::{Plant, Random, Report};

/// Workers of every server.
const WORKERS: u64 = 2;
/// Nodes of the cluster; together they have room for every job that people register.
pub(super) const NODES: u64 = 6;
/// People who register jobs.
const PEOPLE: u64 = 3;
/// The time the last fault may continue after all others have ended; healing begins only then.
const LAST_FAULT: Duration = Duration::from_secs(60);
/// The start of the virtual calendar.
const EPOCH: Timestamp = Timestamp(1_000_000_000_000_000_000);
/// The lead of each server's clock over that of the previous server.
const SKEW: Nanos = Nanos::from_millis(250);
/// Namespaces that plain writes change.
const NAMESPACES: u64 = 20;
/// One of so many plain writes changes the scheduler's settings instead.
const SETTINGS: u64 = 150;

/// Returns what a clock shows that is right.
pub(super) fn calendar(stage: &Stage) -> Timestamp {
    EPOCH + Nanos::from(stage.date())
}

/// Returns what the clock of a server shows.
pub(super) fn clock(stage: &Stage, server: usize) -> Timestamp {
    calendar(stage) + skew(server) + Nanos::from_millis(stage.clock_off(server))
}

fn skew(server: usize) -> Nanos {
    Nanos(SKEW.0 * i64::try_from(server).expect("at most seven servers"))
}

/// Returns 128 random bits of the seed.
pub(super) fn seed(stage: &Stage) -> u128 {
    stage.random(|random| u128::from(random.number()) << 64 | u128::from(random.number()))
}

impl Subject for ControlPlane {
    type Ledger = Ledger;

    // A worker that died holds its evaluation for a minute, and an evaluation that was given up waits for one more.
    const HEALING: Duration = Duration::from_secs(240);

    // Plain writes are there to find what consensus loses; most entries are the control plane's own.
    const PAUSE: Range<u64> = 5_000..200_000;

    fn empty(plant: Plant, server: usize) -> Self {
        Self::new(plant, skew(server))
    }

    fn digest(&self) -> u64 {
        model::folded(self.look(State::hash))
    }

    fn command(random: &mut Random, id: u64) -> Encoded {
        let namespace = model::Namespace {
            name: format!("n{}", random.pick(0..NAMESPACES)),
            description: id.to_string(),
            ..model::Namespace::default()
        };
        // New settings wake the whole queue, which would hide a job that it has overlooked.
        let command = if random.chance(1, SETTINGS) && !crate::workload::is_sent_while_healing(id) {
            Command::SetSchedulerConfig { config: Box::new(crowd::settings(random, id)), cas: None }
        } else {
            Command::UpsertNamespace(Box::new(namespace))
        };
        let entry = Entry::new(EPOCH, command);
        let bytes = codec::encode(&entry).expect("both are small");
        Encoded::with_decoded(bytes, Arc::new(entry))
    }

    fn effect(&self) -> (u64, bool) {
        self.take_effect()
    }

    fn shown(&self, _applied: u64) -> u64 {
        self.snapshot().index
    }

    fn broken(&self, thorough: bool) -> Vec<String> {
        let mut found = Vec::new();
        let touched = self.take_touched();
        self.look(|state| {
            if !touched.jobs.is_empty() {
                found.extend(self.start_order.lock().violations(state, &touched.jobs));
            }
            found.extend(self.queue_order.lock().violations(state, &touched.jobs));
            found
                .extend(whole_gangs::violations(state, touched.jobs.iter().filter_map(|key| state.job(key))));
            if thorough {
                found.extend(node_room::violations(state, state.nodes()));
                found.extend(one_each::violations(state, state.jobs()));
                found.extend(accounted::violations(state));
            } else {
                let nodes = touched.nodes.iter().filter_map(|id| state.node(*id));
                found.extend(node_room::violations(state, nodes));
                let jobs = touched.jobs.iter().filter_map(|key| state.job(key));
                found.extend(one_each::violations(state, jobs));
            }
        });
        found
    }

    fn start(boot: Boot<Self>) {
        for number in 0..WORKERS {
            drop(SimRuntime::spawn(worker::run(boot.clone(), number)));
        }
        drop(SimRuntime::spawn(Shell::new(boot).run()));
    }

    fn populate(site: &Arc<Site<Self>>, until: Duration) {
        let end = until + Self::HEALING + LAST_FAULT;
        for number in 0..NODES {
            let node = SimNode::new(Arc::clone(site), number);
            drop(SimRuntime::spawn(node.run(until, end)));
        }
        let keeper = Keeper::new(Arc::clone(site));
        drop(SimRuntime::spawn(keeper.run(until, end)));
        for number in 0..PEOPLE {
            let person = Person::new(Arc::clone(site), number);
            drop(SimRuntime::spawn(person.run(until)));
        }
        drop(SimRuntime::spawn(crowd::run(Arc::clone(site), until)));
        for stream in STREAMS {
            let listener = Listener::new(Arc::clone(site), stream);
            drop(SimRuntime::spawn(listener.run(end)));
        }
        for part in PARTS {
            let reader = Reader::new(Arc::clone(site), part);
            drop(SimRuntime::spawn(reader.run(end)));
        }
    }

    fn unfinished(&self, ledger: &Ledger) -> Vec<String> {
        let state = self.snapshot();
        let mut found = jobs_kept::violations(&state, ledger);
        found.extend(evals_end::unfinished(&state));
        found.extend(start_order::unfinished(&state));
        found.extend(queue_order::unfinished(&state));
        found.extend(nodes_back::unfinished(&state, NODES));
        found.extend(jobs_run::unfinished(&state));
        found.extend(changes_told::unfinished(&state, self.newest_event(), ledger));
        found.extend(one_process::unfinished(&state, ledger.processes().all()));
        found
    }

    fn summarize(&self, ledger: &Ledger, report: &mut Report) {
        report.jobs = ledger.acknowledged();
        report.placements = self.snapshot().alloc_count() as u64;
    }
}
