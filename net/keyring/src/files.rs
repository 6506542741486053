//! Files of keys: written whole or not at all, readable by their owner only.

use std::fs::{self, DirBuilder};
use std::io;
use std::path::{Path, PathBuf};

use os::fs::DirBuilderExt as _;

/// The directory of a keyring.
pub(crate) struct Files(PathBuf);

impl Files {
    pub(crate) fn open(dir: &Path) -> io::Result<Self> {
        DirBuilder::new().recursive(true).mode(0o700).create(dir)?;
        Ok(Self(dir.to_owned()))
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.0.join(format!("{name}.key"))
    }

    /// Reads a file; none if it is not there.
    pub(crate) fn read(&self, name: &str) -> io::Result<Option<Vec<u8>>> {
        match fs::read(self.path(name)) {
            Ok(bytes) => Ok(Some(bytes)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Writes a file, which is on the disk when this returns.
    pub(crate) fn write(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        files::write_atomic(&self.path(name), bytes, 0o600)
    }

    pub(crate) fn remove(&self, name: &str) -> io::Result<()> {
        files::remove(&self.path(name))
    }

    /// The names of all files of keys.
    pub(crate) fn names(&self) -> io::Result<Vec<String>> {
        let mut names = Vec::new();
        for entry in fs::read_dir(&self.0)? {
            let name = entry?.file_name();
            names.extend(name.to_str().and_then(|name| name.strip_suffix(".key")).map(str::to_owned));
        }
        Ok(names)
    }
}
