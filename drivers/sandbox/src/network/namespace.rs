//! Making, entering and removing network namespaces.

use std::fs::{self, File};
use std::io;
use std::os::fd::AsFd;
use std::path::Path;

use rustix::mount::{UnmountFlags, mount_bind, unmount};
use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};

use super::link::raise_loopback;

/// Type of the file system whose files are namespaces.
const NAMESPACE_FILES: i64 = 0x6e73_6673;

/// Makes a namespace with loopback and nothing else, and keeps it at `path`. One that is there is kept.
///
/// # Errors
/// What the system refuses; nothing is left then.
pub fn create(path: &Path) -> io::Result<()> {
    if exists(path) {
        return Ok(());
    }
    File::options().create(true).append(true).open(path)?;
    let made = on_a_thread(|| {
        leave()?;
        raise_loopback()?;
        Ok(mount_bind("/proc/thread-self/ns/net", path)?)
    });
    if made.is_err() {
        // The first error is the one that counts.
        let _ = fs::remove_file(path);
    }
    made
}

/// Returns whether a namespace is kept at `path`.
#[must_use]
pub fn exists(path: &Path) -> bool {
    rustix::fs::statfs(path).is_ok_and(|found| found.f_type == NAMESPACE_FILES)
}

/// Lets go of a namespace; it ends with its last process. One that is not there is fine.
///
/// # Errors
/// What the system refuses.
pub fn remove(path: &Path) -> io::Result<()> {
    while exists(path) {
        unmount(path, UnmountFlags::DETACH)?;
    }
    match fs::remove_file(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        other => other,
    }
}

/// Moves this thread, and those that it starts from now on, into a fresh namespace with loopback. For tests, and for
/// processes of one thread.
///
/// # Errors
/// What the system refuses.
pub fn enter_new() -> io::Result<()> {
    leave()?;
    raise_loopback()
}

/// Does something within a namespace, on a thread of its own. Programs that it starts are in the namespace too.
///
/// # Errors
/// The namespace cannot be entered, or the work fails.
pub fn inside<T: Send>(namespace: &File, work: impl FnOnce() -> io::Result<T> + Send) -> io::Result<T> {
    on_a_thread(|| {
        move_into_link_name_space(namespace.as_fd(), Some(LinkNameSpaceType::Network))?;
        work()
    })
}

/// Does something within an empty namespace that ends with it, on a thread of its own.
///
/// # Errors
/// The namespace cannot be made, or the work fails.
pub fn inside_new<T: Send>(work: impl FnOnce() -> io::Result<T> + Send) -> io::Result<T> {
    on_a_thread(|| {
        leave()?;
        work()
    })
}

/// Runs something on a thread that ends with it, so that no other thread changes its namespace.
pub(super) fn on_a_thread<T: Send>(work: impl FnOnce() -> io::Result<T> + Send) -> io::Result<T> {
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().name("network".to_owned()).spawn_scoped(scope, work)?;
        thread.join().unwrap_or_else(|_| Err(io::Error::other("the thread of a namespace panicked")))
    })
}

fn leave() -> io::Result<()> {
    // SAFETY: gives this thread another network namespace; memory, files and descriptors stay shared.
    match unsafe { libc::unshare(libc::CLONE_NEWNET) } {
        0 => Ok(()),
        _ => Err(io::Error::last_os_error()),
    }
}
