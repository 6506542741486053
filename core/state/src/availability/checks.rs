//! The check results that count towards the availability of an instance.
//!
//! Limits: clients report names with their variables filled in. A result that may belong to several checks counts unless all are ignored.

use model::{
    Alloc, AllocId, MigrateHealth, Nanos, OnUpdate, Service, ServiceInstance, TaskGroup, Timestamp,
    UpdateHealth, service_id,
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

impl HealthBlock {
    fn uses_checks(self, group: &TaskGroup) -> bool {
        match (self, &group.migrate) {
            (Self::Migrate, Some(migrate)) => migrate.health_check != MigrateHealth::TaskStates,
            (Self::Migrate, None) | (Self::Update, _) => {
                group.update.as_ref().is_none_or(|update| update.health_check == UpdateHealth::Checks)
            }
        }
    }

    fn min_healthy_time(self, group: &TaskGroup) -> Nanos {
        match (self, &group.migrate) {
            (Self::Migrate, Some(migrate)) => migrate.min_healthy_time,
            (Self::Migrate, None) | (Self::Update, _) => {
                group.update.as_ref().map_or(Nanos::ZERO, |update| update.min_healthy_time)
            }
        }
    }
}

/// Whether a check that counts keeps traffic away from an allocation.
pub(super) fn fails_checks(state: &State, alloc: &Alloc, block: HealthBlock) -> bool {
    let Some(group) = alloc.task_group() else { return false };
    let fails = |instance: &ServiceInstance| {
        instance.checks.iter().enumerate().any(|(position, check)| {
            !check.health.gets_traffic() && !is_ignored(alloc.id, group, instance, position)
        })
    };
    block.uses_checks(group)
        && state.services_of_alloc(alloc.id).iter().any(|service| fails(&service.instance))
}

/// Whether a check that counts has passed for less than `min_healthy_time` since it last failed.
pub(super) fn has_just_recovered(state: &State, now: Timestamp, alloc: &Alloc, block: HealthBlock) -> bool {
    let Some(group) = alloc.task_group().filter(|group| block.uses_checks(group)) else { return false };
    state.services_of_alloc(alloc.id).iter().any(|service| {
        service.recoveries.iter().any(|recovery| {
            now.since(recovery.time) < block.min_healthy_time(group)
                && !is_ignored(alloc.id, group, &service.instance, recovery.position)
        })
    })
}

/// Whether the result at `position` is that of a check with `on_update = "ignore"`.
fn is_ignored(alloc: AllocId, group: &TaskGroup, instance: &ServiceInstance, position: usize) -> bool {
    let Some(result) = instance.checks.get(position) else { return true };
    let mut candidates = services_behind(alloc, group, instance)
        .flat_map(|service| {
            // Results come in the order of the job, but without the checks that the client cannot run.
            let is_complete = service.checks.len() == instance.checks.len();
            if is_complete { &service.checks[position..=position] } else { service.checks.as_slice() }
        })
        .filter(|check| may_expand_to(&check.name, &result.name))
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
        let id = || service_id(alloc, &group.name, task, &service.name, &service.port_label);
        (may_expand_to(&service.name, &instance.name) && may_expand_to(&id(), &instance.id))
            .then_some(service)
    })
}

/// Compares the text before the first variable and after the last.
fn may_expand_to(declared: &str, reported: &str) -> bool {
    let Some((prefix, rest)) = declared.split_once("${") else { return declared == reported };
    let suffix = rest.rsplit_once('}').map_or("", |(_, suffix)| suffix);
    reported.strip_prefix(prefix).is_some_and(|rest| rest.ends_with(suffix))
}
