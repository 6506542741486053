//! From a task and its block to what the daemon is asked to make.

use std::collections::BTreeMap;

use driver::{StartError, TaskConfig, TaskId};
use sandbox::cgroup::GroupName;
use serde_json::{Value, json};
use text::matches_wildcard;

use crate::config::Config;
use crate::daemon::Connection;
use crate::settings::{DockerSettings, Logging};
use crate::{limits, mounts, network, seccomp};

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

/// Label of a container in a user-defined network, whose services are registered at its own address.
pub(crate) const ADVERTISE_LABEL: &str = "nomadctl.advertise";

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

/// Returns the name of a container whose usual one is taken by another task of its allocation.
pub(crate) fn fallback_name(id: &TaskId) -> String {
    id.plain_name()
}

/// Returns the name under which a task's container exists.
pub(crate) async fn find_name(connection: &Connection, id: &TaskId) -> Option<String> {
    for candidate in [name(id), fallback_name(id)] {
        if connection.inspect(&candidate).await.is_ok_and(|found| belongs_to(&found, id)) {
            return Some(candidate);
        }
    }
    None
}

/// Whether an inspected container is that of a task. Its name does not tell: "a b" and "a/b" get the same.
pub(crate) fn belongs_to(found: &Value, id: &TaskId) -> bool {
    found["Config"]["Labels"][TASK_LABEL].as_str() == Some(id.to_string().as_str())
}

/// Returns what the daemon is to make.
///
/// # Errors
/// [`StartError::Fatal`] for what this node does not have or does not allow.
pub(crate) fn body(parts: &Parts<'_>) -> Result<Value, StartError> {
    let Parts { settings, config, task, connection, .. } = parts;
    let mut host = json!({
        "Init": config.bool("init"),
        "ReadonlyRootfs": config.bool("readonly_rootfs"),
        "GroupAdd": config.list("group_add"),
        "SecurityOpt": seccomp::security_options(config, task)?,
        "StorageOpt": config.text_map("storage_opt"),
        "Sysctls": config.text_map("sysctl"),
        "VolumeDriver": config.filled("volume_driver"),
        "CgroupParent": cgroup_parent(task, connection),
        "CgroupnsMode": config.filled("cgroupns"),
        "Binds": mounts::binds(settings, config, task)?,
        "Mounts": mounts::mounts(settings, config, task)?,
        "ShmSize": config.int("shm_size").filter(|size| *size > 0),
        "Devices": limits::devices(config, task),
        "LogConfig": log_config(settings, config),
    });
    limits::set(&mut host, settings, config, task)?;
    limits::allow(&mut host, settings, config, task, connection)?;
    let (exposed, networking_config) = network::set(&mut host, settings, config, task)?;
    let unchecked = config.block("healthchecks").and_then(|checks| checks.bool("disable")) == Some(true);
    // In the allocation's namespace, the name comes from the container that holds it.
    let group_hostname =
        network::inherited(config, task).filter(|group| !group.is_shared()).and_then(|group| group.hostname);
    let mut body = json!({
        "Image": config.image_as_written(),
        "Hostname": config.filled("hostname").or(group_hostname),
        "User": task.user,
        "Tty": config.bool("tty"),
        "OpenStdin": config.bool("interactive"),
        "Env": limits::environment(settings, task, connection),
        "Entrypoint": config.list("entrypoint"),
        "Cmd": command(config),
        "WorkingDir": config.filled("work_dir"),
        "Healthcheck": unchecked.then(|| json!({ "Test": ["NONE"] })),
        "ExposedPorts": exposed,
        "Labels": labels(parts),
        "StopSignal": task.kill_signal.map(|signal| signal.to_string()),
        "StopTimeout": whole_seconds(task.kill_timeout),
        "HostConfig": host,
        "NetworkingConfig": networking_config,
        "MacAddress": config.filled("mac_address").filter(|_| !connection.finds_address_of_network()),
    });
    remove_nulls(&mut body);
    Ok(body)
}

/// Rounds a timeout up, so that nobody gets less time than promised.
pub(crate) fn whole_seconds(timeout: std::time::Duration) -> u64 {
    timeout.as_secs() + u64::from(timeout.subsec_nanos() > 0)
}

/// Leaves what is not given to the daemon.
fn remove_nulls(value: &mut Value) {
    if let Value::Object(fields) = value {
        fields.retain(|_, field| {
            remove_nulls(field);
            !field.is_null()
        });
    } else if let Value::Array(items) = value {
        items.iter_mut().for_each(remove_nulls);
    }
}

/// Returns what runs; `None` leaves it to the image.
pub(crate) fn command(config: &Config) -> Option<Vec<String>> {
    let words = config.filled("command").into_iter().chain(config.text_list("args").unwrap_or_default());
    Some(words.collect::<Vec<_>>()).filter(|words| !words.is_empty())
}

/// Returns the control group below which the daemon makes the container's.
pub(crate) fn cgroup_parent(task: &TaskConfig, connection: &Connection) -> Option<String> {
    let parent = task.cgroup_parent.as_ref()?;
    if connection.info.uses_systemd {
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
    // There the other tasks are in a unit of their own, and all share the slice's CPU by their weights.
    if let Some(slice) = GroupName::new(parent).ok().as_ref().and_then(GroupName::delegating_slice) {
        return Some(slice.to_owned());
    }
    let name = parent.strip_suffix(".slice").filter(|name| !name.contains('/'))?;
    Some(format!("{name}_containers.slice"))
}

fn log_config(settings: &DockerSettings, config: &Config) -> Value {
    let logging = match config.block("logging") {
        Some(block) => Logging::of(&block, &settings.logging),
        None => settings.logging.clone(),
    };
    json!({ "Type": logging.kind, "Config": logging.config })
}

pub(crate) fn labels(parts: &Parts<'_>) -> BTreeMap<String, String> {
    let task = parts.task;
    let wanted =
        |name: &str| parts.settings.extra_labels.iter().any(|pattern| matches_wildcard(pattern, name));
    let extra = task.labels.iter().filter(|(name, _)| wanted(name));
    let mut labels = BTreeMap::new();
    labels.extend(extra.map(|(name, value)| (format!("{LABELS}{name}"), value.clone())));
    labels.extend(parts.config.text_map("labels").unwrap_or_default());
    labels.insert(ALLOC_LABEL.to_owned(), task.id.alloc.clone());
    labels.insert(AGENT_LABEL.to_owned(), parts.agent.to_owned());
    labels.insert(TASK_LABEL.to_owned(), task.id.to_string());
    if parts.config.on("advertise_ipv6_address") {
        labels.insert(IPV6_LABEL.to_owned(), "true".to_owned());
    }
    // The host cannot reach the addresses of a rootless network.
    let is_rootless = parts.connection.libpod.as_ref().is_some_and(|libpod| libpod.rootless);
    if !is_rootless && parts.config.filled("network_mode").is_some_and(|mode| network::is_user_defined(&mode))
    {
        labels.insert(ADVERTISE_LABEL.to_owned(), "true".to_owned());
    }
    labels
}
