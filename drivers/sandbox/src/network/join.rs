//! Becoming a process of an allocation's network: its namespace, its host name, its files about names.

use std::fs::File;
use std::io;
use std::os::fd::AsFd;

use rustix::mount::{MountPropagationFlags, mount_change};
use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};

use super::Entry;
use super::cover::cover;

/// Moves this process into a network. For processes of one thread; everything that it starts comes along.
///
/// Files in the place of others are seen by this process and its children only. Later mounts of the host still reach
/// them.
///
/// # Errors
/// The step that failed, with the system's answer.
pub fn join(entry: &Entry) -> io::Result<()> {
    let step =
        |what: String| move |error: io::Error| io::Error::new(error.kind(), format!("{what}: {error}"));
    if let Some(path) = &entry.namespace {
        let entered = File::open(path).and_then(|namespace| {
            Ok(move_into_link_name_space(namespace.as_fd(), Some(LinkNameSpaceType::Network))?)
        });
        entered.map_err(step(format!("enter network {path}")))?;
    }
    if let Some(hostname) = &entry.hostname {
        let named =
            leave(libc::CLONE_NEWUTS).and_then(|()| Ok(rustix::system::sethostname(hostname.as_bytes())?));
        named.map_err(step(format!("set the host name {hostname:?}")))?;
    }
    if entry.files.is_empty() {
        return Ok(());
    }
    let own = leave(libc::CLONE_NEWNS).and_then(|()| {
        Ok(mount_change("/", MountPropagationFlags::DOWNSTREAM | MountPropagationFlags::REC)?)
    });
    own.map_err(step("separate the mounts".to_owned()))?;
    for (file, place) in &entry.files {
        let covered = cover(file.as_ref(), place.as_ref());
        covered.map_err(step(format!("put {file} in the place of {place}")))?;
    }
    Ok(())
}

fn leave(namespaces: libc::c_int) -> io::Result<()> {
    // SAFETY: this process has one thread, and memory and descriptors stay as they are.
    match unsafe { libc::unshare(namespaces) } {
        0 => Ok(()),
        _ => Err(io::Error::last_os_error()),
    }
}
