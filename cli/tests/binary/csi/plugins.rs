//! Plugin tasks: their health, and plugins without a controller.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use serde_json::{Value, json};

use super::jobs::{self, batch, task};
use super::storage::{PROGRAMS, Storage, assert_has, assert_refused, events, id, until};
use crate::cluster::task_pids;
use crate::process::signal;

/// A killed plugin leaves a stale socket. One that never listens is restarted, and one that cannot mount is refused.
pub(crate) fn killed() {
    let storage = Storage::new(1, 1);
    storage.plugin("monolith", &[]);
    assert_has(&storage.cli("plugin status").expect(0), "local.csi.test  1/1");
    assert_has(&storage.cli("plugin status -verbose local").expect(0), "CreateDelete,AttachDetach");
    let alloc = storage.running("monolith", &Value::Null);
    task_pids(id(&alloc)).into_iter().for_each(|pid| signal(pid, "KILL"));
    until(|| events(&storage.allocs("monolith")[0]).matches("plugin: local").count() == 2);
    storage.await_plugins("NodesHealthy");

    let sleep = json!({ "command": "/bin/sleep", "args": ["900"] });
    let mut silent = jobs::plugin("controller", "raw_exec", &sleep);
    task(&mut silent)["CSIPluginConfig"]["HealthTimeout"] = 500_000_000.into();
    storage.submit(&silent).expect(0);
    until(|| {
        storage.allocs("controller").iter().any(|alloc| events(alloc).contains("not ready after 500ms"))
    });
    // The newer plugin is not healthy, so the older one still serves.
    storage.volume("create", "db", "").expect(0);
    storage.submit(&jobs::plugin("node", "exec", &sleep)).expect(0);
    until(|| {
        storage.allocs("node").iter().any(|alloc| events(alloc).contains("hides its mounts from the host"))
    });
    storage.finish();
}

/// Also: a task restarts, and its volume is unmounted, while there is no server.
pub(crate) fn without_controller() {
    let mut storage = Storage::new(1, 1);
    storage.plugin("node", &["-bare"]);
    create_share(&storage);
    let volume = "nfs:/a b#c";
    assert_refused(storage.volume("create", volume, ""), "has no controller");
    storage.volume("register", volume, "external_id = \"share\"\ncontext { server = \"nas\" }").expect(0);
    let script =
        "echo run >> /data/log; until [ -e /data/go ]; do sleep 0.1; done; [ $(wc -l < /data/log) = 2 ]";
    let mut job = batch("twice", volume, script);
    jobs::group(&mut job)["RestartPolicy"]["Attempts"] = 1.into();
    storage.submit(&job).expect(0);
    until(|| storage.read("volumes/share/log") == "run\n");
    assert_has(&storage.calls("NodePublish")[0], r#""server":"nas""#);
    storage.hosts.kill_server(0);
    fs::write(storage.path("volumes/share/go"), "").unwrap();
    until(|| storage.mounts().is_empty());
    assert_eq!(storage.read("volumes/share/log"), "run\nrun\n");
    storage.hosts.start_server(0);
    assert_eq!(storage.calls("Controller").len() + storage.calls("NodeStage").len(), 0);
    storage.finish();
}

pub(crate) fn mock_driver() {
    let storage = Storage::new(1, 1);
    storage.submit(&jobs::plugin("node", "raw_exec", &json!({ "command": PROGRAMS.join("mock") }))).expect(0);
    storage.await_plugins("NodesHealthy");
    storage.volume("register", "db", "").expect(0);
    assert_eq!(storage.output(&batch("list", "db", "ls -d /data")), "/data\n");
    storage.released();
    let mock = storage.running("node", &Value::Null);
    until(|| storage.cli(&format!("alloc logs {}", id(&mock))).stdout == "done\n");
    assert_eq!(mock["TaskStates"]["t"]["Restarts"], 0);
    storage.finish();
    mounts_that_miss_the_host_are_refused();
}

/// As under a driver that does not pass mounts on: the task must not get the empty directory instead.
fn mounts_that_miss_the_host_are_refused() {
    let storage = Storage::new(1, 1);
    let (driver, dir) = (PROGRAMS.join("csi-driver"), storage.path(""));
    let args = json!(["--mount", driver, "-storage", dir, "-node", "client-0", "-bare"]);
    let config = json!({ "command": "/usr/bin/unshare", "args": args });
    storage.submit(&jobs::plugin("node", "raw_exec", &config)).expect(0);
    storage.await_plugins("NodesHealthy");
    create_share(&storage);
    storage.volume("register", "share", "").expect(0);
    storage.submit(&batch("writer", "share", "echo lost > /data/log")).expect(0);
    assert_has(&events(&storage.ended("writer")), "nothing is mounted at");
    storage.finish();
}

/// The agent unmounts the volume itself, on request or after a while, and tells the plugin when that is back.
pub(crate) fn stopped_too_early() {
    let storage = Storage::new(1, 1);
    storage.plugin("node", &["-bare"]);
    create_share(&storage);
    storage.volume("register", "share", "").expect(0);
    storage.submit(&jobs::service("writer", "share")).expect(0);
    let writer = storage.running("writer", &Value::Null);
    until(|| storage.read("volumes/share/log") == "writer\n");
    storage.stop("node");
    storage.stop("writer");
    assert_eq!(storage.mounts().len(), 1);
    if super::is_long() {
        assert_refused(storage.cli("volume deregister share"), "has not unmounted it yet");
    } else {
        storage.cli(&format!("volume detach share {}", writer["NodeID"].as_str().unwrap())).expect(0);
    }
    until(|| storage.get("/v1/volume/csi/share")["Publications"] == json!([]));
    assert!(storage.mounts().is_empty());
    storage.plugin("node", &["-bare"]);
    until(|| storage.read("state.json").contains(r#""Targets":{}"#));
    assert_eq!(storage.read("volumes/share/log"), "writer\n");
    storage.finish();
}

fn create_share(storage: &Storage) {
    fs::create_dir(storage.path("volumes/share")).unwrap();
    fs::set_permissions(storage.path("volumes/share"), PermissionsExt::from_mode(0o777)).unwrap();
}
