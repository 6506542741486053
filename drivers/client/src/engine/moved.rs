//! Changes of the configured directories, as found at start. One by which an allocation or a volume would lose data is refused.
//!
//! Limits: of an allocation that only version 0.3.0 or an older one has seen, it notices only a replaced `state_dir`, by its executors.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use driver::{Driver, TaskHandle, TaskId};
use model::AllocId;

use super::push::context;
use crate::alloc_dir::{AllocPaths, has_disk};
use crate::shared::Shared;
use crate::state_db::Location;
use crate::task::AllocContext;
use crate::volumes::{VolumeCopy, copies};

/// The time that a driver gets to say that a task has ended.
const EXIT_TIMEOUT: Duration = Duration::from_secs(2);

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
    /// A task would lose its latest writes at its next start, or its result.
    #[error(
        "allocation {alloc} still runs, but a copy has replaced its files in {}; put the original back, \
         and end the node's tasks before you replace its directories (see 'nomadctl help troubleshooting')",
        .dir.display()
    )]
    Replaced {
        /// The allocation.
        alloc: AllocId,
        /// The directory that is or holds the copy.
        dir: PathBuf,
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
pub(super) fn was_renamed(shared: &Shared, context: &AllocContext) -> bool {
    // A dev cluster does not keep its locations current.
    let old = shared.db.location(context.id).filter(|_| shared.config.disks.is_none());
    let new = context.paths.as_ref().and_then(|paths| Location::of(&paths.root).ok());
    old.zip(new).is_some_and(|(old, new)| old.path != new.path && matches!(old.path.try_exists(), Ok(false)))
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
/// Those that are `moved` are about to restart.
pub(crate) async fn follow_moves(shared: &Shared, moved: &[AllocId]) -> Result<(), MoveError> {
    // A dev cluster's directory may be moved or copied freely, and has its own store of sticky disks.
    if shared.config.disks.is_some() {
        return Ok(());
    }

    let mut found = Vec::new();
    for recorded in shared.db.read() {
        let context = context(shared, &recorded.assignment, &recorded.job);
        let Some(paths) = &context.paths else { continue };
        let current = Location::of(&paths.root).ok();
        if !moved.contains(&context.id) && has_replaced_state(shared, &context).await {
            return Err(MoveError::Replaced { alloc: context.id, dir: shared.config.state_dir.clone() });
        }
        if let Some(old) = shared.db.location(context.id) {
            let is_replaced = current.as_ref().is_some_and(|new| new.has_replaced(&old));
            if is_replaced && has_running_task(shared, &context).await {
                return Err(MoveError::Replaced { alloc: context.id, dir: old.path });
            }

            let is_elsewhere = match &current {
                Some(new) => new.path != old.path && new.boot == old.boot && new.identity != old.identity,
                // One that was only deleted leaves nothing to protect.
                None => shared.config.alloc_dir.canonicalize().ok().as_deref() != old.path.parent(),
            };
            if is_elsewhere && !shared.rebooted && has_running_task(shared, &context).await {
                return Err(MoveError::InUse { alloc: context.id, old: old.path });
            }

            let old = AllocPaths { root: old.path };
            let is_sticky = context.task_group().is_some_and(|group| group.sticky_disk().is_some());
            // An unreadable old disk may be the reason for the change.
            let has_stayed = || is_sticky && has_disk(&old).unwrap_or(false);
            match &current {
                None if is_elsewhere && has_stayed() => {
                    return Err(MoveError::LeftBehind { old: old.root, new: paths.root.clone() });
                }
                Some(new) if new.path != old.root && has_stayed() && is_other(&old.root, new) => {
                    return Err(MoveError::DiskCopied { old: old.root, new: paths.root.clone() });
                }
                None | Some(_) => {}
            }
        }
        found.extend(current.map(|location| (context.id, location)));
    }
    follow_volumes_dir(shared).await?;
    for (id, location) in found {
        shared.db.put_location(id, &location);
    }
    Ok(())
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

async fn has_running_task(shared: &Shared, context: &AllocContext) -> bool {
    for (driver, id) in tasks(shared, context) {
        if tokio::time::timeout(EXIT_TIMEOUT, driver.wait(&id)).await.is_err() {
            return true;
        }
    }
    false
}

async fn has_replaced_state(shared: &Shared, context: &AllocContext) -> bool {
    for (driver, id) in tasks(shared, context) {
        if driver.is_state_replaced(&id).await {
            return true;
        }
    }
    false
}

fn tasks(shared: &Shared, context: &AllocContext) -> Vec<(Arc<dyn Driver>, TaskId)> {
    let tasks = context.task_group().into_iter().flat_map(|group| &group.tasks);
    tasks
        .filter_map(|task| Some((context.driver(&shared.drivers, &task.name)?, context.task_id(&task.name))))
        .collect()
}

/// Records the directory that a task is about to get, which may have replaced the one in which its allocation began.
pub(super) async fn record_location(shared: &Shared, context: &AllocContext) {
    let Some(root) = context.paths.as_ref().map(|paths| paths.root.clone()) else { return };
    if let Some(Ok(location)) = shared.block(move || Location::of(&root)).await {
        shared.db.put_location(context.id, &location);
    }
}
