//! The environment of a task.
//!
//! Built in this order, later ones winning: what the client says (`NOMAD_*`), metadata, the host's environment (which
//! never wins, and without what is secret), the task's `env` block.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::Path;
use std::sync::LazyLock;

use driver::{FsIsolation, Resources, TaskDirs};
use model::{AssignedPort, NetworkStatus, Node, Task, TaskGroup};

use super::interpolate::{NO_SECRETS, Scope, clean};
use super::ports::{known_ports, own_ports};
use super::upstream_env::upstream_variables;
use super::{AllocContext, gang_env};
use crate::devices::{fixed_variables, variables};

type Env = BTreeMap<String, String>;

/// Variables of the agent that no task gets to see.
pub(crate) const DENIED_ENVIRONMENT: [&str; 19] = [
    "CONSUL_TOKEN",
    "CONSUL_HTTP_TOKEN",
    "CONSUL_HTTP_TOKEN_FILE",
    "NOMAD_TOKEN",
    "VAULT_TOKEN",
    "BAO_TOKEN",
    "CONSUL_HTTP_AUTH",
    "CONSUL_LICENSE",
    "NOMAD_LICENSE",
    "VAULT_LICENSE",
    "CONSUL_LICENSE_PATH",
    "NOMAD_LICENSE_PATH",
    "VAULT_LICENSE_PATH",
    "AWS_ACCESS_KEY_ID",
    "AWS_SECRET_ACCESS_KEY",
    "AWS_SESSION_TOKEN",
    "AWS_METADATA_URL",
    "GOOGLE_APPLICATION_CREDENTIALS",
    "GOOGLE_OAUTH_ACCESS_TOKEN",
];

/// Variables that systemd sets for the agent's process alone.
const OF_SYSTEMD: [&str; 6] =
    ["NOTIFY_SOCKET", "JOURNAL_STREAM", "INVOCATION_ID", "SYSTEMD_EXEC_PID", "WATCHDOG_PID", "WATCHDOG_USEC"];

/// The agent's own environment, which never changes, without what no task gets to see.
static HOST: LazyLock<Env> = LazyLock::new(|| {
    // What is not text cannot be handed on as such.
    std::env::vars_os()
        .filter_map(|(key, value)| Some((key.into_string().ok()?, value.into_string().ok()?)))
        .filter(|(key, _)| !DENIED_ENVIRONMENT.contains(&key.as_str()) && !OF_SYSTEMD.contains(&key.as_str()))
        .collect()
});

/// The inputs from which a task's environment is derived.
pub(super) struct Inputs<'a> {
    pub(super) alloc: &'a AllocContext,
    pub(super) group: &'a TaskGroup,
    pub(super) task: &'a Task,
    pub(super) node: &'a Node,
    pub(super) region: &'a str,
    pub(super) cgroup_parent: Option<&'a str>,
    pub(super) resources: &'a Resources,
    pub(super) dirs: &'a TaskDirs,
    pub(super) isolation: FsIsolation,
    /// The endpoint that it must listen on, if it is a storage plugin.
    pub(super) csi_endpoint: Option<String>,
    /// Its network, if it has one of its own.
    pub(super) network: Option<&'a NetworkStatus>,
}

/// Returns the whole environment of a task; `denied` are further variables of the agent that it must not inherit.
pub(super) fn environment(inputs: &Inputs<'_>, denied: &[String]) -> Env {
    let mut env = Env::new();
    names(inputs, &mut env);
    limits(inputs, &mut env);
    env.extend(inputs.csi_endpoint.clone().map(|endpoint| ("CSI_ENDPOINT".to_owned(), endpoint)));
    add_ports(inputs.alloc, inputs.group, inputs.task, inputs.network, &mut env);
    metadata(inputs.alloc, inputs.group, inputs.task, (inputs.node, inputs.region), &mut env);
    env.extend(upstream_variables(inputs.group, &Scope::new(inputs.node, inputs.region, &env, &NO_SECRETS)));
    if inputs.alloc.paths.is_some() && inputs.isolation != FsIsolation::Image {
        let mut inherited = inherit(&HOST, denied, inputs.isolation);
        inherited.extend(env);
        env = inherited;
    }
    env.extend(variables(&inputs.alloc.assigned, &inputs.task.name));
    let secrets = inputs.alloc.credentials.secrets(&inputs.task.name);
    let scope = Scope::new(inputs.node, inputs.region, &env, &secrets);
    let own = scope.block(inputs.task.env.iter());
    env.extend(own);
    env.extend(fixed_variables(&inputs.alloc.assigned, &inputs.task.name, inputs.isolation));
    env
}

/// The part of the agent's environment that a task gets.
fn inherit(host: &Env, denied: &[String], isolation: FsIsolation) -> Env {
    let mut env = host.clone();
    for key in denied {
        env.remove(key);
    }
    if isolation == FsIsolation::Chroot {
        // The agent's directory for temporary files is not in the task's root.
        for (_, path) in env.iter_mut().filter(|(key, _)| ["TMPDIR", "TMP", "TEMP"].contains(&key.as_str())) {
            "/tmp".clone_into(path);
        }
    }
    env
}

/// Returns what the services of a group, or of one of its tasks, are interpolated with. Limits, directories, inner
/// addresses and rendered variables are only there once the task has started.
pub(crate) fn service_environment(
    alloc: &AllocContext,
    group: &TaskGroup,
    task: Option<&Task>,
    node: &Node,
    region: &str,
) -> Env {
    if let Some(env) = task.and_then(|task| alloc.credentials.service_environment(&task.name)) {
        return env;
    }

    let mut env = Env::new();
    let none = Task::default();
    let task = task.unwrap_or(&none);
    who(alloc, task, node, region, &mut env);
    add_ports(alloc, group, task, None, &mut env);
    metadata(alloc, group, task, (node, region), &mut env);
    let scope = Scope::new(node, region, &env, &NO_SECRETS);
    let own = scope.block(task.env.iter());
    env.extend(own);
    env
}

fn names(inputs: &Inputs<'_>, env: &mut Env) {
    let Inputs { alloc, dirs, isolation, .. } = inputs;
    let (shared, local, secrets) = match isolation {
        FsIsolation::None => (dirs.shared.as_path(), dirs.local.as_path(), dirs.secrets.as_path()),
        FsIsolation::Chroot | FsIsolation::Image => {
            (Path::new("/alloc"), Path::new("/local"), Path::new("/secrets"))
        }
    };
    let mut put = |key: &str, value: String| {
        if !value.is_empty() {
            env.insert(key.to_owned(), value);
        }
    };
    put("NOMAD_ALLOC_DIR", shared.to_string_lossy().into_owned());
    put("NOMAD_TASK_DIR", local.to_string_lossy().into_owned());
    put("NOMAD_SECRETS_DIR", secrets.to_string_lossy().into_owned());
    for (key, value) in alloc.credentials.environment(inputs.task, secrets) {
        put(&key, value);
    }
    put("NOMAD_PARENT_CGROUP", inputs.cgroup_parent.unwrap_or_default().to_owned());
    who(alloc, inputs.task, inputs.node, inputs.region, env);
}

/// Adds the variables that identify a task.
fn who(alloc: &AllocContext, task: &Task, node: &Node, region: &str, env: &mut Env) {
    let id = alloc.id.to_string();
    let mut put = |key: &str, value: String| {
        if !value.is_empty() {
            env.insert(key.to_owned(), value);
        }
    };
    put("NOMAD_SHORT_ALLOC_ID", id[..8].to_owned());
    put("NOMAD_ALLOC_ID", id);
    put("NOMAD_ALLOC_NAME", alloc.name());
    put("NOMAD_ALLOC_INDEX", alloc.index.to_string());
    put("NOMAD_TASK_NAME", task.name.clone());
    put("NOMAD_GROUP_NAME", alloc.group.to_string());
    put("NOMAD_JOB_ID", alloc.job.id.clone());
    put("NOMAD_JOB_NAME", alloc.job.name.clone());
    put("NOMAD_JOB_PARENT_ID", alloc.job.parent_id.clone());
    put("NOMAD_DC", node.datacenter.to_string());
    put("NOMAD_REGION", region.to_owned());
    put("NOMAD_NAMESPACE", alloc.job.namespace.clone());

    if let Some(gang) = alloc.job.gang_of(&alloc.group) {
        env.extend(gang_env::variables(&gang, gang.rank(&alloc.group, alloc.index), alloc.roster.as_deref()));
    }
}

fn limits(inputs: &Inputs<'_>, env: &mut Env) {
    let resources = inputs.resources;
    // Nomad reports the whole reservation, which includes the secrets directory.
    let secrets_mb = inputs.task.resources.as_ref().map_or(0, |requested| requested.secrets_mb);
    let memory_mb = resources.memory_mb.saturating_add_signed(secrets_mb);
    env.insert("NOMAD_MEMORY_LIMIT".to_owned(), memory_mb.to_string());
    env.insert("NOMAD_CPU_LIMIT".to_owned(), resources.cpu_mhz.to_string());
    if let Some(max) = resources.memory_max_mb {
        env.insert("NOMAD_MEMORY_MAX_LIMIT".to_owned(), max.to_string());
    }
    env.insert("NOMAD_CPU_CORES".to_owned(), resources.cores.clone().unwrap_or_default());
}

/// The ports that a task knows by their labels, and those of other tasks' own networks by task and label.
fn add_ports(
    alloc: &AllocContext,
    group: &TaskGroup,
    task: &Task,
    network: Option<&NetworkStatus>,
    env: &mut Env,
) {
    for owner in &group.tasks {
        for port in own_ports(&alloc.assigned, owner) {
            let (label, ip) = (clean(&port.label), port.host_ip.to_string());
            if owner.name == task.name {
                let family = if ip.contains(':') { "IPv6" } else { "IPv4" };
                env.insert(format!("NOMAD_{family}_{label}"), ip);
            } else {
                let name = format!("{}_{label}", clean(&owner.name));
                env.insert(format!("NOMAD_ADDR_{name}"), address(&ip, port.value));
                env.insert(format!("NOMAD_PORT_{name}"), port.value.to_string());
                env.insert(format!("NOMAD_IP_{name}"), ip);
            }
        }
    }
    for port in known_ports(&alloc.assigned, group, Some(task)) {
        add_port(&port, env);
        if let Some(network) = network {
            add_inner_address(&port, network, env);
        }
    }
}

/// Adds the variables of a port: tasks listen on `PORT`, and others reach them at `ADDR`.
fn add_port(port: &AssignedPort, env: &mut Env) {
    let label = clean(&port.label);
    let inner = if port.to > 0 { port.to } else { port.value };
    let outer = address(&port.host_ip, port.value);
    let mut put = |family: &str, label: &str, value: &str| {
        env.insert(format!("NOMAD_{family}_{label}"), value.to_owned());
    };
    put("IP", &label, &port.host_ip);
    put("PORT", &label, &inner.to_string());
    put("ADDR", &label, &outer);
    put("HOST_PORT", &label, &port.value.to_string());
    // Nomad has these under the label as it is written.
    for label in [&*label, &*port.label] {
        put("HOST_IP", label, &port.host_ip);
        put("HOST_ADDR", label, &outer);
        put("ALLOC_PORT", label, &inner.to_string());
    }
}

/// Adds the variables for a port's address within the allocation's own network.
fn add_inner_address(port: &AssignedPort, network: &NetworkStatus, env: &mut Env) {
    let inner = if port.to > 0 { port.to } else { port.value };
    for label in [clean(&port.label), port.label.to_string()] {
        let mut put =
            |family: &str, value: String| env.insert(format!("NOMAD_ALLOC_{family}_{label}"), value);
        put("INTERFACE", network.interface.to_string());
        put("IP", network.address.to_string());
        put("ADDR", address(&network.address, inner));
    }
}

pub(super) fn address(ip: &str, port: u16) -> String {
    match ip.parse() {
        Ok(IpAddr::V6(ip)) => format!("[{ip}]:{port}"),
        _ => format!("{ip}:{port}"),
    }
}

/// Metadata of job, group and task; the innermost wins. Keys appear as they are, cleaned, and in upper case.
fn metadata(alloc: &AllocContext, group: &TaskGroup, task: &Task, place: (&Node, &str), env: &mut Env) {
    let job = &alloc.job;
    let optional = job.parameterized.iter().flat_map(|rules| &rules.meta_optional);
    let mut merged: BTreeMap<&str, &str> = optional.map(|key| (key.as_str(), "")).collect();
    for meta in [&job.meta, &group.meta, &task.meta] {
        merged.extend(meta.iter().map(|(key, value)| (key.as_str(), value.as_str())));
    }
    let scope = Scope::new(place.0, place.1, env, &NO_SECRETS);
    let values = scope.block(merged);
    for (key, value) in values {
        for name in [key.clone(), clean(&key), clean(&key.to_uppercase())] {
            env.insert(format!("NOMAD_META_{name}"), value.clone());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_task_with_its_own_root_has_its_own_temporary_files() {
        let host = Env::from([("TMPDIR".to_owned(), "/tmp/user/0".to_owned())]);
        assert_eq!(inherit(&host, &[], FsIsolation::Chroot)["TMPDIR"], "/tmp");
        assert_eq!(inherit(&host, &[], FsIsolation::None), host);
        assert!(inherit(&host, &["TMPDIR".to_owned()], FsIsolation::Chroot).is_empty());
    }
}
