//! Handlers that run to completion even if their caller hangs up.
//!
//! A request that changes storage and then records the change must not be cancelled in between. Limits: [`MAX_DETACHED`]
//! requests of a route at a time; further ones end with their connection, like any other request.

use std::sync::Arc;

use tokio::sync::Semaphore;

use crate::cluster::Cluster;
use crate::route::{Answer, Handler, handler};
use crate::{ApiError, Call};

const MAX_DETACHED: usize = 256;

/// Makes a handler that runs `function` in a task of its own. The function must have its own time limits.
pub(super) fn detached<C: Cluster, Work, A: Answer>(function: fn(Call<C>) -> Work) -> Handler<C>
where
    Work: Future<Output = Result<A, ApiError>> + Send + 'static,
{
    let slots = Arc::new(Semaphore::new(MAX_DETACHED));
    handler(move |call| run(function(call), Arc::clone(&slots)))
}

async fn run<A: Answer>(
    work: impl Future<Output = Result<A, ApiError>> + Send + 'static,
    slots: Arc<Semaphore>,
) -> Result<A, ApiError> {
    let Ok(slot) = slots.try_acquire_owned() else { return work.await };

    let task = tokio::spawn(async move {
        let _slot = slot;
        work.await
    });
    task.await.map_err(|error| ApiError::internal(error.to_string()))?
}
