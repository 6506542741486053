//! The system's journal, read by its own program, journalctl(1).
//!
//! Limits: one process a reader, which ends with the reader; units are checked by the caller.

use std::process::Stdio;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use futures::{FutureExt as _, StreamExt as _, stream};
use tokio::io::AsyncReadExt as _;
use tokio::process::Command;

/// Bytes that are passed on at a time.
const PIECE: usize = 64 << 10;
/// The time that the program has to report that it cannot read the journal.
const REFUSAL: Duration = Duration::from_millis(300);

/// A query of the system's journal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JournalQuery {
    /// The unit of the service manager that writes it.
    pub unit: String,
    /// The start of the period, in seconds since the epoch.
    pub since_s: i64,
    /// Goes on with what is written later.
    pub follow: bool,
}

/// Reads what the journal has of a unit.
pub fn read(
    query: JournalQuery,
) -> BoxFuture<'static, std::io::Result<BoxStream<'static, std::io::Result<Bytes>>>> {
    async move {
        let mut command = Command::new("journalctl");
        command.args(["--no-pager", "--quiet", "--output=short-iso"]);
        command.arg(format!("--unit={}", query.unit)).arg(format!("--since=@{}", query.since_s));
        if query.follow {
            // Without it only the last lines come before the new ones.
            command.args(["--follow", "--lines=all"]);
        }
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);
        let mut child = command.spawn()?;
        let ended = tokio::time::timeout(REFUSAL, child.wait()).await;
        if let Ok(Ok(status)) = ended
            && !status.success()
        {
            let mut text = Vec::new();
            if let Some(errors) = child.stderr.take() {
                errors.take(PIECE as u64).read_to_end(&mut text).await?;
            }
            return Err(std::io::Error::other(String::from_utf8_lossy(&text).trim().to_owned()));
        }
        let pieces = stream::unfold(child, |mut child| async move {
            let mut piece = BytesMut::with_capacity(PIECE);
            match child.stdout.as_mut()?.read_buf(&mut piece).await {
                Ok(0) => None,
                Ok(_) => Some((Ok(piece.freeze()), child)),
                Err(error) => {
                    child.stdout = None;
                    Some((Err(error), child))
                }
            }
        });
        Ok(pieces.boxed())
    }
    .boxed()
}
