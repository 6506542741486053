//! Resolved tasks: every reference replaced, ready for a driver.

use std::collections::BTreeMap;
use std::os::unix::fs::FileTypeExt;
use std::path::PathBuf;
use std::sync::Arc;

use driver::{
    Device, Driver, FsIsolation, LogConfig, Mount, Propagation, Resources, TaskConfig, TaskDirs, TaskPort,
};
use model::{
    AssignedPort, AttachmentMode, CheckType, Nanos, Node, PropagationMode, Task, VolumeMount, VolumeType,
};

use super::dev_endpoint::dev_endpoint;
use super::driver_config::{EvaluateError, evaluate};
use super::env::{Inputs, environment};
use super::env_file::env_of_templates;
use super::interpolate::Scope;
use super::long_metadata::take_long;
use super::ports::{known_ports, publish_own_ports};
use super::{AllocContext, TemplateError};
use crate::devices::fixed_variables;
use crate::shared::Shared;
use crate::shared::credentials::TaskCredentials;
use crate::shared::csi_mounts::Mounts;
use crate::state_db::Network;
use crate::{Config, csi};

/// Files kept per stream, and their size in MB, when the job says nothing.
const LOG_FILES: (i64, i64) = (10, 10);

/// An error that prevents a task from ever starting here.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ResolveError {
    /// The job has no such task.
    #[error("the job has no task {0:?}")]
    NoSuchTask(String),
    /// A volume of the task is not on this node any more.
    #[error("volume {name:?} ({source_name:?}) is not on this node")]
    NoVolume {
        /// Name in the job.
        name: String,
        /// Name on the node.
        source_name: String,
    },
    /// The driver's tasks see the host's files as they are.
    #[error("driver {0} cannot mount volumes: its tasks have no root of their own")]
    NoRoot(String),
    /// The `config` block is no block.
    #[error("the config of the task is not a block")]
    Config,
    /// The expressions in the `config` block.
    #[error("cannot evaluate the config of the task: {0}")]
    Evaluate(EvaluateError),
    /// A rendered environment.
    #[error("cannot read an environment that a template rendered")]
    Environment(#[source] Box<TemplateError>),
}

/// A task and what is around it, before it runs.
pub(crate) struct Scene {
    /// The node that it runs on.
    pub(crate) node: Arc<Node>,
    /// Its environment, as far as its job has it.
    pub(crate) env: BTreeMap<String, String>,
    /// The same with the host's paths, for what the client does for it.
    pub(crate) host_env: BTreeMap<String, String>,
    /// The user that it runs as when its job names none.
    pub(crate) default_user: Option<String>,
    /// Its secrets, as `name.key`.
    pub(crate) secrets: Arc<BTreeMap<String, String>>,
}

impl Scene {
    /// Describes a task of an allocation here.
    pub(crate) fn of(shared: &Shared, alloc: &AllocContext, name: &str) -> Result<Self, ResolveError> {
        let node = shared.node.current();
        let driver = alloc.driver(&shared.drivers, name);
        let isolation =
            driver.as_ref().map_or(FsIsolation::None, |driver| driver.capabilities().fs_isolation);
        let network = shared.networks.of(alloc.id);
        let own =
            |isolation| job_environment(&shared.config, &node, alloc, name, isolation, network.as_ref());
        Ok(Self {
            env: own(isolation)?,
            host_env: own(FsIsolation::None)?,
            secrets: alloc.credentials.secrets(name),
            default_user: driver.and_then(|driver| driver.default_user().map(str::to_owned)),
            node,
        })
    }
}

/// The environment of a task without what was rendered for it.
fn job_environment(
    config: &Config,
    node: &Node,
    alloc: &AllocContext,
    name: &str,
    isolation: FsIsolation,
    network: Option<&Network>,
) -> Result<BTreeMap<String, String>, ResolveError> {
    let no_such_task = || ResolveError::NoSuchTask(name.to_owned());
    let group = alloc.task_group().ok_or_else(no_such_task)?;
    let task = group.task(name).ok_or_else(no_such_task)?;
    let inputs = Inputs {
        alloc,
        group,
        task,
        node,
        region: &config.region,
        cgroup_parent: config.cgroup_parent.as_deref(),
        resources: &resources(task, alloc, node),
        dirs: &alloc.paths.as_ref().map_or_else(nowhere, |paths| paths.task(name)),
        isolation,
        csi_endpoint: csi::endpoint_variable(&config.state_dir, alloc, task, isolation),
        network: network.and_then(|network| network.status.as_ref()),
    };
    Ok(environment(&inputs, &config.drivers.denied_environment))
}

/// Returns what templates rendered for the environment of a task.
fn rendered_environment(
    config: &Config,
    node: &Node,
    alloc: &AllocContext,
    task: &Task,
    network: Option<&Network>,
) -> Result<BTreeMap<String, String>, ResolveError> {
    let Some(paths) = alloc.paths.as_ref().filter(|_| task.templates.iter().any(|one| one.env)) else {
        return Ok(BTreeMap::new());
    };
    let host_env = job_environment(config, node, alloc, &task.name, FsIsolation::None, network)?;
    let secrets = alloc.credentials.secrets(&task.name);
    let scope = Scope::new(node, &config.region, &host_env, &secrets);
    let rendered = task.templates.iter().filter(|one| one.env).map(|one| scope.text(&one.destination));
    let rendered = env_of_templates(paths, &task.name, rendered);
    rendered.map_err(|error| ResolveError::Environment(Box::new(error)))
}

/// Records the environment of a task that starts or was taken over, for the services and script checks that refer to it.
pub(crate) fn record_service_environment(shared: &Shared, alloc: &AllocContext, name: &str) {
    let (Some(group), Some(task)) = (alloc.task_group(), alloc.task(name)) else { return };
    let mut group_checks = group.services.iter().flat_map(|service| &service.checks);
    if task.services.is_empty()
        && !group_checks.any(|check| check.check_type.known_in_any_case() == Some(CheckType::Script))
    {
        return;
    }

    let (config, node, network) = (&shared.config, shared.node.current(), shared.networks.of(alloc.id));
    let driver = alloc.driver(&shared.drivers, name);
    let isolation = driver.map_or(FsIsolation::None, |driver| driver.capabilities().fs_isolation);
    // Registrations are public, so they get neither tokens nor the values of `secret` blocks.
    let public = AllocContext { credentials: TaskCredentials::default(), ..alloc.clone() };
    let Ok(mut env) = job_environment(config, &node, &public, name, isolation, network.as_ref()) else {
        return;
    };

    match rendered_environment(config, &node, alloc, task, network.as_ref()) {
        Ok(rendered) => env.extend(rendered),
        Err(error) => {
            tracing::warn!(alloc = %alloc.id, task = name, %error, "services lack rendered variables")
        }
    }
    alloc.credentials.put_service_environment(name, env);
}

/// Returns the variables whose values a driver may quote in an error, since they are in the task's configuration.
fn interpolated(mut variables: BTreeMap<String, String>, task: &TaskConfig) -> BTreeMap<String, String> {
    let mut texts: Vec<&str> = task.config.values().flat_map(integrations::strings).collect();
    texts.extend(task.user.as_deref());
    texts.extend(task.mounts.iter().map(|mount| mount.target.as_str()));
    variables.retain(|_, value| texts.iter().any(|text| text.contains(value.as_str())));
    variables
}

/// Resolves a task of an allocation on `node`.
pub(crate) fn resolve(
    shared: &Shared,
    node: &Node,
    alloc: &AllocContext,
    name: &str,
    driver: &dyn Driver,
    network: Option<&Network>,
) -> Result<TaskConfig, ResolveError> {
    let config = &shared.config;
    let no_such_task = || ResolveError::NoSuchTask(name.to_owned());
    let group = alloc.task_group().ok_or_else(no_such_task)?;
    let task = group.task(name).ok_or_else(no_such_task)?;
    let resources = resources(task, alloc, node);
    let dirs = alloc.paths.as_ref().map_or_else(nowhere, |paths| paths.task(name));
    let mut env = job_environment(config, node, alloc, name, driver.capabilities().fs_isolation, network)?;
    let rendered = rendered_environment(config, node, alloc, task, network)?;
    env.extend(rendered.clone());
    env.extend(fixed_variables(&alloc.assigned, name, driver.capabilities().fs_isolation));
    let secrets = alloc.credentials.secrets(name);
    let scope = Scope::new(node, &config.region, &env, &secrets);
    let mut block = match &task.config {
        None => driver::ConfigMap::new(),
        Some(any) => {
            let entries = any.entries().ok_or(ResolveError::Config)?;
            entries.iter().map(|(key, value)| (key.clone(), value.clone())).collect()
        }
    };
    evaluate(&mut block, &scope).map_err(ResolveError::Evaluate)?;
    publish_own_ports(&alloc.assigned, task, &mut block);
    // A simulated node claims drivers that it does not have: their tasks run for ever.
    let block = if task.driver == driver.name() { block } else { for_ever() };
    let user = Some(scope.text(&task.user)).filter(|user| !user.is_empty());
    let mounts = if alloc.paths.is_some() {
        mounts(&shared.csi_mounts, alloc, task, &scope, driver)?
    } else {
        Vec::new()
    };
    take_long(&mut env);
    let resolved = TaskConfig {
        id: alloc.task_id(name),
        config: block,
        user,
        env,
        resources,
        dirs,
        logs: logs(task, alloc),
        kill_signal: task.kill_signal.parse().ok(),
        kill_timeout: task.kill_timeout.max(Nanos::ZERO).to_duration().min(config.max_kill_timeout),
        ports: known_ports(&alloc.assigned, group, Some(task)).iter().map(task_port).collect(),
        labels: labels(node, alloc, name),
        may_pull: true,
        cgroup_parent: config.cgroup_parent.clone(),
        mounts,
        devices: block_devices(&shared.csi_mounts, alloc, task),
        network: network
            .map(|network| network.of_tasks(group, &config.network, dev_endpoint(shared, alloc, name))),
    };
    if !rendered.is_empty() {
        alloc.credentials.put_interpolated(name, interpolated(rendered, &resolved));
    }
    Ok(resolved)
}

/// Returns a port as drivers take it.
pub(crate) fn task_port(port: &AssignedPort) -> TaskPort {
    TaskPort {
        label: port.label.to_string(),
        host_ip: port.host_ip.to_string(),
        value: port.value,
        to: port.to,
    }
}

fn labels(node: &Node, alloc: &AllocContext, task: &str) -> BTreeMap<String, String> {
    let rows = [
        ("job_id", alloc.job.id.as_str()),
        ("job_name", alloc.job.name.as_str()),
        ("namespace", alloc.job.namespace.as_str()),
        ("node_id", &node.id.to_string()),
        ("node_name", &node.name),
        ("task_group_name", &alloc.group),
        ("task_name", task),
    ];
    rows.into_iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
}

/// The volumes that a task mounts, with their paths on this node.
fn mounts(
    csi: &Mounts,
    alloc: &AllocContext,
    task: &Task,
    scope: &Scope<'_>,
    driver: &dyn Driver,
) -> Result<Vec<Mount>, ResolveError> {
    if !task.volume_mounts.is_empty() && driver.capabilities().fs_isolation == FsIsolation::None {
        return Err(ResolveError::NoRoot(driver.name().to_owned()));
    }
    let asked = alloc.task_group().map(|group| &group.volumes);
    let mount = |mount: &VolumeMount| {
        let ask = asked.and_then(|asked| asked.get(&mount.volume));
        let source = ask.map(|ask| ask.source_of(alloc.index)).unwrap_or_default();
        let volume = ask.and_then(|ask| {
            if ask.volume_type == VolumeType::Csi {
                return Some((csi.path_of(alloc, ask)?, ask.read_only));
            }
            let volume = scope.node.host_volumes.get(&*source)?;
            Some((PathBuf::from(&*volume.path), ask.read_only || volume.read_only))
        });
        let (source, read_only) = volume.ok_or_else(|| ResolveError::NoVolume {
            name: mount.volume.clone(),
            source_name: source.to_string(),
        })?;
        Ok(Mount {
            source,
            target: scope.text(&mount.destination),
            read_only: read_only || mount.read_only,
            propagation: match mount.propagation_mode.known() {
                Some(PropagationMode::HostToTask) => Propagation::HostToTask,
                Some(PropagationMode::Bidirectional) => Propagation::Bidirectional,
                Some(PropagationMode::Private) | None => Propagation::Private,
            },
            selinux_label: mount.selinux_label.to_string(),
        })
    };
    task.volume_mounts.iter().map(mount).collect()
}

/// The mounted volumes of a task that are block devices, which it must be allowed to open.
fn block_devices(csi: &Mounts, alloc: &AllocContext, task: &Task) -> Vec<Device> {
    let asks = task.volume_mounts.iter().filter_map(|mount| alloc.task_group()?.volumes.get(&mount.volume));
    let paths = asks
        .filter(|ask| ask.attachment_mode == AttachmentMode::BlockDevice)
        .filter_map(|ask| csi.path_of(alloc, ask));
    let devices = paths.filter(|path| path.metadata().is_ok_and(|found| found.file_type().is_block_device()));
    devices.map(|path| Device::at(&path.to_string_lossy())).collect()
}

fn for_ever() -> driver::ConfigMap {
    [("run_for".to_owned(), serde_json::Value::from("87600h"))].into_iter().collect()
}

fn nowhere() -> TaskDirs {
    let none = PathBuf::new;
    TaskDirs { alloc: none(), shared: none(), task: none(), local: none(), secrets: none() }
}

pub(crate) fn resources(task: &Task, alloc: &AllocContext, node: &Node) -> Resources {
    let positive = |number: i64| u64::try_from(number).unwrap_or(0);
    let Some(requested) = &task.resources else { return Resources::default() };
    let exclusive = alloc.assigned.exclusive.as_deref();
    let own = exclusive.and_then(|exclusive| exclusive.tasks.iter().find(|own| *own.task == *task.name));
    let has_nvidia_gpus = own.is_some_and(|own| own.devices.iter().any(|device| &*device.vendor == "nvidia"));
    let own = own.filter(|own| !own.cores.is_empty());
    let list = |cores: &[u16]| cores.iter().map(u16::to_string).collect::<Vec<_>>().join(",");
    Resources {
        cpu_mhz: own.map_or_else(|| positive(requested.cpu), |own| u64::from(own.cpu_shares)),
        cores: own.map(|own| list(&own.cores)),
        core_mhz: core_mhz(node),
        has_nvidia_gpus,
        memory_mb: positive(requested.memory_mb),
        memory_max_mb: match requested.memory_max_mb {
            _ if !alloc.assigned.memory_max => None,
            0 => None,
            // No limit of its own means the node's memory.
            max if max < 0 => Some(node.resources.memory_mb),
            max => Some(positive(max) + positive(requested.secrets_mb)),
        },
    }
}

/// Returns the MHz of one core of the node, as the scheduler counts them.
fn core_mhz(node: &Node) -> u64 {
    let cores = u64::try_from(node.resources.cores.len()).unwrap_or(0);
    u64::from(node.resources.cpu_mhz).checked_div(cores).unwrap_or(0)
}

fn logs(task: &Task, alloc: &AllocContext) -> LogConfig {
    let narrow = |number: i64, default: i64| {
        u32::try_from(number)
            .ok()
            .filter(|number| *number > 0)
            .unwrap_or_else(|| u32::try_from(default).unwrap_or(1))
    };
    let asked = task.log_config.as_ref();
    LogConfig {
        disabled: alloc.paths.is_none() || asked.is_some_and(|logs| logs.disabled),
        dir: alloc.paths.as_ref().map(|paths| paths.logs()).unwrap_or_default(),
        max_files: narrow(asked.map_or(0, |logs| logs.max_files), LOG_FILES.0),
        max_file_size_mb: narrow(asked.map_or(0, |logs| logs.max_file_size_mb), LOG_FILES.1),
    }
}
