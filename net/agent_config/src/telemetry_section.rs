//! The `telemetry` block.

use primitives::Nanos;

use super::ConfigError;
use super::section::Section;

/// The selection and format of an agent's metrics.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TelemetrySection {
    /// Prometheus may read them.
    pub prometheus_metrics: bool,
    /// Figures of each allocation are among them.
    pub publish_allocation_metrics: bool,
    /// Figures of the node are among them.
    pub publish_node_metrics: bool,
    /// They do not name the host.
    pub disable_hostname: bool,
    /// They name the agent instead of the host.
    pub use_node_name: bool,
    /// Beginnings of names that are shown (`+`) or not (`-`).
    pub prefix_filter: Vec<String>,
    /// Whether names that no filter knows are shown.
    pub filter_default: bool,
    /// Jobs that were dispatched have no figures of their own.
    pub disable_dispatched_job_summary: bool,
    /// The `host:port` of a statsd server, or empty.
    pub statsd_address: String,
    /// The `host:port` or `unix://` socket of a Datadog agent, or empty.
    pub datadog_address: String,
    /// Tags for every metric that goes to Datadog.
    pub datadog_tags: Vec<String>,
    /// The interval at which gauges are sent.
    pub collection_interval: Nanos,
}

impl Default for TelemetrySection {
    fn default() -> Self {
        Self {
            prometheus_metrics: false,
            publish_allocation_metrics: false,
            publish_node_metrics: false,
            disable_hostname: false,
            use_node_name: false,
            prefix_filter: Vec::new(),
            filter_default: true,
            disable_dispatched_job_summary: false,
            statsd_address: String::new(),
            datadog_address: String::new(),
            datadog_tags: Vec::new(),
            collection_interval: Nanos::from_secs(1),
        }
    }
}

/// Reads the block.
pub(crate) fn read(block: &mut Section<'_>, telemetry: &mut TelemetrySection) -> Result<(), ConfigError> {
    block.flag("prometheus_metrics", &mut telemetry.prometheus_metrics)?;
    block.flag("publish_allocation_metrics", &mut telemetry.publish_allocation_metrics)?;
    block.flag("publish_node_metrics", &mut telemetry.publish_node_metrics)?;
    block.flag("disable_hostname", &mut telemetry.disable_hostname)?;
    block.flag("use_node_name", &mut telemetry.use_node_name)?;
    block.choice("filter_default", &mut telemetry.filter_default)?;
    block.flag("disable_dispatched_job_summary_metrics", &mut telemetry.disable_dispatched_job_summary)?;
    if let Some(filters) = block.texts("prefix_filter")? {
        telemetry.prefix_filter = filters;
    }

    block.text("statsd_address", &mut telemetry.statsd_address)?;
    block.text("datadog_address", &mut telemetry.datadog_address)?;
    if let Some(tags) = block.texts("datadog_tags")? {
        telemetry.datadog_tags = tags;
    }
    block.duration("collection_interval", &mut telemetry.collection_interval)
}

impl TelemetrySection {
    /// Whether a figure is shown: the longest filter that its name begins with decides.
    #[must_use]
    pub fn shows(&self, name: &str) -> bool {
        let rule = |rule: &String| {
            let (sign, prefix) = rule.split_at_checked(1).filter(|(sign, _)| matches!(*sign, "+" | "-"))?;
            name.starts_with(prefix).then_some((prefix.len(), sign == "+"))
        };
        self.prefix_filter.iter().filter_map(rule).max().map_or(self.filter_default, |(_, shown)| shown)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_filter_decides() {
        let prefix_filter = vec!["-nomad.client".to_owned(), "+nomad.client.host".to_owned(), "x".to_owned()];
        let telemetry = TelemetrySection { prefix_filter, ..TelemetrySection::default() };
        let shown = |name| telemetry.shows(name);
        assert!(shown("nomad.client.host.cpu") && !shown("nomad.client.allocs") && shown("nomad.raft"));
    }
}
