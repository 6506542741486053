//! Wait reasons: the one cause for which a group was not placed, as commands, API, history and pages show it.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{NearMiss, Obstacle, PassMetrics};

/// The kind of limit that [`PassMetrics::quota_exhausted`] is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum LimitKind {
    /// The quota of the job's namespace.
    #[default]
    Quota,
    /// That quota, which would be too small even if nothing else ran.
    WholeQuota,
    /// The part of that quota which is neither held for a job ahead nor kept for a service.
    HeldQuota,
    /// The `max_concurrent` of the job's parent.
    Concurrency,
}

impl LimitKind {
    #[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
    pub(super) fn is_default(&self) -> bool {
        *self == Self::default()
    }
}

/// The main reason why a job waits.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum WaitReason<'a> {
    /// Its gang, or other jobs of the queue.
    Obstacle(Obstacle),
    /// A limit, with the figures by which it would be exceeded.
    Limit(LimitKind, &'a str),
    /// Nodes that suit it are full.
    Capacity(&'a NearMiss),
    /// No node suits it.
    Constraint(&'a NearMiss),
    /// There is no node to ask.
    NoNodes,
    /// It found room, but other plans kept taking that first.
    Conflict,
    /// A job or group that it depends on.
    Dependency,
    /// The reschedule delay of its failed gang, which holds its room meanwhile.
    Reschedule,
}

impl WaitReason<'_> {
    /// Returns its word in the API.
    #[must_use]
    pub const fn kind(self) -> &'static str {
        match self {
            Self::Obstacle(Obstacle::Gang { .. } | Obstacle::RestOfGang) => "gang",
            Self::Obstacle(Obstacle::Hold) | Self::Limit(LimitKind::HeldQuota, _) => "hold",
            Self::Obstacle(Obstacle::Queue) => "queue",
            Self::Limit(LimitKind::Quota | LimitKind::WholeQuota, _) => "quota",
            Self::Limit(LimitKind::Concurrency, _) => "concurrency",
            Self::Capacity(_) => "capacity",
            Self::Constraint(_) => "constraint",
            Self::NoNodes => "no-nodes",
            Self::Conflict => "conflict",
            Self::Dependency => "dependency",
            Self::Reschedule => "reschedule",
        }
    }
}

impl fmt::Display for WaitReason<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Obstacle(obstacle) => obstacle.fmt(f),
            Self::Limit(LimitKind::Quota, figures) => write!(f, "its quota is used up ({figures})"),
            Self::Limit(LimitKind::WholeQuota, figures) => {
                write!(f, "it needs more than its whole quota ({figures})")
            }
            Self::Limit(LimitKind::HeldQuota, _) => f.write_str(
                "the rest of its quota is held for a job ahead in the queue, or for a service that had it",
            ),
            Self::Limit(LimitKind::Concurrency, figures) => {
                write!(f, "as many dispatches run as their job allows ({figures})")
            }
            Self::Capacity(miss) => write!(f, "no node has room ({})", miss.reason.trim()),
            Self::Constraint(miss) => write!(f, "no node is suitable ({})", miss.reason.trim()),
            Self::NoNodes => f.write_str("no node is ready in its node pool and datacenters"),
            Self::Conflict => f.write_str("its plans collided with those of other jobs"),
            Self::Dependency => f.write_str("a dependency is not met"),
            Self::Reschedule => {
                f.write_str("its gang has failed, and starts again after its reschedule delay")
            }
        }
    }
}

impl PassMetrics {
    /// Returns the main reason why its placement failed.
    #[must_use]
    pub fn wait_reason(&self) -> WaitReason<'_> {
        // Nodes that pass every filter, or fail only one, say most about what would help.
        let miss = self.near_misses.iter().max_by_key(|miss| (miss.exhausted, miss.only > 0, miss.nodes));
        match (self.obstacle, self.quota_exhausted.first(), miss) {
            (Some(obstacle), ..) => WaitReason::Obstacle(obstacle),
            (None, Some(figures), _) => WaitReason::Limit(self.limit, figures),
            (None, None, Some(miss)) if miss.exhausted => WaitReason::Capacity(miss),
            (None, None, Some(miss)) => WaitReason::Constraint(miss),
            (None, None, None) => WaitReason::NoNodes,
        }
    }
}
