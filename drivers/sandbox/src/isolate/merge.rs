//! Merging a directory of the host with the files that a job has put at the same path, such as a template in `/etc`.
//!
//! The task keeps its own directory, and each of the host's entries is mounted into it. Unlike an overlay file system, this
//! shows a template that is rendered again, and keeps the mounts below the host's directory.
//!
//! Limits: [`MAX_ENTRIES`] mounts. Entries that the host adds to or replaces in a merged directory show at the task's next start.

use std::collections::BTreeSet;
use std::ffi::{CString, OsString};
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::{fs, io};

use rustix::fs::{AtFlags, FileType, Mode, fchmod, fstat, mkdirat, mknodat, statat, unlinkat};

use super::plan::Plan;
use crate::beneath::{Links, Root};

const MAX_ENTRIES: usize = 20_000;

/// A file, link or directory of the host to mount. The child opens it: there may be more than a process can keep open.
#[derive(Debug)]
pub(super) struct HostEntry {
    pub(super) source: CString,
    /// Path within the root.
    pub(super) target: CString,
}

/// Collects the host's entries for the merged directories of one root.
pub(super) struct Merger<'a> {
    plan: &'a Plan,
    root: &'a Root,
    pub(super) entries: Vec<HostEntry>,
}

impl<'a> Merger<'a> {
    pub(super) fn new(plan: &'a Plan, root: &'a Root) -> Self {
        Self { plan, root, entries: Vec::new() }
    }

    /// Merges the host's `source` into the existing `target` in the root. Returns `false` if the job has nothing there, so
    /// that `source` is to be mounted whole.
    pub(super) fn merge(&mut self, source: &Path, target: &Path) -> io::Result<bool> {
        if self.is_hidden(target) {
            return Ok(false);
        }
        let metadata = fs::metadata(source)?;
        if !metadata.is_dir() {
            return Ok(self.root.open_file(target, Links::Refused)?.metadata()?.len() > 0);
        }

        let dir = self.root.open_dir(target, Links::Refused)?;
        let own_names = remove_placeholders(&dir)?;
        if own_names.is_empty() {
            return Ok(false);
        }
        // The entries of a private directory would lose its protection.
        if metadata.mode() & 0o005 != 0o005 {
            return Ok(true);
        }
        fchmod(&dir, Mode::from_raw_mode(fstat(&dir)?.st_mode | 0o555))?;

        for entry in fs::read_dir(source)? {
            let entry = entry?;
            let (name, is_dir) = (entry.file_name(), entry.file_type()?.is_dir());
            let (source, target) = (entry.path(), target.join(&name));
            if self.is_hidden(&target) || self.plan.binds.iter().any(|bind| is_same(&bind.target, &target)) {
                continue;
            }

            if !own_names.contains(&name) {
                create_placeholder(&dir, &entry)?;
                self.push(&source, &target)?;
            } else if is_dir
                && dir.open_dir(Path::new(&name), Links::Refused).is_ok()
                && !self.merge(&source, &target)?
            {
                self.push(&source, &target)?;
            }
        }
        Ok(true)
    }

    fn is_hidden(&self, target: &Path) -> bool {
        self.plan.hidden.iter().any(|hidden| is_same(hidden, target))
    }

    fn push(&mut self, source: &Path, target: &Path) -> io::Result<()> {
        if self.entries.len() == MAX_ENTRIES {
            return Err(io::Error::other(format!(
                "more than {MAX_ENTRIES} files to merge with the task's own"
            )));
        }
        let c_string = |path: &Path| CString::new(path.as_os_str().as_bytes());
        self.entries.push(HostEntry { source: c_string(source)?, target: c_string(target)? });
        Ok(())
    }
}

fn is_same(planned: &str, target: &Path) -> bool {
    Path::new(planned.trim_start_matches('/')) == target
}

/// Creates the mount point for an entry of the host. Mode 0 tells it from the job's files.
fn create_placeholder(dir: &Root, entry: &fs::DirEntry) -> io::Result<()> {
    if entry.file_type()?.is_dir() {
        Ok(mkdirat(dir, entry.file_name(), Mode::empty())?)
    } else {
        Ok(mknodat(dir, entry.file_name(), FileType::RegularFile, Mode::empty(), 0)?)
    }
}

/// Removes the placeholders of an earlier run, and returns the names that remain.
fn remove_placeholders(dir: &Root) -> io::Result<BTreeSet<OsString>> {
    let mut remaining = BTreeSet::new();
    for name in dir.entries(2 * MAX_ENTRIES)? {
        let stat = statat(dir, &name, AtFlags::SYMLINK_NOFOLLOW)?;
        let is_dir = FileType::from_raw_mode(stat.st_mode) == FileType::Directory;
        let is_placeholder = stat.st_mode & 0o777 == 0 && (is_dir || stat.st_size == 0);

        let flags = if is_dir { AtFlags::REMOVEDIR } else { AtFlags::empty() };
        if !is_placeholder || unlinkat(dir, &name, flags).is_err() {
            remaining.insert(name);
        }
    }
    Ok(remaining)
}
