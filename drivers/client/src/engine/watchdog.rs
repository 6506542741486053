//! Watchdog of the operations that lead to a start, which a hung disk can block for ever.
//!
//! A system call cannot be cancelled. So the machine is told of a failure while the operation keeps its place in its chain,
//! and the cleanup that follows undoes whatever it still does.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt as _;
use model::{AllocId, Name};
use tokio::sync::{oneshot, watch};

use super::run::Engine;
use super::runner::{Ended, Runner};
use crate::message::Message;
use crate::node_record::Shortage;

/// The time left to an operation that does not need the hung disk, or that notices the hang itself.
const GRACE: Duration = Duration::from_secs(5);

/// The condition under which an operation on a hung disk is given up.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum GiveUp {
    /// The allocation is told to stop.
    OnStop,
    /// It is told to stop, or another node can take its place without a loss.
    OnStopOrIfMovable,
}

impl Engine {
    /// Like [`Engine::chain`], and sends the engine either the operation's result or `failure`.
    pub(super) fn chain_watched(
        &mut self,
        id: AllocId,
        before: Vec<Ended>,
        give_up: GiveUp,
        operation: impl Future<Output = Message> + Send + 'static,
        failure: impl FnOnce(Name) -> Message + Send + 'static,
    ) -> Ended {
        let is_movable = self.runners.get(&id).is_some_and(Runner::is_movable);
        let (shared, sender) = (Arc::clone(&self.shared), self.sender.clone());
        let (done, result) = oneshot::channel::<Message>();
        // A task of its own, since the operation may block its thread.
        let watchdog = async move {
            let allowed = || async {
                if give_up == GiveUp::OnStop || !is_movable {
                    shared.allocs.stopping(id).await;
                }
            };
            let message = tokio::select! {
                biased;
                message = result => message.ok(),
                hung = lasting_hang(&shared.node.shortage, allowed) => Some(failure(hung.to_string().into())),
            };
            if let Some(message) = message {
                // The engine is gone only when the client is.
                let _ = sender.send(message).await;
            }
        };
        self.operations.spawn(watchdog.boxed());

        let operation = operation.boxed();
        self.chain(before, async move {
            if !done.is_closed() {
                drop(done.send(operation.await));
            }
        })
    }
}

/// Waits until a disk hangs, and still does [`GRACE`] after `allowed` has resolved.
async fn lasting_hang<F: Future<Output = ()>>(
    shortage: &watch::Sender<Option<Shortage>>,
    allowed: impl Fn() -> F,
) -> Shortage {
    let mut changes = shortage.subscribe();
    loop {
        let now = changes.borrow_and_update().clone();
        let overdue = async {
            let Some(hung @ Shortage::Hung(_)) = now else { return None };
            allowed().await;
            tokio::time::sleep(GRACE).await;
            Some(hung)
        };
        tokio::select! {
            Some(hung) = overdue => return hung,
            _ = changes.changed() => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use tokio::time::timeout;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn an_operation_is_given_up_only_if_that_is_allowed_and_the_hang_lasts() {
        let hung = Shortage::Hung("/data".into());
        let shortage = watch::Sender::new(Some(hung.clone()));
        timeout(GRACE * 9, lasting_hang(&shortage, pending::<()>)).await.expect_err("not allowed");

        let mut watchdog = Box::pin(lasting_hang(&shortage, || ready(())));
        timeout(GRACE / 2, &mut watchdog).await.expect_err("too early");
        shortage.send_replace(Some(Shortage::Full("/data".into())));
        timeout(GRACE * 9, &mut watchdog).await.expect_err("the disk responds");
        shortage.send_replace(Some(hung.clone()));
        assert_eq!(timeout(GRACE * 2, watchdog).await.expect("given up"), hung);
    }
}
