//! The registry of metrics.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::sync::LazyLock;
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::mpsc;

use super::{Gauge, Measured, Report, Sample, SampleKind, Series};

/// The interval over which figures are aggregated before they are shown.
pub const INTERVAL: Duration = Duration::from_secs(10);

/// Most series of counters and times.
pub const MAX_SERIES: usize = 10_000;

/// Samples that wait for one subscriber; further ones are dropped.
const MAX_QUEUED: usize = 65_536;

/// The window over which the quantiles of a series are computed.
const RECENT: Duration = Duration::from_secs(60);
/// Times of a series that count for them.
const MAX_RECENT: usize = 256;
/// The quantiles that Nomad shows.
const QUANTILES: [(&str, f64); 3] = [("0.5", 0.5), ("0.9", 0.9), ("0.99", 0.99)];

/// The latest times of a series, in milliseconds.
type Recent = VecDeque<(Instant, f64)>;

/// The counters and timings of this process.
static OF_PROCESS: LazyLock<Registry> = LazyLock::new(Registry::default);

/// Counts something that this process did.
pub fn count(name: &'static str, amount: u32) {
    OF_PROCESS.count(Series::new(name), f64::from(amount));
}

/// Counts something that this process did, by its labels.
pub fn count_of(series: Series, amount: u32) {
    OF_PROCESS.count(series, f64::from(amount));
}

/// Notes how long something took since `start`.
pub fn time(name: &'static str, start: Instant) {
    time_all(&[name], start);
}

/// Notes how long something took since `start`, under each of several names.
pub fn time_all(names: &[&'static str], start: Instant) {
    let now = Instant::now();
    let mut inner = OF_PROCESS.turned(now);
    for name in names {
        inner.time(Series::new(*name), now, now.saturating_duration_since(start));
    }
}

/// Notes how long something took.
pub fn took(name: &'static str, time: Duration) {
    OF_PROCESS.time(Series::new(name), time);
}

/// Returns this process's counters and timings, together with `gauges`. Agents in one process share these figures.
#[must_use]
pub fn report(gauges: Vec<Gauge>) -> Report {
    OF_PROCESS.report(gauges)
}

/// Returns every count and timing of this process from now on. A receiver that falls behind misses some.
#[must_use]
pub fn subscribe() -> mpsc::Receiver<Sample> {
    let (sender, receiver) = mpsc::channel(MAX_QUEUED);
    let subscribers = &mut OF_PROCESS.inner.lock().subscribers;
    subscribers.retain(|subscriber| !subscriber.is_closed());
    subscribers.push(sender);
    receiver
}

/// Gathers what an agent counts and measures.
#[derive(Debug)]
pub struct Registry {
    inner: Mutex<Inner>,
}

#[derive(Debug)]
struct Inner {
    since: Instant,
    /// Whether a whole interval has passed.
    has_turned: bool,
    counters: Table,
    times: Table,
    subscribers: Vec<mpsc::Sender<Sample>>,
}

/// All figures of a series lie together: a job is measured some dozens of times on its way, each with one lookup.
type Table = HashMap<Series, Figures>;

#[derive(Debug, Default)]
struct Figures {
    /// The figures of the current interval.
    now: Measured,
    /// The figures of the last whole interval.
    last: Measured,
    /// The figures since the start.
    total: Measured,
    recent: Recent,
}

/// The counters and timings of one interval.
#[derive(Clone, Debug, Default)]
pub(super) struct Interval {
    pub(super) counters: BTreeMap<Series, Measured>,
    pub(super) times: BTreeMap<Series, Measured>,
}

impl Default for Registry {
    fn default() -> Self {
        let inner = Inner {
            since: Instant::now(),
            has_turned: false,
            counters: Table::new(),
            times: Table::new(),
            subscribers: Vec::new(),
        };
        Self { inner: Mutex::new(inner) }
    }
}

impl Registry {
    /// Counts something.
    pub fn count(&self, series: Series, amount: f64) {
        let mut inner = self.turned(Instant::now());
        inner.publish(&series, SampleKind::Counter, amount);
        record(&mut inner.counters, series, amount);
    }

    /// Notes how long something took; shown in milliseconds.
    pub fn time(&self, series: Series, took: Duration) {
        let now = Instant::now();
        self.turned(now).time(series, now, took);
    }

    /// Returns `gauges` and the figures of the last complete interval, or those since the start if none is complete yet.
    #[must_use]
    pub fn report(&self, gauges: Vec<Gauge>) -> Report {
        let now = Instant::now();
        let inner = self.turned(now);
        let interval = inner.interval(|figures| if inner.has_turned { figures.last } else { figures.now });
        let timed = inner.times.iter().filter(|(_, figures)| !figures.recent.is_empty());
        let quantiles = timed.map(|(series, figures)| (series.clone(), quantiles(&figures.recent, now)));
        Report {
            gauges,
            interval,
            total: inner.interval(|figures| figures.total),
            quantiles: quantiles.collect(),
        }
    }

    /// The figures, after a new interval was begun if it is time.
    fn turned(&self, now: Instant) -> MutexGuard<'_, Inner> {
        let mut inner = self.inner.lock();
        let passed = now.saturating_duration_since(inner.since);
        if passed >= INTERVAL {
            let Inner { since, has_turned, counters, times, .. } = &mut *inner;
            for figures in counters.values_mut().chain(times.values_mut()) {
                let ended = std::mem::take(&mut figures.now);
                // After a long silence the last whole interval is an empty one.
                figures.last = if passed < INTERVAL * 2 { ended } else { Measured::default() };
            }
            *since = now;
            *has_turned = true;
        }
        inner
    }
}

impl Inner {
    fn publish(&self, series: &Series, kind: SampleKind, value: f64) {
        for slot in self.subscribers.iter().flat_map(mpsc::Sender::try_reserve) {
            slot.send(Sample { series: series.clone(), kind, value });
        }
    }

    fn time(&mut self, series: Series, now: Instant, took: Duration) {
        let millis = took.as_secs_f64() * 1e3;
        self.publish(&series, SampleKind::Timer, millis);
        if let Some(figures) = record(&mut self.times, series, millis) {
            figures.recent.truncate(MAX_RECENT - 1);
            figures.recent.push_front((now, millis));
        }
    }

    /// The series of which something was measured in the stretch of time that `part` picks.
    fn interval(&self, part: impl Fn(&Figures) -> Measured) -> Interval {
        let of = |table: &Table| -> BTreeMap<Series, Measured> {
            let measured = table.iter().filter(|(_, figures)| part(figures).count > 0);
            measured.map(|(series, figures)| (series.clone(), part(figures))).collect()
        };
        Interval { counters: of(&self.counters), times: of(&self.times) }
    }
}

/// Adds a value to its series and returns that; none when there are too many series for a new one.
fn record(table: &mut Table, series: Series, value: f64) -> Option<&mut Figures> {
    let fits = table.len() < MAX_SERIES || table.contains_key(&series);
    let (series, value) = if fits { (series, value) } else { (Series::new("nomad.telemetry.dropped"), 1.0) };
    let figures = table.entry(series).or_default();
    figures.now.add(value);
    figures.total.add(value);
    fits.then_some(figures)
}

/// The quantiles of the times of the last minute; none when there were none.
fn quantiles(recent: &Recent, now: Instant) -> Vec<(&'static str, f64)> {
    let young = recent.iter().take_while(|(at, _)| now.saturating_duration_since(*at) < RECENT);
    let mut times: Vec<f64> = young.map(|(_, time)| *time).collect();
    times.sort_by(f64::total_cmp);
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_precision_loss,
        clippy::cast_sign_loss,
        reason = "a few hundred times"
    )]
    let place = |part: f64| ((times.len() as f64 * part).ceil() as usize).saturating_sub(1);
    QUANTILES.iter().filter_map(|(name, part)| Some((*name, *times.get(place(*part))?))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantiles_are_those_of_the_last_minute() {
        let now = Instant::now() + RECENT * 2;
        let recent: Recent = (1..=100).map(|number| (now, f64::from(number))).collect();
        assert_eq!(quantiles(&recent, now), [("0.5", 50.0), ("0.9", 90.0), ("0.99", 99.0)]);
        assert_eq!(quantiles(&[(now, 7.0)].into(), now), [("0.5", 7.0), ("0.9", 7.0), ("0.99", 7.0)]);
        assert!(quantiles(&recent, now + RECENT).is_empty());
    }

    #[test]
    fn a_report_has_the_last_whole_interval_and_the_sums_since_the_start() {
        let registry = Registry::default();
        let (early, late) = (Series::new("early"), Series::new("late"));
        // Time that lies ahead: no interval ends by itself, however slow the test is.
        let start = Instant::now() + INTERVAL * 1_000;
        let shown = |at: Instant| {
            drop(registry.turned(at));
            let report = registry.report(Vec::new());
            (report.interval.counters.into_keys().collect::<Vec<Series>>(), report.total.counters.len())
        };
        assert_eq!(shown(start), (Vec::new(), 0));
        registry.count(early.clone(), 1.0);
        assert_eq!(shown(start + INTERVAL), (vec![early.clone()], 1));
        registry.count(late.clone(), 1.0);
        assert_eq!(shown(start + INTERVAL), (vec![early], 2));
        assert_eq!(shown(start + INTERVAL * 2), (vec![late.clone()], 2));
        registry.count(late, 1.0);
        assert_eq!(shown(start + INTERVAL * 5), (Vec::new(), 2));
    }
}
