//! The nouns of the system: cold documents and hot records. It also exports all of `primitives`.
//!
//! A *document* (`document!`) is declared once and yields its canonical form, its draft, its JSON and its
//! table of fields: jobs, volumes, quotas. A *record* is compact and internal: nodes, allocations,
//! evaluations. What the API shows of a record is a view made elsewhere, when somebody asks.
//!
//! Must never do: I/O, read a clock, draw random numbers, depend on a crate of ours but `primitives`.

#![forbid(unsafe_code)]
#![warn(clippy::wildcard_enum_match_arm)]
#![warn(missing_docs)]

mod alloc;
mod ask;
pub mod catalog;
mod cluster_id;
mod csi;
mod deployment;
pub mod diff;
pub mod document;
mod eval;
mod gap;
mod governance;
mod job;
mod job_key;
mod job_records;
pub mod link;
pub mod lookup;
mod mesh;
mod node;
mod node_set;
mod phase;
mod placement_columns;
mod plan;
mod push;
mod queue;
mod quota;
mod root_key;
mod roster;
mod service;
mod settings;
mod sharing;
mod signed;
mod usage;
mod variable;
mod volume;
mod word;

pub use alloc::*;

pub use ask::*;
pub use cluster_id::*;
pub use csi::*;
pub use deployment::*;
pub use eval::*;
pub use gap::Gap;
pub use governance::*;
pub use job::*;
pub use job_key::*;
pub use job_records::*;
pub use mesh::*;
pub use node::*;
pub use node_set::*;
pub use phase::Phase;
pub use plan::*;
pub use primitives::*;
pub use queue::*;
pub use quota::*;
pub use root_key::*;
pub use roster::*;
pub use service::*;
pub use settings::*;
pub use sharing::*;
pub use signed::*;
pub use usage::*;
pub use variable::*;
pub use volume::*;
pub use word::{ParseWordError, Word};

/// Version of Nomad whose job language and API this is: what clients that ask for a least version are told.
pub const COMPATIBLE_WITH: &str = "2.0.5";
