//! The memory budget of all request bodies in flight, divided so that nobody can starve the others.
//!
//! Buffers are charged as their bytes arrive, so announcing a large body takes nothing. They are never waited for: unread
//! bodies would fill the window of a connection between agents. Working memory is waited for, but never while holding some,
//! so requests cannot deadlock.
//! Limits: what is smaller than a connection's own buffers is not counted; the listeners bound connections.

use std::sync::Arc;
use std::time::Duration;

use http::StatusCode;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::ApiError;
use crate::authorize::Token;
use crate::fair_pool::{FairPool, Grant, Owner};

/// Bytes for decoding and evaluating bodies. One request may take all of them.
pub const WORKING_MEMORY: usize = 384 << 20;
/// Bytes for bodies as they were received.
const BUFFER_MEMORY: usize = 128 << 20;
/// The part of [`BUFFER_MEMORY`] that one token may hold; the rest fits the largest body.
const BUFFERS_PER_TOKEN: usize = 96 << 20;
/// Bytes that small requests fall back on while large ones hold the rest.
const RESERVE_MEMORY: usize = 32 << 20;
/// Largest need that may draw on the reserve.
const SMALL: usize = 2 << 20;
/// Bytes for all requests of [`Sender::Anybody`], and as many for [`Sender::BlockingQuery`].
const RESTRICTED_MEMORY: usize = 16 << 20;
const TOTAL_MEMORY: usize = WORKING_MEMORY + BUFFER_MEMORY + RESERVE_MEMORY + 2 * RESTRICTED_MEMORY;

const UNCOUNTED_BUFFER: usize = 16 << 10;
const UNCOUNTED_WORK: usize = 64 << 10;
/// Longest wait for working memory.
const QUEUE_TIMEOUT: Duration = Duration::from_secs(30);

/// The budget of one agent. A permit is a byte.
#[derive(Debug)]
pub(crate) struct BodyMemory {
    working: Arc<Semaphore>,
    /// A token has one place in the queue for working memory, so tokens take turns.
    queue_places: FairPool,
    buffers: FairPool,
    reserve: Arc<Semaphore>,
    anybody: Arc<Semaphore>,
    blocking_queries: Arc<Semaphore>,
}

/// The sender of a body, which decides what it may draw on.
pub(crate) enum Sender {
    /// Has shown no right.
    Anybody,
    /// May hold its memory for minutes.
    BlockingQuery,
    /// Has the route's right.
    Entitled(Option<Token>),
}

/// The memory that one request holds, until this is dropped.
#[derive(Debug)]
pub(crate) struct Lease {
    memory: Arc<BodyMemory>,
    account: Account,
    buffer_bytes: usize,
    buffer_grants: Vec<Grant>,
    buffer_permits: Vec<OwnedSemaphorePermit>,
    working_permit: Option<OwnedSemaphorePermit>,
}

#[derive(Debug)]
enum Account {
    /// Takes everything from one small pool, and never waits.
    Restricted(Arc<Semaphore>),
    Entitled(Owner),
}

impl Default for BodyMemory {
    fn default() -> Self {
        BodyMemory {
            working: pool(WORKING_MEMORY),
            queue_places: FairPool::new(1, Semaphore::MAX_PERMITS),
            buffers: FairPool::new(BUFFERS_PER_TOKEN, BUFFER_MEMORY),
            reserve: pool(RESERVE_MEMORY),
            anybody: pool(RESTRICTED_MEMORY),
            blocking_queries: pool(RESTRICTED_MEMORY),
        }
    }
}

impl BodyMemory {
    /// Opens a lease that holds nothing yet.
    pub(crate) fn lease(self: &Arc<Self>, sender: Sender) -> Lease {
        let account = match sender {
            Sender::Anybody => Account::Restricted(Arc::clone(&self.anybody)),
            Sender::BlockingQuery => Account::Restricted(Arc::clone(&self.blocking_queries)),
            Sender::Entitled(token) => Account::Entitled(token.map_or(Owner::Anonymous, Owner::Token)),
        };
        Lease {
            memory: Arc::clone(self),
            account,
            buffer_bytes: UNCOUNTED_BUFFER,
            buffer_grants: Vec::new(),
            buffer_permits: Vec::new(),
            working_permit: None,
        }
    }
}

impl Lease {
    pub(crate) fn is_restricted(&self) -> bool {
        matches!(self.account, Account::Restricted(_))
    }

    /// Returns the most working memory that this request can get.
    pub(crate) fn working_limit(&self) -> usize {
        if self.is_restricted() { RESTRICTED_MEMORY / 2 } else { WORKING_MEMORY }
    }

    /// Extends the lease to a buffer of `capacity` bytes.
    pub(crate) fn grow_buffer(&mut self, capacity: usize) -> Result<(), ApiError> {
        let extra = capacity.saturating_sub(self.buffer_bytes);
        if extra == 0 {
            return Ok(());
        }

        let memory = &self.memory;
        match &self.account {
            Account::Restricted(pool) => self.buffer_permits.push(take(pool, extra)?),
            Account::Entitled(owner) => match memory.buffers.try_acquire(owner, permits(extra)?) {
                Some(grant) => self.buffer_grants.push(grant),
                None if capacity <= SMALL => self.buffer_permits.push(take(&memory.reserve, extra)?),
                None => return Err(exhausted()),
            },
        }
        self.buffer_bytes = capacity;
        Ok(())
    }

    /// Replaces the working memory of the lease by `bytes`, or by all that it can get.
    pub(crate) async fn reserve(&mut self, bytes: usize) -> Result<(), ApiError> {
        self.working_permit = None;
        if bytes > UNCOUNTED_WORK {
            self.working_permit = Some(self.acquire(bytes.min(self.working_limit())).await?);
        }
        Ok(())
    }

    async fn acquire(&self, bytes: usize) -> Result<OwnedSemaphorePermit, ApiError> {
        let memory = &self.memory;
        let owner = match &self.account {
            Account::Restricted(pool) => return take(pool, bytes),
            Account::Entitled(owner) => owner,
        };
        if bytes <= SMALL
            && let Ok(permit) = take(&memory.working, bytes).or_else(|_| take(&memory.reserve, bytes))
        {
            return Ok(permit);
        }

        let queued = async {
            let _place = memory.queue_places.acquire(owner, 1).await;
            Arc::clone(&memory.working).acquire_many_owned(u32::try_from(bytes).ok()?).await.ok()
        };
        tokio::time::timeout(QUEUE_TIMEOUT, queued).await.ok().flatten().ok_or_else(exhausted)
    }
}

fn pool(bytes: usize) -> Arc<Semaphore> {
    Arc::new(Semaphore::new(bytes))
}

fn take(pool: &Arc<Semaphore>, bytes: usize) -> Result<OwnedSemaphorePermit, ApiError> {
    Arc::clone(pool).try_acquire_many_owned(permits(bytes)?).map_err(|_| exhausted())
}

fn permits(bytes: usize) -> Result<u32, ApiError> {
    u32::try_from(bytes).map_err(|_| exhausted())
}

fn exhausted() -> ApiError {
    let text = format!(
        "too many large requests at once: your share of the {} MiB for request bodies is in use; try again",
        TOTAL_MEMORY >> 20
    );
    ApiError::new(StatusCode::TOO_MANY_REQUESTS, text)
}

#[cfg(test)]
mod tests {
    use futures::poll;

    use super::*;
    use crate::body::MAX_BODY;

    fn lease(memory: &Arc<BodyMemory>, token: &str) -> Lease {
        memory.lease(Sender::Entitled(Token::new(token)))
    }

    #[test]
    fn senders_who_fill_their_share_leave_room_for_others() {
        let memory = Arc::<BodyMemory>::default();
        let (mut anonymous, mut greedy) = (memory.lease(Sender::Anybody), lease(&memory, "a"));
        anonymous.grow_buffer(RESTRICTED_MEMORY).unwrap();
        greedy.grow_buffer(BUFFERS_PER_TOKEN).unwrap();

        assert_eq!(memory.lease(Sender::Anybody).grow_buffer(100_000), Err(exhausted()));
        assert_eq!(lease(&memory, "a").grow_buffer(MAX_BODY), Err(exhausted()));
        assert_eq!(memory.lease(Sender::Anybody).grow_buffer(UNCOUNTED_BUFFER), Ok(()));
        assert_eq!(lease(&memory, "a").grow_buffer(SMALL), Ok(()));
        assert_eq!(lease(&memory, "b").grow_buffer(MAX_BODY), Ok(()));

        drop(greedy);
        assert_eq!(lease(&memory, "a").grow_buffer(MAX_BODY), Ok(()));
    }

    #[tokio::test(start_paused = true)]
    async fn small_requests_pass_while_large_ones_time_out() {
        let memory = Arc::<BodyMemory>::default();
        let mut large = lease(&memory, "a");
        large.reserve(WORKING_MEMORY).await.unwrap();

        assert_eq!(lease(&memory, "b").reserve(SMALL).await, Ok(()));
        assert_eq!(lease(&memory, "b").reserve(SMALL + 1).await, Err(exhausted()));
        assert_eq!(large.reserve(WORKING_MEMORY).await, Ok(()), "a lease does not wait for itself");
    }

    #[tokio::test(start_paused = true)]
    async fn tokens_take_turns() {
        let memory = &Arc::<BodyMemory>::default();
        let mut running = lease(memory, "a");
        running.reserve(WORKING_MEMORY).await.unwrap();
        let mut waiting = ["a", "a", "b"]
            .map(|token| Box::pin(async move { lease(memory, token).reserve(WORKING_MEMORY).await }));
        for request in &mut waiting {
            assert!(poll!(request).is_pending());
        }

        drop(running);
        assert!(poll!(&mut waiting[0]).is_ready());
        assert!(poll!(&mut waiting[1]).is_pending());
        assert!(poll!(&mut waiting[2]).is_ready());
    }
}
