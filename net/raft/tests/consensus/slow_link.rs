//! Catching up over a link on which large requests fail.

use crate::rig::{Rig, agree, config, eventually, write};

#[tokio::test(flavor = "multi_thread")]
async fn a_new_server_catches_up_in_smaller_requests_by_log_and_by_snapshot() {
    for by_snapshot in [false, true] {
        let rig = Rig::new();
        let entries = if by_snapshot { 10 } else { 1_000 };
        let mut servers =
            rig.group(1, |config| (config.snapshot_entries, config.keep_entries) = (entries, 1)).await;
        for _ in 0..30 {
            write(&servers, &"x".repeat(20_000)).await;
        }
        if by_snapshot {
            eventually("a snapshot", || servers[0].raft.status().snapshot.filter(|at| *at > 15)).await;
        }

        let new = rig.start(config("new")).await;
        *rig.switch.narrow_link.lock() = Some((new.raft.id(), 100_000));
        servers[0].raft.add_server(new.member()).await.unwrap();
        servers.push(new);
        assert_eq!(agree(&servers).await.len(), 30);
    }
}
