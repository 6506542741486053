//! Unmounting the volumes of allocations that have ended.
//!
//! Limits: a plugin that is gone or keeps failing is waited for during [`PATIENCE`]. Then the agent unmounts the volume
//! itself, so that it can move to another node. It keeps trying to tell the plugin until [`FORGET_AFTER`].

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use std::{fs, io};

use model::{CsiError, CsiErrorKind, csi_backoff};
use sandbox::mount_table::{detach, mounts_below, remove_tree, unmount};
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::mount::inspect;
use super::node::NodeService;
use super::{layout, plugins};
use crate::shared::Shared;
use crate::shared::context::AllocContext;
use crate::state_db::{MountProgress, MountRecord};

const PATIENCE: Duration = Duration::from_secs(120);
const FORGET_AFTER: Duration = Duration::from_secs(24 * 3600);
/// After this long an unmount is taken to hang on a dead server.
const UNMOUNT_TIMEOUT: Duration = Duration::from_secs(30);
const UNPUBLISH: &str = "Node/NodeUnpublishVolume";
const UNSTAGE: &str = "Node/NodeUnstageVolume";

/// Has the volumes of an allocation unmounted, and forgets the plugins that it ran.
pub(crate) async fn end_alloc(shared: &Shared, alloc: &AllocContext) {
    mark_ended(shared, |record| record.alloc == alloc.id);
    let Some(group) = alloc.task_group().filter(|_| !shared.is_simulated()) else { return };
    for task in &group.tasks {
        let Some(plugin) = &task.csi_plugin else { continue };
        plugins::change(shared, |plugins| plugins.retain(|plugin| plugin.alloc != alloc.id));
        let sockets = layout::socket_dir(&shared.config.state_dir, alloc, &task.name);
        if let Some(Err(error)) = shared.block(move || remove_tree(&sockets)).await {
            tracing::warn!(plugin = plugin.id, %error, "cannot remove the socket of a CSI plugin");
        }
    }
}

fn mark_ended(shared: &Shared, has_ended: impl Fn(&MountRecord) -> bool) {
    for record in shared.csi_mounts.select(has_ended) {
        shared.csi_mounts.replace(&record.target, |old| Some(MountRecord { ended: true, ..old? }));
    }
}

/// Unmounts what has ended, for as long as the client runs.
pub(crate) async fn run(shared: Arc<Shared>) {
    mark_ended(&shared, |record| shared.allocs.get(record.alloc).is_none());
    let mut changes = shared.csi_mounts.records.subscribe();
    let (mut running, mut targets) = (JoinSet::new(), BTreeSet::new());
    loop {
        for record in shared.csi_mounts.select(|record| record.ended && !targets.contains(&record.target)) {
            targets.insert(record.target.clone());
            running.spawn(release_eventually(Arc::clone(&shared), record));
        }
        tokio::select! {
            _ = changes.changed() => {}
            Some(Ok(target)) = running.join_next() => drop(targets.remove(&target)),
        }
    }
}

/// Retries until the volume is unmounted, and returns its target.
async fn release_eventually(shared: Arc<Shared>, record: MountRecord) -> String {
    let (started, mut failures) = (Instant::now(), 0_u32);
    let reporter = shared.conditions.reporter(model::ConditionKind::Volume, record.alloc.to_string());
    while let Err(mut error) = release(&shared, &record).await {
        if started.elapsed() >= PATIENCE {
            match force(&shared, &record).await {
                Ok(()) if started.elapsed() >= FORGET_AFTER => {
                    shared.csi_mounts.replace(&record.target, |_| None)
                }
                Ok(()) => {}
                Err(own) => error = own,
            }
        }
        reporter.failed(format!(
            "cannot unmount a CSI volume of allocation {} yet: {error}",
            record.alloc.short()
        ));
        shared.csi_mounts.records.send_modify(|records| {
            records.entry(record.target.clone()).and_modify(|record| record.error = Some(error));
        });
        failures = failures.saturating_add(1);
        tokio::time::sleep(csi_backoff(failures)).await;
    }
    record.target
}

/// Tries once to unpublish and unstage a volume.
async fn release(shared: &Shared, record: &MountRecord) -> Result<(), CsiError> {
    let mounts = &shared.csi_mounts;
    let _lock = mounts.lock(&record.volume).await;
    let Some(record) = mounts.get(&record.target).filter(|record| record.ended) else { return Ok(()) };
    if record.progress != MountProgress::Staging {
        undone(unpublish(shared, &record).await)?;
        clear(&record, &record.target).await?;
        mounts.set_progress(&record.target, MountProgress::Staging);
    }
    if let Some(staging) = &record.staging
        && mounts.staged_with(&record).is_empty()
    {
        undone(NodeService::of(shared, &record)?.undo(UNSTAGE, staging).await)?;
        clear(&record, staging).await?;
    }
    mounts.replace(&record.target, |_| None);
    Ok(())
}

/// Unmounts the volume of an ended allocation without its plugin.
pub(super) async fn force(shared: &Shared, record: &MountRecord) -> Result<(), CsiError> {
    let mounts = &shared.csi_mounts;
    let _lock = mounts.lock(&record.volume).await;
    if mounts.get(&record.target).is_none_or(|record| !record.ended || record.forced) {
        return Ok(());
    }
    clear(record, &record.target).await?;
    if let Some(staging) = record.staging.as_ref().filter(|_| mounts.staged_with(record).is_empty()) {
        clear(record, staging).await?;
    }
    tracing::warn!(volume = %record.volume.1, alloc = %record.alloc, "unmounted a CSI volume without its plugin");
    mounts.replace(&record.target, |old| Some(MountRecord { forced: true, ..old? }));
    Ok(())
}

async fn unpublish(shared: &Shared, record: &MountRecord) -> Result<(), CsiError> {
    let service = NodeService::of(shared, record)?;
    let outcome = service.undo(UNPUBLISH, &record.target).await;
    // A restarted plugin may have forgotten a volume that is still mounted. Mounting it again reminds it.
    if outcome.as_ref().is_err_and(|error| error.kind == CsiErrorKind::NotFound)
        && let Some(arguments) = &record.arguments
        && matches!(inspect(shared, record.host_path()).await, Ok(Some(MountProgress::Mounted)) | Err(_))
        && service.stage(arguments).await.is_ok()
        && service.publish(arguments).await.is_ok()
    {
        return service.undo(UNPUBLISH, &record.target).await;
    }
    outcome
}

fn undone(answer: Result<(), CsiError>) -> Result<(), CsiError> {
    answer.or_else(|error| if error.is_nothing_to_undo() { Ok(()) } else { Err(error) })
}

/// Unmounts what is left at a path and removes the empty directories.
async fn clear(record: &MountRecord, path: &str) -> Result<(), CsiError> {
    let (base, path) = (record.base.clone(), record.base.join(path));
    let cleared = tokio::task::spawn_blocking(move || {
        unmount_below(&path)?;
        // The target of a block device is a file. Anything with content stays.
        if fs::symlink_metadata(&path)
            .is_ok_and(|found| found.is_symlink() || (!found.is_dir() && found.len() == 0))
        {
            fs::remove_file(&path)?;
        }
        for dir in path.ancestors().take_while(|dir| *dir != base) {
            let _ = fs::remove_dir(dir);
        }
        io::Result::Ok(())
    });
    let cleared = cleared.await.unwrap_or_else(|error| Err(error.into()));
    cleared.map_err(|error| CsiError::transient(format!("cannot unmount it: {error}")))
}

/// Unmounts every volume of an agent that is gone for good. Blocks.
pub(crate) fn unmount_leftovers(state_dir: &Path) -> io::Result<()> {
    unmount_below(&layout::root(state_dir))
}

/// Unmounts everything at and below a path. A mount that hangs is detached; one that is in use is an error.
fn unmount_below(path: &Path) -> io::Result<()> {
    for point in mounts_below(path)? {
        let ((done, outcome), own) = (std::sync::mpsc::channel(), point.clone());
        std::thread::Builder::new().spawn(move || done.send(unmount(&own)))?;
        if let Err(error) = outcome.recv_timeout(UNMOUNT_TIMEOUT).unwrap_or_else(|_| detach(&point))
            && !mounts_below(&point)?.is_empty()
        {
            return Err(error);
        }
    }
    Ok(())
}
