//! The survey of an allocation's directory: what has become of it since the last agent, and whether going on in it would lose data.
//!
//! Within one boot, its recorded location tells. Dates tell after a reboot too, and for releases before 0.4, which record no locations.
//! Nobody knows when a task ended if its host has rebooted since, so any copy from after its start needs an operator's consent then.
//! Data that only those releases have written is exempt from that, since a backup of it has to open as it did with them.
//!
//! Limits: dates need a file system that records the creation of a directory, and do not reveal a snapshot of one.

use std::path::{Path, PathBuf};
use std::time::Duration;

use driver::FsIsolation;
use model::{AllocId, Name, RunState, TaskState, TaskStates, Timestamp};
use sandbox::neighbours::Neighbour;

use super::move_error::MoveError;
use super::operate::date_of;
use crate::alloc_dir::{AllocPaths, has_disk};
use crate::consent;
use crate::shared::Shared;
use crate::state_db::Location;
use crate::task::AllocContext;

/// The time that a driver gets to say that a task has ended.
const EXIT_TIMEOUT: Duration = Duration::from_secs(2);

/// An allocation's directory, as recorded and as found.
pub(super) struct DirSurvey<'a> {
    shared: &'a Shared,
    pub(super) context: &'a AllocContext,
    /// The tasks as the last agent left them.
    tasks: &'a TaskStates,
    /// Its path according to the configuration.
    root: &'a Path,
    /// None from a release before 0.4.
    recorded: Option<Location>,
    /// The directory at `root`.
    found: Option<Location>,
}

/// What a driver says about a task.
enum Progress {
    Running,
    /// With the date, if the driver knows it.
    Ended(Option<Timestamp>),
}

impl<'a> DirSurvey<'a> {
    /// Looks at the directory, unless the allocation has none or is a dev cluster's, whose files may be moved or copied freely.
    /// The drivers must have recovered its tasks. Blocks.
    pub(super) fn of(shared: &'a Shared, context: &'a AllocContext, tasks: &'a TaskStates) -> Option<Self> {
        let root = &context.paths.as_ref().filter(|_| shared.config.disks.is_none())?.root;
        let (recorded, found) = (shared.db.location(context.id), Location::of(root).ok());
        Some(Self { shared, context, tasks, root, recorded, found })
    }

    /// Returns the location to record for the next agent.
    pub(super) fn into_record(self) -> (AllocId, Location) {
        (self.context.id, self.found.unwrap_or_else(|| Location::vacant(self.root.to_path_buf())))
    }

    /// Whether its old path is gone, and the directory is at another.
    pub(super) async fn was_renamed(&self) -> bool {
        let Some(found) = &self.found else { return false };
        let old = match &self.recorded {
            Some(recorded) => Some(recorded.path.clone()),
            None => self.path_in_environment().await,
        };
        old.is_some_and(|old| old != found.path && matches!(old.try_exists(), Ok(false)))
    }

    /// Whether a reboot has brought back another directory from before the last start of a task, as a disk does that is not always mounted.
    pub(super) fn is_earlier(&self) -> bool {
        let created = |location: &Option<Location>| location.as_ref()?.created;
        let dates = created(&self.found).zip(created(&self.recorded)).filter(|_| self.shared.rebooted);
        dates.is_some_and(|(own, recorded)| own != recorded && Timestamp::from(own) < self.last_start())
    }

    /// Refuses a change that would lose data. `is_root_replaced` says that another directory has taken the place of `alloc_dir`.
    pub(super) async fn check(&self, is_root_replaced: bool) -> Result<(), MoveError> {
        let ran_elsewhere = self.tasks_that_ran_elsewhere();
        if let Some(error) = self.harm_to_running_task(is_root_replaced, !ran_elsewhere.is_empty())
            && self.has_running_task().await
        {
            return Err(error);
        }
        self.check_original()?;
        self.check_copy(&ran_elsewhere).await?;
        self.check_missing_disk()
    }

    pub(super) async fn has_running_task(&self) -> bool {
        // After a reboot, a driver that does not answer is still starting.
        let Some(group) = self.context.task_group().filter(|_| !self.shared.rebooted) else { return false };
        for task in &group.tasks {
            if matches!(self.progress(&task.name).await, Progress::Running) {
                return true;
            }
        }
        false
    }

    /// Returns the refusal that is due if a task still runs, since that task would be in another directory than its next start.
    fn harm_to_running_task(&self, is_root_replaced: bool, is_dated_copy: bool) -> Option<MoveError> {
        let alloc = self.context.id;
        let replaced = |dir: &Path| Some(MoveError::Replaced { alloc, dir: dir.to_path_buf() });
        match (self.original(), &self.found) {
            (Some(old), Some(found)) if found.has_replaced(old) => replaced(&old.path),
            // One that was only deleted leaves nothing to protect.
            (Some(old), None) if is_root_replaced => replaced(&old.path),
            (Some(old), _) if self.is_elsewhere(old) => {
                Some(MoveError::InUse { alloc, old: old.path.clone() })
            }
            (_, Some(found)) if is_dated_copy => replaced(&found.path),
            (_, None) if self.recorded.is_none() && !self.last_start().is_never() => replaced(self.root),
            _ => None,
        }
    }

    /// Refuses to leave data behind in a recorded directory that is still in its place.
    fn check_original(&self) -> Result<(), MoveError> {
        let Some(original) = self.original() else { return Ok(()) };
        let (old, new) = (original.path.clone(), self.root.to_path_buf());
        // An unreadable old disk may be the reason for the change.
        let has_stayed =
            || self.context.has_sticky_disk() && has_disk(&AllocPaths { root: old.clone() }).unwrap_or(false);
        let is_copy = self.found.as_ref().is_some_and(|found| found.path != old && is_other(&old, found));
        let was_running = self.tasks.values().any(|task| task.state == RunState::Running);

        if self.found.is_none() && self.is_elsewhere(original) && has_stayed() {
            Err(MoveError::LeftBehind { old, new })
        } else if is_copy && has_stayed() {
            Err(MoveError::DiskCopied { old, new })
        } else if is_copy && was_running && !self.shared.rebooted {
            Err(MoveError::EndedInOriginal { old, new })
        } else {
            Ok(())
        }
    }

    /// Refuses a copy that was made before the end of one of these tasks, unless an operator has accepted it.
    async fn check_copy(&self, ran_elsewhere: &[&Name]) -> Result<(), MoveError> {
        let Some(Location { path, created: Some(created), .. }) = &self.found else { return Ok(()) };
        if ran_elsewhere.is_empty() || *created <= consent::date(self.shared) {
            return Ok(());
        }
        for task in ran_elsewhere {
            if !matches!(self.progress(task).await, Progress::Ended(Some(end)) if end <= (*created).into()) {
                return Err(MoveError::Outdated { copy: path.clone(), consent: consent::path(self.shared) });
            }
        }
        Ok(())
    }

    /// Refuses the lack of a sticky disk that nobody has deleted, unless an operator has accepted it.
    fn check_missing_disk(&self) -> Result<(), MoveError> {
        let start = self.last_start();
        let is_lacking = self.found.is_none() && !self.recorded.as_ref().is_some_and(Location::is_vacant);
        let is_explained = || {
            start <= consent::date(self.shared).into()
                || may_have_deleted(&self.shared.config.alloc_dir, start)
                || self.is_from_earlier_backup()
        };
        if is_lacking && self.context.has_sticky_disk() && !is_explained() {
            let (alloc, new) = (self.context.id, self.root.to_path_buf());
            return Err(MoveError::DiskMissing { alloc, new, consent: consent::path(self.shared) });
        }
        Ok(())
    }

    /// Returns the tasks that were left running and, going by dates, not in the directory that was found.
    fn tasks_that_ran_elsewhere(&self) -> Vec<&'a Name> {
        let Some(found @ Location { created: Some(created), .. }) = &self.found else { return Vec::new() };
        let is_exempt = self.recorded.is_none() && self.shared.rebooted;
        // A disk that is not sticky is not worth the node: the allocation goes on as if it had lost its directory.
        let is_given_up = !self.context.has_sticky_disk() && self.is_earlier();
        if found.is_as_old_as(self.recorded.as_ref()) || is_exempt || is_given_up {
            return Vec::new();
        }

        let is_known_other = self.recorded.as_ref().is_some_and(|old| old.created.is_some());
        let ran_elsewhere = |task: &TaskState| {
            task.state == RunState::Running && (is_known_other || task.started_at < (*created).into())
        };
        let tasks: Vec<_> =
            self.tasks.iter().filter(|(_, task)| ran_elsewhere(task)).map(|(name, _)| name).collect();
        // A copy does not get the mounts. So these prove the original, whose date may come from a wrong clock.
        let paths = AllocPaths { root: found.path.clone() };
        let has_mount =
            |task: &&Name| sandbox::secrets::is_mounted(&paths.task(task).secrets).unwrap_or(false);
        if tasks.iter().any(has_mount) { Vec::new() } else { tasks }
    }

    /// Whether the configuration has ceased to lead to the recorded directory.
    fn is_elsewhere(&self, old: &Location) -> bool {
        match &self.found {
            Some(found) => found.path != old.path && found.boot == old.boot && found.identity != old.identity,
            None => self.shared.config.alloc_dir.canonicalize().ok().as_deref() != old.path.parent(),
        }
    }

    /// Whether its record comes from an earlier release's backup of the whole `data_dir`, which may leave the allocations' directories out.
    fn is_from_earlier_backup(&self) -> bool {
        let (state_dir, alloc_dir) = (&self.shared.config.state_dir, &self.shared.config.alloc_dir);
        let created = || state_dir.metadata().and_then(|found| found.created());
        self.recorded.is_none()
            && self.shared.rebooted
            && state_dir.parent() == alloc_dir.parent()
            && created().is_ok_and(|created| self.last_start() < created.into())
    }

    /// Returns the host's path of the directory that a running task has been given, for lack of a record by an earlier release.
    async fn path_in_environment(&self) -> Option<PathBuf> {
        let Self { shared, context, .. } = self;
        for task in &context.task_group()?.tasks {
            let Some(driver) = context.driver(&shared.drivers, &task.name) else { continue };
            if driver.capabilities().fs_isolation != FsIsolation::None {
                continue;
            }
            let Some(pid) = driver.pid(&context.task_id(&task.name)).await else { continue };
            let read = shared.block(move || Neighbour::with_pid(pid).environment().remove("NOMAD_ALLOC_DIR"));
            // The environment of a process that hangs cannot be read.
            let Ok(Some(Some(given))) = tokio::time::timeout(EXIT_TIMEOUT, read).await else { continue };
            if let Some(root) =
                Path::new(&given).parent().filter(|root| root.ends_with(context.id.to_string()))
            {
                return Some(root.to_path_buf());
            }
        }
        None
    }

    async fn progress(&self, task: &str) -> Progress {
        let Some(driver) = self.context.driver(&self.shared.drivers, task) else {
            return Progress::Ended(None);
        };
        match tokio::time::timeout(EXIT_TIMEOUT, driver.wait(&self.context.task_id(task))).await {
            Ok(exit) => {
                Progress::Ended(exit.ok().filter(|exit| exit.err.is_none()).as_ref().and_then(date_of))
            }
            Err(_) => Progress::Running,
        }
    }

    /// Returns the recorded directory, unless it is known to be gone.
    fn original(&self) -> Option<&Location> {
        self.recorded.as_ref().filter(|recorded| !recorded.is_vacant())
    }

    fn last_start(&self) -> Timestamp {
        self.tasks.values().map(|task| task.started_at).max().unwrap_or(Timestamp::NEVER)
    }
}

/// Whether a path leads to another directory than `location`. Unlike a recorded identity, this holds after a reboot.
fn is_other(path: &Path, location: &Location) -> bool {
    Location::of(path).is_ok_and(|found| found.identity != location.identity)
}

/// Whether a directory has changed since a date, as it does if garbage collection deletes an entry. One that is younger than that date
/// counts only if it is a copy with its original's date of change.
fn may_have_deleted(dir: &Path, date: Timestamp) -> bool {
    let Ok(found) = dir.metadata() else { return false };
    let [created, changed] =
        [found.created(), found.modified()].map(|time| time.map_or(Timestamp::NEVER, Timestamp::from));
    date < changed && (created <= date || changed < created)
}
