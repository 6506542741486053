//! Handles of tasks under an executor, and tasks that are held.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use driver::{ExitResult, TaskError, TaskId, exit_code};
use executor::TaskExit;
use executor::link::{Executor, LinkError, Outcome};
use sandbox::open_files::is_exhausted;
use sandbox::watch::Watch;
use serde::{Deserialize, Serialize};
use text::with_causes;
use tokio::sync::OnceCell;

/// Time between two looks at an executor while descriptors are short.
pub(super) const POLL: Duration = Duration::from_secs(1);

/// The driver's part of a handle: the executor's state file has everything else.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct State {
    pub(super) state_dir: PathBuf,
}

/// A task whose executor is held.
#[derive(Debug)]
pub(super) struct Task {
    id: TaskId,
    executor: Arc<Executor>,
    /// `None` when the executor had ended from the start, or cannot be watched and is polled.
    watch: Option<Watch>,
    exit: OnceCell<ExitResult>,
}

impl Task {
    /// Holds an executor. Must be called within a runtime.
    pub(super) fn new(id: TaskId, executor: Executor) -> Self {
        let watch = executor.fd().and_then(|fd| Watch::new(fd).ok());
        Self { id, executor: Arc::new(executor), watch, exit: OnceCell::new() }
    }

    /// A task that had ended before anybody held it.
    pub(super) fn new_ended(id: TaskId, executor: Executor, exit: TaskExit) -> Self {
        warn_of_lost_output(&id, &exit);
        let exit = OnceCell::new_with(Some(exit_result(Outcome::Ended(exit))));
        Self { id, executor: Arc::new(executor), watch: None, exit }
    }

    /// Returns which task it is.
    pub(super) fn id(&self) -> &TaskId {
        &self.id
    }

    /// Waits for the end of the task.
    pub(super) async fn wait(&self) -> Result<ExitResult, TaskError> {
        let exit = self.exit.get_or_try_init(|| async {
            if let Some(watch) = &self.watch {
                watch.ended().await.map_err(|error| self.failed(&error))?;
            }
            let outcome = loop {
                if let Some(outcome) = self.ask(known_outcome).await? {
                    break outcome;
                }
                tokio::time::sleep(POLL).await;
            };
            if let Outcome::Ended(exit) = &outcome {
                warn_of_lost_output(&self.id, exit);
            }
            Ok::<_, TaskError>(exit_result(outcome))
        });
        exit.await.cloned()
    }

    /// Runs a blocking question to the executor on a thread for such.
    pub(super) async fn ask<T: Send + 'static>(
        &self,
        question: impl FnOnce(&Executor) -> Result<T, LinkError> + Send + 'static,
    ) -> Result<T, TaskError> {
        let executor = Arc::clone(&self.executor);
        let answer = tokio::task::spawn_blocking(move || question(&executor)).await;
        match answer {
            Ok(Ok(answer)) => Ok(answer),
            Ok(Err(LinkError::Ended)) => Err(TaskError::NotRunning(self.id.clone())),
            Ok(Err(error)) => Err(self.failed(&error)),
            Err(error) => Err(self.failed(&error)),
        }
    }

    /// Returns an error about this task, with its causes.
    pub(super) fn failed(&self, error: &dyn std::error::Error) -> TaskError {
        TaskError::Failed { id: self.id.clone(), reason: with_causes(error) }
    }
}

/// Returns `None` while the task runs, or there is no descriptor to read its result with.
fn known_outcome(executor: &Executor) -> Result<Option<Outcome>, LinkError> {
    let ended = executor.wait_ended(Duration::ZERO);
    match ended.and_then(|ended| ended.then(|| executor.outcome()).transpose()) {
        Err(error) if is_exhausted(&error) => Ok(None),
        other => other,
    }
}

fn warn_of_lost_output(task: &TaskId, exit: &TaskExit) {
    if exit.output_lost > 0 {
        tracing::warn!(%task, bytes = exit.output_lost, "output was lost: the task's logs could not be written");
    }
}

fn exit_result(outcome: Outcome) -> ExitResult {
    match outcome {
        Outcome::Ended(exit) => ExitResult {
            exit_code: exit_code(exit.code, exit.signal),
            signal: exit.signal,
            oom_killed: exit.oom_killed,
            err: None,
            finished_ns: exit.finished_ns,
        },
        Outcome::Lost => ExitResult::unknown(
            "the executor was killed before it could record how the task ended",
            executor::now_ns(),
        ),
    }
}
