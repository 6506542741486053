//! Limits and rights of a container, from what the task asks for and the agent allows.

use bollard::models::{DeviceMapping, HostConfig, ResourcesUlimits};
use driver::{Resources, StartError, TaskConfig};
use sandbox::isolate::CapabilitySet;

use crate::config::Config;
use crate::daemon::Connection;
use crate::settings::DockerSettings;

/// Length of the periods in which CPU time is counted, in microseconds.
const PERIOD: i64 = 100_000;
/// The least that the kernel accepts: microseconds of a period, and shares.
const LEAST_QUOTA: i64 = 1_000;
const LEAST_SHARES: u64 = 2;
const MOST_SHARES: u64 = 262_144;
/// Set by the client when a task got instances of a GPU.
const GPUS: &str = "NVIDIA_VISIBLE_DEVICES";

/// Sets memory, CPU and processes.
///
/// # Errors
/// [`StartError::Fatal`] for a limit that cannot be worked out here.
pub(crate) fn set(
    host: &mut HostConfig,
    settings: &DockerSettings,
    config: &Config,
    task: &TaskConfig,
) -> Result<(), StartError> {
    let resources = &task.resources;
    memory(host, config, resources);
    host.cpu_shares = signed(resources.cpu_mhz.clamp(LEAST_SHARES, MOST_SHARES));
    host.cpuset_cpus = resources.cores.clone().or_else(|| config.filled("cpuset_cpus"));
    if config.on("cpu_hard_limit") {
        let period = config.int("cpu_cfs_period").unwrap_or(PERIOD);
        if resources.core_mhz == 0 {
            let text = "cpu_hard_limit: the speed of this node's cores is not known";
            return Err(StartError::Fatal(text.to_owned()));
        }
        let share = resources.cpu_mhz as f64 / resources.core_mhz as f64;
        host.cpu_period = Some(period);
        host.cpu_quota = Some(((period as f64 * share) as i64).max(LEAST_QUOTA));
    }
    let positive = |number: i64| Some(number).filter(|number| *number > 0);
    host.pids_limit = config.int("pids_limit").and_then(positive).or_else(|| positive(settings.pids_limit));
    host.oom_score_adj = config.int("oom_score_adj").or(Some(settings.oom_score_adj));
    let ulimit = |(name, (soft, hard)): (&String, &(i64, i64))| ResourcesUlimits {
        name: Some(name.clone()),
        soft: Some(*soft),
        hard: Some(*hard),
    };
    host.ulimits = Some(config.ulimits.iter().map(ulimit).collect());
    Ok(())
}

/// Returns the devices that a task asks for, and those reserved for it.
pub(crate) fn devices(config: &Config, task: &TaskConfig) -> Vec<DeviceMapping> {
    let device = |device: driver::config::Decoded| {
        let path = device.text("host_path");
        let given = |key: &str| device.text(key).filter(|text| !text.is_empty());
        DeviceMapping {
            path_in_container: given("container_path").or_else(|| path.clone()),
            path_on_host: path,
            cgroup_permissions: given("cgroup_permissions").or_else(|| Some("rwm".to_owned())),
        }
    };
    let own = task.devices.iter().map(|file| DeviceMapping {
        path_in_container: Some(file.task_path.clone()),
        path_on_host: Some(file.host_path.clone()),
        cgroup_permissions: Some(file.permissions.clone()),
    });
    let asked = config.blocks("devices").unwrap_or_default().into_iter().map(device);
    asked.chain(own).collect()
}

/// Sets the memory limits: the task's request is reserved for it, and its maximum is the hard limit. It never swaps.
fn memory(host: &mut HostConfig, config: &Config, resources: &Resources) {
    let own_limit = config.int("memory_hard_limit").and_then(|mb| u64::try_from(mb).ok()).unwrap_or(0);
    let most = resources.memory_max_mb.unwrap_or(0).max(own_limit).max(resources.memory_mb);
    if most == 0 {
        return;
    }
    host.memory = signed(most << 20);
    host.memory_swap = host.memory;
    if most > resources.memory_mb {
        host.memory_reservation = signed(resources.memory_mb << 20);
    }
}

/// Sets capabilities, namespaces shared with the host, and the runtime.
///
/// # Errors
/// [`StartError::Fatal`] naming what the agent does not allow.
pub(crate) fn allow(
    host: &mut HostConfig,
    settings: &DockerSettings,
    config: &Config,
    task: &TaskConfig,
    connection: &Connection,
) -> Result<(), StartError> {
    let fatal = |text: String| Err(StartError::Fatal(text));
    let privileged = config.on("privileged");
    if privileged && !settings.allow_privileged {
        return fatal("privileged containers are not allowed on this node (allow_privileged)".to_owned());
    }
    host.privileged = Some(privileged);
    if !privileged {
        let granted = capabilities(settings, config)?;
        host.cap_drop = Some(vec!["ALL".to_owned()]);
        let names = granted.to_string().to_ascii_uppercase();
        host.cap_add = Some(names.split(", ").filter(|name| !name.is_empty()).map(str::to_owned).collect());
    }
    for (key, kind) in
        [("pid_mode", "pid"), ("ipc_mode", "ipc"), ("userns_mode", "userns"), ("uts_mode", "uts")]
    {
        let Some(mode) = config.filled(key) else { continue };
        let listed = settings.allowed_modes.get(kind).is_some_and(|modes| modes.contains(&mode));
        if mode == "host" && !listed && !settings.allow_privileged {
            return fatal(format!(
                "{key} \"host\" is not allowed on this node (allowed_modes, allow_privileged)"
            ));
        }
        match kind {
            "pid" => host.pid_mode = Some(mode),
            "ipc" => host.ipc_mode = Some(mode),
            "userns" => host.userns_mode = Some(mode),
            _ => host.uts_mode = Some(mode),
        }
    }
    let gpus = task.env.get(GPUS).is_some_and(|ids| !matches!(ids.as_str(), "" | "none" | "void"));
    let wanted = config.filled("runtime").or_else(|| gpus.then(|| settings.nvidia_runtime.clone()));
    if let Some(runtime) = &wanted {
        if !settings.allow_runtimes.contains(runtime) {
            return fatal(format!("runtime {runtime:?} is not allowed on this node (allow_runtimes)"));
        }
        let known = connection.runtimes();
        if !known.contains(runtime) {
            let text = format!("the Docker daemon has no runtime {runtime:?}, only {}", known.join(", "));
            return fatal(text);
        }
    }
    host.runtime = wanted;
    Ok(())
}

/// Returns the default, what is asked for and allowed, without what is dropped.
pub(crate) fn capabilities(settings: &DockerSettings, config: &Config) -> Result<CapabilitySet, StartError> {
    let set = |key: &str| {
        let names = config.text_list(key).unwrap_or_default();
        CapabilitySet::parse(&names).map_err(|error| StartError::Fatal(format!("{key}: {error}")))
    };
    let (added, dropped) = (set("cap_add")?, set("cap_drop")?);
    let refused = added.without(settings.allow_caps);
    if added != CapabilitySet::ALL && !refused.is_empty() {
        let text = format!("driver does not allow the following capabilities: {refused}");
        return Err(StartError::Fatal(text));
    }
    // `all` means all that is allowed.
    let most = CapabilitySet::of_tasks().union(added).intersection(settings.allow_caps);
    Ok(most.without(dropped))
}

fn signed(number: u64) -> Option<i64> {
    i64::try_from(number).ok()
}
