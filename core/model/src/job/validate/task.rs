//! Tasks: driver, resources, logs, lifecycle, actions, and the parts that have files of their own.

use std::collections::BTreeSet;

use super::bounds::{MAX_AMOUNT, MAX_UNITS, check_amount};
use super::constraint::{self, Level};
use super::{Problems, files, identity, policy, service, volume};
use crate::{CsiPlugin, DeviceAsk, JobKind, LogConfig, Nanos, Numa, Resources, Task, TaskGroup};

/// Returns the problems with a task.
pub(super) fn check(task: &Task, group: &TaskGroup, kind: JobKind) -> Problems {
    let mut problems = Problems::default();
    problems.add_if(task.name.contains(['/', '\\']), || "Task name cannot include slashes".to_owned());
    problems.add_if(task.name.contains('\0'), || "Task name contains null character".to_owned());
    problems.add_if(matches!(&*task.name, "alloc" | "." | ".."), || {
        format!("Task name {:?} is reserved", task.name)
    });
    problems.add_if(task.driver.is_empty(), || "Missing task driver".to_owned());
    problems.add_if(task.kill_timeout < Nanos::ZERO, || "KillTimeout must be a positive value".to_owned());
    let progress = group.update.as_ref().map_or(Nanos::ZERO, |update| update.progress_deadline);
    let too_long = kind == JobKind::Service && progress > Nanos::ZERO && task.kill_timeout > progress;
    problems.add_if(too_long, || {
        format!("KillTimeout ({}) longer than the group's ProgressDeadline ({progress})", task.kill_timeout)
    });
    problems
        .add_if(task.shutdown_delay < Nanos::ZERO, || "ShutdownDelay must be a positive value".to_owned());
    match &task.resources {
        None => problems.add("Missing task resources"),
        Some(resources) => problems.nest_unnamed(&check_resources(resources)),
    }
    if let Some(logs) = &task.log_config {
        problems.nest_unnamed(&check_logs(logs, group));
    }
    constraint::check_all(&task.constraints, Level::Task, &mut problems);
    constraint::check_affinities(&task.affinities, &mut problems);
    // What it has of its group is checked there.
    if let Some(restart) = task.restart.as_ref().filter(|_| task.restart != group.restart) {
        policy::check_restart_mode(restart, &mut problems);
    }
    if let Some(lifecycle) = &task.lifecycle {
        let known = lifecycle.hook.known().is_some();
        problems.add_if(!known, || format!("Lifecycle validation failed: invalid hook: {}", lifecycle.hook));
    }
    service::check_task(task, &mut problems);
    volume::check_mounts(task, group, &mut problems);
    files::check(task, &mut problems);
    identity::check(task, &mut problems);
    identity::check_secrets(task, &mut problems);
    check_actions(task, &mut problems);
    if let Some(plugin) = &task.csi_plugin {
        check_plugin(plugin, &mut problems);
    }
    problems
}

fn check_resources(resources: &Resources) -> Problems {
    let mut problems = Problems::default();
    problems.add_if(resources.cores > 0 && resources.cpu > 0, || {
        "Task can only ask for 'cpu' or 'cores' resource, not both.".to_owned()
    });
    problems.add_if(resources.cpu < 0 || (resources.cores == 0 && resources.cpu == 0), || {
        format!("minimum CPU value is 1; got {}", resources.cpu)
    });
    problems.add_if(resources.memory_mb < 10, || {
        format!("minimum MemoryMB value is 10; got {}", resources.memory_mb)
    });
    let max = resources.memory_max_mb;
    problems.add_if(max != 0 && max != -1 && max < resources.memory_mb, || {
        format!("MemoryMaxMB value ({max}) should be larger than MemoryMB value ({})", resources.memory_mb)
    });
    problems.add_if(resources.secrets_mb > resources.memory_mb, || {
        format!(
            "SecretsMB value ({}) cannot exceed MemoryMB value ({})",
            resources.secrets_mb, resources.memory_mb
        )
    });
    check_amounts(resources, &mut problems);
    if let Some(numa) = &resources.numa {
        check_numa(numa, resources, &mut problems);
    }
    for (at, device) in (1..).zip(&resources.devices) {
        problems.nest_as("failed validation", &format!("device {at}"), &check_device(device));
    }
    problems
}

fn check_amounts(resources: &Resources, problems: &mut Problems) {
    let amounts = [
        // These three have lower bounds of their own.
        ("CPU", resources.cpu.max(0)),
        ("MemoryMB", resources.memory_mb.max(0)),
        ("MemoryMaxMB", resources.memory_max_mb.max(0)),
        ("SecretsMB", resources.secrets_mb),
        ("DiskMB", resources.disk_mb),
        ("IOPS", resources.iops),
    ];
    let bandwidths = resources.networks.iter().map(|network| ("MBits", network.mbits));
    for (name, amount) in amounts.into_iter().chain(bandwidths) {
        check_amount(name, amount, MAX_AMOUNT, problems);
    }
    check_amount("Cores", resources.cores, MAX_UNITS, problems);
}

fn check_numa(numa: &Numa, resources: &Resources, problems: &mut Problems) {
    let affinity = &numa.affinity;
    problems.add_if(affinity.is_misspelt(), || {
        format!("numa affinity must be \"none\", \"prefer\" or \"require\", not {affinity:?}")
    });
    let nothing = numa.is_wanted() && resources.cores <= 0 && numa.devices.is_empty();
    problems
        .add_if(nothing, || format!("numa affinity {affinity:?} needs 'cores', or devices to keep together"));
    let asked = |name: &str| resources.devices.iter().any(|device| device.name == name);
    for name in numa.devices.iter().filter(|name| !asked(name)) {
        problems.add(format!("numa names the device {name:?}, for which the task does not ask"));
    }
}

fn check_device(device: &DeviceAsk) -> Problems {
    let mut problems = Problems::default();
    let parts: Vec<&str> = device.name.split('/').collect();
    problems.add_if(parts.iter().any(|part| part.is_empty()), || {
        "device name must be given as one of the following: type, vendor/type, or vendor/type/name".to_owned()
    });
    check_amount("Count", device.count, MAX_UNITS, &mut problems);
    if let Some(share) = device.share {
        let is_in_range = share > 0.0 && share <= 1.0;
        problems.add_if(!is_in_range, || format!("share must be greater than 0 and at most 1; got {share}"));
        problems.add_if(device.count != 1, || {
            format!("a share is part of one device, so count must be 1; got {}", device.count)
        });
    }
    constraint::check_all(&device.constraints, Level::Device, &mut problems);
    constraint::check_affinities(&device.affinities, &mut problems);
    problems
}

fn check_logs(logs: &LogConfig, group: &TaskGroup) -> Problems {
    let mut problems = Problems::default();
    problems.add_if(logs.max_files < 1, || format!("minimum number of files is 1; got {}", logs.max_files));
    problems.add_if(logs.max_file_size_mb < 1, || {
        format!("minimum file size is 1MB; got {}", logs.max_file_size_mb)
    });
    let disk = group.ephemeral_disk.as_ref().map_or(0, |disk| disk.size_mb);
    let size = logs.max_files.saturating_mul(logs.max_file_size_mb);
    problems.add_if(size >= disk, || {
        format!("log storage ({size} MB) must be less than requested disk capacity ({disk} MB)")
    });
    problems
}

fn check_actions(task: &Task, problems: &mut Problems) {
    let mut names = BTreeSet::new();
    for action in &task.actions {
        let name = action.name.as_str();
        let mut inner = Problems::default();
        inner.add_if(action.command.is_empty(), || "command cannot be empty".to_owned());
        let bad =
            name.is_empty() || name.len() > 128 || name.contains(|c: char| c.is_whitespace() || c == '\0');
        inner.add_if(bad, || format!("invalid name '{name}'"));
        problems.nest(&format!("Action {name}"), &inner);
        problems.add_if(!names.insert(name), || format!("Action {name} defined multiple times"));
    }
}

fn check_plugin(plugin: &CsiPlugin, problems: &mut Problems) {
    problems.add_if(plugin.id.is_empty(), || "CSIPluginConfig must have a non-empty PluginID".to_owned());
    let kind = &plugin.plugin_type;
    problems.add_if(kind.known().is_none(), || {
        format!(
            "CSIPluginConfig PluginType must be one of 'node', 'controller', or 'monolith', got: {kind:?}"
        )
    });
    let below = |base: &str| {
        plugin
            .stage_publish_base_dir
            .strip_prefix(base)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    };
    problems.add_if(!plugin.mount_dir.is_empty() && below(&plugin.mount_dir), || {
        "CSIPluginConfig StagePublishBaseDir must not be a subdirectory of MountDir".to_owned()
    });
    problems.add_if(plugin.health_timeout < Nanos::ZERO, || {
        "CSIPluginConfig HealthTimeout must not be negative".to_owned()
    });
}
