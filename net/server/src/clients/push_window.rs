//! Congestion control across the connections of a server's clients.
//!
//! QUIC controls each connection by itself. When one job is pushed to tens of thousands of clients at once, their answers wait
//! behind each other, every connection repeats its packets, and pings are lost among them until most clients count as gone. So only
//! a window of pushes is unanswered at a time, and they go out as fast as clients and server keep up.
//!
//! Limits: [`WINDOW`] pushes are unanswered, each for [`PATIENCE`] at most. The others wait in turn, one for each client.

use std::time::Duration;

use model::NodeId;
use tokio::sync::Mutex;
use tokio::time::Instant;

/// Pushes that may be unanswered. With answers after 25 ms, 5,000 go out each second; 512 are enough to make connections repeat
/// their packets on a busy server.
const WINDOW: usize = 128;
/// The time after which a silent client makes room for another: dead clients slow pushes down to 512 a second at worst.
const PATIENCE: Duration = Duration::from_millis(250);
/// Time between two looks at a full window.
const LOOK: Duration = Duration::from_millis(5);

/// Returns how many signs of life a node's connection has had; none when it has no connection.
type SignsOfLife<'a> = &'a (dyn Fn(NodeId) -> Option<u64> + Sync);

/// The latest pushes. Those that were answered are taken out only when it is full, so that a lone push costs no timer.
#[derive(Default)]
pub(crate) struct PushWindow {
    sent: Mutex<Vec<SentPush>>,
}

struct SentPush {
    node: NodeId,
    at: Instant,
    /// The signs of life of its client before it was sent: any further one counts as the answer.
    signs: u64,
}

impl PushWindow {
    /// Waits until there is room for a push to `node`, and takes it.
    pub(crate) async fn enter(&self, node: NodeId, signs_of: SignsOfLife<'_>) {
        let mut sent = self.sent.lock().await;
        while sent.len() >= WINDOW {
            let now = Instant::now();
            sent.retain(|push| now < push.at + PATIENCE && signs_of(push.node) == Some(push.signs));
            // Unless much room was made, the next few pushes would each look at the whole window again.
            if sent.len() > WINDOW - WINDOW / 8 {
                tokio::time::sleep(LOOK).await;
            }
        }
        sent.extend(signs_of(node).map(|signs| SentPush { node, at: Instant::now(), signs }));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns how long four windows of pushes take when every client's signs of life follow from the time since the first.
    async fn time_of_four_windows(signs: impl Fn(Duration) -> Option<u64> + Sync) -> Duration {
        let (window, began) = (PushWindow::default(), Instant::now());
        for node in (0..).map(NodeId).take(WINDOW * 4) {
            window.enter(node, &|_| signs(began.elapsed())).await;
        }
        began.elapsed()
    }

    #[tokio::test(start_paused = true)]
    async fn pushes_go_out_as_fast_as_they_are_answered() {
        let every_100_ms = |since: Duration| u64::try_from(since.as_millis() / 100).ok();
        assert_eq!(time_of_four_windows(every_100_ms).await, Duration::from_millis(300));
    }

    #[tokio::test(start_paused = true)]
    async fn silent_clients_hold_others_up_for_a_while_and_those_that_are_gone_not_at_all() {
        assert_eq!(time_of_four_windows(|_| Some(7)).await, PATIENCE * 3);
        assert_eq!(time_of_four_windows(|_| None).await, Duration::ZERO);
    }
}
