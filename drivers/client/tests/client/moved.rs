//! A client whose directories were copied, moved or mistyped.

use std::fs;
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
    ("a_task_restarts_after_its_state_dir_has_moved_to_another_disk", state_copied),
    ("an_idle_sticky_disk_is_neither_left_behind_nor_in_two_places", idle),
    ("a_directory_restored_in_place_does_not_prevent_a_start", restored),
    ("a_copied_volume_is_used_once_its_original_is_renamed", copied_volume),
    ("a_plugins_volume_may_not_be_in_two_places_either", copied_plugin_volume),
    ("a_volume_in_use_follows_a_rename_but_not_a_copy", volume_in_use),
];

pub(crate) const WITH_CGROUPS: &[(&str, fn())] =
    &[("a_task_of_another_state_dir_is_reported_and_not_started_twice", stray)];

/// Has a client bring an allocation with a sticky disk to a status, and detach.
async fn leave(host: &Host, script: &str, status: ClientStatus) -> AllocId {
    let (client, alloc) = (host.client().await, id());
    let mut job = shell("batch", 0, script);
    job.task_groups[0].ephemeral_disk = Some(EphemeralDisk { sticky: true, ..EphemeralDisk::default() });
    host.servers.assign(&Arc::new(job), &[alloc]);
    host.reach(alloc, status).await;
    client.shutdown(ShutdownMode::Detach { back_in: Duration::from_secs(60) }).await;
    alloc
}

fn with_dirs(host: &Host, name: &str) -> Config {
    let mut config = host.config();
    config.alloc_dir = host.dir.path().join(name);
    config.volumes.dir = host.dir.path().join(format!("{name}-volumes"));
    config
}

async fn refusal(host: &Host, config: &Config) -> MoveError {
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
const UNTIL_SIGNALLED: &str =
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
        let script = "mkdir ran || exit 0; echo $$; exec sleep 900";
        let alloc = leave(&host, script, ClientStatus::Running).await;
        let pid = host.pid(alloc).await;
        let (old, mut config) = (host.config().state_dir, host.config());
        config.state_dir.set_extension("new");
        assert!(Command::new("cp").arg("-a").args([&old, &config.state_dir]).status().expect("cp").success());
        fs::remove_dir_all(old).expect("removed");

        let _client = host.client_with(config).await;
        host.reach(alloc, ClientStatus::Complete).await;
        assert!(!alive(pid));
    });
}

fn restored() {
    block_on(async {
        let host = Host::new();
        let alloc = leave(&host, "exec sleep 900", ClientStatus::Running).await;
        let root = host.config().alloc_dir.join(alloc.to_string());
        let before = host.dir.path().join("before");
        fs::rename(&root, &before).expect("renamed");
        fs::create_dir_all(&root).expect("directory");
        for name in ["alloc", "web"] {
            fs::rename(before.join(name), root.join(name)).expect("restored");
        }
        assert!(host.client().await.knows(alloc));
    });
}

fn idle() {
    block_on(async {
        let host = Host::new();
        let alloc = leave(&host, "touch $NOMAD_ALLOC_DIR/data/file", ClientStatus::Complete).await;
        assert!(matches!(refusal(&host, &with_dirs(&host, "typo")).await, MoveError::LeftBehind { .. }));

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
