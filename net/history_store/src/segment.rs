//! Segments and their names, which are all that has to be read of them at a start.

use model::Timestamp;
use serde::{Deserialize, Serialize};

/// The entries of the log with an index above `after`, up to `through`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Span {
    /// The last index before it.
    pub after: u64,
    /// Its last index.
    pub through: u64,
}

impl Span {
    pub(crate) const fn is_empty(self) -> bool {
        self.through <= self.after
    }

    pub(crate) const fn contains(self, index: u64) -> bool {
        self.after < index && index <= self.through
    }

    pub(crate) fn overlap(self, other: Self) -> Option<Self> {
        Some(Self { after: self.after.max(other.after), through: self.through.min(other.through) })
            .filter(|span| !span.is_empty())
    }
}

/// A file with all records of a span.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Segment {
    pub(crate) span: Span,
    /// The time of its last record; never if it has none.
    pub(crate) last_time: Timestamp,
    pub(crate) bytes: u64,
}

impl Segment {
    pub(crate) const fn empty(span: Span) -> Self {
        Self { span, last_time: Timestamp::NEVER, bytes: 0 }
    }

    pub(crate) fn sealed_name(&self) -> String {
        format!("{}-{}-{}.log", self.span.after, self.span.through, self.last_time.0)
    }

    pub(crate) fn open_name(&self) -> String {
        format!("{}.open", self.span.after)
    }

    pub(crate) fn from_sealed_name(name: &str, bytes: u64) -> Option<Self> {
        let mut numbers = name.strip_suffix(".log")?.splitn(3, '-');
        let span = Span { after: numbers.next()?.parse().ok()?, through: numbers.next()?.parse().ok()? };
        Some(Self { span, last_time: Timestamp(numbers.next()?.parse().ok()?), bytes })
    }
}
