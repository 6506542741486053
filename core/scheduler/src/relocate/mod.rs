//! Questions of a rebalance: where else an allocation could run, and what is in the way of one that waits.
//!
//! They are put to the placer, so that an answer holds for the evaluation that carries a move out. Limits: each takes a look at
//! every candidate node.

mod clearing;
mod preference;
mod relocation;

pub use clearing::{Clearing, Opening};
pub use preference::{Gain, SpreadCount, spread_counts};
pub use relocation::{Destination, relocate};
