//! Spans of time that people give.

use std::time::Duration;

use primitives::Nanos;

/// Reads a span such as `1h30m`; none for anything else, and for a negative one.
pub fn span(text: &str) -> Option<Duration> {
    text.parse().ok().filter(|span| *span >= Nanos::ZERO).map(Nanos::to_duration)
}
