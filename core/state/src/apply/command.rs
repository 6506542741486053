//! Every write there is.

use model::{
    AllocId, AllocTransition, AllocUpdate, AutopilotConfig, DeploymentId, DeploymentUpdate, DrainNote,
    DrainStrategy, Eval, EvalId, Job, JobKey, JobSubmission, Name, Namespace, Node, NodeEvent, NodeId,
    NodePool, NodeStatus, Plan, ReplicationSource, SchedulerConfig, Timestamp, VersionTag,
};
use serde::{Deserialize, Serialize};

use super::{
    AclCommand, CsiCommand, DependencyResolution, IntentionCommand, JobAdoption, KeyringCommand, Piece,
    QuotaCommand, RebalanceCommand, RestartCommand, VariableCommand, VolumeCommand,
};
use crate::State;
use crate::tables::ScalingEvent;

/// The tables whose changes can be waited for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Table {
    /// Nodes.
    Nodes,
    /// Jobs, versions and submissions.
    Jobs,
    /// Summaries of jobs.
    JobSummaries,
    /// Evaluations.
    Evals,
    /// Allocations.
    Allocs,
    /// Deployments.
    Deployments,
    /// Namespaces.
    Namespaces,
    /// Node pools.
    NodePools,
    /// Scheduler configuration.
    Config,
    /// Services that allocations offer.
    Services,
    /// ACL policies.
    AclPolicies,
    /// ACL roles.
    AclRoles,
    /// ACL tokens.
    AclTokens,
    /// Ways to log in.
    AclAuthMethods,
    /// The rules that grant rights to users who log in.
    AclBindingRules,
    /// Variables.
    Variables,
    /// Root keys.
    RootKeys,
    /// Dynamic volumes.
    Volumes,
    /// Volumes that groups hold on to.
    VolumeClaims,
    /// Quotas.
    Quotas,
    /// Volumes of storage plugins.
    CsiVolumes,
    /// Results of the checks of services. They are stored with the services, whose index they leave alone.
    Checks,
    /// Intentions of the mesh.
    Intentions,
}

impl Table {
    /// The number of tables.
    pub const COUNT: usize = 23;

    /// All of them.
    pub const ALL: [Self; Self::COUNT] = [
        Self::Nodes,
        Self::Jobs,
        Self::JobSummaries,
        Self::Evals,
        Self::Allocs,
        Self::Deployments,
        Self::Namespaces,
        Self::NodePools,
        Self::Config,
        Self::Services,
        Self::AclPolicies,
        Self::AclRoles,
        Self::AclTokens,
        Self::AclAuthMethods,
        Self::AclBindingRules,
        Self::Variables,
        Self::RootKeys,
        Self::Volumes,
        Self::VolumeClaims,
        Self::Quotas,
        Self::CsiVolumes,
        Self::Checks,
        Self::Intentions,
    ];
}

/// Every write there is.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Command {
    /// Names the cluster, once; later ones change only the source of replication.
    InitCluster {
        /// Its id.
        id: Name,
        /// Whether it begins with the queue settings of a new cluster. Older servers ignore that, and hold no room.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        holds: bool,
        /// The cluster that it replicates from now on. Older servers ignore that; a command of its own would prevent a downgrade.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        source: Option<Box<ReplicationSource>>,
    },
    /// Registers a job with its evaluation.
    RegisterJob(Box<JobRegistration>),
    /// Registers many jobs in one entry; each succeeds or fails alone.
    RegisterJobs(Vec<JobRegistration>),
    /// Remembers that a slot of a periodic job was left out.
    SkipLaunch {
        /// The job.
        key: JobKey,
        /// The slot.
        slot: Timestamp,
    },
    /// Changes the count of a group, or records what an autoscaler says about it.
    ScaleJob {
        /// The job.
        key: JobKey,
        /// The group.
        group: Name,
        /// The event to record; time, previous count and index are filled in.
        event: Box<ScalingEvent>,
        /// The job with the new count; none for a remark.
        registration: Option<Box<JobRegistration>>,
    },
    /// Stops a job, or forgets it.
    DeregisterJob {
        /// The job.
        key: JobKey,
        /// Forgets it at once.
        purge: bool,
        /// Stops its tasks without waiting for shutdown delays.
        no_shutdown_delay: bool,
        /// Only if the specification was last changed at this index.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        enforce_index: Option<u64>,
        /// Its evaluation.
        eval: Option<Box<Eval>>,
    },
    /// Marks a version as deployed successfully, or not.
    SetJobStability {
        /// The job.
        key: JobKey,
        /// The version.
        version: u64,
        /// Whether it is stable.
        stable: bool,
    },
    /// Gives a version a name, or the name that it has a new description.
    TagJobVersion {
        /// The job.
        key: JobKey,
        /// The version.
        version: u64,
        /// The name; its time is that of the entry.
        tag: Box<VersionTag>,
    },
    /// Takes the name of a version away.
    UntagJobVersion {
        /// The job.
        key: JobKey,
        /// The name.
        tag: Name,
    },
    /// Creates or replaces evaluations.
    UpsertEvals(Vec<Eval>),
    /// Forgets evaluations, whatever their status; only while none is handed out.
    DeleteEvals(Vec<EvalId>),
    /// Commits verified plans, in order, unless others were committed since they were verified.
    ApplyPlans(PlanGroup),
    /// Registers a node, or its changes.
    RegisterNode {
        /// The node; status, eligibility, drain and indexes of a known one are kept.
        node: Box<Node>,
        /// Evaluations of jobs that it may help.
        evals: Vec<Eval>,
    },
    /// Changes the status of a node.
    SetNodeStatus {
        /// The node.
        id: NodeId,
        /// Its new status.
        status: NodeStatus,
        /// Whether a disconnected one may still come back in time.
        #[serde(default)]
        awaited: bool,
        /// The event to record.
        event: Option<NodeEvent>,
        /// Evaluations of its jobs.
        evals: Vec<Eval>,
    },
    /// Changes whether a node takes new allocations.
    SetNodeEligibility {
        /// The node.
        id: NodeId,
        /// Whether it does.
        eligible: bool,
        /// The event to record.
        event: Option<NodeEvent>,
        /// Evaluations of jobs that it may help.
        evals: Vec<Eval>,
    },
    /// Starts, changes or ends the drain of a node.
    SetNodeDrain {
        /// The node.
        id: NodeId,
        /// The drain strategy; none ends the drain.
        drain: Option<DrainStrategy>,
        /// Takes new allocations again after the end.
        mark_eligible: bool,
        /// The requester and the reason; none when the drain has finished.
        note: Option<DrainNote>,
        /// The event to record.
        event: Option<NodeEvent>,
        /// Evaluations of its jobs.
        evals: Vec<Eval>,
    },
    /// Records events of a node.
    AddNodeEvents {
        /// The node.
        id: NodeId,
        /// The events.
        events: Vec<NodeEvent>,
    },
    /// Forgets nodes.
    PurgeNodes {
        /// The nodes.
        ids: Vec<NodeId>,
        /// Evaluations of their jobs.
        evals: Vec<Eval>,
    },
    /// Records what clients report of allocations.
    UpdateAllocs {
        /// The reports.
        updates: Vec<AllocUpdate>,
        /// Evaluations that follow from them.
        evals: Vec<Eval>,
    },
    /// Forgets the registration of a service.
    RemoveService {
        /// Its namespace.
        namespace: Name,
        /// Its id.
        id: Name,
    },
    /// Records desired transitions of allocations.
    SetAllocTransitions {
        /// The transitions.
        transitions: Vec<(AllocId, AllocTransition)>,
        /// Evaluations of their jobs.
        evals: Vec<Eval>,
    },
    /// Changes a deployment's status, with what follows.
    SetDeploymentStatus {
        /// The change.
        update: DeploymentUpdate,
        /// Job version to register again (auto-revert).
        job: Option<Box<Job>>,
        /// The evaluation that follows.
        eval: Option<Box<Eval>>,
    },
    /// Promotes canaries: of all groups, or of some.
    PromoteDeployment {
        /// The deployment.
        id: DeploymentId,
        /// The groups; none means all.
        groups: Option<Vec<Name>>,
        /// The evaluation that follows.
        eval: Option<Box<Eval>>,
    },
    /// Decides the health of allocations of a deployment.
    SetAllocHealth {
        /// The deployment.
        deployment: DeploymentId,
        /// Healthy ones.
        healthy: Vec<AllocId>,
        /// Unhealthy ones.
        unhealthy: Vec<AllocId>,
        /// Change of the deployment that follows.
        update: Option<DeploymentUpdate>,
        /// Job version to register again (auto-revert).
        job: Option<Box<Job>>,
        /// The evaluation that follows.
        eval: Option<Box<Eval>>,
    },
    /// Forgets what nobody needs.
    Gc(GcBatch),
    /// Creates or changes a namespace.
    UpsertNamespace(Box<Namespace>),
    /// Forgets a namespace without jobs.
    DeleteNamespace(Name),
    /// Creates or changes a node pool.
    UpsertNodePool(Box<NodePool>),
    /// Forgets a node pool without nodes and jobs.
    DeleteNodePool(Name),
    /// Changes who may do what.
    Acl(AclCommand),
    /// Changes how the cluster schedules.
    SetSchedulerConfig {
        /// The configuration.
        config: Box<SchedulerConfig>,
        /// Only if it was last changed at this index.
        cas: Option<u64>,
    },
    /// Counts every summary anew.
    ReconcileSummaries,
    /// Changes how the servers look after their own group.
    SetAutopilotConfig {
        /// The configuration.
        config: Box<AutopilotConfig>,
        /// Only if it was last changed at this index.
        cas: Option<u64>,
    },
    /// Changes variables or their locks.
    Variables(Box<VariableCommand>),
    /// Changes root keys.
    Keyring(Box<KeyringCommand>),
    /// Brings a piece of a state that was saved.
    RestorePiece {
        /// The id of the restore that it belongs to.
        id: u128,
        /// Its place, from 0.
        number: u32,
        /// The piece.
        piece: Piece,
    },
    /// Replaces the state by the pieces that were brought.
    RestoreCommit {
        /// The id of the restore.
        id: u128,
        /// The required number of pieces.
        pieces: u32,
    },
    /// Changes volumes.
    Volume(VolumeCommand),
    /// Changes what namespaces may use together.
    Quota(QuotaCommand),
    /// Changes volumes of storage plugins.
    Csi(CsiCommand),
    /// Takes over a job that clients run for another cluster.
    AdoptJob(Box<JobAdoption>),
    /// Sets the number of recent versions kept of each job. A job is pruned when it gets its next version.
    SetTrackedVersions(usize),
    /// Sets the region's date back, after entries that were dated in the future.
    RewindClock {
        /// The present.
        to: Timestamp,
        /// Periodic jobs go on with their first slot after this.
        launch_from: Timestamp,
    },
    /// Releases or fails groups that wait for dependencies.
    ResolveDependencies(Vec<DependencyResolution>),
    /// Changes which services may call which.
    Intention(IntentionCommand),
    /// Begins or cancels the rolling restart of a job.
    Restart(RestartCommand),
    /// Begins, moves on or cancels the rebalance of the cluster.
    Rebalance(Box<RebalanceCommand>),
}

/// A job to register.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct JobRegistration {
    /// The job, canonical and valid.
    pub job: Job,
    /// The text it was submitted as.
    pub submission: Option<JobSubmission>,
    /// Only if the specification was last changed at this index; 0 means that it must be new.
    pub enforce_index: Option<u64>,
    /// Its evaluation; none for parents.
    pub eval: Option<Eval>,
    /// The origin of the registration.
    #[serde(default)]
    pub by: RegisteredBy,
}

/// The origin of a registration.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum RegisteredBy {
    /// Somebody's request.
    #[default]
    Caller,
    /// The schedule of its parent.
    Launch {
        /// The time that the schedule names.
        slot: Timestamp,
    },
    /// A dispatch of its parent.
    Dispatch,
}

/// Plans that were verified one after the other, and are committed together or not at all.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PlanGroup {
    /// Its name, which no other group has.
    pub id: u64,
    /// The last group that these plans were verified with; 0 for none. If another one was committed since, both may
    /// have taken the same room.
    pub after: u64,
    /// The plans, in order.
    pub commits: Vec<PlanCommit>,
}

impl PlanGroup {
    /// Plans that were verified on `state` as it is.
    #[must_use]
    pub const fn on(state: &State, commits: Vec<PlanCommit>) -> Self {
        Self { id: state.last_plans.wrapping_add(1), after: state.last_plans, commits }
    }
}

/// A plan that was verified, and the evaluations to store with it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PlanCommit {
    /// The remaining part of the plan.
    pub plan: Plan,
    /// The plan's own evaluation as it is now, and those that it creates.
    pub evals: Vec<Eval>,
}

/// A batch of objects that are no longer needed.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct GcBatch {
    /// Evaluations.
    pub evals: Vec<EvalId>,
    /// Allocations.
    pub allocs: Vec<AllocId>,
    /// Jobs that are dead.
    pub jobs: Vec<JobKey>,
    /// Deployments.
    pub deployments: Vec<DeploymentId>,
    /// Nodes that are down.
    pub nodes: Vec<NodeId>,
}
