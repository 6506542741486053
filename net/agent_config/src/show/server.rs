//! The `server` block.

use serde_json::{Value, json};

use super::join;
use crate::ServerSection;

/// The block with the names that clients expect.
pub(super) fn show(server: &ServerSection) -> Value {
    let (limits, introductions) = (&server.limits, &server.introductions);
    let kinds: Vec<&str> = limits.enabled_schedulers.iter().map(|kind| kind.as_str()).collect();
    json!({
        "ACLTokenGCThreshold": limits.gc.acl_tokens.to_string(),
        "AuthoritativeRegion": server.authoritative_region,
        "BatchEvalGCThreshold": limits.gc.batch_evals.to_string(),
        "BootstrapExpect": server.bootstrap_expect,
        "ClientIntroduction": {
            "DefaultIdentityTTL": introductions.default_ttl.0,
            "Enforcement": introductions.enforcement.as_str(),
            "MaxIdentityTTL": introductions.longest_ttl.0,
        },
        "DataDir": server.data_dir.clone().unwrap_or_default(),
        "DefaultSchedulerConfig": limits.scheduler.shown().to_json(),
        "DeploymentGCThreshold": limits.gc.deployments.to_string(),
        "EnableEventBroker": limits.event_buffer > 0,
        "Enabled": server.enabled,
        "EnabledSchedulers": if kinds.is_empty() { Value::Null } else { json!(kinds) },
        "EvalGCThreshold": limits.gc.evals.to_string(),
        "EventBufferSize": limits.event_buffer,
        "FailoverHeartbeatTTL": server.failover_heartbeat_ttl.0,
        "HeartbeatGrace": server.heartbeat_grace.0,
        "JobDefaultPriority": limits.jobs.default_priority,
        "JobGCInterval": limits.gc.interval.to_string(),
        "JobGCThreshold": limits.gc.jobs.to_string(),
        "JobMaxCount": limits.jobs.max_count,
        "JobMaxPriority": limits.jobs.max_priority,
        "JobMaxSourceSize": limits.jobs.max_source_bytes.to_string(),
        "JobTrackedVersions": limits.jobs.tracked_versions,
        "MinHeartbeatTTL": server.min_heartbeat_ttl.0,
        "NodeGCThreshold": limits.gc.nodes.to_string(),
        "NumSchedulers": if server.num_schedulers == 0 { Value::Null } else { server.num_schedulers.into() },
        "OIDCIssuer": server.oidc_issuer,
        "RaftMultiplier": server.raft_multiplier,
        "RaftProtocol": 3,
        "RaftSnapshotThreshold": server.raft_snapshot_threshold,
        "RaftTrailingLogs": server.raft_trailing_logs,
        "RootKeyGCThreshold": limits.root_keys.forget_after.to_string(),
        "RootKeyRotationThreshold": limits.root_keys.rotate_after.to_string(),
        "Search": {
            "FuzzyEnabled": limits.search.fuzzy_enabled, "LimitQuery": limits.search.query,
            "LimitResults": limits.search.results, "MinTermLength": limits.search.shortest,
        },
        "ServerJoin": join(&server.join),
        "SnapshotKeyFile": limits.snapshot_key_file.clone().unwrap_or_default(),
    })
}
