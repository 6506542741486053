//! Keeps the directories of one namespace's host volumes from other namespaces.
//!
//! The leader knows the owners and compares paths as they are written. The node compares them again with links resolved.

use std::path::{Component, Path, PathBuf};

use http::StatusCode;
use model::DynamicVolume;
use state::State;

use crate::ApiError;

/// The directories that other namespaces have on the node of a volume.
pub(super) struct ForeignPaths(pub(super) Vec<String>);

impl ForeignPaths {
    /// Collects the paths that `volume` must avoid to get `path`. There are none if it has that path already.
    pub(super) fn new(state: &State, volume: &DynamicVolume, path: &str) -> Self {
        if state.volume(&volume.id).is_some_and(|stored| stored.host_path == path) {
            return Self(Vec::new());
        }

        let others = state
            .volumes()
            .filter(|other| other.node_id == volume.node_id && other.namespace != volume.namespace);
        Self(others.flat_map(|other| paths_of(state, other)).map(str::to_owned).collect())
    }

    /// Refuses a path that equals, contains or lies within a foreign one.
    pub(super) fn check(&self, path: &str) -> Result<(), ApiError> {
        let normalized = normalize(path);
        self.refuse_if(path, |foreign| overlap(&normalize(foreign), &normalized))
    }

    /// Like [`Self::check`], but follows this host's symbolic links. Blocks.
    pub(super) fn check_on_disk(&self, path: &str) -> Result<(), ApiError> {
        let resolve = |path: &str| std::fs::canonicalize(path).unwrap_or_else(|_| normalize(path));
        let resolved = resolve(path);
        self.refuse_if(path, |foreign| overlap(&resolve(foreign), &resolved))
    }

    /// Refuses a path that a plugin chose if it equals or contains a foreign one.
    ///
    /// It may lie within one: otherwise a volume for `/` would stop every other namespace from creating any.
    pub(super) fn check_created(&self, path: &str) -> Result<(), ApiError> {
        self.refuse_if(path, |foreign| contains(path, foreign))
    }

    fn refuse_if(&self, path: &str, conflicts: impl Fn(&str) -> bool) -> Result<(), ApiError> {
        if self.0.iter().any(|foreign| conflicts(foreign)) {
            let message = format!("the host path {path:?} overlaps a volume of another namespace");
            return Err(ApiError::new(StatusCode::FORBIDDEN, message));
        }
        Ok(())
    }
}

/// Returns the stored path of a volume, and the current one if it has moved.
pub(super) fn paths_of<'a>(state: &'a State, volume: &'a DynamicVolume) -> impl Iterator<Item = &'a str> {
    let stored = volume.host_path.as_str();
    let moved = Some(state.volume_path(volume)).filter(|path| *path != stored);
    std::iter::once(stored).chain(moved).filter(|path| !path.is_empty())
}

/// Whether `inner` equals or lies within `outer`, as they are written.
pub(super) fn contains(outer: &str, inner: &str) -> bool {
    normalize(inner).starts_with(normalize(outer))
}

fn overlap(left: &Path, right: &Path) -> bool {
    left.starts_with(right) || right.starts_with(left)
}

/// Removes `.` and `..` without looking at a file system.
fn normalize(path: &str) -> PathBuf {
    let mut normalized = PathBuf::new();
    for component in Path::new(path).components() {
        if component == Component::ParentDir {
            normalized.pop();
        } else {
            normalized.push(component);
        }
    }
    normalized
}

#[cfg(test)]
mod tests {
    use super::ForeignPaths;

    #[test]
    fn the_node_sees_through_links() {
        let dir = tempfile::tempdir().unwrap();
        let path = |name: &str| dir.path().join(name).display().to_string();
        std::fs::create_dir(path("theirs")).unwrap();
        std::os::unix::fs::symlink(path("theirs"), path("link")).unwrap();

        assert!(ForeignPaths(vec![path("theirs")]).check_on_disk(&path("link")).is_err());
        assert!(ForeignPaths(vec![path("link")]).check_on_disk(&path("theirs")).is_err());
        assert!(ForeignPaths(vec![path("theirs")]).check_on_disk(&path("ours")).is_ok());
    }
}
