//! Views: the API's documents as types, as far as commands show them.
//!
//! Purpose: light structs in the JSON of the HTTP API, with only the fields that the command line uses.
//! Limits: everything is optional on input: a missing or `null` field takes its default, so that an older or newer
//! agent can be asked as well. Times are nanoseconds since the epoch unless they are texts.

mod acl;
mod adoption;
mod agent;
mod alloc;
mod autopilot;
mod cluster;
mod condition;
mod csi;
mod declare;
mod deployment;
mod devices;
mod encode;
mod eval;
mod explain;
mod files;
mod history;
mod job;
mod metric;
mod node;
mod omitted;
mod plan;
mod queue;
mod quota;
mod rebalance;
mod search;
mod service;
mod task_failure;
mod trust;
mod variable;
mod volume;
mod what_if;

pub use acl::{
    AclAuthMethodView, AclBindingRuleView, AclLink, AclPolicyView, AclRoleView, AclTokenView,
    IntroductionView, JobAclView, OidcAuthUrl, OneTimeTokenAnswer, OneTimeTokenView,
};
pub use adoption::AdoptedJob;
pub use agent::{ForeignStopped, GossipKeys, JoinAnswer, Member, Members, RaftConfiguration, RaftServer};
pub use alloc::{
    AddressPort, AllocDeployment, AllocStopped, AllocStub, AllocView, AllocatedResources, CheckStatus,
    CpuView, DesiredTransition, MemoryView, NetworkView, SharedResources, TaskEventView, TaskResourcesView,
    TaskStateView,
};
pub use autopilot::{AutopilotConfigView, AutopilotHealth, LeadershipTransfer, ServerHealthView};
pub use cluster::{
    NamespaceApplied, NamespaceCapabilitiesView, NamespaceNodePoolView, NamespaceView, NodePoolSchedulerView,
    NodePoolView, PreemptionView, QueueConfigView, SchedulerAnswer, SchedulerConfigView,
};
pub use condition::ConditionView;
pub use csi::{
    CsiCapabilityView, CsiExternalVolumeView, CsiExternalVolumesView, CsiPluginView, CsiPublicationView,
    CsiSnapshotView, CsiSnapshotsView, CsiTopologyView, CsiVolumeView,
};
pub(crate) use declare::{or_default, view};
pub use deployment::{DeploymentChange, DeploymentGroup, DeploymentView};
pub use devices::{AssignedDeviceView, DeviceAskView, DeviceGroupView, DeviceInstanceView, DeviceUseView};
pub use eval::{EvalView, PlanAnnotations, RelatedEval, TaskGroupUpdate};
pub use explain::{
    AmountView, AskView, ChangeView, ExplainView, FillView, GroupExplainedView, LackView, NodeExplainedView,
    StoppedView,
};
pub use files::FileInfo;
pub use history::{
    Amounts, HistoryAlloc, HistoryRecord, JobUsage, RestartView, SuggestedAmounts, TaskUsageView, UsedView,
};
pub use job::{
    ActionView, ChildrenSummary, DispatchResponse, GangView, GroupScaleView, GroupSummary, JobStub,
    JobSummary, JobView, LifecycleView, ParameterizedView, PeriodicView, RegisterResponse,
    ReschedulePolicyView, ScaleStatusView, ScalingEventView, TaskGroupView, TaskView, ValidateResponse,
    VersionTagView, VersionsView,
};
pub use metric::{AskedResources, Metric, NearMiss, NodeScore};
pub use node::{
    CpuUsage, DeviceInstanceStats, DeviceStat, DeviceStatGroup, DeviceStats, DriverView, HostCpu, HostDisk,
    HostMemory, HostStats, HostVolumeView, LastDrain, MemoryUsage, NodeCpu, NodeDisk, NodeEvent, NodeMemory,
    NodeMetadataView, NodeReservedResources, NodeResources, NodeStub, NodeView, ResourceUsage, TaskUsage,
    UsageParts,
};
pub use omitted::{ALLOC_FIELDS, EVAL_FIELDS};
pub use plan::{DiffField, DiffKind, DiffObject, GroupDiff, JobDiff, PlanResponse, TaskDiff};
pub use queue::{HeldRoomView, HoldView, NamespaceShareView, QueuedJob, UnmetDependency};
pub use quota::{
    QuotaDeviceView, QuotaLimitView, QuotaResourcesView, QuotaStorageView, QuotaUsageView, QuotaView,
};
pub use rebalance::{RebalanceGain, RebalanceMove, RebalanceView, SpreadChangeView};
pub use search::SearchResponse;
pub use service::{
    IntentionCheckView, IntentionView, NamespaceServicesView, ServiceCheckView, ServiceStub, ServiceView,
};
pub use task_failure::{FailureStage, TaskFailureView};
pub use trust::{AuthorityView, HostCertificateView, JoinTokenSocket, JoinTokenView, RolloverView};
pub use variable::{RootKeyView, RotationAnswer, VariableLockView, VariableView};
pub use volume::{VolumeAnswer, VolumeCapabilityView, VolumeClaimView, VolumeView};
pub use what_if::{MoveView, NamedNode, UnplacedView, UtilisationView, WhatIfView};
