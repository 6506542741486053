//! The nouns of the system: cold documents and hot records. It also exports `document`, and all of `primitives`, `settings` and `records`.
//!
//! A *document* (`document!`) is declared once and yields its canonical form, its draft, its JSON and its
//! table of fields: jobs, volumes, quotas. A *record* is compact and internal: nodes, allocations,
//! evaluations. What the API shows of a record is a view made elsewhere, when somebody asks.
//!
//! Must never do: I/O, read a clock, draw random numbers, depend on a crate of ours but those and `lean_serde`.

#![forbid(unsafe_code)]
#![warn(clippy::wildcard_enum_match_arm)]
#![warn(missing_docs)]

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

pub use alloc::*;

pub use ::document;
use ::document::document;
pub use ask::*;
pub use csi::*;
pub use job::*;
pub use plan::*;
pub use primitives::*;
pub use quota::*;
pub use records::*;
pub use settings::*;
pub use sharing::*;
pub use volume::*;
