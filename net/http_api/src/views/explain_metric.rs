//! The metric of an explanation. It is the client's struct, which pages put into words, with the JSON of any other metric.

use std::collections::BTreeMap;

use api::view::{AskedResources, Metric};
use model::{Name, PassMetrics};

pub(super) fn metric_view(pass: &PassMetrics) -> Metric {
    let signed = |amount: u64| i64::try_from(amount).unwrap_or(i64::MAX);
    let exhausted = pass.resources_exhausted.iter().map(|(task, ask)| {
        let (cpu, memory_mb) = (signed(ask.cpu_mhz), signed(ask.memory_mb));
        (task.to_string(), AskedResources { cpu, memory_mb, ..AskedResources::default() })
    });

    Metric {
        allocation_time: pass.allocation_time,
        class_exhausted: counts(&pass.class_exhausted),
        class_filtered: counts(&pass.class_filtered),
        constraint_filtered: counts(&pass.constraint_filtered),
        dimension_exhausted: counts(&pass.dimension_exhausted),
        nodes_available: counts(&pass.nodes_available),
        nodes_evaluated: pass.nodes_evaluated.into(),
        nodes_exhausted: pass.nodes_exhausted.into(),
        nodes_filtered: pass.nodes_filtered.into(),
        nodes_in_pool: pass.nodes_in_pool.into(),
        node_pool: pass.node_pool.to_string(),
        quota_exhausted: pass.quota_exhausted.iter().map(ToString::to_string).collect(),
        resources_exhausted: exhausted.collect(),
        obstacle: pass.obstacle.map(|obstacle| obstacle.to_string()).unwrap_or_default(),
        nearest_miss: pass.near_misses.iter().map(web::near_miss).collect(),
        ..Metric::default()
    }
}

fn counts(counts: &BTreeMap<Name, u32>) -> BTreeMap<String, u64> {
    counts.iter().map(|(name, count)| (name.to_string(), (*count).into())).collect()
}

#[cfg(test)]
mod tests {
    use model::{AllocMetric, ExhaustedAsk};
    use serde_json::to_string;

    use super::*;

    #[test]
    fn it_is_written_like_the_metric_of_an_evaluation() {
        let exhausted = PassMetrics {
            dimension_exhausted: [("cpu".into(), 2)].into(),
            resources_exhausted: [("web".into(), ExhaustedAsk { cpu_mhz: 1, memory_mb: 2 })].into(),
            ..PassMetrics::default()
        };
        for pass in [PassMetrics::default(), exhausted] {
            let metric = AllocMetric { pass: pass.into(), scores: Vec::new(), coalesced_failures: 0 };
            let expected = to_string(&crate::views::Metric::from(&metric)).unwrap();
            assert_eq!(to_string(&metric_view(&metric.pass)).unwrap(), expected);
        }
    }
}
