//! Benchmark of GPU packing on the Alibaba trace from "Beware of Fragmentation" (Weng et al., USENIX ATC 2023).
//!
//! Arguments: the trace's directory, then optionally a number of seeds, names of workloads, and one of the scores.
//! Times are wall-clock times of whole evaluations, without the log.

#![expect(
    clippy::unwrap_used,
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "a bench prints what it measured, or fails"
)]

#[path = "../placements/cluster.rs"]
#[expect(dead_code, reason = "shared with the other benchmark")]
mod cluster;
mod input;
mod replay;
#[path = "../placements/stopwatch.rs"]
mod stopwatch;

use std::num::NonZeroU32;
use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use input::{InputError, read_nodes, read_tasks};
use mimalloc::MiMalloc;
use replay::Results;

/// As in a server.
#[global_allocator]
static ALLOCATOR: MiMalloc = MiMalloc;

const DEFAULT_SEEDS: u32 = 10;

/// Each score with its name in the scheduler's configuration.
const SCORES: [(&str, &str); 2] = [("pack", "pack"), ("nomad", "binpack")];

/// Workloads with the published utilisation of best fit and of FGD, in percent.
const PUBLISHED: [(&str, f64, f64); 5] = [
    ("default", 92.9, 95.2),
    ("cpu250", 91.2, 93.2),
    ("gpuspec33", 80.4, 87.8),
    ("multigpu50", 95.6, 97.1),
    ("gpushare100", 84.6, 86.6),
];

fn main() -> ExitCode {
    let args: Vec<String> = std::env::args().skip(1).filter(|arg| arg != "--bench").collect();
    let Some((dir, options)) = args.split_first() else {
        eprintln!("usage: cargo xtask bench trace DIR [SEEDS] [WORKLOAD ...] [pack|nomad]");
        return ExitCode::FAILURE;
    };

    if let Err(error) = run(Path::new(dir), options) {
        eprintln!("error: {error}");
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}

fn run(dir: &Path, options: &[String]) -> Result<(), InputError> {
    let (mut seeds, mut scores, mut workloads) = (DEFAULT_SEEDS, Vec::new(), Vec::new());
    for option in options {
        if let Ok(count) = option.parse::<NonZeroU32>() {
            seeds = count.get();
        } else if let Some(score) = SCORES.iter().find(|(name, _)| name == option) {
            scores.push(*score);
        } else {
            workloads.push(option.as_str());
        }
    }
    if scores.is_empty() {
        scores.extend(SCORES);
    }
    if workloads.is_empty() {
        workloads.extend(PUBLISHED.map(|(name, ..)| name));
    }

    let nodes = read_nodes(dir)?;
    println!(
        "{} nodes, {seeds} seeds; GPU capacity in use in percent; µs per evaluation (median, 99th percentile)",
        nodes.len()
    );
    println!(
        "{:<12} {:<6} {:>6} {:>6} {:>6} {:>13} {:>13}",
        "workload", "score", "mean", "min", "max", "placed", "fits nowhere"
    );

    for workload in workloads {
        let tasks = read_tasks(dir, workload)?;
        for (score, algorithm) in &scores {
            let mut results = Results::default();
            for seed in 0..seeds {
                results.replay(&nodes, &tasks, algorithm, seed.into());
            }
            print_row(workload, score, seeds, results);
        }
    }
    Ok(())
}

fn print_row(workload: &str, score: &str, seeds: u32, results: Results) {
    let Results { utilisation, placed, dropped } = results;
    let mean = utilisation.iter().sum::<f64>() / f64::from(seeds);
    let min = utilisation.iter().copied().fold(f64::INFINITY, f64::min);
    let max = utilisation.iter().copied().fold(0.0, f64::max);

    let published = PUBLISHED.iter().find(|(name, ..)| *name == workload);
    let comparison = published.map_or_else(String::new, |(_, best_fit, fgd)| {
        format!("{:+.2} on best fit ({best_fit}), {:+.2} on FGD ({fgd})", mean - best_fit, mean - fgd)
    });

    let (placed, dropped) = (percentiles(placed), percentiles(dropped));
    println!(
        "{workload:<12} {score:<6} {mean:>6.2} {min:>6.2} {max:>6.2} {placed:>13} {dropped:>13}  {comparison}"
    );
}

fn percentiles(mut durations: Vec<Duration>) -> String {
    if durations.is_empty() {
        return "-".to_owned();
    }

    durations.sort_unstable();
    let [median, tail] = [50, 99].map(|percent| durations[durations.len() * percent / 100].as_micros());
    format!("{median}, {tail}")
}
