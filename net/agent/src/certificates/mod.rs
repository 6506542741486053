//! The certificates of a region on its servers: renewal for its members, and the rollover to another authority.
//!
//! The crate `trust` has the authority itself, and how an agent gets its first certificate.

pub(crate) mod distribute;
pub(crate) mod exchange;
pub(crate) mod rotate;
mod start;

pub(crate) use start::{keep_current, start_trust};
