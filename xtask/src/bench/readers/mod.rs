//! Three servers with a large state under readers of the most expensive routes. They must keep their leader and their
//! clients, and take every write.
//!
//! Limits: memory is sampled, and reported but not judged. The allocations belong to batch jobs, which start fastest.

mod requests;
mod traffic;

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use serde_json::Value;

use self::traffic::Traffic;
use super::fleet::Fleet;
use super::probe::Probe;
use super::programs::Programs;
use super::server::Server;
use super::{job, wait};
use crate::churn::duration;

const USAGE: &str = "usage: nightly readers [--for 10m] [--nodes N] [--built DIRECTORY] [--binary PATH]";
const ALLOCATIONS_PER_NODE: u32 = 120;
/// With this, they fill four fifths of the simulated nodes, so that packing leaves few of them empty.
const MHZ: u32 = 200;
/// The smallest cluster that is sure to have room for them.
const MIN_NODES: u32 = 20;
/// Jobs that fit nowhere, for the queue to show.
const WAITING_JOBS: u32 = 50;
/// Time between two samples of memory.
const SAMPLE: Duration = Duration::from_millis(50);
/// Lines of each server's log that are shown after a failure.
const LOG_LINES: usize = 15;

/// Runs the readers, and fails if the cluster has suffered from them.
pub(crate) fn readers(args: &[&str]) -> Result<()> {
    let (mut time, mut nodes, mut built, mut binary) = (Duration::from_secs(600), 1_000, None, None);
    for option in args.chunks(2) {
        match *option {
            ["--for", text] => time = duration(text)?,
            ["--nodes", count] => nodes = count.parse::<u32>().context(USAGE)?,
            ["--built", dir] => built = Some(dir),
            ["--binary", path] => binary = Some(path),
            _ => bail!(USAGE),
        }
    }
    ensure!(nodes >= MIN_NODES, "the readers need at least {MIN_NODES} nodes");

    let programs = Programs::find(built, binary)?;
    let servers = Server::start_cluster(&programs.server, 3, "")?;
    let _fleet = Fleet::join(&programs.fleet, &servers, nodes)?;
    let outcome = run(&servers, nodes, time);
    if outcome.is_err() {
        servers.iter().for_each(print_log_tail);
    }
    outcome
}

fn run(servers: &[Server], nodes: u32, time: Duration) -> Result<()> {
    let first = &servers[0];
    wait::until(first, "/v1/status/peers", |peers| peers.as_array().map(Vec::len) == Some(servers.len()))?;
    wait::ready_nodes(first, nodes)?;
    let empty = memory(servers)?;
    fill(first, nodes)?;
    servers.iter().try_for_each(wait::settle)?;

    let (before, first_term) = (memory(servers)?, term(servers)?);
    let clients = wait::ready_nodes(first, nodes)?;
    let leader = first.get("/v1/status/leader")?;
    println!("reading for {} s, from term {first_term} on", time.as_secs());

    let addresses: Vec<SocketAddr> = servers.iter().map(|server| server.http).collect();
    let traffic = Traffic::start(&addresses, time);
    let probe = Probe::start(addresses);
    let mut peaks = before.clone();
    while !traffic.is_finished() {
        for (peak, now) in peaks.iter_mut().zip(memory(servers).context("a server has died")?) {
            *peak = f64::max(*peak, now);
        }
        sleep(SAMPLE);
    }

    let writes = probe.take();
    let mut problems = traffic.report()?;
    println!("\n{} writes; the slowest took {:.0} ms", writes.count, writes.slowest_ms);
    for (number, server) in servers.iter().enumerate() {
        let role =
            if leader.as_str() == Some(server.rpc.to_string().as_str()) { "leader" } else { "follower" };
        let (empty, before, peak) = (empty[number], before[number], peaks[number]);
        let share = (peak - before) / (before - empty) * 100.0;
        println!(
            "{role:8}  {empty:.0} MB without jobs, {before:.0} MB before the readers, {peak:.0} MB at the peak: \
             they add {share:.0} % of the state's memory"
        );
    }

    if let Some(error) = writes.failures.first() {
        problems.push(format!("{} writes failed, the first with: {error:#}", writes.failures.len()));
    }
    let last_term = term(servers)?;
    if last_term != first_term {
        problems.push(format!("there was an election: the term went from {first_term} to {last_term}"));
    }
    match lost_clients(first, &clients) {
        Ok(0) => {}
        Ok(lost) => problems.push(format!("{lost} of {nodes} clients were not ready all the time")),
        Err(error) => problems.push(format!("cannot check the clients: {error:#}")),
    }
    ensure!(problems.is_empty(), "{}", problems.join("\n"));
    println!("no election, no lost client, no failed write");
    Ok(())
}

/// Runs a job for each node, and queues some more.
fn fill(server: &Server, nodes: u32) -> Result<()> {
    let started = Instant::now();
    println!("starting {} allocations on {nodes} nodes", nodes * ALLOCATIONS_PER_NODE);
    let group = job::group(ALLOCATIONS_PER_NODE, MHZ, 64);
    for number in 0..nodes {
        job::register(server, &format!("work-{number}"), "batch", &group)?;
    }
    for number in 0..nodes {
        wait::running(server, &format!("work-{number}"), ALLOCATIONS_PER_NODE)?;
    }

    let too_large = job::group(10, 100_000, 64);
    for number in 0..WAITING_JOBS {
        job::register(server, &format!("waiting-{number}"), "batch", &too_large)?;
    }
    println!("they run after {} s", started.elapsed().as_secs());
    Ok(())
}

/// Counts the nodes that have not been ready ever since these stubs were read. However short an absence, it leaves an event.
fn lost_clients(server: &Server, before: &[Value]) -> Result<usize> {
    let listed = server.get("/v1/nodes")?;
    let ready: BTreeSet<&str> = listed
        .as_array()
        .into_iter()
        .flatten()
        .filter(|node| node["Status"] == "ready")
        .filter_map(|node| node["ID"].as_str())
        .collect();

    let mut lost = 0;
    for stub in before {
        let id = stub["ID"].as_str().context("a node has no ID")?;
        if !ready.contains(id) || has_status_event(server, id, stub["ModifyIndex"].as_u64())? {
            lost += 1;
        }
    }
    Ok(lost)
}

fn has_status_event(server: &Server, id: &str, after: Option<u64>) -> Result<bool> {
    let node = server.get(&format!("/v1/node/{id}"))?;
    let events = node["Events"].as_array().context("a node has no events")?;
    Ok(events.iter().any(|event| event["Subsystem"] == "Cluster" && event["CreateIndex"].as_u64() > after))
}

/// Returns the highest term that a server knows.
fn term(servers: &[Server]) -> Result<u64> {
    servers.iter().try_fold(0, |highest, server| server.raft_stat("term").map(|term| term.max(highest)))
}

fn memory(servers: &[Server]) -> Result<Vec<f64>> {
    servers.iter().map(Server::megabytes).collect()
}

fn print_log_tail(server: &Server) {
    let log = std::fs::read_to_string(server.dir().join("server.log")).unwrap_or_default();
    let lines: Vec<&str> = log.lines().collect();
    println!("\n== log of {}\n{}", server.rpc, lines[lines.len().saturating_sub(LOG_LINES)..].join("\n"));
}
