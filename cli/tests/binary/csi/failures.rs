//! Volumes while agents, leaders, nodes and plugins fail.

use std::fs;
use std::process::Command;

use serde_json::Value;

use super::is_long;
use super::jobs::{batch, service, task};
use super::storage::{Storage, assert_has, events, id, until};
use crate::cluster::task_pids;
use crate::process::{run, signal};

/// The calls in the life of a mount, in their order.
const STEPS: [&str; 6] = [
    "ControllerPublishVolume",
    "NodeStageVolume",
    "NodePublishVolume",
    "NodeUnpublishVolume",
    "NodeUnstageVolume",
    "ControllerUnpublishVolume",
];
const LOG: &str = "volumes/vol-db/log";

fn with_volume(storage: Storage) -> Storage {
    storage.plugin("monolith", &[]);
    storage.volume("create", "db", "").expect(0);
    storage
}

/// Runs a job while the driver holds each of the steps, and calls `fail` during every hold.
fn interrupt(storage: &mut Storage, steps: &[&str], hold: &str, fail: impl Fn(&mut Storage)) {
    let before = storage.read(LOG);
    steps.iter().for_each(|step| storage.inject(step, hold));
    storage.submit(&batch(hold, "db", &format!("echo {hold} >> /data/log"))).expect(0);
    for step in steps {
        until(|| storage.read(&format!("faults/{step}")).is_empty() && storage.path("held").exists());
        fail(storage);
        fs::remove_file(storage.path("held")).unwrap();
    }
    assert_eq!(storage.ended(hold)["ClientStatus"], "complete");
    storage.released();
    assert_eq!(storage.read(LOG), format!("{before}{hold}\n"));
}

fn restart_client(storage: &mut Storage) {
    storage.hosts.kill_client("client-0");
    storage.hosts.start_client("client-0");
}

/// The agent dies before and after each call takes effect, while the task runs, and while its job is stopped.
pub(crate) fn killed_agent() {
    let mut storage = with_volume(Storage::new(1, 1));
    for hold in ["hold-before", "hold-after"] {
        interrupt(&mut storage, &STEPS, hold, restart_client);
    }
    storage.submit(&service("service", "db")).expect(0);
    storage.running("service", &Value::Null);
    until(|| storage.read(LOG).ends_with("service\n"));
    let target = storage.mounts().into_iter().find(|line| line.contains("per-alloc")).unwrap();
    run(Command::new("umount").args(target.split(' ').nth(1))).expect(0);
    restart_client(&mut storage);
    until(|| storage.mounts().contains(&target));
    storage.hosts.kill_client("client-0");
    storage.cli("job stop -detach -purge service").expect(0);
    storage.hosts.start_client("client-0");
    storage.released();
    assert_eq!(storage.read(LOG), "hold-before\nhold-after\nservice\n");
    storage.finish();
}

pub(crate) fn killed_leader() {
    let mut storage = with_volume(Storage::new(3, 1));
    let kill_leader = |storage: &mut Storage| {
        storage.hosts.await_health(storage.server.get());
        let leader = storage.hosts.await_leader();
        storage.hosts.kill_server(leader);
        storage.server.set(storage.hosts.await_leader());
        storage.hosts.start_server(leader);
    };
    if is_long() {
        interrupt(&mut storage, &STEPS, "hold-before", kill_leader);
    }
    interrupt(&mut storage, &[STEPS[0], STEPS[5]], "hold-after", kill_leader);
    storage.finish();
}

/// The volume moves without the node. When the node comes back after all, it cleans up.
pub(crate) fn dead_node() {
    let mut storage = with_volume(Storage::with(1, 2, "5s", None));
    storage.submit(&service("service", "db")).expect(0);
    let old = storage.running("service", &Value::Null);
    until(|| storage.read(LOG) == "service\n");
    let node = old["NodeName"].as_str().unwrap();
    fs::write(storage.path(&format!("dead-{node}")), "").unwrap();
    storage.hosts.kill_client(node);
    for alloc in storage.list("/v1/allocations").iter().filter(|alloc| alloc["NodeName"] == node) {
        // The end of one process may take the others along.
        for pid in task_pids(id(alloc)) {
            crate::process::try_signal(pid, "KILL");
        }
    }
    let new = storage.running("service", &old);
    until(|| storage.read(LOG) == "service\nservice\n");
    let publications = storage.get("/v1/volume/csi/db")["Publications"].take();
    assert_eq!((&publications[0]["NodeID"], &publications[1]), (&new["NodeID"], &Value::Null));
    assert!(storage.calls("NodeUn").is_empty());
    storage.hosts.start_client(node);
    storage.stop("service");
    storage.released();
    assert_eq!(storage.read(LOG), "service\nservice\n");
    storage.finish();
    a_lost_writer_ends_before_the_next_job_starts();
}

/// For the servers the volume is free, but the node comes back with the old task still running.
fn a_lost_writer_ends_before_the_next_job_starts() {
    let mut storage = with_volume(Storage::with(1, 1, "5s", None));
    let mut old = service("old", "db");
    task(&mut old)["Config"]["args"][1] =
        "trap '' TERM; echo first >> /data/log; until [ -e /data/go ]; do sleep 0.1; done; echo last >> /data/log".into();
    task(&mut old)["KillSignal"] = "SIGTERM".into();
    task(&mut old)["KillTimeout"] = 30_000_000_000_u64.into();
    storage.submit(&old).expect(0);
    storage.running("old", &Value::Null);
    until(|| storage.read(LOG) == "first\n");
    fs::write(storage.path("dead-client-0"), "").unwrap();
    storage.hosts.kill_client("client-0");
    assert_eq!(storage.ended("old")["ClientStatus"], "lost");
    storage.stop("old");
    storage.submit(&batch("next", "db", "echo next >> /data/log")).expect(0);
    storage.hosts.start_client("client-0");
    // The client holds it back, or the servers do if the controller was away with the node and has not detached it.
    until(|| {
        storage.allocs("next").iter().any(|alloc| events(alloc).contains("still mounted for allocation"))
            || storage.get("/v1/volume/csi/db").to_string().contains("has not unmounted it yet")
    });
    fs::write(storage.path("volumes/vol-db/go"), "").unwrap();
    assert_eq!(storage.ended("next")["ClientStatus"], "complete");
    assert_eq!(storage.read(LOG), "first\nlast\nnext\n");
    storage.finish();
}

pub(crate) fn plugin_errors() {
    let storage = with_volume(Storage::new(1, 1));
    let append = |name: &str| batch(name, "db", "echo line >> /data/log");
    let passing = [
        "ABORTED lose",
        "NOT_FOUND lose",
        "UNAVAILABLE crash",
        "NOT_FOUND lose",
        "FAILED_PRECONDITION",
        "DEADLINE_EXCEEDED lose",
    ];
    STEPS.into_iter().zip(passing).for_each(|(step, faults)| storage.inject(step, faults));
    storage.output(&append("retried"));
    storage.released();

    let lasting = [
        (STEPS[0], "RESOURCE_EXHAUSTED", "ResourceExhausted", 1),
        (STEPS[0], "NOT_FOUND ", "NotFound", 5),
        (STEPS[1], "PERMISSION_DENIED", "PermissionDenied", 1),
        (STEPS[2], "ALREADY_EXISTS", "AlreadyExists", 1),
    ];
    for (step, fault, code, attempts) in lasting {
        let before = storage.calls(step).len();
        storage.inject(step, &fault.repeat(attempts));
        storage.submit(&append(code)).expect(0);
        assert_has(&events(&storage.ended(code)), &format!("cannot mount CSI volume db: {step}: {code}"));
        storage.released();
        assert_eq!(storage.calls(step).len() - before, attempts);
    }

    // A job stops while its mount hangs. The call ends at its deadline or, sooner, with the plugin.
    storage.inject(STEPS[2], "hang");
    storage.submit(&append("hung")).expect(0);
    until(|| storage.read("faults/NodePublishVolume").is_empty());
    storage.stop("hung");
    if !is_long() {
        task_pids(id(&storage.running("monolith", &Value::Null)))
            .into_iter()
            .for_each(|pid| signal(pid, "KILL"));
    }
    storage.released();
    assert_eq!(storage.read(LOG), "line\n");

    storage.await_plugins("ControllersHealthy");
    storage.inject("CreateVolume", "lose");
    storage.inject("DeleteVolume", "lose NOT_FOUND");
    storage.volume("create", "second", "").expect(0);
    storage.cli("volume delete second").expect(0);
    assert_eq!(fs::read_dir(storage.path("volumes")).unwrap().count(), 1);
    storage.finish();
}
