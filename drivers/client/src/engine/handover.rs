//! Handover of a sticky disk to a new allocation, from the newest predecessor that has it.
//!
//! Predecessors that were stopped while they waited never got the disk, and are skipped. Nothing here fails an allocation:
//! without the disk it starts empty, and its tasks get an event with the reason.

use std::io;

use model::{AllocId, Name, TaskEventKind};
use text::with_causes;
use tokio::sync::oneshot;

use super::runner::Runner;
use crate::alloc_dir::{
    AllocPaths, has_disk, mark_occupied, mark_vacant, remove_alloc, take_data, tasks_with_data,
};
use crate::migrate::{self, MoveError};
use crate::notes::{Notes, hook_event};
use crate::shared::Shared;

/// The type of the task events.
const EVENT: &str = "Ephemeral Disk";

/// Where a predecessor is, as far as this client knows.
#[derive(Clone, Copy)]
pub(super) enum Location {
    EndedHere,
    RunningHere,
    Elsewhere,
}

/// The reason why a predecessor's disk was not taken over.
#[derive(Debug, thiserror::Error)]
enum HandoverError {
    #[error("it never had the data, or its directory was garbage collected")]
    NoDisk,
    #[error("it is still running")]
    StillRunning,
    #[error("it is not on this node, and ephemeral_disk does not set migrate")]
    NotMigrated,
    #[error("this allocation was stopped")]
    Stopped,
    #[error(transparent)]
    Fetch(#[from] MoveError),
    #[error("cannot move the data")]
    Io(#[from] io::Error),
}

/// The handover to one allocation.
pub(super) struct Handover {
    pub(super) heir: AllocId,
    pub(super) paths: AllocPaths,
    pub(super) tasks: Vec<Notes>,
    /// Newest first.
    pub(super) predecessors: Vec<(AllocId, Location)>,
    /// Whether the disk may come from another node.
    pub(super) migrate: bool,
    /// Resolves once the heir is told to stop; none if it already was.
    pub(super) stopped: Option<oneshot::Receiver<()>>,
}

impl Handover {
    /// Marks the heir as vacant, before its directories are made. Returns false if an earlier agent did the handover.
    pub(super) async fn begin(&self, shared: &Shared) -> io::Result<bool> {
        let paths = self.paths.clone();
        on_disk(shared, move || {
            if has_disk(&paths) && !paths.moved().root.exists() {
                return Ok(false);
            }
            mark_vacant(&paths).map(|()| true)
        })
        .await
    }

    /// Brings the disk into the heir's directories. An heir that is stopped first stays vacant.
    pub(super) async fn run(mut self, shared: &Shared) {
        let Some(mut stopped) = self.stopped.take() else { return };

        let mut failure = None;
        for &(id, location) in &self.predecessors {
            let taken = match (location, shared.paths(id)) {
                (Location::RunningHere, _) => Err(HandoverError::StillRunning),
                (Location::EndedHere, Some(source)) => self.take(shared, source).await,
                _ if self.migrate => self.fetch(shared, id, &mut stopped).await,
                _ => Err(HandoverError::NotMigrated),
            };
            match taken {
                Ok(()) | Err(HandoverError::Stopped) => return,
                // Any other reason tells the user more.
                Err(HandoverError::NoDisk) if failure.is_some() => {}
                Err(error) => failure = Some((id, error)),
            }
        }

        if let Some((id, error)) = failure {
            self.start_empty(shared, id, &error).await;
        }
    }

    async fn take(&self, shared: &Shared, source: AllocPaths) -> Result<(), HandoverError> {
        let paths = self.paths.clone();
        let tasks: Vec<Name> = self.tasks.iter().map(|notes| Name::from(notes.task())).collect();
        let left_behind = on_disk(shared, move || {
            if !has_disk(&source) {
                return Err(HandoverError::NoDisk);
            }
            take_data(&source, &paths, &tasks)?;
            mark_occupied(&paths)?;
            // The data is safe either way: later allocations look at the heir first.
            let _ = mark_vacant(&source);
            Ok(tasks_with_data(&source).into_iter().filter(|task| !tasks.contains(task)).collect::<Vec<_>>())
        })
        .await?;

        if !left_behind.is_empty() {
            let names = left_behind.join(", ");
            self.note(format!(
                "Starting without the local data of tasks that the group no longer has: {names}"
            ))
            .await;
        }
        Ok(())
    }

    async fn fetch(
        &self,
        shared: &Shared,
        predecessor: AllocId,
        stopped: &mut oneshot::Receiver<()>,
    ) -> Result<(), HandoverError> {
        let fetched = tokio::select! {
            fetched = migrate::fetch(shared, &self.paths, self.heir, predecessor) => fetched.map_err(HandoverError::from),
            _ = stopped => Err(HandoverError::Stopped),
        };
        let staging = self.paths.moved();
        let taken = match fetched {
            Ok(()) => self.take(shared, staging.clone()).await,
            Err(error) => Err(error),
        };

        if let Err(error) = on_disk(shared, move || remove_alloc(&staging)).await {
            tracing::warn!(alloc = %self.heir, %error, "cannot remove the staging directory of a migration");
        }
        taken
    }

    async fn start_empty(&self, shared: &Shared, predecessor: AllocId, error: &HandoverError) {
        let message = format!(
            "Starting without the data of allocation {}: {}",
            predecessor.short(),
            with_causes(error)
        );
        self.note(message).await;

        let paths = self.paths.clone();
        if let Err(error) = on_disk(shared, move || mark_occupied(&paths)).await {
            tracing::warn!(alloc = %self.heir, %error, "the disk will not pass to this allocation's replacement");
        }
    }

    async fn note(&self, message: String) {
        tracing::warn!(alloc = %self.heir, "{message}");
        for notes in &self.tasks {
            notes.hook(EVENT, message.clone()).await;
        }
    }
}

/// Returns the event for a sticky allocation that has no predecessor although its job has run before.
pub(super) fn fresh_disk_event<'a>(
    runner: &Runner,
    mut on_node: impl Iterator<Item = &'a Runner>,
) -> Option<TaskEventKind> {
    let context = &runner.context;
    let disk = context.task_group()?.ephemeral_disk.as_ref()?;
    if !disk.is_sticky() || !runner.previous.is_none() || runner.stop_told.is_some() {
        return None;
    }

    let is_earlier_instance =
        |other: &Runner| other.context.id != context.id && other.context.is_same_instance(context);
    let reason = if runner.canary {
        "a canary does not take over the data of the allocation that it runs beside"
    } else if context.job.version > 0 || on_node.any(is_earlier_instance) {
        "this allocation replaces no other, as after a stop of the job or with a higher count"
    } else {
        return None;
    };
    Some(hook_event(EVENT, format!("Starting with an empty disk: {reason}")))
}

async fn on_disk<T: Send + 'static, E: From<io::Error> + Send + 'static>(
    shared: &Shared,
    work: impl FnOnce() -> Result<T, E> + Send + 'static,
) -> Result<T, E> {
    shared.block(work).await.ok_or_else(|| io::Error::other("the client is shutting down"))?
}
