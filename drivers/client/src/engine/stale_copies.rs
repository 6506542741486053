//! Directories other than those in which tasks last ran, which may lack results, last writes or whole disks.
//!
//! Dates tell that after a reboot too, and for allocations of releases before 0.4, which record no locations.
//! Nobody knows when a task ended if its host has rebooted since, so any copy from after its start needs an operator's consent then.
//! Data that only those releases have written is exempt from that, since a backup of it has to open as it did with them.
//!
//! Limits: it needs a file system that dates the creation of a directory, and does not notice a snapshot of one.

use std::io;
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

use executor::link::{Boots, check_originals, may_be_outdated};
use model::{Name, RunState, TaskState, TaskStates, Timestamp};

use super::moved::{EXIT_TIMEOUT, MoveError, has_running_task, is_sticky};
use crate::alloc_dir::AllocPaths;
use crate::config::driver_table::executors_dir;
use crate::identity::Identity;
use crate::shared::Shared;
use crate::state_db::Location;
use crate::task::AllocContext;

/// The file in `state_dir` that accepts the copies that are older than its last modification.
const CONSENT: &str = "accept-copy";

/// Refuses a copy or a backup in the place of the running tasks' state, before the drivers take those tasks for lost.
pub(crate) fn check_state_dir(shared: &Shared) -> Result<(), MoveError> {
    if shared.is_simulated() || shared.config.disks.is_some() {
        return Ok(());
    }
    let state_dir = &shared.config.state_dir;
    let executors = executors_dir(state_dir);
    let since = Identity::created(state_dir).unwrap_or_else(SystemTime::now);
    check_originals(&executors, since).map_err(MoveError::StateCopied)?;

    // A file server's clock may date an original after its tasks' start, which must not fail every reboot.
    let (recorded, current) = (shared.db.executors_dir(), Location::of(&executors).ok());
    let is_known = current.as_ref().is_some_and(|current| current.is_as_old_as(recorded.as_ref()));
    let is_outdated = |boots| may_be_outdated(&executors, accepted(shared), boots);
    let may_precede_boot = shared.rebooted && !is_known && is_outdated(Boots::All);
    if (may_precede_boot && recorded.is_some()) || is_outdated(Boots::Current) {
        return Err(MoveError::Outdated { copy: state_dir.clone(), consent: consent(shared) });
    }
    if may_precede_boot {
        tracing::warn!(path = %state_dir.display(), "state_dir is a copy; tasks that it shows as running start again");
    }

    shared.db.put_executors_dir(&current.unwrap_or_else(|| Location::vacant(executors.clone())));
    Ok(())
}

/// What the last agent has recorded of an allocation.
pub(super) struct History<'a> {
    pub(super) context: &'a AllocContext,
    pub(super) tasks: &'a TaskStates,
    /// None from a release before 0.4.
    pub(super) location: Option<&'a Location>,
}

impl History<'_> {
    /// Whether a reboot has brought back another directory from before the last start of a task, as a disk does that is not always mounted.
    pub(super) fn has_earlier_dir(&self, shared: &Shared) -> bool {
        // A dev cluster does not keep its locations current.
        let paths = self.context.paths.as_ref().filter(|_| shared.rebooted && shared.config.disks.is_none());
        let created = paths.and_then(|paths| Location::of(&paths.root).ok()?.created);
        let dates = created.zip(self.location.and_then(|old| old.created));
        dates.is_some_and(|(own, recorded)| own != recorded && Timestamp::from(own) < self.last_start())
    }

    /// Whether it comes from an earlier release's backup of the whole `data_dir`, which may leave the allocations' directories out.
    fn is_from_earlier_backup(&self, shared: &Shared) -> bool {
        let (state_dir, alloc_dir) = (&shared.config.state_dir, &shared.config.alloc_dir);
        let created = || state_dir.metadata().and_then(|found| found.created());
        self.location.is_none()
            && shared.rebooted
            && state_dir.parent() == alloc_dir.parent()
            && created().is_ok_and(|created| self.last_start() < created.into())
    }

    fn last_start(&self) -> Timestamp {
        self.tasks.values().map(|task| task.started_at).max().unwrap_or(Timestamp::NEVER)
    }

    /// Refuses a directory other than the one in which tasks were left running, unless it was made after their end.
    pub(super) async fn check_present(&self, shared: &Shared, dir: &Location) -> Result<(), MoveError> {
        let Some(created) = dir.created.filter(|_| !dir.is_as_old_as(self.location)) else { return Ok(()) };
        if self.location.is_none() && shared.rebooted {
            return Ok(());
        }
        // A disk that is not sticky is not worth the node: the allocation goes on as if it had lost its directory.
        if !is_sticky(self.context) && self.has_earlier_dir(shared) {
            return Ok(());
        }

        let created = Timestamp::from(created);
        let is_known_other = self.location.is_some_and(|old| old.created.is_some());
        let ran_elsewhere = |task: &TaskState| {
            task.state == RunState::Running && (is_known_other || task.started_at < created)
        };
        let tasks: Vec<_> =
            self.tasks.iter().filter(|(_, task)| ran_elsewhere(task)).map(|(name, _)| name).collect();
        // A copy does not get the mounts. So these prove the original, whose date may come from a wrong clock.
        let paths = AllocPaths { root: dir.path.clone() };
        let has_mount =
            |task: &&Name| sandbox::secrets::is_mounted(&paths.task(task).secrets).unwrap_or(false);
        if tasks.is_empty() || tasks.iter().any(has_mount) {
            return Ok(());
        }

        if has_running_task(shared, self.context).await {
            return Err(MoveError::Replaced { alloc: self.context.id, dir: paths.root });
        }
        if created <= accepted(shared).into() {
            return Ok(());
        }
        for task in tasks {
            if end_of(shared, self.context, task).await.is_none_or(|end| created < end) {
                return Err(MoveError::Outdated { copy: paths.root, consent: consent(shared) });
            }
        }
        Ok(())
    }

    /// Refuses the lack of a sticky disk that nobody has deleted, and that of a directory in which an earlier release's task runs.
    pub(super) async fn check_missing(&self, shared: &Shared, dir: &Path) -> Result<(), MoveError> {
        let start = self.last_start();
        if start.is_never() || self.location.is_some_and(Location::is_vacant) {
            return Ok(());
        }
        let alloc = self.context.id;
        if self.location.is_none() && has_running_task(shared, self.context).await {
            return Err(MoveError::Replaced { alloc, dir: dir.to_path_buf() });
        }

        let is_deleted =
            || may_have_deleted(&shared.config.alloc_dir, start) || self.is_from_earlier_backup(shared);
        if is_sticky(self.context) && Timestamp::from(accepted(shared)) < start && !is_deleted() {
            return Err(MoveError::DiskMissing { alloc, new: dir.to_path_buf(), consent: consent(shared) });
        }
        Ok(())
    }
}

/// Whether a directory has changed since a date, as it does if garbage collection deletes an entry. One that is younger than that date
/// counts only if it is a copy with its original's date of change.
fn may_have_deleted(dir: &Path, date: Timestamp) -> bool {
    let Ok(found) = dir.metadata() else { return false };
    let [created, changed] =
        [found.created(), found.modified()].map(|time| time.map_or(Timestamp::NEVER, Timestamp::from));
    date < changed && (created <= date || changed < created)
}

/// Returns when a task ended, if its driver knows that.
async fn end_of(shared: &Shared, context: &AllocContext, task: &str) -> Option<Timestamp> {
    let (driver, id) = (context.driver(&shared.drivers, task)?, context.task_id(task));
    let exit = tokio::time::timeout(EXIT_TIMEOUT, driver.wait(&id)).await.ok()?.ok()?;
    i64::try_from(exit.finished_ns).ok().filter(|_| exit.err.is_none()).map(Timestamp)
}

/// Removes an operator's consent once it has been used: copied with a new date, it would accept a later copy.
pub(super) fn spend_consent(shared: &Shared) {
    match std::fs::remove_file(consent(shared)) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            tracing::warn!(%error, "cannot remove {CONSENT}")
        }
        _ => {}
    }
}

fn consent(shared: &Shared) -> PathBuf {
    shared.config.state_dir.join(CONSENT)
}

/// Returns the date up to which an operator has accepted copies.
fn accepted(shared: &Shared) -> SystemTime {
    consent(shared).metadata().and_then(|file| file.modified()).unwrap_or(UNIX_EPOCH)
}
