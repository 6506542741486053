//! The control plane of one server through HTTP: writes, jobs, a restart with many allocations, watches.
//!
//! Server, nodes and generator are processes of their own on this machine's cores, so figures hold all of them. What
//! thousands of connections cost is measured by `bench connections`.

use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use serde_json::json;

use super::connections::notice;
use super::disk::{Busy, raw_syncs};
use super::fleet::Fleet;
use super::load::{commits, load};
use super::programs::Programs;
use super::server::Server;
use super::table::{Row, Unit, table};
use super::{http, process};

/// Seconds of each run of writes or jobs.
const SECONDS: u32 = 5;
/// Simulated nodes that are filled with allocations before the restart.
const NODES: u32 = 200;
/// Simulated nodes that jobs of one allocation are placed on.
const JOB_NODES: u32 = 5_000;
/// Jobs that are filled with allocations before the restart, and how many each has.
const FILL: (u32, u32) = (8, 9_500);
/// The number of times that the filled server is killed.
const KILLS: u32 = 5;
/// Blocked queries, and how often they are woken.
const WATCHERS: (u32, u32) = (5_000, 3);
/// Dispatches that nobody works on, and by how many clients they are made.
const DISPATCHES: (u32, u32) = (100_000, 64);
/// Nodes of which one dies, and how often.
const CROWD: (u32, u32) = (5_000, 3);
/// The parts that can be measured on their own.
const PARTS: [&str; 6] = ["writes", "watches", "jobs", "restart", "dispatches", "deaths"];
/// The timeout for filling and restarting.
const LIMIT: Duration = Duration::from_secs(180);
/// Time between two looks.
const LOOK: Duration = Duration::from_millis(10);

/// Measures and prints the table.
pub(crate) fn control(parts: &[&str]) -> Result<()> {
    if parts.iter().any(|part| !PARTS.contains(part)) {
        bail!("usage: bench control [{}]", PARTS.join("|"));
    }
    let programs = Programs::build()?;
    let mut rows = Vec::new();
    let done = measure(&programs, if parts.is_empty() { &PARTS } else { parts }, &mut rows);
    println!("\n{}", table(&rows));
    done
}

fn measure(programs: &Programs, parts: &[&str], rows: &mut Vec<Row>) -> Result<()> {
    let wanted = |part: &str| parts.contains(&part);
    let server = Server::start(&programs.server)?;
    if wanted("writes") {
        commit_queue(programs, &server, rows)?;
        writes(programs, &server, rows)?;
    }
    if wanted("watches") {
        let (clients, rounds) = WATCHERS;
        let woken = load(&programs.load, "watch", server.http, clients, rounds)?;
        let mut row =
            Row::new("5,000 blocked queries woken by one write, p99", Unit::Seconds).goal(0.09).nomad(0.19);
        row.add(woken.p99);
        rows.push(row);
    }
    drop(server);
    if wanted("restart") {
        restarts(programs, rows)?;
    }
    if wanted("jobs") {
        jobs(programs, rows)?;
    }
    if wanted("dispatches") {
        dispatches(programs, rows)?;
    }
    if wanted("deaths") { deaths(programs, rows) } else { Ok(()) }
}

/// Kills one node among thousands, again and again.
fn deaths(programs: &Programs, rows: &mut Vec<Row>) -> Result<()> {
    let server = Server::start(&programs.server)?;
    let (count, times) = CROWD;
    let mut fleet = Fleet::start(&programs.fleet, &server, 0, count)?;
    fleet.wait(Instant::now(), LIMIT, |counts| counts["registered"] == json!(count))?;
    let mut row = Row::new("one of 5,000 nodes dies: noticed", Unit::Seconds).goal(3.0).nomad(85.0);
    for time in 0..times {
        row.add(notice(&programs.fleet, &server, count + time)?.as_secs_f64());
    }
    rows.push(row);
    Ok(())
}

/// Small commands committed without HTTP and state.
fn commit_queue(programs: &Programs, server: &Server, rows: &mut Vec<Row>) -> Result<()> {
    const PROPOSERS: u32 = 256;
    let done = commits(&programs.commits, &server.dir().join("commits"), PROPOSERS, SECONDS)?;
    let mut row = Row::rate("commit queue, 256 at a time", Some(50_000.0));
    row.add(done.rate);
    rows.push(row);
    Ok(())
}

/// Makes many dispatches that stay pending and looks at what they cost the leader.
fn dispatches(programs: &Programs, rows: &mut Vec<Row>) -> Result<()> {
    let server = Server::start(&programs.server)?;
    let (count, clients) = DISPATCHES;
    let made = load(&programs.load, "dispatches", server.http, clients, count.div_ceil(clients))?;
    let children = http::request(server.http, "GET", "/v1/job/dispatched/summary?consistent", "")?;
    let pending = children["Children"]["Pending"].as_u64().unwrap_or(0);
    if pending < u64::from(count) {
        bail!("only {pending} of {count} dispatches are pending");
    }
    let mut rate = Row::rate("100,000 dispatches that stay pending", None);
    rate.add(made.rate);
    let mut slowest = Row::new("100,000 dispatches: p99", Unit::Seconds);
    slowest.add(made.p99);
    let mut memory = Row::new("100,000 dispatches: server, resident", Unit::Megabytes).goal(1_610.0);
    memory.add(process::resident(server.pid())?.megabytes());
    rows.extend([rate, slowest, memory]);
    Ok(())
}

/// Durable writes by 1, 64 and 256 clients, beside what the disk can do.
fn writes(programs: &Programs, server: &Server, rows: &mut Vec<Row>) -> Result<()> {
    const RAW: Duration = Duration::from_secs(2);
    for clients in [1, 64, 256] {
        let before = raw_syncs(server.dir(), RAW)?;
        let (syncs, busy) = (disk_syncs(server)?, Busy::now()?);
        let written = load(&programs.load, "writes", server.http, clients, SECONDS)?;
        let share = busy.percent_since()?;
        let syncs = (disk_syncs(server)? - syncs) / f64::from(SECONDS);
        let raw = before.max(raw_syncs(server.dir(), RAW)?);
        let what = |text: &str| format!("{clients} clients: {text}");
        let goal = (clients == 256).then_some(15_000.0);
        let mut row = Row::rate(&what("durable writes"), goal);
        row = if clients == 256 { row.nomad(8_800.0) } else { row };
        row.add(written.rate);
        rows.push(row);
        for (text, unit, value) in [
            ("p99", Unit::Seconds, written.p99),
            ("syncs of the disk", Unit::PerSecond, syncs),
            ("syncs, of what the disk can do alone", Unit::Percent, syncs / raw * 100.0),
            ("both cores busy", Unit::Percent, share),
        ] {
            let mut row = Row::named(&what(text), unit);
            row.add(value);
            rows.push(row);
        }
    }
    Ok(())
}

/// Jobs of one allocation on thousands of nodes, until each is placed.
fn jobs(programs: &Programs, rows: &mut Vec<Row>) -> Result<()> {
    let server = Server::start(&programs.server)?;
    let mut fleet = Fleet::start(&programs.fleet, &server, 0, JOB_NODES)?;
    fleet.wait(Instant::now(), LIMIT, |counts| counts["registered"] == json!(JOB_NODES))?;
    for clients in [16, 64] {
        let placed = load(&programs.load, "jobs", server.http, clients, SECONDS)?;
        let mut row = Row::rate(&format!("{clients} clients: jobs of one allocation placed"), Some(4_000.0));
        row = row.nomad(200.0);
        row.add(placed.rate);
        rows.push(row);
        let mut row = Row::named(&format!("{clients} clients: p99 to placed"), Unit::Seconds);
        row = row.goal(0.02).nomad(0.294);
        row.add(placed.p99);
        rows.push(row);
    }
    Ok(())
}

/// Fills the cluster with allocations that stay.
fn fill(server: &Server) -> Result<()> {
    let (count, each) = FILL;
    for number in 0..count {
        let id = format!("fill-{number}");
        let body = json!({ "Job": {
            "ID": id, "Name": id, "Type": "service", "Datacenters": ["*"],
            "TaskGroups": [{ "Name": "g", "Count": each, "Tasks": [{
                "Name": "t", "Driver": "mock_driver", "Config": { "run_for": "100h" },
                "Resources": { "CPU": 1, "MemoryMB": 10 },
            }] }],
        } });
        http::request(server.http, "PUT", "/v1/jobs", &body.to_string())?;
    }
    let deadline = Instant::now() + LIMIT;
    loop {
        let summaries = (0..count).map(|number| {
            let summary = http::request(server.http, "GET", &format!("/v1/job/fill-{number}/summary"), "")?;
            Ok(summary["Summary"]["g"]["Running"].as_u64().unwrap_or(0))
        });
        let running: u64 = summaries.sum::<Result<u64>>()?;
        if running >= u64::from(count * each) {
            return Ok(());
        }
        if Instant::now() > deadline {
            bail!("only {running} of {} allocations run after {} s", count * each, LIMIT.as_secs());
        }
        sleep(LOOK * 20);
    }
}

/// Fills a server that holds nothing else, then kills it and waits for its first consistent read, again and again.
fn restarts(programs: &Programs, rows: &mut Vec<Row>) -> Result<()> {
    let mut server = Server::start(&programs.server)?;
    let mut fleet = Fleet::start(&programs.fleet, &server, 0, NODES)?;
    fleet.wait(Instant::now(), LIMIT, |counts| counts["registered"] == json!(NODES))?;
    fill(&server)?;
    let (count, each) = FILL;
    let mut row = Row::named(
        &format!("killed with {} allocations: first consistent read", count * each),
        Unit::Seconds,
    );
    row = row.goal(0.4).nomad(23.4);
    for _ in 0..KILLS {
        let killed = Instant::now();
        server.restart()?;
        loop {
            let read = http::request(server.http, "GET", "/v1/job/fill-0/summary?consistent", "");
            if read.is_ok_and(|summary| summary["Summary"]["g"].is_object()) {
                break;
            }
            if killed.elapsed() > LIMIT {
                bail!("no consistent read {} s after the restart", LIMIT.as_secs());
            }
            sleep(LOOK / 4);
        }
        row.add(killed.elapsed().as_secs_f64());
        sleep(Duration::from_secs(2));
    }
    let mut memory = Row::named(&format!("{} allocations: server, resident", count * each), Unit::Megabytes);
    memory.add(process::resident(server.pid())?.megabytes());
    rows.extend([row, memory]);
    Ok(())
}

fn disk_syncs(server: &Server) -> Result<f64> {
    let agent = http::request(server.http, "GET", "/v1/agent/self", "")?;
    let syncs = agent["stats"]["raft"]["disk_syncs"].as_str().and_then(|text| text.parse().ok());
    syncs.context("the agent does not say how often its disk was synced")
}
