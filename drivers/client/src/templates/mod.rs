//! Files that are rendered for a task: before it starts, and again while it runs and what they show changes.
//!
//! ```text
//!  start:  render ── something unknown ▶ find it out ▶ render … ── something missing ▶ wait for it ▶ render …
//!             └─ all there ▶ write ▶ the task starts
//!  runs:   wait for a change ▶ render ▶ other than last time? ▶ let it settle ▶ write ▶ restart, signal or script
//! ```
//! A file is written again only when the data that its template reads has changed, across restarts of the task and of the
//! agent too. Limits: [`MAX_ROUNDS`] times something new is found out for one rendering; files of 16 MiB.

mod answers;
mod change;
mod debounce;
mod first;
mod history;
mod missing;
mod pass;
mod plan;
mod watch;

pub(crate) use first::{are_rendered, forget_below, render_first};
pub(crate) use watch::watch;

/// The maximum number of rounds of fetching new data for one rendering.
const MAX_ROUNDS: usize = 256;
