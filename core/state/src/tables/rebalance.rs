//! The last rebalance: moves of allocations between nodes, planned at once and carried out a few at a time.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use model::{AllocId, JobKey, Name, NodeId, Timestamp};
use serde::{Deserialize, Serialize};

use crate::State;

/// The purpose of a rebalance.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum RebalanceGoal {
    /// Frees whole nodes.
    Pack,
    /// Repairs spreads and affinities.
    Spread,
    /// Makes room for a job that waits.
    Fit(JobKey),
}

impl RebalanceGoal {
    /// Returns the job that room is made for, if that is the goal.
    #[must_use]
    pub const fn job(&self) -> Option<&JobKey> {
        match self {
            Self::Fit(job) => Some(job),
            Self::Pack | Self::Spread => None,
        }
    }

    /// The word in the API.
    #[must_use]
    pub const fn as_str(&self) -> &'static str {
        match self {
            Self::Pack => "pack",
            Self::Spread => "spread",
            Self::Fit(_) => "fit",
        }
    }
}

/// The replacement of one allocation on a chosen node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlannedMove {
    /// The allocation.
    pub alloc: AllocId,
    /// Its job.
    pub job: JobKey,
    /// Its group.
    pub group: Name,
    /// The number in its name.
    pub index: u32,
    /// Its node.
    pub from: NodeId,
    /// The node of its replacement. It is the same for a member of a gang that only restarts with the others.
    pub to: NodeId,
}

/// The progress of one move.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum MovePhase {
    /// It has not begun.
    Pending,
    /// The allocation was told to leave.
    Moving,
    /// The replacement is healthy at its destination.
    Done,
    /// The allocation has ended, or was taken by another operation.
    Skipped,
    /// The rebalance has stopped at it.
    Failed,
}

impl MovePhase {
    /// The word in the API.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Pending => "pending",
            Self::Moving => "moving",
            Self::Done => "done",
            Self::Skipped => "skipped",
            Self::Failed => "failed",
        }
    }
}

/// The status of a [`Rebalance`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum RebalanceStatus {
    /// It goes on.
    Running,
    /// Every move is done or skipped.
    Successful,
    /// A move has failed; those that had not begun were left alone.
    Failed,
    /// Somebody has ended it.
    Cancelled,
}

impl fmt::Display for RebalanceStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Running => "running",
            Self::Successful => "successful",
            Self::Failed => "failed",
            Self::Cancelled => "cancelled",
        })
    }
}

/// A rebalance with its progress.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rebalance {
    /// Its purpose.
    pub goal: RebalanceGoal,
    /// Its status.
    pub status: RebalanceStatus,
    /// The reason why it waits or has failed. It names allocations by ID only.
    pub description: Name,
    /// The moves. Each may count on the room that earlier ones free.
    pub moves: Arc<[PlannedMove]>,
    /// The phase of each.
    pub phases: Vec<MovePhase>,
    /// The allocations that are moving, each with the position of its move and the index at which that began.
    pub moving: BTreeMap<AllocId, (usize, u64)>,
    /// The time of its start.
    pub create_time: Timestamp,
    /// Index of its start.
    pub create_index: u64,
    /// Index of its last change.
    pub modify_index: u64,
}

impl Rebalance {
    /// The most moves of one rebalance.
    pub const MAX_MOVES: usize = 5_000;

    /// Counts the moves that are in a phase.
    #[must_use]
    pub fn count(&self, phase: MovePhase) -> usize {
        self.phases.iter().filter(|known| **known == phase).count()
    }
}

impl State {
    /// The last rebalance.
    #[must_use]
    pub fn rebalance(&self) -> Option<&Rebalance> {
        self.rebalance.as_deref()
    }

    /// The rebalance that is in progress.
    #[must_use]
    pub fn running_rebalance(&self) -> Option<&Rebalance> {
        self.rebalance().filter(|rebalance| rebalance.status == RebalanceStatus::Running)
    }

    /// Returns the node to which a rebalance is moving an allocation, also if it was cancelled meanwhile.
    #[must_use]
    pub fn rebalance_destination(&self, alloc: AllocId) -> Option<NodeId> {
        let rebalance = self.rebalance()?;
        let (position, _) = rebalance.moving.get(&alloc)?;
        Some(rebalance.moves.get(*position)?.to)
    }
}
