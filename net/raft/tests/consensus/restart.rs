//! Replay of the log after a restart.

use raft::offline::Directory;
use raft::{Config, Encoded};

use crate::rig::{Rig, agree, config, eventually, leader, write};

#[tokio::test(flavor = "multi_thread")]
async fn readers_see_nothing_of_a_restarted_server_before_its_log_is_replayed() {
    let rig = Rig::new();
    let servers = rig.group(1, |_| ()).await;
    write(&servers, "in the snapshot").await;
    servers[0].raft.trigger_snapshot().await.unwrap();
    eventually("a snapshot", || servers[0].raft.status().snapshot).await;
    let commands = (0..300).map(|number: u32| Encoded::new(number.to_string())).collect();
    servers[0].raft.propose_many(commands).await.unwrap();
    // How far the log is committed is written with the next entry.
    write(&servers, "last").await;
    let before = servers[0].ledger.commands();
    for server in servers {
        rig.stop(server).await;
    }
    let servers = [rig.start(config("s0")).await];
    let shown = servers[0].ledger.shown();
    assert!(shown[0] > 300, "{shown:?}");
    write(&servers, "again").await;
    assert_eq!(servers[0].ledger.commands()[..before.len()], before[..]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_log_from_before_a_restart_counts_towards_the_next_snapshot() {
    let rig = Rig::new();
    let small = || Config { snapshot_bytes: 1 << 20, ..config("s0") };
    let large = "x".repeat(100_000);
    let servers = rig.group(1, |config| *config = small()).await;
    for _ in 0..8 {
        write(&servers, &large).await;
    }
    for server in servers {
        assert_eq!(server.raft.status().snapshot, None);
        rig.stop(server).await;
    }
    let servers = [rig.start(small()).await];
    for _ in 0..5 {
        write(&servers, &large).await;
    }
    eventually("a snapshot", || servers[0].raft.status().snapshot).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_disk_of_every_idle_server_has_the_last_write_as_committed() {
    let rig = Rig::new();
    let servers = rig.group(3, |_| ()).await;
    let index = write(&servers, "the last one").await;
    agree(&servers).await;

    for server in &servers {
        eventually("the commit index on the disk", || {
            let after_crash = tempfile::tempdir().unwrap();
            for file in std::fs::read_dir(&server.dir).unwrap().flatten() {
                std::fs::copy(file.path(), after_crash.path().join(file.file_name())).ok()?;
            }
            Directory::read(after_crash.path()).ok()?.committed.filter(|committed| *committed >= index)
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restarted_server_is_told_of_the_commands_beyond_its_commit_index() {
    let rig = Rig::new();
    let mut servers = rig.group(3, |config| config.entry_bytes = 1_000).await;
    let committed = write(&servers, "committed").await;
    agree(&servers).await;

    let id = leader(&servers).await.raft.id();
    let cut_off = servers.remove(servers.iter().position(|server| server.raft.id() == id).unwrap());
    rig.switch.unplug(id);
    let commands = ["whole".to_owned(), "in three parts".repeat(200)];
    let proposal = cut_off.raft.propose_many(commands.iter().cloned().map(Encoded::new).collect());
    let appended =
        eventually("their entries", || cut_off.raft.status().last_log.filter(|last| *last >= committed + 4));
    tokio::select! {
        outcome = proposal => panic!("nobody answers this leader: {outcome:?}"),
        _ = appended => {}
    }

    let name = cut_off.info.name.clone();
    for server in servers.into_iter().chain([cut_off]) {
        rig.stop(server).await;
    }
    let restarted = rig.start(config(&name)).await;
    assert_eq!(restarted.ledger.commands(), ["committed"]);
    assert_eq!(restarted.ledger.unconfirmed(), commands);
}
