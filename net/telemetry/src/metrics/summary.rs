//! A report as JSON, in the form that Nomad's clients read.

use std::collections::BTreeMap;

use primitives::Timestamp;
use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use super::{Gauge, INTERVAL, Measured, Report, Series};

/// The gauges of an agent, with its counters and timings of the last interval.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct MetricsSummary<'a> {
    timestamp: String,
    gauges: Vec<GaugeValue<'a>>,
    /// Always empty.
    precision_gauges: Vec<GaugeValue<'a>>,
    /// Always empty.
    points: Vec<GaugeValue<'a>>,
    counters: Vec<SampledValue<'a>>,
    samples: Vec<SampledValue<'a>>,
}

/// The current value of a gauge.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct GaugeValue<'a> {
    name: &'a str,
    value: f64,
    labels: Labels<'a>,
}

/// The samples of a counter or a timing in one interval.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct SampledValue<'a> {
    name: &'a str,
    labels: Labels<'a>,
    count: u64,
    sum: f64,
    min: f64,
    max: f64,
    mean: f64,
    stddev: f64,
    rate: f64,
}

#[derive(Clone, Debug, JsonSchema)]
#[schemars(inline, with = "BTreeMap<String, String>")]
struct Labels<'a>(&'a Series);

impl<'a> MetricsSummary<'a> {
    pub(super) fn new(report: &'a Report, now: Timestamp) -> Self {
        Self {
            timestamp: timestamp(now),
            gauges: report.gauges.iter().map(gauge_value).collect(),
            precision_gauges: Vec::new(),
            points: Vec::new(),
            counters: report.interval.counters.iter().map(sampled_value).collect(),
            samples: report.interval.times.iter().map(sampled_value).collect(),
        }
    }
}

impl Serialize for Labels<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.labels.iter().map(|(label, text)| (*label, text.as_str())))
    }
}

fn gauge_value(gauge: &Gauge) -> GaugeValue<'_> {
    GaugeValue { name: &gauge.series.name, value: gauge.value, labels: Labels(&gauge.series) }
}

fn sampled_value<'a>((series, measured): (&'a Series, &Measured)) -> SampledValue<'a> {
    SampledValue {
        name: &series.name,
        labels: Labels(series),
        count: measured.count,
        sum: measured.sum,
        min: measured.min,
        max: measured.max,
        mean: measured.mean(),
        stddev: measured.deviation(),
        rate: measured.sum / INTERVAL.as_secs_f64(),
    }
}

/// `2026-11-22 15:54:50 +0000 UTC`: the start of the interval.
fn timestamp(now: Timestamp) -> String {
    let interval = i64::try_from(INTERVAL.as_nanos()).unwrap_or(i64::MAX);
    let text = Timestamp(now.0 - now.0.rem_euclid(interval)).to_string();
    let (date, time) = text.split_once('T').unwrap_or((&text, ""));
    format!("{date} {} +0000 UTC", time.trim_end_matches('Z'))
}
