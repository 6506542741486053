//! The bound on an allocation's wait for the end of another. It is checked at each periodic garbage collection.

use std::time::Duration;

use lifecycle::alloc::Event;
use lifecycle::disk::MAX_WAIT;
use model::{AllocId, Nanos, TaskGroup};
use tokio::time::Instant;

use super::run::Engine;

/// A wait for the end of an allocation.
pub(super) struct Wait {
    pub(super) predecessor: AllocId,
    began: Instant,
}

impl Wait {
    pub(super) fn begin(predecessor: AllocId) -> Self {
        Self { predecessor, began: Instant::now() }
    }
}

impl Engine {
    /// Fails the allocations that have waited too long. They were never prepared, so a disk stays where it is.
    pub(super) fn fail_overdue(&mut self) {
        let overdue: Vec<AllocId> =
            self.waiting.iter().filter(|(id, wait)| self.is_overdue(**id, wait)).map(|(id, _)| *id).collect();
        for id in overdue {
            let Some(wait) = self.waiting.remove(&id) else { continue };
            let message = format!("timed out waiting for allocation {} to stop", wait.predecessor.short());
            tracing::warn!(alloc = %id, "{message}");
            self.shared.allocs.show_wait(id, None);
            self.tell(id, Event::PrepareFailed { message: message.into() });
        }
    }

    fn is_overdue(&self, id: AllocId, wait: &Wait) -> bool {
        // The settings of a predecessor on another node are unknown here, so the heir's stand in.
        let local = self.runners.get(&wait.predecessor);
        let group = local.or_else(|| self.runners.get(&id)).and_then(|runner| runner.context.task_group());
        // The servers end the wait for a silent client's own stop.
        if local.is_none() && group.and_then(TaskGroup::stop_on_client_after).is_some() {
            return false;
        }
        wait.began.elapsed() >= MAX_WAIT.saturating_add(group.map_or(Duration::ZERO, longest_stop))
    }
}

/// Returns the time that a group may take to stop, if its tasks do so one after another.
fn longest_stop(group: &TaskGroup) -> Duration {
    let delays = group.tasks.iter().flat_map(|task| [task.shutdown_delay, task.kill_timeout]);
    delays.chain(group.shutdown_delay).map(Nanos::to_duration).fold(Duration::ZERO, Duration::saturating_add)
}
