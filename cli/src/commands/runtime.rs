//! The runtimes of commands.

use crate::CommandError;

/// A runtime of one thread, for commands that ask an agent.
pub(super) fn one_thread() -> Result<tokio::runtime::Runtime, CommandError> {
    tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(|error| CommandError::failed(format!("Error starting the runtime: {error}")))
}

/// A runtime with a thread for each core.
pub(super) fn many_threads() -> Result<tokio::runtime::Runtime, CommandError> {
    crate::idle::before_runtime();
    tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .on_thread_park(crate::idle::about_to_wait)
        .build()
        .map_err(|error| CommandError::failed(format!("Error starting the runtime: {error}")))
}
