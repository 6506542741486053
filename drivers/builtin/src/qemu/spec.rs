//! From a task and its block to what an executor starts.

use std::path::{Component, Path, PathBuf};

use driver::{StartError, TaskConfig};
use executor::{CgroupPlan, LaunchSpec};
use sandbox::beneath::{Links, Root};
use sandbox::cgroup::Limits;

use super::QemuSettings;
use super::config::Config;
use super::monitor::SOCKET;
use crate::process::{DeniedIds, check_user, limits, logs, network, own_group, text};
use crate::program;

/// Memory that a machine may have, in MiB.
const MEMORY_MB: std::ops::RangeInclusive<u64> = 128..=4_000_000;
/// Name of the guest agent's socket in the task's directory.
const AGENT_SOCKET: &str = "qa.sock";

/// Returns what the executor is to start. Blocks for lookups of the user and of files.
///
/// # Errors
/// [`StartError::Fatal`] for what this host does not have or does not allow.
pub(super) fn of(
    settings: &QemuSettings,
    config: &Config,
    task: &TaskConfig,
) -> Result<LaunchSpec, StartError> {
    allow(settings, config)?;
    if !task.mounts.is_empty() {
        return Err(StartError::Fatal("driver qemu cannot mount volumes".to_owned()));
    }
    let image = image(settings, config, task)?;
    let name = config.program();
    let not_found = || StartError::Fatal(format!("{name} not found in the PATH of the agent"));
    let (program, _) = program::find(&name).ok_or_else(not_found)?;
    let user = task.user.as_deref().filter(|user| !user.is_empty());
    let identity = user.map(|user| check_user(&DeniedIds::default(), Some(user))).transpose()?;
    // The machine's memory is its limit; QEMU itself needs some more.
    let limits = Limits { memory: None, memory_max: None, ..limits(task) };
    Ok(LaunchSpec {
        program: text(&program),
        args: args(config, task, &image)?,
        env: task.env.clone().into_iter().collect(),
        cwd: text(&task.dirs.task),
        identity,
        oom_score_adj: 0,
        cgroup: own_group(task, limits, false).unwrap_or(CgroupPlan::None),
        logs: logs(task),
        kill_timeout: task.kill_timeout,
        network: network(task),
        isolation: None,
    })
}

/// Refuses emulators and options that the agent does not allow.
pub(super) fn allow(settings: &QemuSettings, config: &Config) -> Result<(), StartError> {
    // QEMU takes one dash or two.
    let plain = |option: &str| option.trim_start_matches('-').to_owned();
    let emulators = &settings.emulators_allowlist;
    let known = |name: &String| name.trim_start_matches("qemu-system-") == config.emulator;
    if !emulators.is_empty() && !emulators.iter().any(known) {
        return Err(StartError::Fatal(format!("emulator {:?} is not allowed on this node", config.emulator)));
    }
    let options = &settings.args_allowlist;
    // Properties such as `kernel` name files of the host.
    let has_properties = config.machine_type.contains(',') || config.accelerator.contains(',');
    if has_properties && !options.is_empty() && !options.iter().any(|option| plain(option) == "machine") {
        let text = "properties in machine_type or accelerator need -machine in this node's args_allowlist";
        return Err(StartError::Fatal(text.to_owned()));
    }
    let allowed =
        |arg: &&String| !arg.starts_with('-') || options.iter().any(|option| plain(option) == plain(arg));
    match config.args.iter().find(|arg| !options.is_empty() && !allowed(arg)) {
        Some(arg) => Err(StartError::Fatal(format!("option {arg:?} of args is not allowed on this node"))),
        None => Ok(()),
    }
}

/// Finds the image below the allocation, or below a directory that the agent allows. A relative path starts at the task's.
pub(super) fn image(
    settings: &QemuSettings,
    config: &Config,
    task: &TaskConfig,
) -> Result<PathBuf, StartError> {
    let asked = &config.image_path;
    let mut path = PathBuf::new();
    for component in task.dirs.task.join(asked).components() {
        match component {
            Component::ParentDir => drop(path.pop()),
            Component::CurDir => {}
            other => path.push(other),
        }
    }
    let allowed = settings.image_paths.iter().map(Path::new).chain([task.dirs.alloc.as_path()]);
    let place = allowed.into_iter().find_map(|root| Some((root, path.strip_prefix(root).ok()?)));
    let Some((root, inner)) = place else {
        let text = "it is neither in the allocation nor in the image_paths of this node";
        return Err(StartError::Fatal(format!("image {asked:?} cannot be used: {text}")));
    };
    if !path.starts_with(&task.dirs.alloc) && leads_to_offered_image(settings, &path) {
        return Ok(path);
    }
    match Root::open(root).and_then(|root| root.open_file(inner, Links::Inside)) {
        Ok(_) => Ok(path),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
            Err(StartError::Fatal(format!("image {asked:?} not found")))
        }
        Err(error) => Err(StartError::Fatal(format!("image {asked:?} cannot be used: {error}"))),
    }
}

/// Whether a path leads to a file below `image_paths`. The links there are the operator's, and may be absolute.
fn leads_to_offered_image(settings: &QemuSettings, path: &Path) -> bool {
    let mut roots = settings.image_paths.iter().filter_map(|root| Path::new(root).canonicalize().ok());
    path.canonicalize().is_ok_and(|target| target.is_file() && roots.any(|root| target.starts_with(root)))
}

/// Returns the command line.
pub(super) fn args(config: &Config, task: &TaskConfig, image: &Path) -> Result<Vec<String>, StartError> {
    let memory = task.resources.memory_mb;
    if !MEMORY_MB.contains(&memory) {
        let (least, most) = (MEMORY_MB.start(), MEMORY_MB.end());
        return Err(StartError::Fatal(format!("a machine has {least} to {most} MB of memory, not {memory}")));
    }
    let name = image.file_name().unwrap_or_default().to_string_lossy();
    let mut args: Vec<String> = [
        "-machine",
        &format!("type={},accel={}", config.machine_type, config.accelerator),
        "-name",
        &escaped(&name),
        "-m",
        &format!("{memory}M"),
        "-drive",
        &format!("file={},if={},id=image0", escaped(&text(image)), config.drive_interface),
        "-nographic",
    ]
    .map(str::to_owned)
    .into();
    let mut add = |more: &[&str]| args.extend(more.iter().map(|arg| (*arg).to_owned()));
    if config.graceful_shutdown {
        add(&["-monitor", &format!("unix:{SOCKET},server=on,wait=off")]);
    }
    if config.guest_agent {
        add(&["-chardev", &format!("socket,path={AGENT_SOCKET},server=on,wait=off,id=qga0")]);
        add(&["-device", "virtio-serial"]);
        add(&["-device", "virtserialport,chardev=qga0,name=org.qemu.guest_agent.0"]);
    }
    add(&config.args.iter().map(String::as_str).collect::<Vec<_>>());
    if !config.port_map.is_empty() {
        add(&["-netdev", &format!("user,id=user.0{}", forwards(config, task)?)]);
        add(&["-device", "virtio-net,netdev=user.0"]);
    }
    if config.accelerator == "kvm" {
        add(&["-enable-kvm", "-cpu", "host"]);
        if let Some(cores) = &task.resources.cores {
            add(&["-smp", &cores.split(',').count().to_string()]);
        }
    }
    Ok(args)
}

fn forwards(config: &Config, task: &TaskConfig) -> Result<String, StartError> {
    // In a group's own network, traffic for a port arrives at its `to`.
    let is_mapped = task.network.as_ref().is_some_and(|network| network.namespace.is_some());
    let forward = |(label, guest): (&String, &u16)| match task.ports.iter().find(|port| port.label == *label)
    {
        Some(port) => {
            let host = if is_mapped && port.to != 0 { port.to } else { port.value };
            Ok(format!(",hostfwd=tcp::{host}-:{guest},hostfwd=udp::{host}-:{guest}"))
        }
        None => Err(StartError::Fatal(format!("port_map: the group's network has no port {label:?}"))),
    };
    config.port_map.iter().map(forward).collect()
}

/// Returns a value of QEMU's comma-separated options, in which a comma is written twice.
fn escaped(text: &str) -> String {
    text.replace(',', ",,")
}
