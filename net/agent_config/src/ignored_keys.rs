//! Keys of Nomad's configuration that change nothing here, with the reason.
//!
//! A file that an operator already has loads all the same; what has no effect is said when the agent starts and by
//! `config validate`. What would be dangerous to leave out is refused.

use Effect::{Holds, Missing, None as Nothing, Refused};
use model::Gap;

/// The effect of a key that no section reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// The requested behaviour applies anyway, so nothing is reported.
    Holds(&'static str),
    /// It changes nothing, and that is said.
    None(&'static str),
    /// It belongs to a feature that is missing, and that is said.
    Missing(Gap),
    /// The agent does not start with it.
    Refused(&'static str),
}

const LOG: &str = "the log of the servers is of another kind, without such a setting";
const CONNECTION: &str = "signs of life are packets of a connection, which cost a server next to nothing";
const EDITION: &str = "it belongs to Nomad Enterprise";
const PLUGIN_PORTS: &str = "plugins are reached through Unix sockets";
const META: &str = "metrics of allocations name their job, group and task, by which its metadata is found";
const MESH: &str = "there is no service mesh";
const OWN_CHECKS: &str = "agents report their own health to Consul";
const TOKENS: &str = "tasks log in with their identities";
const UNKNOWN: &str = "there is no such setting; see `nomadctl help configuration`";

/// Keys with their blocks, and what becomes of them. A block stands for all that is in it.
pub const KEYS: &[(&str, Effect)] = &[
    ("disable_update_check", Holds("there is no update check")),
    ("disable_anonymous_signature", Holds("there is no update check")),
    ("advertise.serf", Holds("others are told the address of rpc, at which all is spoken")),
    ("server.protocol_version", Nothing("versions are agreed upon by each connection")),
    ("server.rejoin_after_leave", Holds("a server that comes back always joins its cluster again")),
    ("server.root_key_gc_interval", Holds("keys are looked at all the time")),
    ("server.raft_snapshot_interval", Nothing("snapshots follow from raft_snapshot_threshold alone")),
    ("server.raft_logstore", Nothing(LOG)),
    ("server.raft_boltdb", Nothing(LOG)),
    ("server.max_heartbeats_per_second", Nothing(CONNECTION)),
    (
        "server.plan_rejection_tracker",
        Nothing("plans are repaired, and nodes are checked by the same rule everywhere"),
    ),
    ("server.plan_apply_pipeline", Nothing("plans are always verified while earlier ones are committed")),
    ("server.deploy_query_rate_limit", Nothing("deployments are watched without queries")),
    ("server.start_timeout", Nothing("a server is started in milliseconds")),
    ("server.log_file", Nothing("an agent writes one log: see log_file")),
    ("server.non_voting_server", Refused(EDITION)),
    ("server.redundancy_zone", Nothing(EDITION)),
    ("server.upgrade_version", Nothing(EDITION)),
    ("server.license_path", Nothing("no licence is needed")),
    ("server.non_production", Nothing("no licence is needed")),
    ("server.csi_volume_claim_gc_interval", Nothing("claims end with their allocations")),
    ("server.csi_volume_claim_gc_threshold", Nothing("claims end with their allocations")),
    ("server.csi_plugin_gc_threshold", Nothing("plugins are forgotten with their last allocation")),
    ("client.alloc_mounts_dir", Nothing("the roots of isolated tasks are never seen by the host")),
    ("client.fingerprint", Nothing("what a host has is looked up at once and never asked of others")),
    ("client.users", Nothing("no driver here takes users from a range")),
    ("client.cpu_disable_dmidecode", Holds("dmidecode is not run")),
    ("client.client_min_port", Nothing(PLUGIN_PORTS)),
    ("client.client_max_port", Nothing(PLUGIN_PORTS)),
    ("client.no_host_uuid", Holds("the id of a node is random")),
    ("client.log_file", Nothing("an agent writes one log: see log_file")),
    ("client.artifact.gcs_timeout", Missing(Gap::GCS_ARTIFACTS)),
    ("client.artifact.hg_timeout", Missing(Gap::HG_ARTIFACTS)),
    ("client.artifact.disable_artifact_inspection", Nothing("what is fetched is always checked")),
    ("client.template.nomad_retry", Nothing("templates wait for servers as long as it takes")),
    ("client.stats", Nothing("Nomad does not read it any more either")),
    ("tls.rpc_upgrade_mode", Nothing("agents always speak TLS among themselves")),
    ("tls.tls_cipher_suites", Nothing("only suites without known weaknesses are offered")),
    ("rpc", Nothing("agents talk over QUIC, which needs no such tuning")),
    ("telemetry.in_memory_collection_interval", Nothing("metrics are gathered for 10 s")),
    ("telemetry.in_memory_retention_period", Nothing("metrics are gathered for 10 s")),
    ("telemetry.statsite_address", Missing(Gap::METRICS_SINKS)),
    ("telemetry.disable_rpc_rate_metrics_labels", Holds("there are no such labels")),
    ("telemetry.disable_allocation_hook_metrics", Holds("there are no such metrics")),
    ("telemetry.include_alloc_metadata_in_metrics", Nothing(META)),
    ("telemetry.allowed_metadata_keys_in_metrics", Nothing(META)),
    ("telemetry.disable_quota_utilization_metrics", Holds("there are no such metrics")),
    ("consul.grpc_address", Nothing(MESH)),
    ("consul.grpc_ca_file", Nothing(MESH)),
    ("consul.share_ssl", Nothing(MESH)),
    ("consul.checks_use_advertise", Nothing(OWN_CHECKS)),
    ("consul.server_failures_before_critical", Nothing(OWN_CHECKS)),
    ("consul.server_failures_before_warning", Nothing(OWN_CHECKS)),
    ("consul.client_failures_before_critical", Nothing(OWN_CHECKS)),
    ("consul.client_failures_before_warning", Nothing(OWN_CHECKS)),
    ("consul.namespace", Nothing(EDITION)),
    ("consul.service_identity", Nothing("the identity of a service has only aud, ttl and extra_claims")),
    ("consul.allow_unauthenticated", Nothing(TOKENS)),
    ("vault.allow_unauthenticated", Nothing(TOKENS)),
    ("vault.token", Nothing(TOKENS)),
    ("vault.task_token_ttl", Nothing(TOKENS)),
    ("consul", Nothing(UNKNOWN)),
    ("vault", Nothing(UNKNOWN)),
    ("eventlog", Nothing("it belongs to Windows")),
    ("sentinel", Nothing(EDITION)),
    ("reporting", Holds("nothing is reported to anybody")),
];

/// Returns the effect of a key that no section reads; none if the key is unknown.
pub(crate) fn effect(path: &str) -> Option<Effect> {
    let matches = |known: &str| {
        let rest = path
            .get(..known.len())
            .filter(|start| start.eq_ignore_ascii_case(known))
            .map(|_| &path[known.len()..]);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('.') || rest.starts_with(' '))
    };
    // The payers of Circonus' many keys are served by one rule.
    if path.to_lowercase().starts_with("telemetry.circonus_") {
        return Some(Missing(Gap::METRICS_SINKS));
    }
    KEYS.iter().find(|(known, _)| matches(known)).map(|(_, effect)| *effect)
}
