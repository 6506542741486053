//! The unix socket listener.
//!
//! Purpose: serve the API to processes of the same user.
//! Limits: the socket has mode 0600 before anybody can find it; at most [`MAX_CONNECTIONS`] connections.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use axum::extract::Request;
use os::net::SocketPath;
use tokio::net::UnixListener;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use wire::http::ListenerKind;

use super::connection;
use crate::api::ResponseFuture;
use crate::{Api, Backend};

/// Connections served at a time; further ones wait in the kernel's queue.
const MAX_CONNECTIONS: usize = 1024;

/// An error from creating a socket.
#[derive(Debug, thiserror::Error)]
pub enum UnixError {
    /// Another process answers on it.
    #[error("{0} is in use by another process")]
    InUse(PathBuf),
    /// The system refuses.
    #[error("cannot listen on {path}")]
    Bind {
        /// The socket's path.
        path: PathBuf,
        /// The system's complaint.
        source: std::io::Error,
    },
}

/// Makes a socket of mode 0600, in the place of one that a dead process left.
pub fn bind_unix(path: &Path) -> Result<UnixListener, UnixError> {
    let failed = |source| UnixError::Bind { path: path.to_owned(), source };
    if SocketPath::new(path).and_then(std::os::unix::net::UnixStream::connect).is_ok() {
        return Err(UnixError::InUse(path.to_owned()));
    }
    // Made under another name first: a socket is open to others between `bind` and `chmod`.
    let mut hidden = path.as_os_str().to_owned();
    hidden.push(format!(".{}", std::process::id()));
    let hidden = PathBuf::from(hidden);
    let listener = SocketPath::new(&hidden).and_then(UnixListener::bind).map_err(failed)?;
    let placed = std::fs::set_permissions(&hidden, Permissions::from_mode(0o600))
        .and_then(|()| std::fs::rename(&hidden, path));
    if let Err(error) = placed {
        // The first error is the one to tell.
        let _ = std::fs::remove_file(&hidden);
        return Err(failed(error));
    }
    Ok(listener)
}

/// Serves a unix socket for ever.
pub async fn serve_unix<B: Backend + ?Sized>(listener: UnixListener, api: Api<B>) {
    accept(listener, move |request| api.answer(request)).await;
}

pub(super) async fn accept(
    listener: UnixListener,
    answer: impl Fn(Request) -> ResponseFuture + Clone + Send + 'static,
) {
    let slots = Arc::new(Semaphore::new(MAX_CONNECTIONS));
    let mut connections = JoinSet::new();
    loop {
        let slot = slots.clone().acquire_owned().await.expect("the semaphore is never closed");
        tokio::select! {
            accepted = listener.accept() => if let Ok((stream, _)) = accepted {
                let answer = answer.clone();
                connections.spawn(async move {
                    connection::serve(stream, answer, ListenerKind::Unix).await;
                    drop(slot);
                });
            },
            Some(_) = connections.join_next() => {}
        }
    }
}
