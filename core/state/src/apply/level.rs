//! Feature levels of commands: the one place that says what older servers do not know.
//!
//! Servers of two releases run side by side while a cluster is upgraded. A server that meets an entry beyond its own
//! level stops, so a leader proposes such an entry only when every voter has said that it knows the level.
//!
//! To add a command, raise [`FEATURE_LEVEL`] once a release and give the command its row below. New content of an old
//! command, such as a field that the state must not lose, needs a level as well: its row then looks at the content, as that
//! of `RestorePiece` does. A row never changes once it was released: it decides what a log means.
//!
//! The level of an entry is its first byte, and that of a state the first byte behind a snapshot's magic number, so that
//! older servers refuse both by number.

use model::document::Field;
use model::{AclPolicy, Job};

use super::{
    AclCommand, Command, CsiCommand, JobRegistration, KeyringCommand, QuotaCommand, RestartCommand,
    VariableCommand, VolumeCommand,
};
use crate::snapshot_format::level_of_start;

/// The highest feature level that this version knows.
///
/// | level | release |
/// |---|---|
/// | 0 | 0.1.0 (c7db3fa), whose servers do not tell a level |
/// | 1 | 0.2.0 (f6d9b113) |
/// | 2 | 0.3.0 (209f1e68) |
/// | 3 | 0.4.0, in development: the level of everything new |
pub const FEATURE_LEVEL: u8 = 3;

impl Command {
    /// The feature level that a server needs to carry this command out.
    #[must_use]
    pub fn level(&self) -> u8 {
        match self {
            // A saved state needs what its cluster used; its first piece says it.
            Self::RestorePiece { number: 0, piece, .. } => level_of_start(&piece.0),
            Self::Acl(command) => command.level(),
            Self::Variables(command) => command.level(),
            Self::Keyring(command) => command.level(),
            Self::Volume(command) => command.level(),
            Self::Quota(command) => command.level(),
            Self::Csi(command) => command.level(),
            Self::RegisterJob(registration) => registration.level(),
            Self::RegisterJobs(all) => all.iter().map(JobRegistration::level).max().unwrap_or(0),
            Self::AdoptJob(adoption) => {
                adoption.versions.iter().map(|version| job_level(&version.job)).fold(1, u8::max)
            }
            Self::SetTrackedVersions(_)
            | Self::ResolveDependencies(_)
            | Self::Intention(_)
            | Self::Restart(RestartCommand::Begin { .. } | RestartCommand::Cancel(_)) => 2,
            Self::Restart(RestartCommand::BeginPaced { .. } | RestartCommand::Step { .. })
            | Self::DeregisterJob { enforce_index: Some(_), .. }
            | Self::RewindClock { .. }
            | Self::Rebalance(_) => 3,
            Self::UpsertNamespace(namespace) if namespace.has_job_limits() => 3,
            Self::UpsertNamespace(namespace) if namespace.isolate_network => 2,
            Self::SetSchedulerConfig { config, .. } if config.queue.is_some() => 2,
            Self::InitCluster { .. }
            | Self::SkipLaunch { .. }
            | Self::ScaleJob { .. }
            | Self::DeregisterJob { enforce_index: None, .. }
            | Self::SetJobStability { .. }
            | Self::TagJobVersion { .. }
            | Self::UntagJobVersion { .. }
            | Self::UpsertEvals(_)
            | Self::DeleteEvals(_)
            | Self::ApplyPlans(_)
            | Self::RegisterNode { .. }
            | Self::SetNodeStatus { .. }
            | Self::SetNodeEligibility { .. }
            | Self::SetNodeDrain { .. }
            | Self::AddNodeEvents { .. }
            | Self::PurgeNodes { .. }
            | Self::UpdateAllocs { .. }
            | Self::RemoveService { .. }
            | Self::SetAllocTransitions { .. }
            | Self::SetDeploymentStatus { .. }
            | Self::PromoteDeployment { .. }
            | Self::SetAllocHealth { .. }
            | Self::Gc(_)
            | Self::UpsertNamespace(_)
            | Self::DeleteNamespace(_)
            | Self::UpsertNodePool(_)
            | Self::DeleteNodePool(_)
            | Self::SetSchedulerConfig { .. }
            | Self::ReconcileSummaries
            | Self::SetAutopilotConfig { .. }
            | Self::RestorePiece { .. }
            | Self::RestoreCommit { .. } => 0,
        }
    }
}

impl JobRegistration {
    fn level(&self) -> u8 {
        job_level(&self.job)
    }
}

/// Returns the level that a server needs to store a job without losing any of it.
fn job_level(job: &Job) -> u8 {
    // Every release stores `connect` blocks, but the tasks that servers add for them came with level 2.
    job.key_level().max(if job.has_mesh_proxies() { 2 } else { 0 })
}

impl AclCommand {
    fn level(&self) -> u8 {
        let is_new = |policy: &AclPolicy| policy.rules.contains(acl::WRITE_INTENTIONS);
        match self {
            // An older server would grant nothing of a policy with a capability that it does not know.
            Self::UpsertPolicies(policies) if policies.iter().any(is_new) => 2,
            Self::Bootstrap { .. }
            | Self::UpsertPolicies(_)
            | Self::DeletePolicies(_)
            | Self::UpsertRoles(_)
            | Self::DeleteRoles(_)
            | Self::UpsertTokens(_)
            | Self::DeleteTokens(_)
            | Self::CollectTokens { .. }
            | Self::AddOneTimeToken(_)
            | Self::TakeOneTimeToken(_)
            | Self::UpsertAuthMethods(_)
            | Self::DeleteAuthMethods(_)
            | Self::UpsertBindingRules(_)
            | Self::DeleteBindingRules(_) => 0,
        }
    }
}

impl VariableCommand {
    const fn level(&self) -> u8 {
        match self {
            Self::Write { .. }
            | Self::Delete { .. }
            | Self::Acquire { .. }
            | Self::Renew { .. }
            | Self::Release { .. }
            | Self::Expire { .. }
            | Self::Reseal(_) => 0,
        }
    }
}

impl KeyringCommand {
    const fn level(&self) -> u8 {
        match self {
            Self::Add { .. } | Self::Activate(_) | Self::Rekeyed(_) | Self::Remove { .. } => 0,
        }
    }
}

impl VolumeCommand {
    const fn level(&self) -> u8 {
        match self {
            Self::Upsert(_) | Self::Delete { .. } | Self::Release(_) => 0,
        }
    }
}

impl QuotaCommand {
    const fn level(&self) -> u8 {
        match self {
            Self::Upsert(_) | Self::Delete(_) => 0,
        }
    }
}

impl CsiCommand {
    const fn level(&self) -> u8 {
        match self {
            Self::Register(_) | Self::Deregister { .. } => 0,
            Self::Upsert(_) | Self::Deleted(_) | Self::SetPublication { .. } | Self::Reseal { .. } => 1,
        }
    }
}
