//! Benchmark of rebalancing: the GPU trace with tasks that end, and the time to plan for a large cluster.
//!
//! Argument: the trace's directory.

#![expect(
    clippy::unwrap_used,
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "a bench prints what it measured, or fails"
)]

mod aged;
#[path = "../../../scheduler/benches/placements/cluster.rs"]
#[expect(dead_code, reason = "shared with the scheduler's benchmarks")]
mod cluster;
#[path = "../../../scheduler/benches/trace/input.rs"]
mod input;

use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use aged::Aged;
use cluster::{Random, job_requesting, node};
use input::{InputError, WithGpus, read_nodes, read_tasks};
use mimalloc::MiMalloc;
use model::{Job, Node};
use serde_json::json;

/// As in a server.
#[global_allocator]
static ALLOCATOR: MiMalloc = MiMalloc;

/// The cluster has every twelfth node of the trace.
const NODE_STEP: usize = 12;
/// The GPU demand of the running tasks, in percent of the capacity.
const LOAD: u64 = 70;
const ROUNDS: u32 = 20;
const ARRIVALS_PER_ROUND: u32 = 200;

fn main() -> ExitCode {
    let Some(dir) = std::env::args().skip(1).find(|arg| arg != "--bench") else {
        eprintln!("usage: cargo xtask bench trace DIR");
        return ExitCode::FAILURE;
    };

    if let Err(error) = compare(Path::new(&dir)) {
        eprintln!("error: {error}");
        return ExitCode::FAILURE;
    }
    plan_for_large_cluster();
    ExitCode::SUCCESS
}

/// The sums over the rounds of a replay.
#[derive(Default)]
struct Sums {
    free_nodes: usize,
    dropped: usize,
    moves: usize,
    moves_of_second_plan: usize,
}

#[expect(clippy::cast_precision_loss, reason = "figures for people")]
fn compare(dir: &Path) -> Result<(), InputError> {
    let nodes: Vec<_> = read_nodes(dir)?.into_iter().step_by(NODE_STEP).collect();
    let tasks = read_tasks(dir, "default")?;

    println!(
        "{} nodes at {LOAD} % of their GPUs; tasks end at random; means of {ROUNDS} rounds of {ARRIVALS_PER_ROUND} arrivals",
        nodes.len()
    );
    println!(
        "{:<20} {:>10} {:>13} {:>6} {:>22}",
        "", "free nodes", "tasks dropped", "moves", "moves of a second plan"
    );
    for (name, rebalances) in [("without rebalancing", false), ("pack after a round", true)] {
        let sums = replay(&nodes, &tasks, rebalances);
        let [free, dropped, moves, again] =
            [sums.free_nodes, sums.dropped, sums.moves, sums.moves_of_second_plan]
                .map(|sum| sum as f64 / f64::from(ROUNDS));
        println!("{name:<20} {free:>10.1} {dropped:>13.1} {moves:>6.1} {again:>22.1}");
    }
    Ok(())
}

fn replay(nodes: &[WithGpus<Node>], tasks: &[WithGpus<Job>], rebalances: bool) -> Sums {
    let limit = nodes.iter().map(|node| u64::from(node.milli_gpus)).sum::<u64>() * LOAD / 100;
    let mut cluster = Aged::new(nodes.iter().map(|node| node.item.clone()));
    let (mut random, mut sums) = (Random::new(1), Sums::default());
    let (mut running, mut demand) = (Vec::new(), 0);

    // The first rounds fill the cluster and do not count.
    let warm_up = ROUNDS / 2;
    for round in 0..warm_up + ROUNDS {
        if round == warm_up {
            sums = Sums::default();
        }

        for number in 0..ARRIVALS_PER_ROUND {
            let task = random.choose(tasks);
            let job = Job { id: format!("task-{round}-{number}"), ..task.item.clone() };
            let key = job.key();
            if cluster.start(job) {
                running.push((key, u64::from(task.milli_gpus)));
                demand += u64::from(task.milli_gpus);
            } else {
                sums.dropped += 1;
            }

            while demand > limit {
                let nth = random.below(u32::try_from(running.len()).unwrap()) as usize;
                let (key, milli_gpus) = running.swap_remove(nth);
                demand -= milli_gpus;
                cluster.end(&key, 1);
            }
        }

        if rebalances {
            sums.moves += cluster.pack();
            sums.moves_of_second_plan += cluster.plan().moves.len();
        }
        sums.free_nodes += cluster.free_nodes();
    }
    sums
}

/// Plans for 1,000 nodes on which 20,000 of 28,000 allocations are left.
fn plan_for_large_cluster() {
    let mut cluster = Aged::new((0..1_000).map(node));
    let mut random = Random::new(1);

    for number in 0..1_000 {
        let size = 1 + random.below(4);
        let resources = json!({"CPU": 400 * size, "MemoryMB": 700 * size});
        let job = Job { id: format!("job-{number}"), ..job_requesting("batch", 28, &resources) };
        assert!(cluster.start(job));
    }
    for key in cluster.jobs() {
        cluster.end(&key, 8);
    }

    let free_before = cluster.free_nodes();
    let (moves, duration) = timed(|| cluster.pack());
    println!(
        "1,000 nodes, 20,000 allocations: {moves} moves planned and rehearsed in {duration:.2?}; free nodes {free_before} -> {}; moves of a second plan: {}",
        cluster.free_nodes(),
        cluster.plan().moves.len()
    );
}

#[expect(clippy::disallowed_methods, clippy::disallowed_types, reason = "a bench measures time")]
fn timed<T>(work: impl FnOnce() -> T) -> (T, Duration) {
    let start = std::time::Instant::now();
    (work(), start.elapsed())
}
