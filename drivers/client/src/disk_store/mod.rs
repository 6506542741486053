//! The sticky disks of a dev cluster, which all its clients share. Everything here blocks.
//!
//! ```text
//!  <dir>/client-<n>/alloc/<id>    a disk stays in the directory of the allocation that had it last
//!  <dir>/disks/<id>               such a directory is parked here instead of being removed
//! ```
//!
//! There is no index that could disagree with the directories: disks are found by their labels. A file lock orders the clients
//! and the command line. Limits: one file system; each search looks at every allocation's directory.

mod label;

use std::collections::BTreeMap;
use std::fs::{self, DirBuilder, File};
use std::io;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

pub use label::{DiskLabel, DiskOwner};
use lifecycle::disk::{Kept, choose_kept};
use model::AllocId;

use crate::alloc_dir::{AllocPaths, has_data, has_disk, is_host_failure, remove_alloc, settle_moves};

/// The sticky disks below the directory of a dev cluster.
#[derive(Clone, Debug)]
pub struct DiskStore {
    /// The cluster's directory.
    pub dir: PathBuf,
    /// Whether a disk stays with its [`DiskOwner`] until it is deleted. Otherwise it only passes to replacements.
    pub persists: bool,
}

/// A disk that is in use or has data.
#[derive(Clone, Debug)]
pub struct StoredDisk {
    /// The allocation that had it last.
    pub holder: AllocId,
    /// That allocation's directory.
    pub path: PathBuf,
    /// Its label.
    pub label: DiskLabel,
}

/// An error from deleting a disk.
#[derive(Debug, thiserror::Error)]
pub enum DeleteDiskError {
    /// Its allocation has not ended.
    #[error("the disk is in use: stop its job first")]
    InUse,
    /// It is unchanged.
    #[error("cannot delete the disk")]
    Io(#[from] io::Error),
    /// It is out of the store, but files remain, such as those of a container's user.
    #[error("the disk will not be used again, but {} has to be removed as root", .0.display())]
    Leftovers(PathBuf, #[source] io::Error),
}

/// Exclusive access to a [`DiskStore`].
#[derive(Debug)]
pub struct LockedDisks<'a> {
    store: &'a DiskStore,
    _lock: File,
}

impl DiskStore {
    /// Waits for exclusive access.
    ///
    /// # Errors
    /// The cluster's directory cannot be opened.
    pub fn lock(&self) -> io::Result<LockedDisks<'_>> {
        let lock = File::options().append(true).create(true).open(self.dir.join("disks.lock"))?;
        lock.lock()?;
        Ok(LockedDisks { store: self, _lock: lock })
    }

    fn parking(&self) -> PathBuf {
        self.dir.join("disks")
    }
}

impl LockedDisks<'_> {
    /// Lists the disks by owner, the oldest first. Those with an unreadable label are skipped.
    ///
    /// # Errors
    /// A directory cannot be read.
    pub fn list(&self) -> io::Result<Vec<StoredDisk>> {
        let mut disks = Vec::new();
        for (holder, paths) in self.dirs()? {
            let label = skip_unreadable(worth_keeping(&paths))?;
            disks.extend(label.map(|label| StoredDisk { holder, path: paths.root, label }));
        }
        disks.sort_by_cached_key(|disk| (disk.label.owner.clone(), disk.label.created));
        Ok(disks)
    }

    /// Deletes a disk from [`Self::list`], with the rest of its allocation's directory.
    ///
    /// # Errors
    /// It is in use, or its files cannot be removed.
    pub fn delete(self, disk: &StoredDisk) -> Result<(), DeleteDiskError> {
        if disk.label.in_use {
            return Err(DeleteDiskError::InUse);
        }
        // No allocation must get a disk of which a part is gone.
        let deleted = AllocPaths { root: disk.path.with_extension("deleted") };
        fs::rename(&disk.path, &deleted.root)?;
        drop(self);
        remove_alloc(&deleted).map_err(|error| DeleteDiskError::Leftovers(deleted.root, error))
    }

    /// Returns the allocation whose disk an heir is to get, with its directory.
    pub(crate) fn find(&self, heir: &DiskLabel, predecessors: &[AllocId]) -> io::Result<Option<Found>> {
        let mut own = if self.store.persists { self.list()? } else { Vec::new() };
        own.retain(|disk| disk.label.owner == heir.owner);
        let describe = |disk: &StoredDisk| Kept {
            holder: disk.holder,
            created: disk.label.created,
            canary: disk.label.canary,
        };
        let kept = choose_kept(&own.iter().map(describe).collect::<Vec<_>>(), predecessors, heir.canary);

        // A predecessor has no label if the group was not sticky then.
        let mut dirs = BTreeMap::from_iter(self.dirs()?);
        // No other disk may stand in for a predecessor's that the list has skipped.
        for paths in predecessors.iter().filter_map(|id| dirs.get(id)) {
            if has_disk(paths)? {
                DiskLabel::read(paths)?;
            }
        }
        for &holder in kept.iter().chain(predecessors) {
            if let Some(paths) = dirs.remove(&holder)
                && has_disk(&paths)?
            {
                let in_use = DiskLabel::read(&paths)?.is_some_and(|label| label.in_use);
                let is_parked = paths.root.starts_with(self.store.parking());
                return Ok(Some(Found { holder, paths, in_use, is_parked }));
            }
        }
        Ok(None)
    }

    /// Labels an allocation's directory, unless that is gone.
    pub(crate) fn label(&self, paths: &AllocPaths, label: &DiskLabel) -> io::Result<()> {
        let is_current = DiskLabel::read(paths).is_ok_and(|old| old.as_ref() == Some(label));
        if is_current || !files::is_dir(&paths.root)? { Ok(()) } else { label.write(paths) }
    }

    /// Repairs what a crash has left, and labels the directories of a client that starts: earlier versions wrote no labels.
    /// The disks of allocations that it does not know any more are free.
    pub(crate) fn resume(&self, alloc_dir: &Path, mut known: BTreeMap<AllocId, DiskLabel>) -> io::Result<()> {
        settle_moves(&self.dirs()?);
        for (id, paths) in
            AllocPaths::all_in(alloc_dir)?.iter().filter(|(_, paths)| has_disk(paths).unwrap_or(true))
        {
            if let Some(label) = known.remove(id) {
                self.label(paths, &label)?;
            } else if let Some(label) = skip_unreadable(DiskLabel::read(paths))? {
                self.label(paths, &DiskLabel { in_use: false, ..label })?;
            }
        }
        Ok(())
    }

    /// Moves the directory of an allocation that has ended out of its client's reach, if it holds data that persists.
    pub(crate) fn park(&self, paths: &AllocPaths) -> io::Result<()> {
        if !self.store.persists {
            return Ok(());
        }
        let Some(label) = worth_keeping(paths)? else { return Ok(()) };
        self.label(paths, &DiskLabel { in_use: false, ..label })?;
        let parking = self.store.parking();
        DirBuilder::new().recursive(true).mode(0o700).create(&parking)?;
        fs::rename(&paths.root, parking.join(paths.root.file_name().unwrap_or_default()))
    }

    fn dirs(&self) -> io::Result<Vec<(AllocId, AllocPaths)>> {
        let mut dirs = AllocPaths::all_in(&self.store.parking())?;
        for entry in fs::read_dir(&self.store.dir)? {
            let entry = entry?;
            if entry.file_name().as_encoded_bytes().starts_with(b"client-") && files::is_dir(&entry.path())? {
                dirs.extend(AllocPaths::all_in(&entry.path().join("alloc"))?);
            }
        }
        Ok(dirs)
    }
}

/// The disk that an heir is to get.
pub(crate) struct Found {
    pub(crate) holder: AllocId,
    pub(crate) paths: AllocPaths,
    pub(crate) in_use: bool,
    /// Whether no client will remove its directory.
    pub(crate) is_parked: bool,
}

/// Returns the label of a directory whose disk is in use or has data.
fn worth_keeping(paths: &AllocPaths) -> io::Result<Option<DiskLabel>> {
    if !has_disk(paths)? {
        return Ok(None);
    }
    // Its client may be removing an empty one just now.
    let may_have_data = || has_data(paths).unwrap_or_else(|error| error.kind() != io::ErrorKind::NotFound);
    Ok(DiskLabel::read(paths)?.filter(|label| label.in_use || may_have_data()))
}

/// Skips a label that is damaged or not ours. A failure of the disk is an error, since the label may be intact.
fn skip_unreadable(label: io::Result<Option<DiskLabel>>) -> io::Result<Option<DiskLabel>> {
    label.or_else(|error| {
        if is_host_failure(error.kind()) {
            return Err(error);
        }
        tracing::warn!(%error, "skipping a sticky disk whose label cannot be read");
        Ok(None)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn add_disk(store: &DiskStore, id: AllocId) -> (AllocPaths, DiskLabel) {
        let paths = AllocPaths::new(&store.dir.join("client-1/alloc"), id);
        fs::create_dir_all(paths.root.join("alloc/data/rows")).expect("data");
        let [region, namespace, job, group] = ["global", "default", "db", "main"].map(String::from);
        let owner = DiskOwner { region, namespace, job, group, index: 0, node: None };
        let label = DiskLabel { owner, created: model::Timestamp(1), canary: false, in_use: false };
        label.write(&paths).expect("label");
        (paths, label)
    }

    #[test]
    fn only_a_persistent_store_parks_disks() {
        for persists in [false, true] {
            let dir = tempfile::tempdir().expect("directory");
            let store = DiskStore { dir: dir.path().to_owned(), persists };
            let (paths, _) = add_disk(&store, AllocId(1));
            store.lock().expect("lock").park(&paths).expect("no error");
            assert_eq!((store.parking().exists(), paths.root.exists()), (persists, !persists));
        }
    }

    #[test]
    fn an_unreadable_label_fails_only_the_heir_of_its_disk() {
        let dir = tempfile::tempdir().expect("directory");
        let store = DiskStore { dir: dir.path().to_owned(), persists: true };
        let [(good, label), (bad, _)] = [1, 2].map(|id| add_disk(&store, AllocId(id)));
        fs::remove_file(bad.root.join(".disk")).expect("label");
        std::os::unix::fs::symlink(good.root.join(".disk"), bad.root.join(".disk")).expect("link");

        let disks = store.lock().expect("lock");
        assert_eq!(disks.list().expect("list").len(), 1);
        assert_eq!(disks.find(&label, &[]).expect("search").map(|found| found.holder), Some(AllocId(1)));
        assert!(disks.find(&label, &[AllocId(2)]).is_err());
        assert!(disks.park(&bad).is_err(), "the error prevents its removal");
    }
}
