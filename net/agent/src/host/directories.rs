//! Directories of agents, and who gets into them.

use std::fs::DirBuilder;
use std::io;
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _};
use std::path::Path;

use crate::host::HostError;

/// Makes a directory that only its owner gets into.
pub(crate) fn make_dir(dir: &Path) -> Result<(), HostError> {
    let made = DirBuilder::new().recursive(true).mode(0o700).create(dir);
    made.map_err(|source| HostError::File { path: dir.to_owned(), source })
}

/// Makes a directory above those of tasks: tasks with users of their own pass through it, and see no names in it. What
/// is not for them has modes of its own. A directory that exists keeps its mode.
pub(crate) fn make_passable_dir(dir: &Path) -> Result<(), HostError> {
    os::fs::create_passable_dir(dir).map_err(|source| HostError::File { path: dir.to_owned(), source })
}

/// Makes the directory of a development agent. Its name can be guessed, so one that another user has put there is refused.
pub(crate) fn make_temporary_dir(dir: &Path) -> Result<(), HostError> {
    make_passable_dir(dir)?;
    if dir.symlink_metadata().is_ok_and(|found| found.uid() == rustix::process::geteuid().as_raw()) {
        return Ok(());
    }
    Err(HostError::File { path: dir.to_owned(), source: io::Error::other("it belongs to another user") })
}

#[cfg(test)]
mod tests {
    use std::fs::{Permissions, metadata, set_permissions};
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    #[test]
    fn tasks_pass_through_the_directories_above_their_own() {
        let outer = tempfile::tempdir().expect("a directory");
        let mode = |dir: &Path| metadata(dir).expect("metadata").permissions().mode() & 0o777;
        let (parent, dir) = (outer.path().join("a"), outer.path().join("a/data"));
        make_passable_dir(&dir).expect("made");
        assert_eq!((mode(&parent), mode(&dir)), (0o711, 0o711));
        set_permissions(&dir, Permissions::from_mode(0o700)).expect("closed");
        make_passable_dir(&dir).expect("kept");
        assert_eq!(mode(&dir), 0o700, "an administrator's mode stays");
        make_dir(&dir.join("server")).expect("made");
        assert_eq!(mode(&dir.join("server")), 0o700);
    }
}
