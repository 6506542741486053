//! A small write ten times a second, which shows how long other work delays writes.

use std::net::SocketAddr;
use std::sync::mpsc::{Receiver, channel};
use std::thread::{sleep, spawn};
use std::time::{Duration, Instant};

use anyhow::{Error, Result};
use serde_json::json;

use super::http;

/// Time between two writes.
const PAUSE: Duration = Duration::from_millis(100);

/// A thread that writes until this is dropped.
pub(super) struct Probe(Receiver<(Duration, Result<()>)>);

/// The writes of a period.
#[derive(Default)]
pub(super) struct Writes {
    pub(super) count: usize,
    pub(super) slowest_ms: f64,
    pub(super) failures: Vec<Error>,
}

impl Probe {
    /// Starts writing to these servers in turn.
    pub(super) fn start(addresses: Vec<SocketAddr>) -> Self {
        let (sender, receiver) = channel();
        spawn(move || {
            for (number, address) in addresses.iter().cycle().enumerate() {
                let body = json!({ "Path": "probe", "Items": { "number": number.to_string() } }).to_string();
                let started = Instant::now();
                let outcome = http::request(*address, "PUT", "/v1/var/probe", &body).map(drop);
                if sender.send((started.elapsed(), outcome)).is_err() {
                    return;
                }
                sleep(PAUSE);
            }
        });
        Self(receiver)
    }

    /// Returns the writes since the last call. It waits for one more, since that one may be stalled right now.
    pub(super) fn take(&self) -> Writes {
        let mut writes = Writes::default();
        for (time, outcome) in self.0.try_iter().chain(self.0.iter().take(1)) {
            writes.count += 1;
            writes.slowest_ms = writes.slowest_ms.max(time.as_secs_f64() * 1_000.0);
            writes.failures.extend(outcome.err());
        }
        writes
    }
}
