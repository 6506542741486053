//! Monotonic reads: a running server never shows an older state than before, also in stale reads.

use std::collections::BTreeMap;

/// The index that one reader saw on each boot of each server.
#[derive(Debug, Default)]
pub(crate) struct Session {
    seen: BTreeMap<(usize, u64), u64>,
}

impl Session {
    /// Boot `boot` of server `by` showed everything up to `index`; returns what is wrong with that.
    pub(crate) fn read(&mut self, by: usize, boot: u64, index: u64) -> Option<String> {
        let seen = self.seen.entry((by, boot)).or_default();
        let before = std::mem::replace(seen, index.max(*seen));
        (index < before).then(|| format!("server {by} showed {before} and later {index}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_restart_may_go_back() {
        let mut session = Session::default();
        assert_eq!(session.read(0, 1, 5), None);
        assert_eq!(session.read(1, 1, 3), None, "another server is behind");
        assert_eq!(session.read(0, 2, 1), None, "it began anew");
        assert!(session.read(0, 1, 4).is_some());
        assert_eq!(session.read(0, 1, 5), None);
    }
}
