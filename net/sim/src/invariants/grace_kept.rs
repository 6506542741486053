//! A client that is back within its grace loses no task: no leader gives a node up before its time.
//!
//! That time follows from the pings that reached the leader and from the outages that really happened. Proposals are judged, not
//! commits, since a proposal may commit at any later time. [`wanted_go_on`](super::wanted_go_on) covers the rest of the way to the task.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use control::HeartbeatOptions;
use model::{NodeId, NodeStatus};
use state::Command;

/// A clock that jumps forward by less than this may shorten a grace unnoticed.
const TOLERANCE: Duration = Duration::from_secs(2);

/// The graces that one leader owes.
#[derive(Debug)]
pub(crate) struct GraceKept {
    options: HeartbeatOptions,
    elected_at: Duration,
    /// Those of the nodes that it has heard.
    graces: BTreeMap<NodeId, Range<Duration>>,
}

impl GraceKept {
    pub(crate) const fn new(options: HeartbeatOptions, elected_at: Duration) -> Self {
        Self { options, elected_at, graces: BTreeMap::new() }
    }

    pub(crate) fn pinged(&mut self, now: Duration, node: NodeId) {
        self.graces.insert(node, now..now + self.options.grace.to_duration());
    }

    /// A registration ends the long wait for a node's first sign, but extends no grace.
    pub(crate) fn registered(&mut self, now: Duration, node: NodeId, outages: &[Range<Duration>]) {
        let end = self.end_of_grace(node, outages).min(now + self.options.grace.to_duration());
        self.graces.insert(node, now..end);
    }

    /// Returns what is wrong with proposing `command` now.
    pub(crate) fn violation(
        &self,
        now: Duration,
        command: &Command,
        outages: &[Range<Duration>],
    ) -> Option<String> {
        let Command::SetNodeStatus {
            id,
            status: NodeStatus::Down | NodeStatus::Disconnected,
            awaited: false,
            ..
        } = command
        else {
            return None;
        };

        let end = self.end_of_grace(*id, outages);
        (now + TOLERANCE < end)
            .then(|| format!("node {} is given up at {now:?}, but its grace lasts until {end:?}", id.short()))
    }

    fn end_of_grace(&self, node: NodeId, outages: &[Range<Duration>]) -> Duration {
        let failover = self.options.failover.to_duration();
        let mut grace =
            self.graces.get(&node).cloned().unwrap_or(self.elected_at..self.elected_at + failover);
        for outage in outages {
            if grace.start < outage.end && outage.start + TOLERANCE < grace.end {
                grace.end = outage.end + failover;
            }
        }
        grace.end
    }
}
