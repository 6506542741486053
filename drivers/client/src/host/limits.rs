//! The limits of running tasks, and the rules between them: reserved cores are for their task alone, and CPU is shared by weight.

use std::collections::BTreeSet;

use driver::{SharedCores, TaskError};
use fingerprint::cpu_list;
use model::ConditionKind;
use sandbox::cgroup::{GroupName, Hierarchies};
use text::with_causes;

use crate::shared::Shared;
use crate::task::resources;

/// Returns whether all tasks have their limits.
pub(super) async fn keep(shared: &Shared) -> bool {
    let parent = shared.config.cgroup_parent.as_deref().and_then(|parent| GroupName::new(parent).ok());
    let (Some(parent), Ok(host)) = (parent, Hierarchies::recent()) else { return true };
    let (node, cores) = (shared.node.current(), shared_cores(host.cores(), &reserved_cores(shared)));

    let mut failure = None;
    let mut awaits_daemon = false;
    for (context, name) in shared.allocs.running() {
        let Some((task, driver)) = context.task(&name).zip(context.driver(&shared.drivers, &name)) else {
            continue;
        };
        let outcome =
            driver.keep_limits(&context.task_id(&name), resources(task, &context, &node), &cores).await;
        if let Err(TaskError::Failed { reason, .. }) = outcome {
            // The driver's health reports that, and cgroups are not the cause.
            if !driver.is_reachable(task.config.as_ref().and_then(|config| config.0.as_object())).await {
                awaits_daemon = true;
                continue;
            }
            failure =
                Some(format!("the limits of allocation {} cannot be kept: {reason}", context.id.short()));
        }
    }
    if parent.delegating_slice().is_some() {
        failure = failure.or(host.sum_up_weights(&parent).err().map(|error| with_causes(&error)));
    }

    shared.conditions.report(ConditionKind::Cgroups, "", failure.as_ref());
    failure.is_none() && !awaits_daemon
}

fn reserved_cores(shared: &Shared) -> BTreeSet<u32> {
    let live = shared.allocs.live();
    let tasks =
        live.iter().flat_map(|context| &context.assigned.exclusive).flat_map(|exclusive| &exclusive.tasks);
    tasks.flat_map(|task| &task.cores).map(|core| u32::from(*core)).collect()
}

/// If all are reserved, the other tasks have to run somewhere.
fn shared_cores(all: Option<String>, reserved: &BTreeSet<u32>) -> SharedCores {
    let Some(all) = all else { return SharedCores::Unknown };
    let (taken, rest): (Vec<u32>, Vec<u32>) =
        cpu_list::parse(&all).into_iter().partition(|core| reserved.contains(core));
    if taken.is_empty() || rest.is_empty() {
        SharedCores::All(all)
    } else {
        SharedCores::Rest(cpu_list::format(&rest))
    }
}
