//! zip archives: files, directories, symbolic links.

use std::ffi::OsString;
use std::io::{Read, Seek};
use std::os::unix::ffi::OsStringExt;
use std::path::PathBuf;

use zip::ZipArchive;

use super::tree::Tree;
use crate::error::FetchError;

/// Longest target of a link.
const MAX_TARGET: u64 = 4_096;

/// Unpacks an archive.
pub(super) fn unpack(from: impl Read + Seek, tree: &mut Tree) -> Result<(), FetchError> {
    let damaged = |error: zip::result::ZipError| FetchError::Io {
        what: "cannot read the archive",
        source: std::io::Error::other(error),
    };
    let mut archive = ZipArchive::new(from).map_err(damaged)?;
    for index in 0..archive.len() {
        let mut entry = archive.by_index(index).map_err(damaged)?;
        let path = PathBuf::from(OsString::from_vec(entry.name_raw().to_vec()));
        if entry.is_dir() {
            tree.dir(&path, entry.unix_mode().unwrap_or(0o755))?;
        } else if entry.is_symlink() {
            let mut target = Vec::new();
            let mut read = (&mut entry).take(MAX_TARGET);
            read.read_to_end(&mut target).map_err(FetchError::io("cannot read the archive"))?;
            tree.link(&path, &PathBuf::from(OsString::from_vec(target)))?;
        } else {
            let mode = entry.unix_mode().unwrap_or(0o644);
            tree.file(&path, mode, &mut entry)?;
        }
    }
    Ok(())
}
