//! From a task and its block to what the daemon is asked to make.

use std::collections::HashMap;

use bollard::models::{ContainerCreateBody, HealthConfig, HostConfig, HostConfigLogConfig};
use driver::{StartError, TaskConfig, TaskId};
use text::matches_wildcard;

use crate::config::Config;
use crate::daemon::Connection;
use crate::settings::{DockerSettings, Logging};
use crate::{limits, mounts, network};

/// Label with the id of the allocation, as Nomad has it.
pub(crate) const ALLOC_LABEL: &str = "com.hashicorp.nomad.alloc_id";
/// Start of the labels that an agent may be configured to add.
const LABELS: &str = "com.hashicorp.nomad.";
/// Label with the agent that a container belongs to.
pub(crate) const AGENT_LABEL: &str = "nomadctl.agent";
/// Label with the task that a container is.
pub(crate) const TASK_LABEL: &str = "nomadctl.task";

/// Label of a container whose services are reached by IPv6.
pub(crate) const IPV6_LABEL: &str = "nomadctl.advertise_ipv6";

/// The inputs for creating a container.
pub(crate) struct Parts<'a> {
    pub(crate) settings: &'a DockerSettings,
    pub(crate) config: &'a Config,
    pub(crate) task: &'a TaskConfig,
    pub(crate) connection: &'a Connection,
    /// Id of the image.
    pub(crate) image: &'a str,
    /// The agent that creates it.
    pub(crate) agent: &'a str,
}

/// Returns the name of a task's container: `<task>-<alloc>`, without what a daemon refuses.
pub(crate) fn name(id: &TaskId) -> String {
    let plain = |c: char| if c.is_ascii_alphanumeric() || matches!(c, '_' | '.' | '-') { c } else { '_' };
    let task: String = id.task.chars().map(plain).collect();
    let first = if task.starts_with(|c: char| c.is_ascii_alphanumeric()) { "" } else { "t" };
    format!("{first}{task}-{}", id.alloc)
}

/// Returns what the daemon is to make.
///
/// # Errors
/// [`StartError::Fatal`] for what this node does not have or does not allow.
pub(crate) fn body(parts: &Parts<'_>) -> Result<ContainerCreateBody, StartError> {
    let Parts { settings, config, task, connection, .. } = parts;
    let mut host = HostConfig {
        init: config.bool("init"),
        readonly_rootfs: config.bool("readonly_rootfs"),
        group_add: config.list("group_add"),
        security_opt: config.list("security_opt"),
        storage_opt: config.text_map("storage_opt").map(|map| map.into_iter().collect()),
        sysctls: config.text_map("sysctl").map(|map| map.into_iter().collect()),
        volume_driver: config.filled("volume_driver"),
        cgroup_parent: cgroup_parent(task, connection),
        binds: Some(mounts::binds(settings, config, task)?),
        mounts: Some(mounts::mounts(settings, config, task)?),
        shm_size: config.int("shm_size").filter(|size| *size > 0),
        devices: Some(limits::devices(config, task)),
        log_config: Some(log_config(settings, config)),
        ..HostConfig::default()
    };
    host.cgroupns_mode = config.filled("cgroupns").and_then(|mode| mode.parse().ok());
    limits::set(&mut host, settings, config, task)?;
    limits::allow(&mut host, settings, config, task, connection)?;
    let (exposed, networking_config) = network::set(&mut host, config, task)?;
    let unchecked = config.block("healthchecks").and_then(|checks| checks.bool("disable")) == Some(true);
    let none = HealthConfig { test: Some(vec!["NONE".to_owned()]), ..HealthConfig::default() };
    Ok(ContainerCreateBody {
        image: Some(parts.image.to_owned()),
        hostname: config.filled("hostname"),
        user: task.user.clone(),
        tty: config.bool("tty"),
        open_stdin: config.bool("interactive"),
        env: Some(task.env.iter().map(|(key, value)| format!("{key}={value}")).collect()),
        entrypoint: config.list("entrypoint"),
        cmd: command(config),
        working_dir: config.filled("work_dir"),
        healthcheck: unchecked.then_some(none),
        exposed_ports: Some(exposed),
        labels: Some(labels(parts)),
        stop_signal: task.kill_signal.map(|signal| signal.to_string()),
        host_config: Some(host),
        networking_config,
        ..ContainerCreateBody::default()
    })
}

/// Returns what runs; `None` leaves it to the image.
pub(crate) fn command(config: &Config) -> Option<Vec<String>> {
    let words = config.filled("command").into_iter().chain(config.text_list("args").unwrap_or_default());
    Some(words.collect::<Vec<_>>()).filter(|words| !words.is_empty())
}

/// Returns the control group below which the daemon makes the container's.
pub(crate) fn cgroup_parent(task: &TaskConfig, connection: &Connection) -> Option<String> {
    let parent = task.cgroup_parent.as_ref()?;
    if connection.uses_systemd() {
        return own_slice(parent);
    }
    // Without systemd the parent is a path, and Podman refuses one that ends like a slice.
    Some(match parent.strip_suffix(".slice") {
        Some(name) if connection.libpod.is_some() => format!("/{name}_containers"),
        Some(_) | None => format!("/{parent}"),
    })
}

/// Returns the slice of containers that systemd makes: one beside that of other tasks, where systemd would take controllers
/// away that none of its own units asks for. None where the parent is no slice, which is all that systemd takes.
pub(crate) fn own_slice(parent: &str) -> Option<String> {
    let name = parent.strip_suffix(".slice").filter(|name| !name.contains('/'))?;
    Some(format!("{name}_containers.slice"))
}

fn log_config(settings: &DockerSettings, config: &Config) -> HostConfigLogConfig {
    let logging = match config.block("logging") {
        Some(block) => Logging::of(&block, &settings.logging),
        None => settings.logging.clone(),
    };
    HostConfigLogConfig { typ: Some(logging.kind), config: Some(logging.config.into_iter().collect()) }
}

pub(crate) fn labels(parts: &Parts<'_>) -> HashMap<String, String> {
    let task = parts.task;
    let wanted =
        |name: &str| parts.settings.extra_labels.iter().any(|pattern| matches_wildcard(pattern, name));
    let extra = task.labels.iter().filter(|(name, _)| wanted(name));
    let mut labels: HashMap<String, String> =
        extra.map(|(name, value)| (format!("{LABELS}{name}"), value.clone())).collect();
    labels.extend(parts.config.text_map("labels").unwrap_or_default());
    labels.insert(ALLOC_LABEL.to_owned(), task.id.alloc.clone());
    labels.insert(AGENT_LABEL.to_owned(), parts.agent.to_owned());
    labels.insert(TASK_LABEL.to_owned(), task.id.to_string());
    if parts.config.on("advertise_ipv6_address") {
        labels.insert(IPV6_LABEL.to_owned(), "true".to_owned());
    }
    labels
}
