//! The compact row of an allocation, and the other rows that are no records of the model.

use std::sync::Arc;

use model::{
    Alloc, AllocId, AllocMetric, AllocRare, Assigned, AutopilotConfig, ClientStatus, CsiVolume,
    DeploymentHealth, DeploymentId, DesiredStatus, EvalId, Job, JobKey, JobSubmission, Name, NodeId,
    NodeScore, Quota, SchedulerConfig, ServiceRegistration, StopReason, TaskStates, Timestamp,
};
use serde::{Deserialize, Serialize};

use crate::apply::Piece;
use crate::tables::{CsiDetails, CsiKey, JobRecord, JobSummary};
use crate::texts::Texts;

/// The root of a state.
#[derive(Serialize, Deserialize)]
pub(super) struct RootRow {
    pub(super) index: u64,
    pub(super) base: u64,
    pub(super) now: Timestamp,
    pub(super) cluster_id: Name,
    /// Index of the last change of each table, in the order of the tables.
    pub(super) indexes: Vec<u64>,
    pub(super) config: Arc<SchedulerConfig>,
    #[serde(default)]
    pub(super) restored: u64,
    #[serde(default)]
    pub(super) autopilot: Arc<AutopilotConfig>,
    #[serde(default)]
    pub(super) last_plans: u64,
    /// Quotas; before the allocations that count under them.
    #[serde(default)]
    pub(super) quotas: Vec<Arc<Quota>>,
    /// Volumes of storage plugins.
    #[serde(default)]
    pub(super) csi_volumes: Vec<Arc<CsiVolume>>,
    /// Their secrets and publications.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) csi_details: Vec<(CsiKey, Arc<CsiDetails>)>,
    /// Left out while it is the default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) tracked_versions: Option<usize>,
    /// Whole, so reading allocations does not count them again.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) namespace_uses: Vec<(Name, crate::tables::NamespaceUse)>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) intentions: Vec<model::Intention>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) rebalance: Option<Arc<crate::tables::Rebalance>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) replication_source: Option<Arc<model::ReplicationSource>>,
}

/// A version of a job.
#[derive(Serialize, Deserialize)]
pub(super) struct JobRow {
    /// Without its groups if they are those of its parent, which comes before.
    pub(super) job: Arc<Job>,
    pub(super) place: JobPlace,
    #[serde(default)]
    pub(super) groups_of_parent: bool,
}

/// The place of a job version in the state.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum JobPlace {
    /// It is the current version.
    Current,
    /// It is a kept version.
    Kept,
    /// The job is forgotten: only allocations refer to it.
    Forgotten,
}

#[derive(Serialize, Deserialize)]
pub(super) struct SubmissionRow {
    pub(super) key: JobKey,
    pub(super) submission: Arc<JobSubmission>,
}

#[derive(Serialize, Deserialize)]
pub(super) struct ServicesRow {
    pub(super) alloc: AllocId,
    pub(super) services: Arc<Vec<ServiceRegistration>>,
}

#[derive(Serialize, Deserialize)]
pub(super) struct SummaryRow {
    pub(super) key: JobKey,
    pub(super) summary: Arc<JobSummary>,
}

#[derive(Serialize, Deserialize)]
pub(super) struct JobRecordRow {
    pub(super) key: JobKey,
    pub(super) record: Arc<JobRecord>,
}

/// A piece of a saved state on its way.
#[derive(Serialize, Deserialize)]
pub(super) struct PieceRow {
    pub(super) id: u128,
    pub(super) since: Timestamp,
    pub(super) piece: Piece,
}

/// The row counts, which reveal a snapshot that was cut off between frames.
#[derive(Serialize, Deserialize)]
pub(super) struct EndRow {
    pub(super) nodes: u64,
    pub(super) jobs: u64,
    pub(super) evals: u64,
    pub(super) deployments: u64,
    pub(super) allocs: u64,
}

/// An allocation; its fields are stored in this order, without names. `alloc_decoder` reads them in that order.
#[derive(Serialize, Deserialize)]
pub(super) struct AllocRow {
    pub(super) id: AllocId,
    pub(super) eval: EvalId,
    pub(super) node: NodeId,
    /// None if it is the name that the node has.
    pub(super) node_name: Option<Name>,
    /// Position of its job version.
    pub(super) job: u32,
    pub(super) group: Name,
    pub(super) index: u32,
    pub(super) assigned: Assigned,
    pub(super) desired: DesiredStatus,
    pub(super) reason: StopReason,
    pub(super) client: ClientStatus,
    pub(super) client_description: Name,
    pub(super) tasks: Arc<TaskStates>,
    pub(super) deployment: DeploymentId,
    pub(super) health: Option<DeploymentHealth>,
    pub(super) previous: AllocId,
    pub(super) next: AllocId,
    pub(super) followup_eval: EvalId,
    /// Position of its pass.
    pub(super) pass: u32,
    pub(super) scores: Vec<NodeScore>,
    pub(super) coalesced_failures: u32,
    pub(super) rare: Option<Box<AllocRare>>,
    pub(super) create_time: Timestamp,
    pub(super) modify_time: Timestamp,
    pub(super) create_index: u64,
    pub(super) modify_index: u64,
    pub(super) alloc_modify_index: u64,
}

impl AllocRow {
    pub(super) fn of(alloc: &Alloc, job: u32, pass: u32, node_name: Option<Name>) -> Self {
        Self {
            id: alloc.id,
            eval: alloc.eval,
            node: alloc.node,
            node_name,
            job,
            group: Name::clone(&alloc.group),
            index: alloc.index,
            assigned: alloc.assigned.clone(),
            desired: alloc.desired,
            reason: alloc.reason,
            client: alloc.client,
            client_description: Name::clone(&alloc.client_description),
            tasks: Arc::clone(&alloc.tasks),
            deployment: alloc.deployment,
            health: alloc.health,
            previous: alloc.previous,
            next: alloc.next,
            followup_eval: alloc.followup_eval,
            pass,
            scores: alloc.metrics.scores.clone(),
            coalesced_failures: alloc.metrics.coalesced_failures,
            rare: alloc.rare.clone(),
            create_time: alloc.create_time,
            modify_time: alloc.modify_time,
            create_index: alloc.create_index,
            modify_index: alloc.modify_index,
            alloc_modify_index: alloc.alloc_modify_index,
        }
    }

    /// Replaces the texts that most allocations repeat by shared ones.
    pub(super) fn share_texts(&mut self, texts: &mut Texts) {
        texts.share(&mut self.group);
        texts.share(&mut self.client_description);
        texts.share_tasks(&mut self.tasks);
    }

    pub(super) fn into_alloc(self, job: Arc<Job>, node_name: Name, metrics: Arc<AllocMetric>) -> Alloc {
        Alloc {
            id: self.id,
            eval: self.eval,
            node: self.node,
            node_name,
            job,
            group: self.group,
            index: self.index,
            assigned: self.assigned,
            desired: self.desired,
            reason: self.reason,
            client: self.client,
            client_description: self.client_description,
            tasks: self.tasks,
            deployment: self.deployment,
            health: self.health,
            previous: self.previous,
            next: self.next,
            followup_eval: self.followup_eval,
            metrics,
            rare: self.rare,
            create_time: self.create_time,
            modify_time: self.modify_time,
            create_index: self.create_index,
            modify_index: self.modify_index,
            alloc_modify_index: self.alloc_modify_index,
        }
    }
}
