//! PostgreSQL in a container, on ext4 on a loop device, with the plugin in a container too.

use std::process::Command;
use std::time::Instant;

use docker::fixture::TestDaemon;
use serde_json::{Value, json};

use super::jobs::{self, SINGLE, ask, batch, group, service, task};
use super::storage::{PROGRAMS, Storage, capability, id, until};
use crate::process::{nomadctl, run};

const LOOP: &str = "parameters { backing = \"loop\" }\ncapacity_min = \"256MiB\"\n";
const ROWS: usize = 1_000;

/// The database gets rows on each node and has all earlier ones after each drain. Every other drain is forced.
pub(crate) fn drains() {
    let daemon = TestDaemon::start();
    let storage = Storage::with(1, 2, "60s", Some(&daemon.endpoint()));
    start_plugin(&storage, &daemon);
    block_device_in_container(&storage);
    storage.volume("create", "db", LOOP).expect(0);
    let mut job = service("postgres", "db");
    in_container(
        &mut job,
        "[ -d /data/db ] || initdb -D /data/db --no-sync; exec postgres -D /data/db -k /tmp -h ''",
    );
    task(&mut job)["User"] = "postgres".into();
    task(&mut job)["KillSignal"] = "SIGINT".into();
    group(&mut job)["Migrate"] = json!({ "MinHealthyTime": 1_000_000 });
    group(&mut job)["Update"] = json!({ "MinHealthyTime": 1_000_000 });
    storage.submit(&job).expect(0);

    let sql = |alloc: &Value, query: &str| {
        let psql = |query| {
            nomadctl(&storage.address(), &["alloc", "exec", id(alloc), "psql", "-h", "/tmp", "-Atc", query])
        };
        until(|| psql("select 1").code == 0);
        psql(query).expect(0)
    };
    let mut alloc = storage.running("postgres", &Value::Null);
    sql(&alloc, "create table moves (number int)");
    let mut times = Vec::new();
    for number in 1..=if super::is_long() { 50 } else { 2 } {
        sql(&alloc, &format!("insert into moves select {number} from generate_series(1, {ROWS})"));
        let (node, started) = (alloc["NodeID"].as_str().unwrap().to_owned(), Instant::now());
        let force = if number % 2 == 0 { " -force" } else { "" };
        storage.cli(&format!("node drain -enable -yes -detach{force} {node}")).expect(0);
        alloc = storage.running("postgres", &alloc);
        assert_ne!(alloc["NodeID"], node);
        let expected = format!("{}|{}\n", number * ROWS, number * (number + 1) / 2 * ROWS);
        assert_eq!(sql(&alloc, "select count(*), sum(number) from moves"), expected);
        times.push(started.elapsed());
        until(|| storage.get(&format!("/v1/node/{node}"))["Drain"] == false);
        until(|| storage.get("/v1/plugin/csi/local")["NodesExpected"] == 1);
        storage.cli(&format!("node eligibility -enable {node}")).expect(0);
        storage.await_plugins("NodesHealthy");
    }
    times.sort();
    println!(
        "{} moves: median {:.1?}, longest {:.1?}",
        times.len(),
        times[times.len() / 2],
        times[times.len() - 1]
    );
    storage.stop("postgres");
    storage.released();
    run(Command::new("e2fsck").arg("-fn").arg(storage.path("volumes/vol-db"))).expect(0);
    storage.finish();
}

fn start_plugin(storage: &Storage, daemon: &TestDaemon) {
    let mut import = Command::new("sh");
    import.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/../testdata/csi-driver/postgres-image.sh"));
    import.args([PROGRAMS.join("csi-driver"), storage.hosts.dir().join("image")]);
    run(import.env("DOCKER_HOST", daemon.endpoint())).expect(0);
    for client in ["client-0", "client-1"] {
        let script = "mkdir csi; mount --bind csi csi; mount --make-private csi; mount --make-shared csi";
        run(Command::new("sh")
            .args(["-ec", script])
            .current_dir(storage.hosts.dir().join(client).join("client")))
        .expect(0);
    }
    // Not privileged: that needs every capability, which root on a test machine may lack.
    let files = std::fs::read_dir("/dev").unwrap().map(|entry| entry.unwrap().path().display().to_string());
    let loops: Value =
        files.filter(|file| file.starts_with("/dev/loop")).map(|file| json!({ "host_path": file })).collect();
    let config = json!({
        "image": "postgres:test", "cap_add": ["sys_admin"], "devices": loops, "network_mode": "none",
        "command": "csi-driver", "args": ["-storage", "/storage", "-node", "${node.unique.name}"],
        "volumes": [format!("{}:/storage", storage.path("").display())],
    });
    storage.submit(&jobs::plugin("monolith", "docker", &config)).expect(0);
    storage.await_plugins("NodesHealthy");
}

fn block_device_in_container(storage: &Storage) {
    storage.volume("create", "disk", &(capability(SINGLE, "block-device") + LOOP)).expect(0);
    let mut job = batch("device", "disk", "");
    in_container(&mut job, "[ -b /data ]; echo raw > /data; head -n1 /data");
    ask(&mut job)["AttachmentMode"] = "block-device".into();
    assert_eq!(storage.output(&job), "raw\n");
}

fn in_container(job: &mut Value, script: &str) {
    task(job)["Driver"] = "docker".into();
    task(job)["Config"] =
        json!({ "image": "postgres:test", "network_mode": "none", "command": "sh", "args": ["-ec", script] });
}
