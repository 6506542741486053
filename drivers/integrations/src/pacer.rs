//! The queue of a client's logins at one server.
//!
//! Logins leave it in order, ten a second at most. During an outage only its head asks, once a second and without logging
//! in. Afterwards the backlog is spread over [`RECOVERY`], so that many clients together do not overrun a server that
//! has just come back. Limits: one entry for each task.

use std::time::Duration;

use tokio::sync::{Mutex, watch};
use tokio::time::{Instant, sleep, sleep_until};

use super::chance;

/// Shortest and longest time between two logins of a queue that is not empty.
const SPACING: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(1));
const RECOVERY: Duration = Duration::from_secs(45);
const PROBE_EVERY: Duration = Duration::from_secs(1);

/// The queue.
#[derive(Default)]
pub struct Pacer {
    /// The time of the next login, and the spacing after it. The lock is fair, and is the queue itself.
    head: Mutex<Option<(Instant, Duration)>>,
    /// The reason why the server accepts no logins. Each entry of the queue has one receiver.
    outage: watch::Sender<Option<String>>,
}

impl Pacer {
    /// Holds the queue until the server is back.
    pub fn report_outage(&self, reason: String) {
        self.outage.send_replace(Some(reason));
    }

    /// Waits for the caller's turn. `probe` returns why the server is still out; `waiting` hears each new reason.
    pub async fn turn<P, W>(&self, probe: impl Fn() -> P, mut waiting: impl FnMut(String) -> W)
    where
        P: Future<Output = Option<String>>,
        W: Future<Output = ()>,
    {
        let mut outage = self.outage.subscribe();
        outage.mark_changed();
        let tell = async {
            while outage.changed().await.is_ok() {
                let reason = outage.borrow_and_update().clone();
                if let Some(reason) = reason {
                    waiting(reason).await;
                }
            }
        };
        tokio::select! {
            () = self.advance(probe) => {}
            () = tell => {}
        }
    }

    async fn advance<P: Future<Output = Option<String>>>(&self, probe: impl Fn() -> P) {
        let mut head = self.head.lock().await;
        let (next, mut spacing) = head.unwrap_or((Instant::now(), SPACING.0));
        let mut turn = next.max(Instant::now());
        sleep_until(turn).await;
        while self.outage.borrow().is_some() {
            sleep(PROBE_EVERY.mul_f64(0.9 + 0.2 * chance())).await;
            let found = probe().await;
            self.outage.send_if_modified(|known| std::mem::replace(known, found.clone()) != found);
            let backlog = u32::try_from(self.outage.receiver_count()).unwrap_or(u32::MAX);
            (turn, spacing) = (Instant::now(), (RECOVERY / backlog.max(1)).clamp(SPACING.0, SPACING.1));
        }
        // Tasks that arrive during the recovery must not stretch it.
        spacing = match u32::try_from(self.outage.receiver_count()) {
            Ok(backlog @ 2..) => spacing.min(RECOVERY / backlog).max(SPACING.0),
            Ok(_) | Err(_) => SPACING.0,
        };
        *head = Some((turn + spacing, spacing));
    }
}

#[cfg(test)]
mod tests {
    use std::future::ready;
    use std::sync::Arc;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_backlog_is_spread_over_less_than_a_minute() {
        for (tasks, spacing) in [(500, 100), (100, 450), (5, 1_000)] {
            let pacer = Arc::new(Pacer::default());
            pacer.report_outage("sealed".to_owned());
            let back = Instant::now() + Duration::from_mins(10);
            let mut all = tokio::task::JoinSet::new();
            for _ in 0..tasks {
                let pacer = Arc::clone(&pacer);
                all.spawn(async move {
                    let mut heard = Vec::new();
                    let hear = |reason| {
                        heard.push(reason);
                        ready(())
                    };
                    pacer.turn(|| ready((Instant::now() < back).then(|| "sealed".to_owned())), hear).await;
                    assert_eq!(heard, ["sealed"]);
                    Instant::now()
                });
            }
            let turns = all.join_all().await;
            assert!(turns.iter().all(|turn| (back..back + Duration::from_secs(52)).contains(turn)));
            assert!(turns.windows(2).all(|pair| (pair[1] - pair[0]).as_millis() + 1 >= spacing));
        }
    }
}
