//! Clock check: a client compares its clock with that of the server at which it registers.
//!
//! Heartbeats and locks go by measured time, but certificates, tokens and the times in events go by clocks.
//! Limits: clocks that drift apart later are noticed at the next registration.

use std::time::SystemTime;

use model::{Nanos, Timestamp};

/// The difference that identity tokens allow for; far more than an answer takes.
const TOLERANCE: Nanos = Nanos::from_secs(60);

/// Warns if the server's time, which has just arrived, is not this host's. Servers of the first release tell none.
pub(crate) fn compare(server: Timestamp) {
    if let Some(difference) = difference(SystemTime::now().into(), server) {
        telemetry::metrics::count("nomad.client.clock_mismatch", 1);
        tracing::warn!(
            "the clock of this host is {difference} that of its server, so certificates and tokens may be refused: \
             check time synchronisation on both (timedatectl)"
        );
    }
}

fn difference(own: Timestamp, server: Timestamp) -> Option<String> {
    let offset = own.0.saturating_sub(server.0);
    let size = Nanos::from_secs(offset.saturating_abs() / 1_000_000_000);
    let side = if offset > 0 { "ahead of" } else { "behind" };
    (!server.is_never() && size > TOLERANCE).then(|| format!("{size} {side}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clocks_may_differ_by_a_minute() {
        let at = |seconds: i64| Timestamp(seconds * 1_000_000_000);
        assert_eq!(difference(at(1_060), at(1_000)), None);
        assert_eq!(difference(at(1_600), at(1_000)).as_deref(), Some("10m0s ahead of"));
        assert_eq!(difference(at(1_000), at(1_090)).as_deref(), Some("1m30s behind"));
        assert_eq!(difference(at(1_000), Timestamp::default()), None);
    }
}
