//! Stamps of the chunks of the node columns: while a chunk keeps its stamp, what was derived from it holds.
//!
//! A chunk is known by its address. The weak reference keeps that address from being used again, and makes the state
//! move a chunk before it changes it.

use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use state::columns::NodeChunk;

/// The chunks that were seen last.
#[derive(Debug, Default)]
pub(crate) struct Stamps(Mutex<StampedChunks>);

#[derive(Debug, Default)]
struct StampedChunks {
    chunks: Vec<(Weak<NodeChunk>, u64)>,
    newest: u64,
}

impl Stamps {
    /// The stamp of each chunk.
    pub(crate) fn of(&self, chunks: &[Arc<NodeChunk>]) -> Vec<u64> {
        let seen = &mut *self.0.lock();
        seen.chunks.resize(chunks.len(), (Weak::new(), 0));
        for (chunk, known) in chunks.iter().zip(&mut seen.chunks) {
            if known.0.as_ptr() != Arc::as_ptr(chunk) {
                seen.newest += 1;
                *known = (Arc::downgrade(chunk), seen.newest);
            }
        }
        seen.chunks.iter().map(|known| known.1).collect()
    }

    /// A stamp that no chunk of a snapshot has.
    pub(crate) fn fresh(&self) -> u64 {
        let mut seen = self.0.lock();
        seen.newest += 1;
        seen.newest
    }
}
