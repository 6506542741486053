//! Paths of a job, as places below the allocation's directory.
//!
//! A path is relative to the directory of its task, and may go up to what the tasks share. Nothing is looked at here:
//! whoever opens the place goes through a [`sandbox::beneath::Root`], which follows no link.

use std::path::{Component, Path, PathBuf};

use super::AllocPaths;

/// A path that leaves the allocation.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("path {0:?} leads out of the allocation's directory")]
pub(crate) struct Outside(String);

/// Returns a path of a task relative to the allocation's directory. One that begins with the directory itself, as
/// `NOMAD_TASK_DIR` does for some drivers, is taken as it is.
pub(crate) fn inside(paths: &AllocPaths, task: &str, path: &str) -> Result<PathBuf, Outside> {
    let outside = || Outside(path.to_owned());
    let (mut place, rest) = match Path::new(path).strip_prefix(&paths.root) {
        Ok(rest) => (PathBuf::new(), rest),
        Err(_) => (PathBuf::from(task), Path::new(path)),
    };
    for part in rest.components() {
        match part {
            Component::Normal(name) => place.push(name),
            Component::CurDir | Component::RootDir => {}
            Component::ParentDir if place.pop() => {}
            Component::ParentDir | Component::Prefix(_) => return Err(outside()),
        }
    }
    if path.contains('\0') { Err(outside()) } else { Ok(place) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_of_a_job_stay_below_its_allocation() {
        let paths = AllocPaths::new(Path::new("/data"), model::AllocId(1));
        let root = paths.root.display().to_string();
        for (path, expected) in [
            ("local/x", Some("web/local/x")),
            ("/local/./x", Some("web/local/x")),
            ("../alloc/data/x", Some("alloc/data/x")),
            (&format!("{root}/web/local/x"), Some("web/local/x")),
            ("", Some("web")),
            ("../..", None),
            ("../../x", None),
            ("local/../../../x", None),
            (&format!("{root}/../x"), None),
            ("a\0b", None),
        ] {
            let found = inside(&paths, "web", path);
            assert_eq!(found.ok().as_deref(), expected.map(Path::new), "{path:?}");
        }
    }
}
