//! Addresses of allocations.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use crate::NetworkSettings;

/// Returns the first free address after the highest one in use, then the lowest free one; nothing when all are taken.
pub(super) fn free(settings: &NetworkSettings, used: &BTreeSet<Ipv4Addr>) -> Option<Ipv4Addr> {
    let (first, last) = settings.addresses();
    // The last one may be the DNS server's, which says nothing about the order.
    let newest = used
        .range(..Ipv4Addr::from(last))
        .next_back()
        .map_or(first, |newest| u32::from(*newest).saturating_add(1).max(first));
    let is_free = |address: &u32| !used.contains(&Ipv4Addr::from(*address));
    (newest..=last).chain(first..newest.min(last + 1)).find(is_free).map(Ipv4Addr::from)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_taken_in_turn_and_run_out() {
        let settings =
            NetworkSettings { subnet: Ipv4Addr::new(10, 0, 0, 0), prefix: 29, ..NetworkSettings::default() };
        let mut used = BTreeSet::new();
        let mut taken = Vec::new();
        while let Some(address) = free(&settings, &used) {
            used.insert(address);
            taken.push(address.octets()[3]);
        }
        assert_eq!((taken, settings.gateway()), (vec![2, 3, 4, 5, 6], Ipv4Addr::new(10, 0, 0, 1)));
        used.remove(&Ipv4Addr::new(10, 0, 0, 3));
        assert_eq!(free(&settings, &used), Some(Ipv4Addr::new(10, 0, 0, 3)));
    }
}
