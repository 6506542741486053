//! Decides whether an allocation is healthy, by the states of its tasks: deployments and drains wait for that.
//!
//! ```text
//!             every task runs            for min_healthy_time
//!  undecided ────────────────▶ settling ─────────────────────▶ healthy
//!     │  ▲                        │
//!     │  └── a task is restarted ─┘
//!     └──── a task failed, or healthy_deadline is over ───────▶ unhealthy
//! ```
//!
//! The decision is made once, but a rolling restart may overrule a failure.
//! An allocation that is stopped before counts as unhealthy, unless it was still being prepared.
//! Unless the group says `health_check = "task_states"`, it settles only while the checks of its services pass.

use model::{Migrate, MigrateHealth, Nanos, Now, Timestamp, Update, UpdateHealth, Uptime};

/// The facts that an allocation's health depends on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct HealthInput {
    /// Every task that should run does, and those that only prepare have ended well.
    pub all_running: bool,
    /// A task failed for good.
    pub any_failed: bool,
    /// Restarts of all tasks taken together.
    pub restarts: u32,
    /// Every check that counts passes.
    pub checks_pass: bool,
}

/// The reason that an allocation is unhealthy, as its task events word it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unhealthy {
    /// A task failed.
    TaskFailed,
    /// It was not healthy in time.
    Deadline,
}

/// The conditions for an allocation to count as healthy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct HealthRules {
    /// The time for which it must stay healthy.
    pub min_healthy: Nanos,
    /// The time allowed for becoming healthy.
    pub deadline: Nanos,
    /// Whether a person says so, and nobody else.
    pub manual: bool,
    /// Whether the checks of its services count.
    pub with_checks: bool,
}

impl From<&Update> for HealthRules {
    fn from(update: &Update) -> Self {
        Self {
            min_healthy: update.min_healthy_time,
            deadline: update.healthy_deadline,
            manual: update.health_check == UpdateHealth::Manual,
            with_checks: update.health_check != UpdateHealth::TaskStates,
        }
    }
}

impl From<&Migrate> for HealthRules {
    fn from(migrate: &Migrate) -> Self {
        Self {
            min_healthy: migrate.min_healthy_time,
            deadline: migrate.healthy_deadline,
            manual: false,
            with_checks: migrate.health_check != MigrateHealth::TaskStates,
        }
    }
}

/// The machine.
#[derive(Debug, Clone)]
pub struct HealthMachine {
    rules: HealthRules,
    deadline: Uptime,
    since: Option<Uptime>,
    restarts: u32,
    decided: Option<(bool, Timestamp)>,
    /// An earlier agent may have decided.
    taken_over: bool,
}

impl HealthMachine {
    /// Watches an allocation that starts now, by the rules of its group.
    #[must_use]
    pub fn new(now: Uptime, rules: HealthRules) -> Self {
        Self {
            rules,
            deadline: now + rules.deadline,
            since: None,
            restarts: 0,
            decided: None,
            taken_over: false,
        }
    }

    /// Watches an allocation that an earlier agent watched before. If that found it healthy, the verdict stands.
    #[must_use]
    pub fn taken_over(mut self, healthy_at: Option<Timestamp>) -> Self {
        self.taken_over = true;
        self.decided = healthy_at.map(|time| (true, time));
        self
    }

    /// The allocation begins now: it waited for another one before.
    pub fn begin(&mut self, now: Uptime) {
        self.deadline = now + self.rules.deadline;
    }

    /// Returns the rules that it decides by.
    #[must_use]
    pub const fn rules(&self) -> HealthRules {
        self.rules
    }

    /// Returns the verdict and its time.
    #[must_use]
    pub const fn decided(&self) -> Option<(bool, Timestamp)> {
        self.decided
    }

    /// Returns the time of its next check.
    #[must_use]
    pub fn wake_at(&self) -> Option<Uptime> {
        if self.rules.manual || self.decided.is_some() {
            return None;
        }
        Some(self.since.map_or(self.deadline, |since| (since + self.rules.min_healthy).min(self.deadline)))
    }

    /// The allocation is stopped: it will not become healthy any more.
    pub const fn give_up(&mut self, now: Timestamp) {
        if !self.rules.manual && !self.taken_over && self.decided.is_none() {
            self.decided = Some((false, now));
        }
    }

    /// The allocation has proved healthy after a restart, which overrules an earlier failure. The restart may have ignored checks
    /// that count here. The verdict keeps its date, since servers would drop a new one from a clock that is ahead.
    pub(crate) const fn overrule_failure(&mut self, input: HealthInput) {
        if let Some((healthy, _)) = &mut self.decided {
            *healthy |= input.checks_pass || !self.rules.with_checks;
        }
    }

    /// Looks at the allocation as it is now; returns why, when it has just been found unhealthy.
    pub fn look(&mut self, now: Now, input: HealthInput) -> Option<Unhealthy> {
        if self.rules.manual || self.decided.is_some() {
            return None;
        }
        if input.any_failed {
            self.decided = Some((false, now.date));
            return Some(Unhealthy::TaskFailed);
        }
        if input.restarts != self.restarts {
            self.restarts = input.restarts;
            self.since = None;
        }
        let settled = input.all_running && (input.checks_pass || !self.rules.with_checks);
        self.since = if settled { Some(self.since.unwrap_or(now.uptime)) } else { None };
        if self.since.is_some_and(|since| now.uptime.since(since) >= self.rules.min_healthy) {
            self.decided = Some((true, now.date));
            return None;
        }
        if now.uptime >= self.deadline {
            self.decided = Some((false, now.date));
            return Some(Unhealthy::Deadline);
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_is_overruled_only_while_its_checks_pass_and_keeps_its_date() {
        let rules =
            HealthRules { min_healthy: Nanos::ZERO, deadline: Nanos::ZERO, manual: false, with_checks: true };
        let mut health = HealthMachine::new(Uptime::default(), rules);
        health.give_up(Timestamp(1));

        for checks_pass in [false, true] {
            health.overrule_failure(HealthInput {
                all_running: true,
                any_failed: false,
                restarts: 1,
                checks_pass,
            });
            assert_eq!(health.decided(), Some((checks_pass, Timestamp(1))));
        }
    }
}
