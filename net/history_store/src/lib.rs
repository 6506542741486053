//! The history of a cluster on a server's disk, within an age and a size.
//!
//! ```text
//! history/0-410-0.log                 nothing is kept of the entries up to index 410
//!         410-2870-1798…000.log       the records of the entries 411 to 2870, the last of which has this time
//!                                     a hole: this server has not seen 2871 to 3000, and asks the others
//!         3000.open                   the segment that grows
//! ```
//!
//! There is no index. A query reads segments from the newest on and searches their bytes for the name or id that it wants,
//! which costs about what reading them does; in return a record costs the log nothing but an append, off its thread.
//!
//! Must never do: fail or hold up whoever applies the log. What cannot be written becomes a hole, what cannot be read is left out.

#![forbid(unsafe_code)]
#![warn(missing_docs)]

mod directory;
mod frame;
mod segment;
mod store;

pub use segment::Span;
pub use store::{Excerpt, HistoryStore, Retention};
