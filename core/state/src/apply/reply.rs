//! Results of `apply`: for the proposer, for watchers, for the event stream.

use std::sync::Arc;

use model::{
    Alloc, AllocId, DependencyCycleError, DeploymentId, EvalId, JobKey, Name, NodeId, RootKeyId,
    ServiceRegistration, Variable, VariableKey,
};

use super::{AclChange, Cause, Table};
use crate::Excerpt;
use crate::tables::CsiKey;

/// The outcome of one entry.
#[derive(Debug, Clone, PartialEq)]
pub struct Applied {
    /// The index it was applied at.
    pub index: u64,
    /// The subject of the entry.
    pub cause: Cause,
    /// The answer to the proposer.
    pub reply: Result<Reply, ApplyError>,
    /// Everything that changed, in order.
    pub changes: Vec<Change>,
    /// The records that the changes name.
    pub excerpt: Excerpt,
}

/// A service that an allocation registered, or does not offer any more.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServiceChange {
    /// Its job.
    pub job: JobKey,
    /// Its allocation.
    pub alloc: AllocId,
    /// The node of that.
    pub node: NodeId,
    /// The registration.
    pub service: ServiceRegistration,
    /// Whether it is gone.
    pub gone: bool,
}

/// The answer to the proposer of a command that was carried out.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Reply {
    /// Done.
    Done,
    /// The outcome of each of many.
    Each(Vec<Result<(), ApplyError>>),
    /// Whether a compare-and-set was carried out.
    Set(bool),
    /// The variable as it is now.
    Variable(Arc<Variable>),
}

/// The reason that a command changed nothing. Never retried: the same command fails again.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ApplyError {
    /// The job is another than the caller believes.
    #[error("Enforcing job modify index {wanted}: {problem}")]
    JobModifyIndex {
        /// Index that the caller expects.
        wanted: u64,
        /// A description of the mismatch.
        problem: String,
    },
    /// The job would wait for itself.
    #[error(transparent)]
    DependencyCycle(#[from] DependencyCycleError),
    /// A job does not exist.
    #[error("job {0} not found")]
    JobNotFound(JobKey),
    /// The slot of the job's schedule was launched before.
    #[error("job {0} was launched already")]
    LaunchedAlready(JobKey),
    /// A child was dispatched with the same idempotency token before.
    #[error("job {0} was dispatched with the same idempotency token")]
    DispatchedAlready(JobKey),
    /// A version of a job does not exist.
    #[error("job {0} has no version {1}")]
    VersionNotFound(JobKey, u64),
    /// The version of a job that is to have a name does not exist.
    #[error("job {job:?} version {version} not found")]
    NoVersionToTag {
        /// Id of the job.
        job: Name,
        /// The version.
        version: u64,
    },
    /// A name belongs to another version.
    #[error("tag {tag:?} already exists on a different version of job {job:?}")]
    TagTaken {
        /// The name.
        tag: String,
        /// Id of the job.
        job: Name,
    },
    /// No version has a name.
    #[error("tag {tag:?} not found on job {job:?}")]
    TagNotFound {
        /// The name.
        tag: Name,
        /// Id of the job.
        job: Name,
    },
    /// No allocation offers a service of that id.
    #[error("service registration {0} not found")]
    ServiceNotFound(Name),
    /// A job is being restarted already.
    #[error("a rolling restart of job {0} is in progress")]
    RestartInProgress(JobKey),
    /// A job is not being restarted.
    #[error("no rolling restart of job {0} is in progress")]
    NoRestartInProgress(JobKey),
    /// The cluster is being rebalanced already.
    #[error("a rebalance is in progress")]
    RebalanceInProgress,
    /// The cluster is not being rebalanced.
    #[error("no rebalance is in progress")]
    NoRebalanceInProgress,
    /// A node does not exist.
    #[error("node {0} not found")]
    NodeNotFound(NodeId),
    /// A node's secret is not the one it registered with.
    #[error("node {0} is registered with another secret")]
    NodeSecret(NodeId),
    /// A node drains, so it cannot take new allocations.
    #[error("can not set node's scheduling eligibility to eligible while it is draining")]
    NodeDraining(NodeId),
    /// An allocation does not exist.
    #[error("allocation {0} not found")]
    AllocNotFound(AllocId),
    /// Evaluations are only forgotten on request while none is handed out to workers.
    #[error("eval broker is enabled; eval broker must be paused to delete evals")]
    BrokerEnabled,
    /// Other plans were committed since these were verified.
    #[error("other plans were committed since these were verified")]
    PlansOvertaken,
    /// A deployment does not exist.
    #[error("deployment {0} not found")]
    DeploymentNotFound(DeploymentId),
    /// A deployment is over.
    #[error("deployment {0} is terminal")]
    DeploymentTerminal(DeploymentId),
    /// Canaries are not healthy yet.
    #[error("{0}")]
    CanariesUnhealthy(String),
    /// A namespace does not exist.
    #[error("namespace \"{0}\" not found")]
    NamespaceNotFound(Name),
    /// A namespace still has jobs.
    #[error("namespace \"{0}\" has non-terminal jobs")]
    NamespaceInUse(Name),
    /// A namespace still has variables.
    #[error("namespace \"{0}\" has variables")]
    NamespaceHasVariables(Name),
    /// A variable is another than the caller believes; this is the one that is there.
    #[error("the variable was changed by somebody else")]
    VariableConflict(Option<Arc<Variable>>),
    /// Somebody else has the lock of a variable, or the caller does not have the one that he names.
    #[error("the lock of variable {0} is not the caller's")]
    VariableLocked(VariableKey),
    /// A root key does not exist.
    #[error("root key {0} not found")]
    RootKeyNotFound(RootKeyId),
    /// The active root key cannot be forgotten.
    #[error("root key {0} is active: rotate first")]
    RootKeyActive(RootKeyId),
    /// Something is sealed or signed by a root key.
    #[error("root key {0} is in use: rotate with -full, or use force and lose what needs it")]
    RootKeyInUse(RootKeyId),
    /// A node pool does not exist.
    #[error("node pool {0} not found")]
    NodePoolNotFound(Name),
    /// A node pool still has nodes or jobs.
    #[error("node pool \"{0}\" is in use")]
    NodePoolInUse(Name),
    /// The first ACL token was made already.
    #[error("ACL bootstrap already done (reset index: {index})")]
    AclBootstrapped {
        /// Index at which it was made.
        index: u64,
    },
    /// ACL tokens do not exist.
    #[error("Cannot delete nonexistent tokens: {0}")]
    AclTokensNotFound(String),
    /// A one-time token does not exist, or was used.
    #[error("one-time token not found")]
    OneTimeTokenNotFound,
    /// An ACL role does not exist.
    #[error("ACL role not found")]
    AclRoleNotFound,
    /// An ACL role has the name of another one.
    #[error("ACL role name {0} already exists")]
    AclRoleNameTaken(Name),
    /// A way to log in does not exist.
    #[error("ACL auth method {0} not found")]
    AclAuthMethodNotFound(Name),
    /// A binding rule does not exist.
    #[error("ACL binding rule not found")]
    AclBindingRuleNotFound,
    /// A quota does not exist.
    #[error("quota \"{0}\" not found")]
    QuotaNotFound(Name),
    /// There is no such intention.
    #[error("intention not found")]
    IntentionNotFound,
    /// An intention with the same source and destination is in the way.
    #[error("an intention for this source and destination exists already")]
    IntentionExists,
    /// A namespace has as many intentions as it may.
    #[error("a namespace has at most {} intentions", model::MAX_INTENTIONS)]
    TooManyIntentions,
    /// A namespace is held to a quota.
    #[error("quota \"{quota}\" is in use by namespace \"{namespace}\"")]
    QuotaInUse {
        /// The quota.
        quota: Name,
        /// The first such namespace.
        namespace: Name,
    },
    /// A quota has no room for what is to be stored.
    #[error("quota \"{quota}\": {what} exhausted ({needed} bytes needed > {limit} limit)")]
    QuotaExceeded {
        /// The quota.
        quota: Name,
        /// The limited resource.
        what: &'static str,
        /// Bytes that would be taken.
        needed: u64,
        /// Bytes that may be taken.
        limit: u64,
    },
    /// A namespace still has volumes.
    #[error("namespace \"{0}\" has host volumes")]
    NamespaceHasVolumes(Name),
    /// A namespace still has volumes of storage plugins.
    #[error("namespace \"{0}\" has CSI volumes")]
    NamespaceHasCsiVolumes(Name),
    /// A dynamic volume does not exist.
    #[error("volume {0} not found")]
    VolumeNotFound(Name),
    /// Another volume of the node has the name.
    #[error("node {node} has another volume {name:?}")]
    VolumeNameTaken {
        /// The name.
        name: Name,
        /// The node.
        node: NodeId,
    },
    /// Allocations use a volume.
    #[error("volume {volume} in use by allocations: [{}]", .allocs.iter().map(ToString::to_string).collect::<Vec<_>>().join(" "))]
    VolumeInUse {
        /// The volume.
        volume: Name,
        /// The allocations.
        allocs: Vec<AllocId>,
    },
    /// A volume of a storage plugin is registered already.
    #[error("volume exists: {0}")]
    CsiVolumeExists(Name),
    /// A node may still have a volume of a storage plugin.
    #[error("volume {volume} is still published to node {node}")]
    VolumePublished {
        /// The volume.
        volume: Name,
        /// The node.
        node: NodeId,
    },
    /// Nobody holds a volume by that claim.
    #[error("volume claim {0} not found")]
    VolumeClaimNotFound(Name),
    /// Pieces of a restore are missing.
    #[error("{found} pieces of the restore are there instead of {wanted}")]
    RestoreIncomplete {
        /// The number of pieces present.
        found: u32,
        /// The required number of pieces.
        wanted: u32,
    },
    /// A restore has too many bytes.
    #[error("the snapshot to restore is too large")]
    RestoreTooLarge,
    /// The pieces of a restore are no state.
    #[error("the snapshot to restore is damaged: {0}")]
    RestoreDamaged(String),
    /// Something that is always there cannot be changed.
    #[error("{0} cannot be modified")]
    BuiltIn(Name),
    /// A job of another cluster cannot be taken over, for this reason.
    #[error("{0}")]
    NotAdoptable(&'static str),
}

/// One thing that changed, for watchers, machines and the event stream.
#[derive(Debug, Clone, PartialEq)]
pub enum Change {
    /// A table changed as a whole.
    Table(Table),
    /// A job, its versions or its status.
    Job(JobKey),
    /// A job was forgotten.
    JobRemoved(JobKey),
    /// A summary.
    Summary(JobKey),
    /// A node.
    Node(NodeId),
    /// A node was forgotten.
    NodeRemoved(NodeId),
    /// An evaluation.
    Eval(EvalId),
    /// An evaluation was forgotten.
    EvalRemoved(EvalId),
    /// An allocation: by a plan, a transition, or its client.
    Alloc {
        /// The allocation as it is now.
        alloc: Arc<Alloc>,
        /// Whether its client reported it.
        by_client: bool,
    },
    /// An allocation was forgotten.
    AllocRemoved {
        /// The allocation.
        id: AllocId,
        /// Its node.
        node: NodeId,
    },
    /// A service.
    Service(Box<ServiceChange>),
    /// A deployment.
    Deployment(DeploymentId),
    /// A deployment was forgotten.
    DeploymentRemoved(DeploymentId),
    /// A namespace.
    Namespace(Name),
    /// A node pool.
    NodePool(Name),
    /// A variable, or that it was forgotten.
    Variable(VariableKey),
    /// The holder of a variable's lock gave a sign of life.
    LockRenewed(VariableKey),
    /// The rolling restart of a job awaits its next step.
    RestartDue(JobKey),
    /// The rebalance. Whoever waits for allocations is woken by it.
    Rebalance,
    /// The scheduler configuration.
    Config,
    /// An ACL object.
    Acl(AclChange),
    /// A dynamic volume, also a forgotten one.
    Volume(Name),
    /// A quota, also a forgotten one.
    Quota(Name),
    /// A volume of a storage plugin, also a forgotten one.
    CsiVolume(CsiKey),
}
