//! Verification that the storage behind a volume's record is there, and its restoration by the volume's plugin.
//!
//! A volume is verified when the agent starts and before each start of a task. A missing one is not offered. `mkdir` is never
//! repeated: it could only put an empty directory in the place of the data. Limits: restorations and checks have a [`Throttle`]
//! each, and the attempts for a volume are up to [`MAX_PAUSE`] apart, until it is back or deleted.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use conditions::{ConditionKind, Conditions};
use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, StreamExt as _};
use model::DynamicVolume;

use super::moves::{moved_path, record_location};
use super::plugin::{MKDIR, Plugin};
use super::store::{Absence, Volumes};
use super::throttle::Throttle;
use crate::node_record::NodeRecord;
use crate::state_db::NodeVolume;

const FIRST_PAUSE: Duration = Duration::from_secs(1);
const MAX_PAUSE: Duration = Duration::from_secs(15);

/// Checks that a task can start on the volume of this name. A name that the node does not know is left to the task's start.
pub(crate) async fn check(volumes: &Volumes, record: &NodeRecord, name: &str) -> Result<(), Absence> {
    // Docker or a prestart task may be what creates its path.
    if volumes.settings.configured.contains_key(name) {
        return Ok(());
    }
    let Some((id, entry)) = volumes.named(name) else { return Ok(()) };
    if entry.deleting {
        return Err(Absence::Deleting);
    }
    let awaits_restore = request_to_repeat(&entry.volume).is_some()
        || (volumes.settings.follows_dir && matches!(entry.absence, Some(Absence::Unverified)));
    if let Some(absence) = entry.absence.filter(|_| awaits_restore) {
        return Err(absence);
    }
    let found = verify(&entry.volume).await.map(drop);
    note(volumes, record, &id, &entry.volume, found.clone().err());
    found
}

/// Verifies the volumes of the earlier agent, and then restores those that go missing, for as long as the client runs.
pub(crate) async fn restore(
    volumes: &Volumes,
    record: &NodeRecord,
    conditions: &Conditions,
    is_in_use: impl Fn(&str) -> bool + Sync,
) {
    let mut ids: Vec<String> = volumes.known.lock().keys().cloned().collect();
    let throttle = Throttle::new();
    let mut restoring = BTreeSet::new();
    let mut restorations = FuturesUnordered::new();
    // A check never ends on a mount that hangs, so it runs beside the restorations.
    let check_throttle = Throttle::new();
    let mut checking = BTreeSet::new();
    let mut checks = FuturesUnordered::new();
    loop {
        for id in std::mem::take(&mut ids) {
            if restoring.insert(id.clone()) {
                restorations.push(restore_until_back(volumes, record, conditions, &throttle, id));
            }
        }
        tokio::select! {
            Some(id) = restorations.next() => {
                restoring.remove(&id);
                continue;
            }
            Some(id) = checks.next() => {
                checking.remove(&id);
                continue;
            }
            () = volumes.recheck.notified() => {}
        }
        let names: Vec<(String, String)> =
            volumes.known.lock().iter().map(|(id, entry)| (id.clone(), entry.volume.name.clone())).collect();
        for (id, name) in names {
            if !restoring.contains(&id) && checking.insert(id.clone()) {
                let check = check_if_idle(volumes, record, &is_in_use, id.clone(), name);
                checks.push(check_throttle.run(check).map(|()| id));
            }
        }
        ids = absent(volumes);
    }
}

/// Checks a volume unless it is being used or changed.
async fn check_if_idle(
    volumes: &Volumes,
    record: &NodeRecord,
    is_in_use: &(impl Fn(&str) -> bool + Sync),
    id: String,
    name: String,
) {
    // A task has a mount of its own, beneath which the plugin must not create the volume again.
    if !is_in_use(&name)
        && let Some(_lock) = volumes.try_lock(&id, &name)
    {
        check(volumes, record, &name).await.ok();
    }
}

/// Retries one volume until it is back or deleted, and returns its id.
async fn restore_until_back(
    volumes: &Volumes,
    record: &NodeRecord,
    conditions: &Conditions,
    throttle: &Throttle,
    id: String,
) -> String {
    let is_absent = || volumes.known.lock().get(&id).is_some_and(|entry| entry.absence.is_some());
    let mut pause = FIRST_PAUSE;
    loop {
        throttle.run(restore_one(volumes, record, id.clone())).await;
        if is_absent() {
            report(volumes, conditions);
            tokio::time::sleep(pause).await;
            pause = (pause * 2).min(MAX_PAUSE);
        }
        if !is_absent() {
            break;
        }
    }
    report(volumes, conditions);
    id
}

fn report(volumes: &Volumes, conditions: &Conditions) {
    let failure =
        volumes.known.lock().iter().filter(|(_, entry)| !entry.is_offered()).find_map(|(id, entry)| {
            Some(format!("host volume {id} is unavailable: {}", entry.absence.as_ref()?))
        });
    conditions.report(ConditionKind::Volume, "host-volumes", failure);
}

fn absent(volumes: &Volumes) -> Vec<String> {
    volumes
        .known
        .lock()
        .iter()
        .filter(|(_, entry)| entry.absence.is_some())
        .map(|(id, _)| id.clone())
        .collect()
}

async fn restore_one(volumes: &Volumes, record: &NodeRecord, id: String) {
    let Some(NodeVolume { name, .. }) = volumes.get(&id) else { return };
    let _lock = volumes.lock(&id, &name).await;
    let Some(before) = volumes.get(&id) else { return };
    let restored = match recreate(volumes, &id, before.clone()).await {
        Ok(restored) => restored,
        Err(absence) => return note(volumes, record, &id, &before, Some(absence)),
    };
    if restored.path != before.path {
        tracing::info!(volume = id, from = before.path, to = restored.path, "a host volume has moved");
    }
    if restored != before {
        volumes.db.put_volume(&id, Some(&restored));
        volumes.known.lock().entry(id.clone()).and_modify(|entry| entry.volume.clone_from(&restored));
        volumes.announce(record);
    }
    record_location(volumes, &id, &restored.path).await;
    note(volumes, record, &id, &restored, None);
}

/// Repeats the plugin's `create`, and returns the volume as it is then.
async fn recreate(volumes: &Volumes, id: &str, mut volume: NodeVolume) -> Result<NodeVolume, Absence> {
    if let Some(request) = request_to_repeat(&volume) {
        let made = async {
            Plugin::find(&volumes.settings, &request.plugin_id)?
                .create(&volumes.settings, request, Some(&volume.path))
                .await
        };
        let made = made.await.map_err(|error| Absence::Plugin(Arc::new(error)))?;
        // A device may have another name after a reboot.
        volume.path = made.path;
    } else if let Some(path) = moved_path(volumes, id, Path::new(&volume.path)).await {
        volume.path = path;
    }
    volume.mounted = verify(&volume).await?;
    Ok(volume)
}

pub(super) fn request_to_repeat(volume: &NodeVolume) -> Option<&DynamicVolume> {
    volume.request.as_deref().filter(|request| request.plugin_id != MKDIR)
}

/// Checks a volume's path, and returns whether it is a mount point.
async fn verify(volume: &NodeVolume) -> Result<bool, Absence> {
    let mounted = is_mount_point(&volume.path).await?;
    if volume.mounted && !mounted { Err(Absence::Unmounted(volume.path.clone())) } else { Ok(mounted) }
}

/// Whether something is mounted at a path, which has to exist.
pub(super) async fn is_mount_point(path: &str) -> Result<bool, Absence> {
    let owned = PathBuf::from(path);
    let looked = tokio::task::spawn_blocking(move || -> io::Result<bool> {
        let real = owned.canonicalize()?;
        Ok(real.parent().is_none() || sandbox::mount_table::is_mount_point(&real)?)
    });
    let found = looked.await.unwrap_or_else(|error| Err(io::Error::other(error)));
    found.map_err(|error| Absence::Path { path: path.to_owned(), error: Arc::new(error) })
}

/// Notes what was found of `volume`, unless it has been changed or deleted meanwhile.
fn note(volumes: &Volumes, record: &NodeRecord, id: &str, volume: &NodeVolume, absence: Option<Absence>) {
    let mut known = volumes.known.lock();
    let Some(entry) = known.get_mut(id).filter(|entry| entry.volume == *volume && !entry.deleting) else {
        return;
    };
    let was_offered = entry.is_offered();
    entry.absence.clone_from(&absence);
    drop(known);

    match absence {
        Some(reason) if was_offered => {
            tracing::warn!(volume = id, name = volume.name, %reason, "a host volume is unavailable");
            volumes.recheck.notify_one();
        }
        None if !was_offered => tracing::info!(volume = id, name = volume.name, "a host volume is back"),
        Some(_) | None => return,
    }
    volumes.announce(record);
}
