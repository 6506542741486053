//! The configuration of the scheduler.

use crate::{QueueConfig, document};

document! {
    /// The cluster's scheduler configuration.
    SchedulerConfig / SchedulerConfigDraft {
        /// `pack`, `binpack` or `spread`. Clients see it by [`SchedulerConfig::shown`].
        algorithm: String = "SchedulerAlgorithm" val show,
        /// The score of `binpack`, where the algorithm does not say it.
        binpack_score: String = "BinpackScore" omit omit,
        /// The job types that may evict others.
        preemption: PreemptionConfig = "PreemptionConfig" val show,
        /// Lets memory_max go beyond what is free.
        memory_oversubscription: bool = "MemoryOversubscriptionEnabled" val show,
        /// Refuses registrations without a management token.
        reject_job_registration: bool = "RejectJobRegistration" val show,
        /// Stops handing out evaluations.
        pause_eval_broker: bool = "PauseEvalBroker" val show,
        /// Kept for compatibility: every node is always looked at.
        node_limit_for_feasibility_checks: u64 = "NodeLimitForFeasibilityChecks" val show,
        /// Holds and fair shares. A configuration that is written without them keeps the stored ones.
        queue: Option<QueueConfig> = "QueueConfig" omit omit,
        /// Index that created it.
        create_index: u64 = "CreateIndex" val show,
        /// Index that last changed it.
        modify_index: u64 = "ModifyIndex" val show,
    }
}

document! {
    /// The job types that may evict allocations of lower priority.
    PreemptionConfig / PreemptionConfigDraft {
        /// System jobs.
        system: bool = "SystemSchedulerEnabled" val show,
        /// Sysbatch jobs.
        sysbatch: bool = "SysBatchSchedulerEnabled" val show,
        /// Batch jobs.
        batch: bool = "BatchSchedulerEnabled" val show,
        /// Service jobs.
        service: bool = "ServiceSchedulerEnabled" val show,
    }
}

impl SchedulerConfig {
    /// The configuration of a new cluster.
    #[must_use]
    pub fn initial() -> Self {
        Self {
            algorithm: "pack".to_owned(),
            preemption: PreemptionConfig { system: true, ..PreemptionConfig::default() },
            node_limit_for_feasibility_checks: 0,
            ..Self::default()
        }
    }

    /// Returns the settings of the queue that are in force.
    #[must_use]
    pub fn queue(&self) -> &QueueConfig {
        self.queue.as_ref().unwrap_or(QueueConfig::upgraded())
    }
}
