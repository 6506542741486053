//! The group of servers as its operators see it: snapshots, membership, leadership, reads without a quorum.

use std::path::Path;
use std::time::Duration;

use crate::chance::Chance;
use crate::cluster::{DevCluster, SETTLE, get, running, sleep_job, task_pids};
use crate::crash::write;
use crate::process::{eventually, nomadctl};
use crate::separate::{Hosts, SNAPSHOT_ENTRIES};

/// A state saved on one cluster is restored on a fresh one, where its jobs come up; a damaged file changes nothing.
pub(crate) fn snapshot_moves_to_a_fresh_cluster() {
    let mut first = DevCluster::start("saved", &["-servers", "3", "-clients", "1"]);
    let file = first.dir.write("sleep.nomad.hcl", &sleep_job(2));
    first.nomadctl(&["job", "run", "-detach", file.to_str().unwrap()]).expect(0);
    let old = first.await_running("sleep", 2);
    let saved = first.dir.path().join("saved.snap");
    let path = saved.to_str().unwrap();
    let printed = first.nomadctl(&["operator", "snapshot", "save", path]).expect(0);
    assert_eq!(printed, format!("State file written to {path}\n"));
    let inspected = first.nomadctl(&["operator", "snapshot", "inspect", path]).expect(0);
    assert!(inspected.contains("\nJobVersion "), "{inspected}");

    let mut fresh = DevCluster::start("restored", &["-servers", "3", "-clients", "1"]);
    let index = |cluster: &DevCluster| {
        let asked = cluster.nomadctl(&["operator", "api", "-X", "GET", "-verbose", "/v1/jobs"]).stderr;
        asked.lines().find(|line| line.contains("x-nomad-index")).unwrap().to_owned()
    };
    let before = index(&fresh);
    let whole = std::fs::read(&saved).unwrap();
    let cut = fresh.dir.path().join("cut.snap");
    std::fs::write(&cut, &whole[..whole.len() / 2]).unwrap();
    let refused = fresh.nomadctl(&["operator", "snapshot", "restore", cut.to_str().unwrap()]);
    assert_eq!(refused.code, 1);
    assert!(
        refused.stderr.contains("cut.snap: failed to decompress snapshot: unexpected EOF"),
        "{refused:?}"
    );
    assert_eq!(index(&fresh), before, "a refused file changes nothing");

    let printed = fresh.nomadctl(&["operator", "snapshot", "restore", path]).expect(0);
    assert_eq!(printed, "Snapshot Restored\n");
    // The nodes of the old cluster stay silent here, so the job moves to the new one's.
    let is_new = |alloc: &serde_json::Value| old.iter().all(|old| old["ID"] != alloc["ID"]);
    let moved = eventually(SETTLE, || {
        let allocs = fresh.running("sleep");
        (allocs.len() == 2 && allocs.iter().all(is_new)).then_some(allocs)
    });
    assert_eq!(moved.len(), 2);

    // What is restored where it came from takes back what was done since, for the servers and for the clients.
    first.nomadctl(&["job", "stop", "-purge", "-detach", "sleep"]).expect(0);
    let runs = |alloc: &serde_json::Value| !task_pids(alloc["ID"].as_str().unwrap_or_default()).is_empty();
    let ended = || first.running("sleep").is_empty() && !old.iter().any(runs);
    eventually(SETTLE, || ended().then_some(()));
    first.nomadctl(&["operator", "snapshot", "restore", path]).expect(0);
    eventually(SETTLE, || {
        let allocs = first.running("sleep");
        (allocs.len() == 2 && allocs.iter().all(runs)).then_some(())
    });
    fresh.interrupt();
    first.interrupt();
}

/// Leadership moves on demand; a blank server with the name of a dead one takes its place, but only after probation.
pub(crate) fn servers_come_and_go() {
    let mut hosts = Hosts::new("members", 3, 0);
    let config = ["operator", "autopilot", "set-config", "-server-stabilization-time=2s"];
    let set = || nomadctl(&hosts.http(0), &config).stdout == "Configuration updated!\n";
    eventually(SETTLE, || set().then_some(()));

    let leader = hosts.await_leader();
    let other = (leader + 1 + Chance::new().below(2)) % 3;
    let to = hosts.id(other);
    let moved =
        nomadctl(&hosts.http(2), &["operator", "raft", "transfer-leadership", "-peer-id", &to]).expect(0);
    assert!(moved.starts_with("Transferred leadership to peer "), "{moved}");
    eventually(SETTLE, || (hosts.leader() == Some(other)).then_some(()));

    let gone = hosts.id(leader);
    // Asked of all while all run: the blank one knows nobody at first.
    let old: Vec<String> = (0..3).map(|server| hosts.id(server)).collect();
    let leads = nomadctl(&hosts.http(other), &["operator", "raft", "remove-peer", "-peer-id", &to]);
    assert!(leads.stderr.contains("transfer leadership first"), "{leads:?}");

    // The same name with an empty directory: another server, which must not vote as the old one.
    hosts.kill_server(leader);
    hosts.wipe(leader);
    hosts.start_server(leader);
    let voters = |hosts: &Hosts| -> Vec<(String, bool)> {
        let peers = get(&hosts.http(other), "/v1/operator/raft/configuration");
        let server = |one: &serde_json::Value| {
            (one["ID"].as_str().unwrap_or_default().to_owned(), one["Voter"] == true)
        };
        peers["Servers"].as_array().into_iter().flatten().map(server).collect()
    };
    let blank = eventually(SETTLE, || voters(&hosts).into_iter().find(|(id, _)| !old.contains(id)));
    assert!(!blank.1, "a blank server has no vote at first");
    // Autopilot takes the old one out, sooner than it would a dead server.
    eventually(Duration::from_secs(20), || {
        let found = voters(&hosts);
        (!found.is_empty() && found.iter().all(|(id, _)| *id != gone)).then_some(())
    });
    eventually(SETTLE, || {
        let found = voters(&hosts);
        let in_peace = !found.iter().any(|(id, _)| *id == gone);
        (in_peace && found.len() == 3 && found.iter().all(|(_, voter)| *voter)).then_some(())
    });
    let listed = eventually(SETTLE, || {
        let members = nomadctl(&hosts.http(other), &["server", "members"]);
        (members.stdout.matches(" alive ").count() == 3).then_some(members.stdout)
    });
    assert_eq!(listed.matches("server-").count(), 3, "the replaced one is gone: {listed}");
    eventually(SETTLE, || {
        let health = nomadctl(&hosts.http(0), &["operator", "autopilot", "health"]).expect(0);
        health.starts_with("Healthy: true\nFailureTolerance: 1\n").then_some(())
    });

    // Whoever leads leaves for good, twice: the last one needs no other any more.
    for _ in 0..2 {
        let leader = hosts.await_leader();
        hosts.leave_server(leader);
    }
    let last = hosts.await_leader();
    nomadctl(&hosts.http(last), &["namespace", "apply", "alone"]).expect(0);
    hosts.stop();
}

/// A follower that comes back at another address goes on following; then all move at once, and find each other by one new
/// address.
pub(crate) fn servers_move() {
    let mut hosts = Hosts::new("moved", 3, 0);
    let has = |address: &str, name: &str| {
        get(address, &format!("/v1/namespace/{name}?stale"))["Name"].is_string().then_some(())
    };
    let are_recorded = |hosts: &Hosts| {
        let peers = get(&hosts.http(0), "/v1/operator/raft/configuration");
        let recorded: Vec<&str> =
            peers["Servers"].as_array()?.iter().filter_map(|one| one["Address"].as_str()).collect();
        let moved = (0..3).map(|server| hosts.quic(server).replace("quic://", ""));
        moved.into_iter().all(|address| recorded.contains(&address.as_str())).then_some(())
    };
    let leader = hosts.await_leader();
    let follower = (leader + 1) % 3;
    hosts.kill_server(follower);
    hosts.move_servers(&[follower]);
    hosts.start_server(follower);
    eventually(SETTLE, || are_recorded(&hosts));
    nomadctl(&hosts.http(leader), &["namespace", "apply", "one-moved"]).expect(0);
    eventually(SETTLE, || has(&hosts.http(follower), "one-moved"));
    assert_eq!(hosts.leader(), Some(leader), "nobody else had to lead for that");

    (0..3).for_each(|server| hosts.kill_server(server));
    hosts.move_servers(&[0, 1, 2]);
    (0..3).for_each(|server| hosts.start_server(server));
    hosts.await_leader();
    eventually(SETTLE, || are_recorded(&hosts));
    eventually(SETTLE, || {
        nomadctl(&hosts.http(1), &["namespace", "apply", "all-moved"]).code.eq(&0).then_some(())
    });
    for server in 0..3 {
        eventually(SETTLE, || {
            has(&hosts.http(server), "one-moved").and(has(&hosts.http(server), "all-moved"))
        });
    }
    hosts.stop();
}

/// A server whose gossip nobody would understand gets no vote, and both sides say why.
pub(crate) fn other_gossip_key_is_refused() {
    let mut hosts = Hosts::new("gossip-key", 1, 0);
    let key = "encrypt = \"9Ea1xkT0OjWx3gkU0zZyXlT5Z4J2r1zj3Qy1lqf0m8A=\"";
    let mut newcomer = hosts.newcomer("newcomer", key);
    let refused = newcomer.await_line("the cluster refused this server", SETTLE);
    assert!(refused.contains("server.encrypt"), "{refused}");
    let told = hosts.await_log(0, "is not taken in");
    assert!(told.contains("newcomer") && told.contains("server.encrypt"), "{told}");
    let peers = get(&hosts.http(0), "/v1/operator/raft/configuration");
    assert_eq!(peers["Servers"].as_array().map(Vec::len), Some(1), "{peers}");
    hosts.stop();
}

/// Without a quorum writes are refused and reads are answered, marked as stale.
pub(crate) fn reads_without_a_quorum() {
    let mut hosts = Hosts::new("no-quorum", 3, 0);
    nomadctl(&hosts.http(0), &["namespace", "apply", "kept"]).expect(0);
    eventually(SETTLE, || {
        let found = get(&hosts.http(1), "/v1/namespaces?consistent");
        found.as_array().is_some_and(|found| found.iter().any(|one| one["Name"] == "kept")).then_some(())
    });
    let leader = hosts.await_leader();
    let follower = (leader + 1) % 3;
    hosts.kill_server(leader);
    hosts.kill_server((leader + 2) % 3);
    let headers = |query: &str| {
        let path = format!("/v1/namespaces{query}");
        nomadctl(&hosts.http(follower), &["operator", "api", "-X", "GET", "-verbose", &path])
    };
    let stale = eventually(SETTLE, || {
        Some(headers("?stale")).filter(|ran| ran.stderr.contains("x-nomad-knownleader: false"))
    });
    assert!(stale.stdout.contains("\"kept\""), "{stale:?}");
    assert!(!stale.stderr.contains("x-nomad-lastcontact: 0\n"), "{stale:?}");
    for query in ["", "?consistent"] {
        let refused = headers(query);
        assert!(refused.stderr.contains("HTTP 500"), "{query:?}: {refused:?}");
    }
    let listed = nomadctl(&hosts.http(follower), &["namespace", "list"]);
    assert_eq!(listed.code, 0, "{listed:?}");
    assert!(listed.stdout.contains("kept"), "{listed:?}");
    assert!(listed.stderr.contains("Warning: the server that answered had no leader"), "{listed:?}");
    let written = nomadctl(&hosts.http(follower), &["namespace", "apply", "lost"]);
    assert_eq!(written.code, 1, "{written:?}");
    hosts.start_server(leader);
    eventually(Duration::from_secs(20), || {
        nomadctl(&hosts.http(follower), &["namespace", "apply", "after"]).code.eq(&0).then_some(())
    });
    assert!(running(&hosts.http(follower), "none").is_empty());
    hosts.stop();
}

/// A byte of the log, of a vote in it or of a snapshot that is not what was written keeps the server from starting, and
/// is named.
pub(crate) fn damage_is_named() {
    let mut hosts = Hosts::new("damaged", 1, 0);
    let host = hosts.http(0).trim_start_matches("http://").to_owned();
    for number in 0..=SNAPSHOT_ENTRIES {
        let name = format!("n{number}");
        eventually(SETTLE, || write(&host, &name).unwrap_or(false).then_some(()));
    }
    let folder = hosts.dir().join("server-0/server/raft");
    let find = |start: &str, end: &str| {
        let paths = std::fs::read_dir(&folder).unwrap().map(|entry| entry.unwrap().path());
        let name = |path: &Path| path.file_name().unwrap().to_string_lossy().into_owned();
        paths.into_iter().find(|path| name(path).starts_with(start) && name(path).ends_with(end))
    };
    eventually(SETTLE, || find("snapshot-", ".snap"));
    hosts.kill_server(0);
    let snapshot = find("snapshot-", ".snap").unwrap();
    // A log begins with its head of 56 bytes and the vote.
    let log = find("wal-", ".log").unwrap();
    for (file, at) in [(&log, 80), (&log, 200), (&snapshot, 300)] {
        let whole = std::fs::read(file).unwrap();
        let mut damaged = whole.clone();
        damaged[at] ^= 1;
        std::fs::write(file, &damaged).unwrap();
        let printed = hosts.start_and_fail(0);
        let name = file.file_name().unwrap().to_string_lossy().into_owned();
        assert!(printed.contains(&name) && printed.contains("corrupt at byte"), "{name} at {at}: {printed}");
        assert!(printed.contains(&format!("the data in {} is damaged", folder.display())), "{printed}");
        assert!(printed.contains("move that directory away"), "{printed}");
        std::fs::write(file, &whole).unwrap();
    }
    hosts.start_server(0);
    let last = format!("/v1/namespace/n{SNAPSHOT_ENTRIES}");
    eventually(SETTLE, || get(&hosts.http(0), &last)["Name"].is_string().then_some(()));
    hosts.stop();
}

/// A running server that is told to leave keeps its vote, and is taken out when it stops.
pub(crate) fn running_server_is_leaving() {
    let mut hosts = Hosts::new("leaving", 3, 0);
    hosts.await_health(0);
    let leader = hosts.await_leader();
    let (address, other) = (hosts.http(leader), (leader + 1) % 3);
    let await_status = |status: &str, peers: usize| {
        eventually(SETTLE, || {
            let group = get(&address, "/v1/operator/raft/configuration")["Servers"].as_array()?.len();
            let members = get(&address, "/v1/agent/members");
            (members["Members"].as_array()?.len() == 3
                && members["Members"][other]["Status"] == status
                && group == peers)
                .then_some(())
        });
    };
    await_status("alive", 3);
    let told = nomadctl(&address, &["server", "force-leave", &format!("server-{other}")]);
    assert!(told.code == 1 && told.stderr.contains("only a failed server can be made to leave"), "{told:?}");
    await_status("leaving", 3);
    hosts.kill_server(other);
    await_status("left", 2);

    // One that has only just stopped is not taken for running, even if its successor of the same name does.
    nomadctl(&address, &["operator", "autopilot", "set-config", "-server-stabilization-time=1h"]).expect(0);
    hosts.wipe(other);
    hosts.start_server(other);
    await_status("alive", 3);
    hosts.kill_server(other);
    hosts.wipe(other);
    hosts.start_server(other);
    nomadctl(&address, &["server", "force-leave", &format!("server-{other}")]).expect(0);
    hosts.stop();
}
