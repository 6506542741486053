//! A user's private folder for the records and sockets of dev clusters.
//!
//! It is in the shared temporary directory, where anybody can take any name first. So a folder counts by its owner and
//! mode, and one whose name is taken gets a random suffix.

use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};
use std::{fs, io};

/// The name that the first user gets. Earlier releases know no other.
const PLAIN_NAME: &str = "nomadctl-dev";

/// Returns a private folder of the user, and creates it if there is none.
pub(super) fn ensure(uid: u32, temp_dir: &Path) -> io::Result<PathBuf> {
    if let Some(folder) = existing(uid, temp_dir).pop() {
        return Ok(folder);
    }

    let create = |path: &Path| fs::DirBuilder::new().mode(0o700).create(path);
    fs::create_dir_all(temp_dir)?;
    for folder in usual_paths(uid, temp_dir) {
        if create(&folder).is_ok() || is_private(uid, &folder) {
            return Ok(folder);
        }
    }

    let folder = temp_dir.join(with_random_suffix(&user_name(uid)));
    create(&folder).map(|()| folder)
}

/// Lists the private folders of the user.
pub(super) fn existing(uid: u32, temp_dir: &Path) -> Vec<PathBuf> {
    let prefix = format!("{}-", user_name(uid));
    let entries = fs::read_dir(temp_dir).into_iter().flatten().flatten();
    let suffixed = entries.filter(|entry| entry.file_name().to_string_lossy().starts_with(&prefix));

    let candidates = suffixed.map(|entry| entry.path()).chain(usual_paths(uid, temp_dir));
    candidates.filter(|folder| is_private(uid, folder)).collect()
}

/// Returns a name that nobody can take in advance. It stays short, since paths of sockets are limited.
pub(super) fn with_random_suffix(name: &str) -> String {
    format!("{name}-{:08x}", uuid::Uuid::new_v4().as_fields().0)
}

fn usual_paths(uid: u32, temp_dir: &Path) -> [PathBuf; 2] {
    [temp_dir.join(PLAIN_NAME), temp_dir.join(user_name(uid))]
}

fn user_name(uid: u32) -> String {
    format!("{PLAIN_NAME}-user-{uid}")
}

/// A record names directories to delete and a process to stop, so nobody else may be able to write one.
fn is_private(uid: u32, folder: &Path) -> bool {
    let metadata = folder.symlink_metadata();
    metadata.is_ok_and(|metadata| metadata.is_dir() && metadata.uid() == uid && metadata.mode() & 0o077 == 0)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{PermissionsExt as _, symlink};

    use rustix::process::geteuid;

    use super::*;

    #[test]
    fn users_do_not_share_a_folder() {
        let (temp_dir, user) = (tempfile::tempdir().unwrap(), geteuid().as_raw());
        let folder = ensure(user, temp_dir.path()).unwrap();

        assert!(existing(user + 1, temp_dir.path()).is_empty());
        assert_ne!(ensure(user + 1, temp_dir.path()).unwrap(), folder);
        assert_eq!(existing(user, temp_dir.path()), [folder]);
    }

    #[test]
    fn an_open_folder_or_a_link_is_neither_used_nor_in_the_way() {
        let (temp_dir, user) = (tempfile::tempdir().unwrap(), geteuid().as_raw());
        let [open, link] = usual_paths(user, temp_dir.path());
        fs::create_dir(&open).unwrap();
        fs::set_permissions(&open, fs::Permissions::from_mode(0o777)).unwrap();
        symlink(temp_dir.path(), &link).unwrap();

        let folder = ensure(user, temp_dir.path()).unwrap();
        assert!(![open, link].contains(&folder));
        assert_eq!(ensure(user, temp_dir.path()).unwrap(), folder);
        assert_eq!(existing(user, temp_dir.path()), [folder]);
    }
}
