//! A report of all metrics at one moment, as JSON in the form that Nomad's clients read.

use std::collections::BTreeMap;

use primitives::Timestamp;
use serde_json::{Map, Value, json};

use super::registry::{INTERVAL, Interval};
use super::{Gauge, Series, prometheus};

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
    pub fn to_json(&self, now: Timestamp) -> Value {
        let gauge = |gauge: &Gauge| json!({ "Name": gauge.series.name, "Value": gauge.value, "Labels": labels(&gauge.series) });
        let gathered = |series: &BTreeMap<Series, Measured>| -> Vec<Value> {
            series.iter().map(|(series, measured)| measured_json(series, measured)).collect()
        };
        json!({
            "Timestamp": timestamp(now),
            "Gauges": self.gauges.iter().map(gauge).collect::<Vec<_>>(),
            "PrecisionGauges": [],
            "Points": [],
            "Counters": gathered(&self.interval.counters),
            "Samples": gathered(&self.interval.times),
        })
    }

    /// As Prometheus reads it: gauges, and counters and times since the start.
    #[must_use]
    pub fn to_prometheus(&self) -> String {
        prometheus::write(self)
    }
}

fn measured_json(series: &Series, measured: &Measured) -> Value {
    json!({
        "Name": series.name, "Labels": labels(series), "Count": measured.count, "Sum": measured.sum,
        "Min": measured.min, "Max": measured.max, "Mean": measured.mean(), "Stddev": measured.deviation(),
        "Rate": measured.sum / INTERVAL.as_secs_f64(),
    })
}

fn labels(series: &Series) -> Value {
    let entry = |(label, text): &(&'static str, String)| ((*label).to_owned(), text.as_str().into());
    series.labels.iter().map(entry).collect::<Map<_, _>>().into()
}

/// `2026-11-22 15:54:50 +0000 UTC`: the start of the interval.
fn timestamp(now: Timestamp) -> String {
    let interval = i64::try_from(INTERVAL.as_nanos()).unwrap_or(i64::MAX);
    let text = Timestamp(now.0 - now.0.rem_euclid(interval)).to_string();
    let (date, time) = text.split_once('T').unwrap_or((&text, ""));
    format!("{date} {} +0000 UTC", time.trim_end_matches('Z'))
}
