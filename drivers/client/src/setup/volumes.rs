//! The volumes of a task's group: host volumes are awaited, CSI volumes mounted.
//!
//! All of them count, mounted by the task or not: one without isolation uses them by their paths on the host.

use std::sync::Arc;
use std::time::Duration;

use lifecycle::Phase;
use model::{TaskEventKind, VolumeType};

use crate::notes::Notes;
use crate::setup_error::SetupError;
use crate::shared::Shared;
use crate::task::AllocContext;
use crate::volumes::{self, Absence};

/// The longest wait for a host volume; then the restart policy applies.
const DEADLINE: Duration = Duration::from_secs(10 * 60);
const PAUSE: Duration = Duration::from_millis(500);

pub(super) async fn prepare(
    shared: &Arc<Shared>,
    context: &AllocContext,
    notes: &Notes,
) -> Result<(), SetupError> {
    let (Some(group), Some(task)) = (context.task_group(), context.task(notes.task())) else { return Ok(()) };
    // A task that cleans up has to run even if the volumes never came.
    if Phase::of(task) == Phase::Poststop && task.volume_mounts.is_empty() {
        return Ok(());
    }
    for ask in group.volumes.values() {
        if ask.volume_type != VolumeType::Csi {
            await_host_volume(shared, &ask.source_of(context.index), notes).await?;
        }
    }
    crate::csi::mount_all(shared, context, notes).await
}

async fn await_host_volume(shared: &Shared, name: &str, notes: &Notes) -> Result<(), SetupError> {
    let waiting = async {
        let mut noted: Option<std::mem::Discriminant<Absence>> = None;
        while let Err(absence) = volumes::check(&shared.volumes, &shared.node, name).await {
            // A plugin's words may differ at every attempt, and would push out all other events.
            let kind = std::mem::discriminant(&absence);
            if noted.replace(kind) != Some(kind) {
                let message = format!("Waiting for host volume {name}: {absence}").into();
                notes.note(TaskEventKind::Setup { message }).await;
            }
            tokio::time::sleep(PAUSE).await;
        }
        noted.is_some()
    };
    let (problem, recoverable) = match tokio::time::timeout(DEADLINE, waiting).await {
        Ok(has_waited) if has_waited && !shared.volumes.has(name) => ("has been deleted", false),
        Ok(_) => return Ok(()),
        Err(_) => ("is still unavailable", true),
    };
    let message = format!("host volume {name} {problem}").into();
    Err(SetupError { kind: TaskEventKind::SetupFailure { message }, recoverable })
}
