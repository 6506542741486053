//! The judge: knows what was acknowledged and what every server applied, and finds contradictions.
//!
//! - One history: at each index all servers applied the same commands in the same order (a hash chain per index), and
//!   their states have the same hash.
//! - Nothing acknowledged is lost: the command that was acknowledged at an index is the one in the history.
//! - What was sent once is done once.
//! - Event streams leave nothing out.
//! - No stale read: behind a barrier, everything that anybody was told before it began is applied.
//!
//! Limits: the first twenty violations are kept; the rest follow from them anyway.

use std::collections::BTreeMap;

use crate::invariants::equal_states::EqualStates;
use crate::invariants::once::Once;
use crate::invariants::real_time::{Begun, RealTime};
use crate::invariants::streams_whole::StreamsWhole;

const KEPT: usize = 20;

#[derive(Clone, Copy, Debug)]
struct Applied {
    chain: u64,
    command: u64,
    by: usize,
}

/// The ground truth against which the servers are checked.
#[derive(Debug, Default)]
pub(crate) struct Oracle {
    history: BTreeMap<u64, Applied>,
    states: EqualStates,
    effects: EqualStates,
    streams: StreamsWhole,
    once: Once,
    time: RealTime,
    acknowledged: BTreeMap<u64, u64>,
    violations: Vec<String>,
    dropped: u64,
}

impl Oracle {
    /// Server `by` applied `command` at `index`, which makes its history hash to `chain`.
    pub(crate) fn applied(&mut self, by: usize, index: u64, command: u64, chain: u64) {
        let first = *self.history.entry(index).or_insert(Applied { chain, command, by });
        if first.chain != chain {
            self.violation(format!(
                "at index {index} server {by} has another history than server {}",
                first.by
            ));
        }
        if let Some(text) = self.once.applied(index, command) {
            self.violation(text);
        }
        self.check_acknowledged(index);
    }

    /// Somebody sends a `command`, which no other equals.
    pub(crate) fn sent(&mut self, command: u64) {
        self.once.sent(command);
    }

    /// Records `digest`, the hash of the effect of the command at `index` on server `by`; event streams show the effect if it
    /// `changed` anything.
    pub(crate) fn effect(&mut self, by: usize, index: u64, digest: u64, changed: bool) {
        if changed {
            self.streams.changed(index, digest);
        }
        if let Some(text) = self.effects.violation(by, index, digest) {
            self.violation(text);
        }
    }

    /// Records that a reader of an event stream, which knew everything up to `after`, next received the effect of `index`.
    pub(crate) fn streamed(&mut self, after: u64, index: u64, digest: u64) {
        if let Some(text) = self.streams.violation(after, index, digest) {
            self.violation(text);
        }
    }

    /// The state of server `by` after `index` hashes to `digest`.
    pub(crate) fn state(&mut self, by: usize, index: u64, digest: u64) {
        if let Some(text) = self.states.violation(by, index, digest) {
            self.violation(text);
        }
    }

    /// A client begins to read or to write.
    pub(crate) const fn begin(&self) -> Begun {
        self.time.begin()
    }

    /// A read behind a barrier on server `by` saw everything up to `index`.
    pub(crate) fn read(&mut self, by: usize, begun: Begun, index: u64) {
        if let Some(text) = self.time.read(by, begun, index) {
            self.violation(text);
        }
    }

    /// A client was told that the `command` that it sent when it had `begun` is committed at `index`.
    pub(crate) fn acknowledge(&mut self, begun: Begun, index: u64, command: u64) {
        if let Some(text) = self.time.written(begun, index) {
            self.violation(text);
        }
        if self.acknowledged.insert(index, command).is_some_and(|other| other != command) {
            self.violation(format!("two commands were acknowledged at index {index}"));
        }
        self.check_acknowledged(index);
    }

    /// Returns the highest index that any server applied.
    pub(crate) fn last_applied(&self) -> u64 {
        self.history.last_key_value().map_or(0, |(index, _)| *index)
    }

    pub(crate) fn acknowledgements(&self) -> u64 {
        self.acknowledged.len() as u64
    }

    pub(crate) fn violation(&mut self, text: String) {
        if self.violations.len() < KEPT {
            self.violations.push(text);
        } else {
            self.dropped += 1;
        }
    }

    pub(crate) fn failed(&self) -> bool {
        !self.violations.is_empty()
    }

    /// Ends the trial and returns what went wrong.
    pub(crate) fn verdict(&mut self) -> Vec<String> {
        let lost: Vec<u64> =
            self.acknowledged.keys().filter(|index| !self.history.contains_key(index)).copied().collect();
        if let Some(first) = lost.first() {
            self.violation(format!(
                "{} acknowledged writes were lost, the first at index {first}",
                lost.len()
            ));
        }
        let mut violations = std::mem::take(&mut self.violations);
        if self.dropped > 0 {
            violations.push(format!("and {} more", self.dropped));
        }
        violations
    }

    fn check_acknowledged(&mut self, index: u64) {
        let (Some(told), Some(applied)) = (self.acknowledged.get(&index), self.history.get(&index)) else {
            return;
        };
        if *told != applied.command {
            self.violation(format!("the write acknowledged at index {index} was replaced by another"));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_histories_pass() {
        let mut oracle = Oracle::default();
        for by in 0..3 {
            oracle.applied(by, 1, 7, 100);
            oracle.state(by, 1, 5);
        }
        oracle.acknowledge(oracle.begin(), 1, 7);
        assert_eq!(oracle.verdict(), Vec::<String>::new());
    }

    #[test]
    fn each_rule_finds_its_violation() {
        let mut oracle = Oracle::default();
        oracle.applied(0, 1, 7, 100);
        oracle.applied(1, 1, 8, 101);
        oracle.state(0, 1, 5);
        oracle.state(1, 1, 6);
        let begun = oracle.begin();
        oracle.acknowledge(begun, 1, 9);
        oracle.acknowledge(begun, 2, 10);
        let verdict = oracle.verdict().join("\n");
        for part in
            ["another history", "another state", "was replaced", "writes were lost, the first at index 2"]
        {
            assert!(verdict.contains(part), "{part} is missing in {verdict}");
        }
    }
}
