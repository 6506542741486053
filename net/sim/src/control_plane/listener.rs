//! Somebody who reads the event stream, now and then slowly, through one server after another.
//!
//! Limits: one who is told that events are missing goes on after them, as somebody would who looks at everything anew.

use std::sync::Arc;
use std::time::Duration;

use control::event_ring::Missed;
use openraft::AsyncRuntime;
use openraft_rt_sim::SimRuntime;

use super::call::LeaderClient;
use super::machine::ControlPlane;
use crate::subject::Site;

/// The time it waits for the next event.
const PERIOD: Duration = Duration::from_millis(250);
/// Once in so many events it is busy with something else,
const BUSY: u64 = 100;
/// for so long, in microseconds.
const BUSY_FOR: std::ops::Range<u64> = 100_000..10_000_000;
/// Once in so many events it turns to another server.
const TURNS: u64 = 500;

/// The streams that are read, each by one reader.
pub(crate) const STREAMS: [&str; 2] = ["an event stream", "another event stream"];

/// One reader.
pub(super) struct Listener {
    site: Arc<Site<ControlPlane>>,
    stream: &'static str,
    /// The last event that it was told of.
    seen: u64,
}

impl Listener {
    pub(super) const fn new(site: Arc<Site<ControlPlane>>, stream: &'static str) -> Self {
        Self { site, stream, seen: 0 }
    }

    /// Reads until the virtual time `end`.
    pub(super) async fn run(mut self, end: Duration) {
        while self.goes_on(end) {
            let server = self.site.stage.random(|random| random.pick(0..self.site.hosts.len() as u64));
            if let Some(leader) = LeaderClient::to(&self.site, server as usize) {
                self.follow(&leader, end).await;
            }
            SimRuntime::sleep(PERIOD).await;
        }
    }

    fn goes_on(&self, end: Duration) -> bool {
        self.site.stage.now() < end && !self.site.stage.oracle().failed()
    }

    /// Reads the stream of one server, until that is switched off or the reader has enough of it.
    async fn follow(&mut self, leader: &LeaderClient, end: Duration) {
        let Some(machine) = self.site.hosts[leader.server].machine() else { return };
        let events = || machine.subject().events();
        let (reader, missed) = events().open(self.seen);
        self.skip(missed);
        while leader.is_open() && self.goes_on(end) {
            let next = events().next(reader);
            let event = match next {
                Ok(Some(event)) => event,
                Ok(None) => {
                    SimRuntime::sleep(PERIOD).await;
                    continue;
                }
                Err(missed) => return self.skip(Some(missed)),
            };
            let (index, digest) = (event.applied.index, model::folded(event.applied.hash()));
            self.site.stage.oracle().streamed(self.seen, index, digest);
            self.seen = index;
            self.site.ledger.saw(self.stream, index);
            if self.site.stage.random(|random| random.chance(1, BUSY)) {
                let pause = self.site.stage.random(|random| random.micros(BUSY_FOR));
                SimRuntime::sleep(pause).await;
            }
            if self.site.stage.random(|random| random.chance(1, TURNS)) {
                break;
            }
        }
        events().close(reader);
    }

    /// Goes on after what is missing.
    fn skip(&mut self, missed: Option<Missed>) {
        if let Some(Missed { last }) = missed {
            self.site.stage.trace("events are missing", &[self.seen, last]);
            self.seen = self.seen.max(last);
            self.site.ledger.saw(self.stream, self.seen);
        }
    }
}
