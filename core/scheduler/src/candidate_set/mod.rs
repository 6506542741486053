//! Data that evaluations share: the candidate nodes of a pool and its datacenters, and the results of filters on
//! them. It follows from the nodes alone and lives as long as no node changes.
//!
//! Limits: 16 sets of pool and datacenters, and 128 sets of filters each; the oldest gives way. The locks guard
//! lists of finished values: they change how long an evaluation takes, and never what it decides.

mod candidates;
mod footprints;
mod stamps;

pub(crate) use candidates::{CandidateSet, amounts, index};
pub(crate) use footprints::{ChunkFootprints, Footprint};
