//! Commands in tasks, at a person's terminal.
//!
//! Purpose: keys, sizes and output between this process and a command that runs elsewhere.
//! Limits: nothing is queued but what one frame holds; the terminal is as it was when the session ends.

mod escape;
mod flags;
mod run;

pub use flags::SessionArgs;
pub use run::run_session;
