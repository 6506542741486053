//! Most servers are lost for good: the last one goes on, others take their places, and the lost ones stay away.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::Value;

use crate::chance::Chance;
use crate::cluster::{SETTLE, get, running, sleep_job, task_pids};
use crate::process::{eventually, is_alive, nomadctl, signal};
use crate::separate::Hosts;

/// Load balancers and scripts take the address of a leader for a sign of health.
pub(crate) fn a_leader_without_a_quorum_names_no_leader() {
    let mut hosts = Hosts::new("no-quorum", 3, 0);
    let leader = hosts.await_leader();
    write(&hosts.http(leader), "confirmed");
    (0..3).filter(|server| *server != leader).for_each(|server| hosts.kill_server(server));
    eventually(SETTLE, || get(&hosts.http(leader), "/v1/status/leader").eq("").then_some(()));
    assert_eq!(get(&hosts.http(leader), "/v1/agent/self")["stats"]["nomad"]["leader_addr"], "");

    hosts.kill_server(leader);
    let follower = (leader + 1) % 3;
    hosts.start_server(follower);
    let named = || Some(get(&hosts.http(follower), "/v1/status/leader")).filter(|named| named.is_string());
    assert_eq!(eventually(SETTLE, named), "", "a restarted follower names no leader either");
}

/// Two of three servers lose their directories. The third is recovered as the help says, new ones join it, and what comes
/// back from a backup is refused. Nomad's `peers.json` does the same.
pub(crate) fn two_of_three_are_lost() {
    let (mut hosts, mut chance) = (Hosts::new("recovery", 3, 1), Chance::new());
    let order = chance.shuffled([0, 1, 2]);
    let (last, lost) = (order[0], [order[1], order[2]]);
    let config = ["operator", "autopilot", "set-config", "-server-stabilization-time=1s"];
    eventually(SETTLE, || nomadctl(&hosts.http(last), &config).code.eq(&0).then_some(()));
    let file = hosts.dir().join("sleep.nomad.hcl");
    std::fs::write(&file, sleep_job(1)).unwrap();
    nomadctl(&hosts.http(last), &["job", "run", "-detach", file.to_str().unwrap()]).expect(0);
    let alloc = eventually(SETTLE, || running(&hosts.http(last), "sleep").pop());
    let alloc = alloc["ID"].as_str().unwrap().to_owned();
    let pids: BTreeSet<u32> =
        eventually(SETTLE, || Some(task_pids(&alloc)).filter(|pids| !pids.is_empty())).into_iter().collect();

    let told = hosts.client_log("client-0").len();
    let folder = |name: &str| hosts.dir().join(name);
    let backups = lost.map(|lost| (folder(&format!("server-{lost}")), folder(&format!("backup-{lost}"))));
    for lost in lost {
        hosts.kill_server(lost);
        chance.pause(Duration::from_secs(1));
    }
    for (dir, backup) in &backups {
        std::fs::rename(dir, backup).unwrap();
    }
    eventually(SETTLE, || {
        let refused = nomadctl(&hosts.http(last), &["namespace", "apply", "lost"]);
        assert_eq!(refused.code, 1, "{refused:?}");
        let names_the_way = refused.stderr.contains("1 of 3 voters answers, 2 are needed")
            && refused.stderr.contains("nomadctl operator raft recover");
        names_the_way.then_some(())
    });
    eventually(SETTLE, || {
        let metrics = get(&hosts.http(last), "/v1/metrics");
        let alarm =
            metrics["Gauges"].as_array()?.iter().find(|one| one["Name"] == "nomad.raft.has_leader")?;
        let leader = get(&hosts.http(last), "/v1/status/leader");
        let is_dead = lost.iter().any(|lost| leader == get_own_address(&hosts, *lost));
        (alarm["Value"].as_f64()? < 1.0 && !is_dead).then_some(())
    });
    eventually(SETTLE, || {
        // A last server that has led keeps its clients and tells them; any other one cannot register them.
        let log = hosts.client_log("client-0");
        let news = &log[told..];
        (news.contains("the cluster has no leader") || news.contains("cannot register")).then_some(())
    });

    let config = format!("-config={}", hosts.server_config(last));
    let recover = ["operator", "raft", "recover", "-yes", &config];
    let busy = nomadctl("", &recover);
    assert!(busy.code == 1 && busy.stderr.contains("Stop the agent first"), "{busy:?}");
    hosts.kill_server(last);
    let shown = nomadctl("", &recover).expect(0);
    assert!(
        shown.contains(&format!("Goes on:\n  server-{last} ")) && shown.contains("does not answer"),
        "{shown}"
    );
    let again = nomadctl("", &recover);
    assert!(again.code == 1 && again.stderr.contains("there is nothing to recover"), "{again:?}");
    hosts.start_server(last);
    write(&hosts.http(last), "alone");

    for lost in lost {
        hosts.start_server(lost);
    }
    let voters = || -> Vec<Value> {
        let peers = get(&hosts.http(last), "/v1/operator/raft/configuration");
        peers["Servers"]
            .as_array()
            .into_iter()
            .flatten()
            .filter(|one| one["Voter"] == true)
            .cloned()
            .collect()
    };
    eventually(SETTLE, || (voters().len() == 3).then_some(()));
    write(&hosts.http(last), "three");
    for new in lost {
        let log = hosts.server_log(new);
        assert!(!log.contains("no server has this root key"), "{log}");
    }
    eventually(SETTLE, || (running(&hosts.http(last), "sleep").len() == 1).then_some(()));
    assert_eq!(task_pids(&alloc).into_iter().collect::<BTreeSet<u32>>(), pids, "no task was touched");

    // The lost ones come back.
    for lost in lost {
        hosts.kill_server(lost);
        hosts.wipe(lost);
    }
    hosts.kill_server(last);
    let peers = hosts.dir().join(format!("server-{last}/server/raft/peers.json"));
    let own = get_own_address(&hosts, last);
    std::fs::write(&peers, format!("[\"{own}\"]")).unwrap();
    hosts.start_server(last);
    write(&hosts.http(last), "by-file");
    assert!(!peers.exists());
    for (dir, backup) in &backups {
        std::fs::rename(backup, dir).unwrap();
    }
    let refused = format!("its cluster was recovered without it, says server-{last}");
    for lost in lost {
        let printed = hosts.start_and_fail(lost);
        assert!(printed.contains(&refused), "{printed}");
    }
    write(&hosts.http(last), "still");
    hosts.stop();
    // Tasks outlive their agents.
    pids.into_iter().filter(|pid| is_alive(*pid)).for_each(|pid| signal(pid, "KILL"));
}

fn write(address: &str, name: &str) {
    eventually(SETTLE, || nomadctl(address, &["namespace", "apply", name]).code.eq(&0).then_some(()));
}

/// The address under which a server is known to others.
fn get_own_address(hosts: &Hosts, server: usize) -> String {
    hosts.quic(server).trim_start_matches("quic://").to_owned()
}
