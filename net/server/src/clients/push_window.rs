//! Congestion control across the connections of a server's clients.
//!
//! QUIC controls each connection by itself. When one job is pushed to tens of thousands of clients at once, their answers wait
//! behind each other, every connection repeats its packets, and pings are lost among them until most clients count as gone. So only
//! a window of pushes is unanswered at a time, and they go out as fast as clients and server keep up.
//!
//! Limits: [`WINDOW`] pushes are unanswered, each for [`PATIENCE`] at most. The others wait in turn, one for each client.

use std::sync::Arc;
use std::time::Duration;

use model::NodeId;
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::Instant;

/// Pushes that may be unanswered. With answers after 25 ms, 5,000 go out each second; 512 are enough to make connections repeat
/// their packets on a busy server.
const WINDOW: usize = 128;
/// The time after which a silent client makes room for another: dead clients slow pushes down to 512 a second at worst.
const PATIENCE: Duration = Duration::from_millis(250);
/// Time between two sweeps of a full window.
const LOOK: Duration = Duration::from_millis(5);

/// Returns how many signs of life a node's connection has had; none when it has no connection.
type SignsOfLife<'a> = &'a (dyn Fn(NodeId) -> Option<u64> + Sync);

/// The latest pushes. Those that were answered are taken out only when it is full, so that a lone push costs no timer.
pub(crate) struct PushWindow {
    room: Arc<Semaphore>,
    sent: Mutex<Vec<SentPush>>,
    /// The time of the last sweep. One of the waiting pushes holds it, and makes room for all.
    swept: tokio::sync::Mutex<Option<Instant>>,
}

struct SentPush {
    node: NodeId,
    at: Instant,
    /// The signs of life of its client before it was sent: any further one counts as the answer.
    signs: Option<u64>,
    _place: Option<OwnedSemaphorePermit>,
}

impl Default for PushWindow {
    fn default() -> Self {
        Self {
            room: Arc::new(Semaphore::new(WINDOW)),
            sent: Mutex::default(),
            swept: tokio::sync::Mutex::default(),
        }
    }
}

impl PushWindow {
    /// Takes a place for a push to `node` if one is free, which none is while others wait. Returns whether it did.
    pub(super) fn try_enter(&self, node: NodeId, signs_of: SignsOfLife<'_>) -> bool {
        let Ok(place) = Arc::clone(&self.room).try_acquire_owned() else { return false };
        self.occupy(Some(place), node, signs_of);
        true
    }

    /// Waits until there is room for a push to `node`, and takes it.
    pub(super) async fn enter(&self, node: NodeId, signs_of: SignsOfLife<'_>) {
        let place = tokio::select! {
            biased;
            // The semaphore is never closed.
            place = Arc::clone(&self.room).acquire_owned() => place.ok(),
            never = self.sweep(signs_of) => never,
        };
        self.occupy(place, node, signs_of);
    }

    fn occupy(&self, place: Option<OwnedSemaphorePermit>, node: NodeId, signs_of: SignsOfLife<'_>) {
        let push = SentPush { node, at: Instant::now(), signs: signs_of(node), _place: place };
        self.sent.lock().push(push);
    }

    /// Frees the places of the pushes that were answered, again and again.
    async fn sweep(&self, signs_of: SignsOfLife<'_>) -> ! {
        let mut swept = self.swept.lock().await;
        loop {
            if let Some(due) = swept.map(|last| last + LOOK).filter(|due| *due > Instant::now()) {
                tokio::time::sleep_until(due).await;
            }
            let now = *swept.insert(Instant::now());
            let is_unanswered = |push: &SentPush| {
                now < push.at + PATIENCE && push.signs.is_some() && signs_of(push.node) == push.signs
            };
            self.sent.lock().retain(is_unanswered);
        }
    }
}

#[cfg(test)]
impl PushWindow {
    /// Keeps an empty window full until the result is dropped, however long that takes.
    pub(super) fn shut(&self) -> OwnedSemaphorePermit {
        Arc::clone(&self.room).try_acquire_many_owned(u32::try_from(WINDOW).unwrap()).unwrap()
    }

    /// Returns how many pushes have a place.
    pub(super) fn places_taken(&self) -> usize {
        self.sent.lock().len()
    }
}

#[cfg(test)]
mod tests {
    use futures::future::join_all;

    use super::*;

    /// Returns how long four windows of pushes take when every client's signs of life follow from the time since the first.
    async fn time_of_four_windows(signs: impl Fn(Duration) -> Option<u64> + Sync) -> Duration {
        let (window, began) = (PushWindow::default(), Instant::now());
        let signs_of = |_| signs(began.elapsed());
        join_all((0..).take(WINDOW * 4).map(|node| window.enter(NodeId(node), &signs_of))).await;
        began.elapsed()
    }

    #[tokio::test(start_paused = true)]
    async fn pushes_go_out_as_fast_as_they_are_answered() {
        let every_100_ms = |since: Duration| u64::try_from(since.as_millis() / 100).ok();
        assert_eq!(time_of_four_windows(every_100_ms).await, Duration::from_millis(300));
    }

    #[tokio::test(start_paused = true)]
    async fn two_thousand_pushes_a_second_do_not_wait_for_delayed_acknowledgements() {
        let (window, began) = (PushWindow::default(), Instant::now());
        let after_25_ms = |node: NodeId| Some(u64::from(began.elapsed().as_millis() >= node.0 / 2 + 25));
        for node in 0..2_000 {
            window.enter(NodeId(node), &after_25_ms).await;
            tokio::time::advance(Duration::from_micros(500)).await;
        }
        assert_eq!(began.elapsed(), Duration::from_secs(1));
    }

    #[tokio::test(start_paused = true)]
    async fn silent_clients_hold_others_up_for_a_while_and_those_that_are_gone_hardly() {
        assert_eq!(time_of_four_windows(|_| Some(7)).await, PATIENCE * 3);
        assert!(time_of_four_windows(|_| None).await <= LOOK * 3);
    }
}
