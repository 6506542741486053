//! Services that are offered now, the checks that run, and the meaning of their results.

use model::{CheckReport, Name, Now, RunState, ServiceInstance};

use super::Action;
use super::machine::{AllocMachine, Stage};
use crate::offer::{CheckOutcome, CheckRules, CheckTrack, Offer};
use crate::{Phase, task};

impl AllocMachine {
    /// The services that are offered now.
    pub(super) fn instances(&self) -> Vec<ServiceInstance> {
        let with_results = |offer: &Offer| {
            let checks = offer.checks.iter().filter_map(|check| self.check_report(check)).collect();
            Some(ServiceInstance { checks, ..offer.instance.clone()? })
        };
        self.offered().filter_map(with_results).collect()
    }

    fn check_report(&self, check: &CheckRules) -> Option<CheckReport> {
        let initial = check.initial?;
        let health = self.checks.get(&check.id).and_then(CheckTrack::health).unwrap_or(initial);
        Some(CheckReport { name: Name::clone(&check.name), health })
    }

    fn offered(&self) -> impl Iterator<Item = &Offer> {
        let group = self.stage == Stage::Running
            && self.stop_cause().is_none()
            && !self.is_main_dead()
            && self.tasks.iter().any(|task| task.state().state == RunState::Running);
        self.rules.offers.iter().filter(move |offer| match &offer.task {
            None => group && !self.withdrawn,
            Some(name) => group && self.task(name).is_some_and(task::TaskMachine::is_serving),
        })
    }

    /// Whether a restart interrupts the group's services: one of the leader or of all main tasks, until the last old
    /// process is gone. The restart of a helper, such as a log shipper, does not.
    pub(super) fn is_restarting(&self) -> bool {
        let main = || self.tasks.iter().filter(|task| task.rules().phase == Phase::Main);
        let none_serves = !main().any(task::TaskMachine::is_serving);
        let is_going_down =
            |task: &task::TaskMachine| task.is_withdrawn() && task.state().state == RunState::Running;

        main().any(|task| task.is_withdrawn() && (none_serves || task.rules().leader))
            || (self.withdrawn && self.tasks.iter().any(is_going_down))
    }

    /// Has exactly the checks of what is offered run.
    pub(super) fn run_checks(&mut self, actions: &mut Vec<Action>) {
        let wanted: Vec<Name> =
            self.offered().flat_map(|offer| &offer.checks).map(|check| check.id.clone()).collect();
        if wanted.len() == self.checks.len() && wanted.iter().all(|id| self.checks.contains_key(id)) {
            return;
        }
        self.checks.retain(|id, _| wanted.contains(id));
        for id in &wanted {
            self.checks.entry(id.clone()).or_default();
        }
        actions.push(Action::RunChecks(wanted));
    }

    /// Whether every service can be registered, and every check that counts has passed the last time.
    pub(super) fn checks_pass(&self) -> bool {
        let mut counting =
            self.rules.offers.iter().flat_map(|offer| &offer.checks).filter(|check| check.counts);
        self.rules.offers.iter().all(|offer| offer.instance.is_some())
            && counting.all(|check| self.checks.get(&check.id).is_some_and(|track| track.is_passing()))
    }

    /// Notes the result of a check, and restarts tasks when it failed too often.
    pub(super) fn checked(&mut self, now: Now, id: &Name, outcome: CheckOutcome, actions: &mut Vec<Action>) {
        let all = self.rules.offers.iter().flat_map(|offer| &offer.checks);
        let Some(CheckRules { name, restart, .. }) = all.into_iter().find(|check| check.id == *id).cloned()
        else {
            return;
        };
        let tasks = restart.as_ref().map(|rules| rules.tasks.clone()).unwrap_or_default();
        let started = tasks.iter().filter_map(|name| self.task(name)?.last_start()).max();
        // A result that comes after the check was ended.
        let Some(track) = self.checks.get_mut(id) else { return };
        if track.note(now.uptime, started, restart.as_ref(), outcome) {
            let reason =
                Name::from(format!("{}: check {:?} unhealthy", model::TaskEventKind::FAILED_CHECK, &*name));
            self.order_restart(|task| task.is_serving() && tasks.contains(&task.rules().name), actions);
            for task in tasks {
                self.tell_task(now, &task, task::Event::Unhealthy { reason: reason.clone() }, actions);
            }
        }
    }
}
