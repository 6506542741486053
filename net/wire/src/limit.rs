//! Caps on connections.
//!
//! Purpose: one peer must take neither all file descriptors nor all the processor. The same counts serve the TCP listener of
//! the API and the QUIC port.
//! Limits: counts per address and in total; the counts fall when the permits are dropped. Addresses without connections are
//! forgotten after a second.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

/// Time over which new connections are counted.
const WINDOW: Duration = Duration::from_secs(1);

/// Caps on the connections of a listener.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Connections of one address (`http_max_conns_per_client`, `rpc_max_conns_per_client`); 0 for no cap.
    pub per_address: usize,
    /// New connections of one address within a second; 0 for no cap.
    pub per_second: usize,
    /// Connections of all addresses.
    pub total: usize,
    /// The timeout for a connection's TLS handshake (`https_handshake_timeout`, `rpc_handshake_timeout`).
    pub handshake: Duration,
}

/// The default handshake timeout.
const HANDSHAKE: Duration = Duration::from_secs(5);

impl Default for Limits {
    fn default() -> Limits {
        Limits { per_address: 100, per_second: 0, total: 16_384, handshake: HANDSHAKE }
    }
}

/// Counts connections. Clones share the counts.
#[derive(Clone, Debug, Default)]
pub struct Counter(Arc<Mutex<Counts>>);

#[derive(Debug, Default)]
struct Counts {
    total: usize,
    by_address: BTreeMap<IpAddr, Count>,
    /// The last time that addresses without connections were removed.
    tidied: Option<Instant>,
}

#[derive(Debug)]
struct Count {
    open: usize,
    /// Connections that began since `since`.
    begun: usize,
    since: Instant,
}

/// A counted connection.
#[derive(Debug)]
pub struct Permit {
    counter: Counter,
    address: IpAddr,
}

impl Counter {
    /// Counts a connection; `None` when a cap is reached.
    #[must_use]
    pub fn admit(&self, address: IpAddr, limits: Limits) -> Option<Permit> {
        let now = Instant::now();
        let mut counts = self.0.lock();
        if counts.total >= limits.total {
            return None;
        }
        if counts.tidied.is_none_or(|tidied| now - tidied >= WINDOW) {
            counts.tidied = Some(now);
            counts.by_address.retain(|_, count| count.open > 0 || now - count.since < WINDOW);
        }
        let count = counts.by_address.entry(address).or_insert(Count { open: 0, begun: 0, since: now });
        if now - count.since >= WINDOW {
            (count.begun, count.since) = (0, now);
        }
        let full = |cap: usize, there: usize| cap > 0 && there >= cap;
        if full(limits.per_address, count.open) || full(limits.per_second, count.begun) {
            return None;
        }
        count.open += 1;
        count.begun += 1;
        counts.total += 1;
        Some(Permit { counter: self.clone(), address })
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        let mut counts = self.counter.0.lock();
        counts.total -= 1;
        if let Some(count) = counts.by_address.get_mut(&self.address) {
            count.open -= 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ONE: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(10, 0, 0, 1));
    const OTHER: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(10, 0, 0, 2));

    #[test]
    fn caps_hold_per_address_and_in_total_and_end_with_the_connection() {
        let (counter, limits) =
            (Counter::default(), Limits { per_address: 2, per_second: 0, total: 3, ..Limits::default() });
        let first = counter.admit(ONE, limits).unwrap();
        let _second = counter.admit(ONE, limits).unwrap();
        assert!(counter.admit(ONE, limits).is_none());
        let _other = counter.admit(OTHER, limits).unwrap();
        assert!(counter.admit(OTHER, limits).is_none(), "three in total");
        drop(first);
        assert!(counter.admit(ONE, limits).is_some());
    }

    #[test]
    fn an_address_that_connects_again_and_again_is_held_back() {
        let (counter, limits) =
            (Counter::default(), Limits { per_address: 0, per_second: 5, total: 100, ..Limits::default() });
        let begun = (0..50).filter(|_| counter.admit(ONE, limits).is_some()).count();
        assert_eq!(begun, 5);
        assert!(counter.admit(OTHER, limits).is_some());
    }
}
