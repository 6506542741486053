//! The root of the state: every table, the index of its last change, and the region's clock.

use std::sync::Arc;

use imbl::{OrdMap, OrdSet};
use model::{
    Alloc, AllocId, AutopilotConfig, Deployment, DeploymentId, DynamicVolume, Eval, EvalId, Intention, Job,
    JobKey, JobLimits, JobSubmission, Name, Namespace, Node, NodeId, NodePool, Quota, QuotaUse,
    ReplicationSource, RootKey, RootKeyId, SchedulerConfig, ServiceKey, ServiceRegistration, Timestamp,
    Variable, VariableKey, VolumeClaim,
};

use crate::Table;
use crate::alloc_index::AllocIndex;
use crate::apply::Restoring;
use crate::columns::NodeColumns;
use crate::tables::{
    AclTables, CsiTable, DeviceDemand, Interrupted, JobLinks, JobRecord, JobSummary, NameKey, NamespaceUse,
    Orders, Rebalance, Versions,
};
use crate::texts::Texts;

/// Every table of one region at one index.
#[derive(Debug, Clone)]
pub struct State {
    /// Last index that was applied, as clients see it: the log's index plus [`State::base`].
    pub index: u64,
    /// Raised when a snapshot is restored, so that indexes never go back.
    pub base: u64,
    /// Index at which a saved state became this one; 0 when none did. Whatever a client read before is older, even
    /// where single records have lower indexes.
    pub restored: u64,
    /// The latest date of any entry since the clock was last rewound.
    pub now: Timestamp,
    /// Name of the last group of plans that was committed; 0 before the first.
    pub last_plans: u64,
    /// The highest feature level of any entry so far: only servers that know it can keep this state.
    pub level: u8,
    /// Id of the cluster, given by its first entry; empty before.
    pub cluster_id: Name,
    /// The cluster that this region has last replicated.
    pub replication_source: Option<Arc<ReplicationSource>>,
    /// Index of the last change of each table.
    pub indexes: Indexes,
    /// The cluster's scheduler configuration.
    pub config: Arc<SchedulerConfig>,
    /// The settings by which the servers maintain their own group.
    pub autopilot: Arc<AutopilotConfig>,
    /// The number of recent versions kept of each job.
    pub tracked_versions: usize,

    pub(crate) acl: AclTables,
    pub(crate) namespaces: OrdMap<Name, Arc<Namespace>>,
    pub(crate) node_pools: OrdMap<Name, Arc<NodePool>>,
    pub(crate) quotas: OrdMap<Name, Arc<Quota>>,
    /// The allocations' usage of each quota.
    pub(crate) quota_uses: OrdMap<Name, QuotaUse>,
    /// The part of each service in those, if it has any.
    pub(crate) service_quota_uses: OrdMap<JobKey, QuotaUse>,
    /// Empty unless fair shares are on.
    pub(crate) namespace_uses: OrdMap<Name, NamespaceUse>,
    pub(crate) nodes: OrdMap<NodeId, Arc<Node>>,
    pub(crate) jobs: OrdMap<JobKey, Arc<Job>>,
    /// Jobs that run on every feasible node: each node that comes has them looked at.
    pub(crate) system_jobs: OrdSet<JobKey>,
    /// Every version that is kept, the current one included.
    pub(crate) job_versions: OrdMap<JobKey, Versions<Job>>,
    pub(crate) job_children: OrdMap<JobKey, OrdSet<JobKey>>,
    /// Pairs of a job that a `depends_on` block names and the job that has the block.
    pub(crate) job_dependents: OrdSet<(JobKey, JobKey)>,
    pub(crate) job_records: OrdMap<JobKey, Arc<JobRecord>>,
    /// Children by parent and idempotency token.
    pub(crate) dispatch_tokens: OrdMap<JobKey, OrdMap<Name, JobKey>>,
    pub(crate) job_summaries: OrdMap<JobKey, Arc<JobSummary>>,
    pub(crate) submissions: OrdMap<JobKey, Versions<JobSubmission>>,
    pub(crate) evals: OrdMap<EvalId, Arc<Eval>>,
    /// Blocked evaluations for which room is held.
    pub(crate) holding_evals: OrdSet<EvalId>,
    pub(crate) allocs: OrdMap<AllocId, Arc<Alloc>>,
    pub(crate) allocs_by_node: AllocIndex<NodeId>,
    pub(crate) allocs_by_eval: AllocIndex<EvalId>,
    pub(crate) allocs_by_deployment: AllocIndex<DeploymentId>,
    /// Those of `allocs_by_deployment` that failed or were found unhealthy.
    pub(crate) failing_allocs: AllocIndex<DeploymentId>,
    pub(crate) interrupted: Interrupted,
    /// The number of each job's allocations that [`may_be_down`](crate::tables::may_be_down).
    pub(crate) maybe_down: OrdMap<JobKey, usize>,
    /// The allocations of each job that [await a reschedule](crate::tables::awaits_reschedule).
    pub(crate) awaiting_reschedule: OrdMap<JobKey, OrdSet<AllocId>>,
    /// The jobs whose current version [`is_unproven`](crate::tables::is_unproven).
    pub(crate) unproven: OrdSet<JobKey>,
    pub(crate) deployments: OrdMap<DeploymentId, Arc<Deployment>>,
    pub(crate) services: OrdMap<AllocId, Arc<Vec<ServiceRegistration>>>,
    pub(crate) services_by_name: OrdSet<NameKey>,
    /// By destination, then source.
    pub(crate) intentions: OrdMap<(ServiceKey, ServiceKey), Arc<Intention>>,
    pub(crate) volumes: OrdMap<Name, Arc<DynamicVolume>>,
    pub(crate) volume_claims: OrdMap<Name, Arc<VolumeClaim>>,
    pub(crate) csi: CsiTable,
    pub(crate) job_links: OrdMap<JobKey, JobLinks>,
    pub(crate) orders: Orders,
    pub(crate) variables: OrdMap<VariableKey, Arc<Variable>>,
    pub(crate) root_keys: OrdMap<RootKeyId, Arc<RootKey>>,
    pub(crate) rebalance: Option<Arc<Rebalance>>,
    pub(crate) columns: NodeColumns,
    pub(crate) device_demand: Arc<DeviceDemand>,
    /// Pieces of a saved state on their way.
    pub(crate) restoring: Option<Arc<Restoring>>,
    /// Texts that records share; no part of the state's meaning.
    pub(crate) texts: Texts,
}

/// Index of the last change of each table.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Indexes([u64; Table::COUNT]);

impl Indexes {
    /// Index of the last change of `table`.
    #[must_use]
    pub const fn of(&self, table: Table) -> u64 {
        self.0[table as usize]
    }

    /// Index of the last change of any of `tables`.
    #[must_use]
    pub fn newest(&self, tables: &[Table]) -> u64 {
        tables.iter().map(|&table| self.of(table)).max().unwrap_or(0)
    }

    /// The index of every table, in the order of [`Table`]. Tables that 0.2 lacks are left out until they are used, so that
    /// servers of both versions write the same bytes.
    pub(crate) fn all(&self) -> &[u64] {
        const IN_RELEASES: usize = Table::Checks as usize;
        let used = self.0.iter().rposition(|index| *index != 0).map_or(0, |last| last + 1);
        &self.0[..used.max(IN_RELEASES)]
    }

    /// Indexes that were written in that order; tables that were unknown then have none.
    pub(crate) fn from_all(indexes: &[u64]) -> Self {
        let mut all = [0; Table::COUNT];
        for (slot, index) in all.iter_mut().zip(indexes) {
            *slot = *index;
        }
        Self(all)
    }

    pub(crate) fn set(&mut self, table: Table, index: u64) {
        self.0[table as usize] = index;
    }
}

impl Default for State {
    fn default() -> Self {
        Self::new()
    }
}

impl State {
    /// The state of a region before its first entry: namespace `default`, node pools `default` and `all`.
    #[must_use]
    pub fn new() -> Self {
        let namespace = Namespace {
            name: "default".to_owned(),
            description: "Default shared namespace".to_owned(),
            ..Namespace::default()
        };
        let mut namespaces = OrdMap::new();
        namespaces.insert(Name::from("default"), Arc::new(namespace));
        Self {
            index: 0,
            base: 0,
            restored: 0,
            now: Timestamp::NEVER,
            last_plans: 0,
            level: 0,
            cluster_id: Name::from(""),
            replication_source: None,
            indexes: Indexes::default(),
            config: Arc::new(SchedulerConfig::initial()),
            autopilot: Arc::new(AutopilotConfig::default()),
            tracked_versions: JobLimits::DEFAULT_TRACKED_VERSIONS,
            acl: AclTables::default(),
            namespaces,
            node_pools: built_in_pools(),
            quotas: OrdMap::new(),
            quota_uses: OrdMap::new(),
            service_quota_uses: OrdMap::new(),
            namespace_uses: OrdMap::new(),
            nodes: OrdMap::new(),
            jobs: OrdMap::new(),
            system_jobs: OrdSet::new(),
            job_versions: OrdMap::new(),
            job_children: OrdMap::new(),
            job_dependents: OrdSet::new(),
            job_records: OrdMap::new(),
            dispatch_tokens: OrdMap::new(),
            job_summaries: OrdMap::new(),
            submissions: OrdMap::new(),
            evals: OrdMap::new(),
            holding_evals: OrdSet::new(),
            interrupted: Interrupted::new(),
            maybe_down: OrdMap::new(),
            awaiting_reschedule: OrdMap::new(),
            unproven: OrdSet::new(),
            allocs: OrdMap::new(),
            allocs_by_node: AllocIndex::default(),
            allocs_by_eval: AllocIndex::default(),
            allocs_by_deployment: AllocIndex::default(),
            failing_allocs: AllocIndex::default(),
            deployments: OrdMap::new(),
            services: OrdMap::new(),
            services_by_name: OrdSet::new(),
            intentions: OrdMap::new(),
            volumes: OrdMap::new(),
            volume_claims: OrdMap::new(),
            csi: CsiTable::default(),
            job_links: OrdMap::new(),
            orders: Orders::default(),
            variables: OrdMap::new(),
            root_keys: OrdMap::new(),
            rebalance: None,
            columns: NodeColumns::default(),
            device_demand: Arc::default(),
            restoring: None,
            texts: Texts::default(),
        }
    }
}

fn built_in_pools() -> OrdMap<Name, Arc<NodePool>> {
    let mut node_pools = OrdMap::new();
    for (name, description) in
        [("all", "Node pool with all nodes in the cluster."), ("default", "Default node pool.")]
    {
        let pool =
            NodePool { name: name.to_owned(), description: description.to_owned(), ..NodePool::default() };
        node_pools.insert(Name::from(name), Arc::new(pool));
    }
    node_pools
}
