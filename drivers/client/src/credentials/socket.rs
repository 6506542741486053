//! `secrets/api.sock`: the API, for the task whose directory it is in.

use std::io;
use std::path::Path;
use std::sync::Arc;

use sandbox::beneath::{Links, Root};
use tokio::net::UnixListener;

use crate::shared::Shared;
use crate::shared::credentials::SOCKET;
use crate::task::AllocContext;

/// Opens the socket of a task, in the place of one that an earlier agent or run left, and has the API served there.
pub(crate) async fn open(shared: &Arc<Shared>, context: &AllocContext, task: &str) -> io::Result<()> {
    let Some(paths) = &context.paths else { return Ok(()) };
    let (root, place) = (paths.root.clone(), Path::new(task).join("secrets"));
    let bound = shared.block(move || {
        let listener = Root::open(&root)?.open_dir(&place, Links::Refused)?.bind_socket(SOCKET)?;
        listener.set_nonblocking(true)?;
        Ok::<_, io::Error>(listener)
    });
    let listener = bound.await.unwrap_or_else(|| Err(io::ErrorKind::Interrupted.into()))?;
    let serving = tokio::spawn(shared.link.serve_api(UnixListener::from_std(listener)?));
    context.given.serve(task, serving);
    Ok(())
}
