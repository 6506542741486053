//! Lookups that tell a missing file from a failed read, which `Path::exists` and `Path::is_dir` do not.

use std::io::{self, ErrorKind};
use std::path::Path;
use std::time::Duration;

/// The pauses between the attempts of [`retry_read`].
const PAUSES_MS: [u64; 3] = [10, 100, 500];

fn is_absent(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory)
}

/// Turns the error for a missing file into `None`.
///
/// # Errors
/// Any other error.
pub fn if_present<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if is_absent(&error) => Ok(None),
        other => other.map(Some),
    }
}

/// Whether a path leads to a directory.
///
/// # Errors
/// The file system cannot tell.
pub fn is_dir(path: &Path) -> io::Result<bool> {
    Ok(if_present(path.metadata())?.is_some_and(|found| found.is_dir()))
}

/// Repeats a read that fails, unless the file is missing. Sleeps for less than a second in all.
///
/// # Errors
/// That of the last attempt.
pub fn retry_read<T>(mut read: impl FnMut() -> io::Result<T>) -> io::Result<T> {
    for pause in PAUSES_MS {
        match read() {
            Err(error) if !is_absent(&error) => std::thread::sleep(Duration::from_millis(pause)),
            other => return other,
        }
    }
    read()
}

/// The records of a directory.
#[derive(Debug)]
pub struct Listing<T> {
    /// Those that could be read.
    pub found: Vec<T>,
    /// The first error, if there may be more records.
    pub error: Option<io::Error>,
}

/// Reads each file with an extension. One that fails does not hide the others, and a missing directory is empty.
#[must_use]
pub fn read_all<T>(dir: &Path, extension: &str, read: impl Fn(&Path) -> io::Result<Option<T>>) -> Listing<T> {
    let entries = match if_present(retry_read(|| dir.read_dir()?.collect::<io::Result<Vec<_>>>())) {
        Ok(entries) => entries.unwrap_or_default(),
        Err(error) => return Listing { found: Vec::new(), error: Some(error) },
    };
    let (mut found, mut first_error) = (Vec::new(), None);
    let paths = entries.iter().map(std::fs::DirEntry::path);
    for path in paths.filter(|path| path.extension().is_some_and(|own| own == extension)) {
        match read(&path) {
            Ok(record) => found.extend(record),
            Err(error) => first_error = first_error.or(Some(error)),
        }
    }
    Listing { found, error: first_error }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_listing_says_when_it_is_incomplete() {
        let dir = tempfile::tempdir().expect("directory");
        let list = |dir: &Path| read_all(dir, "json", |path| if_present(std::fs::read_to_string(path)));
        assert!(list(&dir.path().join("missing")).error.is_none());
        std::fs::create_dir(dir.path().join("a.json")).expect("obstacle");
        std::fs::write(dir.path().join("b.json"), "b").expect("record");
        let listing = list(dir.path());
        assert_eq!(listing.found, ["b"]);
        assert!(listing.error.is_some());
    }

    #[test]
    fn a_failed_read_is_repeated_and_a_missing_file_is_not() {
        for (kind, expected) in [(ErrorKind::Other, Some(7)), (ErrorKind::NotFound, None)] {
            let mut failure = Some(io::Error::from(kind));
            let result = retry_read(|| failure.take().map_or(Ok(7), Err));
            assert_eq!(if_present(result).expect("an answer"), expected);
        }
    }
}
