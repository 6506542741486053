//! Batches of small writes: while one is being committed the next collects.
//!
//! A commit costs a sync, a snapshot for readers and a round of wake-ups, however little it holds. The log joins only what
//! arrives during a sync, which on a quick disk is next to nothing. A whole commit takes the longer the busier the server is,
//! so these batches grow with the load, and a lone write waits for nothing.
//!
//! Limits: [`MAX_WAITING`] writes of at most [`MAX_BYTES`] wait, each for at most [`LONGEST_WAIT`]; others go by themselves.

use std::time::Duration;

use futures::FutureExt as _;
use futures::future::BoxFuture;
use raft::{Committed, Consensus, Encoded, ProposeError};
use tokio::sync::{mpsc, oneshot};

/// Writes that may wait, and so the most in a batch.
const MAX_WAITING: usize = 256;
/// The largest write that joins others, in bytes.
const MAX_BYTES: usize = 16 << 10;
/// The time after which a batch goes without the last one's end: a slow disk or quorum is not waited for twice.
const LONGEST_WAIT: Duration = Duration::from_millis(10);

type Outcome = Result<Committed, ProposeError>;
type Write = (Encoded, oneshot::Sender<Outcome>);
/// The commit of a batch.
type Commit = BoxFuture<'static, Result<Vec<Outcome>, ProposeError>>;

/// The way into the next batch.
#[derive(Clone)]
pub(crate) struct WriteBatches {
    consensus: Consensus,
    next: mpsc::Sender<Write>,
}

impl WriteBatches {
    /// Starts the task that proposes batches; it ends with the last handle.
    pub(crate) fn start(consensus: &Consensus) -> Self {
        let (next, waiting) = mpsc::channel(MAX_WAITING);
        let own = consensus.clone();
        let commit = move |commands: Vec<Encoded>| -> Commit {
            let consensus = own.clone();
            async move { consensus.propose_many(commands).await }.boxed()
        };
        tokio::spawn(run(waiting, LONGEST_WAIT, commit).boxed());
        Self { consensus: consensus.clone(), next }
    }

    /// Commits a command as [`Consensus::propose`] does, together with others if it can.
    pub(crate) async fn propose(&self, command: Encoded) -> Outcome {
        let place = self.next.try_reserve().ok().filter(|_| command.bytes.len() <= MAX_BYTES);
        let Some(place) = place else { return self.consensus.propose(command).await };
        let (answer, outcome) = oneshot::channel();
        place.send((command, answer));
        outcome.await.unwrap_or(Err(ProposeError::Unknown))
    }
}

async fn run(mut waiting: mpsc::Receiver<Write>, longest: Duration, commit: impl Fn(Vec<Encoded>) -> Commit) {
    while let Some(first) = waiting.recv().await {
        let (mut commands, mut answers) = (vec![first.0], vec![first.1]);
        while commands.len() < MAX_WAITING
            && let Ok((command, answer)) = waiting.try_recv()
        {
            commands.push(command);
            answers.push(answer);
        }
        // A task of its own goes on when it is not waited for; consensus bounds the bytes and the time of all of them.
        let committing = tokio::spawn(tell(commit(commands), answers).boxed());
        let _ = tokio::time::timeout(longest, committing).await;
    }
}

/// Tells each writer of a batch what became of its command.
async fn tell(commit: Commit, answers: Vec<oneshot::Sender<Outcome>>) {
    let outcomes = commit.await.unwrap_or_else(|error| vec![Err(error); answers.len()]);
    for (answer, outcome) in answers.into_iter().zip(outcomes) {
        // A writer that went away needs no answer.
        let _ = answer.send(outcome);
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use raft::Reply;

    use super::*;

    /// A batch that was proposed: its size, and the way to end its commit.
    type Proposed = (usize, oneshot::Sender<Result<Vec<Outcome>, ProposeError>>);

    fn start(longest: Duration) -> (mpsc::Sender<Write>, mpsc::Receiver<Proposed>) {
        let (next, waiting) = mpsc::channel(MAX_WAITING);
        let (log, proposed) = mpsc::channel(MAX_WAITING);
        let commit = move |commands: Vec<Encoded>| -> Commit {
            let (end, ended) = oneshot::channel();
            assert!(log.try_send((commands.len(), end)).is_ok());
            async move { ended.await.unwrap_or(Err(ProposeError::Unknown)) }.boxed()
        };
        tokio::spawn(run(waiting, longest, commit));
        (next, proposed)
    }

    fn write(next: &mpsc::Sender<Write>) -> oneshot::Receiver<Outcome> {
        let (answer, outcome) = oneshot::channel();
        assert!(next.try_send((Encoded::default(), answer)).is_ok());
        outcome
    }

    #[tokio::test]
    async fn writes_that_come_during_a_commit_share_the_next_and_get_their_own_answers() {
        let (next, mut proposed) = start(Duration::from_secs(3_600));
        let lone = write(&next);
        let (size, end) = proposed.recv().await.unwrap();
        assert_eq!(size, 1);
        let second = write(&next);
        tokio::task::yield_now().await;
        let third = write(&next);
        assert!(end.send(Err(ProposeError::Unavailable)).is_ok());
        assert!(matches!(lone.await, Ok(Err(ProposeError::Unavailable))));
        let (size, end) = proposed.recv().await.unwrap();
        assert_eq!(size, 2);
        let committed = Committed { index: 7, reply: Reply(Arc::new(())) };
        assert!(end.send(Ok(vec![Ok(committed), Err(ProposeError::Unknown)])).is_ok());
        assert!(matches!(second.await, Ok(Ok(Committed { index: 7, .. }))));
        assert!(matches!(third.await, Ok(Err(ProposeError::Unknown))));
    }

    #[tokio::test]
    async fn a_slow_commit_holds_up_no_later_write_and_is_still_answered() {
        let (next, mut proposed) = start(Duration::ZERO);
        let slow = write(&next);
        let (_, end) = proposed.recv().await.unwrap();
        let _later = write(&next);
        assert_eq!(proposed.recv().await.unwrap().0, 1);
        assert!(end.send(Err(ProposeError::Unavailable)).is_ok());
        assert!(matches!(slow.await, Ok(Err(ProposeError::Unavailable))));
    }
}
