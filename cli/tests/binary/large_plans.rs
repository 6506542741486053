//! Very large plans on three servers whose leader is killed while it works on them.
//!
//! The nodes are simulated in this process and run nothing. `NOMADCTL_NODES` sets their number: the nightly run has 5,000,
//! which makes 2,000 full nodes and a plan of 200,000 allocations.

use std::time::{Duration, Instant};

use agent::server_link::simulated::{Fleet, FleetOptions};
use serde_json::{Value, json};

use crate::chance::Chance;
use crate::cluster::get;
use crate::process::{eventually, nomadctl};
use crate::separate::Hosts;

const PATIENCE: Duration = Duration::from_secs(300);
/// Allocations of the large plan for each node.
const PER_NODE: u32 = 40;

/// A job whose allocations are tiny; with a port, each fills its node for others that want that port.
fn job(id: &str, kind: &str, count: u32, port: Option<u16>) -> Value {
    let task = json!({
        "Name": "t", "Driver": "mock_driver", "Config": { "run_for": "1h" }, "Resources": { "CPU": 100, "MemoryMB": 10 },
    });
    let networks = port.map(|port| json!([{ "ReservedPorts": [{ "Label": "p", "Value": port }] }]));
    let group = json!({ "Name": "g", "Count": count, "Networks": networks, "Tasks": [task] });
    json!({ "ID": id, "Name": id, "Type": kind, "Datacenters": ["*"], "TaskGroups": [group] })
}

/// Registers a job, whoever leads.
fn register(hosts: &Hosts, job: &Value) {
    let file = hosts.dir().join("job.json");
    std::fs::write(&file, job.to_string()).unwrap();
    eventually(PATIENCE, || {
        let ran = nomadctl(&hosts.http(0), &["job", "run", "-json", "-detach", file.to_str().unwrap()]);
        (ran.code == 0).then_some(())
    });
}

fn placed(hosts: &Hosts, server: usize, job: &str) -> Option<u64> {
    let summary = get(&hosts.http(server), &format!("/v1/job/{job}/summary?stale"));
    let group = &summary["Summary"]["g"];
    Some(group["Starting"].as_u64()? + group["Running"].as_u64()?)
}

/// Waits until every server has exactly this many allocations of a job, and the same evaluations and sample of allocations.
fn await_agreement(hosts: &Hosts, job: &str, count: u32) {
    eventually(PATIENCE, || {
        (0..3).all(|server| placed(hosts, server, job) == Some(count.into())).then_some(())
    });
    for path in [format!("/v1/job/{job}/evaluations?stale"), "/v1/allocations?prefix=a0&stale".to_owned()] {
        eventually(PATIENCE, || {
            let [a, b, c] = [0, 1, 2].map(|server| get(&hosts.http(server), &path));
            (a.is_array() && a == b && b == c).then_some(())
        });
    }
}

fn start_nodes(hosts: &Hosts, runtime: &tokio::runtime::Runtime, count: u32) -> Fleet {
    let [ca, cert, key] = ["nomad-agent-ca", "global-client-nomad", "global-client-nomad-key"]
        .map(|name| std::fs::read_to_string(hosts.dir().join(format!("{name}.pem"))).unwrap());
    let credentials = wire::Credentials::from_pem(&ca, &cert, &key).unwrap();
    let servers = (0..3).map(|server| hosts.quic(server).replace("quic://", "")).collect();
    let options = FleetOptions {
        first: 0,
        count,
        machines: Vec::new(),
        region: wire::Region::new("global").unwrap(),
        servers,
    };
    let fleet = runtime.block_on(Fleet::start_idle(options, &credentials)).unwrap();
    await_nodes(hosts, count);
    fleet
}

fn await_nodes(hosts: &Hosts, count: u32) {
    eventually(PATIENCE, || {
        let nodes = get(&hosts.http(0), "/v1/nodes");
        (nodes.as_array()?.iter().filter(|node| node["Status"] == "ready").count() == count as usize)
            .then_some(())
    });
}

/// Three servers that give no node up on a busy machine, and take jobs of any count.
fn start_servers() -> Hosts {
    let mut hosts = Hosts::new("large-plans", 3, 0);
    let settings = r#"heartbeat_grace = "30m" min_heartbeat_ttl = "10m" job_max_count = 200000"#;
    for server in 0..3 {
        let config = std::fs::read_to_string(hosts.server_config(server)).unwrap();
        // All nodes connect from one address.
        let config = format!("{config}limits {{ rpc_max_conns_per_client = 0 }}\n");
        std::fs::write(
            hosts.server_config(server),
            config.replace(r#"heartbeat_grace = "2s" failover_heartbeat_ttl = "10s""#, settings),
        )
        .unwrap();
        hosts.replace_server(server);
        hosts.await_leader();
    }
    hosts
}

/// A system job beside many full nodes, and a plan of many pieces, are committed exactly once.
pub(crate) fn survive_their_leader() {
    let nodes: u32 = std::env::var("NOMADCTL_NODES").map_or(200, |count| count.parse().unwrap());
    let full = nodes * 2 / 5;
    let mut hosts = start_servers();
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let _fleet = start_nodes(&hosts, &runtime, nodes);
    register(&hosts, &job("filler", "batch", full, Some(80)));
    await_agreement(&hosts, "filler", full);

    let leader = hosts.await_leader();
    register(&hosts, &job("everywhere", "system", 1, Some(80)));
    std::thread::sleep(Duration::from_millis(Chance::new().below(50) as u64));
    hosts.kill_server(leader);
    hosts.start_server(leader);
    await_agreement(&hosts, "everywhere", nodes - full);
    let blocked = eventually(PATIENCE, || {
        let blocked = get(&hosts.http(0), "/v1/evaluations?status=blocked");
        (blocked.as_array()?.len() == 1).then(|| blocked[0]["ID"].as_str().unwrap().to_owned())
    });
    let explained = eventually(PATIENCE, || {
        Some(nomadctl(&hosts.http(0), &["explain", "eval", &blocked])).filter(|ran| ran.code == 0)
    });
    assert!(explained.stdout.contains(&format!("{full} waiting")), "{explained:?}");

    let (leader, started) = (hosts.await_leader(), Instant::now());
    register(&hosts, &job("sweep", "batch", nodes * PER_NODE, None));
    let begun = eventually(PATIENCE, || placed(&hosts, leader, "sweep").filter(|count| *count > 0));
    hosts.kill_server(leader);
    hosts.start_server(leader);
    await_agreement(&hosts, "sweep", nodes * PER_NODE);
    println!(
        "leader killed at {begun} of {} allocations; all agree after {:?}",
        nodes * PER_NODE,
        started.elapsed()
    );
}
