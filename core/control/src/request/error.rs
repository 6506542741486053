//! Errors of requests that are refused before they reach the log.

use model::{AllocId, DeploymentId, JobKey, NodeId};

/// The reason for refusing a request. Repeating the same request does not help.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RequestError {
    /// The job is not there.
    #[error("job not found")]
    JobNotFound(JobKey),
    /// The node is not there.
    #[error("node not found")]
    NodeNotFound(NodeId),
    /// The node is registered with another secret.
    #[error("node {0} is registered with another secret")]
    NodeSecret(NodeId),
    /// The client has started in an older copy of its state.
    #[error("the state_dir of node {0} is an older copy (see 'nomadctl help troubleshooting')")]
    OutdatedState(NodeId),
    /// The allocation is not there.
    #[error("allocation not found")]
    AllocNotFound(AllocId),
    /// The deployment is not there.
    #[error("deployment not found")]
    DeploymentNotFound(DeploymentId),
    /// The deployment is over.
    #[error("can't {verb} terminal deployment")]
    DeploymentTerminal {
        /// The requested operation.
        verb: &'static str,
    },
    /// The job says it belongs to another region than the one it was sent to.
    #[error("job belongs to region {wanted:?}, this is region {here:?}")]
    OtherRegion {
        /// Region of the job.
        wanted: String,
        /// Region of this server.
        here: String,
    },
    /// The job has no id.
    #[error("Job ID hasn't been provided")]
    NoJobId,
    /// The job's namespace is not there.
    #[error("job {job:?} is in nonexistent namespace {namespace:?}")]
    NoNamespace {
        /// The job.
        job: String,
        /// The namespace.
        namespace: String,
    },
    /// The job's node pool is not there.
    #[error("job {job:?} is in nonexistent node pool {pool:?}")]
    NoNodePool {
        /// The job.
        job: String,
        /// The pool.
        pool: String,
    },
    /// The job is not valid.
    #[error("{0}")]
    InvalidJob(String),
    /// The caller may not use the job's volumes or storage plugins.
    #[error("Permission denied")]
    PermissionDenied,
    /// The caller may not let a task join the PID or IPC namespace of its host.
    #[error(
        "Permission denied: {key} of task {task:?} must be \"private\" without the capability alloc-node-exec, \
         also in a version that auto_revert would restore"
    )]
    HostNamespace {
        /// The task's name.
        task: String,
        /// The key of its `config`.
        key: &'static str,
    },
    /// The job cannot use a volume in this way.
    #[error(transparent)]
    Volume(#[from] crate::csi::ChangeError),
    /// A dispatched or periodic child is to run something else than its parent gave it.
    #[error(
        "job {job:?} runs with the identity of {parent:?}, so its tasks and services cannot be changed: change {parent:?} instead"
    )]
    ChildChanged {
        /// The child.
        job: String,
        /// Its parent.
        parent: String,
    },
    /// The job is another than the caller believes.
    #[error("Enforcing job modify index {wanted}: {problem}")]
    JobModifyIndex {
        /// Index that the caller expects.
        wanted: u64,
        /// A description of the mismatch.
        problem: String,
    },
    /// The priority is out of range.
    #[error("Eval priority must be at least 1")]
    EvalPriority,
    /// Only an operator with management rights may register jobs now.
    #[error("job registration, dispatch, and scale are disabled by the scheduler configuration")]
    RegistrationRejected,
    /// The job is only a template of others.
    #[error("can't evaluate {kind} job")]
    ParentJob {
        /// `periodic` or `parameterized`.
        kind: &'static str,
    },
    /// The job is at another version than the caller believes.
    #[error("Current job has version {current}; enforcing version {wanted}")]
    PriorVersion {
        /// Version that the job has.
        current: u64,
        /// Version that the caller expects.
        wanted: u64,
    },
    /// The job is at that version.
    #[error("can't revert to current version")]
    RevertToCurrent,
    /// A version of the job is not kept.
    #[error("job \"{}\" in namespace \"{}\" at version {version} not found", .job.id, .job.namespace)]
    VersionNotFound {
        /// The job.
        job: JobKey,
        /// The version.
        version: u64,
    },
    /// A child is not made.
    #[error(transparent)]
    Launch(#[from] super::LaunchError),
    /// A group is not scaled.
    #[error(transparent)]
    Scale(#[from] super::ScaleError),
    /// A silent client has yet to stop an allocation of the job.
    #[error(transparent)]
    OwnStop(#[from] super::OwnStopError),
    /// A promotion would stop healthy instances for a canary that has broken since it was healthy.
    #[error("cannot promote the canary {0}")]
    BrokenCanary(String),
    /// A rolling restart is refused.
    #[error(transparent)]
    Restart(#[from] super::RestartError),
    /// More reports than one message may carry.
    #[error("{got} allocation reports in one message, at most {limit} are allowed")]
    TooManyUpdates {
        /// Reports that came.
        got: usize,
        /// Reports that may come.
        limit: usize,
    },
}
