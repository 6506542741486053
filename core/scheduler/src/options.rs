//! Options of one run of the scheduler.

use model::Timestamp;

use crate::in_flight::InFlightPlans;

/// The inputs of a run besides the snapshot and the evaluation.
#[derive(Debug, Clone, Copy, Default)]
pub struct Options<'a> {
    /// The clock.
    pub now: Timestamp,
    /// Tells repeated tries on one snapshot apart.
    pub seed: u64,
    /// Whether the plan says what was wanted, by group.
    pub annotate: bool,
    /// Placements of other workers that are not committed yet.
    pub in_flight: Option<&'a InFlightPlans>,
}
