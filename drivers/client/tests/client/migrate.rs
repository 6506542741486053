//! Data that follows its allocation to another node.

use std::fs;
use std::sync::Arc;
use std::time::Duration;

use client::{AllocWait, Client, ShutdownMode};
use model::{AllocId, ClientStatus, Disconnect, EphemeralDisk, Job, Nanos};

use crate::fixture::{Host, block_on, eventually, id, shell, within};
use crate::servers::TransferFault;

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("data_follows_to_another_node_once_the_old_allocation_has_ended", follows),
    ("an_allocation_that_waits_for_data_can_be_stopped", stopped),
    ("an_allocation_that_stops_for_lack_of_servers_leaves_the_disk_to_the_next", cut_off),
    ("every_start_without_earlier_data_has_an_event", explained),
    ("a_failed_move_is_undone_and_the_next_allocation_gets_the_disk", failed_move),
    ("a_failed_transfer_fails_the_allocation_and_names_the_data", failed_transfer),
    ("a_stalled_transfer_is_tried_again", stalled_transfer),
    ("a_move_that_a_crash_interrupted_is_undone", interrupted_move),
    ("a_disk_that_is_newer_than_a_restored_snapshot_is_kept", restored),
];

/// A job that writes down how often its data was used.
pub(crate) fn job() -> Arc<Job> {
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

fn cut_off() {
    block_on(async {
        let (old, new) = (Host::new(), Host::new());
        let (holder, heir, next) = (id(), id(), id());
        let (from, to) = (Arc::new(old.client().await), new.client().await);
        old.servers.assign(&job(), &[holder]);
        old.pid(holder).await;
        fs::write(old.path(holder, "web/local/state"), "").expect("file");

        let mut fenced = Job::clone(&job());
        fenced.task_groups[0].disconnect =
            Some(Disconnect { stop_on_client_after: Some(Nanos(1)), ..Disconnect::default() });
        new.servers.lend(&from);
        new.servers.assign_after(&Arc::new(fenced), heir, holder);
        eventually(|| new.servers.asked_for_data() > 0, || "it does not wait".to_owned()).await;
        new.servers.set_down(true);
        eventually(|| to.allocations()[0].wait.is_none(), || "it still waits".to_owned()).await;

        new.servers.set_down(false);
        new.reach(heir, ClientStatus::Complete).await;
        old.servers.stop(holder);
        new.servers.assign_changed(&job(), next, |next| (next.previous, next.earlier) = (heir, vec![holder]));
        assert_inherits(&new, next).await;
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

/// Runs an allocation that leaves something in both parts of its disk.
pub(crate) async fn leave_disk(host: &Host) -> (Arc<Client>, AllocId) {
    let (client, holder) = (Arc::new(host.client().await), id());
    host.servers.assign(&job(), &[holder]);
    host.pid(holder).await;
    fs::write(host.path(holder, "web/local/state"), "").expect("file");
    host.servers.stop(holder);
    host.reach(holder, ClientStatus::Complete).await;
    (client, holder)
}

async fn assert_inherits(host: &Host, heir: AllocId) {
    host.pid(heir).await;
    assert_eq!(fs::read_to_string(host.path(heir, "alloc/data/lives")).expect("data"), "x\nx\n");
    assert!(host.path(heir, "web/local/state").exists());
}

/// Asserts that `heir` fails without a start and says where the data is, and that its replacement gets all of it.
async fn assert_fails_safely((old, holder): (&Host, AllocId), (new, heir): (&Host, AllocId)) {
    new.servers.assign_after(&job(), heir, holder);
    let events = new.reach(heir, ClientStatus::Failed).await;
    let place = format!("kept in {}/allocs/{holder} on ", old.dir.path().display());
    assert!(events.contains(&place) && !events.contains("Started"), "{events}");
    assert!(old.path(holder, "alloc/data/lives").exists());

    let next = id();
    new.servers.assign_changed(&job(), next, |next| (next.previous, next.earlier) = (heir, vec![holder]));
    assert_inherits(new, next).await;
}

fn failed_move() {
    block_on(async {
        let (host, heir) = (Host::new(), id());
        let (_client, holder) = leave_disk(&host).await;
        // The shared data moves first. Then this file is in the way of the task's directory.
        fs::create_dir(host.path(heir, "")).expect("directory");
        fs::write(host.path(heir, "web"), "").expect("file");
        assert_fails_safely((&host, holder), (&host, heir)).await;
    });
}

fn failed_transfer() {
    block_on(async {
        let (old, new) = (Host::new(), Host::new());
        let ((from, holder), _to) = (leave_disk(&old).await, new.client().await);
        new.servers.lend(&from);
        new.servers.spoil_next_transfer(TransferFault::EndsEarly);
        assert_fails_safely((&old, holder), (&new, id())).await;
    });
}

fn stalled_transfer() {
    block_on(async {
        let (old, new, heir) = (Host::new(), Host::new(), id());
        let ((from, holder), _to) = (leave_disk(&old).await, new.client().await);
        new.servers.lend(&from);
        new.servers.spoil_next_transfer(TransferFault::Stalls);
        new.servers.assign_after(&job(), heir, holder);
        within(Duration::from_mins(1), || new.servers.asked_for_data() > 1, || "it hangs".to_owned()).await;
        assert_inherits(&new, heir).await;
    });
}

fn interrupted_move() {
    block_on(async {
        let (host, lost, heir) = (Host::new(), id(), id());
        let (client, holder) = leave_disk(&host).await;
        client.shutdown(ShutdownMode::Detach { back_in: Duration::from_secs(1) }).await;
        drop(client);
        fs::create_dir_all(host.path(lost, "alloc")).expect("directory");
        fs::write(host.path(lost, ".vacant"), "").expect("file");
        fs::write(host.path(holder, ".leaving"), lost.to_string()).expect("file");
        fs::rename(host.path(holder, "alloc/data"), host.path(lost, "alloc/data")).expect("moved");

        let _client = host.client().await;
        host.servers.assign_after(&job(), heir, holder);
        assert_inherits(&host, heir).await;
    });
}

fn restored() {
    block_on(async {
        let host = Host::new();
        let (client, sticky, plain) = (host.client().await, id(), id());
        host.servers.assign(&job(), &[sticky]);
        host.servers.assign(&Arc::new(shell("service", 0, "echo $$; exec sleep 60")), &[plain]);
        host.pid(sticky).await;
        host.pid(plain).await;

        host.servers.restore_empty();
        eventually(|| client.allocations().is_empty(), || "the allocations stay".to_owned()).await;
        assert_eq!(fs::read_to_string(host.path(sticky, "alloc/data/lives")).expect("data"), "x\n");
        assert!(!host.path(plain, "alloc").exists());
    });
}
