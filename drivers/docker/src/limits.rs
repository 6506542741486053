//! Limits and rights of a container, from what the task asks for and the agent allows.

use driver::{Resources, StartError, TaskConfig};
use sandbox::isolate::{CapabilityChange, CapabilitySet};
use serde_json::{Value, json};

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
    host: &mut Value,
    settings: &DockerSettings,
    config: &Config,
    task: &TaskConfig,
) -> Result<(), StartError> {
    let resources = &task.resources;
    memory(host, config, resources);
    host["CpuShares"] = signed(resources.cpu_mhz.clamp(LEAST_SHARES, MOST_SHARES)).into();
    host["CpusetCpus"] = resources.cores.clone().or_else(|| config.filled("cpuset_cpus")).into();
    if config.on("cpu_hard_limit") {
        let period = config.int("cpu_cfs_period").unwrap_or(PERIOD);
        if resources.core_mhz == 0 {
            let text = "cpu_hard_limit: the speed of this node's cores is not known";
            return Err(StartError::Fatal(text.to_owned()));
        }
        let share = resources.cpu_mhz as f64 / resources.core_mhz as f64;
        host["CpuPeriod"] = period.into();
        host["CpuQuota"] = ((period as f64 * share) as i64).max(LEAST_QUOTA).into();
    }
    let positive = |number: i64| Some(number).filter(|number| *number > 0);
    host["PidsLimit"] =
        config.int("pids_limit").and_then(positive).or_else(|| positive(settings.pids_limit)).into();
    host["OomScoreAdj"] = config.int("oom_score_adj").or(Some(settings.oom_score_adj)).into();
    let ulimit =
        |(name, (soft, hard)): (&String, &(i64, i64))| json!({ "Name": name, "Soft": soft, "Hard": hard });
    host["Ulimits"] = config.ulimits.iter().map(ulimit).collect();
    Ok(())
}

/// Returns the devices that a task asks for, and those reserved for it.
pub(crate) fn devices(config: &Config, task: &TaskConfig) -> Vec<Value> {
    let device = |device: driver::config::Decoded| {
        let path = device.text("host_path");
        let given = |key: &str| device.text(key).filter(|text| !text.is_empty());
        let inner = given("container_path").or_else(|| path.clone());
        mapping(path.as_deref(), inner.as_deref(), given("cgroup_permissions").as_deref().unwrap_or("rwm"))
    };
    let own = task
        .devices
        .iter()
        .map(|file| mapping(Some(&file.host_path), Some(&file.task_path), &file.permissions));
    let asked = config.blocks("devices").unwrap_or_default().into_iter().map(device);
    asked.chain(own).collect()
}

fn mapping(on_host: Option<&str>, in_container: Option<&str>, permissions: &str) -> Value {
    json!({ "PathOnHost": on_host, "PathInContainer": in_container, "CgroupPermissions": permissions })
}

/// Sets the memory limits: the task's request is reserved for it, and its maximum is the hard limit. It never swaps.
fn memory(host: &mut Value, config: &Config, resources: &Resources) {
    let own_limit = config.int("memory_hard_limit").and_then(|mb| u64::try_from(mb).ok()).unwrap_or(0);
    let most = resources.memory_max_mb.unwrap_or(0).max(own_limit).max(resources.memory_mb);
    if most == 0 {
        return;
    }
    host["Memory"] = signed(most << 20).into();
    host["MemorySwap"] = signed(most << 20).into();
    if most > resources.memory_mb {
        host["MemoryReservation"] = signed(resources.memory_mb << 20).into();
    }
}

/// Sets capabilities, namespaces shared with the host, and the runtime.
///
/// # Errors
/// [`StartError::Fatal`] naming what the agent does not allow.
pub(crate) fn allow(
    host: &mut Value,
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
    host["Privileged"] = privileged.into();
    if !privileged {
        let granted = capabilities(settings, config)?;
        host["CapDrop"] = json!(["ALL"]);
        let names = granted.to_string().to_ascii_uppercase();
        host["CapAdd"] = names.split(", ").filter(|name| !name.is_empty()).collect();
    }
    for (key, kind, field) in [
        ("pid_mode", "pid", "PidMode"),
        ("ipc_mode", "ipc", "IpcMode"),
        ("userns_mode", "userns", "UsernsMode"),
        ("uts_mode", "uts", "UTSMode"),
    ] {
        let Some(mode) = config.filled(key) else { continue };
        let listed = settings.allowed_modes.get(kind).is_some_and(|modes| modes.contains(&mode));
        if mode == "host" && !listed && !settings.allow_privileged {
            return fatal(format!(
                "{key} \"host\" is not allowed on this node (allowed_modes, allow_privileged)"
            ));
        }
        host[field] = mode.into();
    }
    // A job may set the variable itself, and must then run on a node without GPUs too.
    let nvidia = &settings.nvidia_runtime;
    let is_available = connection.info.runtimes.contains(nvidia) && settings.allow_runtimes.contains(nvidia);
    let gpus = (task.resources.has_nvidia_gpus || (is_available && settings.allow_unreserved_gpus))
        && task.env.get(GPUS).is_some_and(|ids| !matches!(ids.as_str(), "" | "none" | "void"));
    let wanted = config.filled("runtime").or_else(|| gpus.then(|| settings.nvidia_runtime.clone()));
    if let Some(runtime) = &wanted {
        if !settings.allow_runtimes.contains(runtime) {
            return fatal(format!("runtime {runtime:?} is not allowed on this node (allow_runtimes)"));
        }
        let known = &connection.info.runtimes;
        if !known.contains(runtime) {
            let text = format!("the Docker daemon has no runtime {runtime:?}, only {}", known.join(", "));
            return fatal(text);
        }
    }
    host["Runtime"] = wanted.into();
    Ok(())
}

/// Returns the container's environment. NVIDIA's runtime shows whatever cards it names, or those that the image names.
pub(crate) fn environment(
    settings: &DockerSettings,
    task: &TaskConfig,
    connection: &Connection,
) -> Vec<String> {
    let mut env = task.env.clone();
    let is_nvidia = |runtime: &String| *runtime == settings.nvidia_runtime || runtime.contains("nvidia");
    if !task.resources.has_nvidia_gpus
        && !settings.allow_unreserved_gpus
        && connection.info.runtimes.iter().any(is_nvidia)
    {
        env.insert(GPUS.to_owned(), "void".to_owned());
    }
    env.iter().map(|(key, value)| format!("{key}={value}")).collect()
}

/// Returns Docker's default without what is dropped, and what is added, as far as the agent allows them.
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
    let defaults = CapabilitySet::of_tasks().union(CapabilitySet::NET_RAW);
    Ok(CapabilityChange { add: added, drop: dropped }.apply(defaults).intersection(settings.allow_caps))
}

fn signed(number: u64) -> Option<i64> {
    i64::try_from(number).ok()
}
