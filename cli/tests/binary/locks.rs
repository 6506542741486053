//! `var lock`: no process of its program outlives the lock.

use std::path::Path;
use std::time::Duration;

use crate::cluster::{DevCluster, SETTLE};
use crate::http::Request;
use crate::process::{Running, binary, eventually, is_alive};

/// A worker that ignores SIGTERM.
const STUBBORN: &str = "trap '' TERM; echo worker $$; exec sleep 120";
/// A worker that needs the file `finish` to shut down.
const SLOW: &str = "trap 'echo stopping; until [ -e finish ]; do sleep 0.05; done; exit' TERM
sleep 120 & echo worker $$; wait";

fn cluster() -> DevCluster {
    DevCluster::start("locks", &["-servers", "1", "-clients", "1"])
}

/// Locks `path` for a shell that starts a worker in another session and runs until the file `exit` appears.
/// Returns the command and the worker's PID.
fn hold(cluster: &DevCluster, path: &str, worker: &str) -> (Running, u32) {
    let script = cluster.dir.write("worker.sh", worker);
    let program = format!("(setsid sh {} &); until [ -e exit ]; do sleep 0.05; done", script.display());
    let args = ["var", "lock", "-address", &cluster.address, "-ttl=10s", "-delay=1s", "-shell=false"];
    let mut holder = Running::start(cluster.dir.path(), &[&args[..], &[path, "sh", "-c", &program]].concat());

    let line = holder.await_line("worker ", SETTLE);
    (holder, line.trim_start_matches("worker ").parse().unwrap())
}

fn is_free(cluster: &DevCluster, path: &str) -> bool {
    cluster.nomadctl(&["var", "lock", "-early-return", path, "true"]).code == 0
}

fn await_gone(worker: u32, seconds: u64) {
    eventually(Duration::from_secs(seconds), || (!is_alive(worker)).then_some(()));
}

/// After SIGTERM, and after the program's own exit, the lock is held until the last process has shut down.
pub(crate) fn released_after_the_last_process() {
    let mut cluster = cluster();
    for (signal, code) in [(Some("TERM"), 143), (None, 0)] {
        let (mut holder, worker) = hold(&cluster, "work", SLOW);
        match signal {
            Some(name) => holder.signal(name),
            None => drop(cluster.dir.write("exit", "")),
        }
        holder.await_line("stopping", SETTLE);
        assert!(!is_free(&cluster, "work"));

        let finish = cluster.dir.write("finish", "");
        assert_eq!(holder.wait(SETTLE), code);
        assert!(!is_alive(worker));
        assert!(is_free(&cluster, "work"));
        std::fs::remove_file(finish).unwrap();
    }
    cluster.interrupt();
}

/// The holder is killed, its lock is taken away, or the server stops answering.
pub(crate) fn work_ends_with_the_lock() {
    let mut cluster = cluster();
    let (mut holder, worker) = hold(&cluster, "killed", STUBBORN);
    holder.kill();
    await_gone(worker, 5);

    let (mut holder, worker) = hold(&cluster, "taken", STUBBORN);
    let lock = serde_json::json!({ "Lock": cluster.get("/v1/var/taken")["Lock"] }).to_string();
    let release = format!("{}/v1/var/taken?lock-release", cluster.address);
    assert!(Request::new("PUT", &release).body(&lock).succeeds());
    await_gone(worker, 8);
    assert_eq!(holder.wait(SETTLE), 1);

    let (mut holder, worker) = hold(&cluster, "unanswered", STUBBORN);
    cluster.process.signal("STOP");
    // After the TTL and the delay, the next holder could start.
    await_gone(worker, 11);
    cluster.process.signal("CONT");
    holder.await_line("Lock lost", SETTLE);
    cluster.interrupt();
}

/// The program reads from the terminal and leaves an orphan. Afterwards, its caller reads from the terminal too.
pub(crate) fn shares_the_terminal() {
    let mut cluster = cluster();
    cluster.dir.write("program.sh", "read line; echo program read $line; (sleep 120 & echo orphan $!)");
    let lock = format!("{} var lock -address {} work sh program.sh", binary().display(), cluster.address);
    cluster.dir.write("caller.sh", &format!("{lock}; read line; echo caller read $line; sleep 120"));
    let typing = "(echo one; echo two; sleep 120) | script --quiet --command 'sh caller.sh' /dev/null";
    let mut session = Running::start_group(Path::new("sh"), cluster.dir.path(), &["-c", typing]);

    session.await_line("program read one", SETTLE);
    let orphan = session.await_line("orphan ", SETTLE).trim_start_matches("orphan ").trim().parse().unwrap();
    session.await_line("caller read two", SETTLE);
    assert!(!is_alive(orphan));
    session.kill_group();
    cluster.interrupt();
}
