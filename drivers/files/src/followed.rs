//! A file that another process replaces now and then, read again only when it has changed.

use std::fs::{self, Metadata};
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

/// The last good content of a file.
#[derive(Debug)]
pub struct Followed<T> {
    path: PathBuf,
    parse: fn(&[u8]) -> io::Result<T>,
    version: Option<Version>,
    value: Option<Arc<T>>,
}

#[derive(Debug, PartialEq, Eq)]
struct Version {
    identity: (u64, u64),
    size: u64,
    changed: (i64, i64),
}

impl Version {
    fn of(metadata: &Metadata) -> Self {
        Self {
            identity: os::fs::identity(metadata),
            size: metadata.len(),
            changed: os::fs::last_change(metadata),
        }
    }
}

impl<T> Followed<T> {
    /// Follows a file that need not exist yet.
    pub fn new(path: impl Into<PathBuf>, parse: fn(&[u8]) -> io::Result<T>) -> Self {
        Self { path: path.into(), parse, version: None, value: None }
    }

    /// Reads the file if it has changed, which costs one `stat` otherwise.
    ///
    /// # Errors
    /// It cannot be read, or a new version cannot be parsed. The last good content stays.
    pub fn refresh(&mut self) -> io::Result<()> {
        let version = Some(Version::of(&fs::metadata(&self.path)?));
        if version != self.version {
            let bytes = fs::read(&self.path)?;
            self.version = version;
            self.value = Some(Arc::new((self.parse)(&bytes)?));
        }
        Ok(())
    }

    /// Returns the last good content.
    #[must_use]
    pub fn last(&self) -> Option<Arc<T>> {
        self.value.clone()
    }

    /// Returns the newest content that can be read.
    pub fn current(&mut self) -> Option<Arc<T>> {
        self.refresh().ok();
        self.last()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::write_atomic_unsynced;

    #[test]
    fn a_damaged_or_missing_file_leaves_the_last_good_content() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("number");
        let parse = |bytes: &[u8]| String::from_utf8_lossy(bytes).parse::<u32>().map_err(io::Error::other);
        let mut followed = Followed::new(&path, parse);
        assert_eq!(followed.current(), None);

        for (content, expected) in [("1", 1), ("22", 22), ("bad", 22), ("4444", 4444)] {
            write_atomic_unsynced(&path, content, 0o644).unwrap();
            assert_eq!(followed.current().as_deref(), Some(&expected), "{content}");
        }

        fs::remove_file(&path).unwrap();
        assert_eq!(followed.refresh().unwrap_err().kind(), io::ErrorKind::NotFound);
        assert_eq!(followed.last().as_deref(), Some(&4444));
    }
}
