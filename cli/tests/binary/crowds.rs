//! Ten thousand clients that connect and say nothing, or begin and never end: everybody else is answered as before.

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::process::Command;
use std::time::{Duration, Instant};

use harness::Need;
use rustix::process::{Resource, getrlimit};

use crate::cluster::{SETTLE, free_port};
use crate::process::{Running, eventually, run};
use crate::work_dir::WorkDir;

/// Clients that are in the way.
const IDLE: usize = 10_000;
/// Files that agent and test may each have open.
const FILES: usize = IDLE + 1_000;
/// Calls that are measured.
const CALLS: usize = 500;
/// The limit on the 99th percentile of call latency.
const PATIENCE: Duration = Duration::from_millis(500);
/// Memory in kB that may stay after the last of them has gone.
const KEPT: u64 = 16 << 10;

pub(crate) const ENOUGH_FILES: Need = Need::Host("a limit of 11,000 open files", || {
    getrlimit(Resource::Nofile).maximum.is_none_or(|limit| limit >= FILES as u64)
});

/// Memory of a process in kB, without the program's own pages, which stay once they were used.
fn memory(pid: u32) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap();
    let line = status.lines().find_map(|line| line.strip_prefix("RssAnon:")).unwrap();
    line.split_whitespace().next().unwrap().parse().unwrap()
}

/// Asks for the leader on a connection of its own and returns how long that took.
fn ask(address: SocketAddr) -> Duration {
    let started = Instant::now();
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(SETTLE)).unwrap();
    stream
        .write_all(b"GET /v1/status/leader HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n")
        .unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).unwrap();
    assert!(answer.starts_with("HTTP/1.1 200 OK"), "{answer}");
    started.elapsed()
}

/// Calls stay fast beside ten thousand idle and half-open connections, and their memory comes back.
pub(crate) fn idle_clients_hold_up_nobody() {
    let dir = WorkDir::new("crowds");
    let (http, rpc) = (free_port(), free_port());
    let text = format!(
        "data_dir = \"{}/data\"\nports {{ http = {http} rpc = {rpc} }}\nlimits {{ http_max_conns_per_client = 0 }}\n\
         server {{ enabled = true bootstrap_expect = 1 }}\n",
        dir.path().display()
    );
    let file = dir.write("agent.hcl", &text);
    let mut agent = Running::start(dir.path(), &["agent", "-config", file.to_str().unwrap()]);
    agent.await_line("agent started", SETTLE);
    for pid in [agent.pid(), std::process::id()] {
        run(Command::new("prlimit").args([format!("--pid={pid}"), format!("--nofile={FILES}:")])).expect(0);
    }
    let address = SocketAddr::from(([127, 0, 0, 1], http));
    ask(address);
    let before = memory(agent.pid());

    let mut idle = Vec::with_capacity(IDLE);
    for number in 0..IDLE {
        let mut stream = TcpStream::connect(address).unwrap();
        let begun: &[u8] = match number % 3 {
            0 => b"",
            1 => b"GET /v1/jobs HT",
            _ => b"PUT /v1/jobs HTTP/1.1\r\nhost: localhost\r\ncontent-length: 100\r\n\r\n{",
        };
        stream.write_all(begun).unwrap();
        idle.push(stream);
    }
    let mut times: Vec<Duration> = (0..CALLS).map(|_| ask(address)).collect();
    times.sort();
    let (crowded, slowest) = (memory(agent.pid()), times[CALLS * 99 / 100]);
    println!("{IDLE} idle connections: 99 of 100 calls within {slowest:?}; {before} kB, then {crowded} kB");
    assert!(slowest < PATIENCE, "{slowest:?}");
    drop(idle);
    eventually(SETTLE, || (memory(agent.pid()) < before + KEPT).then_some(()));
    agent.signal("TERM");
    agent.wait(SETTLE);
}
