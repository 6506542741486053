//! Directories of agents, and who gets into them.

use std::fs::{DirBuilder, Permissions, metadata, set_permissions};
use std::os::unix::fs::{DirBuilderExt as _, PermissionsExt as _};
use std::path::Path;

use crate::HostError;

/// The right to pass through a directory, for everybody.
const PASS: u32 = 0o011;

/// Makes a directory that only its owner gets into.
pub fn make_dir(dir: &Path) -> Result<(), HostError> {
    make(dir, 0o700)
}

/// Makes a directory above those of tasks: tasks with users of their own pass through it, and see no names in it. What
/// is not for them has modes of its own.
pub fn make_passable_dir(dir: &Path) -> Result<(), HostError> {
    make(dir, 0o700 | PASS)?;
    let opened = metadata(dir).and_then(|found| {
        let mode = found.permissions().mode() & 0o7777;
        // Earlier versions closed it.
        if mode & PASS == PASS { Ok(()) } else { set_permissions(dir, Permissions::from_mode(mode | PASS)) }
    });
    if let Err(error) = opened {
        tracing::warn!(dir = %dir.display(), %error, "tasks with users of their own cannot reach their directories");
    }
    Ok(())
}

fn make(dir: &Path, mode: u32) -> Result<(), HostError> {
    let made = DirBuilder::new().recursive(true).mode(mode).create(dir);
    made.map_err(|source| HostError::File { path: dir.to_owned(), source })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tasks_pass_through_the_directories_above_their_own() {
        let outer = tempfile::tempdir().expect("a directory");
        let mode = |dir: &Path| metadata(dir).expect("metadata").permissions().mode() & 0o777;
        let (parent, dir) = (outer.path().join("a"), outer.path().join("a/data"));
        make_passable_dir(&dir).expect("made");
        assert_eq!((mode(&parent), mode(&dir)), (0o711, 0o711));
        set_permissions(&dir, Permissions::from_mode(0o700)).expect("closed");
        make_passable_dir(&dir).expect("opened");
        assert_eq!(mode(&dir), 0o711);
        make_dir(&dir.join("server")).expect("made");
        assert_eq!(mode(&dir.join("server")), 0o700);
    }
}
