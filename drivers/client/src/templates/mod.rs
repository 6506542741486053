//! Files that are rendered for a task: before it starts, and again while it runs and what they show changes.
//!
//! ```text
//!  start:  render ── something unknown ▶ find it out ▶ render … ── something missing ▶ wait for it ▶ render …
//!             └─ all there ▶ write ▶ the task starts
//!  runs:   wait for a change ▶ render ▶ other than the file? ▶ let it settle ▶ write ▶ restart, signal or script
//! ```
//! What was rendered is compared with the file itself, so that an agent that was restarted goes on where the last one
//! was. Limits: [`MAX_ROUNDS`] times something new is found out for one rendering; files of [`MAX_FILE`] bytes.

mod answers;
mod change;
mod env_file;
mod file;
mod first;
mod missing;
mod plan;
mod watch;

pub(crate) use answers::ask;
pub(crate) use change::{Change, send_signal};
pub(crate) use env_file::env_of_templates;
pub(crate) use file::{Rights, write as write_file};
pub(crate) use first::render_first;
pub(crate) use plan::TemplateError;
pub(crate) use watch::watch;

/// How often something new is found out for one rendering.
const MAX_ROUNDS: usize = 256;
/// Longest file that a template reads, or is.
const MAX_FILE: u64 = 16 << 20;
