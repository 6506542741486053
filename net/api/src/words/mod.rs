//! Sentences for people: the same in a terminal and in a browser.
//!
//! Purpose: say why something is not placed, what would help, and what a plan would change, from what the API answers.
//! Limits: text from values; nothing here asks an agent or prints, and no markup.

mod bytes;
mod devices;
mod diff;
mod explain;
mod names;
mod reasons;
mod what_if;

pub use bytes::{ibytes, mebibytes};
pub use devices::{DEVICE_LOSS_NOTE, STRANDED_NOTE, device_loss, device_reason, device_use};
pub use diff::{Detail, job_diff};
pub use explain::{Id, ask, change_text, lack, nodes_checked, nodes_text, nowhere, runs_everywhere};
pub use names::short_id;
pub use reasons::{main_reason, near_reason, over_quota, why_lines};
pub use what_if::{TIE_NOTE, what_if_summary};
