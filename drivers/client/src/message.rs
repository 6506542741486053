//! Messages to the engine: everything that can happen to it.

use lifecycle::{alloc, task};
use model::link::AllocPush;
use model::{AllocId, Name};
use tokio::sync::oneshot;

/// Something that happened.
pub(crate) enum Message {
    /// The servers assigned, changed or removed allocations.
    Push(AllocPush),
    /// The servers listed all allocations of the node, whose ID another host uses.
    PushWhileRefused(AllocPush),
    /// Something happened to an allocation.
    Alloc {
        /// The allocation.
        id: AllocId,
        /// The event.
        event: alloc::Event,
    },
    /// Something happened to a task.
    Task {
        /// Its allocation.
        id: AllocId,
        /// The task.
        task: Name,
        /// The event.
        event: task::Event,
    },
    /// A task ended.
    Exited {
        /// Its allocation.
        id: AllocId,
        /// The task.
        task: Name,
        /// The number of the run.
        run: u32,
        /// Its exit or interruption.
        exit: task::Event,
    },
    /// The node has another address.
    AddressChanged,
    /// The servers were found or lost.
    Connected(bool),
    /// The servers of a connection that went on have a leader again.
    LeaderAgain,
    /// Somebody wants tasks restarted.
    Restart {
        /// The allocation.
        id: AllocId,
        /// The task; none means all that run.
        task: Option<Name>,
        /// Whether those that are over are started again, too.
        revive: bool,
        /// Gets the answer.
        reply: oneshot::Sender<Result<(), ControlError>>,
    },
    /// The servers ask what runs here for another cluster.
    ListForeign(oneshot::Sender<model::link::AllocPush>),
    /// Somebody wants allocations of another cluster ended.
    StopForeign {
        /// The allocation; none means all of them.
        id: Option<AllocId>,
        /// Gets their number.
        reply: oneshot::Sender<Result<usize, ControlError>>,
    },
    /// It is time to look for directories that nobody needs.
    CollectGarbage,
    /// Somebody wants directories removed, however young.
    Collect {
        /// The allocation; none means all that have ended.
        id: Option<AllocId>,
        /// Gets the answer once they are gone.
        reply: oneshot::Sender<Result<(), ControlError>>,
    },
    /// Stop everything; the answer comes when nothing runs any more.
    Leave(oneshot::Sender<()>),
}

/// The event that ends an allocation when its client leaves.
pub(crate) const LEAVING: alloc::Event = alloc::Event::Stop { no_shutdown_delay: true };

/// An error from a user's request to the client.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum ControlError {
    /// There is no such allocation here.
    #[error("Unknown allocation {0:?}")]
    UnknownAlloc(String),
    /// There is no such task.
    #[error("Could not find task runner for task: {0}")]
    UnknownTask(String),
    /// The task's driver does not know a signal.
    #[error("{0}")]
    InvalidSignal(String),
    /// It has ended.
    #[error("restart of an alloc that should not run")]
    Ended,
    /// It has not ended.
    #[error("allocation {0} has not ended")]
    NotEnded(AllocId),
    /// It belongs to this cluster.
    #[error("allocation {0} belongs to this cluster: stop it with `nomadctl alloc stop`")]
    NotForeign(AllocId),
    /// No task of it runs.
    #[error("Task not running")]
    NotRunning,
    /// More is said of the node than it can keep.
    #[error("the metadata of the node would have more than {0} bytes")]
    TooMuchMetadata(usize),
    /// The node runs no commands for others.
    #[error("Permission denied: disable_remote_exec is set on this node")]
    ExecDisabled,
    /// The driver could not do it.
    #[error("{0}")]
    Driver(String),
    /// The client is shutting down.
    #[error("the client is shutting down")]
    ShuttingDown,
}
