//! Commands that are longer than an entry of the log.

use std::time::Duration;

use raft::{ENTRY_BYTES, Encoded, ProposeError};

use crate::rig::{Rig, Server, agree, config, leader, write};

/// A command of that many bytes that no other number gives.
fn long(number: usize, bytes: usize) -> String {
    format!("{number:08}").repeat(bytes / 8)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_command_of_ten_megabytes_is_whole_on_all_servers_also_after_a_restart() {
    let rig = Rig::new();
    let servers = rig.group(3, |_| ()).await;
    write(&servers, "before").await;
    let term = servers[0].raft.status().term;
    let text = long(1, 10 * ENTRY_BYTES + 8);
    let index = write(&servers, &text).await;
    assert_eq!(write(&servers, "after").await, index + 1);
    let expected = ["before", &text, "after"];
    assert_eq!(agree(&servers).await, expected);
    assert_eq!(servers[0].raft.status().term, term, "heartbeats went on");
    for server in servers {
        rig.stop(server).await;
    }
    let mut servers = Vec::new();
    for name in ["s0", "s1", "s2"] {
        servers.push(rig.start(config(name)).await);
    }
    write(&servers, "again").await;
    assert_eq!(agree(&servers).await[..3], expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_command_whose_leader_is_cut_off_on_the_way_is_there_as_a_whole_or_not_at_all() {
    const BYTES: usize = 200_000;
    let rig = Rig::new();
    // Two hundred parts, in fifty requests.
    let servers =
        rig.group(3, |config| (config.entry_bytes, config.replication_bytes) = (1_000, 4_000)).await;
    let mut unknown = 0;
    for number in 0..8 {
        write(&servers, &format!("{number}")).await;
        let old = leader(&servers).await.raft.clone();
        let proposing = tokio::spawn({
            let raft = old.clone();
            async move { raft.propose(Encoded::new(long(number, BYTES))).await }
        });
        tokio::time::sleep(Duration::from_millis(number as u64)).await;
        rig.switch.unplug(old.id());
        let others: Vec<&Server> = servers.iter().filter(|server| server.raft.id() != old.id()).collect();
        let new = crate::rig::eventually("another leader", || {
            others.iter().find(|server| server.raft.leadership().current().leading).copied()
        });
        new.await;
        rig.switch.plug(&old);
        match proposing.await.expect("it ends") {
            Ok(_) => {}
            Err(ProposeError::Unknown | ProposeError::NotLeader { .. } | ProposeError::Unavailable) => {
                unknown += 1
            }
            Err(error) => panic!("{error}"),
        }
    }
    write(&servers, &long(99, BYTES)).await;
    let commands = agree(&servers).await;
    let whole = |number: usize| commands.iter().filter(|one| **one == long(number, BYTES)).count();
    let there: usize = (0..8).map(whole).sum();
    assert_eq!(whole(99), 1);
    assert!(there + unknown >= 8, "{there} of 8, {unknown} unknown");
    assert_eq!(commands.len(), 8 + there + 1, "there is no part of one");
}

#[tokio::test(flavor = "multi_thread")]
async fn commands_that_are_committed_together_are_shown_a_megabyte_at_a_time() {
    let rig = Rig::new();
    let servers = rig.group(1, |_| ()).await;
    write(&servers, "before").await;
    let commands = (0..6).map(|number| Encoded::new(long(number, 300_000))).collect();
    servers[0].raft.propose_many(commands).await.unwrap();
    let mut shown = servers[0].ledger.shown();
    shown.retain(|commands| *commands > 1);
    shown.dedup();
    assert_eq!(shown, [5, 7]);
}
