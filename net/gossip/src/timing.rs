//! Timing of the failure detection.

use std::num::{NonZeroU8, NonZeroUsize};
use std::time::Duration;

use foca::Config;
use primitives::Nanos;

use crate::MAX_DATAGRAM;

/// Bytes of a datagram that are not foca's: the pool and the seal.
pub(crate) const ENVELOPE: usize = 1 + crate::keyring::SEAL;
/// Servers that are asked to probe one that does not answer, and that news is told at once.
const HELPERS: NonZeroUsize = NonZeroUsize::new(3).expect("three is not zero");
/// The number of times that an update is passed on.
const TOLD: NonZeroU8 = NonZeroU8::new(8).expect("eight is not zero");
/// The time for which a server that is gone is remembered.
const REMEMBERED: Duration = Duration::from_secs(24 * 3600);

/// The timing of a pool's failure detection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Timing {
    /// Time between two probes of some server.
    pub probe_every: Duration,
    /// The time a probed server has to answer before others are asked.
    pub answer_within: Duration,
    /// The time a suspected server has to refute the suspicion.
    pub suspect_for: Duration,
    /// Time between two whole views that are swapped with some server, alive or failed.
    pub swap_every: Nanos,
}

impl Timing {
    /// For the servers of one region: a silent one is noticed within five seconds or so.
    pub const LAN: Self = Self {
        probe_every: Duration::from_secs(1),
        answer_within: Duration::from_millis(400),
        suspect_for: Duration::from_secs(3),
        swap_every: Nanos::from_secs(10),
    };
    /// For servers of all regions.
    pub const WAN: Self = Self {
        probe_every: Duration::from_secs(2),
        answer_within: Duration::from_secs(1),
        suspect_for: Duration::from_secs(6),
        swap_every: Nanos::from_secs(5),
    };

    pub(crate) fn config(self) -> Config {
        Config {
            probe_period: self.probe_every,
            probe_rtt: self.answer_within,
            num_indirect_probes: HELPERS,
            max_transmissions: TOLD,
            suspect_to_down_after: self.suspect_for,
            remove_down_after: Some(REMEMBERED),
            max_packet_size: NonZeroUsize::new(MAX_DATAGRAM - ENVELOPE).expect("a datagram has room"),
            notify_down_members: true,
            // Whole views are swapped instead, also with failed servers.
            periodic_announce: None,
            periodic_announce_to_down_members: None,
            periodic_gossip: None,
        }
    }
}
