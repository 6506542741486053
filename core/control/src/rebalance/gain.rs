//! The gain and the price of a plan, as its rehearsal shows them.

use std::collections::{BTreeMap, BTreeSet};

use model::{EvalStatus, JobKey, JobKind, Name, NodeId};
use scheduler::{SpreadCount, spread_counts};
use state::State;
use state::tables::{RebalanceGoal, RebalanceStatus};

use super::plan::{RebalancePlan, occupied_nodes};

/// A group of a job.
pub type GroupKey<'a> = (&'a JobKey, &'a Name);

/// A spread whose counts change.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SpreadChange<'a> {
    /// The group.
    pub group: GroupKey<'a>,
    /// Its counts before the moves.
    pub before: SpreadCount,
    /// Its counts after them.
    pub after: SpreadCount,
}

/// A price of a plan that its author may not expect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Risk {
    /// A service is down while its only instance moves.
    Interrupted,
    /// All instances of a service end up on one node.
    Gathered,
}

impl RebalancePlan {
    /// Returns the nodes that are occupied before the moves, and those that are after them.
    #[must_use]
    pub fn occupied(&self) -> [BTreeSet<NodeId>; 2] {
        [&self.rehearsal.before, &self.rehearsal.after].map(|state| occupied_nodes(state))
    }

    /// Returns the allocations that the job of the goal `fit` lacks before and after the moves.
    #[must_use]
    pub fn queued(&self) -> Option<[u32; 2]> {
        let RebalanceGoal::Fit(key) = &self.goal else { return None };
        let queued = |state: &State| {
            let blocked = state.open_evals_of_job(key).filter(|eval| eval.status == EvalStatus::Blocked);
            blocked.map(|eval| eval.unplaced()).max().unwrap_or(0)
        };
        Some(
            [queued(&self.rehearsal.before), queued(&self.rehearsal.after)]
                .map(|count| u32::try_from(count).unwrap_or(u32::MAX)),
        )
    }

    /// Returns the spreads whose counts change.
    #[must_use]
    pub fn spread_changes(&self) -> Vec<SpreadChange<'_>> {
        let counts = |state: &State, (key, group): GroupKey<'_>| {
            state
                .job(key)
                .and_then(|job| Some(spread_counts(state, job, job.group(group)?)))
                .unwrap_or_default()
        };
        let changes = self.groups().into_iter().flat_map(|group| {
            let pairs =
                counts(&self.rehearsal.before, group).into_iter().zip(counts(&self.rehearsal.after, group));
            pairs.map(move |(before, after)| SpreadChange { group, before, after })
        });
        changes.filter(|change| change.before != change.after).collect()
    }

    /// Returns the services that the moves put at risk.
    #[must_use]
    pub fn risks(&self) -> BTreeMap<GroupKey<'_>, Risk> {
        let nodes = |state: &State, (key, group): GroupKey<'_>| -> Vec<NodeId> {
            let live = state.allocs_of_job(key).filter(|alloc| !alloc.is_terminal() && alloc.group == *group);
            live.filter(|alloc| alloc.job.kind() == JobKind::Service).map(|alloc| alloc.node).collect()
        };
        let is_gathered = |nodes: &[NodeId]| nodes.iter().all(|node| *node == nodes[0]);
        let risk = |group| {
            let (before, after) = (nodes(&self.rehearsal.before, group), nodes(&self.rehearsal.after, group));
            if before.len() == 1 {
                Some((group, Risk::Interrupted))
            } else {
                (is_gathered(&after) && !is_gathered(&before)).then_some((group, Risk::Gathered))
            }
        };
        self.groups().into_iter().filter_map(risk).collect()
    }

    /// Returns the reason for which the rehearsal stopped before the last move, if it did.
    #[must_use]
    pub fn obstacle(&self) -> Option<&str> {
        let rehearsed = self.rehearsal.after.rebalance().filter(|_| !self.moves.is_empty())?;
        (rehearsed.status != RebalanceStatus::Successful).then_some(&*rehearsed.description)
    }

    fn groups(&self) -> BTreeSet<GroupKey<'_>> {
        self.moves.iter().map(|planned| (&planned.job, &planned.group)).collect()
    }
}
