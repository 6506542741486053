//! The request for a rebalance.

use crate::view::view;

view! {
    /// A rebalance to plan or to begin.
    RebalanceRequest {
        /// `pack`, `spread` or `fit`.
        goal: String,
        /// The job to make room for, with the goal `fit`.
        #[serde(rename = "JobID")]
        job_id: String,
        /// The most moves.
        max_moves: Option<usize>,
        /// Whether batch work may move, and so begin anew.
        batch: bool,
        /// Whether gangs may move, and so restart.
        gangs: bool,
    }
}
