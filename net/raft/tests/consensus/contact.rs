//! The time since a server's last contact with a leader.

use std::time::{Duration, Instant};

use crate::rig::{Rig, agree, eventually, leader, write};

#[tokio::test(flavor = "multi_thread")]
async fn a_follower_knows_how_long_ago_its_leader_was_heard_of() {
    let rig = Rig::new();
    let mut servers = rig.group(3, |_| ()).await;
    write(&servers, "x").await;
    agree(&servers).await;
    let leading = leader(&servers).await;
    assert_eq!(leading.raft.status().leader_heard, None, "a leader has none");
    let id = leading.raft.id();
    let at = servers.iter().position(|server| server.raft.id() == id).unwrap();
    let follower = servers.iter().find(|server| server.raft.id() != id).unwrap().raft.clone();
    let recent = Duration::from_millis(90);
    eventually("a heartbeat", || follower.status().leader_heard.filter(|ago| *ago < recent)).await;
    let lost = servers.remove(at);
    for other in servers {
        if other.raft.id() != follower.id() {
            rig.stop(other).await;
        }
    }
    rig.stop(lost).await;
    eventually("silence", || follower.status().leader_heard.filter(|ago| *ago > recent * 4)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_deposed_leader_counts_from_its_last_quorum() {
    let rig = Rig::new();
    let servers = rig.group(3, |_| ()).await;
    write(&servers, "x").await;
    agree(&servers).await;

    let since = Instant::now();
    let old = eventually("a quorum's answer", || {
        let elapsed = since.elapsed();
        servers.iter().find(|server| server.raft.status().majority_contact().is_some_and(|ago| ago < elapsed))
    })
    .await;
    rig.switch.unplug(old.raft.id());
    let new = eventually("another leader", || {
        let mut others = servers.iter().filter(|server| server.raft.id() != old.raft.id());
        others.find(|server| server.raft.leadership().current().leading)
    })
    .await;

    // It learns of the newer term from the third server, and hears nothing of the new leader.
    rig.switch.unplug(new.raft.id());
    rig.switch.plug(&old.raft);
    let deposed = eventually("its resignation", || {
        Some(old.raft.status()).filter(|status| status.role != raft::Role::Leader)
    })
    .await;
    assert!(deposed.leader_heard.is_some_and(|ago| ago <= since.elapsed()), "{:?}", deposed.leader_heard);
}
