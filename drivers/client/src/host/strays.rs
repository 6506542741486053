//! Tasks in the client's cgroup that an agent with another state directory has started.
//!
//! They are never killed: that agent may come back for them. Limits: containers and tasks without a cgroup are not seen.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use driver::{Driver, TaskId};
use model::{AllocId, ConditionKind};
use sandbox::cgroup::{Group, GroupName, Hierarchies, children};

use crate::shared::Shared;

const INTERVAL: Duration = Duration::from_secs(5);

/// Reports the tasks that ran before this agent and that it does not manage, until they have ended.
pub(crate) async fn report(shared: Arc<Shared>) {
    let Some((host, parent)) = parent_group(&shared) else { return };
    let mut names = children(&host, &parent);
    while !names.is_empty() {
        // Meanwhile the servers may assign what a lost database has forgotten.
        tokio::time::sleep(INTERVAL).await;
        let live: BTreeSet<AllocId> = shared.allocs.live().iter().map(|context| context.id).collect();
        names.retain(|name| {
            let Some(alloc) = alloc_of(name) else { return false };
            let is_managed = live.contains(&alloc);
            let is_stray = !is_managed && is_populated(&host, &parent, name);
            let failure = is_stray.then(|| {
                let parent = parent.as_str();
                format!("a task that this client does not manage runs in cgroup {parent}/{name}; data_dir or state_dir may have changed")
            });
            shared.conditions.report(ConditionKind::Cgroups, name, failure);
            is_managed || is_stray
        });
    }
}

/// Whether a task has processes although its driver has no state of it.
pub(crate) fn runs_unmanaged(shared: &Shared, driver: &dyn Driver, id: &TaskId) -> bool {
    let Some(executors) = driver.shared_state_dir() else { return false };
    let name = id.plain_name();
    parent_group(shared).is_some_and(|(host, parent)| is_populated(&host, &parent, &name))
        && matches!(executors.join(&name).try_exists(), Ok(false))
}

fn alloc_of(group: &str) -> Option<AllocId> {
    group.split_once('.')?.0.parse().ok()
}

fn parent_group(shared: &Shared) -> Option<(Hierarchies, GroupName)> {
    let parent = GroupName::new(shared.config.cgroup_parent.as_deref()?).ok()?;
    Some((Hierarchies::recent().ok()?, parent))
}

fn is_populated(host: &Hierarchies, parent: &GroupName, child: &str) -> bool {
    parent.child(child).and_then(|name| Group::open(host, &name)).is_ok_and(|group| !group.pids().is_empty())
}
