//! Transfer of a snapshot to another server, piece by piece.
//!
//! The receiver checks the whole file. If it rejects it, the sender checks its own copy and has a damaged one replaced.
//! Limits: after a transfer that failed for another reason than that or the network, the next waits for [`RETRY_PAUSE`].

use std::io;
use std::time::Duration;

use openraft::AsyncRuntime;

use super::network::Client;
use crate::Unreachable;
use crate::rpc::{Kind, Piece, PieceAnswer, encode_with_body};
use crate::snapshot::Stored;
use crate::wal::Vote;

const RETRY_PAUSE: Duration = Duration::from_secs(5);
/// The times that a receiver may ask for an earlier piece, as it does after its restart.
const MAX_REWINDS: u32 = 3;

#[derive(Debug, thiserror::Error)]
enum TransferError {
    #[error(transparent)]
    Network(#[from] Unreachable),
    #[error("the snapshot cannot be read")]
    Read(#[from] io::Error),
    #[error("the receiver does not accept the snapshot")]
    Rejected,
}

impl<Rt: AsyncRuntime> Client<Rt> {
    /// Sends a snapshot and returns the receiver's vote.
    pub(super) async fn send_snapshot(&mut self, vote: Vote, stored: &Stored) -> Result<Vote, Unreachable> {
        if stored.is_damaged() {
            return Err(Unreachable::new("the snapshot is being replaced"));
        }

        let error = match self.send_pieces(vote, stored).await {
            Ok(their_vote) => return Ok(their_vote),
            Err(TransferError::Network(error)) => return Err(error),
            Err(error @ (TransferError::Read(_) | TransferError::Rejected)) => text::with_causes(&error),
        };

        if let Err(damage) = self.network.snapshots.verify(stored).await {
            let damage = text::with_causes(&damage);
            tracing::error!(
                "this server's snapshot is damaged ({damage}): writing a new one from memory; check its disk"
            );
        } else {
            tracing::warn!(error, "cannot send an intact snapshot to server {}: see its log", self.target);
            Rt::sleep(RETRY_PAUSE).await;
        }
        Err(Unreachable::new(error))
    }

    async fn send_pieces(&mut self, vote: Vote, stored: &Stored) -> Result<Vote, TransferError> {
        let total = stored.file_len();
        let (mut offset, mut rewinds) = (0, 0);
        loop {
            let bytes = stored.read_part(offset, self.network.chunk_bytes.min(self.pace.bytes()))?;
            let piece = Piece { vote, meta: stored.meta.clone(), total, offset };
            let envelope = self.network.envelope(Kind::Snapshot, self.target.id);
            let request = encode_with_body(envelope, &piece, &bytes);
            let limit = self.pace.bytes();
            let next = match self.deliver(request, self.network.timing.snapshot).await {
                Ok(PieceAnswer::Done(their_vote)) => return Ok(their_vote),
                Ok(PieceAnswer::Next(next)) => next,
                // A new transfer starts from the beginning, so smaller pieces are tried first, down to the smallest.
                Err(_) if self.pace.bytes() < limit => continue,
                Err(error) => return Err(error.into()),
            };

            let was_last = offset + bytes.len() as u64 == total;
            rewinds += u32::from(next <= offset);
            if was_last || next > total || rewinds > MAX_REWINDS {
                return Err(TransferError::Rejected);
            }
            offset = next;
        }
    }
}
