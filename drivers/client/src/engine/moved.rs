//! Changes of the configured directories, as found at start. One by which a task, an allocation or a volume would lose data is refused.
//!
//! [`DirSurvey`] judges the directory of each allocation.

use std::time::SystemTime;

use driver::TaskHandle;
use executor::link::{Boots, check_originals, may_be_outdated};

use super::dir_survey::DirSurvey;
use super::move_error::MoveError;
use crate::config::driver_table::executors_dir;
use crate::consent;
use crate::identity::Identity;
use crate::shared::Shared;
use crate::state_db::Location;
use crate::task::AllocContext;
use crate::volumes::{VolumeCopy, copies};

/// Refuses a copy or a backup in the place of the running tasks' state, before the drivers take those tasks for lost.
pub(super) fn check_state_dir(shared: &Shared) -> Result<(), MoveError> {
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
    let is_outdated = |boots| may_be_outdated(&executors, consent::date(shared), boots);
    let may_precede_boot = shared.rebooted && !is_known && is_outdated(Boots::All);
    if (may_precede_boot && recorded.is_some()) || is_outdated(Boots::Current) {
        return Err(MoveError::Outdated { copy: state_dir.clone(), consent: consent::path(shared) });
    }
    if may_precede_boot {
        tracing::warn!(path = %state_dir.display(), "state_dir is a copy; tasks that it shows as running start again");
    }

    shared.db.put_executors_dir(&current.unwrap_or_else(|| Location::vacant(executors.clone())));
    Ok(())
}

/// Takes over a task whose handle names an earlier `state_dir`, and returns whether it was found.
pub(super) async fn recover_moved(shared: &Shared, handle: &TaskHandle) -> bool {
    let driver = shared.drivers.get(&handle.driver).filter(|driver| driver.shared_state_dir().is_some());
    match (driver, shared.drivers.find(&handle.driver, &handle.id)) {
        (Some(driver), Ok(Some(current))) => driver.recover(&current).await.is_ok(),
        _ => false,
    }
}

/// Records where the allocations are now, unless one would lose data.
pub(super) async fn follow_moves(shared: &Shared, surveys: Vec<DirSurvey<'_>>) -> Result<(), MoveError> {
    // A dev cluster's directory may be moved or copied freely, and has its own store of sticky disks.
    if shared.config.disks.is_some() {
        return Ok(());
    }

    let alloc_dir = Location::of(&shared.config.alloc_dir).ok();
    let old_alloc_dir = shared.db.alloc_dir();
    let is_root_replaced =
        alloc_dir.as_ref().zip(old_alloc_dir.as_ref()).is_some_and(|(new, old)| new.has_replaced(old));
    for survey in &surveys {
        survey.check(is_root_replaced).await?;
    }
    follow_volumes_dir(shared, &surveys).await?;

    let is_same = alloc_dir.as_ref().is_some_and(|new| new.is_as_old_as(old_alloc_dir.as_ref()));
    if old_alloc_dir.is_some() && !surveys.is_empty() && (is_root_replaced || !is_same) {
        let path = shared.config.alloc_dir.display();
        tracing::warn!(%path, "alloc_dir has been replaced; allocations lack any data that was not copied to it");
    }
    if let Some(location) = alloc_dir {
        shared.db.put_alloc_dir(&location);
    }
    for (id, location) in surveys.into_iter().map(DirSurvey::into_record) {
        shared.db.put_location(id, &location);
    }
    Ok(())
}

async fn follow_volumes_dir(shared: &Shared, surveys: &[DirSurvey<'_>]) -> Result<(), MoveError> {
    let dir = &shared.config.volumes.dir;
    let has_changed = shared.db.volumes_dir().is_some_and(|before| before != *dir);
    for VolumeCopy { name, old, new, has_original } in copies(&shared.volumes) {
        if !has_original {
            if is_volume_in_use(surveys, &name).await {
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

async fn is_volume_in_use(surveys: &[DirSurvey<'_>], name: &str) -> bool {
    for survey in surveys {
        if survey.context.host_volumes().any(|volume| volume == name) && survey.has_running_task().await {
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
