//! Drills of an operator that no other test of the binary holds: what they do beside a job that must not notice.

mod disk;
mod expiry;
mod keys;
mod outage;
pub(crate) mod postgres;
mod power;
mod unit;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

pub(crate) use self::disk::full_disk_of_a_server;
pub(crate) use self::expiry::expired_certificate;
pub(crate) use self::keys::first_cluster_and_its_keys;
pub(crate) use self::outage::network_outages;
pub(crate) use self::power::lost_power;
pub(crate) use self::unit::service_manager;
use crate::cluster::{SETTLE, get, sleep_job, task_processes};
use crate::crash::put;
use crate::process::{Over, eventually, nomadctl};
use crate::separate::Hosts;

/// Time between two writes of one writer.
const BREATH: Duration = Duration::from_millis(10);

/// A job of tasks that only sleep, under a name that nobody else on this machine has.
struct Herd {
    id: String,
    text: String,
    count: usize,
}

impl Herd {
    fn new(count: u32) -> Self {
        let id = format!("herd-{}", std::process::id());
        let text = sleep_job(count).replacen("\"sleep\"", &format!("{id:?}"), 1);
        Self { id, text, count: usize::try_from(count).unwrap() }
    }

    /// Starts the job and returns its processes.
    fn start(&self, hosts: &Hosts) -> BTreeMap<u32, String> {
        let file = hosts.dir().join("herd.nomad.hcl");
        std::fs::write(&file, &self.text).unwrap();
        nomadctl(&hosts.http(0), &["job", "run", "-detach", file.to_str().unwrap()]).expect(0);
        self.await_all()
    }

    /// Waits until each instance has a process.
    fn await_all(&self) -> BTreeMap<u32, String> {
        eventually(SETTLE, || Some(self.processes()).filter(|found| found.len() == self.count))
    }

    /// The processes on this machine, each with its allocation.
    fn processes(&self) -> BTreeMap<u32, String> {
        let own = task_processes().into_iter().filter(|process| process.job == self.id);
        own.map(|process| (process.pid, process.alloc)).collect()
    }

    /// Stops the job and waits until nothing of it is left.
    fn end(&self, hosts: &Hosts) {
        let address = hosts.http(hosts.await_leader());
        nomadctl(&address, &["job", "stop", "-purge", "-detach", &self.id]).expect(0);
        eventually(SETTLE, || self.processes().is_empty().then_some(()));
    }
}

/// Does something while variables are written at every server; returns the paths of those that were acknowledged.
fn while_writing(addresses: &[String], work: impl FnOnce()) -> BTreeSet<String> {
    let done = AtomicBool::new(false);
    let write = |writer: usize, address: &String| {
        let mut acknowledged = Vec::new();
        for number in 0.. {
            if done.load(Ordering::Relaxed) {
                break;
            }
            let path = format!("written/{writer}/{number}");
            if put_variable(address, &path, &path) {
                acknowledged.push(path);
            }
            std::thread::sleep(BREATH);
        }
        acknowledged
    };
    let write = &write;
    // A new cluster makes its first key before it can keep a variable.
    eventually(SETTLE, || put_variable(&addresses[0], "first", "first").then_some(()));
    std::thread::scope(|scope| {
        let over = Over(&done);
        let writers: Vec<_> = addresses
            .iter()
            .enumerate()
            .map(|(writer, address)| scope.spawn(move || write(writer, address)))
            .collect();
        work();
        drop(over);
        writers.into_iter().flat_map(|writer| writer.join().unwrap()).collect()
    })
}

/// Writes a variable of one item; whether it was acknowledged.
fn put_variable(address: &str, path: &str, value: &str) -> bool {
    let body = format!(r#"{{"Path":"{path}","Items":{{"x":"{value}"}}}}"#);
    // Cut off in the middle it was not acknowledged.
    put(address.trim_start_matches("http://"), &format!("/v1/var/{path}"), &body).unwrap_or(false)
}

/// Waits until every server has every variable, and can read it.
fn await_written(addresses: &[String], written: &BTreeSet<String>) {
    assert!(written.len() >= 10, "only {} writes were acknowledged", written.len());
    for address in addresses {
        let missing = || -> Vec<&String> {
            let listed = get(address, "/v1/vars?prefix=written/&stale=true");
            let paths: BTreeSet<&str> =
                listed.as_array().into_iter().flatten().filter_map(|one| one["Path"].as_str()).collect();
            written.iter().filter(|path| !paths.contains(path.as_str())).collect()
        };
        let deadline = std::time::Instant::now() + SETTLE;
        while !missing().is_empty() {
            assert!(std::time::Instant::now() < deadline, "{address} has lost {:?}", missing());
            std::thread::sleep(BREATH);
        }
        let last = written.last().unwrap();
        let read = || get(address, &format!("/v1/var/{last}?stale=true"))["Items"]["x"].clone();
        eventually(SETTLE, || (read() == last.as_str()).then_some(()));
    }
}

/// Waits until all clients are ready.
fn await_clients(hosts: &Hosts) {
    eventually(SETTLE, || {
        let nodes = get(&hosts.http(0), "/v1/nodes");
        nodes.as_array()?.iter().all(|node| node["Status"] == "ready").then_some(())
    });
}
