//! The file by which an operator who lost the management token allows another first one.
//!
//! It holds the reset index that `acl bootstrap` names, and works once.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

const NAME: &str = "acl-bootstrap-reset";

/// The possible paths of the file: beside the log's folder, as in Nomad, and inside it, as in the first release.
#[derive(Debug, Default)]
pub(crate) struct ResetFile(Vec<PathBuf>);

impl ResetFile {
    /// The file of a server that keeps its log in a folder; without a server there is none.
    pub(crate) fn new(log_dir: Option<&Path>) -> Self {
        let folders = log_dir.into_iter().flat_map(|folder| folder.parent().into_iter().chain([folder]));
        Self(folders.map(|folder| folder.join(NAME)).collect())
    }

    /// Returns the preferred path.
    pub(crate) fn path(&self) -> Option<&Path> {
        self.0.first().map(PathBuf::as_path)
    }

    /// The index that an operator wrote into it; 0 without one.
    pub(crate) fn index(&self) -> u64 {
        let read = |path: &PathBuf| std::fs::read_to_string(path).ok()?.trim().parse().ok();
        self.0.iter().find_map(read).unwrap_or(0)
    }

    /// Removes it.
    pub(crate) fn remove(&self) {
        for path in &self.0 {
            match std::fs::remove_file(path) {
                Err(error) if error.kind() != ErrorKind::NotFound => {
                    tracing::warn!(%error, file = %path.display(), "this file was used and cannot be removed");
                }
                Ok(()) | Err(_) => {}
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_is_found_in_both_places_and_goes_after_use() {
        let dir = tempfile::tempdir().expect("a directory");
        let log = dir.path().join("raft");
        std::fs::create_dir(&log).expect("a directory");
        let file = ResetFile::new(Some(&log));
        assert_eq!(file.path(), Some(dir.path().join(NAME).as_path()));
        for folder in [dir.path(), &log] {
            assert_eq!(file.index(), 0);
            std::fs::write(folder.join(NAME), "7\n").expect("written");
            assert_eq!(file.index(), 7);
            file.remove();
        }
        assert_eq!((file.index(), ResetFile::new(None).path()), (0, None));
    }
}
