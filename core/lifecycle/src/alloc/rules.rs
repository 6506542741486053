//! Rules of an allocation, from its job and its client.

use std::sync::Arc;

use model::{AllocId, Job, JobKind, Name, Nanos, Now, TaskGroup, Uptime};

use crate::health::{HealthMachine, HealthRules};
use crate::offer::Offer;
use crate::task::TaskRules;

/// The settings of an allocation that its machine needs.
#[derive(Debug, Clone)]
pub struct AllocRules {
    /// Its id.
    pub id: AllocId,
    /// The version of the job that it runs.
    pub job: Arc<Job>,
    /// Its group.
    pub group: Name,
    /// Whether a deployment waits for its health.
    pub in_deployment: bool,
    /// The services of the group and of its tasks, as this client offers them.
    pub offers: Vec<Offer>,
    /// The time at which this client received it.
    pub received: Uptime,
    /// The time from then until its `max_run_duration` begins. None puts that off until it is prepared, as for one that waits for
    /// the work that it has evicted.
    pub run_delay: Option<Nanos>,
    /// Longest kill timeout that the client allows.
    pub max_kill_timeout: Nanos,
}

impl AllocRules {
    pub(super) fn task_group(&self) -> Option<&TaskGroup> {
        self.job.group(&self.group)
    }

    pub(super) fn stop_on_client_after(&self) -> Option<Nanos> {
        self.task_group()?.stop_on_client_after()
    }

    /// Until when it may run.
    pub(super) fn runs_until(&self) -> Option<Uptime> {
        Some(self.received + self.run_delay? + self.task_group()?.max_run_duration?)
    }

    pub(super) fn tasks(&self) -> Vec<TaskRules> {
        let Some(group) = self.task_group() else { return Vec::new() };
        let rules = |task| {
            let mut rules =
                TaskRules::new(self.id, &self.job, task, group.restart.as_ref(), self.max_kill_timeout);
            rules.group_shutdown_delay = group.shutdown_delay.unwrap_or(Nanos::ZERO);
            rules
        };
        group.tasks.iter().map(rules).collect()
    }

    /// Watches whether it becomes healthy, if somebody waits for that: its deployment, or a drain that it moved for.
    pub(super) fn health(&self, now: Now) -> Option<HealthMachine> {
        let group = self.task_group()?;
        let rules = if self.in_deployment {
            group.update.as_ref().map(HealthRules::from)
        } else {
            group.migrate.as_ref().filter(|_| self.job.kind() == JobKind::Service).map(HealthRules::from)
        };
        Some(HealthMachine::new(now.uptime, rules?))
    }

    /// The rules of its deployments, unless a person decides there; then those of a move.
    pub(super) fn health_after_restart(&self) -> HealthRules {
        const DEFAULT: HealthRules = HealthRules {
            min_healthy: Nanos::from_secs(10),
            deadline: Nanos::from_mins(5),
            manual: false,
            with_checks: true,
        };
        let Some(group) = self.task_group() else { return DEFAULT };
        let mut all =
            group.update.iter().map(HealthRules::from).chain(group.migrate.iter().map(HealthRules::from));
        all.find(|rules| !rules.manual && rules.deadline > Nanos::ZERO).unwrap_or(DEFAULT)
    }
}
