//! A server whose disk is full, and has room again.

use std::fs::File;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use bytes::Bytes;
use raft::{Encoded, ProposeError, Role};

use super::rig::{Rig, agree, eventually, leader, write};

/// Bytes of a command: a few of them fill a file of the log.
const LONG: usize = 60 << 10;

/// A small file system in the place of a server's directory.
struct SmallDisk(PathBuf);

impl SmallDisk {
    fn mount(dir: &Path) -> Self {
        std::fs::create_dir_all(dir).unwrap();
        let mut mount = Command::new("mount");
        mount.args(["-t", "tmpfs", "-o", "size=4m", "small"]).arg(dir);
        assert!(mount.status().unwrap().success());
        Self(dir.to_owned())
    }

    fn fill(&self) {
        let mut file = File::create(self.0.join("filler")).unwrap();
        while file.write_all(&[1; 4_096]).is_ok() {}
    }

    fn free(&self) {
        std::fs::remove_file(self.0.join("filler")).unwrap();
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        let _ = Command::new("umount").arg("--lazy").arg(&self.0).status();
    }
}

fn long(number: usize) -> String {
    format!("{number:08}").repeat(LONG / 8)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root"]
async fn a_lone_server_goes_on_with_all_that_it_acknowledged() {
    let rig = Rig::new();
    let disk = SmallDisk::mount(&rig.dir.path().join("s0"));
    let servers = rig.group(1, |_| ()).await;
    write(&servers, "first").await;
    disk.fill();
    let mut acknowledged = vec![Bytes::from("first")];
    let error = loop {
        let command = long(acknowledged.len());
        match servers[0].raft.propose(Encoded::new(command.clone())).await {
            Ok(_) => acknowledged.push(command.into()),
            Err(error) => break error,
        }
    };
    assert!(matches!(error, ProposeError::Unknown), "{error}");
    assert!(acknowledged.len() < 100, "the log of a full disk ends");
    eventually("a pause", || (servers[0].raft.status().role == Role::Stopped).then_some(())).await;
    assert!(!servers[0].raft.leadership().current().leading);
    // It tries again by itself, and may lead for the moment until the disk refuses once more.
    let refused = servers[0].raft.propose(Encoded::new("too early")).await.unwrap_err();
    assert!(matches!(refused, ProposeError::NotLeader { leader: None } | ProposeError::Unknown), "{refused}");

    disk.free();
    write(&servers, "last").await;
    let commands = servers[0].ledger.commands();
    assert_eq!(commands[..acknowledged.len()], acknowledged);
    assert_eq!(commands.last().unwrap(), "last");
    assert!(commands.len() <= acknowledged.len() + 3, "two were on their way when the disk was full");
    let [server] = <[_; 1]>::try_from(servers).ok().unwrap();
    rig.stop(server).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root"]
async fn a_group_goes_on_without_a_server_whose_disk_is_full_and_takes_it_back() {
    let rig = Rig::new();
    let disk = SmallDisk::mount(&rig.dir.path().join("s0"));
    let servers = rig.group(3, |_| ()).await;
    write(&servers, "first").await;
    let others = &servers[1..];
    if servers[0].raft.leadership().current().leading {
        servers[0].raft.transfer_leadership(others[0].raft.id()).await.unwrap();
    }
    leader(others).await;
    let mut watch = servers[0].raft.leadership();
    disk.fill();
    let mut number = 0;
    while servers[0].raft.status().role != Role::Stopped {
        write(others, &long(number)).await;
        number += 1;
        assert!(number < 100, "the log of a full disk ends");
    }
    write(others, "without it").await;

    disk.free();
    let commands = agree(&servers).await;
    assert_eq!(commands.last().unwrap(), "without it");
    let back = eventually("a leader", || servers[0].raft.leadership().current().leader).await;
    while watch.changed().await.unwrap().leader.as_ref() != Some(&back) {}
    write(&servers, "with it").await;
    agree(&servers).await;
    for server in servers {
        rig.stop(server).await;
    }
}
