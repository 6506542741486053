//! Signs of life of clients, passed on to the leader in batches: they never enter the log.
//!
//! A client's connection sends a ping of QUIC every 1.6 s and repeats a lost one at once, so liveness is read from the
//! connections' counters: it costs the server a packet, and no stream, task or message. Limits: one look, and one batch,
//! every [`LOOK`]; a batch has each connected node once at most. A server that is cut off from the leader hangs up on its
//! clients, which would be given up otherwise although other servers can be reached.
//!
//! In a crowd, clients ping less often ([`quick_places`]). Their server passes each of their signs on several times, so that the leader, of whichever
//! release, hears of all nodes equally often.

use std::sync::Arc;
use std::time::{Duration, Instant};

use model::Nanos;
use model::link::{QUICK_CLIENTS, SLOW_PING, SLOW_PING_SINCE};

use crate::clients::Clients;
use crate::leader_call::Calls;
use crate::protocol::PeerRequest;
use crate::store::Store;

/// Time between two looks at the connections: the longest time that a sign of life waits here.
const LOOK: Duration = Duration::from_millis(250);
/// Time between two checks that the connected hosts are the registered ones.
const HOST_CHECK: Duration = Duration::from_secs(5);
/// The time after which the sign of a slow client is passed on again.
const REPEAT_AFTER: Duration = Duration::from_millis(1_500);
/// How often that is done: until the next sign is as near as that of a quick client would be.
const REPEATS: u8 = 6;
/// Looks without a sign after which a quick client counts as gone, which take 5 s. A slow one is left to QUIC.
const SILENT_LOOKS: u8 = 20;
/// The interval at which a quick client checks its connection.
const QUICK_CHECK: Nanos = Nanos::from_millis(1_000);

/// Returns how many of a server's clients may ping quickly. Beyond [`QUICK_CLIENTS`] each newcomer takes one place away: the
/// quick ones cost more than 30,000 slow ones, and a crowd has a long grace anyway.
pub(crate) const fn quick_places(clients: usize) -> usize {
    (2 * QUICK_CLIENTS).saturating_sub(clients)
}

/// The signs of life of one client.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Signs {
    /// Whether it is expected to ping every [`SLOW_PING`].
    pub(crate) is_slow: bool,
    /// Whether it can be told to.
    may_be_slow: bool,
    /// Their number at the last look.
    counted: u64,
    silent_looks: u8,
    /// When the last one is passed on again, and how often it was.
    repeat: Option<(Instant, u8)>,
}

impl Signs {
    /// For a client that knows this version of the protocol, and joins so many others at its server.
    pub(crate) const fn new(version: u16, others: usize) -> Self {
        let may_be_slow = version >= SLOW_PING_SINCE;
        Self {
            is_slow: may_be_slow && others >= QUICK_CLIENTS,
            may_be_slow,
            counted: 0,
            silent_looks: 0,
            repeat: None,
        }
    }

    /// Returns the interval that the client is told.
    pub(crate) const fn ping_every(&self) -> Nanos {
        if self.is_slow { SLOW_PING } else { QUICK_CHECK }
    }

    /// Notes that the client has announced its absence: a repeated sign would say that it is back.
    pub(crate) const fn leaves(&mut self) {
        (self.is_slow, self.may_be_slow) = (false, false);
        self.repeat = None;
    }

    /// Gives a quick client one of the `places` that are left. Without one it counts as slow from now on if it can be: then this
    /// returns true, and it has to be told.
    pub(crate) const fn slows_down(&mut self, places: &mut usize) -> bool {
        if self.is_slow {
            return false;
        }
        self.is_slow = self.may_be_slow && *places == 0;
        *places = places.saturating_sub(1);
        self.is_slow
    }

    /// Tells whether the leader is to hear of the client, given the number of its signs if that may have changed.
    pub(crate) fn look(&mut self, now: Instant, counted: Option<u64>) -> bool {
        if let Some(counted) = counted.filter(|counted| *counted != self.counted) {
            (self.counted, self.silent_looks) = (counted, 0);
            self.repeat = self.is_slow.then(|| (now + REPEAT_AFTER, 0));
            return true;
        }
        self.silent_looks = self.silent_looks.saturating_add(1);
        let Some((_, done)) = self.repeat.filter(|(at, _)| *at <= now) else { return false };
        self.repeat = (done + 1 < REPEATS).then(|| (now + REPEAT_AFTER, done + 1));
        true
    }

    /// Whether the connection is to be given up.
    pub(crate) const fn have_ceased(&self) -> bool {
        !self.is_slow && self.silent_looks >= SILENT_LOOKS
    }
}

/// Passes batches on until the server stops.
pub(crate) async fn run(clients: Arc<Clients>, store: Arc<Store>, calls: Calls) {
    let mut hosts_checked = Instant::now();
    loop {
        tokio::time::sleep(LOOK).await;
        if hosts_checked.elapsed() >= HOST_CHECK {
            hosts_checked = Instant::now();
            clients.disconnect_displaced(&store.snapshot());
        }

        let alive = clients.alive(&store.snapshot());
        if !alive.is_empty()
            && let Err(error) = calls.leader(PeerRequest::Pings(alive)).await
        {
            tracing::debug!(error, "a batch of pings was lost");
            if calls.is_cut_off() {
                tracing::warn!("no leader is heard of: the clients of this server turn to others");
                clients.hang_up();
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SLOW: Signs = Signs::new(SLOW_PING_SINCE, QUICK_CLIENTS);

    /// Returns the looks at which a single sign is passed on, and whether the client is given up after all of them.
    fn after_one_sign(mut signs: Signs, looks: u32) -> (Vec<u32>, bool) {
        let start = Instant::now();
        let passed_on = (0..looks).filter(|look| signs.look(start + LOOK * *look, Some(7))).collect();
        (passed_on, signs.have_ceased())
    }

    #[test]
    fn the_sign_of_a_slow_client_is_repeated_until_its_next_is_near() {
        assert_eq!(after_one_sign(SLOW, 100), (vec![0, 6, 12, 18, 24, 30, 36], false));
    }

    #[test]
    fn the_larger_the_crowd_the_fewer_clients_stay_quick() {
        for (clients, quick) in [(6_000, 6_000), (6_001, 5_999), (9_000, 3_000), (12_000, 0), (50_000, 0)] {
            let mut all: Vec<Signs> =
                (0..clients).map(|others| Signs::new(SLOW_PING_SINCE, others)).collect();
            let mut places = quick_places(clients);
            for signs in &mut all {
                signs.slows_down(&mut places);
            }
            assert_eq!(all.iter().filter(|signs| !signs.is_slow).count(), quick, "of {clients}");
        }
    }

    #[test]
    fn a_client_that_is_old_or_leaves_stays_quick() {
        let mut leaving = SLOW;
        leaving.leaves();
        assert!(!leaving.slows_down(&mut 0) && !Signs::new(1, 0).slows_down(&mut 0));
    }

    #[test]
    fn the_sign_of_a_quick_client_is_passed_on_once_and_counts_for_five_seconds() {
        let mut leaving = SLOW;
        leaving.leaves();
        let (old, early) = (Signs::new(1, QUICK_CLIENTS), Signs::new(SLOW_PING_SINCE, QUICK_CLIENTS - 1));
        for signs in [old, early, leaving] {
            assert_eq!(after_one_sign(signs, 20), (vec![0], false));
            assert_eq!(after_one_sign(signs, 21), (vec![0], true));
        }
    }
}
