//! Mounts of a container.
//!
//! Always the directories of its task. Paths below the allocation may be mounted by every task, others only where the agent
//! allows volumes. Tasks write below the allocation, and the daemon follows links as root: such a path is looked up from
//! the allocation on, and refused when there is a link in it.

use std::io;
use std::path::{Component, Path, PathBuf};

use driver::config::Decoded;
use driver::{Mount as Volume, Propagation, StartError, TaskConfig};
use sandbox::beneath::{Links, Root};
use serde_json::{Value, json};

use crate::config::Config;
use crate::settings::DockerSettings;

pub(crate) const DISABLED: &str = "volumes are not enabled on this node";
const PROPAGATIONS: [&str; 6] = ["private", "rprivate", "shared", "rshared", "slave", "rslave"];

/// Returns the end of a bind that gives it the client's SELinux label.
pub(crate) fn label_suffix(settings: &DockerSettings) -> String {
    settings.selinux_label.as_deref().map(|label| format!(":{label}")).unwrap_or_default()
}

/// Returns the task's directories and what `volumes` says, in the daemon's short form.
///
/// # Errors
/// [`StartError::Fatal`] for what the agent does not allow and for what cannot be understood.
pub(crate) fn binds(
    settings: &DockerSettings,
    config: &Config,
    task: &TaskConfig,
) -> Result<Vec<String>, StartError> {
    let dirs = &task.dirs;
    let label = label_suffix(settings);
    let own = [(&dirs.shared, "/alloc"), (&dirs.local, "/local"), (&dirs.secrets, "/secrets")];
    // A container that mounts the task's directory can replace what is in it.
    if let Some((_, target)) = own.iter().find(|(source, _)| source.is_symlink() || dirs.task.is_symlink()) {
        return Err(StartError::Fatal(format!(
            "cannot mount {target}: its directory was replaced by a link"
        )));
    }
    let mut binds: Vec<String> =
        own.iter().map(|(source, target)| format!("{}:{target}{label}", source.display())).collect();
    binds.extend(task.mounts.iter().map(volume));
    let driver = config.filled("volume_driver");
    if driver.is_some() && !settings.volumes {
        return Err(StartError::Fatal(format!("{DISABLED}: volume_driver cannot be used")));
    }
    for text in config.text_list("volumes").unwrap_or_default() {
        let mut parts = text.splitn(3, ':');
        let (Some(source), Some(target), options) = (parts.next(), parts.next(), parts.next()) else {
            return Err(StartError::Fatal(format!("volumes: expected source:target, found {text:?}")));
        };
        // With a driver it is the name of a volume.
        let source = if driver.is_some() { source.to_owned() } else { host_path(settings, task, source)? };
        let options = options.map(|options| format!(":{options}")).unwrap_or_else(|| label.clone());
        binds.push(format!("{source}:{target}{options}"));
    }
    Ok(binds)
}

/// Returns a volume of the group, which an operator offers: the agent need not allow others.
fn volume(mount: &Volume) -> String {
    let mut options = vec![if mount.read_only { "ro" } else { "rw" }];
    match mount.propagation {
        Propagation::Private => {}
        Propagation::HostToTask => options.push("rslave"),
        Propagation::Bidirectional => options.push("rshared"),
    }
    options.extend(Some(mount.selinux_label.as_str()).filter(|label| !label.is_empty()));
    format!("{}:{}:{}", mount.source.display(), mount.target, options.join(","))
}

/// Returns what `mount` blocks say.
///
/// # Errors
/// As [`binds`].
pub(crate) fn mounts(
    settings: &DockerSettings,
    config: &Config,
    task: &TaskConfig,
) -> Result<Vec<Value>, StartError> {
    let blocks = ["mount", "mounts"].into_iter().filter_map(|key| config.blocks(key)).flatten();
    blocks.map(|block| mount(settings, task, &block)).collect()
}

/// Returns the files of the allocation that `volumes` and `mount` blocks bind one by one.
pub(crate) fn files(config: &Config, task: &TaskConfig) -> Vec<PathBuf> {
    let volumes = config.text_list("volumes").unwrap_or_default();
    let of_volumes = volumes.iter().filter_map(|text| Some(text.split_once(':')?.0.to_owned()));
    let blocks = ["mount", "mounts"].into_iter().filter_map(|key| config.blocks(key)).flatten();
    let sources = of_volumes.chain(blocks.filter_map(|block| block.text("source")));
    let paths = sources.map(|source| plain(&task.dirs.task.join(source)));
    paths.filter(|path| path.starts_with(&task.dirs.alloc) && path.is_file()).collect()
}

fn mount(settings: &DockerSettings, task: &TaskConfig, block: &Decoded) -> Result<Value, StartError> {
    let fatal = |text: String| Err(StartError::Fatal(text));
    let kind = block.text("type").filter(|kind| !kind.is_empty()).unwrap_or_else(|| "volume".to_owned());
    let target = block.text("target");
    let options = [("bind", "bind_options"), ("tmpfs", "tmpfs_options"), ("volume", "volume_options")];
    if let Some((_, other)) = options.iter().find(|(of, key)| *of != kind && block.block(key).is_some()) {
        return fatal(format!("mount of type {kind:?} cannot have {other}"));
    }
    let source = block.text("source").filter(|source| !source.is_empty());
    let mut mount =
        json!({ "Type": kind, "Target": target, "Source": source, "ReadOnly": block.bool("readonly") });
    match kind.as_str() {
        "bind" => {
            mount["Source"] = host_path(settings, task, &source.unwrap_or_default())?.into();
            let given = block.block("bind_options").and_then(|options| options.text("propagation"));
            if let Some(mode) = given.filter(|mode| !mode.is_empty()) {
                if !PROPAGATIONS.contains(&mode.as_str()) {
                    return fatal(format!("mount: unknown propagation {mode:?}"));
                }
                mount["BindOptions"] = json!({ "Propagation": mode });
            }
        }
        "tmpfs" => {
            if let Some(options) = block.block("tmpfs_options") {
                mount["TmpfsOptions"] =
                    json!({ "SizeBytes": options.int("size"), "Mode": options.int("mode") });
            }
        }
        "volume" => {
            if let Some(options) = block.block("volume_options") {
                mount["VolumeOptions"] = volume_options(settings, &options)?;
            }
        }
        other => return fatal(format!("mount: expected type bind, tmpfs or volume, found {other:?}")),
    }
    Ok(mount)
}

fn volume_options(settings: &DockerSettings, options: &Decoded) -> Result<Value, StartError> {
    let driver = options.block("driver_config");
    // A driver's options can name any path of the host.
    if driver.is_some() && !settings.volumes {
        return Err(StartError::Fatal(format!("{DISABLED}: driver_config cannot be used")));
    }
    let driver =
        driver.map(|driver| json!({ "Name": driver.text("name"), "Options": driver.text_map("options") }));
    Ok(
        json!({ "NoCopy": options.bool("no_copy"), "Labels": options.text_map("labels"), "DriverConfig": driver }),
    )
}

/// Returns a path of the host that may be mounted; a relative one starts at the task's directory.
pub(crate) fn host_path(
    settings: &DockerSettings,
    task: &TaskConfig,
    source: &str,
) -> Result<String, StartError> {
    let path = plain(&task.dirs.task.join(source));
    if let Ok(inner) = path.strip_prefix(&task.dirs.alloc) {
        let made = make_below(&task.dirs.alloc, inner);
        made.map_err(|error| StartError::Fatal(format!("cannot mount {source:?}: {error}")))?;
    } else if !settings.volumes {
        return Err(StartError::Fatal(format!("{DISABLED}: cannot mount host path {source:?}")));
    }
    Ok(path.to_string_lossy().into_owned())
}

/// Returns a path without `.` and `..`.
pub(crate) fn plain(path: &Path) -> PathBuf {
    let mut plain = PathBuf::new();
    for component in path.components() {
        match component {
            Component::ParentDir => drop(plain.pop()),
            Component::CurDir => {}
            other => plain.push(other),
        }
    }
    plain
}

/// Checks that a file or directory is there, without any link on the way; makes a directory where nothing is.
fn make_below(alloc: &Path, inner: &Path) -> io::Result<()> {
    let root = Root::open(alloc)?;
    if inner.as_os_str().is_empty() {
        return Ok(());
    }
    match root.open_file(inner, Links::Refused) {
        Ok(_) => Ok(()),
        Err(error) if error.kind() == io::ErrorKind::NotFound => root.create_dir(inner, 0o777).map(drop),
        Err(_) => root.open_dir(inner, Links::Refused).map(drop),
    }
}
