//! The queue of jobs that wait for room: one order, by priority, then fair share, then age.
//!
//! ```text
//!            an opening may serve it, or it may become the head
//!  waiting ────────────────────────────────────────────────────▶ awake (with the broker) ── placed ──▶ gone
//!     ▲                                                            │
//!     └──────────── tried in vain; the head comes back with a hold ┘
//! ```
//!
//! Two rules keep the order, and neither has a timer:
//!
//! - A plan may not take room that a job ahead of it could use and has not yet been tried on ([`Queue::judge`]).
//! - What the head of the queue cannot use yet is held for it. The hold is part of its evaluation, so it is in the state,
//!   where scheduler and plan applier read it.
//!
//! Jobs that ask for the same stand in one line, and are tried only as long as the first succeeds. A line is not even tried
//! unless the node columns say that its smallest allocation fits somewhere.

mod demand;
mod holders;
mod lines;
mod listing;
mod machine;
mod openings;
mod precedence;
mod shares;

pub use listing::{Awaited, Dependent, NamespaceShare, Waiting, dependents, held_room, queues, shares};
pub use machine::{Blocked, Queue, Workers};
pub use openings::Opened;
pub use precedence::Judgement;
pub use shares::wanted;
