//! Data that follows its allocation to another node.

use std::sync::Arc;

use client::AllocWait;
use model::{ClientStatus, EphemeralDisk, Job};

use crate::fixture::{Host, block_on, eventually, id, shell};

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("data_follows_to_another_node_once_the_old_allocation_has_ended", follows),
    ("an_allocation_that_waits_for_data_can_be_stopped", stopped),
    ("every_start_without_earlier_data_has_an_event", explained),
];

/// A job that writes down how often its data was used.
fn job() -> Arc<Job> {
    let mut job = shell("service", 0, "echo x >> $NOMAD_ALLOC_DIR/data/lives; echo $$; exec sleep 60");
    let disk = EphemeralDisk { migrate: true, ..EphemeralDisk::default() };
    job.task_groups[0].ephemeral_disk = Some(disk);
    Arc::new(job)
}

fn follows() {
    block_on(async {
        let (old, new, job) = (Host::new(), Host::new(), job());
        let (first, second) = (id(), id());
        let from = Arc::new(old.client().await);
        old.servers.assign(&job, &[first]);
        old.pid(first).await;
        let to = new.client().await;
        new.servers.lend(&from);
        new.servers.assign_after(&job, second, first);
        eventually(|| new.servers.asked_for_data() > 0, || "nobody asked".to_owned()).await;
        assert!(!new.path(second, "alloc/logs/web.stdout.0").exists(), "it waits");
        assert_eq!(to.allocations()[0].wait, Some(AllocWait::Migrating));
        old.servers.stop(first);
        new.pid(second).await;
        assert_eq!(to.allocations()[0].wait, None);
        let lives = std::fs::read_to_string(new.path(second, "alloc/data/lives")).expect("data");
        assert_eq!(lives, "x\nx\n");
        assert!(!new.path(second, "alloc/.moved").exists());
    });
}

fn stopped() {
    block_on(async {
        let (old, new, job) = (Host::new(), Host::new(), job());
        let (first, second) = (id(), id());
        let from = Arc::new(old.client().await);
        old.servers.assign(&job, &[first]);
        old.pid(first).await;
        let _to = new.client().await;
        new.servers.lend(&from);
        new.servers.assign_after(&job, second, first);
        eventually(|| new.servers.asked_for_data() > 0, || "nobody asked".to_owned()).await;
        new.servers.stop(second);
        new.reach(second, ClientStatus::Complete).await;
    });
}

fn explained() {
    block_on(async {
        let host = Host::new();
        let _client = host.client().await;
        let [first, renamed, rerun, canary] = [id(), id(), id(), id()];
        let events = async |alloc| host.reach(alloc, ClientStatus::Running).await;

        host.servers.assign(&job(), &[first]);
        assert!(!events(first).await.contains("Ephemeral Disk"));
        std::fs::write(host.path(first, "web/local/state"), "").expect("file");

        let mut other_task = Job::clone(&job());
        other_task.task_groups[0].tasks[0].name = "api".to_owned();
        host.servers.stop(first);
        host.servers.assign_after(&Arc::new(other_task), renamed, first);
        assert!(events(renamed).await.contains("tasks that the group no longer has: web"));

        host.servers.stop(renamed);
        host.servers.assign(&job(), &[rerun]);
        assert!(events(rerun).await.contains("empty disk: this allocation replaces no other"));

        host.servers.assign_changed(&job(), canary, |assignment| assignment.deployment = Some(true));
        assert!(events(canary).await.contains("empty disk: a canary"));
    });
}
