//! The web interface: each page is a function of a snapshot and of what its reader may see.
//!
//! Purpose: the HTML of every page below `/ui/`, and the shell, script and style that show it in a browser.
//!
//! ```text
//! browser: GET /ui/jobs/web@default        the shell, the same for everybody and every page
//!          GET /v1/ui/job/web              the page, with the reader's token: text of this crate
//!          PUT /v1/…                       every change, as any other client does it
//! ```
//!
//! Limits: knows no request, waits for nothing, changes nothing. Foreign text (names, messages, files) is escaped by
//! the templates; nothing here marks text as markup. Every list has a bound ([`ROWS`]).
#![forbid(unsafe_code)]

mod condition;
mod files;
mod frame;
mod job_index;
mod look;
mod pages;
mod policy;
mod question;
mod reader;
mod shell;
mod terminal;
mod why;

pub use api::view::{ExplainView, PlanResponse, WhatIfView};
pub use files::{BUILD, FILES, File, FileLookup, file, fingerprint};
pub use frame::Page;
pub use job_index::JobIndex;
pub use pages::*;
pub use policy::policy;
pub use question::Question;
pub use reader::{Account, Expression, Reader, Record, Right};
pub use shell::shell;
pub use terminal::Screen;
pub use why::{brief_reason, near_miss, reason_for_waiting};

/// Rows of a list on one page, unless the reader asks for more.
pub const ROWS: usize = 50;
