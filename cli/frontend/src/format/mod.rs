//! Turning answers into text.
//!
//! Purpose: tables, key-value blocks, JSON, templates, times, sizes and the diff tree.
//! Limits: nothing here asks an agent.

mod colour;
pub mod document;
mod duration;
mod escape;
mod json;
mod json_lines;
mod key_value;
mod metrics;
mod output;
mod page;
mod table;
mod template;

pub use api::words::{Detail, ibytes, job_diff, mebibytes, short_id, why_lines};
pub use colour::colour_diff;
pub use duration::{Clock, go_duration};
pub(crate) use escape::escape_all_but_colours;
pub use json::{canonical_json, ordered_json};
pub use json_lines::JsonLines;
pub use key_value::KeyValue;
pub use metrics::metric_lines;
pub use output::OutputArgs;
pub use page::PageArgs;
pub use render::go_time;
pub use table::Table;
pub use template::{TemplateError, render_template, set_renderer};

/// The placeholder for an empty value.
pub const NONE: &str = "<none>";

/// The display format of ids and times.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Length {
    /// Eight characters, times relative to now.
    Short,
    /// Whole ids, absolute times.
    Full,
}

impl Length {
    /// Returns the length that `-verbose` asks for.
    #[must_use]
    pub fn verbose(verbose: bool) -> Length {
        if verbose { Length::Full } else { Length::Short }
    }

    /// Returns an id in this length.
    #[must_use]
    pub fn id(self, id: &str) -> &str {
        match self {
            Length::Short => short_id(id),
            Length::Full => id,
        }
    }

    /// Returns how sentences write ids in this length.
    #[must_use]
    pub fn ids(self) -> api::words::Id {
        match self {
            Length::Short => short_id,
            Length::Full => |id| id,
        }
    }

    /// Returns a time in nanoseconds in this length.
    #[must_use]
    pub fn time(self, clock: &Clock, nanos: i64) -> String {
        match self {
            Length::Short => clock.relative(nanos),
            Length::Full => clock.absolute(nanos),
        }
    }
}
