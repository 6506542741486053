//! Programs of the host with the time of their last change, for drivers that remember a program's version.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;

/// A file, and when it was changed: an upgrade is another program.
pub(crate) type ProgramFile = (PathBuf, i64);

/// Returns the program of that name in this process's `PATH`; `None` without one.
pub(crate) fn find(name: &str) -> Option<ProgramFile> {
    let file = fs::canonicalize(fingerprint::find_program(name, &[])?).ok()?;
    let changed = fs::metadata(&file).ok()?.mtime();
    Some((file, changed))
}
