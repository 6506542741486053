//! Errors of templates. A task can fail by one, too: it reads the environment that they have rendered.

use std::path::PathBuf;

use integrations::LimitError;
use model::lookup::MAX_QUESTIONS;
use render::ProcessError;

use super::ResolveError;
use crate::alloc_dir::Outside;
use crate::shared::render_budget::{MAX_ENV_BYTES, MAX_ENV_LINES, MAX_NODE_BYTES, MAX_TASK_FILES};

/// An error from rendering a template.
#[derive(Debug, thiserror::Error)]
pub(crate) enum TemplateError {
    /// Its task cannot be resolved.
    #[error(transparent)]
    Task(#[from] ResolveError),
    /// A path leaves the allocation.
    #[error(transparent)]
    Outside(#[from] Outside),
    /// Its text cannot be read.
    #[error("cannot read the template {path:?}")]
    Source {
        /// The path of the source.
        path: PathBuf,
        /// The system's answer.
        source: std::io::Error,
    },
    /// It is no template, or reads what there is not.
    #[error("{destination}, {problem}")]
    Render {
        /// Its destination, as written in the job.
        destination: String,
        /// The problem and its line.
        problem: ProcessError,
    },
    /// The process that renders has failed, through no fault of the template.
    #[error(transparent)]
    Renderer(ProcessError),
    /// The sources of the task's templates, or the files that they read, are too large together.
    #[error("the files that the task's templates read exceed the limit of {} MiB", MAX_TASK_FILES >> 20)]
    FilesTooLarge,
    /// The task's templates ask for more than a server answers.
    #[error("the task's templates exceed the limit of {MAX_QUESTIONS} variables and services")]
    TooManyQuestions,
    /// The large templates of all tasks together take too much of the agent's memory.
    #[error("large templates on this node exceed the memory limit of {} MiB", MAX_NODE_BYTES >> 20)]
    NodeMemory,
    /// The response to the named query of Consul or Vault does not fit into memory.
    #[error("{0}")]
    ResponseTooLarge(String, #[source] LimitError),
    /// It reads a file that cannot come to be.
    #[error("there is no file {0:?} in the task's directory, and templates read no others")]
    NotOurs(String),
    /// Vault or Consul has refused every retry.
    #[error("{0}")]
    Exhausted(String, #[source] crate::RemoteError),
    /// It needs new things without end.
    #[error("the template reads something new each time it is rendered")]
    Endless,
    /// The result is no environment.
    #[error("line {line} of the environment {path:?} is not NAME=value")]
    Environment {
        /// The path that it was rendered to.
        path: PathBuf,
        /// The line.
        line: usize,
    },
    /// The files that make up the environment are too large together.
    #[error("the task's env templates exceed the limit of {} MiB or {MAX_ENV_LINES} lines", MAX_ENV_BYTES >> 20)]
    EnvironmentTooLarge,
    /// The result cannot be written.
    #[error("cannot write {path:?}")]
    Write {
        /// The destination path.
        path: PathBuf,
        /// The system's answer.
        source: std::io::Error,
    },
    /// The client is shutting down.
    #[error("the client is shutting down")]
    ShuttingDown,
}

impl TemplateError {
    /// Whether the cause lies with the host, so that another attempt may succeed.
    pub(crate) const fn is_recoverable(&self) -> bool {
        matches!(
            self,
            Self::Write { .. }
                | Self::Renderer(_)
                | Self::NodeMemory
                | Self::ResponseTooLarge(_, LimitError::Node)
                | Self::ShuttingDown
        )
    }
}
