//! Services that an allocation offers, and the checks that tell whether they work.
//!
//! [`Offer`]s are what the client made of the services of a job: names and addresses are final. A group's service is
//! offered while its allocation runs, a task's while the task does; both are withdrawn before anything is stopped.
//! [`CheckTrack`] counts what the checks find.

use model::{Name, Nanos, ServiceHealth, ServiceInstance, Uptime};

use crate::damping::DampedHealth;

/// A service that an allocation offers while its owner runs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Offer {
    /// The task that it belongs to; none for the group.
    pub task: Option<Name>,
    /// The service instance to register. Without one, as when its name is invalid, the allocation's checks do not pass.
    pub instance: Option<ServiceInstance>,
    /// The checks that run while it is offered.
    pub checks: Vec<CheckRules>,
}

/// The settings of a check that the machine needs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CheckRules {
    /// Its id.
    pub id: Name,
    /// Its name in the job.
    pub name: Name,
    /// Whether the health of the allocation depends on it.
    pub counts: bool,
    /// The rules for restarting tasks when it fails.
    pub restart: Option<CheckRestartRules>,
    /// Its health before its first result; `None` if the servers are not to know of it.
    pub initial: Option<ServiceHealth>,
}

/// The rules for restarting tasks when a check fails.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CheckRestartRules {
    /// After so many failures in a row, at least one.
    pub limit: u32,
    /// Failures so soon after the start of the tasks do not count.
    pub grace: Nanos,
    /// Whether a warning is no reason for a restart.
    pub ignore_warnings: bool,
    /// The tasks.
    pub tasks: Vec<Name>,
}

/// One result of a check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CheckOutcome {
    /// It passed, or warned where `on_update` ignores warnings.
    Passed,
    /// It warned.
    Warned,
    /// It failed.
    Failed,
    /// It succeeded, but not yet often enough in a row to pass.
    Undecided,
}

/// The results of a check so far.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct CheckTrack {
    passing: bool,
    failures: u32,
    health: DampedHealth,
}

impl CheckTrack {
    /// Whether it passed the last time.
    pub(crate) const fn is_passing(&self) -> bool {
        self.passing
    }

    /// Returns the health to report; `None` before the first result.
    pub(crate) const fn health(&self) -> Option<ServiceHealth> {
        self.health.reported()
    }

    /// Notes a result; says whether that is one failure too many. `started` is when the newest task started.
    pub(crate) fn note(
        &mut self,
        now: Uptime,
        started: Option<Uptime>,
        rules: Option<&CheckRestartRules>,
        outcome: CheckOutcome,
    ) -> bool {
        self.passing = outcome == CheckOutcome::Passed;
        match outcome {
            CheckOutcome::Passed => self.health.note(now, ServiceHealth::Passing),
            CheckOutcome::Warned => self.health.note(now, ServiceHealth::Warning),
            CheckOutcome::Failed => self.health.note(now, ServiceHealth::Critical),
            CheckOutcome::Undecided => {}
        }

        let is_failure = |rules: &&CheckRestartRules| match outcome {
            CheckOutcome::Passed => false,
            CheckOutcome::Warned => !rules.ignore_warnings,
            CheckOutcome::Failed | CheckOutcome::Undecided => true,
        };
        let Some(rules) = rules.filter(is_failure) else {
            self.failures = 0;
            return false;
        };
        if started.is_some_and(|started| now < started + rules.grace) {
            return false;
        }
        self.failures += 1;
        let too_many = self.failures >= rules.limit.max(1);
        if too_many {
            self.failures = 0;
        }
        too_many
    }
}
