//! Views of the allocations for the other parts of the client, while the engine owns them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use driver::DriverNetwork;
use model::{AllocId, Name, RunState, TaskStates};
use parking_lot::Mutex;
use tokio::sync::Notify;

use super::context::AllocContext;
use super::credentials::TaskCredentials;
use crate::{AllocWait, TaskCounts};

/// The view of an allocation that others may read while the engine owns it.
#[derive(Clone, Debug, Default)]
pub(crate) struct SharedAlloc {
    /// States of its tasks.
    pub(crate) tasks: Vec<(Name, RunState)>,
    /// The event counters of its tasks.
    pub(crate) counts: BTreeMap<Name, TaskCounts>,
    /// The reason why it has not started yet.
    pub(crate) wait: Option<AllocWait>,
    /// Whether its directory is there.
    pub(crate) has_dir: bool,
    /// Whether it was told to stop.
    pub(crate) is_stopping: bool,
    /// The tasks that an earlier agent may have started, for all that their drivers could tell.
    in_doubt: BTreeSet<Name>,
    /// Whether its mounts and its network are being removed.
    cleaning_up: bool,
    /// The job and group that it runs.
    pub(crate) context: Option<Arc<AllocContext>>,
    /// Addresses that drivers have given to its tasks.
    pub(crate) addresses: BTreeMap<Name, DriverNetwork>,
    /// Identities and secrets of its tasks.
    credentials: TaskCredentials,
}

impl SharedAlloc {
    /// Whether neither a task nor a handover writes to its disk any more.
    pub(crate) fn has_ended(&self) -> bool {
        self.wait.is_none() && self.tasks.iter().all(|(_, state)| *state == RunState::Dead)
    }
}

/// The views of all allocations.
#[derive(Default)]
pub(crate) struct AllocViews {
    views: Mutex<BTreeMap<AllocId, SharedAlloc>>,
    /// Notified when an allocation is told to stop, or is removed.
    stops: Notify,
}

impl AllocViews {
    /// Returns the view of an allocation.
    pub(crate) fn get(&self, alloc: AllocId) -> Option<SharedAlloc> {
        self.views.lock().get(&alloc).cloned()
    }

    /// Returns what an allocation runs.
    pub(crate) fn context(&self, alloc: AllocId) -> Option<Arc<AllocContext>> {
        self.views.lock().get(&alloc)?.context.clone()
    }

    /// Shows the states of an allocation's tasks.
    pub(crate) fn show_tasks(&self, alloc: AllocId, tasks: &TaskStates) {
        let mut all = self.views.lock();
        let view = all.entry(alloc).or_default();
        view.tasks = tasks.iter().map(|(name, state)| (Name::clone(name), state.state)).collect();
        for (name, state) in tasks.iter() {
            let counts = view.counts.entry(Name::clone(name)).or_default();
            (counts.restarts, counts.failed) = (state.restarts, state.failed);
        }
    }

    pub(crate) fn show_stopping(&self, alloc: AllocId) {
        self.views.lock().entry(alloc).and_modify(|view| view.is_stopping = true);
        self.stops.notify_waiters();
    }

    /// Whether an allocation has been told to stop, or is gone.
    pub(crate) fn is_stopping(&self, alloc: AllocId) -> bool {
        self.views.lock().get(&alloc).is_none_or(|view| view.is_stopping)
    }

    /// Waits until an allocation is told to stop, or is gone.
    pub(crate) async fn stopping(&self, alloc: AllocId) {
        loop {
            let notified = self.stops.notified();
            if self.is_stopping(alloc) {
                return;
            }
            notified.await;
        }
    }

    /// Shows that a task may be running already.
    pub(crate) fn show_doubt(&self, alloc: AllocId, task: &str) {
        self.views.lock().entry(alloc).or_default().in_doubt.insert(Name::from(task));
    }

    /// Returns whether a task may be running already, and leaves it to the caller to find out.
    pub(crate) fn take_doubt(&self, alloc: AllocId, task: &Name) -> bool {
        self.views.lock().get_mut(&alloc).is_some_and(|view| view.in_doubt.remove(task))
    }

    /// Returns the allocations that have not ended.
    pub(crate) fn live(&self) -> Vec<Arc<AllocContext>> {
        self.views
            .lock()
            .values()
            .filter(|view| !view.has_ended())
            .filter_map(|view| view.context.clone())
            .collect()
    }

    /// Returns the tasks that run.
    pub(crate) fn running(&self) -> Vec<(Arc<AllocContext>, Name)> {
        let mut running = Vec::new();
        for view in self.views.lock().values() {
            let tasks = view.tasks.iter().filter(|(_, state)| *state == RunState::Running);
            running.extend(tasks.filter_map(|(task, _)| Some((view.context.clone()?, Name::clone(task)))));
        }
        running
    }

    /// Returns the names of the host volumes that the groups of running tasks ask for.
    pub(crate) fn host_volumes(&self) -> BTreeSet<String> {
        self.running().iter().flat_map(|(context, _)| context.host_volumes()).collect()
    }

    /// Shows what an allocation waits for.
    pub(crate) fn show_wait(&self, alloc: AllocId, wait: Option<AllocWait>) {
        if let Some(view) = self.views.lock().get_mut(&alloc) {
            view.wait = wait;
        }
    }

    /// Counts that a task was killed for lack of memory.
    pub(crate) fn count_oom_kill(&self, alloc: AllocId, task: &Name) {
        if let Some(view) = self.views.lock().get_mut(&alloc) {
            view.counts.entry(Name::clone(task)).or_default().oom_kills += 1;
        }
    }

    /// Returns the place of what the tasks of an allocation are given: always the same one.
    pub(crate) fn credentials(&self, alloc: AllocId) -> TaskCredentials {
        self.views.lock().entry(alloc).or_default().credentials.clone()
    }

    /// Ends what serves the API to tasks, and what renews their tokens and secrets.
    pub(crate) fn close_sockets(&self) {
        self.views.lock().values().for_each(|view| view.credentials.close_all());
    }

    /// Shows what an allocation runs.
    pub(crate) fn show_context(&self, context: &Arc<AllocContext>) {
        self.views.lock().entry(context.id).or_default().context = Some(Arc::clone(context));
    }

    /// Returns the views of all allocations.
    pub(crate) fn all(&self) -> Vec<SharedAlloc> {
        self.views.lock().values().cloned().collect()
    }

    /// Shows the address that a driver has given to a task.
    pub(crate) fn show_address(&self, alloc: AllocId, task: &Name, network: DriverNetwork) {
        self.views.lock().entry(alloc).or_default().addresses.insert(Name::clone(task), network);
    }

    /// Shows whether an allocation's directory is there.
    pub(crate) fn show_dir(&self, alloc: AllocId, has_dir: bool) {
        self.views.lock().entry(alloc).or_default().has_dir = has_dir;
    }

    /// Shows whether the cleanup of an allocation is under way.
    pub(crate) fn show_cleanup(&self, alloc: AllocId, cleaning_up: bool) {
        if let Some(view) = self.views.lock().get_mut(&alloc) {
            view.cleaning_up = cleaning_up;
        }
    }

    /// Whether the cleanup of any allocation is under way.
    pub(crate) fn is_cleaning_up(&self) -> bool {
        self.views.lock().values().any(|view| view.cleaning_up)
    }

    /// Shows nothing of an allocation any more.
    pub(crate) fn hide(&self, alloc: AllocId) {
        self.views.lock().remove(&alloc);
        self.stops.notify_waiters();
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    #[test]
    fn only_its_own_stop_or_removal_ends_the_wait_of_an_allocation() {
        for end in [AllocViews::show_stopping, AllocViews::hide] {
            let views = AllocViews::default();
            views.show_dir(AllocId(1), true);
            let mut stopping = Box::pin(views.stopping(AllocId(1)));
            for id in [2, 1] {
                assert!(stopping.as_mut().now_or_never().is_none());
                end(&views, AllocId(id));
            }
            assert!(stopping.now_or_never().is_some());
        }
    }
}
