//! Programs that an artifact or a template has brought: they come without the right to be executed.

use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use sandbox::beneath::{Links, Root};

/// Lets everybody who may read a file of the allocation also execute it. Returns whether it is one: a file elsewhere,
/// also one that a link leads to, is left alone.
pub(crate) fn make_runnable(alloc: &Path, path: &Path) -> bool {
    let Ok(inner) = path.strip_prefix(alloc) else { return false };
    let Ok(file) = Root::open(alloc).and_then(|root| root.open_file(inner, Links::Inside)) else {
        return false;
    };
    let Ok(found) = file.metadata() else { return false };
    let mode = found.permissions().mode() & 0o7777;
    let wanted = mode | ((mode & 0o444) >> 2);
    wanted == mode || file.set_permissions(PermissionsExt::from_mode(wanted)).is_ok()
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn only_files_of_the_allocation_become_programs() {
        let dir = tempfile::tempdir().expect("directory");
        let (alloc, outside) = (dir.path().join("alloc"), dir.path().join("outside"));
        fs::create_dir_all(alloc.join("web/local/dir")).expect("directories");
        let put = |path: &Path, mode: u32| {
            fs::write(path, "x").expect("file");
            fs::set_permissions(path, PermissionsExt::from_mode(mode)).expect("mode");
        };
        let local = alloc.join("web/local");
        put(&outside, 0o644);
        put(&local.join("app"), 0o640);
        symlink("app", local.join("inner")).expect("link");
        symlink(&outside, local.join("outer")).expect("link");
        let mode = |path: &Path| fs::metadata(path).expect("metadata").permissions().mode() & 0o777;
        assert!(make_runnable(&alloc, &local.join("inner")));
        assert_eq!(mode(&local.join("app")), 0o750);
        for other in ["outer", "dir", "none", "../../../outside"] {
            assert!(!make_runnable(&alloc, &local.join(other)), "{other}");
        }
        assert!(!make_runnable(&alloc, &outside));
        assert_eq!(mode(&outside), 0o644);
    }
}
