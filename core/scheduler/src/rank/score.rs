//! The score of a node: the mean of those of its terms that count.
//!
//! [`Scorer::each_term`] lists the terms, and [`mean`] divides their sum by their number. Two terms join later: that of spreads,
//! here, and the cost of a preemption, in `place/preempt.rs`. Only the quick path (`rank/scan.rs`) repeats the mean, of the fit
//! and the given value of the affinity, in single precision; it never chooses, and leaves out only nodes that are clearly worse
//! than the best.

use model::{GroupAsk, ScorePart};
use smallvec::SmallVec;

use super::{Algorithm, DeviceAffinity, DeviceLoss};
use crate::usage::Amounts;

/// The term of a node on which the previous attempt failed.
const RESCHEDULE_PENALTY: f64 = -1.0;

/// What a score depends on, of the task group.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Scorer<'a> {
    pub(crate) algorithm: Algorithm,
    pub(crate) ask: &'a GroupAsk,
    /// The group's `count`.
    pub(crate) count: u32,
    /// Whether allocations of the group keep apart.
    pub(crate) anti_affinity: bool,
}

/// What a score depends on, of the node.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct ScoreInputs {
    /// The node's capacity.
    pub(crate) has: Amounts,
    /// What would be in use after the placement.
    pub(crate) used: Amounts,
    /// The allocations of the group that are on the node already.
    pub(crate) there: u32,
    /// The result of `NodeAffinity::scores`; none if nothing has an affinity.
    pub(crate) affinity: Option<f64>,
    pub(crate) devices: DeviceTerms,
}

/// What the devices that the allocation would get add to a score: their affinity, and the fill of their groups.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub(crate) struct DeviceTerms {
    pub(crate) affinity: Option<f64>,
    pub(crate) fill: Option<f64>,
    /// Set only for `pack`, and only where devices are at stake.
    pub(crate) loss: Option<DeviceLoss>,
}

impl DeviceTerms {
    pub(crate) fn new(picked: DeviceAffinity, loss: Option<DeviceLoss>) -> Self {
        Self { affinity: picked.score(), fill: picked.fill(), loss }
    }
}

impl Scorer<'_> {
    /// Visits the terms in the order in which they are added, each with whether it counts or is only shown. That of
    /// spreads changes with every placement and comes later: see [`mean_with_spread`].
    fn each_term(self, node: ScoreInputs, failed_here: bool, mut visit: impl FnMut(ScorePart, f64, bool)) {
        let fit = self.algorithm.score(node.has, node.used, self.ask, node.devices);
        visit(self.algorithm.part(), fit, true);
        if let Some(score) = node.devices.affinity {
            visit(ScorePart::Devices, score, true);
        }
        let apart = anti_affinity(node.there, self.count).filter(|_| self.anti_affinity);
        visit(ScorePart::JobAntiAffinity, apart.unwrap_or(0.0), apart.is_some());
        visit(ScorePart::ReschedulePenalty, if failed_here { RESCHEDULE_PENALTY } else { 0.0 }, failed_here);
        visit(ScorePart::NodeAffinity, node.affinity.unwrap_or(0.0), node.affinity.is_some());
    }

    /// The sum and the number of the terms that count, without that of spreads. Nodes are ranked by them.
    pub(crate) fn sum(self, node: ScoreInputs, failed_here: bool) -> (f64, u8) {
        let (mut sum, mut count) = (0.0, 0);
        self.each_term(node, failed_here, |_, value, counts| {
            if counts {
                sum += value;
                count += 1;
            }
        });
        (sum, count)
    }

    /// The terms by name, as users see them. `spread` is the term of spreads.
    pub(crate) fn terms(self, node: ScoreInputs, failed_here: bool, spread: f64) -> Terms {
        let mut terms = Terms::default();
        self.each_term(node, failed_here, |part, value, counts| {
            if counts { terms.push(part, value) } else { terms.parts.push((part, value)) }
        });
        if spread != 0.0 {
            terms.push(ScorePart::Spread, spread);
        }
        terms
    }
}

/// The term for a node with `there` allocations of the group, of `count` wanted: the more, the lower.
fn anti_affinity(there: u32, count: u32) -> Option<f64> {
    (there > 0).then(|| -f64::from(there + 1) / f64::from(count.max(1)))
}

/// The score of `count` terms that add up to `sum`. There is always one, the fit.
#[inline]
pub(crate) fn mean(sum: f64, count: u8) -> f64 {
    // Most nodes have one term, and a division takes longer than all the rest.
    if count <= 1 { sum } else { sum / f64::from(count) }
}

/// The score with the term of spreads, which counts unless it is 0.
#[inline]
pub(crate) fn mean_with_spread(sum: f64, count: u8, spread: f64) -> f64 {
    if spread == 0.0 { mean(sum, count) } else { mean(sum + spread, count + 1) }
}

/// The named terms of one node. Only those that count enter the mean; the others are shown.
#[derive(Debug, Clone, PartialEq, Default)]
pub(crate) struct Terms {
    sum: f64,
    count: u8,
    pub(crate) parts: SmallVec<(ScorePart, f64), 6>,
}

impl Terms {
    /// Adds a term that counts.
    pub(crate) fn push(&mut self, part: ScorePart, value: f64) {
        self.sum += value;
        self.count += 1;
        self.parts.push((part, value));
    }

    pub(crate) fn mean(&self) -> f64 {
        mean(self.sum, self.count)
    }
}
