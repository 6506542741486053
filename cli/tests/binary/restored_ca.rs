//! Backups of the CA of a region without `tls` blocks.

use crate::cluster::{SETTLE, task_pids};
use crate::open::{CLIENT, Open};
use crate::process::eventually;

/// A cluster that was founded anew from a saved state with a key is the one that its clients know.
/// If the CA was rotated after the save, they have to join the new servers first.
pub(crate) fn clients_know_a_restored_cluster<const ROTATED: bool>() {
    let mut open = Open::new(if ROTATED { "retired-authority" } else { "restored-authority" });
    let server = "server {\n  enabled          = true\n  bootstrap_expect = 1\n}";
    open.host("s1", 11, server);
    open.host("c1", 21, CLIENT);
    open.await_ready("s1", 1);
    let (alloc, pids) = open.sleeper("s1");
    let path = |name: &str| open.dir.path().join(name).to_string_lossy().into_owned();
    let (key, saved) = (format!("-key-file={}", path("key")), path("saved.snap"));
    open.nomadctl("s1", &["operator", "snapshot", "key", &path("key")]).expect(0);
    open.nomadctl("s1", &["operator", "snapshot", "save", &key, &saved]).expect(0);
    let original = open.authorities("c1");
    if ROTATED {
        open.nomadctl("s1", &["tls", "ca", "rotate"]).expect(0);
        let is_due =
            || open.get("s1", "/v1/agent/conditions").to_string().contains("no snapshot has the new CA");
        open.nomadctl("s1", &["operator", "snapshot", "save", &path("bare.snap")]).expect(0);
        eventually(SETTLE, || is_due().then_some(()));
        open.nomadctl("s1", &["operator", "snapshot", "save", &key, &path("fresh.snap")]).expect(0);
        eventually(SETTLE, || (!is_due()).then_some(()));
    }
    open.stop("s1");
    std::fs::remove_dir_all(open.dir.path().join("s1")).unwrap();
    open.start("s1", server);
    open.await_voters("s1", 1);
    assert_ne!(open.authorities("s1"), open.authorities("c1"));
    if ROTATED {
        open.stop("c1");
        std::fs::remove_file(open.dir.path().join("c1/region.json")).unwrap();
        open.start("c1", CLIENT);
        open.await_ready("s1", 1);
    }
    open.nomadctl("s1", &["operator", "snapshot", "restore", &key, &saved]).expect(0);
    open.await_ready("s1", 1);
    assert_eq!(task_pids(&alloc), pids, "the task goes on");
    open.nomadctl("s1", &["tls", "ca", "rotate"]).expect(0);
    eventually(SETTLE, || (open.authorities("c1").len() == 1).then_some(()));
    assert_ne!(open.authorities("c1"), original, "the restored CA is retired");
    assert_eq!(task_pids(&alloc), pids);
    eventually(SETTLE, || (open.authorities("s1") == open.authorities("c1")).then_some(()));
    open.nomadctl("s1", &["job", "stop", "-purge", "-detach", "sleep"]).expect(0);
    eventually(SETTLE, || task_pids(&alloc).is_empty().then_some(()));
}
