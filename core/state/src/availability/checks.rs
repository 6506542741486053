//! The check results that count towards the availability of an instance.
//!
//! Limits: clients report names with their variables filled in. A result that may belong to several checks counts unless all are ignored.

use model::{
    Alloc, AllocId, MigrateHealth, OnUpdate, Service, ServiceInstance, TaskGroup, UpdateHealth, service_id,
};

use crate::State;

/// The block of a group whose `health_check` says whether checks count.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HealthBlock {
    /// `update`, for deployments and rolling restarts.
    Update,
    /// `migrate`, for drains and rebalances. A group without one follows `update`.
    Migrate,
}

/// Whether a check that counts keeps traffic away from an allocation.
pub(super) fn fails_checks(state: &State, alloc: &Alloc, block: HealthBlock) -> bool {
    let Some(group) = alloc.task_group() else { return false };
    let fails = |instance: &ServiceInstance| {
        instance.checks.iter().enumerate().any(|(position, check)| {
            !check.health.gets_traffic() && !is_ignored(alloc.id, group, instance, position)
        })
    };
    let uses_checks = match (block, &group.migrate) {
        (HealthBlock::Migrate, Some(migrate)) => migrate.health_check != MigrateHealth::TaskStates,
        (HealthBlock::Migrate, None) | (HealthBlock::Update, _) => {
            group.update.as_ref().is_none_or(|update| update.health_check == UpdateHealth::Checks)
        }
    };
    uses_checks && state.services_of_alloc(alloc.id).iter().any(|service| fails(&service.instance))
}

/// Whether the result at `position` is that of a check with `on_update = "ignore"`.
fn is_ignored(alloc: AllocId, group: &TaskGroup, instance: &ServiceInstance, position: usize) -> bool {
    let mut candidates = services_behind(alloc, group, instance)
        .flat_map(|service| {
            // Results come in the order of the job, but without the checks that the client cannot run.
            let is_complete = service.checks.len() == instance.checks.len();
            if is_complete { &service.checks[position..=position] } else { service.checks.as_slice() }
        })
        .filter(|check| may_expand_to(&check.name, &instance.checks[position].name))
        .peekable();
    candidates.peek().is_some() && candidates.all(|check| check.on_update == OnUpdate::Ignore)
}

/// Returns the services of a group that may have made a registration.
fn services_behind<'a>(
    alloc: AllocId,
    group: &'a TaskGroup,
    instance: &ServiceInstance,
) -> impl Iterator<Item = &'a Service> {
    let of_group = group.services.iter().map(|service| (None, service));
    let of_tasks = group
        .tasks
        .iter()
        .flat_map(|task| task.services.iter().map(|service| (Some(task.name.as_str()), service)));
    of_group.chain(of_tasks).filter_map(move |(task, service)| {
        let id = service_id(alloc, &group.name, task, &service.name, &service.port_label);
        (may_expand_to(&service.name, &instance.name) && may_expand_to(&id, &instance.id)).then_some(service)
    })
}

/// Compares the text before the first variable and after the last.
fn may_expand_to(declared: &str, reported: &str) -> bool {
    let Some((prefix, rest)) = declared.split_once("${") else { return declared == reported };
    let suffix = rest.rsplit_once('}').map_or("", |(_, suffix)| suffix);
    reported.strip_prefix(prefix).is_some_and(|rest| rest.ends_with(suffix))
}
