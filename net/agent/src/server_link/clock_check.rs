//! Clock check: a client compares its clock with that of the server at which it registers.
//!
//! Heartbeats and locks go by measured time, but certificates, tokens and the times in events go by clocks.
//! Limits: clocks that drift apart later are noticed at the next registration.

use std::time::SystemTime;

use model::Timestamp;
use server::clock_difference;

/// Warns if the server's time, which has just arrived, is not this host's. Servers of the first release tell none.
pub(crate) fn compare(server: Timestamp) {
    if let Some(difference) = clock_difference(SystemTime::now().into(), server) {
        telemetry::metrics::count("nomad.client.clock_mismatch", 1);
        tracing::warn!(
            "the clock of this host is {difference} that of its server, so certificates and tokens may be refused: \
             check time synchronisation on both (timedatectl)"
        );
    }
}
