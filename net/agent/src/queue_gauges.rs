//! The gauges of teams: what each namespace waits for, has held for it, and has used. Nomad has none of them.

use std::collections::BTreeMap;

use control::accounting::Account;
use control::queue::{held_room, queues, wanted};
use model::{Name, Share};
use state::State;
use state::tables::Weighed;
use telemetry::metrics::Gauges;

use crate::gauges::float;

/// Names for CPU in MHz, memory in MiB, and GPUs together with other devices.
type Names = [&'static str; 3];

const WAITING: Names = [
    "nomad.nomad.namespace.waiting.cpu",
    "nomad.nomad.namespace.waiting.memory",
    "nomad.nomad.namespace.waiting.gpus",
];
const HELD: Names = [
    "nomad.nomad.namespace.held.cpu",
    "nomad.nomad.namespace.held.memory",
    "nomad.nomad.namespace.held.gpus",
];
const ALLOCATED: Names = [
    "nomad.nomad.namespace.allocated.cpu",
    "nomad.nomad.namespace.allocated.memory",
    "nomad.nomad.namespace.allocated.gpus",
];
/// These only grow.
pub(crate) const SECONDS: Names = [
    "nomad.nomad.namespace.cpu_seconds",
    "nomad.nomad.namespace.memory_seconds",
    "nomad.nomad.namespace.gpu_seconds",
];

/// Adds what waits and what is held, for every namespace.
pub(crate) fn of_queue(state: &State, all: &mut Gauges) {
    let mut sums: BTreeMap<&str, [Weighed<f64>; 2]> =
        state.namespaces().map(|namespace| (namespace.name.as_str(), Default::default())).collect();
    let count = |sum: &mut Weighed<f64>, amounts: Weighed<u64>| {
        sum.iter_mut().zip(amounts).for_each(|(sum, amount)| *sum += float(amount));
    };

    for waiting in queues(state, state.now).into_values().flatten() {
        count(&mut sums.entry(&waiting.job.namespace).or_default()[0], wanted(waiting.job, waiting.eval));
    }
    for held in held_room(state) {
        for room in &held.hold.nodes {
            let amounts = [room.cpu_mhz, room.memory_mb, room.total_devices().millionths()];
            count(&mut sums.entry(&held.job.namespace).or_default()[1], amounts);
        }
    }

    for (namespace, [waiting, held]) in sums {
        add(all, WAITING, namespace, waiting);
        add(all, HELD, namespace, held);
    }
}

/// Adds what each namespace has, and has had during the leader's term.
pub(crate) fn of_accounts(accounts: &[(Name, Account)], all: &mut Gauges) {
    for (namespace, account) in accounts {
        add(all, ALLOCATED, namespace, account.current.map(float));
        add(all, SECONDS, namespace, account.seconds);
    }
}

fn add(all: &mut Gauges, names: Names, namespace: &str, [cpu, memory, millionths]: Weighed<f64>) {
    let values = [cpu, memory, millionths / float(Share::WHOLE.millionths())];
    for (name, value) in names.into_iter().zip(values) {
        all.add_of(name, &[("namespace", namespace)], value);
    }
}
