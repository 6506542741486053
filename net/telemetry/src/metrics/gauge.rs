//! Figures that are read when somebody asks.

use super::Series;

/// A figure of this moment.
#[derive(Clone, Debug, PartialEq)]
pub struct Gauge {
    /// The series that it belongs to.
    pub series: Series,
    /// The figure.
    pub value: f64,
}

/// Gauges that share labels.
#[derive(Clone, Debug, Default)]
pub struct Gauges {
    labels: Vec<(&'static str, String)>,
    found: Vec<Gauge>,
}

impl Gauges {
    /// Gauges that all have these labels.
    #[must_use]
    pub fn with_labels(labels: Vec<(&'static str, String)>) -> Self {
        Self { labels, found: Vec::new() }
    }

    /// Adds a figure.
    pub fn add(&mut self, name: &'static str, value: f64) {
        self.add_of(name, &[], value);
    }

    /// Adds a figure with labels of its own.
    pub fn add_of(&mut self, name: &'static str, labels: &[(&'static str, &str)], value: f64) {
        let mut series = Series::new(name);
        series.labels.extend(labels.iter().map(|(label, text)| (*label, (*text).to_owned())));
        series.labels.extend(self.labels.iter().cloned());
        self.found.push(Gauge { series, value });
    }

    /// Adds a count; what does not fit a float exactly is rounded.
    pub fn count(&mut self, name: &'static str, count: usize) {
        #[expect(clippy::cast_precision_loss, reason = "a gauge is a float; counts are far below 2^53")]
        self.add(name, count as f64);
    }

    /// Returns what was added.
    #[must_use]
    pub fn into_vec(self) -> Vec<Gauge> {
        self.found
    }
}
