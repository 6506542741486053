//! Errors of the steps that set a task up.

use model::{Name, TaskEventKind};
use text::with_causes;

/// An error from a setup step.
#[derive(Debug)]
pub(crate) struct SetupError {
    /// The task event that reports it.
    pub(crate) kind: TaskEventKind,
    /// Whether trying again may help.
    pub(crate) recoverable: bool,
}

impl SetupError {
    /// A failure of the setup itself.
    pub(crate) fn new(error: &dyn std::error::Error, recoverable: bool) -> Self {
        Self { kind: TaskEventKind::SetupFailure { message: Name::from(with_causes(error)) }, recoverable }
    }

    /// The step was cut short by the end of the client.
    pub(crate) fn shutting_down() -> Self {
        let message = Name::from("the client is shutting down");
        Self { kind: TaskEventKind::SetupFailure { message }, recoverable: true }
    }
}
