//! Tasks in the client's cgroup that an agent with another state directory has started.
//!
//! They are never killed: that agent may come back for them. Limits: containers and tasks without a cgroup are not seen,
//! and nothing is reported while another client uses the same cgroup.

use std::collections::BTreeSet;
use std::fs::{File, TryLockError};
use std::path::PathBuf;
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
    let dirs: Vec<PathBuf> = host.roots().iter().map(|root| root.join(parent.as_str())).collect();
    let mut presence = Presence::default();
    presence.renew(&dirs);
    loop {
        // Meanwhile the servers may assign what a lost database has forgotten.
        tokio::time::sleep(INTERVAL).await;
        let has_company = presence.renew(&dirs);
        if names.is_empty() {
            continue;
        }
        let live: BTreeSet<AllocId> = shared.allocs.live().iter().map(|context| context.id).collect();
        names.retain(|name| {
            let Some(alloc) = alloc_of(name) else { return false };
            let is_managed = live.contains(&alloc);
            let is_stray = !is_managed && is_populated(&host, &parent, name);
            let failure = (is_stray && !has_company).then(|| {
                let parent = parent.as_str();
                format!("a task that this client does not manage runs in cgroup {parent}/{name}; data_dir or state_dir may have changed")
            });
            shared.conditions.report(ConditionKind::Cgroups, name, failure);
            is_managed || is_stray
        });
    }
}

/// A shared lock on the parent cgroup, by which the clients that use it notice each other.
#[derive(Default)]
struct Presence(Option<File>);

impl Presence {
    /// Locks the cgroup anew, since it comes and goes with its tasks. Returns whether another client holds it too.
    fn renew(&mut self, dirs: &[PathBuf]) -> bool {
        if let Some(held) = self.0.take() {
            held.unlock().ok();
        }
        self.0 = dirs.iter().find_map(|dir| File::open(dir).ok());
        let Some(dir) = &self.0 else { return false };
        let has_company = matches!(dir.try_lock(), Err(TryLockError::WouldBlock));
        dir.unlock().ok();
        dir.try_lock_shared().ok();
        has_company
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clients_that_share_a_cgroup_notice_each_other() {
        let dir = tempfile::tempdir().expect("directory");
        let dirs = [dir.path().to_owned()];
        let (mut first, mut second) = (Presence::default(), Presence::default());
        assert!(!first.renew(&dirs));
        assert!(second.renew(&dirs));
        assert!(first.renew(&dirs));

        second.renew(&[]);
        assert!(!first.renew(&dirs));
    }
}
