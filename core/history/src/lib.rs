//! The history of a cluster: who did what, and what the cluster did and why.
//!
//! ```text
//!  entry of the log ──▶ Observation ──▶ records ──▶ a Source (the server's disk) ──▶ Query ──▶ pages, chains of causes
//! ```
//!
//! Every server derives the same records from the same entries, so nothing of it is written to the log.
//!
//! Must never do: put a value of a variable, a token's secret, or a job's environment, arguments or templates into a record;
//! change the state.

#![forbid(unsafe_code)]
#![warn(missing_docs)]

mod causes;
mod derive;
mod fold;
mod query;
mod record;
mod redact;
mod source;
mod wording;

pub use causes::{ChainError, chain_of_causes};
pub use derive::Observation;
pub use fold::fold_repeats;
pub use query::{About, Page, Query, Viewer, parse_time};
pub use record::{Action, AllocRef, Position, Record, Severity, Subject, SubjectKind};
pub use source::{Scan, Source};
