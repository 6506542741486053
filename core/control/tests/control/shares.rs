//! Shares of cards on a whole server: racing workers, changes of leader, and upgraded clients.

use std::collections::BTreeMap;

use model::{ClientStatus, DEVICE_SHARES_ATTRIBUTE, Nanos, splitmix};
use state::apply::{JobRegistration, RegisteredBy};
use state::{Command, State};
use testkit::{asking_gpu, big_node, with_gpus};

use crate::cluster::{Cluster, Consensus};
use crate::servers::{add, counted, register};

const SHARES: [Option<f64>; 5] = [None, Some(0.1), Some(1.0 / 3.0), Some(0.5), Some(0.7)];

/// Adds up what the jobs on the fullest card ask for, without the accounting that is under test.
fn fullest_card(state: &State) -> f64 {
    let mut cards = BTreeMap::new();
    for alloc in state.allocs().filter(|alloc| !alloc.is_terminal()) {
        let resources = alloc.job.task_groups[0].tasks[0].resources.as_ref().expect("set by the testkit");
        let card = &alloc.assigned.exclusive.as_ref().expect("a device").tasks[0].devices[0].ids[0];
        *cards.entry((alloc.node, card)).or_insert(0.0) += resources.devices[0].share.unwrap_or(1.0);
    }
    cards.into_values().fold(0.0, f64::max)
}

/// Registers a new version of six jobs in one entry, so that workers plan them on the same state.
fn new_versions(seed: u64, round: u64) -> Command {
    let registration = |number: u64| {
        let eval = round * 10 + number;
        let pick = usize::from(splitmix(seed * 100 + eval).to_le_bytes()[0]);
        let mut job = asking_gpu(counted(&format!("job-{number}"), 3), SHARES[pick % SHARES.len()]);
        job.task_groups[0].update = None;

        let eval = Some(testkit::eval(eval, &job));
        JobRegistration { job, submission: None, enforce_index: None, eval, by: RegisteredBy::Caller }
    };
    Command::RegisterJobs((1..=6).map(registration).collect())
}

/// Reports the end of every second allocation that was told to stop; the others overlap with their successors.
fn end_some(state: &State) -> Command {
    let stopping = state.allocs().filter(|alloc| alloc.desired.is_terminal() && !alloc.client_terminal());
    let updates = stopping.step_by(2).map(|alloc| testkit::update(alloc.id, ClientStatus::Complete));
    Command::UpdateAllocs { updates: updates.collect(), evals: Vec::new() }
}

#[test]
fn no_card_is_over_committed_by_parallel_workers_or_a_change_of_leader() {
    let mut collisions = 0;
    for seed in 1..=20 {
        let mut cluster = Cluster::new(4);
        for number in 1..=3 {
            add(&mut cluster, number, with_gpus(big_node(number), 2));
        }
        cluster.chance = seed;

        for round in 0..4 {
            // The plans of the old leader reach the log only after the new one has verified its own.
            cluster.consensus = Consensus::Holds;
            cluster.commit(new_versions(seed, round));
            if (seed + round).is_multiple_of(2) {
                cluster.elect();
                cluster.run();
            }
            cluster.release();
            cluster.commit(end_some(&cluster.state));
            cluster.pass(Nanos::from_secs(1));

            let fullest = fullest_card(&cluster.state);
            assert!((0.1..1.000_001).contains(&fullest), "seed {seed}, round {round}: {fullest}");
        }
        collisions += cluster.plans.rejected + cluster.plans.repaired;
    }
    assert!(collisions > 0, "the workers never wanted the same card");
}

#[test]
fn a_share_waits_until_a_client_is_upgraded() {
    let upgraded = with_gpus(big_node(1), 1);
    let mut old = upgraded.clone();
    old.attributes.remove(DEVICE_SHARES_ATTRIBUTE);

    let mut cluster = Cluster::new(1);
    add(&mut cluster, 1, old);
    register(&mut cluster, asking_gpu(counted("serve", 2), Some(0.5)), 1);
    assert_eq!(cluster.state.allocs().count(), 0);

    add(&mut cluster, 2, upgraded);
    cluster.pass(Nanos::from_secs(1));
    assert_eq!(cluster.state.allocs().count(), 2);
}
