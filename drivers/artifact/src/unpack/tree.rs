//! A directory that an archive is unpacked into.

use std::fs::File;
use std::io::{self, Read, Write};
use std::os::fd::AsFd;
use std::path::{Component, Path, PathBuf};

use rustix::fs::{fchmod, fstat, symlinkat};
use sandbox::beneath::{Links, Root, mode_of, permissions};

use super::budget::Counted;
use crate::error::FetchError;
use crate::request::Limits;

/// Levels of directories.
const MAX_DEPTH: usize = 64;

/// A directory that an archive is unpacked into. Nothing is written outside of it, nor through a link.
pub(crate) struct Tree {
    root: Root,
    bytes: (u64, u64),
    files: (u64, u64),
}

impl Tree {
    pub(crate) fn create(path: &Path, limits: &Limits) -> Result<Self, FetchError> {
        let made = std::fs::create_dir_all(path).and_then(|()| Root::open(path));
        Ok(Self {
            root: made.map_err(FetchError::io("cannot make a directory"))?,
            bytes: (limits.unpacked_bytes, limits.unpacked_bytes),
            files: (limits.unpacked_files, limits.unpacked_files),
        })
    }

    /// Makes a directory with mode 0755, less the rights that both `mode` and the umask withhold.
    pub(super) fn dir(&mut self, path: &Path, mode: u32) -> Result<(), FetchError> {
        let path = self.entry(path)?;
        let dir = self.root.create_dir(&path, 0o755).map_err(failed(&path))?;
        // The root has the rights that the umask leaves.
        fstat(&self.root)
            .and_then(|root| fchmod(&dir, permissions((mode | mode_of(&root)) & 0o755)))
            .map_err(|error| failed(&path)(error.into()))
    }

    /// Writes a file; of its mode only the permissions count.
    pub(crate) fn file(&mut self, path: &Path, mode: u32, from: &mut dyn Read) -> Result<File, FetchError> {
        let path = self.entry(path)?;
        self.make_parent(&path)?;
        let mut file = self.root.create_file(&path, 0o600).map_err(failed(&path))?;
        let (left, limit) = (&mut self.bytes.0, self.bytes.1);
        let mut counted = Counted::new(from, left, limit, "bytes in the archive");
        io::copy(&mut counted, &mut file)
            .and_then(|_| file.flush())
            .and_then(|()| Ok(fchmod(&file, permissions(mode & 0o777))?))
            .map_err(FetchError::io("cannot unpack a file"))?;
        Ok(file)
    }

    /// Makes a symbolic link. Whoever takes the tree over checks where it leads.
    pub(super) fn link(&mut self, path: &Path, target: &Path) -> Result<(), FetchError> {
        let path = self.entry(path)?;
        self.make_parent(&path)?;
        let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty());
        let parent = self.root.open_dir(parent.unwrap_or(Path::new(".")), Links::Refused);
        let parent = parent.map_err(failed(&path))?;
        let name = path.file_name().unwrap_or_default();
        symlinkat(target, parent.as_fd(), name).map_err(|error| failed(&path)(error.into()))
    }

    /// A hard link: the file again. A file that was packed twice is a link to itself, and needs no copy.
    pub(super) fn copy(&mut self, path: &Path, of: &Path, mode: u32) -> Result<Option<File>, FetchError> {
        let of = inner(of)?;
        if of == inner(path)? {
            return self.entry(path).map(|_| None);
        }
        let mut file = self.root.open_file(&of, Links::Refused).map_err(failed(&of))?;
        self.file(path, mode, &mut file).map(Some)
    }

    fn entry(&mut self, path: &Path) -> Result<PathBuf, FetchError> {
        let limit = self.files.1;
        let left = self.files.0.checked_sub(1);
        self.files.0 = left.ok_or(FetchError::OverBudget { limit, what: "files in the archive" })?;
        inner(path)
    }

    fn make_parent(&self, path: &Path) -> Result<(), FetchError> {
        match path.parent() {
            Some(parent) => self.root.create_dir(parent, 0o755).map_err(failed(path)).map(drop),
            None => Ok(()),
        }
    }
}

/// Returns the path relative to the tree; `..` is refused, a first slash does not count.
fn inner(path: &Path) -> Result<PathBuf, FetchError> {
    let forbidden = |what| FetchError::Forbidden { what, path: path.display().to_string() };
    let mut inner = PathBuf::new();
    for part in path.components() {
        match part {
            Component::Normal(name) => inner.push(name),
            Component::CurDir | Component::RootDir => {}
            Component::ParentDir | Component::Prefix(_) => {
                return Err(forbidden("a path that leads out of it"));
            }
        }
    }
    if inner.components().count() > MAX_DEPTH {
        return Err(forbidden("too many levels of directories"));
    }
    Ok(inner)
}

fn failed(path: &Path) -> impl FnOnce(io::Error) -> FetchError + use<> {
    let path = path.display().to_string();
    move |error| match error.raw_os_error() {
        // A link where a directory or a file should be.
        Some(code)
            if [rustix::io::Errno::LOOP, rustix::io::Errno::XDEV]
                .map(|e| e.raw_os_error())
                .contains(&code) =>
        {
            FetchError::Forbidden { what: "a path that leads through a link", path }
        }
        _ => FetchError::Io { what: "cannot unpack", source: io::Error::other(format!("{path:?}: {error}")) },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_directory_is_closed_only_if_archive_and_umask_agree() {
        for (unmasked, packed, expected) in
            [(0o700, 0o777, 0o755), (0o700, 0o700, 0o700), (0o755, 0o700, 0o755)]
        {
            let dir = tempfile::tempdir().expect("directory");
            let mut tree = Tree::create(dir.path(), &Limits::default()).expect("tree");
            fchmod(&tree.root, permissions(unmasked)).expect("mode");
            tree.dir(Path::new("a"), packed).expect("directory");
            assert_eq!(mode_of(&rustix::fs::stat(dir.path().join("a")).expect("stat")) & 0o777, expected);
        }
    }
}
