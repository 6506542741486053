//! Events and actions of an allocation.

use std::sync::Arc;

use model::{AllocUpdate, Job, Name, Nanos, NetworkStatus, Uptime};

use crate::offer::{CheckOutcome, Offer};
use crate::task;

/// An input to an allocation's machine.
#[derive(Debug, Clone, PartialEq)]
pub enum Event {
    /// [`Action::Prepare`] is done.
    Prepared {
        /// Its network, if it has one of its own.
        network: Option<NetworkStatus>,
    },
    /// [`Action::Prepare`] failed: nothing of it was started.
    PrepareFailed {
        /// The error message.
        message: Name,
    },
    /// Something happened to a task.
    Task {
        /// The task.
        task: Name,
        /// The event for the task.
        event: task::Event,
    },
    /// The server wants it to stop.
    Stop {
        /// Leaves shutdown delays out.
        no_shutdown_delay: bool,
    },
    /// The server updated it in place to another version of the job.
    Update {
        /// That version.
        job: Arc<Job>,
        /// Whether a deployment waits for its health.
        in_deployment: bool,
        /// The services that it offers from now on.
        offers: Vec<Offer>,
    },
    /// A check was made.
    Checked {
        /// Its id.
        check: Name,
        /// Its result.
        outcome: CheckOutcome,
    },
    /// Somebody asks for a restart of one task, or of all that run.
    Restart {
        /// Whether tasks that are over are started again, too.
        revive: bool,
        /// The task; none means all.
        task: Option<Name>,
        /// The reason for the restart.
        reason: Name,
    },
    /// It has its turn in a rolling restart of its job. The servers may say so more than once.
    RollingRestart {
        /// The restart.
        request: u64,
    },
    /// The servers had taken it for unknown, since they missed its client.
    Reconnected,
    /// The client has been without its servers for so long, or has found them again (`None`).
    Disconnected(Option<Nanos>),
    /// Earlier agents have been without servers for so long, and this one has yet to try them.
    PresumedAbsence(Nanos),
    /// The servers have given it up as lost, and its instance may start elsewhere after so long.
    AwaitedFor(Nanos),
    /// This client has reported its end before, and has lost its record of that.
    EndedBefore,
    /// The servers have forgotten it: it is to be stopped and removed.
    Forget,
    /// Its tasks have to end for now, through no fault of their own.
    Pause(super::Pause),
    /// Time has passed: the moment of the last [`Action::WakeAt`] is there.
    Tick,
}

/// An action on an allocation; actions are carried out in order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Action {
    /// Make its directory and network, once what it replaces has ended; then [`Event::Prepared`] or
    /// `PrepareFailed`.
    Prepare,
    /// Do this for a task.
    Task {
        /// The task.
        task: Name,
        /// The action on the task.
        action: task::Action,
    },
    /// Run exactly these checks from now on; each result is an [`Event::Checked`].
    RunChecks(Vec<Name>),
    /// Tell the servers, and record it for the next agent.
    Report(Box<AllocUpdate>),
    /// Every task is dead: undo what [`Action::Prepare`] did, but keep the directory.
    Cleanup,
    /// Delete its directory and forget it; the last action there is.
    Remove,
    /// Send [`Event::Tick`] at this time; it replaces the time asked for before.
    WakeAt(Uptime),
}
