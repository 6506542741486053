//! Requests that meet an election.

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use crate::cluster::SETTLE;
use crate::http::Request;
use crate::process::{eventually, nomadctl, signal};
use crate::separate::Hosts;

const HANDOVERS: usize = 9;
/// Longer than the silence after which a server takes its leader for lost.
const PAUSE: Duration = Duration::from_secs(6);

/// The old leader, the new one and the third server each answer every read, as do the survivors of a killed leader.
pub(crate) fn no_read_is_refused() {
    let mut hosts = Hosts::new("elections", 3, 0);
    let first = hosts.await_leader();
    let addresses = [0, 1, 2].map(|server| hosts.http(server));
    let ids = [0, 1, 2].map(|server| hosts.id(server));
    for address in &addresses {
        eventually(SETTLE, || refusal(address).is_none().then_some(()));
    }

    let is_done = AtomicBool::new(false);
    let refusals: Vec<String> = thread::scope(|scope| {
        let readers = addresses.each_ref().map(|address| scope.spawn(|| refusals(address, &is_done)));
        let handovers = scope.spawn(|| {
            for next in (first + 1..).take(HANDOVERS).map(|turn| turn % 3) {
                let transfer = ["operator", "raft", "transfer-leadership", "-peer-id", &ids[next]];
                eventually(SETTLE, || (nomadctl(&addresses[next], &transfer).code == 0).then_some(()));
                eventually(SETTLE, || refusal(&addresses[next]).is_none().then_some(()));
            }
        });
        let handed_over = handovers.join();
        is_done.store(true, Ordering::Relaxed);
        handed_over.unwrap();
        readers.into_iter().flat_map(|reader| reader.join().unwrap()).collect()
    });
    assert_eq!(refusals, Vec::<String>::new());

    let killed = hosts.await_leader();
    hosts.kill_server(killed);
    for survivor in [killed + 1, killed + 2] {
        assert_eq!(refusal(&addresses[survivor % 3]), None);
    }
    hosts.stop();
}

/// The reads that reach a server while it is paused are answered when it goes on.
pub(crate) fn paused_server_answers() {
    let mut hosts = Hosts::new("paused-server", 3, 0);
    let follower = (hosts.await_leader() + 1) % 3;
    let address = hosts.http(follower);
    eventually(SETTLE, || refusal(&address).is_none().then_some(()));

    signal(hosts.server_pid(follower), "STOP");
    let refusals: Vec<String> = thread::scope(|scope| {
        let readers: Vec<_> = (0..8).map(|_| scope.spawn(|| refusal(&address))).collect();
        thread::sleep(PAUSE);
        signal(hosts.server_pid(follower), "CONT");
        readers.into_iter().filter_map(|reader| reader.join().unwrap()).collect()
    });
    assert_eq!(refusals, Vec::<String>::new());
    hosts.stop();
}

fn refusals(address: &str, is_done: &AtomicBool) -> Vec<String> {
    let reads = std::iter::repeat_with(|| refusal(address)).take_while(|_| !is_done.load(Ordering::Relaxed));
    reads.flatten().collect()
}

/// Reads the jobs, and returns what was said instead if that fails.
fn refusal(address: &str) -> Option<String> {
    match Request::new("GET", &format!("{address}/v1/jobs")).send() {
        Ok(response) if response.status == 200 => None,
        Ok(response) => Some(String::from_utf8_lossy(&response.body).into_owned()),
        Err(error) => Some(error.to_string()),
    }
}
