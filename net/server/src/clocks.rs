//! Clock check: the leader compares the clocks of the other servers with its own.
//!
//! Heartbeats and locks go by measured time, but certificates, tokens and the times in events go by clocks.
//! Limits: only the leader compares, whenever it asks the members for their feature level.

use std::time::SystemTime;

use model::{Nanos, Timestamp};

use crate::protocol::Introduction;

/// The difference that identity tokens allow for; far more than an answer takes.
const TOLERANCE: Nanos = Nanos::from_secs(60);

/// Warns if the time of a server, whose answer has just arrived, is not this host's.
pub(crate) fn compare(other: &Introduction) {
    if let Some(text) = mismatch(SystemTime::now().into(), other) {
        telemetry::metrics::count("nomad.server.clock_mismatch", 1);
        tracing::warn!("{text}");
    }
}

fn mismatch(own: Timestamp, other: &Introduction) -> Option<String> {
    let difference = clock_difference(own, other.now?)?;
    Some(format!(
        "the clock of this host is {difference} that of server {}, so certificates and tokens may be refused: check time \
         synchronisation on both (timedatectl)",
        other.name
    ))
}

/// Says how this host's time differs from another's, as in `10m0s ahead of`; none if that does no harm, or if the other
/// has told no time.
#[must_use]
pub fn clock_difference(own: Timestamp, other: Timestamp) -> Option<String> {
    let offset = own.0.saturating_sub(other.0);
    let size = Nanos::from_secs(offset.saturating_abs() / 1_000_000_000);
    let side = if offset > 0 { "ahead of" } else { "behind" };
    (!other.is_never() && size > TOLERANCE).then(|| format!("{size} {side}"))
}

#[cfg(test)]
mod tests {
    use raft::{Member, NodeInfo, ServerId};

    use super::*;

    fn at(seconds: i64) -> Timestamp {
        Timestamp(seconds * 1_000_000_000)
    }

    #[test]
    fn clocks_may_differ_by_a_minute() {
        assert_eq!(clock_difference(at(1_060), at(1_000)), None);
        assert_eq!(clock_difference(at(1_600), at(1_000)).as_deref(), Some("10m0s ahead of"));
        assert_eq!(clock_difference(at(1_000), at(1_090)).as_deref(), Some("1m30s behind"));
        assert_eq!(clock_difference(at(1_000), Timestamp::default()), None);
    }

    #[test]
    fn a_server_with_another_time_is_named_and_one_that_tells_none_is_not() {
        let info = NodeInfo { name: "s2".to_owned(), ..NodeInfo::default() };
        let old = Introduction::of_member(&Member { id: ServerId(2), info });
        assert_eq!(mismatch(at(1_000), &old), None);
        let new = Introduction { now: Some(at(1_600)), ..old };
        assert_eq!(mismatch(at(1_601), &new), None);
        let text = mismatch(at(1_000), &new).expect("a line");
        assert!(text.starts_with("the clock of this host is 10m0s behind that of server s2,"), "{text}");
    }
}
