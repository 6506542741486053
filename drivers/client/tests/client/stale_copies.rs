//! Copies that were made while a task ran, also with a reboot or an upgrade before the next start.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use client::{Config, MoveError, ShutdownMode};
use model::{AllocId, ClientStatus, Job, Lifecycle, Nanos, Task, Timestamp};
use redb::{Database, ReadableTable as _, TableDefinition};

use crate::fixture::{Host, alive, block_on, eventually, id, shell};
use crate::moved::{
    CLOCK_TICK, UNTIL_SIGNALLED, accept, copy_tree, leave, original_of, refusal, refusal_with, replace,
    terminate, with_dirs,
};

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("a_copy_from_before_a_reboot_needs_consent", rebooted),
    ("a_reboot_without_a_copy_needs_no_consent", only_rebooted),
    ("a_backup_from_an_earlier_release_and_boot_needs_no_consent", earlier_backup),
    ("such_a_backup_may_lack_its_sticky_disks_but_an_original_may_not", earlier_backup_without_disks),
    ("a_sticky_disk_that_a_reboot_has_not_mounted_needs_consent", unmounted),
    ("batch_work_fails_if_a_reboot_has_taken_the_output_of_its_prestart_task", output_lost),
    ("work_whose_end_the_servers_know_runs_no_poststop_task_again", end_forgotten),
    ("a_service_without_a_sticky_disk_starts_on_whichever_disk_a_reboot_mounts", alternating),
    ("an_original_that_returns_after_its_copy_was_used_needs_consent", original_returns),
    ("a_sticky_disk_that_was_collected_needs_no_consent_after_a_move", collected),
    ("a_copy_of_alloc_dir_needs_consent_only_if_the_task_ran_on", ran_on),
    ("a_state_that_the_servers_call_outdated_restarts_no_task_without_consent", outdated),
    ("an_agent_that_inherits_an_unanswered_epoch_begins_its_own_too", inherited_epoch),
    ("the_running_task_of_an_earlier_release_keeps_its_directory", upgraded),
    ("a_task_of_an_earlier_release_restarts_after_a_rename_of_alloc_dir", upgraded_and_renamed),
    ("the_sticky_disk_of_an_earlier_release_is_not_left_behind", upgraded_idle),
    ("a_sticky_disk_that_an_earlier_release_has_deleted_prevents_no_start", upgraded_after_collection),
];

/// Leaves a task running, and returns its allocation and its process.
async fn leave_running(host: &Host) -> (AllocId, i32) {
    let alloc = leave(host, UNTIL_SIGNALLED, ClientStatus::Running).await;
    tokio::time::sleep(CLOCK_TICK).await;
    (alloc, host.pid(alloc).await)
}

/// Ends a task, and waits until its executor has recorded that.
pub(crate) async fn end(pid: i32) {
    let executor = sandbox::proc_stat::read(pid).expect("a process").parent;
    terminate(pid);
    eventually(|| !alive(executor), String::new).await;
    tokio::time::sleep(CLOCK_TICK).await;
}

/// Changes the values in a client's database, or removes those for which `edit` returns none.
pub(crate) async fn edit_records(state_dir: &Path, edit: impl Fn(&str, &[u8]) -> Option<Vec<u8>>) {
    let file = state_dir.join("client.redb");
    eventually(|| Database::open(&file).is_ok(), || "the client still holds its database".to_owned()).await;
    let database = Database::open(&file).expect("opened");
    let transaction = database.begin_write().expect("transaction");
    let mut table = transaction.open_table(TableDefinition::<&str, &[u8]>::new("state")).expect("table");
    let entries = table.iter().expect("entries").flatten();
    let edited: Vec<_> =
        entries.map(|(key, value)| (key.value().to_owned(), edit(key.value(), value.value()))).collect();
    for (key, value) in edited {
        match value {
            Some(value) => table.insert(key.as_str(), value.as_slice()),
            None => table.remove(key.as_str()),
        }
        .expect("changed");
    }
    drop(table);
    transaction.commit().expect("committed");
}

/// Makes a client's records those of a release that records no locations.
async fn forget_locations(host: &Host) {
    let is_location = |key: &str| key.starts_with("location/") || key.ends_with("_dir");
    edit_records(&host.config().state_dir, |key, value| (!is_location(key)).then(|| value.to_vec())).await;
}

/// Makes all records in a `state_dir` those of an earlier boot.
pub(crate) async fn reboot(state_dir: &Path) {
    let boot = sandbox::pidfd::boot_id().expect("a boot id");
    let of_earlier_boot = |bytes: &[u8]| {
        let mut bytes = bytes.to_vec();
        if let Some(start) = bytes.windows(boot.len()).position(|part| part == boot.as_bytes()) {
            bytes[start] = b'-';
        }
        bytes
    };
    edit_records(state_dir, |_, value| Some(of_earlier_boot(value))).await;
    for dir in fs::read_dir(state_dir.join("executors")).expect("executors").flatten() {
        let file = dir.path().join("state");
        if let Ok(state) = fs::read(&file) {
            fs::write(file, of_earlier_boot(&state)).expect("written");
        }
    }
}

/// Ends a task without a record, as a shutdown does.
pub(crate) async fn shut_down(pid: i32) {
    let executor = sandbox::proc_stat::read(pid).expect("a process").parent;
    terminate(executor);
    eventually(|| !alive(executor), String::new).await;
}

fn rebooted() {
    let dirs: [fn(Config) -> PathBuf; 3] =
        [|config| config.state_dir, |config| config.state_dir.join("executors"), |config| config.alloc_dir];
    for dir in dirs {
        block_on(async {
            let host = Host::new();
            let (alloc, pid) = leave_running(&host).await;
            replace(&dir(host.config()));
            shut_down(pid).await;
            reboot(&host.config().state_dir).await;

            // A refused start must not make the next one forget the reboot.
            refusal(&host, &host.config()).await;
            accept(refusal(&host, &host.config()).await);
            assert!(host.client().await.knows(alloc));
        });
    }
}

fn only_rebooted() {
    block_on(async {
        let host = Host::new();
        let (alloc, pid) = leave_running(&host).await;
        shut_down(pid).await;
        reboot(&host.config().state_dir).await;
        assert!(host.client().await.knows(alloc));
    });
}

fn earlier_backup() {
    block_on(async {
        let host = Host::new();
        let (alloc, pid) = leave_running(&host).await;
        shut_down(pid).await;
        replace(&host.config().state_dir);
        replace(&host.config().alloc_dir);
        forget_locations(&host).await;
        reboot(&host.config().state_dir).await;
        assert!(host.client().await.knows(alloc));
    });
}

fn earlier_backup_without_disks() {
    for is_backup in [true, false] {
        block_on(async {
            let host = Host::new();
            let Config { state_dir, alloc_dir, .. } = host.config();
            leave_idle_disk(&host).await;
            if is_backup {
                replace(&state_dir);
            }
            reboot(&state_dir).await;
            fs::rename(&alloc_dir, original_of(&alloc_dir)).expect("renamed");

            if is_backup {
                host.client().await;
            } else {
                let refused = refusal(&host, &host.config()).await;
                assert!(matches!(refused, MoveError::DiskMissing { .. }), "{refused}");
            }
        });
    }
}

fn unmounted() {
    block_on(async {
        let host = Host::new();
        let mount_point = host.dir.path().join("mount-point");
        fs::create_dir(&mount_point).expect("created");
        let (alloc, pid) = leave_running(&host).await;
        shut_down(pid).await;
        reboot(&host.config().state_dir).await;

        let empty = |dir: &Path| fs::rename(&mount_point, dir).expect("renamed");
        let refused = refusal_with(&host, &host.config().alloc_dir, empty).await;
        assert!(matches!(refused, MoveError::DiskMissing { .. }), "{refused}");
        assert!(host.client().await.knows(alloc));
    });
}

fn output_lost() {
    for has_earlier_dir in [false, true] {
        block_on(async {
            let host = Host::new();
            let (other, alloc) = (with_dirs(&host, "other"), id());
            if has_earlier_dir {
                fs::create_dir_all(other.alloc_dir.join(alloc.to_string())).expect("created");
                tokio::time::sleep(CLOCK_TICK).await;
            }

            let client = host.client().await;
            let mut job = shell("batch", 0, UNTIL_SIGNALLED);
            let lifecycle = Some(Lifecycle { hook: "prestart".into(), sidecar: false });
            let fetch = shell("batch", 0, "true").task_groups.remove(0).tasks.remove(0);
            job.task_groups[0].tasks.push(Task { name: "fetch".to_owned(), lifecycle, ..fetch });
            host.servers.assign(&Arc::new(job), &[alloc]);
            host.reach(alloc, ClientStatus::Running).await;
            let pid = host.pid(alloc).await;
            client.shutdown(ShutdownMode::Detach { back_in: Duration::ZERO }).await;
            drop(client);

            shut_down(pid).await;
            reboot(&other.state_dir).await;
            let _client = host.client_with(other).await;
            let events = host.reach(alloc, ClientStatus::Failed).await;
            assert!(events.contains("directory is gone"), "{events}");
        });
    }
}

/// Leaves a job's task running, shuts its host down, and returns the allocation.
pub(crate) async fn lose_power(host: &Host, job: &Arc<Job>) -> AllocId {
    let (client, alloc) = (host.client().await, id());
    host.servers.assign(job, &[alloc]);
    host.reach(alloc, ClientStatus::Running).await;
    let pid = host.pid(alloc).await;
    client.shutdown(ShutdownMode::Detach { back_in: Duration::ZERO }).await;
    drop(client);
    shut_down(pid).await;
    reboot(&host.config().state_dir).await;
    alloc
}

fn end_forgotten() {
    block_on(async {
        let host = Host::new();
        host.servers.belong_to("ours");
        let mut job = shell("batch", 0, UNTIL_SIGNALLED);
        let lifecycle = Some(Lifecycle { hook: "poststop".into(), sidecar: false });
        let publish =
            shell("batch", 0, "touch $NOMAD_ALLOC_DIR/published").task_groups.remove(0).tasks.remove(0);
        job.task_groups[0].tasks.push(Task { name: "publish".to_owned(), lifecycle, ..publish });
        let alloc = lose_power(&host, &Arc::new(job)).await;

        host.servers.presume(alloc, ClientStatus::Complete);
        let client = host.client().await;
        eventually(|| client.allocations().iter().all(|alloc| alloc.ended), || host.events(alloc)).await;
        assert!(!host.path(alloc, "alloc/published").exists());
    });
}

fn alternating() {
    block_on(async {
        let (host, alloc) = (Host::new(), id());
        let mut client = host.client_with(with_dirs(&host, "disk")).await;
        host.servers.assign(&Arc::new(shell("service", 0, "echo $$; exec sleep 900")), &[alloc]);
        for (boots, name) in (1..).zip(["root", "disk", "root"]) {
            let runs = || {
                host.servers.update_of(alloc).is_some()
                    && host.events(alloc).matches("Started").count() == boots
            };
            eventually(runs, || format!("no start in boot {boots}")).await;
            client.shutdown(ShutdownMode::Detach { back_in: Duration::ZERO }).await;
            drop(client);

            let last = if name == "root" { "disk" } else { "root" };
            let log = with_dirs(&host, last).alloc_dir.join(format!("{alloc}/alloc/logs/web.stdout.0"));
            let pid =
                || fs::read_to_string(&log).ok()?.lines().last()?.parse().ok().filter(|pid| alive(*pid));
            eventually(|| pid().is_some(), || format!("no pid in boot {boots}")).await;
            shut_down(pid().expect("a pid")).await;
            sandbox::secrets::remove(&with_dirs(&host, last).alloc_dir.join(format!("{alloc}/web/secrets")))
                .expect("unmounted");
            reboot(&host.config().state_dir).await;
            client = host.client_with(with_dirs(&host, name)).await;
        }
        assert!(client.knows(alloc));
        host.servers.stop(alloc);
        host.reach(alloc, ClientStatus::Complete).await;
    });
}

fn original_returns() {
    block_on(async {
        let host = Host::new();
        let (dir, state_dir) = (host.config().alloc_dir, host.config().state_dir);
        let (alloc, pid) = leave_running(&host).await;
        shut_down(pid).await;
        // It stands in for the original, whose mounts a reboot would have removed.
        let older = host.dir.path().join("older");
        copy_tree(&dir, &older);
        tokio::time::sleep(CLOCK_TICK).await;
        replace(&dir);
        fs::remove_file(host.path(alloc, "web/signalled")).expect("it runs on at its next start");
        reboot(&state_dir).await;
        accept(refusal(&host, &host.config()).await);

        let client = host.client().await;
        let runs_again = || host.events(alloc).matches("Started").count() == 2;
        eventually(runs_again, || host.events(alloc)).await;
        client.shutdown(ShutdownMode::Detach { back_in: Duration::ZERO }).await;
        drop(client);
        reboot(&state_dir).await;
        let newer = host.dir.path().join("newer");
        fs::rename(&dir, &newer).expect("renamed");
        fs::rename(&older, &dir).expect("renamed");
        let refused = refusal(&host, &host.config()).await;
        assert!(matches!(refused, MoveError::Outdated { .. }), "{refused}");
    });
}

fn collected() {
    block_on(async {
        let host = Host::new();
        let alloc = leave(&host, "touch $NOMAD_ALLOC_DIR/data/file", ClientStatus::Complete).await;
        let client = host.client().await;
        client.collect_garbage(Some(alloc)).await.expect("collected");
        eventually(|| !host.path(alloc, "").exists(), || "it is still there".to_owned()).await;
        client.shutdown(ShutdownMode::Detach { back_in: Duration::ZERO }).await;
        drop(client);

        replace(&host.config().alloc_dir);
        assert!(!host.client().await.knows(alloc), "it starts without the disk");
    });
}

fn ran_on() {
    for has_run_on in [true, false] {
        block_on(async {
            let host = Host::new();
            let (alloc, pid) = leave_running(&host).await;
            if has_run_on {
                replace(&host.config().alloc_dir);
                tokio::time::sleep(CLOCK_TICK).await;
                end(pid).await;
                accept(refusal(&host, &host.config()).await);
            } else {
                end(pid).await;
                replace(&host.config().alloc_dir);
            }
            assert!(host.client().await.knows(alloc));
        });
    }
}

fn outdated() {
    block_on(async {
        let (host, alloc) = (Host::new(), id());
        let mut client = host.client().await;
        let mut job = shell("service", 9, "echo >> $NOMAD_ALLOC_DIR/starts; exit 1");
        job.task_groups[0].restart.as_mut().expect("a policy").delay = Nanos::from_secs(2);
        host.servers.assign(&Arc::new(job), &[alloc]);
        let is_in_delay =
            || host.servers.update_of(alloc).is_some() && host.events(alloc).contains("Restarting");
        eventually(is_in_delay, String::new).await;

        let missed = Timestamp::from(std::time::SystemTime::now()) + Nanos::from_mins(60);
        host.servers.refuse_as_outdated(Some(missed));
        let starts = || fs::read(host.path(alloc, "alloc/starts")).expect("it has run").len();
        client.shutdown(ShutdownMode::Detach { back_in: Duration::ZERO }).await;
        drop(client);
        let before = starts();
        client = host.client().await;
        // Longer than the delay and its jitter.
        tokio::time::sleep(Duration::from_secs(4)).await;
        assert_eq!(starts(), before);

        client.shutdown(ShutdownMode::Detach { back_in: Duration::ZERO }).await;
        drop(client);
        fs::write(host.config().state_dir.join("accept-copy"), "").expect("written");
        host.servers.refuse_as_outdated(None);
        let _client = host.client().await;
        eventually(|| starts() > before, || host.events(alloc)).await;
        let mut claims = host.servers.nodes().into_iter().filter_map(|node| node.epoch_claim());
        assert!(
            claims.any(|claim| claim.seen == missed),
            "consent covers an epoch from a clock that was ahead"
        );
    });
}

fn inherited_epoch() {
    block_on(async {
        let host = Host::new();
        leave(&host, "true", ClientStatus::Complete).await;
        host.servers.set_down(true);
        let before = host.servers.attempts();
        let client = host.client().await;
        eventually(|| host.servers.attempts() > before, || "no registration".to_owned()).await;
        client.shutdown(ShutdownMode::Detach { back_in: Duration::ZERO }).await;
        drop(client);

        let second_start = Timestamp::from(std::time::SystemTime::now());
        host.servers.set_down(false);
        let _client = host.client().await;
        let epochs = || host.servers.nodes().iter().map(model::Node::epoch).collect::<Vec<_>>();
        eventually(|| epochs().last() > Some(&second_start), || format!("{:?}", epochs())).await;
        assert!(epochs().iter().any(|epoch| !epoch.is_never() && *epoch < second_start), "{:?}", epochs());
    });
}

fn upgraded() {
    block_on(async {
        let host = Host::new();
        let (alloc, pid) = leave_running(&host).await;
        forget_locations(&host).await;

        let (dir, copied) = (host.config().alloc_dir, with_dirs(&host, "copy"));
        copy_tree(&dir, &copied.alloc_dir);
        fs::write(copied.state_dir.join("accept-copy"), "").expect("a consent that covers no running task");
        let refusals = [
            refusal(&host, &copied).await,
            refusal(&host, &with_dirs(&host, "typo")).await,
            refusal_with(&host, &dir, |dir| copy_tree(&original_of(dir), dir)).await,
        ];
        assert!(refusals.iter().all(|refused| matches!(refused, MoveError::Replaced { .. })), "{refusals:?}");
        assert!(host.client().await.knows(alloc) && alive(pid));
    });
}

fn upgraded_and_renamed() {
    block_on(async {
        let host = Host::new();
        let (alloc, _) = leave_running(&host).await;
        forget_locations(&host).await;
        let config = with_dirs(&host, "new");
        fs::rename(host.config().alloc_dir, &config.alloc_dir).expect("renamed");

        let _client = host.client_with(config).await;
        let events = host.reach(alloc, ClientStatus::Complete).await;
        assert!(events.contains("directories have moved"), "{events}");
    });
}

/// Leaves the sticky disk of an ended allocation, as an earlier release does.
async fn leave_idle_disk(host: &Host) -> AllocId {
    let alloc = leave(host, "touch $NOMAD_ALLOC_DIR/data/file", ClientStatus::Complete).await;
    forget_locations(host).await;
    tokio::time::sleep(CLOCK_TICK).await;
    alloc
}

fn upgraded_idle() {
    block_on(async {
        let host = Host::new();
        fs::create_dir(host.dir.path().join("older")).expect("created");
        let alloc = leave_idle_disk(&host).await;
        fs::create_dir(host.dir.path().join("newer")).expect("created");

        for name in ["typo", "older"] {
            assert!(matches!(refusal(&host, &with_dirs(&host, name)).await, MoveError::DiskMissing { .. }));
        }
        accept(refusal(&host, &with_dirs(&host, "newer")).await);
        for _ in 0..2 {
            let client = host.client_with(with_dirs(&host, "newer")).await;
            assert!(!client.knows(alloc), "it starts without the disk");
            client.shutdown(ShutdownMode::Detach { back_in: Duration::ZERO }).await;
        }
        assert!(!host.config().state_dir.join("accept-copy").exists());
    });
}

fn upgraded_after_collection() {
    block_on(async {
        let host = Host::new();
        let alloc = leave_idle_disk(&host).await;
        sandbox::secrets::remove(&host.path(alloc, "web/secrets")).expect("unmounted");
        fs::remove_dir_all(host.path(alloc, "")).expect("collected");
        tokio::time::sleep(CLOCK_TICK).await;
        replace(&host.config().alloc_dir);
        assert!(!host.client().await.knows(alloc), "it starts without the disk");
    });
}
