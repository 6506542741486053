//! Rules about the settings of the agent that is asked.

use super::facts::text;
use super::rule::{Rule, unless};

pub(super) const RULES: [Rule; 5] = [
    Rule {
        id: "figures-are-published",
        reason: "without metrics in a monitoring system trouble is noticed by its victims",
        fix: "telemetry { prometheus_metrics = true }, and have Prometheus read /v1/metrics?format=prometheus",
        check: |facts| {
            let published = facts.config()?["Telemetry"]["PrometheusMetrics"] == true;
            Ok(unless(published, "prometheus_metrics is off"))
        },
    },
    Rule {
        id: "data-outlives-a-restart",
        reason: "what lies in a temporary folder is gone after the next start of the host",
        fix: "set data_dir to a folder that stays, such as /var/lib/nomadctl",
        check: |facts| {
            let folder = text(facts.config()?, "DataDir");
            let temporary = ["/tmp", "/var/tmp", "/dev/shm", "/run"];
            let stays = !temporary.iter().any(|start| std::path::Path::new(folder).starts_with(start));
            Ok(unless(stays, format!("data_dir is {folder}")))
        },
    },
    Rule {
        id: "servers-stay-when-restarted",
        reason: "a server that leaves at every restart has to join again, and is missing as a voter meanwhile",
        fix: "remove leave_on_terminate and leave_on_interrupt on servers",
        check: |facts| {
            let config = facts.config()?;
            let leaves = config["LeaveOnTerm"] == true || config["LeaveOnInt"] == true;
            let is_server = config["Server"]["Enabled"] == true;
            Ok(unless(!(is_server && leaves), "leave_on_terminate or leave_on_interrupt is on"))
        },
    },
    Rule {
        id: "connections-are-limited",
        reason: "one faulty or compromised host can take all connections",
        fix: "remove limits.http_max_conns_per_client = 0: the default is 100",
        check: |facts| {
            let limited = facts.config()?["Limits"]["HTTPMaxConnsPerClient"] != 0;
            Ok(unless(limited, "http_max_conns_per_client is 0"))
        },
    },
    Rule {
        id: "quiet-log",
        reason: "a log at level DEBUG or TRACE hides what matters and fills disks",
        fix: "log_level = \"INFO\"; nomadctl monitor<target> -log-level=debug shows more while it runs",
        check: |facts| {
            let level = text(facts.config()?, "LogLevel");
            let loud = ["debug", "trace"].iter().any(|loud| level.eq_ignore_ascii_case(loud));
            Ok(unless(!loud, format!("log_level is {level}")))
        },
    },
];
