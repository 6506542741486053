//! The memory budget of answers that have not been sent yet, and turns for those that take much memory to compute.
//!
//! The size of an answer is known only once it exists. One that does not fit is dropped: its request waits for the memory
//! while it holds none, and then computes the answer again. Small and large answers have separate pools, so that slow
//! downloads hold up no everyday request.
//! Limits: one token gets half of each pool. An answer counts as [`MAX_CHARGE`] at most, so several of any size fit.

use std::collections::HashMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use http::StatusCode;
use parking_lot::Mutex;
use tokio::time::timeout;

use super::pace::Processor;
use super::{Reply, ReplyBody};
use crate::ApiError;
use crate::fair_pool::{FairPool, Grant, Owner};

/// Largest answer that is not counted: a connection's own buffer is as large, and the listeners bound connections.
const UNCOUNTED: usize = 64 << 10;
pub(super) const MAX_SMALL: usize = 2 << 20;
const MAX_CHARGE: usize = 32 << 20;
/// Bytes of small answers that one token may hold.
const SMALL_SHARE: usize = 32 << 20;
/// Bytes of large answers that one token may hold.
const LARGE_SHARE: usize = 4 * MAX_CHARGE;
/// Number of tokens that it takes to exhaust a pool.
pub(super) const FULL_SHARES: usize = 2;
/// Longest wait for memory or for a turn.
const QUEUE_TIMEOUT: Duration = Duration::from_secs(30);

/// The budget of one agent.
#[derive(Debug)]
pub(crate) struct AnswerBudget {
    small: FairPool,
    large: FairPool,
    turns: FairPool,
    pub(super) processor: Processor,
    /// The charges for buffers that several responses send, by address and length.
    shared: Mutex<HashMap<(usize, usize), Weak<Held>>>,
}

/// One caller's access to the budget.
#[derive(Debug)]
pub struct AnswerAccount {
    pub(super) budget: Arc<AnswerBudget>,
    pub(super) owner: Owner,
    reserved: Option<Grant>,
}

/// The memory of one answer. It goes back when this and all bytes that it is attached to are dropped.
#[derive(Debug, Default)]
pub struct Charge(Option<Arc<Held>>);

/// An answer did not fit into the budget.
#[derive(Clone, Copy, Debug, thiserror::Error)]
#[error("too many large responses are waiting to be read: no memory for another of {bytes} bytes; try again")]
pub struct OverBudgetError {
    bytes: usize,
}

#[derive(Debug)]
struct Held {
    _grant: Grant,
    /// Keeps the address of a shared buffer from being reused.
    _shared: Option<Bytes>,
}

struct ChargedBytes {
    bytes: Bytes,
    _held: Arc<Held>,
}

impl Default for AnswerBudget {
    fn default() -> Self {
        Self {
            small: FairPool::new(SMALL_SHARE, SMALL_SHARE * FULL_SHARES),
            large: FairPool::new(LARGE_SHARE, LARGE_SHARE * FULL_SHARES),
            turns: FairPool::new(1, FULL_SHARES),
            processor: Processor::default(),
            shared: Mutex::default(),
        }
    }
}

impl AnswerBudget {
    pub(crate) fn account(self: &Arc<Self>, owner: Owner) -> AnswerAccount {
        AnswerAccount { budget: Arc::clone(self), owner, reserved: None }
    }

    fn pool_for(&self, bytes: usize) -> &FairPool {
        if bytes <= MAX_SMALL { &self.small } else { &self.large }
    }
}

impl AnswerAccount {
    /// Charges an answer of this many bytes, without waiting.
    pub fn charge(&mut self, bytes: usize) -> Result<Charge, OverBudgetError> {
        self.hold(bytes, None)
    }

    /// Waits for the memory that an answer lacked, and keeps it for the next charge. Drop that answer first.
    pub async fn reserve(&mut self, shortage: OverBudgetError) -> Result<(), OverBudgetError> {
        // The answer may grow in the meantime.
        let units = cost(shortage.bytes + shortage.bytes / 8);
        let queued = self.budget.pool_for(shortage.bytes).acquire(&self.owner, units);

        self.reserved = Some(timeout(QUEUE_TIMEOUT, queued).await.map_err(|_| shortage)?);
        Ok(())
    }

    /// Runs work that may take far more memory than its input, on a blocking thread and one at a time for each token.
    pub async fn compute_in_turn<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> Result<T, ApiError> + Send + 'static,
    ) -> Result<T, ApiError> {
        let turn = self.queue_for(&self.budget.turns).await?;

        // The work goes on when its caller leaves, so the turn goes with it.
        let task = tokio::task::spawn_blocking(move || {
            let _turn = turn;
            work()
        });
        task.await.map_err(|_| ApiError::internal("the response could not be computed"))?
    }

    /// Waits for one unit of a pool.
    pub(super) async fn queue_for(&self, pool: &FairPool) -> Result<Grant, ApiError> {
        timeout(QUEUE_TIMEOUT, pool.acquire(&self.owner, 1)).await.map_err(|_| {
            ApiError::new(StatusCode::TOO_MANY_REQUESTS, "too many expensive requests at once; try again")
        })
    }

    /// Charges what a handler returned. A forwarded answer counts on the agent that computed it.
    pub(crate) fn charge_outcome(
        &mut self,
        outcome: &Result<Reply, ApiError>,
    ) -> Result<Charge, OverBudgetError> {
        match outcome.as_ref().map(|reply| &reply.body) {
            Ok(ReplyBody::Bytes(_, bytes)) if bytes.len() > UNCOUNTED => self.charge_once(bytes),
            Ok(ReplyBody::Json(json)) => self.charge(json.len()),
            Ok(ReplyBody::LongList(list)) => self.charge(list.memory),
            Ok(ReplyBody::Bytes(..) | ReplyBody::Empty | ReplyBody::Stream(..) | ReplyBody::Response(_)) => {
                Ok(Charge::default())
            }
            Err(error) => self.charge(error.text().len()),
        }
    }

    /// Charges a buffer unless another response is sending it already.
    fn charge_once(&mut self, bytes: &Bytes) -> Result<Charge, OverBudgetError> {
        let key = (bytes.as_ptr().addr(), bytes.len());
        let budget = Arc::clone(&self.budget);
        let mut shared = budget.shared.lock();
        if let Some(held) = shared.get(&key).and_then(Weak::upgrade) {
            return Ok(Charge(Some(held)));
        }

        let charge = self.hold(bytes.len(), Some(bytes.clone()))?;
        shared.retain(|_, held| held.strong_count() > 0);
        shared.extend(charge.0.as_ref().map(|held| (key, Arc::downgrade(held))));
        Ok(charge)
    }

    fn hold(&mut self, bytes: usize, shared: Option<Bytes>) -> Result<Charge, OverBudgetError> {
        let reserved = self.reserved.take().filter(|grant| grant.covers(cost(bytes)));
        if bytes <= UNCOUNTED {
            return Ok(Charge::default());
        }

        let grant = reserved
            .or_else(|| self.budget.pool_for(bytes).try_acquire(&self.owner, cost(bytes)))
            .ok_or(OverBudgetError { bytes })?;
        Ok(Charge(Some(Arc::new(Held { _grant: grant, _shared: shared }))))
    }
}

impl Charge {
    /// Returns the same bytes, which keep the memory charged until they have been sent.
    pub fn attach(&self, bytes: Bytes) -> Bytes {
        match &self.0 {
            Some(held) => Bytes::from_owner(ChargedBytes { bytes, _held: Arc::clone(held) }),
            None => bytes,
        }
    }
}

impl From<OverBudgetError> for ApiError {
    fn from(error: OverBudgetError) -> Self {
        ApiError::new(StatusCode::TOO_MANY_REQUESTS, error.to_string())
    }
}

impl AsRef<[u8]> for ChargedBytes {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

fn cost(bytes: usize) -> u32 {
    u32::try_from(bytes.min(MAX_CHARGE)).expect("the largest charge fits")
}

#[cfg(test)]
mod tests {
    use std::pin::pin;

    use futures::{FutureExt as _, poll};

    use super::*;
    use crate::authorize::Token;

    fn accounts<const N: usize>(tokens: [&str; N]) -> [AnswerAccount; N] {
        let budget = Arc::<AnswerBudget>::default();
        tokens.map(|token| budget.account(Owner::Token(Token::new(token).unwrap())))
    }

    /// Charges answers of one size until no more fit.
    fn fill(account: &mut AnswerAccount, bytes: usize) -> Vec<Charge> {
        (0..1_000).map_while(|_| account.charge(bytes).ok()).collect()
    }

    #[test]
    fn a_token_gets_half_of_each_pool_and_four_answers_of_any_size() {
        let mut accounts = accounts(["a", "b", "c"]);
        let held = [1 << 30, MAX_SMALL, UNCOUNTED]
            .map(|bytes| accounts.each_mut().map(|account| fill(account, bytes)));

        let counts = held.map(|by_token| by_token.map(|charges| charges.len()));
        assert_eq!(counts, [[4, 4, 0], [16, 16, 0], [1_000; 3]]);
    }

    #[test]
    fn a_shared_answer_counts_once_until_its_last_reader_has_it() {
        let [mut account] = accounts(["a"]);
        let answer = Bytes::from(vec![0; MAX_SMALL]);
        let outcome = Ok(Reply::new(ReplyBody::Bytes("text/plain", answer.clone())));
        let mut unsent: Vec<Bytes> =
            (0..5_000).map(|_| account.charge_outcome(&outcome).unwrap().attach(answer.clone())).collect();

        let last = unsent.pop();
        drop(unsent);
        assert_eq!(fill(&mut account, MAX_SMALL).len(), 15);

        drop(last);
        assert_eq!(fill(&mut account, MAX_SMALL).len(), 16);
    }

    #[test]
    fn a_long_error_counts_too() {
        let [mut account] = accounts(["a"]);
        let _charge = account.charge_outcome(&Err(ApiError::bad_request("x".repeat(MAX_SMALL))));

        assert_eq!(fill(&mut account, MAX_SMALL).len(), 15);
    }

    #[tokio::test]
    async fn a_reservation_allows_for_a_little_growth() {
        for (grown, fits) in [(11_000_000, true), (20_000_000, false)] {
            let [mut account, mut rival] = accounts(["a", "a"]);
            account.reserve(OverBudgetError { bytes: 10_000_000 }).await.unwrap();
            let _held = fill(&mut rival, MAX_SMALL + 1);

            assert_eq!(account.charge(grown).is_ok(), fits);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn abandoned_work_keeps_its_turn_and_holds_up_no_other_token() {
        let [greedy, other] = accounts(["a", "b"]);
        let (finish, finished) = std::sync::mpsc::channel();
        let slow = move || finished.recv().unwrap();
        let quick = || Ok(Reply::empty());
        assert!(greedy.compute_in_turn(slow).now_or_never().is_none());

        let mut queued = pin!(greedy.compute_in_turn(quick));
        assert!(poll!(&mut queued).is_pending());
        other.compute_in_turn(quick).await.unwrap();

        tokio::time::advance(QUEUE_TIMEOUT * 2).await;
        assert_eq!(queued.await.unwrap_err().status(), StatusCode::TOO_MANY_REQUESTS);

        finish.send(quick()).unwrap();
        greedy.compute_in_turn(quick).await.unwrap();
    }
}
