//! A rebalance on a cluster of processes, under requests and through the death of the leader.

use std::io::{Read as _, Write as _};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crate::cluster::{SETTLE, get, running};
use crate::process::{Over, eventually, nomadctl};
use crate::separate::Hosts;
use crate::shell_job::{Lines, shell_job};

const INSTANCES: usize = 30;

/// Its `shutdown_delay` ends before a client has found the new leader.
const GROUP: &str = r#"count = 30
    shutdown_delay = "6s"
    affinity {
      attribute = "${node.unique.name}"
      value     = "client-1"
    }
    update {
      max_parallel     = 30
      min_healthy_time = "100ms"
    }
    migrate {
      max_parallel     = 8
      min_healthy_time = "100ms"
    }
    network {
      port "http" {}
    }
    service {
      provider = "nomad"
      port     = "http"
      check {
        type     = "tcp"
        interval = "1s"
        timeout  = "1s"
      }
    }"#;

fn answers(port: u64) -> bool {
    let exchange = || {
        let mut stream = std::net::TcpStream::connect(format!("127.0.0.1:{port}"))?;
        stream.write_all(b"GET / HTTP/1.0\r\n\r\n")?;
        stream.read_exact(&mut [0; 5])
    };
    exchange().is_ok()
}

/// Calls every instance that a server lists as passing, until it is told to stop. Returns the calls and the ports that failed.
fn call_constantly(address: &str, is_over: &AtomicBool) -> (usize, Vec<u64>) {
    let (mut calls, mut failed) = (0, Vec::new());
    while !is_over.load(Ordering::Relaxed) {
        let listed = get(address, "/v1/health/services?name=web-app&stale=true");
        let passing =
            listed.as_array().into_iter().flatten().filter(|instance| instance["Health"] == "passing");
        for port in passing.filter_map(|instance| instance["Port"].as_u64()) {
            calls += 1;
            failed.extend((!answers(port)).then_some(port));
        }
        std::thread::sleep(Duration::from_millis(100));
    }
    (calls, failed)
}

pub(crate) fn loses_no_request_when_the_leader_dies() {
    let mut hosts = Hosts::new("rebalancing", 3, 2);
    let leader = hosts.await_leader();
    let address = hosts.http((leader + 1) % 3);
    let cli = |args: &[&str]| nomadctl(&address, args).expect(0);
    let wanted = eventually(SETTLE, || {
        let nodes = get(&address, "/v1/nodes");
        let nodes = nodes.as_array().filter(|nodes| nodes.len() == 2)?;
        Some(nodes.iter().find(|node| node["Name"] == "client-1")?["ID"].as_str()?.to_owned())
    });

    cli(&["node", "eligibility", "-disable", &wanted]);
    let file = hosts.dir().join("web.hcl");
    let script = "exec busybox httpd -f -p $NOMAD_PORT_http -h local";
    std::fs::write(&file, shell_job("web", script, Lines { group: GROUP, ..Lines::default() })).unwrap();
    cli(&["job", "run", file.to_str().unwrap()]);
    cli(&["node", "eligibility", "-enable", &wanted]);
    assert!(cli(&["rebalance", "-goal", "spread"]).contains("After 30 moves"));

    let is_over = AtomicBool::new(false);
    let (printed, (calls, failed)) = std::thread::scope(|scope| {
        let over = Over(&is_over);
        let caller = scope.spawn(|| call_constantly(&address, &is_over));
        let command = scope.spawn(|| cli(&["rebalance", "-goal", "spread", "-apply"]));
        eventually(SETTLE, || {
            (get(&address, "/v1/rebalance")["Moves"][10]["Phase"] == "moving").then_some(())
        });
        hosts.kill_server(leader);

        let printed = command.join().unwrap();
        drop(over);
        (printed, caller.join().unwrap())
    });

    assert!(printed.contains("Rebalance finished: 30 of 30 moves"), "{printed}");
    assert!(calls > 10 * INSTANCES && failed.is_empty(), "of {calls} calls, those to {failed:?} failed");
    let nodes: Vec<_> = running(&address, "web").iter().map(|alloc| alloc["NodeName"].clone()).collect();
    assert_eq!(nodes, ["client-1"; INSTANCES]);
    assert!(cli(&["rebalance", "-goal", "spread"]).contains("No move serves the goal spread"));
    assert!(cli(&["history", "-limit", "1000"]).contains("succeeded after 30 of 30 moves"));

    cli(&["job", "stop", "-purge", "-detach", "-no-shutdown-delay", "web"]);
    let has_ended = |alloc: &serde_json::Value| alloc["ClientStatus"] != "running";
    eventually(SETTLE, || get(&address, "/v1/allocations").as_array()?.iter().all(has_ended).then_some(()));
}
