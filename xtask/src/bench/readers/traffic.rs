//! The threads that send the requests, and the count of what became of them.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::thread::{JoinHandle, sleep, spawn};
use std::time::{Duration, Instant};

use anyhow::{Error, Result, anyhow};

use super::requests::{READS, Request, UPKEEP};
use crate::bench::http::{self, Answer};

const READERS: usize = 20;
/// A reader hangs up on one in so many requests.
const HANG_UP_ONE_IN: u32 = 5;
/// The pause of a reader after a refusal or an error.
const BACK_OFF: Duration = Duration::from_millis(200);
/// Snapshots and garbage collections of a run, at most.
const UPKEEP_ROUNDS: u32 = 10;

/// The running threads.
pub(super) struct Traffic(Vec<JoinHandle<Outcomes>>);

/// The outcome of each request of a thread, with its path.
type Outcomes = Vec<(&'static str, Result<Outcome>)>;

enum Outcome {
    Answered { bytes: u64, time: Duration },
    Abandoned,
    Refused,
}

/// The outcomes of one route.
#[derive(Default)]
struct Tally {
    answered: u32,
    abandoned: u32,
    refused: u32,
    bytes: u64,
    slowest: Duration,
    errors: Vec<Error>,
}

impl Traffic {
    /// Spreads the readers over the servers. After `time`, each finishes its request and ends.
    pub(super) fn start(servers: &[SocketAddr], time: Duration) -> Self {
        let end = Instant::now() + time;
        let mut threads = Vec::new();
        for (number, address) in servers.iter().copied().cycle().take(READERS).enumerate() {
            threads.push(spawn(move || read(number, address, end)));
        }
        for request in UPKEEP {
            let servers = servers.to_vec();
            threads.push(spawn(move || repeat(request, &servers, time / UPKEEP_ROUNDS, end)));
        }
        Self(threads)
    }

    pub(super) fn is_finished(&self) -> bool {
        self.0.iter().all(JoinHandle::is_finished)
    }

    /// Prints a line for each route, and returns a sentence for each that has failed.
    pub(super) fn report(self) -> Result<Vec<String>> {
        let mut tallies: BTreeMap<&str, Tally> = BTreeMap::new();
        for thread in self.0 {
            for (path, outcome) in thread.join().map_err(|_| anyhow!("a reader has panicked"))? {
                tallies.entry(path).or_default().add(outcome);
            }
        }

        println!("\nanswered  hung up    429  failed       MB  slowest");
        let mut problems = Vec::new();
        for (path, Tally { answered, abandoned, refused, bytes, slowest, errors }) in tallies {
            let (failed, megabytes, seconds) = (errors.len(), bytes / 1_000_000, slowest.as_secs_f64());
            println!(
                "{answered:8} {abandoned:8} {refused:6} {failed:7} {megabytes:8} {seconds:6.1} s  {path}"
            );
            if let Some(error) = errors.first() {
                problems.push(format!("{failed} requests for {path} failed, one with: {error:#}"));
            }
        }
        Ok(problems)
    }
}

impl Tally {
    fn add(&mut self, outcome: Result<Outcome>) {
        match outcome {
            Ok(Outcome::Answered { bytes, time }) => {
                self.answered += 1;
                self.bytes += bytes;
                self.slowest = self.slowest.max(time);
            }
            Ok(Outcome::Abandoned) => self.abandoned += 1,
            Ok(Outcome::Refused) => self.refused += 1,
            Err(error) => self.errors.push(error),
        }
    }
}

/// Goes round the reads. Every other reader accepts stale answers, so that both kinds of read reach each server.
fn read(number: usize, address: SocketAddr, end: Instant) -> Outcomes {
    let mut random = fastrand::Rng::with_seed(number as u64);
    let mut outcomes = Outcomes::new();
    for &(path, body) in READS.iter().cycle().skip(number).take_while(|_| Instant::now() < end) {
        let separator = if path.contains('?') { '&' } else { '?' };
        let target =
            if number.is_multiple_of(2) { format!("{path}{separator}stale") } else { path.to_owned() };
        let outcome = if random.u32(0..HANG_UP_ONE_IN) == 0 {
            abandon(address, &target, body, Duration::from_millis(random.u64(1..500)))
        } else {
            fetch(address, &target, body)
        };
        if matches!(outcome, Ok(Outcome::Refused) | Err(_)) {
            sleep(BACK_OFF);
        }
        outcomes.push((path, outcome));
    }
    outcomes
}

/// Sends a request to the servers in turn.
fn repeat((path, body): Request, servers: &[SocketAddr], pause: Duration, end: Instant) -> Outcomes {
    let mut outcomes = Outcomes::new();
    for address in servers.iter().cycle().take_while(|_| Instant::now() < end) {
        outcomes.push((path, fetch(*address, path, body)));
        sleep(pause.min(end.saturating_duration_since(Instant::now())));
    }
    outcomes
}

fn fetch(address: SocketAddr, path: &str, body: &str) -> Result<Outcome> {
    let started = Instant::now();
    let answer = Answer::read_head(http::send(address, method(body), path, body)?)?;
    if answer.status == 429 {
        return Ok(Outcome::Refused);
    }
    let bytes = answer.discard()?;
    Ok(Outcome::Answered { bytes, time: started.elapsed() })
}

/// Hangs up while the server is queueing, computing or sending the answer.
fn abandon(address: SocketAddr, path: &str, body: &str, after: Duration) -> Result<Outcome> {
    let _connection = http::send(address, method(body), path, body)?;
    sleep(after);
    Ok(Outcome::Abandoned)
}

fn method(body: &str) -> &'static str {
    if body.is_empty() { "GET" } else { "PUT" }
}
