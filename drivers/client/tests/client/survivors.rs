//! A process that outlives SIGKILL, like one that waits for a dead disk.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use harness::Need;
use model::{ClientStatus, Nanos};

use crate::fixture::{Host, alive, block_on, id, shell, within};

pub(crate) const TESTS: &[(&str, fn())] =
    &[("a_task_that_survives_its_kill_runs_until_it_is_gone", survives)];

/// With cgroups v2, frozen processes can be killed.
pub(crate) const FREEZER: Need =
    Need::Host("the freezer of cgroups v1", || Path::new(HIERARCHY).join("tasks").exists());
const HIERARCHY: &str = "/sys/fs/cgroup/freezer";

/// A cgroup that is thawed with the value. It goes with the cgroup of its host.
struct Frozen(PathBuf);

impl Frozen {
    fn new(host: &Host, pid: i32) -> Self {
        let group = Path::new(HIERARCHY).join(host.cgroup()).join("frozen");
        fs::create_dir_all(&group).expect("cgroup");
        fs::write(group.join("cgroup.procs"), pid.to_string()).expect("moved");
        fs::write(group.join("freezer.state"), "FROZEN").expect("frozen");
        Self(group)
    }
}

impl Drop for Frozen {
    fn drop(&mut self) {
        drop(fs::write(self.0.join("freezer.state"), "THAWED"));
    }
}

fn survives() {
    block_on(async {
        let host = Host::new();
        let (_client, alloc) = (host.client().await, id());
        let mut job = shell("service", 0, "echo $$; exec sleep 600");
        job.task_groups[0].tasks[0].kill_timeout = Nanos::from_millis(100);
        host.servers.assign(&Arc::new(job), &[alloc]);
        host.reach(alloc, ClientStatus::Running).await;
        let pid = host.pid(alloc).await;
        let frozen = Frozen::new(&host, pid);

        host.servers.stop(alloc);
        let events = || host.events(alloc);
        within(Duration::from_secs(90), || events().contains("cannot be killed"), events).await;
        host.reach(alloc, ClientStatus::Running).await;
        drop(frozen);
        host.reach(alloc, ClientStatus::Complete).await;
        assert!(!alive(pid));
    });
}
