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

pub mod document;
mod settings;
mod governance;
mod cluster_id;
mod deployment;
mod eval;
mod job_key;
mod job_records;
pub mod lookup;
mod node;
mod node_set;
mod root_key;
mod service;
mod signed;
mod variable;
mod word;
mod alloc;
mod ask;
mod csi;
pub mod diff;
mod job;
pub mod link;
mod placement_columns;
mod plan;
mod push;
mod quota;
mod sharing;
mod volume;

pub use settings::*;
pub use governance::*;
pub use cluster_id::*;
pub use deployment::*;
pub use eval::*;
pub use job_key::*;
pub use job_records::*;
pub use node::*;
pub use node_set::*;
pub use root_key::*;
pub use service::*;
pub use signed::*;
pub use variable::*;
pub use word::ParseWordError;
pub use alloc::*;
pub use ask::*;
pub use csi::*;
pub use job::*;
pub use plan::*;
pub use primitives::*;
pub use quota::*;
pub use sharing::*;
pub use volume::*;
