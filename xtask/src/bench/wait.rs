//! Waiting for a server to reach a state.

use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use serde_json::Value;

use super::process;
use super::server::Server;

/// The timeout of one condition.
const LIMIT: Duration = Duration::from_secs(300);
/// Time between two looks, at the least.
const LOOK: Duration = Duration::from_millis(25);
/// The time for which a server must be quiet.
const QUIET: Duration = Duration::from_millis(200);
/// The share of a core that a quiet server may use: twice what 5,000 idle nodes cost.
const QUIET_LOAD: f64 = 0.33;
/// Log entries that a quiet server may apply in that time, which leaves room for the probe's.
const QUIET_ENTRIES: u64 = 4;
/// The time after which a server is no longer expected to become quiet.
const SETTLED: Duration = Duration::from_secs(60);

/// Reads a path until its JSON is as wanted, and returns that.
pub(super) fn until(server: &Server, path: &str, wanted: impl Fn(&Value) -> bool) -> Result<Value> {
    let started = Instant::now();
    loop {
        let answer = server.get(path)?;
        if wanted(&answer) {
            return Ok(answer);
        }
        if started.elapsed() > LIMIT {
            let text = answer.to_string();
            bail!("after {} s, {path} still answers {text:.1000}", LIMIT.as_secs());
        }
        sleep(LOOK.max(started.elapsed() / 100));
    }
}

/// Waits until `count` nodes are ready, and returns their stubs.
pub(super) fn ready_nodes(server: &Server, count: u32) -> Result<Vec<Value>> {
    let nodes = until(server, "/v1/nodes", |nodes| {
        nodes.as_array().into_iter().flatten().filter(|node| node["Status"] == "ready").count()
            == count as usize
    })?;
    Ok(nodes.as_array().cloned().unwrap_or_default())
}

/// Waits until the group `g` of a job has `count` running allocations.
pub(super) fn running(server: &Server, job: &str, count: u32) -> Result<()> {
    until(server, &format!("/v1/job/{job}/summary"), |summary| summary["Summary"]["g"]["Running"] == count)
        .map(drop)
}

/// Waits until the server is about as busy as when idle.
pub(super) fn settle(server: &Server) -> Result<()> {
    let started = Instant::now();
    while started.elapsed() < SETTLED {
        // The log tells an idle server from one that is waiting for its nodes or its disk.
        let index = server.raft_stat("applied_index")?;
        let cpu = process::cpu_seconds(server.pid())?;
        sleep(QUIET);
        let load = (process::cpu_seconds(server.pid())? - cpu) / QUIET.as_secs_f64();
        if load < QUIET_LOAD && server.raft_stat("applied_index")? <= index + QUIET_ENTRIES {
            return Ok(());
        }
    }
    println!("  the server is still busy after {} s", SETTLED.as_secs());
    Ok(())
}
