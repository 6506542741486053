//! Benchmark of the history: its store by the benchmark of `history_store`, and its cost to a whole server.

use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::Result;
use serde_json::json;

use super::fleet::Fleet;
use super::job::{Cost, Job, Shape};
use super::load::load;
use super::process::cpu_seconds;
use super::programs::Programs;
use super::server::Server;
use crate::run::{cargo, stage};

const NODES: u32 = 1_000;
/// Pairs of runs, one with the history and one without.
const PAIRS: usize = 25;
const REGISTRATION_TIMEOUT: Duration = Duration::from_secs(60);
/// A server has written its queued records after this time.
const WRITE_DELAY: Duration = Duration::from_millis(1_200);
const NO_HISTORY: &str = r#"history { max_size = "0" }"#;

/// Places allocations, and returns their number.
type Workload = fn(&Programs, &Server) -> Result<f64>;

/// Measures and prints the figures, beside the aims.
pub(crate) fn history() -> Result<()> {
    stage("history", &mut cargo(&["bench", "--quiet", "--package", "history_store", "--bench", "million"]))?;
    let programs = Programs::build()?;
    compare(&programs, "jobs of one allocation", small_jobs)?;
    compare(&programs, "jobs of 1,000 allocations", large_jobs)
}

fn small_jobs(programs: &Programs, server: &Server) -> Result<f64> {
    const CLIENTS: u32 = 16;
    const SECONDS: u32 = 4;
    Ok(load(&programs.load, "jobs", server.http, CLIENTS, SECONDS)?.count)
}

fn large_jobs(_: &Programs, server: &Server) -> Result<f64> {
    const JOBS: u32 = 100;
    const COUNT: u32 = 1_000;
    for number in 0..JOBS {
        Job::new(&format!("job-{number}"), Shape::Small, COUNT).place(server)?;
    }
    Ok(f64::from(JOBS * COUNT))
}

fn compare(programs: &Programs, name: &str, workload: Workload) -> Result<()> {
    let (mut wall, mut cpu) = (Vec::new(), Vec::new());
    for _ in 0..PAIRS {
        let (with, without) = (cost(programs, "", workload)?, cost(programs, NO_HISTORY, workload)?);
        wall.push(with.wall / without.wall);
        cpu.push(with.cpu / without.cpu);
    }

    println!("{name}, with the history (aim: under +5 %)");
    println!("  time: {}\n  the server's CPU time: {}", quartiles(wall), quartiles(cpu));
    Ok(())
}

/// Returns what one allocation costs a new server with these settings.
fn cost(programs: &Programs, settings: &str, workload: Workload) -> Result<Cost> {
    let server = Server::start_with(&programs.server, settings)?;
    let mut fleet = Fleet::start(&programs.fleet, &server, 0, NODES)?;
    fleet.wait(Instant::now(), REGISTRATION_TIMEOUT, |counts| counts["registered"] == json!(NODES))?;

    let (started, cpu_before) = (Instant::now(), cpu_seconds(server.pid())?);
    let allocs = workload(programs, &server)?;
    let wall = started.elapsed().as_secs_f64();
    sleep(WRITE_DELAY);
    Ok(Cost { wall: wall / allocs, cpu: (cpu_seconds(server.pid())? - cpu_before) / allocs })
}

fn quartiles(mut ratios: Vec<f64>) -> String {
    ratios.sort_by(f64::total_cmp);
    let [low, median, high] = [1, 2, 3].map(|quarter| (ratios[ratios.len() * quarter / 4] - 1.0) * 100.0);
    format!("{median:+.1} % (quartiles {low:+.1} and {high:+.1})")
}
