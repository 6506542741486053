//! Benchmark of scheduling decisions, on clusters of 1,000 to 100,000 nodes and on a GPU trace.
//!
//! Limits: without the log and without HTTP; measured by the benchmarks of the
//! crates `scheduler` and `control`, which print their tables themselves.

use anyhow::{Context, Result};

use crate::run::{cargo, stage};

/// Measures and prints the table, beside the goals; `wanted` are numbers of nodes and parts of the names of rows, and
/// everything where there are none.
pub(crate) fn scheduler(wanted: &[&str]) -> Result<()> {
    let mut args = vec!["bench", "--quiet", "--package", "scheduler", "--bench", "placements", "--"];
    args.extend(wanted);
    stage("scheduler", &mut cargo(&args))
}

/// Replays the GPU trace in `dir`, and then again with tasks that end. `options` may name a number of seeds, workloads and a score.
pub(crate) fn trace(dir: &str, options: &[&str]) -> Result<()> {
    with_trace("scheduler", "trace", dir, options)?;
    with_trace("control", "repack", dir, &[])
}

/// Runs the task shapes of the GPU trace in `dir` through the queue. `options` may name a number of seeds.
pub(crate) fn queue(dir: &str, options: &[&str]) -> Result<()> {
    with_trace("control", "queue", dir, options)
}

fn with_trace(package: &str, bench: &str, dir: &str, options: &[&str]) -> Result<()> {
    // Cargo runs a benchmark in the directory of its crate.
    let dir = std::fs::canonicalize(dir).with_context(|| format!("cannot open the trace directory {dir}"))?;

    let mut command = cargo(&["bench", "--quiet", "--package", package, "--bench", bench, "--"]);
    stage(bench, command.arg(dir).args(options))
}
