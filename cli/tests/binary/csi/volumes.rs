//! Volumes while nothing fails.

use std::fs;
use std::process::Command;

use serde_json::{Value, json};

use super::jobs::{MULTI, SINGLE, ask, batch, group, service, task};
use super::storage::{PROGRAMS, Storage, assert_has, assert_refused, capability, id, until};
use crate::process::{binary, run};

pub(crate) fn manual() {
    let storage = Storage::new(1, 1);
    let (page, dir) = (storage.cli("help storage").expect(0), storage.hosts.dir());
    for file in page.split("```").filter_map(|block| block.strip_prefix("hcl\n# ")) {
        let (name, text) = file.split_once('\n').unwrap();
        fs::write(dir.join(name), text).unwrap();
    }
    std::os::unix::fs::symlink(PROGRAMS.join("csi-driver"), dir.join("csi-driver")).unwrap();
    std::os::unix::fs::symlink(binary(), dir.join("nomadctl")).unwrap();
    let (_, example) = page.split_once("## Try CSI").unwrap();
    let script = example.split("```").find_map(|block| block.strip_prefix("sh\n")).unwrap();
    let mut shell = Command::new("timeout");
    shell.args(["120", "sh", "-ec", &format!("PATH=$PWD:$PATH\n{script}")]).current_dir(dir);
    assert_has(&run(shell.env("NOMAD_ADDR", storage.address())).expect(0), "hello\nSuccessfully deleted");
    storage.finish();
}

/// The driver refuses every call that has a field for secrets and lacks them.
pub(crate) fn whole_cycle() {
    let storage = Storage::new(1, 1);
    // A job's arguments are no secret, so the password is in them only in pieces.
    for kind in ["controller", "node"] {
        storage.plugin(kind, &["-secret", "open-${node.datacenter}-sesame"]);
    }
    let secrets = "secrets { password = \"open-dc1-sesame\" }";
    assert_refused(storage.volume("create", "db", ""), "wrong password");
    storage.inject("CreateVolume", "INVALID_ARGUMENT");
    assert_refused(storage.volume("create", "db", secrets), r#""password":"[REDACTED]""#);
    assert_has(
        &storage.volume("create", "db", secrets).expect(0),
        "Created external volume vol-db with ID db",
    );
    assert_refused(storage.volume("create", "other", "name = \"db\""), "is named \"db\"");

    let first_key = storage.list("/v1/operator/keyring/keys")[0]["KeyID"].as_str().unwrap().to_owned();
    storage.cli("operator root keyring rotate -now -full").expect(0);
    until(|| storage.list("/v1/operator/keyring/keys").iter().any(|key| key["State"] == "inactive"));
    storage.cli(&format!("operator root keyring remove -force {first_key}")).expect(0);

    storage.submit(&service("writer", "db")).expect(0);
    let writer = storage.running("writer", &Value::Null);
    until(|| storage.read("volumes/vol-db/log") == "writer\n");
    let node = writer["NodeID"].as_str().unwrap();
    assert_has(&storage.cli("volume status db").expect(0), "Published");
    assert_has(&storage.cli("volume status -verbose").expect(0), "vol-db       OK         client-0");
    assert_has(&storage.cli(&format!("node status {node}")).expect(0), "= db\n");
    for command in ["delete db", "deregister -force db", &format!("detach db {node}")] {
        assert_refused(storage.cli(&format!("volume {command}")), "in use by allocations");
    }
    assert_refused(
        storage.volume("create", "db", "mount_options { fs_type = \"xfs\" }"),
        "while the volume is in use",
    );
    assert!(!storage.get("/v1/volume/csi/db").to_string().contains("sesame"));
    let mut search = Command::new("grep");
    search.args(["-rl", "open-dc1-sesame", "server-0", "client-0"]).current_dir(storage.hosts.dir());
    assert_eq!(run(&mut search).stdout, "");
    storage.stop("writer");

    storage.cli("volume deregister db").expect(0);
    let existing = format!("external_id = \"vol-db\"\n{secrets}\n");
    let as_device = existing.clone() + &capability(SINGLE, "block-device");
    assert_refused(storage.volume("register", "db", &as_device), "a directory is not a block device");
    storage.volume("register", "alias", &existing).expect(0);
    assert_refused(storage.volume("create", "db", secrets), "belongs to volume \"alias\"");
    storage.volume("register", "db", &existing).expect(0);
    assert_refused(storage.cli("volume delete alias"), "belongs to volume \"db\"");
    storage.cli("volume deregister alias").expect(0);
    assert_eq!(storage.output(&batch("reader", "db", "cat /data/log")), "writer\n");
    storage.cli("volume delete db").expect(0);
    assert!(!storage.path("volumes/vol-db").exists() && storage.list("/v1/volumes?type=csi").is_empty());
    storage.finish();
}

pub(crate) fn sharing() {
    let storage = Storage::new(1, 1);
    storage.plugin("monolith", &[]);

    // A file that was written for `register` can be created, and created again.
    for _ in 0..2 {
        let created = storage.volume("create", "db", "external_id = \"mine\"\ncontext { server = \"nas\" }");
        assert_has(&created.stderr, "external_id and context are ignored");
        assert_has(&created.expect(0), "Created external volume vol-db");
    }

    let mut shared = service("shared", "db");
    ask(&mut shared)["AccessMode"] = MULTI.into();
    group(&mut shared)["Count"] = 2.into();
    storage.submit(&shared).expect(0);
    until(|| storage.read("volumes/vol-db/log") == "shared\nshared\n");
    assert_eq!(
        ["ControllerPublish", "NodeStage", "NodePublish"].map(|call| storage.calls(call).len()),
        [1, 1, 2]
    );

    let mut alone = service("alone", "db");
    storage.submit(&alone).expect(0);
    until(|| storage.list("/v1/job/alone/evaluations").iter().any(|eval| eval["Status"] == "blocked"));
    storage.stop("shared");
    until(|| storage.read("volumes/vol-db/log") == "shared\nshared\nalone\n");
    assert_eq!(
        ["ControllerUnpublish", "NodeUnstage", "NodeUnpublish"].map(|call| storage.calls(call).len()),
        [1, 1, 2]
    );

    task(&mut alone)["Env"] = json!({ "VERSION": "2" });
    storage.submit(&alone).expect(0);
    until(|| storage.read("volumes/vol-db/log").ends_with("alone\nalone\n"));
    group(&mut alone)["Update"] = json!({ "Canary": 1 });
    assert_refused(storage.submit(&alone), "canaries cannot be used");
    storage.stop("alone");
    storage.finish();
}

pub(crate) fn features() {
    let storage = Storage::new(1, 1);
    storage.plugin("monolith", &[]);
    copies(&storage);
    let device = capability(SINGLE, "block-device") + "parameters { backing = \"loop\" }";
    let resize = |size: &str| storage.volume("create", "disk", &format!("{device}\ncapacity_min = {size:?}"));
    let on_device = |name: &str, script: &str| {
        let mut job = batch(name, "disk", script);
        ask(&mut job)["AttachmentMode"] = "block-device".into();
        task(&mut job)["VolumeMounts"][0]["Destination"] = "/dev/xvdb".into();
        job
    };
    resize("1MiB").expect(0);
    let script = "echo raw > /dev/xvdb; until [ $(wc -c < /dev/xvdb) = 2097152 ]; do sleep 0.1; done";
    storage.submit(&on_device("online", script)).expect(0);
    storage.running("online", &Value::Null);
    resize("2MiB").expect(0);
    assert_eq!(storage.ended("online")["ClientStatus"], "complete");
    assert_refused(storage.volume("create", "disk", "capacity_max = \"1MiB\""), "cannot shrink");

    storage.released();
    storage.stop("monolith");
    until(|| storage.list("/v1/plugins?type=csi").is_empty());
    storage.plugin("monolith", &["-offline"]);
    storage.submit(&on_device("busy", "exec sleep 900")).expect(0);
    storage.running("busy", &Value::Null);
    assert_refused(resize("3MiB"), "expands only volumes that are not in use");
    storage.stop("busy");
    storage.released();
    resize("3MiB").expect(0);
    assert_eq!(
        storage.output(&on_device("offline", "head -n1 /dev/xvdb; wc -c < /dev/xvdb")),
        "raw\n3145728\n"
    );
    assert_has(storage.calls("NodeExpand").last().unwrap(), "3145728");
    assert_eq!(storage.get("/v1/volume/csi/disk")["Capacity"], 3 << 20);
    storage.finish();
}

/// `per_alloc`, mount options, topologies, read-only mounts, a clone, and a snapshot that is restored.
fn copies(storage: &Storage) {
    let lines = "mount_options {\nfs_type = \"ext4\"\nmount_flags = [\"nodev\"]\n}\n\
        topology_request {\nrequired {\ntopology {\nsegments { node = \"client-0\" }\n}\n}\n}";
    for volume in ["part[0]", "part[1]"] {
        storage.volume("create", volume, lines).expect(0);
    }
    assert_has(&storage.cli("volume status part[0]").expect(0), "node=client-0");
    let mut parts =
        batch("parts", "part", "echo $NOMAD_ALLOC_INDEX > /data/index; grep ' /data ' /proc/mounts");
    group(&mut parts)["Count"] = 2.into();
    ask(&mut parts)["PerAlloc"] = true.into();
    ask(&mut parts)["MountOptions"] = json!({ "MountFlags": ["noatime"] });
    assert_has(&storage.output(&parts), "noatime");
    assert_has(&storage.calls("NodePublish")[0], r#""fs_type":"ext4","mount_flags":["noatime"]"#);

    storage.volume("create", "clone", "clone_id = \"vol-part[0]\"").expect(0);
    assert_has(&storage.cli("volume snapshot create part[1] one").expect(0), "true");
    storage.cli("volume snapshot create part[1] two").expect(0);
    assert_has(
        &storage.cli("volume snapshot list -plugin local -per-page 1").expect(0),
        "-page-token snap-two",
    );
    storage.volume("create", "restored", "snapshot_id = \"snap-one\"").expect(0);
    storage.cli("volume snapshot delete local snap-one").expect(0);
    assert!(!storage.path("snapshots/snap-one").exists());
    for (volume, index) in [("clone", "0\n"), ("restored", "1\n")] {
        let mut reader = batch(volume, volume, "cat /data/index; ! touch /data/new");
        ask(&mut reader)["ReadOnly"] = true.into();
        ask(&mut reader)["MountOptions"] = json!({ "FSType": "xfs" });
        assert_eq!(storage.output(&reader), index);
        assert_has(storage.calls("NodePublish").last().unwrap(), r#""readonly":true"#);
        assert_has(storage.calls("NodePublish").last().unwrap(), r#""fs_type":"xfs""#);
    }
}

pub(crate) fn mount_guard() {
    let mut storage = Storage::new(1, 1);
    storage.plugin("monolith", &[]);
    storage.volume("create", "db", "").expect(0);
    storage.output(&batch("writer", "db", "echo precious > /data/log"));
    let dir = storage.hosts.dir().join("client-0/alloc").join(id(&storage.ended("writer")));
    let inside = dir.join("t/local/a mount");
    fs::create_dir(&inside).unwrap();
    // From the same file system, so that the device number does not give it away.
    run(Command::new("mount").arg("--bind").arg(storage.path("volumes/vol-db")).arg(&inside)).expect(0);
    until(|| {
        storage.cli("system gc").expect(0);
        storage.hosts.client_log("client-0").contains("a mount is still mounted")
    });
    assert_eq!(fs::read_to_string(inside.join("log")).unwrap(), "precious\n");
    run(Command::new("umount").arg(&inside)).expect(0);
    until(|| !dir.exists());
    assert_eq!(storage.read("volumes/vol-db/log"), "precious\n");
    storage.finish();
}
