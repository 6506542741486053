//! Changes in the health of service instances, so that an outage which ends by itself leaves a trace.

use model::{AllocId, Name, ServiceHealth, ServiceInstance};
use state::{Command, State};

use crate::Action;

/// An instance that a report gives another health.
#[derive(Debug)]
pub(super) struct HealthChange {
    pub(super) alloc: AllocId,
    instance: Name,
    before: ServiceHealth,
}

/// Returns the changes that a command reports, given the state before it.
pub(super) fn reported(state: &State, command: &Command) -> Vec<HealthChange> {
    let Command::UpdateAllocs { updates, .. } = command else { return Vec::new() };
    let mut changes = Vec::new();
    for update in updates {
        for instance in update.services.iter().filter(|instance| !instance.checks.is_empty()) {
            if let Some(before) = registered(state, update.id, &instance.id).map(ServiceInstance::health)
                && before != instance.health()
            {
                changes.push(HealthChange { alloc: update.id, instance: instance.id.clone(), before });
            }
        }
    }
    changes
}

impl HealthChange {
    /// Puts it into words, given the state after it. A check that fails before it has ever passed belongs to a start.
    pub(super) fn describe(&self, state: &State) -> Option<(Action, String)> {
        let instance = registered(state, self.alloc, &self.instance)?;
        if self.before.gets_traffic() {
            return Some((Action::CheckFailed, instance.failing_check()?));
        }
        (self.before == ServiceHealth::Critical && instance.health().gets_traffic())
            .then(|| (Action::CheckPassed, format!("service {:?} passes its checks", instance.name)))
    }
}

fn registered<'a>(state: &'a State, alloc: AllocId, id: &str) -> Option<&'a ServiceInstance> {
    state
        .services_of_alloc(alloc)
        .iter()
        .map(|service| &service.instance)
        .find(|instance| *instance.id == *id)
}
