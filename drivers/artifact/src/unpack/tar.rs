//! tar archives: files, directories, links; nothing else.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use tar::{Archive, EntryType, Header};

use super::sparse;
use super::tree::Tree;
use crate::error::FetchError;

/// GNU's entry type for the label of `tar -V`.
const VOLUME_LABEL: u8 = b'V';
/// GNU's entry type for a directory of `tar -g`.
const INCREMENTAL_DIRECTORY: u8 = b'D';

/// Unpacks an archive.
pub(super) fn unpack(mut from: impl Read, tree: &mut Tree) -> Result<(), FetchError> {
    let damaged = || FetchError::io("cannot read the archive");
    // The library takes zero bytes for an archive, and cannot parse a label, which has no size.
    let mut first = Vec::new();
    from.by_ref().take(size_of::<Header>() as u64).read_to_end(&mut first).map_err(damaged())?;
    if first.is_empty() {
        return Err(damaged()(io::Error::other("it is empty")));
    }
    let header = (first.len() == size_of::<Header>()).then(|| Header::from_byte_slice(&first));
    if header.is_some_and(|header| header.entry_type().as_byte() == VOLUME_LABEL && header.cksum().is_ok()) {
        first.clear();
    }

    let mut archive = Archive::new(first.as_slice().chain(from));
    for entry in archive.entries().map_err(damaged())? {
        let mut entry = entry.map_err(damaged())?;
        let path = entry.path().map_err(damaged())?.into_owned();
        let mode = entry.header().mode().unwrap_or(0o644);
        let seconds = entry.header().mtime().unwrap_or(0);
        let kind = entry.header().entry_type();
        let kind = if kind.as_byte() == INCREMENTAL_DIRECTORY { EntryType::Directory } else { kind };
        if path.components().all(|part| !matches!(part, std::path::Component::Normal(_))) && kind.is_dir() {
            // The directory itself.
            continue;
        }
        let target = entry.link_name().map_err(damaged())?.unwrap_or_default().into_owned();
        match kind {
            EntryType::Regular | EntryType::Continuous | EntryType::GNUSparse => {
                let file = if let Some(mut content) = sparse::open(&mut entry).map_err(damaged())? {
                    let path = content.path.take().unwrap_or(path);
                    tree.file(&path, mode, &mut content)?
                } else {
                    tree.file(&path, mode, &mut entry)?
                };
                set_modified(&file, seconds);
            }
            EntryType::Directory => tree.dir(&path, mode)?,
            EntryType::Symlink => tree.link(&path, &target)?,
            EntryType::Link => {
                if let Some(copy) = tree.copy(&path, &target, mode)? {
                    set_modified(&copy, seconds);
                }
            }
            EntryType::XGlobalHeader | EntryType::XHeader => {}
            _ => return Err(forbidden(&path)),
        }
    }
    Ok(())
}

/// Gives a file the time of its entry. Zero means that there is none.
fn set_modified(file: &File, seconds: u64) {
    if let Some(time) = UNIX_EPOCH.checked_add(Duration::from_secs(seconds)).filter(|_| seconds > 0) {
        // A time that the file system cannot store is no reason to fail a task.
        let _ = file.set_modified(time);
    }
}

fn forbidden(path: &Path) -> FetchError {
    FetchError::Forbidden { what: "a device or a pipe", path: path.display().to_string() }
}
