//! Two hosts or two directories with one node ID.

use std::fs;
use std::process::Command;

use serde_json::Value;

use crate::cluster::{SETTLE, free_port, get, running, sleep_job, task_processes};
use crate::process::{Running, binary, eventually, nomadctl, run};
use crate::separate::Hosts;
use crate::work_dir::WorkDir;

const CONFLICT: &str = "Two hosts share this node ID";

/// Starts servers that are patient with clients, and the client `original` at the first of them, with one task.
fn cluster(name: &str, servers: usize) -> (Hosts, Running) {
    let patient = |part: String| part.replace("\"2s\"", "\"60s\"");
    let hosts = Hosts::configured(binary(), WorkDir::new(name), (servers, 0), patient);
    let original = start_client(&hosts, "original", 0);

    let job = hosts.dir().join("sleep.nomad.hcl");
    fs::write(&job, sleep_job(1)).unwrap();
    nomadctl(&hosts.http(0), &["job", "run", "-detach", job.to_str().unwrap()]).expect(0);
    eventually(SETTLE, || running(&hosts.http(servers - 1), "sleep").pop());
    (hosts, original)
}

/// Starts a client that knows one server. It has new ports each time, and its own cgroups as a separate host would.
fn start_client(hosts: &Hosts, name: &str, server: usize) -> Running {
    let server = hosts.quic(server).replace("quic://", "");
    let cgroup = format!("nomad-test-{}-{name}", std::process::id());
    let part = format!(
        "client {{ enabled = true servers = [\"{server}\"] network_interface = \"lo\" cgroup_parent = {cgroup:?} }}\n\
         plugin \"raw_exec\" {{ config {{ enabled = true }} }}"
    );
    let config = hosts.config(name, "client", (free_port(), free_port()), "global", &part);
    Running::start(hosts.dir(), &["agent", "-config", &config])
}

fn start_copy(hosts: &Hosts, name: &str, server: usize) -> Running {
    let state = hosts.dir().join(name).join("client");
    fs::create_dir_all(&state).unwrap();
    fs::copy(hosts.dir().join("original/client/node-id"), state.join("node-id")).unwrap();
    start_client(hosts, name, server)
}

fn node(hosts: &Hosts) -> Value {
    let id = eventually(SETTLE, || get(&hosts.http(0), "/v1/nodes")[0]["ID"].as_str().map(str::to_owned));
    get(&hosts.http(0), &format!("/v1/node/{id}"))
}

fn conflicts(hosts: &Hosts) -> usize {
    node(hosts)["Events"].to_string().matches(CONFLICT).count()
}

fn tasks(hosts: &Hosts) -> usize {
    task_processes().iter().filter(|task| task.dir.starts_with(hosts.dir().to_str().unwrap())).count()
}

fn stop_job_everywhere(hosts: &Hosts) {
    nomadctl(&hosts.http(0), &["job", "stop", "-detach", "-purge", "sleep"]).expect(0);
    eventually(SETTLE, || (tasks(hosts) == 0).then_some(()));
}

/// Copies are refused at the original's server and at another one. The original itself may move.
pub(crate) fn copies_are_refused() {
    let (mut hosts, mut original) = cluster("clones", 3);
    let address = node(&hosts)["HTTPAddr"].as_str().unwrap().to_owned();

    for (name, server) in [("near", 0), ("far", 2)] {
        let mut copy = start_copy(&hosts, name, server);
        for line in [copy.await_line(CONFLICT, SETTLE), hosts.await_log(server, CONFLICT)] {
            assert!(line.contains(&format!("original at {address}")), "{line}");
            assert!(line.contains(&format!("duplicate {name} at 127.0.0.1:")), "{line}");
        }
    }
    assert_eq!(node(&hosts)["HTTPAddr"], address);
    assert_eq!((conflicts(&hosts), tasks(&hosts)), (2, 1));

    original.kill();
    let _moved = start_client(&hosts, "original", 1);
    eventually(SETTLE, || (node(&hosts)["HTTPAddr"] != address).then_some(()));
    assert_eq!(conflicts(&hosts), 2);
    stop_job_everywhere(&hosts);
}

/// A copy that comes while the original is away gets the ID. The original must still learn that its job was stopped.
pub(crate) fn a_refused_host_stops_its_tasks() {
    let (hosts, mut original) = cluster("displaced", 1);

    original.signal("STOP");
    let _copy = start_copy(&hosts, "copy", 0);
    eventually(SETTLE, || (node(&hosts)["Name"] == "copy").then_some(()));
    original.signal("CONT");

    original.await_line(CONFLICT, SETTLE);
    eventually(SETTLE, || (tasks(&hosts) == 2).then_some(()));
    stop_job_everywhere(&hosts);
}

/// The disk that `data_dir` was moved to is not mounted, and the old files show through.
pub(crate) fn an_older_copy_needs_consent() {
    let hosts = Hosts::new("rollback", 1, 0);
    let [dir, older, newer] = ["host", "older", "newer"].map(|name| hosts.dir().join(name));
    let stop = |mut client: Running| {
        client.signal("TERM");
        client.wait(SETTLE);
    };
    let start = || {
        let before = get(&hosts.http(0), "/v1/nodes")[0]["ModifyIndex"].clone();
        let client = start_client(&hosts, "host", 0);
        eventually(SETTLE, || {
            let node = node(&hosts);
            (node["Status"] == "ready" && node["ModifyIndex"] != before).then_some(())
        });
        client
    };
    let client = start();
    let job = hosts.dir().join("db.nomad.hcl");
    let sticky = sleep_job(1).replace("count = 1", "ephemeral_disk { sticky = true }");
    fs::write(&job, sticky).unwrap();
    nomadctl(&hosts.http(0), &["job", "run", "-detach", job.to_str().unwrap()]).expect(0);
    eventually(SETTLE, || running(&hosts.http(0), "sleep").pop());
    nomadctl(&hosts.http(0), &["job", "stop", "-detach", "sleep"]).expect(0);
    let status = || get(&hosts.http(0), "/v1/job/sleep/allocations")[0]["ClientStatus"].clone();
    eventually(SETTLE, || (status() == "complete").then_some(()));
    stop(client);

    run(Command::new("cp").arg("-a").args([&dir, &older])).expect(0);
    stop(start());
    fs::rename(&dir, &newer).unwrap();
    fs::rename(&older, &dir).unwrap();
    // Neither a refused start nor the servers' loss of the node makes the copy current.
    for _ in 0..2 {
        let mut client = start_client(&hosts, "host", 0);
        assert!(client.await_line("is an older copy", SETTLE).contains("accept-copy"));
        stop(client);
        if let Some(id) = get(&hosts.http(0), "/v1/nodes")[0]["ID"].as_str() {
            nomadctl(&hosts.http(0), &["operator", "api", "-X", "POST", &format!("/v1/node/{id}/purge")])
                .expect(0);
        }
    }

    let mut client = start_client(&hosts, "host", 0);
    client.await_line("is an older copy", SETTLE);
    fs::write(dir.join("client/accept-copy"), "").unwrap();
    // The next try comes within 30 s.
    eventually(SETTLE * 2, || (get(&hosts.http(0), "/v1/nodes")[0]["Status"] == "ready").then_some(()));
    assert!(!dir.join("client/accept-copy").exists());
    stop(client);

    stop(start());
    fs::remove_file(dir.join("client/client.redb")).unwrap();
    let _client = start();
    stop_job_everywhere(&hosts);
}
