//! tar.gz with nothing in it that depends on who packs it, or when.

use std::collections::BTreeSet;
use std::io::Write as _;

use anyhow::Result;
use flate2::{Compression, GzBuilder};

use super::files::{LINK, Packed, folder_mode};

/// Packs files below a folder, which ends with a slash; every file belongs to root and has the same time.
pub(super) fn tar(files: &[Packed], folder: &str, time: u64) -> Result<Vec<u8>> {
    let mut tar = tar::Builder::new(Vec::new());
    let mut folders = BTreeSet::new();
    for file in files {
        let parts: Vec<&str> = file.path.split('/').collect();
        for depth in 1..parts.len() {
            let path = format!("{folder}{}/", parts[..depth].join("/"));
            if folders.insert(path.clone()) {
                let mut header = header(0, folder_mode(&path), time);
                header.set_entry_type(tar::EntryType::Directory);
                tar.append_data(&mut header, path, std::io::empty())?;
            }
        }
        let path = format!("{folder}{}", file.path);
        if file.mode == LINK {
            let mut header = header(0, 0o777, time);
            header.set_entry_type(tar::EntryType::Symlink);
            tar.append_link(&mut header, path, String::from_utf8_lossy(&file.bytes).as_ref())?;
        } else if !path.ends_with('/') {
            let mut header = header(file.bytes.len() as u64, file.mode, time);
            tar.append_data(&mut header, path, file.bytes.as_slice())?;
        }
    }
    Ok(tar.into_inner()?)
}

/// Like [`tar()`], and compressed.
pub(super) fn tar_gz(files: &[Packed], folder: &str, time: u64) -> Result<Vec<u8>> {
    gzip(&tar(files, folder, time)?)
}

fn header(size: u64, mode: u32, time: u64) -> tar::Header {
    let mut header = tar::Header::new_gnu();
    header.set_size(size);
    header.set_mode(mode);
    header.set_mtime(time);
    header.set_uid(0);
    header.set_gid(0);
    header
}

fn gzip(bytes: &[u8]) -> Result<Vec<u8>> {
    let mut gzip = GzBuilder::new().mtime(0).write(Vec::new(), Compression::default());
    gzip.write_all(bytes)?;
    Ok(gzip.finish()?)
}
