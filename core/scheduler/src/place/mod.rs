//! Choosing nodes for the allocations of one evaluation, one after the other.

mod by_set;
mod change;
mod cohorts;
mod counted;
mod group_feasibility;
mod group_pass;
mod holders;
mod metrics;
mod near_miss;
mod picks;
mod placer;
mod preempt;
mod prefetch;
mod ranking;
mod recent_parts;
mod request;
mod roster;
mod row;
mod scan;
mod select;
mod supply;
mod tally;
mod ties;

pub(crate) use group_feasibility::GroupFeasibility;
pub(crate) use group_pass::GroupPass;
pub(crate) use placer::{Placed, Placer, Rejection, RuledOut};
pub(crate) use request::Request;
pub(crate) use select::Detail;
pub use select::NodeVerdict;
pub(crate) use tally::Verdict;
