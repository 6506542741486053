//! The engine's record of one allocation beside its machine.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use lifecycle::AllocMachine;
use lifecycle::offer::Offer;
use lifecycle::overlap::Instance;
use lifecycle::reconcile::Local;
use model::{AllocId, EphemeralDisk, Name, Timestamp, Uptime};
use tokio::sync::oneshot;
use tokio::task::AbortHandle;

use crate::services::{CheckSpec, OfConsul};
use crate::task::AllocContext;

/// Resolves when an operation has ended, whether or not it was carried out.
pub(super) type Ended = oneshot::Receiver<()>;

/// One allocation.
pub(super) struct Runner {
    /// Decides.
    pub(super) machine: AllocMachine,
    /// The context from which its tasks are set up.
    pub(super) context: Arc<AllocContext>,
    /// Its tasks, once something was done for them.
    pub(super) tasks: BTreeMap<Name, TaskSlot>,
    /// The services that its machine offers.
    pub(super) offers: Vec<Offer>,
    /// The specifications of their checks.
    pub(super) specs: Vec<CheckSpec>,
    /// Ids of the services that Consul is to know instead of the servers.
    pub(super) of_consul: BTreeMap<Name, OfConsul>,
    /// Whether it is a canary of its deployment.
    pub(super) canary: bool,
    /// The checks that run.
    pub(super) checks: HashMap<Name, AbortHandle>,
    /// Its last operation.
    pub(super) last: Option<Ended>,
    /// The next wake-up time of its machine.
    pub(super) wake: Option<Uptime>,
    /// The stop that the machine was told of, and whether it leaves delays out.
    pub(super) stop_told: Option<bool>,
    /// Whether it belongs to a deployment.
    pub(super) in_deployment: bool,
    /// The allocation that it replaces.
    pub(super) previous: AllocId,
    /// The allocations before that one, if it never started.
    pub(super) earlier: Vec<AllocId>,
    /// The allocations that were evicted to make room for it.
    pub(super) victims: Vec<AllocId>,
    /// Dropped to give up fetching their data from another node.
    pub(super) moving: Option<oneshot::Sender<()>>,
    /// The time at which it ended, while its directory still exists.
    pub(super) ended_at: Option<Uptime>,
    /// Index at which the servers last changed it.
    pub(super) modify_index: u64,
    /// Id of the cluster that it was made for; empty when the first release recorded it.
    pub(super) cluster: Name,
    /// The time at which the servers created it.
    pub(super) created: Timestamp,
    /// Whether it belongs to another cluster than the one whose servers the client has met.
    pub(super) foreign: bool,
    /// Whether what it replaces still runs on another node.
    pub(super) waits: bool,
    /// Whether its directory stays after the servers have forgotten it, since they never gave its disk up.
    pub(super) keeps_disk: bool,
}

/// One task.
#[derive(Default)]
pub(super) struct TaskSlot {
    /// Its last operation.
    pub(super) last: Option<Ended>,
    /// Counts its starts, so that the end of one is never taken for the end of another.
    pub(super) run: u32,
    /// Waits for its end.
    pub(super) watcher: Option<AbortHandle>,
    /// The background tasks that keep its templates and identities up to date.
    pub(super) followers: Vec<AbortHandle>,
    /// Dropped to give up the step of its setup that goes on.
    pub(super) interrupt: Option<oneshot::Sender<()>>,
}

impl Runner {
    /// Returns the local state that is compared with the servers' desired state.
    pub(super) const fn local(&self) -> Local {
        Local {
            modify_index: self.modify_index,
            stop: self.stop_told,
            is_over: self.machine.is_over(),
            foreign: self.foreign,
            waits: self.waits,
        }
    }

    pub(super) fn instance(&self) -> Instance<'_> {
        Instance { job: &self.context.job, group: &self.context.group, index: self.context.index }
    }

    /// Whether it was told to stop and has not ended yet.
    pub(super) const fn is_stopping(&self) -> bool {
        self.stop_told.is_some() && !self.machine.is_over()
    }

    /// Returns the allocations that it replaces, newest first.
    pub(super) fn predecessors(&self) -> impl Iterator<Item = AllocId> {
        std::iter::once(self.previous).chain(self.earlier.iter().copied())
    }

    /// Whether it takes the place or the room of another allocation, and so must wait for its end.
    pub(super) fn displaces(&self, other: AllocId) -> bool {
        self.predecessors().any(|id| id == other) || self.victims.contains(&other)
    }

    /// Whether it is to start with an earlier allocation's disk, if there is one. Once a task has run, it has data of its own.
    pub(super) fn inherits_disk(&self) -> bool {
        let disk = || self.context.task_group()?.ephemeral_disk.as_ref();
        !self.machine.is_over() && disk().is_some_and(EphemeralDisk::is_sticky) && self.is_new()
    }

    /// Whether a replacement on another node would miss nothing that it has.
    pub(super) fn is_movable(&self) -> bool {
        let disk = self.context.task_group().and_then(|group| group.ephemeral_disk.as_ref());
        self.is_new() && disk.is_none_or(|disk| disk.migrate || !disk.is_sticky())
    }

    /// Whether none of its tasks has run.
    fn is_new(&self) -> bool {
        let mut tasks = self.machine.reported().into_iter().flat_map(|update| update.tasks.values());
        tasks.all(|state| state.started_at.is_never())
    }

    /// The operations that everything later must wait for.
    pub(super) fn take_all(&mut self) -> Vec<Ended> {
        let tasks = self.tasks.values_mut().filter_map(|slot| slot.last.take());
        tasks.chain(self.last.take()).collect()
    }

    /// The slot of a task.
    pub(super) fn slot(&mut self, task: &Name) -> &mut TaskSlot {
        self.tasks.entry(Name::clone(task)).or_default()
    }
}
