//! Benchmark of decisions: nodes × resources asked for × kind of job, one thread, decision and plan without the log.
//!
//! Prints a table on standard output. Times are CPU time of the deciding thread, the median of several samples,
//! so that a busy machine changes little; the sizes of a row take turns. Arguments: node counts, without any 1,000,
//! 5,000, 10,000 and 100,000; and parts of the names of rows, such as `plain`, `alone` or `occupied`, without any all of them.

#![expect(clippy::unwrap_used, clippy::print_stdout, reason = "a bench prints what it measured, or fails")]

mod asks;
mod cluster;
mod goals;
mod measure;
mod occupied;
mod stopwatch;

use serde_json::json;

use asks::asks;
use cluster::{cluster, cluster_of, committed, job, node, register, with_groups, with_job};
use goals::{AT, GROUPS, Goals};
use measure::{Case, Figures, compare, measure, median};
use mimalloc::MiMalloc;

/// As in a server.
#[global_allocator]
static ALLOCATOR: MiMalloc = MiMalloc;

/// Samples of a case; the median counts.
const RUNS: usize = 7;
/// Nodes of the cluster on which packing is shown.
const PACKED: u32 = 5_000;

/// The cases to measure, and their goals.
struct Table {
    /// Parts of the names of rows; all rows without any.
    names: Vec<String>,
    goals: Goals,
}

fn main() {
    // Cargo adds options of its own.
    let words = || std::env::args().skip(1).filter(|word| !word.starts_with('-'));
    let sizes: Vec<u32> = words().filter_map(|word| word.parse().ok()).collect();
    let names = words().filter(|word| word.parse::<u32>().is_err()).collect();
    let mut sizes = if sizes.is_empty() { vec![1_000, 5_000, 10_000, 100_000] } else { sizes };
    sizes.sort_unstable();
    println!(
        "scan: {} (single precision), near the best double precision; one thread, CPU time;\n\
         full: of the nodes used, in their tightest dimension, all together",
        scheduler::vector_level()
    );
    println!(
        "{:>7} {:<16} {:<8} {:>7} {:>9} {:>8} {:>7} {:>6}",
        "nodes", "ask", "kind", "placed", "µs each", "scored", "used", "full"
    );
    let mut table = Table { names, goals: Goals::default() };
    table.placements(&sizes);
    for &nodes in &sizes {
        table.single(nodes);
        if nodes == AT {
            table.groups(nodes);
        }
        if nodes == PACKED {
            table.packing(nodes);
        }
    }

    if table.is_wanted("occupied") {
        sizes.into_iter().filter(|nodes| occupied::SIZES.contains(nodes)).for_each(occupied::print_rows);
    }
}

impl Table {
    fn is_wanted(&self, name: &str) -> bool {
        self.names.is_empty() || self.names.iter().any(|word| name.contains(word.as_str()))
    }

    /// Every ask by every kind of job, on clusters of these sizes.
    fn placements(&mut self, sizes: &[u32]) {
        let asks: Vec<_> = asks().into_iter().filter(|(name, _)| self.is_wanted(name)).collect();
        if asks.is_empty() {
            return;
        }
        let empty: Vec<_> = sizes.iter().map(|nodes| cluster_of((0..*nodes).map(node), "pack")).collect();
        for (name, ask) in asks {
            for (kind, count) in
                [("service", 1_000), ("service", 10_000), ("batch", 1_000), ("batch", 10_000), ("system", 1)]
            {
                let mut job = job(kind, count, &ask);
                job.task_groups[0].count = i64::from(count);
                let snapshots: Vec<_> = empty.iter().map(|empty| [with_job(empty, &job)]).collect();
                let cases: Vec<Case<'_>> = snapshots.iter().map(|one| (&one[..], &job)).collect();
                for (nodes, figures) in sizes.iter().zip(compare(&cases, RUNS)) {
                    self.row(*nodes, (name, kind, count), &figures);
                }
            }
        }
    }

    /// One placement alone: scores are cold, what filters say is known. Also after another job's plan was committed,
    /// and on nodes of which no two are alike.
    fn single(&mut self, nodes: u32) {
        if !self.is_wanted("one alone") {
            return;
        }
        let job = job("service", 1, &json!({}));
        let other = model::Job { id: "other".into(), ..job.clone() };
        for algorithm in ["pack", "binpack", "spread"] {
            let before = with_job(&cluster(nodes, &job, algorithm), &other);
            let both = [committed(&before, register(&before, &other)), before];
            self.row(nodes, ("one alone", algorithm, 1), &measure(&both[1..], &job, 9));
            self.row(nodes, ("one after a plan", algorithm, 1), &measure(&both, &job, 9));
            let unlike = (0..nodes).map(|i| {
                let mut node = node(i);
                node.resources.memory_mb += u64::from(i);
                node
            });
            let unlike = with_job(&cluster_of(unlike, algorithm), &job);
            self.row(nodes, ("one, none alike", algorithm, 1), &measure(&[unlike], &job, 9));
        }
    }

    /// Jobs of many groups, with one allocation each.
    fn groups(&mut self, nodes: u32) {
        if !self.is_wanted("many groups") {
            return;
        }
        let jobs = GROUPS.map(|groups| with_groups(job("service", 1, &json!({})), groups));
        let snapshots = jobs.each_ref().map(|job| [cluster(nodes, job, "pack")]);
        let cases: Vec<Case<'_>> = snapshots.iter().zip(&jobs).map(|(one, job)| (&one[..], job)).collect();
        for (groups, figures) in GROUPS.into_iter().zip(compare(&cases, RUNS)) {
            self.row(nodes, ("many groups", "service", groups), &figures);
        }
    }

    /// Measures how tightly the algorithms pack.
    fn packing(&mut self, nodes: u32) {
        if !self.is_wanted("packing") {
            return;
        }
        for algorithm in ["pack", "binpack", "spread"] {
            let job = job("batch", 10_000, &json!({}));
            let figures = measure(&[cluster(nodes, &job, algorithm)], &job, 1);
            self.row(nodes, ("packing", algorithm, 10_000), &figures);
        }
    }

    fn row(&mut self, nodes: u32, row: (&str, &str, u32), figures: &Figures) {
        let Figures { placed, micros, scored, used, full } = figures;
        let (ask, kind, _) = row;
        let goal = self.goals.note(row, nodes, micros);
        let micros = median(micros.clone());
        println!(
            "{nodes:>7} {ask:<16} {kind:<8} {placed:>7} {micros:>9.2} {scored:>8} {used:>7} {:>5.1}% {goal}",
            full * 100.0
        );
    }
}
