//! The queue of those who want to connect.
//!
//! A handshake costs a millisecond of processor time, and a dialler waits for it no longer than 5 s. Thousands that are
//! worked on side by side all time out, and begin again: the more come, the fewer get in. So few are worked on at a time,
//! and whole: a client agent keeps its turn until it is registered. The others wait, and who would soon give up by itself
//! is refused, which costs next to nothing.
//!
//! The number of those follows from how late the server is with its work ([`AdaptiveLimit`]): 256 at a time are right for distant
//! peers, whose turns are spent waiting for packets, and far too many for a server that has a tenth of a core to itself.
//! It is late when tasks wait for a thread, and when packets wait in its socket.
//! The time that handshakes take says less: silent peers, which may mean it, would keep all others out.
//!
//! Limits: [`MOST`] turns; a turn ends after [`LONGEST_TURN`] at the latest, a wait after [`LONGEST_WAIT`].

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tokio::sync::Notify;

/// Newcomers that are worked on at a time, at the most: 256 turns of 200 ms let 1,280 in each second.
const MOST: usize = 256;
/// The same at the least.
const LEAST: usize = 16;
/// The same at the start.
const FIRST: usize = 64;
/// The lag that a server may have. A handshake has several steps, each of which waits that long. It is well below the lag at which
/// the gate drops newcomers, or the server would bring that about by itself.
const LATE: Duration = Duration::from_millis(20);
const _: () = assert!(LATE.as_millis() * 4 <= super::gate::LATE.as_millis());
/// The longest wait for a newcomer's turn. A dialler gives up 5 s after its first packet, and a handshake takes a while.
const LONGEST_WAIT: Duration = Duration::from_secs(3);
/// The wait from which on a queue needs no further newcomers.
const LONG_WAIT: Duration = Duration::from_secs(1);
/// The time a client agent has from its first packet to its registration.
const LONGEST_TURN: Duration = Duration::from_secs(10);

/// Newcomers in the order in which they came.
#[derive(Debug)]
pub(super) struct Queue<T> {
    limiter: Arc<ConcurrencyLimiter>,
    waiting: VecDeque<(Instant, T)>,
    longest: usize,
}

impl<T> Queue<T> {
    /// An empty queue that takes `longest` newcomers.
    pub(super) fn new(longest: usize) -> Queue<T> {
        Queue { limiter: Arc::default(), waiting: VecDeque::new(), longest }
    }

    /// Returns the number of newcomers that are waiting or being handled.
    pub(super) fn len(&self) -> usize {
        self.waiting.len() + self.limiter.limit.lock().taken
    }

    /// Whether more than `few` wait, and the first of them for long.
    pub(super) fn is_crowded(&self, few: usize, now: Instant) -> bool {
        self.waiting.len() > few && self.waiting.front().is_some_and(|(since, _)| now - *since > LONG_WAIT)
    }

    /// Puts a newcomer at the end, unless the queue is full. Returns those who have to be refused.
    pub(super) fn push(&mut self, newcomer: T, now: Instant) -> Vec<T> {
        let late = self.waiting.iter().take_while(|(since, _)| now - *since > LONGEST_WAIT).count();
        let mut refused: Vec<T> = self.waiting.drain(..late).map(|(_, late)| late).collect();
        if self.waiting.len() < self.longest {
            self.waiting.push_back((now, newcomer));
        } else {
            refused.push(newcomer);
        }
        refused
    }

    /// Waits until it is somebody's turn; for ever while nobody waits. Who comes without a turn has waited for too long, and
    /// has to be refused. Cancel safe.
    pub(super) async fn next(&mut self) -> (Option<Turn>, T) {
        if self.waiting.is_empty() {
            return std::future::pending().await;
        }
        let turn = ConcurrencyLimiter::take(&self.limiter).await;
        match self.waiting.pop_front() {
            Some((since, newcomer)) => {
                let is_late = since.elapsed() > LONGEST_WAIT;
                (if is_late { None } else { Some(turn) }, newcomer)
            }
            // Only this function takes from the queue.
            None => std::future::pending().await,
        }
    }
}

/// The number of newcomers being handled, and the limit on it.
#[derive(Debug)]
struct AdaptiveLimit {
    taken: usize,
    most: usize,
}

impl AdaptiveLimit {
    /// Learns at each newcomer how late the server is: one more at a time while it keeps up, and a sixteenth fewer when it
    /// does not.
    fn learn(&mut self, late: Duration) {
        self.most =
            if late > LATE { (self.most - self.most / 16).max(LEAST) } else { (self.most + 1).min(MOST) };
    }
}

#[derive(Debug)]
struct ConcurrencyLimiter {
    limit: Mutex<AdaptiveLimit>,
    changed: Notify,
}

impl Default for ConcurrencyLimiter {
    fn default() -> ConcurrencyLimiter {
        ConcurrencyLimiter {
            limit: Mutex::new(AdaptiveLimit { taken: 0, most: FIRST }),
            changed: Notify::new(),
        }
    }
}

impl ConcurrencyLimiter {
    /// Waits for a turn. Only the queue does, so that one place for a notification is enough.
    async fn take(limiter: &Arc<ConcurrencyLimiter>) -> Turn {
        loop {
            {
                let mut limit = limiter.limit.lock();
                if limit.taken < limit.most {
                    limit.taken += 1;
                    return Turn(Arc::new(Mutex::new(Some(TurnPermit(Arc::clone(limiter))))));
                }
            }
            limiter.changed.notified().await;
        }
    }
}

/// One of the limited number of turns; dropping it frees the turn.
#[derive(Debug)]
struct TurnPermit(Arc<ConcurrencyLimiter>);

impl Drop for TurnPermit {
    fn drop(&mut self) {
        self.0.limit.lock().taken -= 1;
        self.0.changed.notify_one();
    }
}

/// The turn of a newcomer. It ends when nobody holds it any more.
#[derive(Clone, Debug)]
pub(crate) struct Turn(Arc<Mutex<Option<TurnPermit>>>);

impl Turn {
    /// Ends it now.
    pub(crate) fn end(&self) {
        self.0.lock().take();
    }

    /// Lets everything go first that is ready to be worked on, and learns from how long that takes, and from how far
    /// `behind` the server is with reading its socket.
    pub(super) async fn begin(&self, behind: Duration) {
        let ready = Instant::now();
        tokio::task::yield_now().await;
        self.learn(ready.elapsed().max(behind));
    }

    fn learn(&self, late: Duration) {
        if let Some(TurnPermit(limiter)) = &*self.0.lock() {
            limiter.limit.lock().learn(late);
            limiter.changed.notify_one();
        }
    }

    /// Has it end by itself when it takes too long.
    pub(super) fn limit(&self) {
        let turn = Arc::downgrade(&self.0);
        tokio::spawn(async move {
            tokio::time::sleep(LONGEST_TURN).await;
            if let Some(turn) = turn.upgrade() {
                Turn(turn).end();
            }
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Takes the turn of whoever is next.
    async fn turn(queue: &mut Queue<usize>) -> (Turn, usize) {
        let (turn, newcomer) = queue.next().await;
        (turn.expect("nobody waited for long"), newcomer)
    }

    #[tokio::test]
    async fn newcomers_have_their_turn_in_order_and_no_more_than_fit_at_a_time() {
        let (mut queue, now) = (Queue::new(1_000), Instant::now() + LONGEST_WAIT * 100);
        for number in 0..FIRST + 2 {
            assert!(queue.push(number, now).is_empty());
        }
        let mut turns = Vec::new();
        for number in 0..FIRST {
            let (turn, next) = turn(&mut queue).await;
            assert_eq!(next, number);
            turns.push(turn);
        }
        let soon = Duration::from_millis(20);
        assert!(tokio::time::timeout(soon, queue.next()).await.is_err(), "every turn is taken");
        turns[7].end();
        assert_eq!(turn(&mut queue).await.1, FIRST);
        drop(turns);
        assert_eq!(turn(&mut queue).await.1, FIRST + 1);
        assert!(tokio::time::timeout(soon, queue.next()).await.is_err(), "nobody waits");
    }

    #[tokio::test]
    async fn who_waited_too_long_has_no_turn() {
        let mut queue = Queue::new(2);
        let long_ago = Instant::now().checked_sub(LONGEST_WAIT * 2).unwrap();
        assert!(queue.push('a', long_ago).is_empty());
        assert!(matches!(queue.next().await, (None, 'a')));
        assert_eq!(queue.len(), 0);
    }

    #[tokio::test]
    async fn fewer_are_worked_on_at_a_time_while_the_server_is_late() {
        let (mut queue, now) = (Queue::new(1_000), Instant::now() + LONGEST_WAIT * 100);
        (0..MOST * 2).for_each(|number| assert!(queue.push(number, now).is_empty()));
        let (first, _) = turn(&mut queue).await;
        for (late, most) in [(LATE * 2, LEAST), (LATE / 2, MOST)] {
            (0..MOST).for_each(|_| first.learn(late));
            let mut turns = Vec::new();
            let soon = Duration::from_millis(20);
            while let Ok((turn, _)) = tokio::time::timeout(soon, queue.next()).await {
                turns.push(turn);
            }
            assert_eq!(turns.len() + 1, most, "beside the first");
        }
    }

    #[tokio::test]
    async fn a_server_whose_packets_wait_is_late_although_its_tasks_do_not() {
        let mut queue = Queue::new(1);
        assert!(queue.push(0, Instant::now() + LONGEST_WAIT * 100).is_empty());
        turn(&mut queue).await.0.begin(LATE * 2).await;
        assert!(queue.limiter.limit.lock().most < FIRST);
    }

    #[test]
    fn a_queue_is_crowded_when_many_wait_and_the_first_for_long() {
        let (mut queue, now) = (Queue::new(9), Instant::now());
        (0..3).for_each(|number| assert!(queue.push(number, now).is_empty()));
        assert!(queue.is_crowded(2, now + LONG_WAIT * 2));
        assert!(!queue.is_crowded(3, now + LONG_WAIT * 2));
        assert!(!queue.is_crowded(2, now + LONG_WAIT));
    }

    #[test]
    fn who_waited_too_long_or_finds_the_queue_full_is_refused() {
        let (mut queue, now) = (Queue::new(2), Instant::now());
        assert!(queue.push('a', now).is_empty());
        assert!(queue.push('b', now + LONGEST_WAIT / 2).is_empty());
        assert_eq!(queue.push('c', now + LONGEST_WAIT / 2), ['c']);
        assert_eq!(queue.push('d', now + LONGEST_WAIT * 5 / 4), ['a']);
        assert_eq!(queue.len(), 2);
    }
}
