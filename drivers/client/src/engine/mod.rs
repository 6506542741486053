//! The loop that owns every allocation: events in, machines asked, actions carried out.
//!
//! It never waits for anything but its next message. What takes time (directories, drivers) runs beside it, one thing
//! after another for each task, and comes back as a message.

mod act;
mod checks;
mod contact;
mod control;
mod disks;
mod foreign;
mod garbage;
mod handover;
mod in_doubt;
mod moved;
mod operate;
mod overdue;
mod push;
mod redact;
mod restore;
mod run;
mod runner;
mod stale_copies;
mod watchdog;

pub use moved::MoveError;
pub(crate) use moved::follow_moves;
pub(crate) use restore::recover;
pub(crate) use run::{Engine, INBOX};
pub(crate) use stale_copies::check_state_dir;
