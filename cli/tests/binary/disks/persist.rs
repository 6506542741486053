//! Under `dev -persist`, only `dev disks delete` deletes data. `NOMADCTL_RESTARTS` sets the restarts of the crowded cluster.

use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, chown};
use std::path::Path;

use serde_json::Value;

use super::{counting_job, next_counts, on_client};
use crate::cluster::{DevCluster, READY_LINE, SETTLE, free_port};
use crate::process::{Finished, Running, binary, eventually};
use crate::work_dir::WorkDir;

const KEPT: [&str; 4] = ["-persist", "kept", "-config", "agent.hcl"];

/// Starts a persistent cluster in which one group fills a client. `launcher` ends with the program.
fn start(dir: WorkDir, launcher: &[&str], flags: &[&str]) -> DevCluster {
    dir.write("agent.hcl", "client { memory_total_mb = 1000 }");
    launch(dir, launcher, &[&KEPT, flags].concat())
}

fn launch(dir: WorkDir, launcher: &[&str], flags: &[&str]) -> DevCluster {
    let port = free_port().to_string();
    let args = [&launcher[1..], &["dev", "-http-port", &port], flags].concat();
    let mut process = Running::start_program(Path::new(launcher[0]), dir.path(), &args);
    process.await_line(READY_LINE, SETTLE);
    DevCluster { process, address: format!("http://127.0.0.1:{port}"), dir }
}

fn start_plain(name: &str, servers: &str) -> DevCluster {
    start(WorkDir::new(name), &[binary().to_str().unwrap()], &["-servers", servers])
}

fn restart(cluster: &mut DevCluster, flags: &[&str]) -> [usize; 2] {
    cluster.interrupt();
    cluster.start_again(&[&KEPT, flags].concat());
    next_counts(cluster.dir.path())
}

fn run(cluster: &DevCluster, job: &str) -> [usize; 2] {
    cluster.nomadctl(&["job", "run", cluster.dir.write("app.hcl", job).to_str().unwrap()]).expect(0);
    next_counts(cluster.dir.path())
}

fn dev_disks(cluster: &DevCluster, words: &[&str]) -> Finished {
    let dir = cluster.dir.path().join("kept");
    cluster.nomadctl(&[&["dev", "-persist", dir.to_str().unwrap(), "-json", "disks"], words].concat())
}

fn disks(cluster: &DevCluster) -> Vec<Value> {
    serde_json::from_str(&dev_disks(cluster, &[]).expect(0)).unwrap()
}

/// Purges a job, and waits until the clients have removed all directories.
fn purge(cluster: &DevCluster, job: &str) {
    cluster.nomadctl(&["job", "stop", "-purge", job]).expect(0);
    eventually(SETTLE, || {
        cluster.nomadctl(&["system", "gc"]).expect(0);
        let dirs = (0..3).map(|number| cluster.dir.path().join(format!("kept/client-{number}/alloc")));
        (dirs.flat_map(fs::read_dir).flatten().count() == 0).then_some(())
    });
}

pub(crate) fn crowded_restarts() {
    let restarts = std::env::var("NOMADCTL_RESTARTS").map_or(4, |count| count.parse().unwrap());
    let mut cluster = start_plain("crowded", "1");
    let others = r#"group "api" {
    count = 2
    task "t" {
      driver = "mock_driver"
      config { run_for = "1h" }
      resources { memory = 600 }
    }
  }
  group "db""#;
    assert_eq!(run(&cluster, &counting_job(cluster.dir.path(), "").replace("group \"db\"", others)), [1, 1]);
    for done in 0..restarts {
        assert_eq!(restart(&mut cluster, &["-servers", "1", "app.hcl"]), [done + 2; 2]);
        cluster.nomadctl(&["system", "gc"]).expect(0);
    }
    cluster.interrupt();
}

pub(crate) fn changes_of_the_job() {
    let mut cluster = start_plain("kept-jobs", "1");
    let job = |lines: &str| counting_job(cluster.dir.path(), lines);
    assert_eq!(run(&cluster, &job(&on_client(0))), [1, 1]);
    cluster.nomadctl(&["job", "stop", "-detach", "app"]).expect(0);
    assert_eq!(run(&cluster, &job(&on_client(1))), [2, 2], "stop and run");

    assert_eq!(run(&cluster, &job("").replace("task \"t\"", "task \"other\"")), [3, 1]);
    assert_eq!(run(&cluster, &job("").replace("group \"db\"", "group \"other\"")), [1, 1]);
    purge(&cluster, "app");
    assert_eq!(run(&cluster, &job("").replace("job \"app\"", "job \"other\"")), [1, 1]);
    purge(&cluster, "other");
    assert_eq!(run(&cluster, &job("")), [4, 3], "the old names");

    cluster.nomadctl(&["job", "scale", "app", "0"]).expect(0);
    assert_eq!(run(&cluster, &job("")), [5, 4], "scaled down and up");

    assert_eq!(
        run(&cluster, &job("update {\n canary = 1\n auto_promote = true\n}\n meta { v = 2 }")),
        [1, 1]
    );
    let canary = cluster.await_running("app", 1)[0]["ID"].as_str().unwrap().to_owned();
    assert!(dev_disks(&cluster, &["delete", &canary]).stderr.contains("in use"));
    purge(&cluster, "app");
    assert_eq!(disks(&cluster).len(), 4);
    dev_disks(&cluster, &["delete", &canary[..8]]).expect(0);
    assert_eq!(run(&cluster, &job("")), [6, 5], "the disk from before the canary");
    cluster.interrupt();
    assert_eq!(disks(&cluster).len(), 3);
}

pub(crate) fn changes_of_the_cluster() {
    let mut cluster = start_plain("kept-shapes", "3");
    let prefers_last = on_client(2).replace("constraint", "affinity");
    assert_eq!(run(&cluster, &counting_job(cluster.dir.path(), &prefers_last)), [1, 1]);
    assert_eq!(restart(&mut cluster, &["-clients", "1", "-servers", "1"]), [2, 2]);
    assert!(cluster.process.output().contains("Resuming with -regions 1 -servers 3 -clients 1"));
    assert_eq!(restart(&mut cluster, &["-clients", "2"]), [3, 3]);

    cluster.await_running("app", 1);
    cluster.process.kill();
    cluster.start_again(&[&KEPT[..], &["-clients", "1"]].concat());
    assert!(cluster.process.output().contains("-clients 2"), "their tasks still run");
    cluster.nomadctl(&["job", "stop", "-purge", "app"]).expect(0);
    assert_eq!(run(&cluster, &counting_job(cluster.dir.path(), "")), [4, 4]);
    cluster.interrupt();
}

pub(crate) fn directory_of_the_last_release() {
    let released = crate::process::released_binary().unwrap();
    // Before 0.3, `dev` has no `-config`.
    let flags = ["-persist", "kept", "-servers", "1"];
    let mut cluster = launch(WorkDir::new("kept-release"), &[released.to_str().unwrap()], &flags);
    assert_eq!(run(&cluster, &counting_job(cluster.dir.path(), &on_client(2))), [1, 1]);
    cluster.nomadctl(&["job", "stop", "app"]).expect(0);
    cluster.interrupt();

    cluster.start_again(&["-persist", "kept", "-clients", "1"]);
    purge(&cluster, "app");
    assert_eq!(run(&cluster, &counting_job(cluster.dir.path(), "")), [2, 2]);
    cluster.interrupt();
}

/// The test does to `alloc/data` what the entry script of a database's image does.
pub(crate) fn data_of_another_user() {
    let dir = WorkDir::new("kept-rootless");
    fs::copy(binary(), dir.path().join("nomadctl")).unwrap();
    chown(dir.path(), Some(65_534), None).unwrap();
    let temp_dir = format!("TMPDIR={}", dir.path().display());
    let as_nobody =
        ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "env", &temp_dir, "./nomadctl"];
    let mut cluster = start(dir, &as_nobody, &["-servers", "1"]);
    let run_on = |client: usize, starts: usize| {
        assert_eq!(run(&cluster, &counting_job(cluster.dir.path(), &on_client(client)))[1], starts);
        let id = cluster.await_running("app", 1)[0]["ID"].as_str().unwrap().to_owned();
        cluster.dir.path().join(format!("kept/client-{client}/alloc/{id}/alloc"))
    };

    let first = run_on(0, 1);
    chown(first.join("data"), Some(999), Some(999)).unwrap();
    fs::set_permissions(first.join("data"), Permissions::from_mode(0o700)).unwrap();
    assert!(run_on(1, 2).join("data/f").exists());
    assert!(first.join("logs/t.stdout.0").exists(), "logs stay with their allocation");

    purge(&cluster, "app");
    let data = run_on(2, 3).join("data");
    let found = data.metadata().unwrap();
    assert_eq!((found.uid(), found.mode() & 0o777, data.join("f").exists()), (999, 0o700, true));
    cluster.interrupt();
}
