//! The loop that owns every allocation: events in, machines asked, actions carried out.
//!
//! It never waits for anything but its next message. What takes time (directories, drivers) runs beside it, one thing
//! after another for each task, and comes back as a message.

mod act;
mod checks;
mod contact;
mod control;
mod dir_survey;
mod disks;
mod foreign;
mod garbage;
mod handover;
mod in_doubt;
mod move_error;
mod moved;
mod operate;
mod overdue;
mod push;
mod redact;
mod restore;
mod run;
mod runner;
mod watchdog;

pub use move_error::MoveError;
pub(crate) use restore::{recover, recover_checked};
pub(crate) use run::{Engine, INBOX};
