//! Mounting a task's `resolv.conf` or `hosts` over the host's.
//!
//! Linux drops such a mount when the host renames another file into its place. A link is therefore covered itself, and not the file
//! that a daemon keeps replacing behind it. Where the place itself is replaced, it has to be covered again.

use std::fs::{self, File};
use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use rustix::fs::{CWD, Mode, OFlags, ResolveFlags, openat2};
use rustix::io::Errno;
use rustix::mount::{MoveMountFlags, mount_bind, move_mount};
use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};

use super::namespace::on_a_thread;
use crate::isolate::Spread;
use crate::isolate::mounts::{self, READ_ONLY};

/// Covers `place` in this process's own mount namespace.
pub(super) fn cover(file: &Path, place: &Path) -> io::Result<()> {
    match mounts::copy(file, 0, Spread::Nowhere) {
        Ok(copy) => Ok(move_mount(copy, "", CWD, place, MoveMountFlags::MOVE_MOUNT_F_EMPTY_PATH)?),
        // Older kernels cannot mount on a link.
        Err(error) if Errno::from_io_error(&error) == Some(Errno::NOSYS) => Ok(mount_bind(file, place)?),
        Err(error) => Err(error),
    }
}

/// Covers `place` for a running process that sees the host's file there. Returns whether it did.
///
/// # Errors
/// The system's answer; also when the process has ended.
pub fn cover_again(pid: i32, file: &Path, place: &Path) -> io::Result<bool> {
    let namespace = File::open(format!("/proc/{pid}/ns/mnt"))?;
    let root = File::open(format!("/proc/{pid}/root"))?;
    let resolve = ResolveFlags::IN_ROOT | ResolveFlags::NO_MAGICLINKS;
    let target = File::from(openat2(
        &root,
        place,
        OFlags::PATH | OFlags::NOFOLLOW | OFlags::CLOEXEC,
        Mode::empty(),
        resolve,
    )?);

    let is_same = |a: fs::Metadata, b: fs::Metadata| (a.dev(), a.ino()) == (b.dev(), b.ino());
    let is_of_host = is_same(namespace.metadata()?, fs::metadata("/proc/thread-self/ns/mnt")?);
    if is_of_host || !is_same(target.metadata()?, fs::symlink_metadata(place)?) {
        return Ok(false);
    }

    mount_within(&namespace, &mounts::copy(file, READ_ONLY, Spread::Nowhere)?, &target)?;
    Ok(true)
}

fn mount_within(namespace: &File, copy: &OwnedFd, target: &File) -> io::Result<()> {
    on_a_thread(|| {
        // SAFETY: gives this thread a root and a working directory of its own; memory and descriptors stay shared.
        if unsafe { libc::unshare(libc::CLONE_FS) } != 0 {
            return Err(io::Error::last_os_error());
        }
        move_into_link_name_space(namespace.as_fd(), Some(LinkNameSpaceType::Mount))?;
        let flags = MoveMountFlags::MOVE_MOUNT_F_EMPTY_PATH | MoveMountFlags::MOVE_MOUNT_T_EMPTY_PATH;
        Ok(move_mount(copy, "", target, "", flags)?)
    })
}
