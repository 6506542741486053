//! From a task and its block to what an executor starts.

use std::collections::BTreeSet;
use std::path::Path;

use driver::{Propagation, StartError, TaskConfig};
use executor::{CgroupPlan, Isolation, LaunchSpec};
use sandbox::cgroup::{CpuQuota, DeviceRule, Limits};
use sandbox::isolate::{Bind, Plan, Spread};

use super::config::Config;
use super::{ExecOptions, command, environment, rights};
use crate::process::{limits, logs, network, own_group, text};

/// Returns what the executor is to start. Blocks for lookups of the user and of the command.
///
/// # Errors
/// [`StartError::Fatal`] for what this host does not have or does not allow.
pub(super) fn of(
    options: &ExecOptions,
    config: &Config,
    task: &TaskConfig,
) -> Result<LaunchSpec, StartError> {
    let identity = rights::identity(options, task.user.as_deref())?;
    let settings = &options.settings;
    let plan = Plan {
        root: text(&task.dirs.task),
        binds: binds(options, task),
        devices: task.devices.iter().map(|device| device.host_path.clone()).collect(),
        hidden: hidden(options),
        pid: config.pid_mode.unwrap_or(settings.default_pid_mode),
        ipc: config.ipc_mode.unwrap_or(settings.default_ipc_mode),
        rights: rights::of(config, settings.allow_caps)?,
        no_pivot_root: settings.no_pivot_root,
    };
    let candidates = command::candidates(&config.command, &task.env);
    command::prepare(&candidates, task);
    Ok(LaunchSpec {
        program: config.command.clone(),
        args: config.args.clone(),
        env: environment::with_user(&task.env, identity.uid),
        cwd: config.work_dir.clone().unwrap_or_else(|| "/".to_owned()),
        identity: Some(identity),
        oom_score_adj: config.oom_score_adj,
        cgroup: cgroup(options, config, task)?,
        logs: logs(task),
        kill_timeout: task.kill_timeout,
        network: network(task),
        isolation: Some(Isolation { plan, candidates }),
    })
}

/// Parts of the host first, then what belongs to the allocation, then volumes: later ones lie above earlier ones.
fn binds(options: &ExecOptions, task: &TaskConfig) -> Vec<Bind> {
    let there = options.chroot_env.iter().filter(|(source, _)| Path::new(source).exists());
    let host = there.map(|(source, target)| Bind {
        source: source.clone(),
        target: target.clone(),
        read_only: true,
        spread: Spread::Nowhere,
        merge: true,
    });
    // The executor mounts the network's files over the host's, which is enough if the task has the host's `/etc`.
    let has_host_etc = options.chroot_env.get("/etc").is_some_and(|target| target == "/etc");
    let network_files = network(task).filter(|_| !has_host_etc).into_iter().flat_map(|entry| entry.files);
    let network_files = network_files.map(|(source, target)| Bind {
        source,
        target,
        read_only: true,
        spread: Spread::Nowhere,
        merge: false,
    });
    let shared = Bind {
        source: text(&task.dirs.shared),
        target: "/alloc".to_owned(),
        read_only: false,
        spread: Spread::Nowhere,
        merge: false,
    };
    let volumes = task.mounts.iter().map(|mount| Bind {
        source: text(&mount.source),
        target: mount.target.clone(),
        read_only: mount.read_only,
        spread: match mount.propagation {
            Propagation::Private => Spread::Nowhere,
            Propagation::HostToTask => Spread::Inwards,
            Propagation::Bidirectional => Spread::BothWays,
        },
        merge: false,
    });
    host.chain(network_files).chain([shared]).chain(volumes).collect()
}

/// Returns where the paths of the host that no task may see are in a task's root. Links are resolved on the host too, because
/// a job can replace those in its root.
fn hidden(options: &ExecOptions) -> Vec<String> {
    let spellings = |path: &Path| [Some(path.to_owned()), path.canonicalize().ok()].into_iter().flatten();
    let paths: Vec<_> = options.hidden.iter().flat_map(|path| spellings(path)).collect();

    let mut targets = BTreeSet::new();
    for (source, target) in &options.chroot_env {
        for source in spellings(Path::new(source)) {
            let below = paths.iter().filter_map(|path| path.strip_prefix(&source).ok());
            targets.extend(below.map(|inner| text(&Path::new(target).join(inner))));
        }
    }
    targets.into_iter().collect()
}

/// Returns what a task may open: the usual devices and its own.
fn devices(task: &TaskConfig) -> Result<Vec<DeviceRule>, StartError> {
    let own = task.devices.iter().map(|device| {
        let file = &device.host_path;
        if device.task_path != *file || !['r', 'w'].iter().all(|letter| device.permissions.contains(*letter))
        {
            let text =
                format!("cannot use device {file}: only container drivers can rename or restrict a device");
            return Err(StartError::Fatal(text));
        }
        DeviceRule::of_file(Path::new(file))
            .map_err(|error| StartError::Fatal(format!("cannot use device {file}: {error}")))
    });
    DeviceRule::usual().into_iter().map(Ok).chain(own).collect()
}

fn cgroup(options: &ExecOptions, config: &Config, task: &TaskConfig) -> Result<CgroupPlan, StartError> {
    let resources = &task.resources;
    let cpu_quota = (config.cpu_hard_limit && resources.core_mhz > 0)
        .then(|| CpuQuota::of_share(resources.cpu_mhz, resources.core_mhz));
    let limits = Limits {
        pids: Some(options.settings.pids_limit),
        cpu_quota,
        devices: Some(devices(task)?),
        ..limits(task)
    };
    own_group(task, limits, true).ok_or_else(|| {
        StartError::Fatal("driver exec needs cgroups, which this agent does not use".to_owned())
    })
}
