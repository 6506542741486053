//! Errors of templates. A task can fail by one, too: it reads the environment that they have rendered.

use std::path::PathBuf;

use alloc_dir::Outside;
use render::RenderError;

use super::ResolveError;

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
        problem: RenderError,
    },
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
