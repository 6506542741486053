//! Rebalancing: moving allocations that run, to free nodes, repair spreads, or make room for a job that waits.
//!
//! ```text
//!  search on a copy of the state ──▶ rehearsal, as for `whatif` ──▶ the moves are stored ──▶ the leader carries them out, as a drain would
//! ```
//!
//! Limits: the searches are greedy, and move each allocation once. A plan has at most `Rebalance::MAX_MOVES` moves.

mod draft;
mod fit;
mod gain;
mod movable;
mod mover;
mod pack;
mod plan;
mod spread;

pub use gain::{GroupKey, Risk, SpreadChange};
pub use movable::{Movable, Pin};
pub(crate) use mover::Mover;
pub use plan::{RebalanceError, RebalancePlan, RebalanceRequest, occupied_nodes, plan_rebalance, search};
