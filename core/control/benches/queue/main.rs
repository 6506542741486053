//! Benchmark of the queue in virtual time, with the nodes and task shapes of Alibaba's GPU trace.
//!
//! Arguments: the trace's directory, then optionally a number of seeds. The leader and its workers are the real ones, on a log
//! in memory.

#![expect(
    clippy::unwrap_used,
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "a bench prints what it measured, or fails"
)]

mod backlog;
#[path = "../../../scheduler/benches/placements/cluster.rs"]
#[expect(dead_code, reason = "shared with the scheduler's benchmarks")]
mod cluster;
mod farm;
#[path = "../../../scheduler/benches/trace/input.rs"]
mod input;
#[path = "../../tests/control/cluster.rs"]
#[expect(dead_code, reason = "shared with the tests")]
mod leader;
mod replay;
mod workload;

use std::path::Path;
use std::process::ExitCode;

use input::{InputError, read_nodes, read_tasks};
use mimalloc::MiMalloc;
use replay::{Policy, Results, replay};
use workload::{TEAMS, Workload};

/// As in a server.
#[global_allocator]
static ALLOCATOR: MiMalloc = MiMalloc;

const DEFAULT_SEEDS: u32 = 1;
/// The cluster has every tenth node of the trace.
const NODE_STEP: usize = 10;

fn main() -> ExitCode {
    let args: Vec<String> = std::env::args().skip(1).filter(|arg| arg != "--bench").collect();
    let seeds =
        args.get(1).map_or(Some(DEFAULT_SEEDS), |seeds| seeds.parse().ok().filter(|seeds| *seeds > 0));
    let (Some(dir), Some(seeds)) = (args.first(), seeds) else {
        eprintln!("usage: cargo xtask bench queue DIR [SEEDS]");
        return ExitCode::FAILURE;
    };

    if let Err(error) = compare_policies(Path::new(dir), seeds) {
        eprintln!("error: {error}");
        return ExitCode::FAILURE;
    }
    backlog::measure();
    ExitCode::SUCCESS
}

fn compare_policies(dir: &Path, seeds: u32) -> Result<(), InputError> {
    let nodes: Vec<_> = read_nodes(dir)?.into_iter().step_by(NODE_STEP).collect();
    let tasks = read_tasks(dir, "default")?;
    let milli_gpus = nodes.iter().map(|node| node.milli_gpus).sum();
    let workloads: Vec<_> = (0..seeds).map(|seed| Workload::draw(&tasks, milli_gpus, seed.into())).collect();

    let weights: Vec<String> = TEAMS.iter().map(|team| team.weight.to_string()).collect();
    println!(
        "{} nodes, {} GPUs, {} jobs, means of {seeds} seeds; weights {}",
        nodes.len(),
        milli_gpus / 1_000,
        workloads[0].arrivals.len(),
        weights.join(":")
    );
    println!(
        "{:<22} {:>9} {:>26} {:>26} {:>16} {:>12}",
        "rule",
        "GPU use %",
        "large: mean, max wait (h)",
        "small: mean, max wait (h)",
        "shares %",
        "tries a job"
    );

    for (name, policy) in Policy::ALL {
        let runs: Vec<Results> = workloads.iter().map(|workload| replay(&nodes, workload, policy)).collect();
        let mean = |figure: &dyn Fn(&Results) -> f64| runs.iter().map(figure).sum::<f64>() / f64::from(seeds);

        let waits = [0, 1].map(|size| {
            format!("{:.2}, {:.2}", mean(&|run| run.waits[size].mean()), mean(&|run| run.waits[size].max))
        });
        let shares =
            [0, 1, 2].map(|team| format!("{:.1}", 100.0 * mean(&|run| run.used[team] / run.utilisation())));
        println!(
            "{name:<22} {:>9.1} {:>26} {:>26} {:>16} {:>12.1}",
            100.0 * mean(&Results::utilisation),
            waits[0],
            waits[1],
            shares.join(" "),
            mean(&|run| run.tries)
        );
    }
    Ok(())
}
