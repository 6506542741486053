//! Mounting the volumes of an allocation, before each start of one of its tasks.
//!
//! Limits: a task waits for a volume for [`DEADLINE`]; then its restart policy applies.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use model::{
    AllocId, CsiClaim, CsiError, CsiErrorKind, CsiPlugin, NodeCapability, Sharing, TaskEventKind,
    VolumeRequest, Writers, csi_backoff,
};
use sandbox::mount_table::mounts_below;
use tokio::time::{Instant, sleep};

use super::layout;
use super::node::NodeService;
use crate::notes::Notes;
use crate::setup_error::SetupError;
use crate::shared::Shared;
use crate::shared::context::AllocContext;
use crate::state_db::{MountArguments, MountProgress, MountRecord};

const DEADLINE: Duration = Duration::from_secs(10 * 60);
/// Time between two requests for a claim.
const PAUSE: Duration = Duration::from_millis(250);
/// Shorter waits are not worth a task event.
const NOTE_AFTER: Duration = Duration::from_secs(1);

/// Mounts the CSI volumes of a task's group that are not mounted yet.
pub(crate) async fn mount_all(
    shared: &Arc<Shared>,
    alloc: &AllocContext,
    notes: &Notes,
) -> Result<(), SetupError> {
    let Some(group) = alloc.task_group() else { return Ok(()) };
    for ask in group.csi_volumes().collect::<Vec<_>>() {
        mount(shared, alloc, ask, notes).await.map_err(|error| {
            let message = format!("cannot mount CSI volume {}: {error}", ask.source_of(alloc.index)).into();
            let recoverable = matches!(error.kind, CsiErrorKind::Transient | CsiErrorKind::Internal);
            SetupError { kind: TaskEventKind::SetupFailure { message }, recoverable }
        })?;
    }
    Ok(())
}

/// Claims the volumes of a running task of an earlier agent, and mounts again what the host has lost.
pub(crate) async fn repair(shared: Arc<Shared>, alloc: Arc<AllocContext>, notes: Notes) {
    if let Err(error) = mount_all(&shared, &alloc, &notes).await {
        notes.note(error.kind).await;
    }
}

async fn mount(
    shared: &Arc<Shared>,
    alloc: &AllocContext,
    ask: &VolumeRequest,
    notes: &Notes,
) -> Result<(), CsiError> {
    let id = ask.source_of(alloc.index);
    // The mount of an earlier agent is claimed again: the volume may have moved to another node meanwhile.
    if let Some(record) = shared.csi_mounts.get(&layout::target(alloc.id, &id, ask))
        && record.arguments.is_some()
        && is_intact(shared, &record).await
    {
        return Ok(());
    }
    let (started, mut failures, mut noted) = (Instant::now(), 0, String::new());
    loop {
        let (error, pause) = match claim(shared, alloc, ask).await {
            Err(error) => (error, PAUSE),
            Ok(record) => {
                let Err(error) = attempt(shared, record).await else { return Ok(()) };
                failures += 1;
                (error, csi_backoff(failures))
            }
        };
        if error.is_final(failures) || started.elapsed() >= DEADLINE {
            return Err(error);
        }
        if started.elapsed() >= NOTE_AFTER && noted != error.message {
            notes
                .note(TaskEventKind::Setup {
                    message: format!("Waiting for CSI volume {id}: {error}").into(),
                })
                .await;
            noted = error.message;
        }
        sleep(pause).await;
    }
}

/// Asks the servers for a volume, and returns the record that its mount starts with.
async fn claim(shared: &Shared, alloc: &AllocContext, ask: &VolumeRequest) -> Result<MountRecord, CsiError> {
    let grant = match shared.link.claim_volume(alloc.id, ask.source_of(alloc.index).into()).await {
        Ok(CsiClaim::Granted(grant)) => *grant,
        Ok(CsiClaim::Waiting(reason)) => return Err(CsiError::transient(reason)),
        Ok(CsiClaim::Denied(reason)) => return Err(CsiError::rejected(reason)),
        Err(error) => return Err(CsiError::transient(error.to_string())),
    };
    let (volume, key) = (&grant.volume, grant.volume.key());
    let plugin = shared.csi_plugins.serving(&volume.plugin_id, CsiPlugin::is_node)?;
    let in_the_way =
        shared.csi_mounts.select(|other| other.volume == key && is_in_the_way(other, alloc.id, ask));
    if let Some(other) = in_the_way.first() {
        return Err(CsiError::transient(format!("it is still mounted for allocation {}", other.alloc)));
    }
    Ok(MountRecord {
        alloc: alloc.id,
        volume: key,
        plugin: volume.plugin_id.clone(),
        remote_id: volume.remote_id().to_owned(),
        base: plugin.base,
        staging: plugin
            .info
            .node_can(NodeCapability::Stage)
            .then(|| layout::staging(&volume.namespace, &volume.id, ask)),
        target: layout::target(alloc.id, &volume.id, ask),
        read_only: ask.read_only,
        progress: MountProgress::Staging,
        ended: false,
        forced: false,
        error: None,
        arguments: Some(Arc::new(MountArguments { access: volume.access_for(ask), grant })),
    })
}

/// Whether another mount of the same volume on this node has to go before `alloc` gets its own.
fn is_in_the_way(other: &MountRecord, alloc: AllocId, ask: &VolumeRequest) -> bool {
    let writes_alone =
        !ask.read_only && Sharing::of(&ask.access_mode).is_some_and(|mode| mode.writers == Writers::One);
    // Plugins may refuse a second target for a single-node volume.
    let leaves = other.ended && Sharing::of(&ask.access_mode).is_some_and(|mode| mode.one_node);
    // One that the servers gave up as lost writes until it has stopped.
    let still_writes = writes_alone && !other.ended && !other.read_only && other.alloc != alloc;
    !other.forced && (leaves || still_writes)
}

/// Tries once to mount a volume. If the task is stopped meanwhile the attempt runs to its end, so that the unmount cannot
/// overtake it.
async fn attempt(shared: &Arc<Shared>, new: MountRecord) -> Result<(), CsiError> {
    let (shared, target) = (Arc::clone(shared), new.target.clone());
    let lock = shared.csi_mounts.lock(&new.volume).await;
    shared
        .csi_mounts
        .replace(&target, |old| Some(MountRecord { arguments: new.arguments.clone(), ..old.unwrap_or(new) }));
    let work = tokio::spawn(async move {
        let _lock = lock;
        stage_and_publish(&shared, &target).await
    });
    work.await.map_err(|error| CsiError::transient(error.to_string()))?
}

async fn stage_and_publish(shared: &Shared, target: &str) -> Result<(), CsiError> {
    let mounts = &shared.csi_mounts;
    let ended = || CsiError::transient("it is being unmounted");
    let record = mounts.get(target).filter(|record| !record.ended).ok_or_else(ended)?;
    let arguments = record.arguments.as_deref().ok_or_else(ended)?;
    // Another task of the allocation may have been first.
    if is_intact(shared, &record).await {
        return Ok(());
    }
    let service = NodeService::of(shared, &record)?;
    let synced =
        || async { shared.db.synced().await.map_err(|error| CsiError::transient(error.to_string())) };
    // After a failed publish the stage is repeated: a restarted plugin may have forgotten it.
    let is_staged = match mounts.staged_with(&record).into_iter().find(MountRecord::is_published) {
        Some(other) => record.progress == MountProgress::Staging && is_intact(shared, &other).await,
        None => false,
    };
    if !is_staged {
        synced().await?;
        service.stage(arguments).await?;
    }
    mounts.set_progress(target, MountProgress::Publishing);
    synced().await?;
    service.publish(arguments).await?;
    let progress = inspect(shared, record.host_path()).await?.ok_or_else(|| {
        CsiError::rejected(format!(
            "the plugin published it, but {} does not exist",
            record.host_path().display()
        ))
    })?;
    let path = record.host_path();
    // Tasks would write to the node's own disk, and the data would stay behind when they move.
    if progress == MountProgress::Linked && shared.block(move || is_empty(&path)).await != Some(false) {
        let message = format!(
            "the plugin published it, but nothing is mounted at {}: its mounts must reach the host",
            record.host_path().display()
        );
        return Err(CsiError { kind: CsiErrorKind::Internal, message });
    }
    if arguments.grant.expand
        && let Err(error) = service.expand(&arguments.grant.volume, &arguments.grant.secrets.0).await
    {
        // The data is usable at its old size.
        tracing::warn!(volume = %record.volume.1, %error, "cannot grow the file system of a CSI volume");
    }
    mounts.set_progress(target, progress);
    Ok(())
}

/// Whether a volume is still as its plugin published it. Only a mount shows that it has survived a reboot.
/// In doubt it is not, since publishing is idempotent.
async fn is_intact(shared: &Shared, record: &MountRecord) -> bool {
    let is_doubtful = record.progress == MountProgress::Linked && shared.rebooted;
    !record.ended
        && !is_doubtful
        && inspect(shared, record.host_path()).await.is_ok_and(|found| found == Some(record.progress))
}

/// Whether a target is only the directory or file that a plugin makes to mount on.
fn is_empty(target: &Path) -> bool {
    match fs::symlink_metadata(target) {
        Ok(found) if found.is_dir() => {
            fs::read_dir(target).is_ok_and(|mut entries| !matches!(entries.next(), Some(Ok(_))))
        }
        Ok(found) => found.is_file() && found.len() == 0,
        Err(_) => true,
    }
}

/// Checks whether a target on the host is mounted, merely present, or absent.
pub(super) async fn inspect(shared: &Shared, target: PathBuf) -> Result<Option<MountProgress>, CsiError> {
    shared
        .block(move || progress_at(&target))
        .await
        .ok_or_else(|| CsiError::transient("the client is shutting down"))?
}

fn progress_at(target: &Path) -> Result<Option<MountProgress>, CsiError> {
    let failed = |error: std::io::Error| CsiError {
        kind: CsiErrorKind::Internal,
        message: format!("cannot examine {}: {error}", target.display()),
    };
    if files::retry_read(|| mounts_below(target)).map_err(failed)?.is_empty() {
        Ok(files::retry_read(|| target.try_exists()).map_err(failed)?.then_some(MountProgress::Linked))
    } else {
        Ok(Some(MountProgress::Mounted))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_target_that_cannot_be_examined_is_not_absent() {
        let dir = tempfile::tempdir().expect("directory");
        let target = dir.path().join("db");
        assert!(matches!(progress_at(&target), Ok(None)));
        std::os::unix::fs::symlink(&target, &target).expect("loop");
        assert!(progress_at(&target).is_err_and(|error| error.kind == CsiErrorKind::Internal));
    }

    fn writer() -> MountRecord {
        MountRecord {
            alloc: AllocId(1),
            volume: ("default".into(), "db".into()),
            plugin: "disks".to_owned(),
            remote_id: "db".to_owned(),
            base: PathBuf::new(),
            staging: None,
            target: "db".to_owned(),
            read_only: false,
            progress: MountProgress::Mounted,
            ended: false,
            forced: false,
            arguments: None,
            error: None,
        }
    }

    fn waits(other: &MountRecord, access_mode: &str, read_only: bool) -> bool {
        let ask = VolumeRequest { access_mode: access_mode.into(), read_only, ..VolumeRequest::default() };
        is_in_the_way(other, AllocId(2), &ask)
    }

    #[test]
    fn a_second_writer_waits_until_the_first_is_unmounted() {
        for mode in ["single-node-writer", "multi-node-single-writer"] {
            assert!(waits(&writer(), mode, false), "{mode}");
            assert!(!waits(&writer(), mode, true), "{mode}: a reader");
            assert!(
                !waits(&MountRecord { read_only: true, ..writer() }, mode, false),
                "{mode}: beside a reader"
            );
            assert!(
                !waits(&MountRecord { alloc: AllocId(2), ..writer() }, mode, false),
                "{mode}: its own mount"
            );
            assert!(
                !waits(&MountRecord { forced: true, ..writer() }, mode, false),
                "{mode}: unmounted by force"
            );
        }
        assert!(!waits(&writer(), "multi-node-multi-writer", false));
        let ended = MountRecord { ended: true, ..writer() };
        assert!(waits(&ended, "single-node-writer", false));
        assert!(!waits(&ended, "multi-node-single-writer", false));
    }
}
