//! Running a case and reading off what it cost and what came of it.

use std::collections::BTreeMap;

use model::{GroupAsk, Job, NodeId, Outcome};
use state::Snapshot;

use crate::cluster::{placed, register};

/// The cost and result of a case.
pub(crate) struct Figures {
    pub(crate) placed: usize,
    /// CPU time in µs for each placement, sample by sample.
    pub(crate) micros: Vec<f64>,
    /// Nodes that the last selection looked at.
    pub(crate) scored: u32,
    /// Nodes that took something.
    pub(crate) used: usize,
    /// Their combined utilisation in their tightest dimension: 0 to 1.
    pub(crate) full: f64,
}

/// CPU time in ns that a sample takes at least.
const SAMPLE: u64 = 20_000_000;
/// Evaluations of one sample at most; their plans are kept until it ends, so that only deciding is measured.
const MOST: u64 = 500;

/// A job and the snapshots on which it is placed; evaluations take them in turn.
pub(crate) type Case<'a> = (&'a [Snapshot], &'a Job);

/// Runs one case so many times.
pub(crate) fn measure(snapshots: &[Snapshot], job: &Job, runs: usize) -> Figures {
    compare(&[(snapshots, job)], runs).remove(0)
}

/// Runs cases so many times on one thread of its own. They take turns, so that a machine whose speed varies treats them
/// alike. What filters say is known from a first run.
pub(crate) fn compare(cases: &[Case<'_>], runs: usize) -> Vec<Figures> {
    let pool = rayon::ThreadPoolBuilder::new().num_threads(1).build().unwrap();
    pool.install(|| {
        let firsts: Vec<Outcome> =
            cases.iter().map(|(snapshots, job)| register(&snapshots[0], job)).collect();
        let repeats: Vec<u64> =
            cases.iter().map(|case| (SAMPLE / sample(*case, 1).max(1)).clamp(1, MOST)).collect();
        let mut times = vec![Vec::<u64>::new(); cases.len()];
        for _ in 0..runs {
            for (at, case) in cases.iter().enumerate() {
                times[at].push(sample(*case, repeats[at]));
            }
        }
        let each = cases.iter().zip(firsts).zip(times);
        each.map(|((case, outcome), times)| figures(&case.0[0], case.1, &outcome, &times)).collect()
    })
}

/// CPU time in ns of one evaluation: the mean of so many.
fn sample((snapshots, job): Case<'_>, repeats: u64) -> u64 {
    let before = cpu_nanos();
    let in_turn = (0..repeats).zip(snapshots.iter().cycle());
    let outcomes: Vec<Outcome> = in_turn.map(|(_, snapshot)| register(snapshot, job)).collect();
    let nanos = cpu_nanos() - before;
    drop(outcomes);
    nanos / repeats
}

/// The middle one of these numbers.
pub(crate) fn median(mut numbers: Vec<f64>) -> f64 {
    numbers.sort_by(f64::total_cmp);
    numbers[numbers.len() / 2]
}

/// CPU time of this thread. The kernel brings it up to date when a thread gives way.
#[expect(clippy::disallowed_methods, reason = "a bench measures time")]
fn cpu_nanos() -> u64 {
    std::thread::yield_now();
    let text = std::fs::read_to_string("/proc/thread-self/schedstat").unwrap();
    text.split_whitespace().next().unwrap().parse().unwrap()
}

#[expect(clippy::cast_precision_loss, reason = "figures for people")]
fn figures(snapshot: &Snapshot, job: &Job, outcome: &Outcome, nanos: &[u64]) -> Figures {
    let placed = placed(outcome);
    let ask = GroupAsk::of(&job.task_groups[0]);
    let mut used: BTreeMap<NodeId, u64> = BTreeMap::new();
    for placement in outcome.plan.placements.iter().flat_map(|run| &run.placements) {
        *used.entry(placement.node).or_default() += 1;
    }
    let mut sums = [[0_u64; 2]; 3];
    for (id, count) in &used {
        let resources = &snapshot.node(*id).unwrap().resources;
        let has = [u64::from(resources.cpu_mhz), resources.memory_mb, resources.disk_mb];
        let asked = [ask.cpu_mhz, ask.memory_mb, ask.disk_mb];
        for (sum, (has, asked)) in sums.iter_mut().zip(has.into_iter().zip(asked)) {
            sum[0] += asked * count;
            sum[1] += has;
        }
    }
    let full =
        sums.iter().filter(|sum| sum[1] > 0).map(|sum| sum[0] as f64 / sum[1] as f64).fold(0.0, f64::max);
    let scored = outcome.plan.placements.last().map_or(0, |run| run.pass.nodes_evaluated);
    let micros = nanos.iter().map(|nanos| *nanos as f64 / 1e3 / placed.max(1) as f64).collect();
    Figures { placed, micros, scored, used: used.len(), full }
}
