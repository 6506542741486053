//! A report of all metrics at one moment.

use std::collections::BTreeMap;

use primitives::Timestamp;

use super::registry::Interval;
use super::{Gauge, MetricsSummary, Series, prometheus};

/// The aggregated samples of one series.
#[derive(Clone, Copy, Debug, PartialEq, Default)]
pub struct Measured {
    /// The number of samples.
    pub count: u64,
    /// All values together.
    pub sum: f64,
    /// All squares together.
    pub squares: f64,
    /// The smallest.
    pub min: f64,
    /// The largest.
    pub max: f64,
}

impl Measured {
    pub(super) fn add(&mut self, value: f64) {
        self.min = if self.count == 0 { value } else { self.min.min(value) };
        self.max = if self.count == 0 { value } else { self.max.max(value) };
        self.count += 1;
        self.sum += value;
        self.squares += value * value;
    }

    #[expect(clippy::cast_precision_loss, reason = "counts of ten seconds are far below 2^53")]
    fn number(&self) -> f64 {
        self.count as f64
    }

    /// The mean value.
    #[must_use]
    pub fn mean(&self) -> f64 {
        if self.count == 0 { 0.0 } else { self.sum / self.number() }
    }

    /// The sample standard deviation; 0 for fewer than two values.
    #[must_use]
    pub fn deviation(&self) -> f64 {
        if self.count < 2 {
            return 0.0;
        }
        let number = self.number();
        ((number * self.squares - self.sum * self.sum).max(0.0) / (number * (number - 1.0))).sqrt()
    }
}

fn add_labels<T>(all: &mut BTreeMap<Series, T>, labels: &[(&'static str, String)]) {
    let labelled = |(mut series, value): (Series, T)| {
        series.labels.extend(labels.iter().cloned());
        (series, value)
    };
    *all = std::mem::take(all).into_iter().map(labelled).collect();
}

/// Everything that is known at one moment.
#[derive(Clone, Debug)]
pub struct Report {
    pub(super) gauges: Vec<Gauge>,
    pub(super) interval: Interval,
    pub(super) total: Interval,
    /// Quantiles of times, by series.
    pub(super) quantiles: BTreeMap<Series, Vec<(&'static str, f64)>>,
}

impl Report {
    /// Leaves out what somebody may not know.
    pub fn retain(&mut self, keep: impl Fn(&Series) -> bool) {
        self.gauges.retain(|gauge| keep(&gauge.series));
        for part in [&mut self.interval, &mut self.total] {
            part.counters.retain(|series, _| keep(series));
            part.times.retain(|series, _| keep(series));
        }
    }

    /// Adds labels to what was counted and measured.
    pub fn label(&mut self, labels: &[(&'static str, String)]) {
        for part in [&mut self.interval, &mut self.total] {
            add_labels(&mut part.counters, labels);
            add_labels(&mut part.times, labels);
        }
        add_labels(&mut self.quantiles, labels);
    }

    /// As `/v1/metrics` shows it.
    #[must_use]
    pub fn summary(&self, now: Timestamp) -> MetricsSummary<'_> {
        MetricsSummary::new(self, now)
    }

    /// As Prometheus reads it: gauges, and counters and times since the start.
    #[must_use]
    pub fn to_prometheus(&self) -> String {
        prometheus::write(self)
    }
}
