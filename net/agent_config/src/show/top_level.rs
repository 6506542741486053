//! The top level.

use http_server::audit::AuditFilter;
use serde_json::{Value, json};

use super::{client, server};
use crate::{AgentConfig, AuditSection};

impl AgentConfig {
    /// The settings in force as `/v1/agent/self` shows them.
    #[must_use]
    pub fn to_json(&self, dev: bool) -> Value {
        show(self, dev)
    }
}

/// Shows the audit settings; nulls if none are configured.
fn audit(audit: &AuditSection) -> Value {
    if *audit == AuditSection::default() {
        return json!({ "Enabled": null, "Filters": null, "Sinks": null });
    }
    let filter = |filter: &AuditFilter| {
        json!({
            "Endpoints": filter.endpoints, "Operations": filter.operations, "Stages": filter.stages,
            "Type": "HTTPEvent",
        })
    };
    let sink = &audit.sink;
    let sink = json!({
        "DeliveryGuarantee": sink.delivery_guarantee, "Format": "json", "Mode": sink.mode, "Name": sink.name,
        "Path": sink.path, "RotateBytes": sink.rotate_bytes, "RotateDuration": sink.rotate_duration.0,
        "RotateMaxFiles": sink.rotate_max_files, "Type": "file",
    });
    let filters: Vec<Value> = audit.filters.iter().map(filter).collect();
    json!({ "Enabled": audit.enabled, "Filters": filters, "Sinks": [sink] })
}

/// Returns the placeholder for a secret; an empty one stays empty.
fn redacted(secret: &str) -> &'static str {
    if secret.is_empty() { "" } else { "<redacted>" }
}

fn show(config: &AgentConfig, dev: bool) -> Value {
    let address = |listener: &str| {
        config.addresses.get(listener).map_or_else(|| config.bind_address().to_owned(), Clone::clone)
    };
    let advertised = |listener: &str| config.advertise.get(listener).cloned().unwrap_or_default();
    let [text, background, colour] = &config.ui.label;
    let policy = Some(&config.ui.content_security_policy).filter(|policy| !policy.is_empty());
    let mut shown = settings(config, dev);
    for (key, value) in [
        (
            "ACL",
            json!({
                "Enabled": config.acl.enabled, "PolicyTTL": config.acl.policy_ttl.0, "ReplicationToken": redacted(config.acl.replication_token.reveal()),
                "RoleTTL": config.acl.role_ttl.0, "TokenTTL": config.acl.token_ttl.0,
                "TokenMaxExpirationTTL": config.acl.token_max_expiration_ttl.0,
                "TokenMinExpirationTTL": config.acl.token_min_expiration_ttl.0,
            }),
        ),
        ("Addresses", json!({ "HTTP": address("http"), "RPC": address("rpc"), "Serf": address("serf") })),
        (
            "AdvertiseAddrs",
            json!({ "HTTP": advertised("http"), "RPC": advertised("rpc"), "Serf": advertised("rpc") }),
        ),
        ("Audit", audit(&config.audit)),
        ("Autopilot", autopilot(config)),
        ("Client", client::show(&config.client)),
        (
            "Limits",
            json!({
                "HTTPMaxConnsPerClient": config.http_max_conns_per_client, "HTTPSHandshakeTimeout": config.https_handshake_timeout.to_string(),
                "RPCHandshakeTimeout": config.rpc_handshake_timeout.to_string(),
                "RPCMaxConnsPerClient": config.rpc_max_conns_per_client,
            }),
        ),
        ("Ports", json!({ "HTTP": config.ports.http, "RPC": config.ports.rpc, "Serf": config.ports.serf })),
        ("Server", server::show(&config.server)),
        ("TLSConfig", tls(config)),
        ("Telemetry", telemetry(config)),
        (
            "UI",
            json!({
                "Consul": { "BaseUIURL": config.ui.consul_url }, "ContentSecurityPolicy": policy, "Enabled": config.ui.enabled,
                "Label": { "BackgroundColor": background, "Text": text, "TextColor": colour },
                "ShowCLIHints": config.ui.show_cli_hints, "Vault": { "BaseUIURL": config.ui.vault_url },
            }),
        ),
        (
            "Version",
            json!({
                "BuildDate": null, "Revision": concat!("nomadctl ", env!("CARGO_PKG_VERSION")),
                "Version": model::COMPATIBLE_WITH, "VersionMetadata": "", "VersionPrerelease": "",
            }),
        ),
    ] {
        shown[key] = value;
    }
    let ignored_keys: Value = serde_json::from_str(IGNORED_KEYS).expect("the file is JSON");
    fill(&mut shown, ignored_keys);
    shown
}

/// Keys of Nomad that nothing here reads, with their defaults: clients may look for them.
const IGNORED_KEYS: &str = include_str!("ignored_keys.json");

/// Adds what is not there.
pub(super) fn fill(shown: &mut Value, more: Value) {
    let Value::Object(more) = more else { return };
    for (key, value) in more {
        match shown.get_mut(&key) {
            Some(known) if known.is_object() => fill(known, value),
            Some(_) => {}
            None => shown[key] = value,
        }
    }
}

/// Shows the top-level settings.
fn settings(config: &AgentConfig, dev: bool) -> Value {
    let log = &config.log;
    let mut settings = json!({
        "BindAddr": config.bind_address(),
        "ConfigPaths": config.files,
        "Consuls": super::integrations::consuls(config),
        "DataDir": config.data_dir.clone().unwrap_or_default(),
        "Datacenter": config.datacenter,
        "DevMode": dev,
        "DisableAnonymousSignature": true,
        "DisableUpdateCheck": true,
        "EnableDebug": config.enable_debug,
        "EnableSyslog": log.syslog,
        "Files": config.files,
        "HTTPAPIResponseHeaders": config.http_api_response_headers,
        "LeaveOnInt": config.leave_on_interrupt,
        "LeaveOnTerm": config.leave_on_terminate,
        "LogFile": log.file,
        "LogIncludeLocation": log.include_location,
        "LogJson": config.log_json,
        "LogLevel": config.log_level,
        "LogRotateBytes": log.rotate_bytes,
        "LogRotateDuration": log.rotate_duration.to_string(),
        "LogRotateMaxFiles": log.rotate_max_files,
        "NodeName": config.name,
        "PluginDir": config.plugin_dir.clone().unwrap_or_default(),
        "Plugins": config.plugins.iter().map(|block| plugin(config, block)).collect::<Vec<_>>(),
        "Region": config.region,
        "SyslogFacility": log.syslog_facility,
        "Vaults": super::integrations::vaults(config),
    });
    // Nomad has no such key: it is there only when there is something to mend.
    if !config.open_files.is_empty() {
        settings["FilesWithOpenSecrets"] = json!(config.open_files);
    }
    settings
}

fn autopilot(config: &AgentConfig) -> Value {
    let autopilot = &config.autopilot;
    json!({
        "CleanupDeadServers": autopilot.cleanup_dead_servers,
        "DisableUpgradeMigration": autopilot.disable_upgrade_migration,
        "EnableCustomUpgrades": autopilot.enable_custom_upgrades,
        "EnableRedundancyZones": autopilot.enable_redundancy_zones,
        "LastContactThreshold": autopilot.last_contact_threshold.0,
        "MaxTrailingLogs": autopilot.max_trailing_logs,
        "MinQuorum": autopilot.min_quorum,
        "ServerStabilizationTime": autopilot.server_stabilization_time.0,
    })
}

fn tls(config: &AgentConfig) -> Value {
    let tls = &config.tls;
    json!({
        "CAFile": tls.ca_file, "CertFile": tls.cert_file, "Checksum": "", "EnableHTTP": tls.http,
        "EnableRPC": config.has_certificates(), "KeyFile": tls.key_file, "KeyLoader": {}, "RPCUpgradeMode": false,
        "TLSCipherSuites": "", "TLSMinVersion": tls.min_version, "VerifyHTTPSClient": tls.verify_https_client,
        "VerifyServerHostname": tls.verify_server_hostname,
    })
}

fn plugin(agent: &AgentConfig, (name, config): (&String, &Value)) -> Value {
    json!({ "Args": agent.plugin_args.get(name), "Config": config, "Name": name })
}

fn telemetry(config: &AgentConfig) -> Value {
    let telemetry = &config.telemetry;
    json!({
        "CollectionInterval": telemetry.collection_interval.to_string(),
        "DataDogAddr": telemetry.datadog_address,
        "DataDogTags": (!telemetry.datadog_tags.is_empty()).then_some(&telemetry.datadog_tags),
        "DisableDispatchedJobSummaryMetrics": telemetry.disable_dispatched_job_summary,
        "DisableHostname": telemetry.disable_hostname,
        "FilterDefault": telemetry.filter_default,
        "InMemoryCollectionInterval": "10s",
        "InMemoryRetentionPeriod": "10s",
        "IncludeAllocMetadataInMetrics": false,
        "PrefixFilter": telemetry.prefix_filter,
        "PrometheusMetrics": telemetry.prometheus_metrics,
        "PublishAllocationMetrics": telemetry.publish_allocation_metrics,
        "PublishNodeMetrics": telemetry.publish_node_metrics,
        "StatsdAddr": telemetry.statsd_address,
        "UseNodeName": telemetry.use_node_name,
    })
}
