//! Limits of a server: how long records are kept, and what jobs may ask for.

use std::path::PathBuf;

use history_store::Retention;
use http_server::SearchLimits;
use model::{GcOptions, JobKind, JobLimits, QueueConfig, RootKeyLifetimes, SchedulerConfig};
use primitives::Nanos;

use super::files::parse_size;
use super::section::{COUNT, Section};
use super::{ConfigError, ServerSection};

/// The retention times and limits of a server.
#[derive(Debug, Clone, PartialEq)]
pub struct ServerLimits {
    /// Kinds of jobs that its workers schedule; empty for all.
    pub enabled_schedulers: Vec<JobKind>,
    /// The retention times of terminal objects.
    pub gc: GcOptions,
    /// The lifetimes of root keys.
    pub root_keys: RootKeyLifetimes,
    /// File of the key that root keys in saved states are sealed with; without one they are left out.
    pub snapshot_key_file: Option<PathBuf>,
    /// A service that is to seal root keys: none that is known here, so only an agent without a server takes it.
    pub sealed_by: Option<String>,
    /// The limits on jobs.
    pub jobs: JobLimits,
    /// The limits on searches.
    pub search: SearchLimits,
    /// Changes kept for event streams that come later; 0 switches the streams off.
    pub event_buffer: usize,
    /// The bounds of the history; a size of 0 switches it off.
    pub history: Retention,
    /// The scheduler configuration of a new cluster.
    pub scheduler: SchedulerConfig,
    /// Whether the cluster has no Consul; unless said, only a dev cluster without a `consul` block has none.
    pub no_consul: Option<bool>,
    /// Whether services of the provider `consul` may use the built-in mesh.
    pub mesh_for_consul_services: bool,
}

impl Default for ServerLimits {
    fn default() -> Self {
        Self {
            enabled_schedulers: Vec::new(),
            gc: GcOptions::default(),
            root_keys: RootKeyLifetimes::default(),
            snapshot_key_file: None,
            sealed_by: None,
            jobs: JobLimits::default(),
            search: SearchLimits::default(),
            event_buffer: 100,
            history: Retention::default(),
            scheduler: SchedulerConfig::initial(),
            no_consul: None,
            mesh_for_consul_services: false,
        }
    }
}

/// Reads the keys, which stand in the `server` block.
pub(crate) fn read(block: &mut Section<'_>, server: &mut ServerSection) -> Result<(), ConfigError> {
    let limits = &mut server.limits;
    if let Some(names) = block.texts("enabled_schedulers")? {
        let own = |name: &&String| name.as_str() != "_core";
        let kind = |name: &String| {
            let wrong = || format!("server.enabled_schedulers: {name:?} is not a valid job type");
            name.parse::<JobKind>().map_err(|_| ConfigError::Invalid(wrong()))
        };
        for name in names.iter().filter(own) {
            let kind = kind(name)?;
            if !limits.enabled_schedulers.contains(&kind) {
                limits.enabled_schedulers.push(kind);
            }
        }
    }
    let gc = &mut limits.gc;
    for (key, age) in [
        ("job_gc_interval", &mut gc.interval),
        ("job_gc_threshold", &mut gc.jobs),
        ("eval_gc_threshold", &mut gc.evals),
        ("batch_eval_gc_threshold", &mut gc.batch_evals),
        ("deployment_gc_threshold", &mut gc.deployments),
        ("node_gc_threshold", &mut gc.nodes),
        ("acl_token_gc_threshold", &mut gc.acl_tokens),
        ("root_key_rotation_threshold", &mut limits.root_keys.rotate_after),
        ("root_key_gc_threshold", &mut limits.root_keys.forget_after),
    ] {
        block.duration(key, age)?;
    }
    gc.interval = gc.interval.max(Nanos::from_secs(1));
    let rotation = &mut limits.root_keys.rotate_after;
    *rotation = (*rotation).max(Nanos::from_mins(1));
    let jobs = &mut limits.jobs;
    block.number("job_default_priority", COUNT, &mut jobs.default_priority)?;
    block.number("job_max_priority", COUNT, &mut jobs.max_priority)?;
    block.number("job_max_count", COUNT, &mut jobs.max_count)?;
    block.amount("job_tracked_versions", COUNT, &mut jobs.tracked_versions)?;
    block.open_choice("no_consul", &mut limits.no_consul)?;
    block.choice("mesh_for_consul_services", &mut limits.mesh_for_consul_services)?;
    let mut size = String::new();
    block.text("job_max_source_size", &mut size)?;
    if !size.is_empty() {
        let wrong = || ConfigError::Invalid(format!("server.job_max_source_size: cannot read {size:?}"));
        let bytes = parse_size(&size).and_then(|bytes| usize::try_from(bytes).ok());
        jobs.max_source_bytes = bytes.ok_or_else(wrong)?;
    }
    let mut events = limits.event_buffer > 0;
    block.number("event_buffer_size", COUNT, &mut limits.event_buffer)?;
    block.choice("enable_event_broker", &mut events)?;
    limits.event_buffer = if events { limits.event_buffer.max(1) } else { 0 };
    block.block("search", |block| {
        let search = &mut limits.search;
        block.choice("fuzzy_enabled", &mut search.fuzzy_enabled)?;
        block.number("limit_query", COUNT, &mut search.query)?;
        block.number("limit_results", COUNT, &mut search.results)?;
        block.number("min_term_length", COUNT, &mut search.shortest)
    })?;
    block.block("history", |block| history(block, &mut limits.history))?;
    block.block("default_scheduler_config", |block| scheduler(block, &mut limits.scheduler))
}

fn history(block: &mut Section<'_>, retention: &mut Retention) -> Result<(), ConfigError> {
    const SMALLEST: u64 = 1_000_000;
    block.duration("max_age", &mut retention.max_age)?;
    if retention.max_age < Nanos::from_mins(1) {
        let problem = "must be at least \"1m\"; max_size = \"0\" switches the history off";
        return Err(ConfigError::Invalid(format!("server.history.max_age {problem}")));
    }

    let mut size = String::new();
    block.text("max_size", &mut size)?;
    if !size.is_empty() {
        let wrong = || {
            ConfigError::Invalid(format!(
                "server.history.max_size must be \"0\" or at least \"1MB\"; got {size:?}"
            ))
        };
        retention.max_bytes =
            parse_size(&size).filter(|bytes| *bytes == 0 || *bytes >= SMALLEST).ok_or_else(wrong)?;
    }
    Ok(())
}

fn queue(block: &mut Section<'_>, config: &mut QueueConfig) -> Result<(), ConfigError> {
    let invalid = |problem: String| {
        ConfigError::Invalid(format!("server.default_scheduler_config.queue_config: {problem}"))
    };
    block.choice("holds_enabled", &mut config.holds)?;
    block.duration("hold_limit", &mut config.hold_limit)?;
    block.choice("fair_share_enabled", &mut config.fair_share)?;
    block.duration("fair_share_half_life", &mut config.half_life)?;

    let mut weights = std::collections::BTreeMap::new();
    block.map("fair_share_weights", &mut weights)?;
    for (namespace, text) in weights {
        let weight = text.parse().map_err(|_| {
            invalid(format!("the weight of namespace {namespace:?} must be a number; got {text:?}"))
        })?;
        config.weights.insert(namespace, weight);
    }
    config.check().map_err(|error| invalid(error.to_string()))
}

fn scheduler(block: &mut Section<'_>, config: &mut SchedulerConfig) -> Result<(), ConfigError> {
    let mut said = config.shown();
    block.text("scheduler_algorithm", &mut said.algorithm)?;
    block.text("binpack_score", &mut said.binpack_score)?;
    let stored = said.stored(config);
    *config =
        stored.map_err(|error| ConfigError::Invalid(format!("server.default_scheduler_config: {error}")))?;
    block.choice("memory_oversubscription_enabled", &mut config.memory_oversubscription)?;
    block.choice("reject_job_registration", &mut config.reject_job_registration)?;
    block.choice("pause_eval_broker", &mut config.pause_eval_broker)?;
    let nodes = &mut config.node_limit_for_feasibility_checks;
    block.number("node_limit_for_feasibility_checks", COUNT, nodes)?;
    block
        .block("queue_config", |block| queue(block, config.queue.get_or_insert_with(QueueConfig::initial)))?;
    block.block("preemption_config", |block| {
        block.choice("system_scheduler_enabled", &mut config.preemption.system)?;
        block.choice("sysbatch_scheduler_enabled", &mut config.preemption.sysbatch)?;
        block.choice("batch_scheduler_enabled", &mut config.preemption.batch)?;
        block.choice("service_scheduler_enabled", &mut config.preemption.service)
    })
}
