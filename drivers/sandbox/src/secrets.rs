//! The secrets directory of a task: a small tmpfs, so that nothing reaches the disk.
//!
//! Where mounting is not permitted it is a plain directory of mode 0700, and the caller can say so.

use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use rustix::fs::{Mode, fchmod, fstat};

use crate::backend::mounts::{detach, mount_secrets};
use crate::beneath::Root;

/// The kind of storage that holds the secrets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Secrets {
    /// A tmpfs of the requested size.
    Tmpfs,
    /// A directory on disk: mounting was not permitted.
    Directory,
}

/// Creates `dir` with mode 0700 and mounts a tmpfs of `size_mb` MiB on it. One that is mounted already is kept; a link or
/// a file that a task has put in its place is replaced.
///
/// # Errors
/// When the directory cannot be made, or mounting fails for a reason other than permission.
pub fn create(dir: &Path, size_mb: u32) -> io::Result<Secrets> {
    let place = dir.parent().zip(dir.file_name().and_then(|name| name.to_str()));
    let (parent, name) = place.ok_or(io::ErrorKind::InvalidInput)?;
    let parent = Root::open(parent)?;
    let made = parent.create_dir(Path::new(name), 0o700);
    let made = made.or_else(|error| match parent.remove_file(name) {
        Ok(()) => parent.create_dir(Path::new(name), 0o700),
        Err(_) => Err(error),
    })?;
    fchmod(&made, Mode::from_raw_mode(0o700))?;
    if fstat(&made)?.st_dev != fstat(&parent)?.st_dev {
        return Ok(Secrets::Tmpfs);
    }
    Ok(if mount_secrets(&made, size_mb.max(1))? { Secrets::Tmpfs } else { Secrets::Directory })
}

/// Unmounts what [`create`] mounted and removes the directory; a missing one is fine.
///
/// # Errors
/// When the directory cannot be removed.
pub fn remove(dir: &Path) -> io::Result<()> {
    if !dir.try_exists()? {
        return Ok(());
    }
    if is_mounted(dir)? {
        // Detached, because a task's orphan may still have a file open for a moment.
        detach(dir)?;
    }
    crate::mount_table::remove_tree(dir)
}

/// Returns whether `dir` is a mount point: another device than its parent.
///
/// # Errors
/// When it or its parent cannot be read.
pub fn is_mounted(dir: &Path) -> io::Result<bool> {
    let parent = dir.parent().ok_or(io::ErrorKind::InvalidInput)?;
    Ok(fs::symlink_metadata(dir)?.dev() != fs::metadata(parent)?.dev())
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{PermissionsExt, symlink};

    use super::*;

    #[test]
    fn a_link_in_the_place_of_secrets_leads_nowhere() {
        let outer = tempfile::tempdir().expect("directory");
        let (dir, other) = (outer.path().join("secrets"), outer.path().join("other"));
        fs::create_dir(&other).expect("directory");
        fs::set_permissions(&other, PermissionsExt::from_mode(0o755)).expect("mode");
        symlink(&other, &dir).expect("link");
        create(&dir, 1).expect("secrets");
        fs::write(dir.join("token"), "x").expect("file");
        assert_eq!(fs::read_dir(&other).expect("list").count(), 0);
        assert_eq!(fs::metadata(&other).expect("metadata").permissions().mode() & 0o777, 0o755);
        remove(&dir).expect("remove");
        symlink(&other, &dir).expect("link");
        remove(&dir).expect("remove");
        assert!(other.exists() && fs::symlink_metadata(&dir).is_err());
    }

    #[test]
    fn secrets_are_private_and_leave_nothing_behind() {
        let outer = tempfile::tempdir().expect("directory");
        let dir = outer.path().join("secrets");
        let made = create(&dir, 1).expect("secrets");
        assert_eq!(create(&dir, 1).expect("again"), made);
        assert_eq!(fs::metadata(&dir).expect("metadata").permissions().mode() & 0o777, 0o700);
        fs::write(dir.join("token"), "x").expect("small file");
        remove(&dir).expect("remove");
        assert!(!dir.exists());
        remove(&dir).expect("twice");
    }

    #[test]
    #[ignore = "needs root"]
    fn secrets_are_in_a_tmpfs_of_limited_size() {
        let outer = tempfile::tempdir().expect("directory");
        let dir = outer.path().join("secrets");
        assert_eq!(create(&dir, 1).expect("secrets"), Secrets::Tmpfs);

        assert!(is_mounted(&dir).expect("mounted"));
        assert!(fs::write(dir.join("big"), vec![0_u8; 2 << 20]).is_err(), "1 MiB must be the limit");
        remove(&dir).expect("remove");
    }
}
