//! The payload of a dispatched job, as a file of the task.

use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use crate::alloc_dir::{CreateError, write_payload};
use crate::setup_error::SetupError;
use crate::shared::Shared;
use crate::task::AllocContext;

/// An error from decoding or writing a payload.
#[derive(Debug, thiserror::Error)]
enum PayloadError {
    /// It cannot be read.
    #[error("the payload of the dispatch is not base64")]
    Encoding,
    /// It cannot be written.
    #[error(transparent)]
    Write(#[from] CreateError),
}

/// Writes the payload to the file that the task names, below its `local`.
pub(super) async fn write(
    shared: &Arc<Shared>,
    context: &Arc<AllocContext>,
    task: &str,
) -> Result<(), SetupError> {
    let (context, task) = (Arc::clone(context), task.to_owned());
    let written = shared.block(move || write_now(&context, &task)).await;
    written.ok_or_else(SetupError::shutting_down)?.map_err(|error| {
        SetupError::new(&error, matches!(error, PayloadError::Write(CreateError::Io { .. })))
    })
}

fn write_now(alloc: &AllocContext, name: &str) -> Result<(), PayloadError> {
    let rules = alloc.task(name).and_then(|task| task.dispatch_payload.as_ref());
    if let (Some(paths), Some(rules), Some(payload)) = (&alloc.paths, rules, &alloc.job.payload)
        && !rules.file.is_empty()
        && !payload.is_empty()
    {
        let payload = STANDARD.decode(payload).map_err(|_| PayloadError::Encoding)?;
        write_payload(paths, name, &rules.file, &payload)?;
    }
    Ok(())
}
