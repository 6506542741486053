//! The loop that sends counts and timings as they occur, and gauges every `collection_interval`.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use http_api::Diagnostics as _;
use telemetry::metrics::{self, Gauge, Sample, SampleKind, Series};
use tokio::time::MissedTickBehavior;

use super::sink::Sink;
use crate::backend::AgentBackend;
use crate::client_gauges::is_total;
use crate::gauges::host_label;

/// The pause after each send, in which samples gather to fill packets.
const FLUSH_INTERVAL: Duration = Duration::from_millis(100);

/// Sends metrics for as long as the agent runs. Returns at once if no collector is configured.
pub(crate) async fn run(backend: Arc<AgentBackend>) {
    let telemetry = &backend.config.telemetry;
    let mut sinks = Sink::configured(telemetry);
    if sinks.is_empty() {
        return;
    }

    let host = host_label(&backend.config);
    let (mut events, mut totals) = (metrics::subscribe(), Totals::default());
    let mut collection =
        tokio::time::interval(telemetry.collection_interval.to_duration().max(FLUSH_INTERVAL));
    collection.set_missed_tick_behavior(MissedTickBehavior::Delay);

    loop {
        let (mut samples, limit) = (Vec::new(), events.max_capacity());
        tokio::select! {
            _ = collection.tick() => samples = totals.convert(read_gauges(Arc::clone(&backend)).await),
            _ = events.recv_many(&mut samples, limit) => {
                samples.retain(|sample| telemetry.shows(&sample.series.name));
                samples.iter_mut().for_each(|sample| sample.series.labels.extend_from_slice(&host));
            }
        }

        join_all(sinks.iter_mut().map(|sink| sink.send(&samples))).await;
        tokio::time::sleep(FLUSH_INTERVAL).await;
    }
}

async fn read_gauges(backend: Arc<AgentBackend>) -> Vec<Gauge> {
    let mut gauges = backend.live_gauges().await;
    let scan = tokio::task::spawn_blocking(move || backend.state_gauges());
    gauges.extend(scan.await.unwrap_or_default());
    gauges
}

/// The last values of the gauges that are running totals. Collectors expect those as increments.
#[derive(Default)]
struct Totals(Option<HashMap<Series, f64>>);

impl Totals {
    /// The first call only sets the baseline: what happened before it was reported by an earlier agent.
    fn convert(&mut self, gauges: Vec<Gauge>) -> Vec<Sample> {
        let previous = self.0.take();
        let current = self.0.insert(HashMap::new());

        let convert = |Gauge { series, value }| {
            if !is_total(&series.name) {
                return Some(Sample { series, kind: SampleKind::Gauge, value });
            }
            current.insert(series.clone(), value);
            // A proxy that has restarted counts from zero.
            let increase =
                value - previous.as_ref()?.get(&series).filter(|last| **last <= value).unwrap_or(&0.0);
            (increase > 0.0).then_some(Sample { series, kind: SampleKind::Counter, value: increase })
        };
        gauges.into_iter().filter_map(convert).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_restart_is_counted_once() {
        let (series, mut totals) = (Series::new("nomad.client.allocs.restart"), Totals::default());
        let sent =
            [4.0, 4.0, 6.0, 6.0].map(|value| totals.convert(vec![Gauge { series: series.clone(), value }]));
        assert_eq!(sent.concat(), [Sample { series, kind: SampleKind::Counter, value: 2.0 }]);
    }
}
