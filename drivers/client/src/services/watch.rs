//! Making one check again and again, for as long as its machine wants it.

use std::sync::Arc;
use std::time::Duration;

use lifecycle::alloc::Event;
use lifecycle::offer::CheckOutcome;
use model::{AllocId, Name, RunState, Timestamp};

use super::CheckSpec;
use super::check::{CheckKind, Outcome, make};
use super::consul_checks::ResultReader;
use crate::clock;
use crate::shared::Shared;
use crate::shared::checks::{CheckResult, CheckStatus, Results};

const START_POLL: Duration = Duration::from_millis(250);
/// Time between two attempts to connect to a task that is starting.
const PORT_POLL: Duration = Duration::from_millis(40);

/// A check that is made again and again.
pub(crate) struct Watch {
    shared: Arc<Shared>,
    alloc: AllocId,
    spec: CheckSpec,
    key: Name,
    verdict: Verdict,
    /// Whether the task has not answered yet, and its check is repeated as soon as it passes.
    is_starting: bool,
    /// Set if Consul runs the check.
    consul: Option<ResultReader>,
}

/// The settled status of a check: a single differing result may be an outlier.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Verdict {
    passing: bool,
    /// Results in a row that say otherwise.
    against: u32,
}

impl Verdict {
    /// Takes a result; `turns_after` says how many of them in a row count.
    fn after(self, passing: bool, turns_after: (u32, u32)) -> Self {
        let needed = if passing { turns_after.0 } else { turns_after.1 };
        match self.against + 1 {
            _ if passing == self.passing => Self { against: 0, ..self },
            against if against >= needed => Self { passing, against: 0 },
            against => Self { against, ..self },
        }
    }
}

impl Watch {
    /// A check of an allocation that has not been made yet.
    pub(crate) fn new(shared: Arc<Shared>, alloc: AllocId, spec: CheckSpec) -> Self {
        shared.checks.note(alloc, &spec, None, clock::now());
        let consul = spec.run_by_consul.then(|| ResultReader::new(&shared, &spec));
        let is_starting =
            shared.config.eager_checks && matches!(spec.kind, CheckKind::Tcp(_) | CheckKind::Http { .. });
        Self { shared, alloc, key: spec.key(), spec, consul, is_starting, verdict: Verdict::default() }
    }

    /// Waits until the task of a script has started. A group's checks begin as soon as any of its tasks runs.
    pub(crate) async fn await_task(&self) {
        let CheckKind::Script(script) = &self.spec.kind else { return };
        let is_pending = || {
            let Some(view) = self.shared.allocs.get(self.alloc) else { return false };
            view.tasks.iter().any(|(name, state)| **name == *script.task && *state == RunState::Pending)
        };

        while is_pending() {
            tokio::time::sleep(START_POLL).await;
        }
    }

    /// Makes the check or waits for Consul's result, and returns what its machine is to know.
    pub(crate) async fn make(&mut self) -> Event {
        let result = match &mut self.consul {
            Some(consul) => Some(consul.next(&self.spec.kind).await),
            None => self.probe().await,
        };
        let outcome = match &result {
            Some(result) if result.passing => CheckOutcome::Passed,
            Some(result) if result.warning => CheckOutcome::Warned,
            Some(_) => CheckOutcome::Failed,
            None => CheckOutcome::Undecided,
        };

        if result.is_some() {
            self.shared.checks.note(self.alloc, &self.spec, result, clock::now());
        }
        Event::Checked { check: Name::clone(&self.key), outcome }
    }

    /// Returns none for a success that is not yet enough to pass. Reporting it as a failure would turn a healthy
    /// service critical whenever the agent restarts.
    async fn probe(&mut self) -> Option<Outcome> {
        let simulated = self.shared.is_simulated();
        let mut outcome =
            if simulated { Outcome::simulated() } else { make(&self.shared, self.alloc, &self.spec).await };
        self.is_starting &= !outcome.is_answer();
        self.verdict = self.verdict.after(outcome.passing, self.spec.turns_after);
        let passing = self.verdict.passing;
        if outcome.passing && !passing {
            return None;
        }

        outcome.passing = passing;
        outcome.warning |=
            passing && self.spec.warns_after.is_some_and(|failures| self.verdict.against >= failures);
        Some(outcome)
    }

    /// Waits until it is time for the next one.
    pub(crate) async fn rest(&mut self) {
        match &mut self.consul {
            Some(consul) => consul.rest(self.spec.interval).await,
            None if self.is_starting => {
                let _ = tokio::time::timeout(self.spec.interval, self.await_first_success()).await;
            }
            None => tokio::time::sleep(self.spec.interval).await,
        }
    }

    /// Probes until the task answers, and returns only if it passes. Failures between intervals count for nothing.
    async fn await_first_success(&self) {
        loop {
            tokio::time::sleep(PORT_POLL).await;
            match make(&self.shared, self.alloc, &self.spec).await {
                outcome if outcome.passing => return,
                outcome if outcome.is_answer() => return std::future::pending().await,
                _ => {}
            }
        }
    }
}

impl Results {
    /// Notes what a check found; none as long as it has not been made.
    fn note(&self, alloc: AllocId, spec: &CheckSpec, outcome: Option<Outcome>, at: Timestamp) {
        let status = match &outcome {
            None => CheckStatus::Pending,
            Some(outcome) if outcome.passing => CheckStatus::Success,
            Some(_) => CheckStatus::Failure,
        };
        let Outcome { warning, status_code, output, .. } =
            outcome.unwrap_or_else(|| Outcome::failed(String::new()));
        let result = CheckResult {
            id: Name::clone(&spec.id),
            check: Name::clone(&spec.name),
            service: Name::clone(&spec.service),
            task: Name::clone(&spec.task),
            group: Name::clone(&spec.group),
            counts: spec.counts,
            status,
            warning,
            status_code,
            output,
            at,
        };
        self.0.lock().entry(alloc).or_default().insert(Name::clone(&spec.id), result);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_check_turns_after_so_many_results_in_a_row() {
        let mut verdict = Verdict::default();
        let mut seen = String::new();
        for result in "++-+++--+---".chars() {
            verdict = verdict.after(result == '+', (2, 3));
            seen.push(if verdict.passing { '+' } else { '-' });
        }
        assert_eq!(seen, "-++++++++++-");
        assert!(Verdict::default().after(true, (1, 1)).passing);
    }
}
