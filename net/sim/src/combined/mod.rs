//! A world in which features meet: the deciding code of one leader and of its clients, without consensus.
//!
//! ```text
//!  operator ──▶ servers ◀──▶ hosts ──▶ storage         each seed: a subset of the features, a few jobs that mix them,
//!     faults ─────┴────────────┘          │            ten minutes of events, then time to heal
//!                 judge ◀─────────────────┘
//! ```
//!
//! The judge's invariants are written from the manual. They look at processes and data, and never ask the code under test who owns a
//! disk or what is available. Limits: time passes in whole seconds, and each job has one group.

mod agent;
mod clock;
mod coverage;
mod faults;
mod handover;
mod host;
mod job_file;
mod judge;
mod operator;
mod processes;
mod servers;
mod setup;
mod storage;
mod trace;
mod world;

pub(crate) use clock::Clock;
pub use clock::Clocks;
pub use coverage::{Coverage, Event, Feature};
pub use world::{Outcome, run};
