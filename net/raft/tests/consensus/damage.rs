//! Lost and damaged files: the group heals, or the server refuses to start.

use std::fs;
use std::path::{Path, PathBuf};

use raft::{MembershipError, OpenError, StartError};

use crate::rig::{Rig, Server, agree, config, eventually, leader, write};

fn files(dir: &Path, extension: &str) -> Vec<PathBuf> {
    let paths = fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
    paths.filter(|path| path.extension().is_some_and(|found| found == extension)).collect()
}

fn remove_files(dir: &Path, extension: &str) {
    files(dir, extension).iter().for_each(|path| fs::remove_file(path).unwrap());
}

/// A single server whose first entries are only in its snapshot.
async fn compacted_server(rig: &Rig) -> Vec<Server> {
    let servers = rig.group(1, |config| (config.keep_entries, config.chunk_bytes) = (0, 1_000)).await;
    write(&servers, &"x".repeat(5_000)).await;
    servers[0].raft.trigger_snapshot().await.unwrap();
    eventually("a snapshot", || servers[0].raft.status().snapshot).await;
    servers
}

#[tokio::test(flavor = "multi_thread")]
async fn a_follower_whose_log_went_back_is_reported_until_it_has_caught_up() {
    for restores_old_log in [true, false] {
        let rig = Rig::new();
        let mut servers = rig.group(3, |config| config.timing = config.timing.stretched(2)).await;
        write(&servers, "old").await;
        agree(&servers).await;
        let leader = leader(&servers).await.raft.clone();
        let follower = servers.iter().position(|server| server.raft.id() != leader.id()).unwrap();
        let member = servers[follower].member();
        let status = || leader.status().members.into_iter().find(|status| status.member == member).unwrap();
        let log = files(&servers[follower].dir, "log").remove(0);
        let old_log = fs::read(&log).unwrap();

        let index = write(&servers, &"x".repeat(5_000)).await;
        eventually("its acknowledgement", || (status().matched >= Some(index)).then_some(())).await;
        remove_files(&rig.stop(servers.remove(follower)).await, "log");
        if restores_old_log {
            fs::write(&log, old_log).unwrap();
        }

        // Heartbeats reach it, the lost entry does not.
        *rig.switch.narrow_link.lock() = Some((member.id, 4_000));
        servers.push(rig.start(config(&member.info.name)).await);
        eventually("the report", || status().log_reverted.then_some(())).await;
        leader.demote_server(member.id).await.unwrap();
        eventually("the demotion", || (!status().voter).then_some(())).await;
        assert!(matches!(leader.promote_server(member.id).await, Err(MembershipError::Refused(_))));

        *rig.switch.narrow_link.lock() = None;
        assert_eq!(agree(&servers).await.len(), 2);
        eventually("the end of the report", || (!status().log_reverted).then_some(())).await;
        leader.promote_server(member.id).await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_replaces_its_damaged_snapshot() {
    let damages: [fn(&mut Vec<u8>); 3] =
        [|bytes| bytes[3_000] ^= 1, |bytes| bytes.truncate(2_500), Vec::clear];
    for damage in damages {
        let rig = Rig::new();
        let mut servers = compacted_server(&rig).await;
        let member = rig.start(config("s1")).await;
        let snapshot = files(&servers[0].dir, "snap").remove(0);
        let mut bytes = fs::read(&snapshot).unwrap();
        damage(&mut bytes);
        fs::write(&snapshot, bytes).unwrap();

        servers[0].raft.add_server(member.member()).await.unwrap();
        servers.push(member);
        assert_eq!(agree(&servers).await.len(), 1);

        rig.stop(servers.remove(0)).await;
        assert_eq!(rig.start(config("s0")).await.ledger.commands().len(), 1);
    }
}

async fn start_without(extension: &str) -> Option<StartError> {
    let rig = Rig::new();
    let mut servers = compacted_server(&rig).await;
    write(&servers, "after the snapshot").await;
    remove_files(&rig.stop(servers.remove(0)).await, extension);
    rig.try_start(config("s0")).await.err()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_server_does_not_start_with_half_of_its_data() {
    let error = start_without("log").await;
    assert!(matches!(error, Some(StartError::Open(OpenError::MissingLog))), "{error:?}");
    let error = start_without("snap").await;
    assert!(matches!(error, Some(StartError::Open(OpenError::MissingSnapshot { .. }))), "{error:?}");
}
