//! The manual: pages that `nomadctl help TOPIC` shows.
//!
//! Limits: the pages are Markdown in `cli/docs`. A terminal gets them laid out and through a pager, everything else as
//! they are.

mod layout;
mod show;
mod topics;

pub(crate) use show::show;
pub(crate) use topics::{TOPICS, list, topic, unknown};
