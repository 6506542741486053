//! Data of allocations on its way from one node to another: packing it, and fetching it for the one that replaces
//! the first.
//!
//! ```text
//!  ask ── it still runs ──▶ ask again soon, then every second, for an hour
//!   │ ├── nobody answers ──▶ ask again for ten seconds
//!   │ └── its data ──▶ a directory of its own ──▶ exchanged with the empty ones, each at once
//!   └── refused, or any failure ──▶ the allocation starts without
//! ```
//!
//! Data is kept where that is possible, not promised: nothing here fails an allocation.

use std::fs::File;
use std::io::{self, BufWriter};
use std::sync::Arc;
use std::time::Duration;

use model::{AllocId, Name, RunState};
use rustix::pipe::{PipeFlags, pipe_with};

use crate::alloc_dir::{AllocPaths, pack, remove_alloc, unpack};
use crate::server_link::{DataAnswer, DataRequest, LinkError};
use crate::shared::{Shared, SharedAlloc};
use crate::stats;

/// The first pause between two tries; it doubles.
const SOON: Duration = Duration::from_millis(100);
/// The longest pause.
const AGAIN: Duration = Duration::from_secs(1);
/// The maximum number of polls of an allocation that is still running.
const MAX_WAITS: u32 = 3_600;
/// The maximum number of retries of a request that gets no answer.
const MAX_TRIES: u32 = 13;

/// An error from transferring data.
#[derive(Debug, thiserror::Error)]
pub(crate) enum MoveError {
    /// The servers or the other node.
    #[error("cannot fetch the data from its node")]
    Link(#[from] LinkError),
    /// The archive, or this disk.
    #[error("cannot unpack the data")]
    Unpack(#[source] io::Error),
    #[error("it has not ended within an hour")]
    TimedOut,
}

/// Packs the data of an allocation while the result is read; `None` while it runs or gets data itself, and while others are packed.
pub(crate) fn send(shared: &Shared, alloc: AllocId, paths: AllocPaths) -> io::Result<Option<File>> {
    let runs = |view: &SharedAlloc| view.tasks.iter().any(|(_, state)| *state != RunState::Dead);
    let Some(view) = shared.allocs.get(alloc).filter(|view| !runs(view) && view.wait.is_none()) else {
        return Ok(None);
    };
    let Ok(permit) = Arc::clone(&shared.throttles.packing).try_acquire_owned() else { return Ok(None) };
    let tasks: Vec<Name> = view.tasks.into_iter().map(|(name, _)| name).collect();
    let (from, to) = pipe_with(PipeFlags::CLOEXEC)?;
    tokio::task::spawn_blocking(move || {
        // Whoever reads sees that the end is missing.
        if let Err(error) = pack(&paths, &tasks, BufWriter::with_capacity(64 << 10, File::from(to))) {
            tracing::warn!(%alloc, %error, "the data of an allocation was not sent as a whole");
        }
        drop(permit);
    });
    Ok(Some(File::from(from)))
}

/// Fetches the data of `previous` into the staging directory of `heir`, whose paths these are.
pub(crate) async fn fetch(
    shared: &Shared,
    paths: &AllocPaths,
    heir: AllocId,
    previous: AllocId,
) -> Result<(), MoveError> {
    let (mut waits, mut tries, mut pause) = (0, 0, SOON);
    loop {
        match once(shared, paths, heir, previous).await {
            Ok(DataAnswer::Sent) => return Ok(()),
            Ok(DataAnswer::NotYet) if waits < MAX_WAITS => waits += 1,
            Ok(DataAnswer::NotYet) => return Err(MoveError::TimedOut),
            Err(MoveError::Link(LinkError::Unavailable(_) | LinkError::Busy(_))) if tries < MAX_TRIES => {
                tries += 1
            }
            Err(error) => return Err(error),
        }
        tokio::time::sleep(pause).await;
        pause = (pause * 2).min(AGAIN);
    }
}

async fn once(
    shared: &Shared,
    paths: &AllocPaths,
    heir: AllocId,
    previous: AllocId,
) -> Result<DataAnswer, MoveError> {
    let (from, to) = pipe_with(PipeFlags::CLOEXEC).map_err(|error| MoveError::Unpack(error.into()))?;
    let moved = paths.moved();
    // What is free is for others, too.
    let room = stats::disk(&shared.config.alloc_dir).map_or(0, |disk| disk.available / 10 * 9);
    let unpacked = tokio::task::spawn_blocking(move || {
        // What an earlier try left.
        remove_alloc(&moved)?;
        std::fs::create_dir(&moved.root)?;
        unpack(File::from(from), &moved.root, room)
    });
    let request = DataRequest { previous, heir, secret: shared.node.current().secret };
    // The other end of the pipe is closed with the answer, so that the thread ends in any case.
    let answer = shared.link.data(request, to).await;
    let unpacked = unpacked.await.unwrap_or_else(|error| Err(io::Error::other(error)));
    match answer? {
        DataAnswer::Sent => unpacked.map(|()| DataAnswer::Sent).map_err(MoveError::Unpack),
        DataAnswer::NotYet => Ok(DataAnswer::NotYet),
    }
}
