//! The id of a cluster: a UUID of version 7, which tells when it was founded.
//!
//! Clusters that were founded by the first release have one of version 4, which does not tell.

use serde::{Deserialize, Serialize};

use crate::{AllocId, Name, Timestamp};

const VERSION: u128 = 0x7_u128 << 76;
const VARIANT: u128 = 0x2_u128 << 62;
/// The version and variant bits of a UUID.
const FIXED: u128 = (0xf_u128 << 76) | (0x3_u128 << 62);
/// Milliseconds stand before these bits.
const AFTER_TIME: u32 = 80;
const NANOS_PER_MILLI: i64 = 1_000_000;

/// The cluster from which a region replicates ACLs, namespaces, node pools and quotas.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicationSource {
    /// The authoritative region.
    pub region: Name,
    /// Its cluster ID, which a restore keeps and a rebuild changes.
    pub cluster_id: Name,
}

/// Makes the id of a cluster that is founded at `now`.
#[must_use]
pub fn cluster_id(now: Timestamp, random: u128) -> Name {
    let millis = u128::from(u64::try_from(now.0 / NANOS_PER_MILLI).unwrap_or(0));
    let rest = random & !FIXED & ((1 << AFTER_TIME) - 1);
    Name::from(AllocId((millis << AFTER_TIME) | VERSION | VARIANT | rest).to_string())
}

/// Returns the time at which a cluster was founded, if its id encodes it.
#[must_use]
pub fn founded_at(cluster: &str) -> Option<Timestamp> {
    let id = cluster.parse::<AllocId>().ok()?.0;
    let millis = i64::try_from(id >> AFTER_TIME).ok()?;
    (id & FIXED == VERSION | VARIANT).then_some(Timestamp(millis.checked_mul(NANOS_PER_MILLI)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_id_of_a_cluster_tells_when_it_was_founded() {
        let now = Timestamp(1_795_363_493_746_000_000);
        let id = cluster_id(now, u128::MAX);
        assert_eq!(&*id, "01a20400-d772-7fff-bfff-ffffffffffff");
        assert_eq!(founded_at(&id), Some(now));
        assert_eq!(founded_at(&AllocId::derive(&[1]).to_string()), None, "one of the first release");
        assert_eq!(founded_at("first"), None);
    }
}
