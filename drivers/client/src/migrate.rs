//! Data of allocations on its way from one node to another: packing it, and fetching it for the one that replaces
//! the first.
//!
//! The sender keeps its copy. Limits: a transfer ends after [`STALL`] without progress; `lifecycle::disk` decides about retries.

use std::fs::File;
use std::io::{self, BufWriter};
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt as _;
use futures::stream::BoxStream;
use hyper::body::Bytes;
use lifecycle::disk::{Absence, Outcome};
use model::{AllocId, Name, NodeStatus};
use text::with_causes;
use tokio::io::AsyncWriteExt as _;
use tokio::net::unix::pipe;
use tokio::time::timeout;

use crate::alloc_dir::{AllocPaths, pack, remove_alloc, sync_whole, unpack};
use crate::server_link::{DataAnswer, DataPlace, DataRequest};
use crate::shared::{Shared, SharedAlloc};
use crate::stats;

/// The longest wait for an answer, and for each piece of it.
const STALL: Duration = Duration::from_secs(30);

/// The reason why an allocation's data has not arrived.
#[derive(Debug, thiserror::Error)]
pub(crate) enum MoveError {
    #[error("it does not have the data")]
    Absent(Absence),
    #[error("it has not ended, or its node is busy")]
    InUse,
    #[error("its files cannot be found")]
    NotFound,
    #[error("its node cannot be reached: {0}")]
    Unreachable(String),
    #[error("its node is disconnected, and may come back")]
    Awaited,
    #[error("its node has sent nothing for {STALL:?}")]
    Stalled,
    #[error(transparent)]
    Io(#[from] io::Error),
}

impl MoveError {
    /// Returns its meaning for a client whose own node has this status. One without servers learns nothing of the other node.
    pub(crate) fn outcome(&self, own: NodeStatus) -> Outcome {
        match self {
            Self::Absent(absence) => Outcome::Absent(*absence),
            Self::InUse => Outcome::InUse,
            Self::NotFound => Outcome::NotFound,
            Self::Unreachable(_) | Self::Stalled if own == NodeStatus::Ready => Outcome::Unreachable,
            Self::Unreachable(_) | Self::Stalled | Self::Awaited => Outcome::Awaited,
            Self::Io(_) => Outcome::Failed,
        }
    }
}

/// Packs the data of an allocation while the result is read; `None` while it runs or gets data itself, and while others are packed.
pub(crate) fn send(shared: &Shared, alloc: AllocId, paths: AllocPaths) -> io::Result<Option<File>> {
    let Some(view) = shared.allocs.get(alloc).filter(SharedAlloc::has_ended) else { return Ok(None) };
    let Ok(permit) = Arc::clone(&shared.throttles.packing).try_acquire_owned() else { return Ok(None) };
    let tasks: Vec<Name> = view.tasks.into_iter().map(|(name, _)| name).collect();
    let (from, to) = sandbox::streams::pipe()?;
    tokio::task::spawn_blocking(move || {
        // Whoever reads sees that the end is missing.
        if let Err(error) = pack(&paths, &tasks, BufWriter::with_capacity(64 << 10, File::from(to))) {
            tracing::warn!(%alloc, %error, "the data of an allocation was not sent as a whole");
        }
        drop(permit);
    });
    Ok(Some(File::from(from)))
}

/// Makes one attempt to fetch the data of `previous` into the staging directory of `heir`. Adds what it learns to `place`.
pub(crate) async fn fetch(
    shared: &Shared,
    staging: AllocPaths,
    heir: AllocId,
    previous: AllocId,
    place: &mut DataPlace,
) -> Result<(), MoveError> {
    let request = DataRequest { previous, heir, secret: shared.node.current().secret };
    let (answer, told) = timeout(STALL, shared.link.data(request)).await.map_err(|_| MoveError::Stalled)?;
    *place = DataPlace { node: told.node.or(place.node.take()), path: told.path.or(place.path.take()) };
    let archive = match answer {
        DataAnswer::Archive(archive) => archive,
        DataAnswer::NotYet => return Err(MoveError::InUse),
        DataAnswer::NotFound => return Err(MoveError::NotFound),
        DataAnswer::NodeAwaited => return Err(MoveError::Awaited),
        DataAnswer::NodeDown => return Err(MoveError::Absent(Absence::NodeDown)),
        DataAnswer::Unreachable(reason) => return Err(MoveError::Unreachable(reason)),
    };

    let (from, to) = sandbox::streams::pipe()?;
    let to = pipe::Sender::from_owned_fd(to)?;
    // What is free is for others, too.
    let room = stats::disk(&shared.config.alloc_dir).map_or(0, |disk| disk.available / 10 * 9);
    let unpacked = tokio::task::spawn_blocking(move || {
        // What an earlier agent left.
        remove_alloc(&staging)?;
        std::fs::create_dir(&staging.root)?;
        unpack(File::from(from), &staging.root, room)?;
        // The other node may delete its copy once the heir has started.
        sync_whole(&staging)
    });
    // This closes the pipe, so that the thread ends in any case.
    let received = receive(archive, to).await;
    let unpacked = unpacked.await.map_err(io::Error::other)?;
    unpacked.map_err(|error| received.err().unwrap_or(MoveError::Io(error)))
}

async fn receive(
    mut archive: BoxStream<'static, io::Result<Bytes>>,
    mut to: pipe::Sender,
) -> Result<(), MoveError> {
    while let Some(piece) = timeout(STALL, archive.next()).await.map_err(|_| MoveError::Stalled)? {
        let piece = piece.map_err(|error| MoveError::Unreachable(with_causes(&error)))?;
        // Whoever unpacks has given up, and says why.
        if to.write_all(&piece).await.is_err() {
            break;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_client_that_has_servers_blames_the_other_node() {
        for error in [MoveError::Stalled, MoveError::Unreachable("no route".to_owned())] {
            assert_eq!(error.outcome(NodeStatus::Ready), Outcome::Unreachable);
            assert_eq!(error.outcome(NodeStatus::Disconnected), Outcome::Awaited);
        }
    }
}
