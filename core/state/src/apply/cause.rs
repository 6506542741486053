//! Causes of entries, in one word: who follows changes gets it with each of them.

use super::Command;

/// The subject of an entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cause {
    /// Plans of the scheduler.
    Plan,
    /// Reports of clients about their allocations.
    Reports,
    /// Desired transitions of allocations: to move, to restart elsewhere.
    Transitions,
    /// The registration of jobs.
    Registration,
    /// The end of a job.
    Deregistration,
    /// The outcomes of evaluations.
    Evaluations,
    /// The status of a deployment.
    DeploymentStatus,
    /// The promotion of canaries.
    Promotion,
    /// Decisions of people about the health of allocations.
    Health,
    /// A drain.
    Drain,
    /// Whether a node takes allocations.
    Eligibility,
    /// What a node offers: its fingerprint, or a dynamic volume.
    NodeRegistration,
    /// A note on a job that leaves its specification alone: a tag, its stability, a scaling message.
    Annotation,
    /// Something else, which the changes themselves say.
    Other,
}

impl Cause {
    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "most commands are about one thing, which their changes name"
    )]
    pub(super) const fn of(command: &Command) -> Self {
        match command {
            Command::ApplyPlans(_) => Self::Plan,
            Command::UpdateAllocs { .. } => Self::Reports,
            Command::SetAllocTransitions { .. } | Command::Rebalance(_) => Self::Transitions,
            Command::RegisterJob(_) | Command::RegisterJobs(_) | Command::AdoptJob(_) => Self::Registration,
            Command::DeregisterJob { .. } => Self::Deregistration,
            Command::UpsertEvals(_) => Self::Evaluations,
            Command::SetDeploymentStatus { .. } => Self::DeploymentStatus,
            Command::PromoteDeployment { .. } => Self::Promotion,
            Command::SetAllocHealth { .. } => Self::Health,
            Command::SetNodeDrain { .. } => Self::Drain,
            Command::SetNodeEligibility { .. } => Self::Eligibility,
            Command::RegisterNode { .. } | Command::Volume(_) => Self::NodeRegistration,
            Command::TagJobVersion { .. }
            | Command::UntagJobVersion { .. }
            | Command::SetJobStability { .. }
            | Command::ScaleJob { registration: None, .. } => Self::Annotation,
            _ => Self::Other,
        }
    }
}
