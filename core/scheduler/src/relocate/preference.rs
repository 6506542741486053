//! The wishes of a group as costs that a move lowers or raises: the squared distance from its spreads, and its affinities.
//!
//! The score is of no use here. It ranks nodes for one placement, but two moves that each improve it can undo each other.

use std::collections::BTreeMap;

use model::{Alloc, AllocId, Job, Node, Spread, TaskGroup};
use state::State;

use crate::feasible::Target;
use crate::rank::{NodeAffinity, spread_blocks};

/// Differences below this come from rounding.
const EPSILON: f64 = 1e-9;

/// The improvement of a group by a move; negative for a loss.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub struct Gain {
    spread: f64,
    affinity: f64,
}

impl Gain {
    /// Whether neither its spreads nor its affinities are served worse.
    #[must_use]
    pub fn is_harmless(self) -> bool {
        self.spread > -EPSILON && self.affinity > -EPSILON
    }

    /// Returns the size of the gain, if there is one at no cost.
    #[must_use]
    pub fn improvement(self) -> Option<f64> {
        Some(self.spread + self.affinity).filter(|sum| *sum > EPSILON && self.is_harmless())
    }
}

/// The allocations of a group by the values of one spread's attribute.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SpreadCount {
    /// The attribute.
    pub attribute: String,
    /// The number of allocations with each value that has any.
    pub by_value: BTreeMap<String, u32>,
}

/// Counts the live allocations of a group for each of its spreads.
#[must_use]
pub fn spread_counts(state: &State, job: &Job, group: &TaskGroup) -> Vec<SpreadCount> {
    let of_block = |spread: &Spread| SpreadCount {
        attribute: spread.attribute.clone(),
        by_value: count(state, job, group, &Target::parse(&spread.attribute), AllocId::NONE),
    };
    spread_blocks(job, group).map(of_block).collect()
}

fn count(
    state: &State,
    job: &Job,
    group: &TaskGroup,
    target: &Target,
    without: AllocId,
) -> BTreeMap<String, u32> {
    let mut counts = BTreeMap::new();
    let allocs = state.allocs_of_job(&job.key());
    for alloc in
        allocs.filter(|alloc| !alloc.is_terminal() && alloc.id != without && *alloc.group == group.name)
    {
        if let Some(value) = state.node(alloc.node).and_then(|node| target.resolve(node)) {
            *counts.entry(value.into_owned()).or_default() += 1;
        }
    }
    counts
}

/// One spread, without the allocation that moves.
struct SpreadCost {
    target: Target,
    weight: f64,
    /// The allocations beyond its share that each value has.
    excess: BTreeMap<String, f64>,
    /// The same for any other value. Those that a spread's targets leave out share the rest, and count as one.
    otherwise: f64,
}

impl SpreadCost {
    fn new(state: &State, alloc: &Alloc, group: &TaskGroup, spread: &Spread) -> Self {
        let target = Target::parse(&spread.attribute);
        let counts = count(state, &alloc.job, group, &target, alloc.id);
        let mut excess: BTreeMap<String, f64> =
            counts.into_iter().map(|(value, count)| (value, count.into())).collect();

        let mut otherwise = 0.0;
        if !spread.targets.is_empty() {
            let size = f64::from(u32::try_from(group.count).unwrap_or(0));
            let total: f64 = excess.values().sum();
            let named = spread.targets.iter().map(|target| {
                let wanted = f64::from(target.percent) / 100.0 * size;
                (target.value.clone(), excess.get(&target.value).copied().unwrap_or(0.0) - wanted)
            });
            excess = named.collect();
            otherwise = total - size - excess.values().sum::<f64>();
        }
        Self { target, weight: f64::from(spread.weight) / 100.0, excess, otherwise }
    }

    /// The growth of the squared distance is linear in the excess. A node without the attribute is worse than any with it.
    fn on(&self, node: &Node) -> f64 {
        let excess = |value: &str| self.excess.get(value).copied().unwrap_or(self.otherwise);
        self.weight * self.target.resolve(node).map_or(f64::from(u32::MAX), |value| excess(&value))
    }
}

/// The wishes of the group of an allocation that may move.
pub(super) struct Preferences {
    spreads: Vec<SpreadCost>,
    affinity: Option<NodeAffinity>,
    at_home: Gain,
}

impl Preferences {
    pub(super) fn new(state: &State, alloc: &Alloc, group: &TaskGroup, home: &Node) -> Self {
        let spreads =
            spread_blocks(&alloc.job, group).map(|spread| SpreadCost::new(state, alloc, group, spread));
        let mut preferences = Self {
            spreads: spreads.collect(),
            affinity: NodeAffinity::of(&alloc.job, group),
            at_home: Gain::default(),
        };
        preferences.at_home = preferences.gain_on(home);
        preferences
    }

    /// Returns the gain of moving the allocation from its own node to this one.
    pub(super) fn gain_on(&self, node: &Node) -> Gain {
        let cost: f64 = self.spreads.iter().map(|spread| spread.on(node)).sum();
        let affinity = self.affinity.as_ref().map_or(0.0, |affinity| affinity.score(node));
        Gain { spread: -cost - self.at_home.spread, affinity: affinity - self.at_home.affinity }
    }
}
