//! Single measurements, for collectors that aggregate by themselves.

use super::Series;

/// One measurement.
#[derive(Clone, Debug, PartialEq)]
pub struct Sample {
    /// The series that it belongs to.
    pub series: Series,
    /// The meaning of its value.
    pub kind: SampleKind,
    /// The value.
    pub value: f64,
}

/// The meaning of a sample's value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SampleKind {
    /// The current level.
    Gauge,
    /// An increment.
    Counter,
    /// A duration in milliseconds.
    Timer,
}
