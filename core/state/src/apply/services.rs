//! Services: registered by reports of their allocations, gone with them or with their nodes.

use model::{
    Alloc, AllocId, CheckRecovery, LifecycleHook, MAX_SERVICES, Name, NodeId, RunState, SERVICE_ID_PREFIX,
    ServiceHealth, ServiceInstance, ServiceRegistration, Timestamp,
};

use super::{ApplyError, Change, ServiceChange, Table};
use crate::txn::Txn;

/// The feature level from which servers withdraw the services of an allocation as they tell it to stop.
const WITHDRAWS_AT_STOP: u8 = 3;

impl Txn<'_> {
    /// Whether an allocation may offer no services. Its client withdraws them too, but cannot say so during a change of leader,
    /// while its `shutdown_delay` runs out. Poststop tasks start after that, and may have services of their own.
    pub(crate) fn is_withdrawn(&self, alloc: &Alloc) -> bool {
        let is_stopping = self.state.level >= WITHDRAWS_AT_STOP && alloc.desired.is_terminal();
        alloc.client.is_terminal() || (is_stopping && !runs_poststop_task(alloc))
    }

    /// Makes the services of an allocation what its client says. One that has ended or is withdrawn offers none.
    pub(crate) fn set_services(&mut self, alloc: &Alloc, instances: &[ServiceInstance]) {
        let instances = if self.is_withdrawn(alloc) { &[] } else { instances };
        let old = self.state.services_of_alloc(alloc.id);
        if old.is_empty() && instances.is_empty() {
            return;
        }

        let index = self.index();
        let was_up = self.state.alloc(alloc.id).is_some_and(|before| has_come_up(before));
        let register = |instance: &ServiceInstance| {
            let old = old.iter().find(|old| old.instance.id == instance.id);
            let unchanged = old.filter(|old| old.instance.is_registered_as(instance));
            let instance = with_last_results(instance, unchanged.map(|old| &old.instance));
            ServiceRegistration {
                recoveries: old
                    .filter(|_| was_up)
                    .map_or_else(Vec::new, |old| recoveries(old, &instance, self.now())),
                instance,
                create_index: old.map_or(index, |old| old.create_index),
                modify_index: unchanged.map_or(index, |old| old.modify_index),
            }
        };
        let services: Vec<_> = instances.iter().take(MAX_SERVICES).map(register).collect();
        if services == old {
            return;
        }

        let is_same = |(old, new): (&ServiceRegistration, &ServiceRegistration)| {
            old.instance.is_registered_as(&new.instance)
        };
        if old.len() == services.len() && old.iter().zip(&services).all(is_same) {
            self.state.put_check_results(alloc.id, services);
            self.changes.push(Change::Table(Table::Checks));
        } else {
            self.store_services(alloc, services);
        }
    }

    /// Forgets the services of everything on a node that is gone.
    pub(crate) fn forget_services_on(&mut self, node: NodeId) {
        let allocs: Vec<_> = self.state.allocs_on_node(node).cloned().collect();
        for alloc in allocs {
            self.set_services(&alloc, &[]);
        }
    }

    /// Forgets one registration. Its client registers it again with its next report, if it still runs.
    pub(super) fn remove_service(&mut self, namespace: &str, id: &str) -> Result<(), ApplyError> {
        let not_found = || ApplyError::ServiceNotFound(Name::from(id));
        let alloc = alloc_of(id).and_then(|alloc| self.state.alloc(alloc)).ok_or_else(not_found)?;
        let alloc = alloc.clone();
        let mut services = self.state.services_of_alloc(alloc.id).to_vec();
        let found = services.iter().position(|service| *service.instance.id == *id).ok_or_else(not_found)?;
        if alloc.job.namespace != namespace {
            return Err(not_found());
        }
        services.remove(found);
        self.store_services(&alloc, services);
        Ok(())
    }

    fn store_services(&mut self, alloc: &Alloc, services: Vec<ServiceRegistration>) {
        let job = alloc.job_key();
        let change = |service: &ServiceRegistration, gone| {
            let (job, service) = (job.clone(), service.clone());
            Change::Service(Box::new(ServiceChange { job, alloc: alloc.id, node: alloc.node, service, gone }))
        };
        let index = self.index();
        let leaves =
            |old: &&ServiceRegistration| !services.iter().any(|new| new.instance.id == old.instance.id);
        let gone: Vec<Change> = self
            .state
            .services_of_alloc(alloc.id)
            .iter()
            .filter(leaves)
            .map(|old| change(old, true))
            .collect();
        let registered =
            services.iter().filter(|new| new.modify_index == index).map(|new| change(new, false));
        self.changes.extend(gone.into_iter().chain(registered));
        self.state.put_services(&job.namespace, alloc.id, services);
        self.changes.push(Change::Table(Table::Services));
    }
}

fn runs_poststop_task(alloc: &Alloc) -> bool {
    let mut tasks = alloc.task_group().into_iter().flat_map(|group| &group.tasks);
    tasks.any(|task| {
        task.lifecycle.as_ref().is_some_and(|lifecycle| lifecycle.hook == LifecycleHook::Poststop)
            && alloc.tasks.get(task.name.as_str()).is_some_and(|task| task.state == RunState::Running)
    })
}

/// Keeps the known result of each check that is reported as pending, as all are after a restart of their client.
fn with_last_results(instance: &ServiceInstance, known: Option<&ServiceInstance>) -> ServiceInstance {
    let mut instance = instance.clone();
    for (check, last) in instance.checks.iter_mut().zip(known.iter().flat_map(|known| &known.checks)) {
        if check.health == ServiceHealth::Pending && check.name == last.name {
            check.health = last.health;
        }
    }
    instance
}

/// Whether an allocation is past its start and its turn in a rolling restart. During those, its client times the checks.
fn has_come_up(alloc: &Alloc) -> bool {
    let is_judged = alloc.health.is_some_and(|health| health.healthy.is_some());
    (is_judged || alloc.was_updated_in_place()) && alloc.restart().is_none_or(|turn| turn.healthy.is_some())
}

/// Returns the recoveries of the checks that pass in a new report.
fn recoveries(old: &ServiceRegistration, new: &ServiceInstance, now: Timestamp) -> Vec<CheckRecovery> {
    let pairs = old.instance.checks.iter().zip(&new.checks).enumerate();
    pairs
        .filter(|(_, (before, after))| before.name == after.name && after.health.gets_traffic())
        .filter_map(|(position, (before, _))| {
            if before.health == ServiceHealth::Critical {
                Some(CheckRecovery { position, time: now })
            } else {
                old.recoveries.iter().find(|known| known.position == position).copied()
            }
        })
        .collect()
}

/// The allocation that the id of a registration names.
fn alloc_of(id: &str) -> Option<AllocId> {
    id.strip_prefix(SERVICE_ID_PREFIX)?.get(..36)?.parse().ok()
}
