//! The mounts that this process sees, and a recursive removal that never reaches into one.

use std::path::Path;
use std::{fs, io};

pub use crate::backend::mounts::{
    detach, is_mount_point, mounts_below, show_working_dir_at, unmount, unshared_mount_of,
};

/// Removes a directory with everything in it; one that is gone is fine.
///
/// # Errors
/// [`io::ErrorKind::ResourceBusy`] if something is mounted in it. Nothing is removed then.
pub fn remove_tree(dir: &Path) -> io::Result<()> {
    if fs::remove_dir(dir).is_ok() {
        return Ok(());
    }
    if let Some(point) = mounts_below(dir)?.first() {
        return Err(io::Error::new(
            io::ErrorKind::ResourceBusy,
            format!("{} is still mounted", point.display()),
        ));
    }
    match fs::remove_dir_all(dir) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        other => other,
    }
}
