//! The choice of an instance: the less busy of two random ones, avoiding those that have just failed.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use model::Name;
use parking_lot::Mutex;

/// The time for which an instance that failed is the last resort.
const PENALTY: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(crate) struct Balancer(Mutex<HashMap<Name, Load>>);

#[derive(Default)]
struct Load {
    /// Has one more reference for each open connection.
    connections: Arc<()>,
    failed_at: Option<Instant>,
}

impl Load {
    fn is_suspect(&self) -> bool {
        self.failed_at.is_some_and(|time| time.elapsed() < PENALTY)
    }
}

/// Counts as a connection to an instance until it is dropped.
pub(crate) struct Lease {
    pub(crate) address: Name,
    _connection: Arc<()>,
}

impl Balancer {
    pub(crate) fn choose<'a>(&self, addresses: impl Iterator<Item = &'a Name>) -> Option<Lease> {
        let mut loads = self.0.lock();
        let (suspects, others): (Vec<&Name>, Vec<&Name>) =
            addresses.partition(|address| loads.get(*address).is_some_and(Load::is_suspect));

        let mut two = fastrand::choose_multiple(if others.is_empty() { suspects } else { others }, 2);
        fastrand::shuffle(&mut two);
        let connections =
            |address: &&Name| loads.get(*address).map_or(1, |load| Arc::strong_count(&load.connections));
        let address = Name::clone(two.into_iter().min_by_key(connections)?);

        let load = loads.entry(Name::clone(&address)).or_default();
        Some(Lease { _connection: Arc::clone(&load.connections), address })
    }

    pub(crate) fn is_suspect(&self, address: &Name) -> bool {
        self.0.lock().get(address).is_some_and(Load::is_suspect)
    }

    pub(crate) fn note_failure(&self, address: &Name) {
        self.0.lock().entry(Name::clone(address)).or_default().failed_at = Some(Instant::now());
    }

    pub(crate) fn forget_idle(&self) {
        self.0.lock().retain(|_, load| Arc::strong_count(&load.connections) > 1 || load.is_suspect());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn open_connections_spread_evenly_over_instances_that_work() {
        let (balancer, addresses) = (Balancer::default(), ["a", "b", "broken"].map(Name::from));
        balancer.note_failure(&addresses[2]);

        let leases: Vec<Lease> = (0..100).filter_map(|_| balancer.choose(addresses.iter())).collect();
        let count = |address: &Name| leases.iter().filter(|lease| lease.address == *address).count();
        assert_eq!(addresses.each_ref().map(count), [50, 50, 0]);
        assert_eq!(balancer.choose(addresses[2..].iter()).unwrap().address, addresses[2]);
    }
}
