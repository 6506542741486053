//! The mount table of this process, and the few mounts that are made outside a sandbox.
//!
//! A path is not looked at itself, only its parent is: it may be the mount of a dead network file system.

use std::ffi::{CString, OsString};
use std::os::unix::ffi::OsStringExt;
use std::path::{Path, PathBuf};
use std::{fs, io};

use nix::sched::{CloneFlags, unshare};
use rustix::io::Errno;
use rustix::mount::{MountFlags, MountPropagationFlags, UnmountFlags, mount, mount_bind, mount_change};

use super::resolve::place;
use crate::beneath::Root;

/// A line of `/proc/self/mountinfo`.
#[derive(Debug, PartialEq, Eq)]
struct Entry {
    point: PathBuf,
    shared: bool,
}

/// Returns the mount points at and below a path, innermost first.
///
/// # Errors
/// The table or the path's parent cannot be read.
pub fn mounts_below(path: &Path) -> io::Result<Vec<PathBuf>> {
    let absolute = std::path::absolute(path)?;
    let (parent, name) = absolute.parent().zip(absolute.file_name()).ok_or(io::ErrorKind::InvalidInput)?;
    let path = match parent.canonicalize() {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        parent => parent?.join(name),
    };
    let mut points: Vec<_> =
        read()?.into_iter().map(|entry| entry.point).filter(|point| point.starts_with(&path)).collect();
    points.sort_by(|a, b| b.cmp(a));
    Ok(points)
}

/// Returns the mount point that a directory is on, unless that mount has shared propagation.
///
/// # Errors
/// The table or the directory cannot be read.
pub fn unshared_mount_of(dir: &Path) -> io::Result<Option<PathBuf>> {
    let dir = dir.canonicalize()?;
    let above = read()?.into_iter().filter(|entry| dir.starts_with(&entry.point));
    let nearest = above.max_by_key(|entry| entry.point.as_os_str().len());
    Ok(nearest.filter(|entry| !entry.shared).map(|entry| entry.point))
}

/// Whether something is mounted at a path without links.
///
/// # Errors
/// The table cannot be read.
pub fn is_mount_point(path: &Path) -> io::Result<bool> {
    Ok(read()?.iter().any(|entry| entry.point == path))
}

/// Unmounts a file system that nobody uses.
///
/// # Errors
/// As `umount`.
pub fn unmount(point: &Path) -> io::Result<()> {
    Ok(rustix::mount::unmount(point, UnmountFlags::NOFOLLOW)?)
}

/// Takes a mount out of the tree, also one that is in use or hangs.
///
/// # Errors
/// As `umount`.
pub fn detach(point: &Path) -> io::Result<()> {
    Ok(rustix::mount::unmount(point, UnmountFlags::NOFOLLOW | UnmountFlags::DETACH)?)
}

/// Mounts the working directory at `place` for this process alone, and goes there. Returns false without the right to.
///
/// # Errors
/// As `unshare` and `mount`.
pub fn show_working_dir_at(place: &Path) -> io::Result<bool> {
    match unshare(CloneFlags::CLONE_NEWNS) {
        Err(nix::Error::EPERM) => return Ok(false),
        other => other?,
    }
    mount_change("/", MountPropagationFlags::REC | MountPropagationFlags::PRIVATE)?;
    mount_bind(".", place)?;
    std::env::set_current_dir(place).map(|()| true)
}

/// Mounts a private tmpfs on a directory. Returns false without the right to.
pub(crate) fn mount_secrets(dir: &Root, size_mb: u32) -> io::Result<bool> {
    let options = CString::new(format!("size={size_mb}m,mode=0700"))?;
    let flags = MountFlags::NOSUID | MountFlags::NODEV | MountFlags::NOEXEC;
    // By way of the open directory: its name may lead elsewhere by now.
    match mount("nomad-secrets", place(dir), "tmpfs", flags, Some(options.as_c_str())) {
        Err(Errno::PERM | Errno::ACCESS) => Ok(false),
        mounted => Ok(mounted.map(|()| true)?),
    }
}

fn read() -> io::Result<Vec<Entry>> {
    Ok(fs::read("/proc/self/mountinfo")?.split(|byte| *byte == b'\n').filter_map(parse).collect())
}

fn parse(line: &[u8]) -> Option<Entry> {
    let mut fields = line.split(|byte| *byte == b' ');
    // The kernel writes white space and backslashes as a backslash and three octal digits.
    let mut parts = fields.nth(4)?.split(|byte| *byte == b'\\');
    let mut point = parts.next()?.to_vec();
    for part in parts {
        let (digits, rest) = part.split_at_checked(3)?;
        point.push(u8::from_str_radix(str::from_utf8(digits).ok()?, 8).ok()?);
        point.extend(rest);
    }
    let shared = fields.take_while(|field| *field != b"-").any(|field| field.starts_with(b"shared:"));
    Some(Entry { point: OsString::from_vec(point).into(), shared })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mount_points_are_unescaped() {
        let entry = |point: &str, shared| Some(Entry { point: point.into(), shared });
        assert_eq!(parse(br"3 2 8:1 / /a\040b\134c rw shared:7 - ext4 /dev/sda rw"), entry(r"/a b\c", true));
        assert_eq!(parse(b"3 2 8:1 / /a rw master:1 - nfs shared:/x rw"), entry("/a", false));
        assert_eq!(parse(b""), None);
    }
}
