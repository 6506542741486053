//! The socket of a task.
//!
//! Purpose: the same API, by a socket in the secrets of a task, so that it needs neither an address nor certificates.
//! Limits: nobody is anonymous there; a request without a valid token is refused before anything else.

use tokio::net::UnixListener;

use super::unix::accept;
use crate::{Api, Backend};

/// Serves the socket of a task for ever.
pub async fn serve_task<B: Backend + ?Sized>(listener: UnixListener, api: Api<B>) {
    accept(listener, move |request| {
        let api = api.clone();
        Box::pin(async move { Ok(api.answer_task(request).await) })
    })
    .await;
}
