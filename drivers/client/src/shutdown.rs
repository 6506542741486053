//! The end of a client: draining, stopping its tasks, and leaving.

use std::time::{Duration, Instant};

use lifecycle::task::STOP_MARGIN;
use model::{AllocId, Nanos};
use tokio::sync::oneshot;

use crate::client::{Client, LocalAlloc};
use crate::message::{LEAVING, Message};
use crate::server_link::{LinkError, Registration};
use crate::services::consul;
use crate::shared::ShutdownDrain;
use crate::sweep::{Roots, remove_empty_cgroup, sweep_leftovers};

/// The timeout for a client's last messages to the servers.
const LAST_WORDS: Duration = Duration::from_secs(1);
/// Time between two looks at what is left of a drain.
const LOOK: Duration = Duration::from_millis(100);
/// Time between two requests for a drain.
const RETRY: Duration = Duration::from_secs(1);
/// The timeout for removing directories after everything has ended.
const CLEANUP: Duration = Duration::from_secs(5);

/// The way in which a client shuts down.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ShutdownMode {
    /// For good: every task is stopped. An ephemeral client leaves nothing behind.
    Leave,
    /// For a while: tasks go on, and the next agent takes them over.
    Detach {
        /// The time until it will be back.
        back_in: Duration,
    },
}

impl Client {
    /// Has the servers move the allocations elsewhere, and waits until they have been cleaned up here and their migrating disks
    /// fetched, or the time is over.
    ///
    /// # Errors
    /// No server takes the request. It is repeated until the deadline while there is something to move.
    pub async fn drain(&self, deadline: Nanos, ignore_system_jobs: bool) -> Result<(), LinkError> {
        let drain = ShutdownDrain { began: Instant::now(), deadline, ignore_system_jobs };
        *self.shared.contact.drain.lock() = Some(drain);
        let stays = |alloc: &LocalAlloc| ignore_system_jobs && alloc.job.kind().is_system();
        let has_work = || self.allocations().iter().any(|alloc| !alloc.ended && !stays(alloc));
        let time_to_stop = self.shared.config.max_kill_timeout + CLEANUP;
        let patience = if deadline > Nanos::ZERO { deadline.to_duration() } else { time_to_stop };

        let mut left = deadline;
        while let Err(error) = self.shared.link.drain(left, ignore_system_jobs).await {
            let is_refused = matches!(error, LinkError::Refused(_))
                || matches!(*self.shared.contact.registration.borrow(), Registration::Refused(_));
            if is_refused || !has_work() || drain.began.elapsed() >= patience {
                return Err(error);
            }
            tokio::time::sleep(RETRY).await;
            left = drain.remaining();
        }

        let emptied = async {
            while has_work()
                || self.shared.allocs.is_cleaning_up()
                || (drain.may_wait_for_disks()
                    && self.shared.contact.disks.lock().unfetched().next().is_some())
            {
                tokio::time::sleep(LOOK).await;
            }
        };
        // At the deadline the servers have the rest stopped, which takes as long as tasks may take to end.
        let longest = left.max(Nanos::ZERO).to_duration() + time_to_stop;
        if tokio::time::timeout(longest, emptied).await.is_err() {
            tracing::warn!("some allocations were not moved in time");
        }
        for alloc in self.shared.contact.disks.lock().unfetched() {
            tracing::warn!(%alloc, "no other node has fetched this allocation's disk; it stays in its directory");
        }
        Ok(())
    }

    /// Ends all tasks because the host shuts down. They count as interrupted.
    pub async fn halt(&self) {
        crate::host::halt(&self.shared, &self.inbox).await;
    }

    /// Stops an allocation ahead of the others, before the client leaves.
    pub async fn stop_early(&self, id: AllocId) {
        // A client that has left runs nothing.
        let _ = self.inbox.send(Message::Alloc { id, event: LEAVING }).await;
    }

    /// Waits until a stopped allocation has ended, or has had its time.
    pub async fn await_end(&self, id: AllocId) {
        let stopped = async {
            // One that waits for its predecessor has nothing to stop.
            while self.shared.allocs.get(id).is_some_and(|view| view.wait.is_none() && !view.has_ended()) {
                tokio::time::sleep(LOOK).await;
            }
        };
        let _ =
            tokio::time::timeout(self.shared.config.max_kill_timeout + STOP_MARGIN.to_duration(), stopped)
                .await;
    }

    /// Ends the client. Takes until the tasks have ended when it leaves, at most their kill timeouts and some seconds.
    pub async fn shutdown(&self, mode: ShutdownMode) {
        let Some(mut loops) = self.loops.lock().take() else {
            return;
        };
        let back_in = match mode {
            ShutdownMode::Leave => {
                self.leave().await;
                Nanos::ZERO
            }
            ShutdownMode::Detach { back_in } => Nanos::from(back_in),
        };
        let last_words = async {
            let _ = self.shared.reports.flush(&*self.shared.link).await;
            let _ = self.shared.link.leaving(back_in).await;
            let _ = consul::sync(&self.shared).await;
        };
        // A server that does not listen any more finds out by itself.
        let _ = tokio::time::timeout(LAST_WORDS, last_words).await;
        let _ = self.shared.db.synced().await;
        loops.tasks.shutdown().await;
        if let Some(plugins) = self.shared.drivers.plugins() {
            plugins.shutdown().await;
        }
        self.shared.allocs.close_sockets();
        if mode == ShutdownMode::Leave && !self.shared.is_simulated() {
            self.clean_up().await;
        }
    }

    /// Removes what nobody needs after the end: everything of an ephemeral client, of others an empty cgroup.
    async fn clean_up(&self) {
        let roots = Roots::of(&self.shared.config);
        let ephemeral = self.shared.config.ephemeral;
        let swept = tokio::task::spawn_blocking(move || {
            if ephemeral {
                return sweep_leftovers(&roots);
            }
            if let Some(parent) = &roots.cgroup_parent {
                remove_empty_cgroup(parent);
            }
            let stopped = crate::shared::dns::directory(&roots.state_dir).stop();
            Vec::from_iter(stopped.err().map(|error| format!("the DNS server: {error}")))
        });
        for left in swept.await.unwrap_or_default() {
            tracing::warn!(left, "not removed");
        }
    }

    async fn leave(&self) {
        let (reply, left) = oneshot::channel();
        if self.inbox.send(Message::Leave(reply)).await.is_err() {
            return;
        }
        let longest = self.shared.config.max_kill_timeout + STOP_MARGIN.to_duration() + CLEANUP;
        if tokio::time::timeout(longest, left).await.is_err() {
            tracing::warn!("some tasks did not end in time");
        }
    }
}
