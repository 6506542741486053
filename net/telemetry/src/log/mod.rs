//! The agent's log: one line an event, to standard error, a file, the system's log and to whoever follows it.
//!
//! Lines read as Nomad's do: `2026-11-22T15:57:31.732Z [WARN]  client.engine: message: key=value`, or as JSON.
//! What nobody wants is not even put together: which events are made follows from the level of the agent and from those
//! of its followers.
//!
//! Details (debug, trace) apart, no text comes more than once a minute.
//!
//! Limits: a follower that is more than [`BACKLOG`] lines behind misses some and is told how many; files and the
//! system's log that cannot be written lose lines, and the agent goes on.

mod file;
mod follow;
mod level;
mod line;
mod repeats;
mod settings;
mod start;
mod subscriber;
mod syslog;

pub use file::{FileSettings, LogFile};
pub use follow::{BACKLOG, Follower, follow};
pub use level::Level;
pub use line::Line;
pub use settings::Settings;
pub use start::{StartError, set_level, start};
pub use syslog::Facility;
