//! The manual: pages that `nomadctl help TOPIC` shows.
//!
//! Limits: the pages are Markdown in `cli/docs`. A terminal gets them laid out and through a pager, everything else as
//! they are.

mod blocks;
mod command;
mod layout;
mod search;
mod section;
mod show;
mod table;
#[cfg(test)]
mod tests;
mod topics;

pub(crate) use command::{HelpArgs, next_words};
pub(crate) use topics::list;
