//! The configuration that all agents of a dev cluster share: defaults for a laptop, then the user's files.
//!
//! Limits: what tells agents apart or connects them is decided by the cluster, and refused in a file.

use std::path::PathBuf;

use agent_config::{AgentConfig, ConfigError};
use client::{DockerSettings, DriverSettings, PodmanSettings, RawExecSettings};
use model::Nanos;

/// Percent of the disk, and of its inodes, in use from which on directories of ended tasks are deleted.
const FULL_DISK: u8 = 98;

/// Keys and blocks that a file cannot set, by the reason.
const RESERVED_KEYS: &[(&str, &[&str])] = &[
    (
        "use -persist",
        &["data_dir", "server.data_dir", "client.alloc_dir", "client.state_dir", "client.host_volumes_dir"],
    ),
    ("it listens on 127.0.0.1, at -http-port", &["bind_addr", "addresses", "advertise", "ports"]),
    (
        "it names and joins its agents itself",
        &[
            "name",
            "region",
            "server.authoritative_region",
            "server.bootstrap_expect",
            "server.client_introduction",
            "server.server_join",
            "server.retry_join",
            "server.start_join",
            "client.servers",
            "client.server_join",
            "client.retry_join",
            "client.start_join",
            "consul.server_auto_join",
            "consul.client_auto_join",
        ],
    ),
    (
        "it divides this machine among its agents",
        &[
            "server.num_schedulers",
            "client.reservable_cores",
            "client.min_dynamic_port",
            "client.max_dynamic_port",
            "client.cgroup_parent",
            "client.bridge_network_name",
            "client.bridge_network_subnet",
            "client.bridge_network_subnet_ipv6",
        ],
    ),
    (
        "try it with 'nomadctl agent -dev'",
        &[
            "tls",
            "audit",
            "limits",
            "leave_on_interrupt",
            "leave_on_terminate",
            "server.enabled_schedulers",
            "client.drain_on_shutdown",
        ],
    ),
];

/// Returns the configuration of a dev cluster that is given no files.
fn defaults() -> AgentConfig {
    let mut config = AgentConfig {
        bind_addr: "127.0.0.1".to_owned(),
        log_level: "WARN".to_owned(),
        enable_debug: true,
        is_dev: true,
        ..AgentConfig::default()
    };
    config.telemetry.prometheus_metrics = true;
    config.telemetry.publish_allocation_metrics = true;
    config.telemetry.publish_node_metrics = true;

    // Servers of one process need no probation.
    config.autopilot.server_stabilization_time = Nanos::ZERO;
    // No host of a dev cluster boots late, so a node that does not reconnect soon is gone.
    config.server.failover_heartbeat_ttl = Nanos::from_secs(20);
    // A laptop's disk is often nearly full; ended tasks should keep their logs all the same.
    config.client.gc.disk_percent = FULL_DISK;
    config.client.gc.inode_percent = FULL_DISK;
    config
}

/// Reads configuration files and folders over the defaults of a dev cluster.
///
/// # Errors
/// A file is invalid, or sets something that the cluster decides.
pub fn load_config(paths: &[PathBuf]) -> Result<AgentConfig, ConfigError> {
    let mut config = defaults();
    if paths.is_empty() {
        return Ok(config);
    }

    agent_config::load(paths, &mut config)?;
    refuse_reserved_keys(&config)?;

    let mut whole_agent = AgentConfig { data_dir: Some("/".into()), ..config.clone() };
    (whole_agent.server.enabled, whole_agent.client.enabled) = (true, true);
    whole_agent.check()?;

    (config.server.enabled, config.client.enabled) = (false, false);
    // The same Consul may serve a real cluster, whose agents must not meet these.
    if let Some(consul) = &mut config.consul {
        consul.discovery.auto_advertise &= config.written.contains("consul.auto_advertise");
        consul.discovery.server_auto_join = Some(false);
        consul.discovery.client_auto_join = Some(false);
    }
    Ok(config)
}

/// Returns the endpoint of the user's Docker context, unless the configuration names one.
pub(super) fn docker_context(config: &AgentConfig) -> Option<String> {
    if config.written.contains("plugin.docker.config.endpoint") {
        return None;
    }
    client::docker_context_endpoint(|name| std::env::var(name).ok()).unwrap_or_else(|error| {
        tracing::warn!("{error}, so containers run on the default daemon; set DOCKER_HOST to choose another");
        None
    })
}

/// Opens the drivers up for a laptop, except where the configuration has its own say.
pub(super) fn set_driver_defaults(
    drivers: &mut DriverSettings,
    config: &AgentConfig,
    docker_context: Option<String>,
) {
    let is_set = |key: &str| config.written.contains(&format!("plugin.{key}"));
    if !is_set("raw_exec") {
        drivers.set("raw_exec", RawExecSettings::default());
    }
    if !is_set("mock_driver") {
        drivers.set("mock_driver", builtin::MockOptions::default());
    }

    // A laptop's images are its owner's, and so are the files that tasks mount.
    drivers.change("docker", |docker: &mut DockerSettings| {
        docker.volumes |= !is_set("docker.config.volumes.enabled");
        docker.remove_images &= is_set("docker.config.gc.image");
        docker.prefers_local_images = true;
        docker.endpoint = docker.endpoint.take().or(docker_context);
    });
    if !is_set("podman.config.volumes.enabled") && !is_set("nomad-driver-podman.config.volumes.enabled") {
        drivers.change("podman", |podman: &mut PodmanSettings| podman.containers.volumes = true);
    }
}

fn refuse_reserved_keys(config: &AgentConfig) -> Result<(), ConfigError> {
    let mut problems = Vec::new();
    for (reason, keys) in RESERVED_KEYS {
        let written = keys.iter().filter(|key| config.written.contains(key));
        problems.extend(written.map(|key| format!("{key} cannot be set for a dev cluster: {reason}")));
    }
    for (role, enabled) in [("server", config.server.enabled), ("client", config.client.enabled)] {
        if !enabled && config.written.contains(&format!("{role}.enabled")) {
            problems.push(format!("{role}.enabled cannot be false for a dev cluster: use -{role}s"));
        }
    }

    if problems.is_empty() { Ok(()) } else { Err(ConfigError::Invalid(problems.join("\n"))) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn load(text: &str) -> Result<AgentConfig, ConfigError> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), text).unwrap();
        load_config(&[file.path().to_owned()])
    }

    #[test]
    fn a_file_overrides_only_the_defaults_that_it_names() {
        let config = load("client {\n enabled = true\n gc_disk_usage_threshold = 50\n}\nconsul {}").unwrap();
        assert_eq!((config.client.gc.disk_percent, config.client.gc.inode_percent), (50, FULL_DISK));

        let discovery = config.consul.unwrap().discovery;
        assert_eq!((discovery.auto_advertise, discovery.server_auto_join), (false, Some(false)));
    }

    #[test]
    fn every_reserved_key_of_a_file_is_named() {
        let error = load("data_dir = \"/x\"\nports { http = 1 }\nclient { enabled = false }").unwrap_err();
        for key in ["data_dir", "ports", "client.enabled"] {
            assert!(error.to_string().contains(&format!("{key} cannot be")), "{error}");
        }
    }

    #[test]
    fn reserved_keys_exist() {
        let known = agent_config::known_keys().unwrap();
        for key in RESERVED_KEYS.iter().flat_map(|(_, keys)| *keys) {
            assert!(known.iter().any(|known| known.starts_with(key)), "{key}");
        }
    }
}
