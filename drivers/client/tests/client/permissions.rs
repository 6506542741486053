//! Access of the host's users to the files of tasks. These tests need root.

use std::fs::{Permissions, set_permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

use client::ShutdownMode;
use model::document::Any;
use model::{AllocId, ClientStatus};
use serde_json::json;

use crate::fixture::{Host, block_on, eventually, id, shell};

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("only_users_of_unisolated_tasks_reach_an_allocation_also_after_an_upgrade", private),
    ("a_host_process_of_the_same_user_cannot_look_into_an_exec_task", same_user),
    ("a_running_task_that_switched_users_keeps_its_files_in_an_upgrade", switched_user),
    ("a_task_is_told_which_directory_keeps_its_user_out", closed_parent),
];

const NOBODY: u32 = 65_534;

/// Starts an allocation with a task for each driver and user.
async fn start(host: &Host, tasks: &[(&str, &str)]) -> AllocId {
    start_script(host, tasks, "exec sleep 60").await
}

async fn start_script(host: &Host, tasks: &[(&str, &str)], script: &str) -> AllocId {
    let (mut job, alloc) = (shell("service", 0, script), id());
    let pattern = job.task_groups[0].tasks.remove(0);
    for &(driver, user) in tasks {
        let mut task = pattern.clone();
        (task.name, task.driver, task.user) = (format!("as-{user}"), driver.to_owned(), user.to_owned());
        job.task_groups[0].tasks.push(task);
    }
    host.servers.assign(&Arc::new(job), &[alloc]);

    host.reach(alloc, ClientStatus::Running).await;
    eventually(|| host.events(alloc).matches("Started").count() == tasks.len(), || host.events(alloc)).await;
    alloc
}

fn chmod(path: &Path, mode: u32) {
    set_permissions(path, Permissions::from_mode(mode)).expect("mode");
}

fn users_who_enter(dir: &Path) -> Vec<u32> {
    let enters = |id: &u32| {
        Command::new("test").arg("-x").arg(dir).uid(*id).gid(*id).status().expect("test").success()
    };
    [4_001, 4_002, 4_003, NOBODY].into_iter().filter(enters).collect()
}

fn private() {
    block_on(async {
        let host = Host::new();
        chmod(host.dir.path(), 0o711);
        let (mut config, volumes) = (host.config(), host.dir.path().join("volumes"));
        config.volumes.dir.clone_from(&volumes);
        let first = host.client_with(config.clone()).await;
        let alloc = start(&host, &[("raw_exec", "4001"), ("raw_exec", "4002"), ("exec", "nobody")]).await;
        let (root, logs) = (host.path(alloc, ""), host.path(alloc, "alloc/logs"));
        assert_eq!(users_who_enter(&logs), [4_001, 4_002]);
        assert!(users_who_enter(&volumes).is_empty());

        // As earlier versions left them.
        first.shutdown(ShutdownMode::Detach { back_in: Duration::from_secs(9) }).await;
        drop(first);
        rustix::fs::removexattr(&root, "system.posix_acl_access").expect("a list");
        chmod(&root, 0o755);
        chmod(&volumes, 0o711);
        assert_eq!(users_who_enter(&logs).len(), 4);

        let _second = host.client_with(config).await;
        assert_eq!(users_who_enter(&logs), [4_001, 4_002]);
        assert!(users_who_enter(&volumes).is_empty());
    });
}

fn closed_parent() {
    block_on(async {
        let host = Host::new();
        chmod(host.dir.path(), 0o700);
        let _client = host.client().await;
        let events = host.events(start(&host, &[("raw_exec", "4001")]).await);
        assert!(events.contains(&format!("chmod o+x {}`", host.dir.path().display())), "{events}");
    });
}

fn same_user() {
    block_on(async {
        let host = Host::new();
        let _client = host.client().await;
        for cap_drop in [json!([]), json!(["setpcap", "net_bind_service"]), json!(["all"])] {
            let (mut job, alloc) = (shell("service", 0, ""), id());
            let task = &mut job.task_groups[0].tasks[0];
            task.driver = "exec".to_owned();
            let script = format!("printf hunter2 >/secrets/{alloc}; exec sleep 60");
            task.config = Some(Any(json!({ "command": "sh", "args": ["-c", script], "cap_drop": cap_drop })));
            host.servers.assign(&Arc::new(job), &[alloc]);

            let read_as = |id: u32| {
                let script = format!("cat /proc/[0-9]*/root/secrets/{alloc}");
                Command::new("sh").args(["-c", &script]).uid(id).gid(id).output().expect("sh").stdout
            };
            eventually(|| read_as(0) == b"hunter2", || host.events(alloc)).await;
            assert_eq!(read_as(NOBODY), b"", "{cap_drop}");
        }
    });
}

fn switched_user() {
    block_on(async {
        let host = Host::new();
        chmod(host.dir.path(), 0o711);
        let first = host.client().await;
        let script =
            "exec setpriv --reuid 4003 --regid 4003 --clear-groups sh -c ': >switched; exec sleep 60'";
        let alloc = start_script(&host, &[("raw_exec", "")], script).await;
        eventually(|| host.path(alloc, "as-/switched").exists(), || host.events(alloc)).await;

        first.shutdown(ShutdownMode::Detach { back_in: Duration::from_secs(9) }).await;
        drop(first);
        chmod(&host.path(alloc, ""), 0o755);

        let _second = host.client().await;
        assert_eq!(users_who_enter(&host.path(alloc, "alloc/logs")), [4_003]);
    });
}
