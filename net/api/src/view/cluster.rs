//! Namespaces, node pools and how the cluster schedules.

use std::collections::BTreeMap;

use super::view;

view! {
    /// A namespace.
    NamespaceView {
        /// Name.
        name: String,
        /// A description of its purpose.
        description: String,
        /// Quota that it is held to.
        quota: String,
        /// Whether bridge traffic from other namespaces is dropped.
        isolate_network: bool,
        /// The `max_run_duration` of batch work that names none, in nanoseconds.
        default_run_duration: Option<i64>,
        /// The longest `max_run_duration` of batch work, in nanoseconds.
        max_run_duration: Option<i64>,
        /// The highest priority of its jobs.
        max_priority: Option<i64>,
        /// Drivers and network modes that it may use.
        capabilities: Option<NamespaceCapabilitiesView>,
        /// Node pools that it may use.
        node_pool_configuration: Option<NamespaceNodePoolView>,
        /// Free-form metadata.
        meta: BTreeMap<String, String>,
    }

    /// The answer to a namespace that was stored. It has no body unless there are warnings.
    NamespaceApplied {
        /// Warnings, one text.
        warnings: String,
    }

    /// Drivers and network modes that a namespace may use.
    NamespaceCapabilitiesView {
        /// Only these drivers.
        enabled_task_drivers: Vec<String>,
        /// Not these drivers.
        disabled_task_drivers: Vec<String>,
        /// Only these network modes.
        enabled_network_modes: Vec<String>,
        /// Not these network modes.
        disabled_network_modes: Vec<String>,
    }

    /// Node pools that a namespace may use.
    NamespaceNodePoolView {
        /// Pool of jobs that name none.
        default: String,
        /// Only these pools.
        allowed: Vec<String>,
        /// Not these pools.
        denied: Vec<String>,
    }

    /// A node pool.
    NodePoolView {
        /// Name.
        name: String,
        /// A description of its purpose.
        description: String,
        /// Free-form metadata.
        meta: BTreeMap<String, String>,
        /// The scheduler settings for its nodes.
        scheduler_configuration: Option<NodePoolSchedulerView>,
        /// The lifetime of its nodes' identities, in nanoseconds.
        #[serde(rename = "NodeIdentityTTL")]
        node_identity_ttl: i64,
    }

    /// The scheduler settings of a node pool.
    NodePoolSchedulerView {
        /// Algorithm; empty means the cluster's.
        scheduler_algorithm: String,
        /// The score of `binpack`: `pack` or `nomad`.
        binpack_score: String,
        /// Lets memory_max go beyond what is free.
        memory_oversubscription_enabled: Option<bool>,
    }

    /// The answer about the scheduler's configuration.
    SchedulerAnswer {
        /// The configuration.
        scheduler_config: SchedulerConfigView,
    }

    /// The scheduler settings of the cluster.
    SchedulerConfigView {
        /// `binpack` or `spread`.
        scheduler_algorithm: String,
        /// The score of `binpack`: `pack` or `nomad`.
        binpack_score: String,
        /// Lets memory_max go beyond what is free.
        memory_oversubscription_enabled: bool,
        /// Refuses registrations without a management token.
        reject_job_registration: bool,
        /// Stops handing out evaluations.
        pause_eval_broker: bool,
        /// The job types that may preempt others.
        preemption_config: PreemptionView,
        /// Kept for compatibility.
        node_limit_for_feasibility_checks: u64,
        /// Holds and fair shares; none from a server that does not have them.
        queue_config: Option<QueueConfigView>,
        /// Index of the last change.
        modify_index: u64,
    }

    /// The rules by which waiting jobs get room.
    QueueConfigView {
        /// Holds room for the job at the head of the queue.
        holds_enabled: bool,
        /// The nanoseconds after which a hold expires.
        hold_limit: i64,
        /// Orders jobs of one priority by their namespace's use of the cluster.
        fair_share_enabled: bool,
        /// The nanoseconds after which past use counts half.
        fair_share_half_life: i64,
        /// The weights of namespaces.
        fair_share_weights: std::collections::BTreeMap<String, f64>,
    }

    /// The job types that may preempt allocations of lower priority.
    PreemptionView {
        /// System jobs.
        system_scheduler_enabled: bool,
        /// Service jobs.
        service_scheduler_enabled: bool,
        /// Batch jobs.
        batch_scheduler_enabled: bool,
        /// Sysbatch jobs.
        sys_batch_scheduler_enabled: bool,
    }
}
