//! A client whose directories were copied, moved or mistyped.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::time::{Duration, Instant};

use client::{Client, Config, MoveError, ShutdownMode, StartError};
use model::{AllocId, ClientStatus, EphemeralDisk};

use crate::fixture::{Host, alive, block_on, eventually, id, shell, within};
use crate::volume_recovery::{assign, install};
use crate::volumes::wanted;

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("a_running_task_follows_a_link_but_not_a_copy", in_use),
    ("a_running_task_is_found_in_a_copy_of_the_whole_data_dir", all_copied),
    ("a_task_gets_its_signal_and_restarts_after_a_rename_of_its_directories", renamed),
    ("a_copied_state_dir_is_refused_until_its_tasks_are_ended_and_it_is_accepted", state_copied),
    ("a_backup_from_before_a_running_task_is_refused", old_backup),
    ("a_task_of_the_node_before_a_wipe_prevents_no_start", wiped),
    ("a_copy_is_refused_if_a_task_has_ended_in_the_original", finished_in_original),
    ("an_idle_sticky_disk_is_neither_left_behind_nor_in_two_places", idle),
    ("nothing_may_replace_the_directories_of_a_running_task", replaced),
    ("a_copy_may_replace_the_directories_of_an_ended_task", restored),
    ("a_task_that_has_restarted_in_a_copy_does_not_prevent_a_start", restarted_in_copy),
    ("a_copied_volume_is_used_once_its_original_is_renamed", copied_volume),
    ("a_plugins_volume_may_not_be_in_two_places_either", copied_plugin_volume),
    ("a_volume_in_use_follows_a_rename_but_not_a_copy", volume_in_use),
];

pub(crate) const WITH_CGROUPS: &[(&str, fn())] =
    &[("a_task_of_another_state_dir_is_reported_and_not_started_twice", stray)];

/// More than the step of the clock by which a file system dates its files.
pub(crate) const CLOCK_TICK: Duration = Duration::from_millis(50);

/// Has a client bring an allocation with a sticky disk to a status, and detach.
pub(crate) async fn leave(host: &Host, script: &str, status: ClientStatus) -> AllocId {
    let (client, alloc) = (host.client().await, id());
    let mut job = shell("batch", 0, script);
    job.task_groups[0].ephemeral_disk = Some(EphemeralDisk { sticky: true, ..EphemeralDisk::default() });
    host.servers.assign(&Arc::new(job), &[alloc]);
    host.reach(alloc, status).await;
    client.shutdown(ShutdownMode::Detach { back_in: Duration::from_secs(60) }).await;
    alloc
}

pub(crate) fn with_dirs(host: &Host, name: &str) -> Config {
    let mut config = host.config();
    config.alloc_dir = host.dir.path().join(name);
    config.volumes.dir = host.dir.path().join(format!("{name}-volumes"));
    config
}

pub(crate) async fn refusal(host: &Host, config: &Config) -> MoveError {
    let began = Instant::now();
    loop {
        match Client::start(config.clone(), host.servers.clone()).await {
            Ok(_) => panic!("it starts in {}", config.alloc_dir.display()),
            Err(StartError::Moved(error)) => return error,
            // The client before it may still hold its files.
            Err(error) => assert!(began.elapsed() < Duration::from_secs(50), "{error:?}"),
        }
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
}

fn copy(host: &Host, alloc: AllocId) {
    fs::create_dir_all(host.dir.path().join(format!("copy/{alloc}/alloc/data"))).expect("copy");
}

fn in_use() {
    block_on(async {
        let host = Host::new();
        let alloc = leave(&host, "echo $$; exec sleep 900", ClientStatus::Running).await;
        let pid = host.pid(alloc).await;
        copy(&host, alloc);
        for name in ["copy", "typo"] {
            assert!(matches!(refusal(&host, &with_dirs(&host, name)).await, MoveError::InUse { .. }));
        }

        std::os::unix::fs::symlink("allocs", host.dir.path().join("link")).expect("link");
        let client = host.client_with(with_dirs(&host, "link")).await;
        eventually(|| client.is_running(alloc, "web") == Some(true), || host.events(alloc)).await;
        assert!(alive(pid));
    });
}

fn all_copied() {
    block_on(async {
        let host = Host::new();
        let alloc = leave(&host, "echo $$; exec sleep 900", ClientStatus::Running).await;
        let pid = host.pid(alloc).await;
        let (old, mut config) = (host.config(), with_dirs(&host, "copy"));
        config.state_dir = host.dir.path().join("copy-state");
        copy(&host, alloc);
        // A rename is as good as a copy here: the task's handle leads nowhere.
        fs::rename(&old.state_dir, &config.state_dir).expect("renamed");

        let refused = refusal(&host, &config).await;
        fs::rename(&config.state_dir, &old.state_dir).expect("undone");
        assert!(matches!(refused, MoveError::InUse { .. }) && alive(pid));
    });
}

/// Runs until it gets its signal, and succeeds at the next start.
pub(crate) const UNTIL_SIGNALLED: &str =
    "[ -e signalled ] && exit; trap 'touch signalled; exit' INT TERM; echo $$; while sleep 0.1; do :; done";

fn renamed() {
    for (renames_state, renames_allocs) in [(true, true), (true, false), (false, true)] {
        block_on(async {
            let host = Host::new();
            let alloc = leave(&host, UNTIL_SIGNALLED, ClientStatus::Running).await;
            host.pid(alloc).await;
            let mut config = host.config();
            let dirs = [(&mut config.state_dir, renames_state), (&mut config.alloc_dir, renames_allocs)];
            for (dir, _) in dirs.into_iter().filter(|(_, is_renamed)| *is_renamed) {
                let new = dir.with_extension("new");
                fs::rename(&dir, &new).expect("renamed");
                *dir = new;
            }

            let _client = host.client_with(config).await;
            let events = host.reach(alloc, ClientStatus::Complete).await;
            assert!(events.contains("directories have moved"), "{events}");
        });
    }
}

fn state_copied() {
    block_on(async {
        let host = Host::new();
        let alloc = leave(&host, UNTIL_SIGNALLED, ClientStatus::Running).await;
        let pid = host.pid(alloc).await;
        let (old, mut config) = (host.config().state_dir, host.config());
        config.state_dir.set_extension("new");
        tokio::time::sleep(CLOCK_TICK).await;
        copy_tree(&old, &config.state_dir);
        let refused = refusal(&host, &config).await;
        let MoveError::StateCopied(original) = refused else { panic!("{refused}") };

        terminate(pid);
        eventually(|| !alive(original.pid), String::new).await;
        accept(refusal(&host, &config).await);
        assert!(host.client_with(config).await.knows(alloc));
    });
}

/// Gives the consent that a refusal asks for.
pub(crate) fn accept(refused: MoveError) {
    let (MoveError::Outdated { consent, .. } | MoveError::DiskMissing { consent, .. }) = refused else {
        panic!("{refused}")
    };
    fs::write(consent, "").expect("accepted");
}

fn old_backup() {
    block_on(async {
        let host = Host::new();
        host.client().await.shutdown(ShutdownMode::Detach { back_in: Duration::ZERO }).await;
        let (config, backup) = (host.config(), host.dir.path().join("backup"));
        copy_tree(&config.state_dir, &backup);
        tokio::time::sleep(CLOCK_TICK).await;
        leave(&host, "exec sleep 900", ClientStatus::Running).await;

        let refused =
            refusal_with(&host, &config.state_dir, |dir| fs::rename(&backup, dir).expect("restored")).await;
        assert!(matches!(refused, MoveError::StateCopied(_)), "{refused}");
    });
}

fn wiped() {
    block_on(async {
        let host = Host::new();
        let alloc = leave(&host, "echo $$; exec sleep 900", ClientStatus::Running).await;
        let (pid, state_dir) = (host.pid(alloc).await, host.config().state_dir);
        fs::rename(&state_dir, original_of(&state_dir)).expect("renamed");
        for _ in 0..2 {
            host.client().await.shutdown(ShutdownMode::Detach { back_in: Duration::ZERO }).await;
        }
        terminate(pid);
    });
}

fn finished_in_original() {
    block_on(async {
        let host = Host::new();
        let alloc = leave(&host, UNTIL_SIGNALLED, ClientStatus::Running).await;
        let pid = host.pid(alloc).await;
        copy(&host, alloc);
        fs::remove_dir_all(host.config().alloc_dir.join(format!("{alloc}/alloc"))).expect("no sticky disk");
        terminate(pid);
        eventually(|| !alive(pid), String::new).await;
        assert!(matches!(refusal(&host, &with_dirs(&host, "copy")).await, MoveError::EndedInOriginal { .. }));
    });
}

/// Moves a directory aside, has `fill` put something in its place, and returns the refusal after undoing that.
pub(crate) async fn refusal_with(host: &Host, dir: &Path, fill: impl FnOnce(&Path)) -> MoveError {
    fs::rename(dir, original_of(dir)).expect("renamed");
    fill(dir);
    let refused = refusal(host, &host.config()).await;
    if dir.exists() {
        fs::remove_dir_all(dir).expect("removed");
    }
    fs::rename(original_of(dir), dir).expect("undone");
    refused
}

pub(crate) fn original_of(dir: &Path) -> PathBuf {
    dir.with_extension("original")
}

pub(crate) fn terminate(pid: i32) {
    assert!(Command::new("kill").arg(pid.to_string()).status().expect("kill").success());
}

pub(crate) fn copy_tree(from: &Path, to: &Path) {
    assert!(Command::new("cp").arg("-a").args([from, to]).status().expect("cp").success());
}

/// Puts a copy in the place of a directory.
pub(crate) fn replace(dir: &Path) {
    fs::rename(dir, original_of(dir)).expect("renamed");
    copy_tree(&original_of(dir), dir);
}

fn replaced() {
    block_on(async {
        let host = Host::new();
        let alloc = leave(&host, "echo $$; exec sleep 900", ClientStatus::Running).await;
        let (pid, config) = (host.pid(alloc).await, host.config());
        let copy = |dir: &Path| copy_tree(&original_of(dir), dir);
        assert!(matches!(refusal_with(&host, &config.alloc_dir, copy).await, MoveError::Replaced { .. }));
        assert!(matches!(refusal_with(&host, &config.alloc_dir, |_| ()).await, MoveError::Replaced { .. }));
        assert!(matches!(refusal_with(&host, &config.state_dir, copy).await, MoveError::StateCopied(_)));
        assert!(host.client().await.knows(alloc) && alive(pid));
    });
}

fn restored() {
    block_on(async {
        let host = Host::new();
        let alloc = leave(&host, "true", ClientStatus::Complete).await;
        replace(&host.config().alloc_dir);
        replace(&host.config().state_dir);
        assert!(host.client().await.knows(alloc));
    });
}

fn restarted_in_copy() {
    block_on(async {
        let host = Host::new();
        let (client, alloc) = (host.client().await, id());
        let script = "if [ -e again ]; then touch second; exec sleep 900; fi; echo $$; until [ -e $PWD/again ]; do sleep 0.1; done; false";
        host.servers.assign(&Arc::new(shell("batch", 1, script)), &[alloc]);
        host.pid(alloc).await;

        replace(&host.config().alloc_dir);
        let task_dir = host.config().alloc_dir.join(format!("{alloc}/web"));
        fs::write(task_dir.join("again"), "").expect("written");
        eventually(|| task_dir.join("second").exists(), || host.events(alloc)).await;
        client.shutdown(ShutdownMode::Detach { back_in: Duration::from_secs(60) }).await;
        drop(client);
        assert!(host.client().await.knows(alloc));
    });
}

fn idle() {
    block_on(async {
        let host = Host::new();
        let alloc = leave(&host, "touch $NOMAD_ALLOC_DIR/data/file", ClientStatus::Complete).await;
        assert!(matches!(refusal(&host, &with_dirs(&host, "typo")).await, MoveError::LeftBehind { .. }));
        assert!(!host.dir.path().join("typo").exists());

        copy(&host, alloc);
        assert!(matches!(refusal(&host, &with_dirs(&host, "copy")).await, MoveError::DiskCopied { .. }));

        fs::rename(host.config().alloc_dir, host.dir.path().join("backup")).expect("renamed");
        assert!(host.client_with(with_dirs(&host, "copy")).await.knows(alloc));
    });
}

fn copied_volume() {
    block_on(async {
        let host = Host::new();
        let old = host.client().await.create_volume(&wanted("v-1", "data")).await.expect("made").path;
        let config = with_dirs(&host, "copy");
        fs::create_dir_all(config.volumes.dir.join("v-1")).expect("copy");
        assert!(matches!(refusal(&host, &config).await, MoveError::VolumeCopied { .. }));

        fs::rename(old, host.dir.path().join("backup")).expect("renamed");
        let client = host.client_with(config).await;
        let uses_copy =
            || client.node().host_volumes.values().any(|volume| volume.path.ends_with("copy-volumes/v-1"));
        eventually(uses_copy, || "it offers the original".to_owned()).await;
    });
}

fn copied_plugin_volume() {
    block_on(async {
        let host = Host::new();
        let create = r#"path=$DHV_VOLUMES_DIR/$DHV_VOLUME_ID
            [ $1 = create ] && mkdir -p $path && exec echo "{\"path\": \"$path\"}""#;
        let volume = install(&host, create);
        host.client().await.create_volume(&volume).await.expect("made");
        let config = with_dirs(&host, "copy");
        fs::create_dir_all(config.volumes.dir.join("v-1")).expect("copy");
        assert!(matches!(refusal(&host, &config).await, MoveError::VolumeCopied { .. }));
    });
}

fn volume_in_use() {
    block_on(async {
        let host = Host::new();
        let client = host.client().await;
        let old = client.create_volume(&wanted("v-1", "data")).await.expect("made").path;
        let alloc = assign(&host, "exec sleep 900");
        host.reach(alloc, ClientStatus::Running).await;
        client.shutdown(ShutdownMode::Detach { back_in: Duration::from_secs(60) }).await;
        drop(client);

        let (mut config, backup) = (host.config(), host.dir.path().join("backup"));
        config.volumes.dir = host.dir.path().join("new");
        let new = config.volumes.dir.join("v-1");
        fs::create_dir_all(&new).expect("copy");
        fs::rename(old, &backup).expect("renamed");
        let refused = refusal(&host, &config).await.to_string();
        assert!(refused.contains("is only a copy"), "{refused}");

        fs::rename(backup, new).expect("moved");
        assert!(host.client_with(config).await.knows(alloc));
    });
}

fn stray() {
    block_on(async {
        let host = Host::new();
        let alloc = leave(&host, "echo $$; exec sleep 900", ClientStatus::Running).await;
        let pid = host.pid(alloc).await;

        let other = Host::new();
        let mut config = other.config();
        config.cgroup_parent = Some(host.cgroup());
        let client = other.client_with(config).await;
        other.servers.assign(&Arc::new(shell("batch", 0, "true")), &[alloc]);
        let events = other.reach(alloc, ClientStatus::Failed).await;
        assert!(events.contains("already runs"), "{events}");

        let is_reported = || {
            client.conditions().list().iter().any(|condition| condition.message.contains(&alloc.to_string()))
        };
        within(Duration::from_secs(90), is_reported, || "no condition".to_owned()).await;
        assert!(alive(pid));
    });
}
