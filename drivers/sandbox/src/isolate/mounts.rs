//! Detached mounts: made before the task's process exists, visible nowhere, attached by descriptor.

use std::io;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};
use std::path::{Path, PathBuf};

use rustix::fs::{AtFlags, CWD, FileType, Mode, makedev, mkdirat, mknodat, stat, symlinkat};
use rustix::mount::{
    FsMountFlags, FsOpenFlags, MountAttrFlags, OpenTreeFlags, fsconfig_create, fsconfig_set_string, fsmount,
    fsopen, open_tree,
};

use super::plan::Spread;

/// Character devices of every task, as (name, major, minor).
const DEVICES: [(&str, u32, u32); 6] =
    [("null", 1, 3), ("zero", 1, 5), ("full", 1, 7), ("random", 1, 8), ("urandom", 1, 9), ("tty", 5, 0)];
/// Links in `/dev`.
const LINKS: [(&str, &str); 5] = [
    ("fd", "/proc/self/fd"),
    ("stdin", "/proc/self/fd/0"),
    ("stdout", "/proc/self/fd/1"),
    ("stderr", "/proc/self/fd/2"),
    ("ptmx", "pts/ptmx"),
];

/// The restrictions of a mount. Values of the kernel's `MOUNT_ATTR_*`.
pub(crate) const READ_ONLY: u64 = 0x1;
pub(super) const NO_SUID: u64 = 0x2;
pub(super) const NO_DEVICES: u64 = 0x4;

/// The kernel's `struct mount_attr`.
#[repr(C)]
struct MountAttr {
    set: u64,
    clear: u64,
    propagation: u64,
    user_namespace: u64,
}

/// Copies the mount at `path` with everything mounted below it.
pub(crate) fn copy(path: &Path, restrictions: u64, spread: Spread) -> io::Result<OwnedFd> {
    let flags =
        OpenTreeFlags::OPEN_TREE_CLONE | OpenTreeFlags::OPEN_TREE_CLOEXEC | OpenTreeFlags::AT_RECURSIVE;
    let tree = open_tree(CWD, path, flags)?;
    set(tree.as_fd(), restrictions, spread, true)?;
    Ok(tree)
}

/// As [`copy`], of a directory that is held.
pub(super) fn copy_of(dir: BorrowedFd<'_>, restrictions: u64) -> io::Result<OwnedFd> {
    let flags = OpenTreeFlags::OPEN_TREE_CLONE
        | OpenTreeFlags::OPEN_TREE_CLOEXEC
        | OpenTreeFlags::AT_RECURSIVE
        | OpenTreeFlags::AT_EMPTY_PATH;
    let tree = open_tree(dir, c"", flags)?;
    restrict(tree.as_fd(), restrictions, true)?;
    Ok(tree)
}

/// As [`copy`], for reading only, and a symbolic link stays a link. Allocates nothing, so that a forked child may call it.
pub(super) fn copy_entry(path: &std::ffi::CStr) -> io::Result<OwnedFd> {
    let flags = OpenTreeFlags::OPEN_TREE_CLONE
        | OpenTreeFlags::OPEN_TREE_CLOEXEC
        | OpenTreeFlags::AT_RECURSIVE
        | OpenTreeFlags::AT_SYMLINK_NOFOLLOW;
    let tree = open_tree(CWD, path, flags)?;
    restrict(tree.as_fd(), READ_ONLY | NO_SUID | NO_DEVICES, true)?;
    Ok(tree)
}

/// Restricts a mount, and cuts it off from what is mounted on the host later.
pub(super) fn restrict(tree: BorrowedFd<'_>, restrictions: u64, recursive: bool) -> io::Result<()> {
    set(tree, restrictions, Spread::Nowhere, recursive)
}

fn set(tree: BorrowedFd<'_>, restrictions: u64, spread: Spread, recursive: bool) -> io::Result<()> {
    let propagation = match spread {
        Spread::Nowhere => libc::MS_PRIVATE,
        Spread::Inwards => libc::MS_SLAVE,
        // As it is: a copy is of the same peers.
        Spread::BothWays => 0,
    };
    let attr = MountAttr { set: restrictions, clear: 0, propagation, user_namespace: 0 };
    let flags = libc::AT_EMPTY_PATH | if recursive { libc::AT_RECURSIVE } else { 0 };
    // SAFETY: an empty path with a descriptor that is open; the attributes are alive and of the size that is given.
    let result = unsafe {
        libc::syscall(
            libc::SYS_mount_setattr,
            tree.as_raw_fd(),
            c"".as_ptr(),
            flags,
            &raw const attr,
            size_of::<MountAttr>(),
        )
    };
    if result == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
}

/// Returns whether the kernel can restrict detached mounts.
pub(super) fn can_restrict() -> bool {
    // SAFETY: a descriptor that is not open, so that the kernel looks at nothing else.
    unsafe {
        libc::syscall(
            libc::SYS_mount_setattr,
            -1,
            c"".as_ptr(),
            libc::AT_EMPTY_PATH,
            std::ptr::null::<u8>(),
            0,
        )
    };
    io::Error::last_os_error().raw_os_error() != Some(libc::ENOSYS)
}

/// Makes a file system of its own. Allocates nothing, so that a forked child may call it.
pub(super) fn fresh(
    kind: &std::ffi::CStr,
    options: &[(&std::ffi::CStr, &std::ffi::CStr)],
    attributes: MountAttrFlags,
) -> io::Result<OwnedFd> {
    let context = fsopen(kind, FsOpenFlags::FSOPEN_CLOEXEC)?;
    for (key, value) in options {
        fsconfig_set_string(&context, *key, *value)?;
    }
    fsconfig_create(&context)?;
    Ok(fsmount(&context, FsMountFlags::FSMOUNT_CLOEXEC, attributes)?)
}

/// Makes the `/dev` of a task: six devices and `more` of the host's, links, and places for what is mounted in it.
/// Read-only from then on.
pub(super) fn devices(more: &[(&str, &str)], points: &[MountPoint]) -> io::Result<OwnedFd> {
    let attributes = MountAttrFlags::MOUNT_ATTR_NOSUID | MountAttrFlags::MOUNT_ATTR_NOEXEC;
    let dev = fresh(c"tmpfs", &[(c"mode", c"0755"), (c"size", c"64k")], attributes)?;
    let mode = Mode::from_raw_mode(0o666);
    let make = |name: &str, kind, device| {
        mknodat(&dev, name, kind, mode, device)?;
        // Whatever our umask.
        rustix::fs::chmodat(&dev, name, mode, AtFlags::empty())
    };
    for (name, major, minor) in DEVICES {
        make(name, FileType::CharacterDevice, makedev(major, minor))?;
    }
    for &(source, path) in more {
        let place = place_of(&dev, path).and_then(|name| {
            let found = stat(source)?;
            Ok(make(name, FileType::from_raw_mode(found.st_mode), found.st_rdev)?)
        });
        place.map_err(|error| io::Error::new(error.kind(), format!("{path}: {error}")))?;
    }
    for (name, target) in LINKS {
        symlinkat(target, &dev, name)?;
    }
    for name in ["pts", "shm", "mqueue"] {
        mkdirat(&dev, name, Mode::from_raw_mode(0o755))?;
    }
    create_mount_points(&dev, "dev", points)?;
    restrict(dev.as_fd(), READ_ONLY, false)?;
    Ok(dev)
}

/// The place of a bind in a file system that is made for the task.
pub(super) struct MountPoint {
    /// Path within the root.
    pub(super) target: PathBuf,
    pub(super) is_dir: bool,
}

/// Whether a path within the root is below `/dev`, and clear of all that [`devices`] puts there.
pub(super) fn is_free_in_dev(target: &Path, more: &[(&str, &str)]) -> bool {
    let Ok(name) = target.strip_prefix("dev") else { return false };
    let usual = DEVICES.iter().map(|device| device.0).chain(LINKS.iter().map(|link| link.0));
    let overlaps = |own: &str| name.starts_with(own) || Path::new(own).starts_with(name);
    name != Path::new("shm")
        && !usual.chain(["pts", "mqueue"]).any(overlaps)
        && !more.iter().filter_map(|(_, path)| path.strip_prefix("/dev/")).any(overlaps)
}

/// Creates those mount points that lie in a new file system, which will be at `place` within the root.
pub(super) fn create_mount_points(tree: &OwnedFd, place: &str, points: &[MountPoint]) -> io::Result<()> {
    let mode = Mode::from_raw_mode(0o755);
    for point in points {
        let Ok(inner) = point.target.strip_prefix(place) else { continue };
        let mut path = PathBuf::new();
        for part in inner {
            path.push(part);
            let created = if point.is_dir || path != inner {
                mkdirat(tree, &path, mode)
            } else {
                mknodat(tree, &path, FileType::RegularFile, mode, 0)
            };
            match created {
                // Whatever our umask.
                Ok(()) => rustix::fs::chmodat(tree, &path, mode, AtFlags::empty())?,
                Err(rustix::io::Errno::EXIST) => {}
                Err(error) => return Err(error.into()),
            }
        }
    }
    Ok(())
}

/// Makes the directories of a device file of the host in another `/dev`; returns its name there.
fn place_of<'p>(dev: &OwnedFd, path: &'p str) -> io::Result<&'p str> {
    let name = path
        .strip_prefix("/dev/")
        .filter(|name| !name.split('/').any(|part| matches!(part, "" | "." | "..")));
    let name = name.ok_or_else(|| io::Error::new(io::ErrorKind::InvalidInput, "not a path below /dev"))?;
    let mode = Mode::from_raw_mode(0o755);
    for (end, _) in name.match_indices('/') {
        match mkdirat(dev, &name[..end], mode) {
            // Whatever our umask.
            Ok(()) => rustix::fs::chmodat(dev, &name[..end], mode, AtFlags::empty())?,
            Err(rustix::io::Errno::EXIST) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(name)
}
