//! The evaluation: one look of the scheduler at one job. A hot record.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::word::words;
use crate::{
    AllocMetric, DeploymentId, EvalId, Hold, JobKey, JobKind, Name, NodeId, NodeSet, QueueRole, QuotaHold,
    Timestamp,
};

words! {
    /// The status of an evaluation.
    EvalStatus {
        /// Waits for room.
        Blocked = "blocked",
        /// Waits for a worker.
        Pending = "pending",
        /// Done.
        Complete = "complete",
        /// Given up.
        Failed = "failed",
        /// Overtaken by another.
        Canceled = "canceled",
    }
}

impl EvalStatus {
    /// Whether nothing more happens to it.
    #[must_use]
    pub const fn is_terminal(self) -> bool {
        matches!(self, Self::Complete | Self::Failed | Self::Canceled)
    }
}

words! {
    /// The reason for creating an evaluation.
    EvalTrigger {
        /// The job was registered.
        JobRegister = "job-register",
        /// The job was stopped.
        JobDeregister = "job-deregister",
        /// Its schedule launched it.
        PeriodicJob = "periodic-job",
        /// A node drains.
        NodeDrain = "node-drain",
        /// A node changed.
        NodeUpdate = "node-update",
        /// Somebody stopped an allocation.
        AllocStop = "alloc-stop",
        /// Housekeeping.
        Scheduled = "scheduled",
        /// The next step of a rolling update.
        RollingUpdate = "rolling-update",
        /// A deployment moved on.
        DeploymentWatcher = "deployment-watcher",
        /// An evaluation failed and is tried again.
        FailedFollowUp = "failed-follow-up",
        /// Plans kept conflicting.
        MaxPlanAttempts = "max-plan-attempts",
        /// An allocation failed.
        AllocFailure = "alloc-failure",
        /// Not everything could be placed.
        QueuedAllocs = "queued-allocs",
        /// Its allocations were preempted.
        Preemption = "preemption",
        /// Its count was changed.
        JobScaling = "job-scaling",
        /// A disconnected client did not come back in time.
        MaxDisconnectTimeout = "max-disconnect-timeout",
        /// A disconnected client came back.
        Reconnect = "reconnect",
        /// A failed allocation may move now.
        AllocReschedule = "alloc-reschedule",
    }
}

/// One look of the scheduler at one job.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Eval {
    /// Its id.
    pub id: EvalId,
    /// The job.
    pub job: JobKey,
    /// Scheduler that handles it.
    pub kind: JobKind,
    /// From 1 on; higher goes first.
    pub priority: u8,
    /// The reason for its creation.
    pub trigger: EvalTrigger,
    /// Its status.
    pub status: EvalStatus,
    /// More about the status.
    pub status_description: Name,
    /// Index of the job's specification when it was made.
    pub job_modify_index: u64,
    /// Node that it is about; none for most.
    pub node: NodeId,
    /// Index of that node.
    pub node_modify_index: u64,
    /// Nodes of which a system job waits for any, where they are too many for an evaluation each.
    #[serde(default, skip_serializing_if = "NodeSet::is_empty")]
    pub nodes: NodeSet,
    /// Deployment that it is about; none for most.
    pub deployment: DeploymentId,
    /// Not before this time.
    pub wait_until: Timestamp,
    /// Evaluation that follows it.
    pub next: EvalId,
    /// Evaluation that it follows.
    pub previous: EvalId,
    /// Blocked evaluation that it made.
    pub blocked: EvalId,
    /// The failed placements, by group.
    pub failed: BTreeMap<Name, AllocMetric>,
    /// Whether each node class seen could take it, for waking it up.
    pub class_eligibility: BTreeMap<u64, bool>,
    /// Quota that it waits for; empty for most.
    #[serde(default)]
    pub quota: Name,
    /// Whether it waits for volumes of storage plugins, too.
    #[serde(default)]
    pub awaits_csi: bool,
    /// The room that is held for it while it is blocked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hold: Option<Arc<Hold>>,
    /// The part of its namespace's quota that is held for it while it is blocked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub quota_hold: Option<Arc<QuotaHold>>,
    /// Its part in the queue; set only on the way to a worker.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<QueueRole>,
    /// Whether classes say nothing about it.
    pub escaped: bool,
    /// Allocations still to be placed, by group.
    pub queued: BTreeMap<Name, u32>,
    /// Desired changes by group, when asked for.
    pub annotations: Option<PlanAnnotations>,
    /// Index of the snapshot it was scheduled on.
    pub snapshot_index: u64,
    /// Index that created it.
    pub create_index: u64,
    /// Index that last changed it.
    pub modify_index: u64,
    /// The creation time.
    pub create_time: Timestamp,
    /// The time of the last change.
    pub modify_time: Timestamp,
}

// With `Eq`, an `Arc` that two snapshots share is equal by its address alone.
impl Eq for Eval {}

impl Eval {
    /// Returns the first group that failed for a reason of its own, with the metrics of that try.
    #[must_use]
    pub fn failed_group(&self) -> Option<(&Name, &AllocMetric)> {
        let mut failed = self.failed.iter();
        failed
            .find(|(_, metric)| metric.pass.obstacle != Some(crate::Obstacle::RestOfGang))
            .or(self.failed.first_key_value())
    }

    /// Whether it looks at its job again, because that waits for something whose end causes no evaluation.
    #[must_use]
    pub fn is_poll(&self) -> bool {
        self.trigger == EvalTrigger::RollingUpdate
    }

    /// A pending evaluation with nothing but its cause.
    #[must_use]
    pub fn new(id: EvalId, job: JobKey, kind: JobKind, priority: u8, trigger: EvalTrigger) -> Self {
        Self {
            id,
            job,
            kind,
            priority,
            trigger,
            status: EvalStatus::Pending,
            status_description: Name::from(""),
            job_modify_index: 0,
            node: NodeId::NONE,
            node_modify_index: 0,
            nodes: NodeSet::default(),
            deployment: DeploymentId::NONE,
            wait_until: Timestamp::NEVER,
            next: EvalId::NONE,
            previous: EvalId::NONE,
            blocked: EvalId::NONE,
            failed: BTreeMap::new(),
            class_eligibility: BTreeMap::new(),
            quota: Name::from(""),
            awaits_csi: false,
            hold: None,
            quota_hold: None,
            role: None,
            escaped: false,
            queued: BTreeMap::new(),
            annotations: None,
            snapshot_index: 0,
            create_index: 0,
            modify_index: 0,
            create_time: Timestamp::NEVER,
            modify_time: Timestamp::NEVER,
        }
    }

    /// Whether it replaces allocations at a later time: lost ones once their client has stopped them, or some that have failed.
    #[must_use]
    pub fn is_delayed_replacement(&self) -> bool {
        self.trigger == EvalTrigger::AllocFailure && !self.wait_until.is_never()
    }

    /// Whether it never runs, and only records as its [delay](Self::delay) how long a client may follow an earlier `stop_on_client_after`.
    #[must_use]
    pub fn records_earlier_time(&self) -> bool {
        self.trigger == EvalTrigger::Scheduled && !self.wait_until.is_never()
    }

    /// Returns the time from its creation until it is due.
    #[must_use]
    pub fn delay(&self) -> crate::Nanos {
        self.wait_until.since(self.create_time)
    }

    /// Returns the number of allocations that found no node.
    #[must_use]
    pub fn unplaced(&self) -> u64 {
        self.failed.values().map(|metric| u64::from(metric.coalesced_failures) + 1).sum()
    }
}

/// The changes that a plan intends, by group.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct PlanAnnotations {
    /// Counts by group.
    pub groups: BTreeMap<Name, DesiredUpdates>,
}

/// The changes that a plan intends for the allocations of one group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct DesiredUpdates {
    /// Left alone.
    pub ignore: u64,
    /// Placed.
    pub place: u64,
    /// Moved off draining nodes.
    pub migrate: u64,
    /// Stopped.
    pub stop: u64,
    /// Updated where they run.
    pub in_place_update: u64,
    /// Replaced.
    pub destructive_update: u64,
    /// Canaries placed.
    pub canary: u64,
    /// Evicted allocations of other jobs.
    pub preemptions: u64,
    /// Marked unknown.
    pub disconnect: u64,
    /// Marked reconnected.
    pub reconnect: u64,
    /// Rescheduled now.
    pub reschedule_now: u64,
    /// Rescheduled later.
    pub reschedule_later: u64,
}
