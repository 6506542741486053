//! Jobs of nine megabytes: registered while a leader is killed, run on one node, and found again by its agent.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::{Value, json};

use crate::cluster::{SETTLE, get, running, task_pids};
use crate::http::Request;
use crate::process::{binary, eventually};
use crate::separate::Hosts;
use crate::work_dir::WorkDir;

/// Bytes of a job, about.
const BYTES: usize = 9_000_000;
const JOBS: [&str; 4] = ["value", "values", "template", "groups"];

/// A job that is large in one of several ways.
fn job(id: &str) -> Value {
    let text = |bytes: usize| "x".repeat(bytes);
    let mut task = json!({
        "Name": "t", "Driver": "raw_exec", "Config": { "command": "/bin/sleep", "args": ["900"] },
        "Resources": { "CPU": 20, "MemoryMB": 16 },
    });
    let mut meta = json!({});
    let mut groups = Vec::new();
    match id {
        "value" => meta["text"] = text(BYTES).into(),
        "values" => {
            for number in 0..90 {
                meta[format!("text{number}")] = text(BYTES / 90).into();
            }
        }
        "template" => task["Templates"] = json!([{ "EmbeddedTmpl": text(BYTES), "DestPath": "local/text" }]),
        _ => {
            for number in 0..900 {
                let meta = json!({ "text": text(BYTES / 1_000) });
                let group =
                    json!({ "Name": format!("g{number}"), "Count": 0, "Meta": meta, "Tasks": [task] });
                groups.push(group);
            }
        }
    }
    groups.push(json!({ "Name": "g", "Tasks": [task] }));
    json!({ "Job": { "ID": id, "Name": id, "Datacenters": ["*"], "Meta": meta, "TaskGroups": groups } })
}

/// Registers a job; whether that was acknowledged.
fn register(address: &str, job: &str) -> bool {
    Request::new("PUT", &format!("{address}/v1/jobs")).body(job).timeout(Duration::from_secs(60)).succeeds()
}

/// Every server has the same large jobs.
fn await_agreement(hosts: &Hosts) {
    let jobs = |server: usize| {
        JOBS.map(|id| {
            let mut job = get(&hosts.http(server), &format!("/v1/job/{id}?stale"));
            // It follows the job's allocations.
            job["Status"] = Value::Null;
            job.to_string()
        })
    };
    eventually(SETTLE, || {
        let first = jobs(0);
        (first.iter().all(|job| job.len() > BYTES) && (1..3).all(|server| jobs(server) == first))
            .then_some(())
    });
}

/// Four jobs of nine megabytes run on one node, whoever is killed on the way.
pub(crate) fn run_on_one_node() {
    // Four agents that handle such jobs on a busy machine may be silent for longer than the tests' usual grace.
    let patient = |part: String| part.replace(r#"heartbeat_grace = "2s""#, r#"heartbeat_grace = "10s""#);
    let mut hosts = Hosts::configured(binary(), WorkDir::new("large-jobs"), (3, 1), patient);
    for (number, job) in JOBS.map(|id| job(id).to_string()).iter().enumerate() {
        let leader = hosts.await_leader();
        let (address, body) = (hosts.http(leader), job.clone());
        let registering = std::thread::spawn(move || register(&address, &body));
        if number % 2 == 1 {
            std::thread::sleep(Duration::from_millis(100 * number as u64));
            hosts.kill_server(leader);
            hosts.start_server(leader);
        }
        if !registering.join().unwrap() {
            eventually(SETTLE, || register(&hosts.http(hosts.leader()?), job).then_some(()));
        }
    }
    let allocs = JOBS.map(|id| {
        let found = eventually(SETTLE, || running(&hosts.http(0), id).pop());
        found["ID"].as_str().unwrap().to_owned()
    });
    await_agreement(&hosts);
    let pids = || -> BTreeSet<u32> { allocs.iter().flat_map(|id| task_pids(id)).collect() };
    let before = pids();
    assert!(before.len() >= JOBS.len());

    hosts.kill_client("client-0");
    hosts.start_client("client-0");
    for server in 0..3 {
        hosts.replace_server(server);
        hosts.await_leader();
    }
    eventually(SETTLE, || {
        let node = get(&hosts.http(0), "/v1/nodes")[0]["Status"] == "ready";
        (node && JOBS.iter().all(|id| running(&hosts.http(0), id).len() == 1)).then_some(())
    });
    assert_eq!(pids(), before, "the same processes");
    await_agreement(&hosts);
    hosts.stop();
}
