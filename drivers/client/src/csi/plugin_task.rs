//! Setup of a task that is a plugin: its socket, its base directory and `CSI_ENDPOINT`.

use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use std::{fs, io};

use driver::{FsIsolation, Mount, Propagation, TaskConfig};
use model::Task;
use sandbox::mount_table::unshared_mount_of;

use super::layout::{self, SOCKET};
use crate::shared::context::AllocContext;

/// Longest path that a Unix socket can be bound to.
const MAX_SOCKET_PATH: usize = 107;
/// A link in the task's directory to the socket's, for when the real path is too long.
const SHORTCUT: &str = ".csi";

/// An error that prevents a task from running as a plugin.
#[derive(Debug, thiserror::Error)]
pub(crate) enum PluginTaskError {
    #[error(
        "a CSI node plugin cannot run under this driver, which hides its mounts from the host: use a container or raw_exec"
    )]
    Isolated,
    #[error("a CSI node plugin must be able to mount: set privileged = true in the task's config")]
    Unprivileged,
    #[error("the mounts of a CSI plugin would stay in its container: run `mount --make-shared {}` on this node", .0.display())]
    NotShared(PathBuf),
    #[error("cannot create the directories of the CSI plugin: {0}")]
    Io(#[from] io::Error),
}

/// The value of `CSI_ENDPOINT` for a task that is a plugin.
pub(crate) fn endpoint_variable(
    state_dir: &Path,
    alloc: &AllocContext,
    task: &Task,
    isolation: FsIsolation,
) -> Option<String> {
    let plugin = task.csi_plugin.as_ref()?;
    let dir = match layout::socket_dir(state_dir, alloc, &task.name) {
        _ if isolation != FsIsolation::None => PathBuf::from(&plugin.mount_dir),
        dir if is_too_deep(&dir) => Path::new("/proc/self/cwd").join(SHORTCUT),
        dir => dir,
    };
    Some(format!("unix://{}", dir.join(SOCKET).display()))
}

fn is_too_deep(socket_dir: &Path) -> bool {
    socket_dir.join(SOCKET).as_os_str().len() > MAX_SOCKET_PATH
}

/// Creates the directories of a task that is a plugin, and mounts them into it. Other tasks are left alone.
pub(crate) fn add_to_task(
    state_dir: &Path,
    alloc: &AllocContext,
    isolation: FsIsolation,
    task: &mut TaskConfig,
) -> Result<(), PluginTaskError> {
    let plugin = alloc.task(&task.id.task).and_then(|task| task.csi_plugin.as_ref());
    let Some(plugin) = plugin.filter(|_| alloc.paths.is_some()) else { return Ok(()) };
    let (sockets, base) =
        (layout::socket_dir(state_dir, alloc, &task.id.task), layout::base_dir(state_dir, plugin));
    fs::create_dir_all(&base)?;
    fs::create_dir_all(&sockets)?;
    // The plugin may run as any user of its image. On the host, only the agent's user gets past the parent.
    fs::set_permissions(layout::root(state_dir), PermissionsExt::from_mode(0o700))?;
    fs::set_permissions(&sockets, PermissionsExt::from_mode(0o777))?;
    remove_if_present(&sockets.join(SOCKET))?;
    if isolation == FsIsolation::None {
        if is_too_deep(&sockets) {
            let link = task.dirs.task.join(SHORTCUT);
            remove_if_present(&link)?;
            symlink(&sockets, link)?;
        }
        return Ok(());
    }
    let privileged = isolation == FsIsolation::Image && may_mount(task);
    let propagation = match unshared_mount_of(&base)? {
        None if privileged => Propagation::Bidirectional,
        _ if !plugin.is_node() => Propagation::Private,
        Some(point) if privileged => return Err(PluginTaskError::NotShared(point)),
        _ if isolation == FsIsolation::Chroot => return Err(PluginTaskError::Isolated),
        _ => return Err(PluginTaskError::Unprivileged),
    };
    let mount = |source, target: &str, propagation| Mount {
        source,
        target: target.to_owned(),
        read_only: false,
        propagation,
        selinux_label: String::new(),
    };
    task.mounts.push(mount(sockets, &plugin.mount_dir, Propagation::Private));
    task.mounts.push(mount(base, &plugin.stage_publish_base_dir, propagation));
    task.mounts.extend(privileged.then(|| mount("/dev".into(), "/dev", Propagation::Private)));
    Ok(())
}

/// Whether a container asks for the right to mount. Its driver decides whether the node allows that.
fn may_mount(task: &TaskConfig) -> bool {
    let added = task.config.get("cap_add").and_then(|list| list.as_array()).into_iter().flatten();
    let mut added = added.filter_map(|name| name.as_str()).map(str::to_ascii_lowercase);
    task.config.get("privileged").is_some_and(|value| *value == true || *value == "true")
        || added.any(|name| matches!(name.as_str(), "all" | "sys_admin" | "cap_sys_admin"))
}

fn remove_if_present(file: &Path) -> io::Result<()> {
    fs::remove_file(file)
        .or_else(|error| if error.kind() == io::ErrorKind::NotFound { Ok(()) } else { Err(error) })
}
