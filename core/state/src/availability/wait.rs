//! The instance that an operation waits for.

use std::fmt;

use model::{Alloc, Deployment, DeploymentStatus, EvalTrigger, Nanos, Timestamp};

use super::{Availability, Condition, HealthBlock};
use crate::State;

/// The time for which an instance may start or settle before that is worth a message.
const ROUTINE: Nanos = Nanos::from_secs(30);

/// The cause of a wait. It displays as the object of "waiting for".
#[derive(Debug, Clone, Copy)]
pub enum Wait<'a> {
    /// An allocation is not available.
    Instance(&'a Alloc, Condition),
    /// An instance has no allocation.
    Missing {
        /// The ID of its job.
        job: &'a str,
        /// Its group.
        group: &'a str,
        /// Its number.
        index: u32,
    },
}

impl Wait<'_> {
    /// Whether it is the ordinary pause between two steps of an operation.
    #[must_use]
    pub fn is_routine(&self, now: Timestamp) -> bool {
        use Condition::{Leaving, Restarting, Starting, Unproven};
        match self {
            Self::Instance(alloc, Starting | Restarting | Unproven) => now.since(alloc.modify_time) < ROUTINE,
            Self::Instance(_, condition) => *condition == Leaving,
            Self::Missing { .. } => false,
        }
    }
}

impl fmt::Display for Wait<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Instance(alloc, condition) => {
                write!(f, "{} (allocation {}), which {condition}", alloc.name(), alloc.id.short())
            }
            Self::Missing { job, group, index } => write!(f, "{job}.{group}[{index}], which is not placed"),
        }
    }
}

impl State {
    /// Returns the instance that keeps a deployment from its next step, unless that is only the health of its last step.
    #[must_use]
    pub fn deployment_wait(&self, deployment: &Deployment) -> Option<Wait<'_>> {
        let is_between_steps = |group: &model::DeploymentGroup| {
            group.placed == group.healthy + group.unhealthy && group.healthy < group.desired_total
        };
        let mut idle = deployment.groups.iter().filter(|(_, group)| is_between_steps(group)).peekable();
        if deployment.status != DeploymentStatus::Running || deployment.requires_promotion() {
            return None;
        }
        idle.peek()?;
        // The scheduler polls while it waits. Otherwise the next step is on its way, and the job need not be counted.
        self.open_evals_of_job(&deployment.job).find(|eval| eval.trigger == EvalTrigger::RollingUpdate)?;

        let groups = Availability::of_job(HealthBlock::Update, self, self.now, self.job(&deployment.job)?);
        idle.filter_map(|(name, _)| groups.get(name)?.wait()).find(|wait| match wait {
            Wait::Instance(alloc, _) => alloc.health.is_some_and(|health| health.healthy == Some(true)),
            // The evaluation reports what it could not place.
            Wait::Missing { .. } => false,
        })
    }
}
