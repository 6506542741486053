//! `secrets/api.sock`: the API, for the task whose directory it is in.

use std::io;
use std::os::unix::net::UnixListener;
use std::sync::Arc;

use sandbox::beneath::{Links, Root};

use crate::alloc_dir::secrets_of;
use crate::shared::Shared;
use crate::shared::credentials::SOCKET;
use crate::task::AllocContext;

/// Opens the socket of a task, in the place of one that an earlier agent or run left, and has the API served there.
pub(super) async fn open(shared: &Arc<Shared>, context: &AllocContext, task: &str) -> io::Result<()> {
    let Some(paths) = &context.paths else { return Ok(()) };
    let (root, place) = (paths.root.clone(), secrets_of(task));
    let bound = shared.block(move || bind(&Root::open(&root)?.open_dir(&place, Links::Refused)?)).await;
    let listener = bound.unwrap_or_else(|| Err(io::ErrorKind::Interrupted.into()))?;
    serve(shared, context, task, listener)
}

/// Makes the socket of a task in the directory of its secrets. Blocks.
pub(crate) fn bind(secrets: &Root) -> io::Result<UnixListener> {
    let listener = secrets.bind_socket(SOCKET)?;
    listener.set_nonblocking(true)?;
    Ok(listener)
}

/// Has the API served at what [`bind`] returned.
pub(crate) fn serve(
    shared: &Shared,
    context: &AllocContext,
    task: &str,
    listener: UnixListener,
) -> io::Result<()> {
    let serving = tokio::spawn(shared.link.serve_api(tokio::net::UnixListener::from_std(listener)?));
    context.credentials.serve(task, serving);
    Ok(())
}
