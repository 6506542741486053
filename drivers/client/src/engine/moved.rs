//! Changes of the configured directories, as found at start. One by which an allocation or a volume would lose data is refused.
//!
//! It compares them with their recorded locations. Where those cannot tell, [`super::stale_copies`] goes by dates.

use std::path::{Path, PathBuf};
use std::time::Duration;

use driver::{FsIsolation, TaskHandle};
use executor::link::OriginalInUse;
use model::{AllocId, RunState};
use sandbox::neighbours::Neighbour;

use super::push::context;
use super::stale_copies::{History, spend_consent};
use crate::alloc_dir::{AllocPaths, has_disk};
use crate::shared::Shared;
use crate::state_db::Location;
use crate::task::AllocContext;
use crate::volumes::{VolumeCopy, copies};

/// The time that a driver gets to say that a task has ended.
pub(super) const EXIT_TIMEOUT: Duration = Duration::from_secs(2);

/// A change of directories that would lose data.
#[derive(Debug, thiserror::Error)]
pub enum MoveError {
    /// A task would lose its latest writes at its next start.
    #[error(
        "allocation {alloc} still runs in the directory that it had at {}, and alloc_dir no longer leads there; \
         undo the change, and end the node's tasks before you move its directories (see 'nomadctl help troubleshooting')",
        .old.display()
    )]
    InUse {
        /// The allocation.
        alloc: AllocId,
        /// Its recorded directory.
        old: PathBuf,
    },
    /// The same, with another directory or none under its path.
    #[error(
        "allocation {alloc} still runs, but {} is not the directory that it started in; put the original back or undo the change of alloc_dir, \
         and end the node's tasks before you move its directories (see 'nomadctl help troubleshooting')",
        .dir.display()
    )]
    Replaced {
        /// The allocation.
        alloc: AllocId,
        /// The path of its directory.
        dir: PathBuf,
    },
    /// Tasks would be out of reach.
    #[error("{0} (see 'nomadctl help troubleshooting')")]
    StateCopied(OriginalInUse),
    /// Tasks may have gone on since a copy was made.
    #[error(
        "{} is not the directory in which tasks last ran, and may lack their results and last writes; \
         put that one back, or check that alloc_dir is mounted and complete, and accept all directories as they are with 'touch {}' \
         (see 'nomadctl help troubleshooting')",
        .copy.display(), .consent.display()
    )]
    Outdated {
        /// The copied directory.
        copy: PathBuf,
        /// The file by which an operator accepts it.
        consent: PathBuf,
    },
    /// A task has ended in the original while no agent ran.
    #[error(
        "a task ran on in {} after the agent had stopped, and {} is a copy; undo the change, or rename the original if the copy is current",
        .old.display(), .new.display()
    )]
    EndedInOriginal {
        /// The allocation's recorded directory.
        old: PathBuf,
        /// The copy.
        new: PathBuf,
    },
    /// A replacement would start empty.
    #[error(
        "the sticky disk in {} is missing from alloc_dir; undo the change, move it to {}, or delete it",
        .old.display(), .new.display()
    )]
    LeftBehind {
        /// The allocation's recorded directory.
        old: PathBuf,
        /// Its directory according to the configuration.
        new: PathBuf,
    },
    /// The same, for a disk that is nowhere to be found, as on a file system that is not mounted.
    #[error(
        "the sticky disk of allocation {alloc} is missing from alloc_dir, which has been changed or emptied since it ran; \
         mount its file system, undo the change, move the disk to {}, or do without it with 'touch {}'",
        .new.display(), .consent.display()
    )]
    DiskMissing {
        /// The allocation.
        alloc: AllocId,
        /// Its directory according to the configuration.
        new: PathBuf,
        /// The file by which an operator accepts that.
        consent: PathBuf,
    },
    /// A replacement would start on a copy that may be outdated.
    #[error(
        "a sticky disk is both in {} and in {}; undo the change, or rename the original if the copy is current",
        .old.display(), .new.display()
    )]
    DiskCopied {
        /// The allocation's recorded directory.
        old: PathBuf,
        /// The copy.
        new: PathBuf,
    },
    /// Tasks would write to the original of a host volume, and get the outdated copy once that is deleted.
    #[error(
        "a host volume is both at {} and at {}; undo the change, or rename the one that is not to be used \
         while no task uses it (see 'nomadctl help troubleshooting')",
        .old.display(), .new.display()
    )]
    VolumeCopied {
        /// The volume's recorded directory.
        old: PathBuf,
        /// The copy.
        new: PathBuf,
    },
    /// Tasks would write to the renamed original of a host volume until their next start, and then get the outdated copy.
    #[error(
        "a task still uses the host volume that was at {}, of which {} is only a copy; \
         undo the change, and end the node's tasks before you move its directories (see 'nomadctl help troubleshooting')",
        .old.display(), .new.display()
    )]
    VolumeInUse {
        /// The volume's recorded directory.
        old: PathBuf,
        /// The copy.
        new: PathBuf,
    },
}

/// Whether the path at which an allocation had its directory is gone, and the directory is at another.
/// The drivers must have recovered its tasks.
pub(super) async fn was_renamed(shared: &Shared, context: &AllocContext) -> bool {
    // A dev cluster does not keep its locations current.
    let paths = context.paths.as_ref().filter(|_| shared.config.disks.is_none());
    let Some(new) = paths.and_then(|paths| Location::of(&paths.root).ok()) else { return false };
    let old = match shared.db.location(context.id) {
        Some(recorded) => Some(recorded.path),
        None => path_in_environment(shared, context).await,
    };
    old.is_some_and(|old| old != new.path && matches!(old.try_exists(), Ok(false)))
}

/// Returns the host's path of an allocation's directory that a running task has been given, for lack of a record by an earlier release.
async fn path_in_environment(shared: &Shared, context: &AllocContext) -> Option<PathBuf> {
    for task in &context.task_group()?.tasks {
        let Some(driver) = context.driver(&shared.drivers, &task.name) else { continue };
        if driver.capabilities().fs_isolation != FsIsolation::None {
            continue;
        }
        let Some(pid) = driver.pid(&context.task_id(&task.name)).await else { continue };
        let read = shared.block(move || Neighbour::with_pid(pid).environment().remove("NOMAD_ALLOC_DIR"));
        // The environment of a process that hangs cannot be read.
        let Ok(Some(Some(given))) = tokio::time::timeout(EXIT_TIMEOUT, read).await else { continue };
        if let Some(root) = Path::new(&given).parent().filter(|root| root.ends_with(context.id.to_string())) {
            return Some(root.to_path_buf());
        }
    }
    None
}

/// Takes over a task whose handle names an earlier `state_dir`, and returns whether it was found.
pub(super) async fn recover_moved(shared: &Shared, handle: &TaskHandle) -> bool {
    let driver = shared.drivers.get(&handle.driver).filter(|driver| driver.shared_state_dir().is_some());
    match (driver, shared.drivers.find(&handle.driver, &handle.id)) {
        (Some(driver), Ok(Some(current))) => driver.recover(&current).await.is_ok(),
        _ => false,
    }
}

/// Records where the allocations are now, unless one would lose data. The drivers must have recovered their tasks.
pub(crate) async fn follow_moves(shared: &Shared) -> Result<(), MoveError> {
    // A dev cluster's directory may be moved or copied freely, and has its own store of sticky disks.
    if shared.config.disks.is_some() {
        return Ok(());
    }

    let alloc_dir = Location::of(&shared.config.alloc_dir).ok();
    let old_alloc_dir = shared.db.alloc_dir();
    let is_root_replaced =
        alloc_dir.as_ref().zip(old_alloc_dir.as_ref()).is_some_and(|(new, old)| new.has_replaced(old));
    let mut found = Vec::new();
    for recorded in shared.db.read() {
        let context = context(shared, &recorded.assignment, &recorded.job);
        let Some(paths) = &context.paths else { continue };
        let (old, current) = (shared.db.location(context.id), Location::of(&paths.root).ok());
        if let Some(old) = old.as_ref().filter(|old| !old.is_vacant()) {
            let was_running = recorded.tasks.values().any(|task| task.state == RunState::Running);
            let change =
                Change { old, root: &paths.root, current: current.as_ref(), is_root_replaced, was_running };
            change.check(shared, &context).await?;
        }

        let history = History { context: &context, tasks: &recorded.tasks, location: old.as_ref() };
        match &current {
            Some(current) => history.check_present(shared, current).await?,
            None => history.check_missing(shared, &paths.root).await?,
        }
        found.push((context.id, current.unwrap_or_else(|| Location::vacant(paths.root.clone()))));
    }
    follow_volumes_dir(shared).await?;
    let is_same = alloc_dir.as_ref().is_some_and(|new| new.is_as_old_as(old_alloc_dir.as_ref()));
    if old_alloc_dir.is_some() && !found.is_empty() && (is_root_replaced || !is_same) {
        let path = shared.config.alloc_dir.display();
        tracing::warn!(%path, "alloc_dir has been replaced; allocations lack any data that was not copied to it");
    }
    if let Some(location) = alloc_dir {
        shared.db.put_alloc_dir(&location);
    }
    for (id, location) in found {
        shared.db.put_location(id, &location);
    }
    spend_consent(shared);
    Ok(())
}

/// What may have become of an allocation's directory.
struct Change<'a> {
    old: &'a Location,
    /// Its path according to the configuration.
    root: &'a Path,
    /// The directory at that path.
    current: Option<&'a Location>,
    /// Whether another directory has taken the place of `alloc_dir`.
    is_root_replaced: bool,
    /// Whether the last agent left a task of it running.
    was_running: bool,
}

impl Change<'_> {
    async fn check(&self, shared: &Shared, context: &AllocContext) -> Result<(), MoveError> {
        let (alloc, old, new) = (context.id, self.old.path.clone(), self.root.to_path_buf());
        // One that was only deleted leaves nothing to protect.
        let is_replaced =
            self.current.map_or(self.is_root_replaced, |current| current.has_replaced(self.old));
        if is_replaced && has_running_task(shared, context).await {
            return Err(MoveError::Replaced { alloc, dir: old });
        }

        let is_elsewhere = match self.current {
            Some(current) => {
                current.path != old && current.boot == self.old.boot && current.identity != self.old.identity
            }
            None => shared.config.alloc_dir.canonicalize().ok().as_deref() != old.parent(),
        };
        if is_elsewhere && has_running_task(shared, context).await {
            return Err(MoveError::InUse { alloc, old });
        }

        // An unreadable old disk may be the reason for the change.
        let has_stayed =
            || is_sticky(context) && has_disk(&AllocPaths { root: old.clone() }).unwrap_or(false);
        let is_copy = self.current.is_some_and(|current| current.path != old && is_other(&old, current));
        if self.current.is_none() && is_elsewhere && has_stayed() {
            Err(MoveError::LeftBehind { old, new })
        } else if is_copy && has_stayed() {
            Err(MoveError::DiskCopied { old, new })
        } else if is_copy && self.was_running && !shared.rebooted {
            Err(MoveError::EndedInOriginal { old, new })
        } else {
            Ok(())
        }
    }
}

pub(super) fn is_sticky(context: &AllocContext) -> bool {
    context.task_group().is_some_and(|group| group.sticky_disk().is_some())
}

/// Whether a path leads to another directory than `location`. Unlike a recorded identity, this holds after a reboot.
fn is_other(path: &Path, location: &Location) -> bool {
    Location::of(path).is_ok_and(|found| found.identity != location.identity)
}

async fn follow_volumes_dir(shared: &Shared) -> Result<(), MoveError> {
    let dir = &shared.config.volumes.dir;
    let has_changed = shared.db.volumes_dir().is_some_and(|before| before != *dir);
    for VolumeCopy { name, old, new, has_original } in copies(&shared.volumes) {
        if !has_original {
            if is_volume_in_use(shared, &name).await {
                return Err(MoveError::VolumeInUse { old, new });
            }
        } else if has_changed {
            return Err(MoveError::VolumeCopied { old, new });
        } else {
            // A reboot or an upgrade must not fail over a copy that was made long ago.
            tracing::warn!(path = %old.display(), copy = %new.display(), "a host volume has an unused copy");
        }
    }
    shared.db.put_volumes_dir(dir);
    Ok(())
}

async fn is_volume_in_use(shared: &Shared, name: &str) -> bool {
    for recorded in shared.db.read() {
        let context = context(shared, &recorded.assignment, &recorded.job);
        if context.host_volumes().any(|volume| volume == name) && has_running_task(shared, &context).await {
            return true;
        }
    }
    false
}

pub(super) async fn has_running_task(shared: &Shared, context: &AllocContext) -> bool {
    // After a reboot, a driver that does not answer is still starting.
    let Some(group) = context.task_group().filter(|_| !shared.rebooted) else { return false };
    for task in &group.tasks {
        let Some(driver) = context.driver(&shared.drivers, &task.name) else { continue };
        let id = context.task_id(&task.name);
        if tokio::time::timeout(EXIT_TIMEOUT, driver.wait(&id)).await.is_err() {
            return true;
        }
    }
    false
}

/// Records where an allocation's directory is. That is repeated for each task, since it may be replaced while the agent runs.
pub(super) async fn record_location(shared: &Shared, context: &AllocContext) {
    let Some(root) = context.paths.as_ref().map(|paths| paths.root.clone()) else { return };
    if let Some(Ok(location)) = shared.block(move || Location::of(&root)).await {
        shared.db.put_location(context.id, &location);
    }
}
