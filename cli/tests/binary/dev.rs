//! Dev clusters that are killed, kept or disturbed.

use std::net::UdpSocket;
use std::path::Path;
use std::time::Duration;

use crate::cluster::{DevCluster, SETTLE, sleep_job, task_pids};
use crate::main_job::data_dir;
use crate::process::{eventually, is_alive};

pub(crate) fn killed_cluster_is_swept() {
    let mut first = DevCluster::start("killed", &["-servers", "1", "-clients", "1"]);
    let file = first.dir.write("sleep.nomad.hcl", &sleep_job(1));
    first.nomadctl(&["job", "run", "-detach", file.to_str().unwrap()]).expect(0);
    let alloc = first.await_running("sleep", 1);
    let pid = eventually(SETTLE, || task_pids(alloc[0]["ID"].as_str().unwrap()).first().copied());
    let data = data_dir(&first.process.output()).unwrap();
    first.process.kill();
    assert!(is_alive(pid), "a task outlives its killed agent");
    // Nobody judges its health, so the second cluster still follows this job's deployment when Ctrl-C comes.
    let endless = sleep_job(1).replacen('{', "{\n  update {\n    health_check = \"manual\"\n  }", 1);
    let file = first.dir.write("endless.nomad.hcl", &endless);
    let args = ["-servers", "1", "-clients", "1", file.to_str().unwrap()];
    let mut second = DevCluster::start("after-killed", &args);
    eventually(SETTLE, || (!is_alive(pid)).then_some(()));
    assert!(!Path::new(&data).exists(), "{data} is left");
    let alloc = second.await_running("sleep", 1);
    let pid = eventually(SETTLE, || task_pids(alloc[0]["ID"].as_str().unwrap()).first().copied());
    second.interrupt();
    assert!(!is_alive(pid), "Ctrl-C ends every task");
}

pub(crate) fn tasks_keep_huge_pages() {
    let mut cluster = DevCluster::start("huge-pages", &["-servers", "1", "-clients", "1"]);
    let file = cluster.dir.write("sleep.nomad.hcl", &sleep_job(1));
    cluster.nomadctl(&["job", "run", "-detach", file.to_str().unwrap()]).expect(0);
    let alloc = cluster.await_running("sleep", 1);
    let pid = eventually(SETTLE, || task_pids(alloc[0]["ID"].as_str().unwrap()).first().copied());

    let setting = |process: &str| {
        let status = std::fs::read_to_string(format!("/proc/{process}/status")).unwrap();
        status.lines().find(|line| line.starts_with("THP_enabled")).unwrap().to_owned()
    };
    assert_eq!(setting(&pid.to_string()), setting("self"));
    cluster.interrupt();
}

pub(crate) fn ends_with_its_terminal() {
    let hung_up = |name: &str, disposition: &str| {
        let cluster = DevCluster::start_under_env(name, disposition, &["-servers", "1", "-clients", "1"]);
        let file = cluster.dir.write("sleep.nomad.hcl", &sleep_job(1));
        cluster.nomadctl(&["job", "run", "-detach", file.to_str().unwrap()]).expect(0);
        let alloc = cluster.await_running("sleep", 1);
        let pid = eventually(SETTLE, || task_pids(alloc[0]["ID"].as_str().unwrap()).first().copied());
        cluster.process.signal("HUP");
        (cluster, pid)
    };
    let (mut cluster, pid) = hung_up("terminal", "--default-signal=HUP");
    assert_eq!(cluster.process.wait(SETTLE), 0);
    assert!(!is_alive(pid), "a closed terminal ends every task");
    let (mut cluster, pid) = hung_up("nohup", "--ignore-signal=HUP");
    assert!(!cluster.process.ends_within(Duration::from_secs(1)) && is_alive(pid));
    cluster.interrupt();
}

/// A cluster that is kept starts again with all its servers: after Ctrl-C, after a crash, and when others have its ports.
pub(crate) fn persisted_cluster_starts_again() {
    let args = ["-persist", "kept", "-clients", "1"];
    let mut cluster = DevCluster::start("persisted", &args);
    let file = cluster.dir.write("sleep.nomad.hcl", &sleep_job(1));
    cluster.nomadctl(&["job", "run", "-detach", file.to_str().unwrap()]).expect(0);
    // What ran before a stop may be listed as running for a moment.
    let pid = |cluster: &DevCluster| {
        let pid_of = |alloc: &serde_json::Value| task_pids(alloc["ID"].as_str()?).first().copied();
        eventually(SETTLE, || cluster.running("sleep").iter().find_map(pid_of))
    };
    let first = pid(&cluster);
    cluster.interrupt();
    assert!(!is_alive(first), "Ctrl-C ends every task");

    cluster.start_again(&args);
    let second = pid(&cluster);
    cluster.process.kill();
    assert!(is_alive(second), "a task outlives its killed agent");

    cluster.start_again(&args);
    assert_eq!(pid(&cluster), second, "the same process");
    let addresses = |cluster: &DevCluster| -> Vec<String> {
        let peers = cluster.get("/v1/operator/raft/configuration");
        let servers = peers["Servers"].as_array().into_iter().flatten();
        servers.filter_map(|one| one["Address"].as_str().map(str::to_owned)).collect()
    };
    let ports = addresses(&cluster);
    cluster.interrupt();

    let taken: Vec<UdpSocket> = ports.iter().filter_map(|address| UdpSocket::bind(address).ok()).collect();
    assert_eq!(taken.len(), 3);
    cluster.start_again(&args);
    pid(&cluster);
    eventually(SETTLE, || {
        let recorded = addresses(&cluster);
        (recorded.len() == 3 && !recorded.iter().any(|one| ports.contains(one))).then_some(())
    });
    cluster.interrupt();
}

/// Two regions know each other; cut off, killed and slow agents are healed from another terminal.
pub(crate) fn regions_suffer_on_demand() {
    let mut cluster = DevCluster::start("regions", &["-regions", "2", "-servers", "3", "-clients", "1"]);
    let port = cluster.address.rsplit_once(':').unwrap().1.to_owned();
    let order = |words: &[&str]| {
        let mut all = vec!["dev", "-http-port", &port];
        all.extend(words);
        cluster.nomadctl(&all)
    };
    assert_eq!(cluster.get("/v1/regions"), serde_json::json!(["east", "west"]));
    let file = cluster.dir.write("sleep.nomad.hcl", &sleep_job(1).replacen('{', "{\n  region = \"west\"", 1));
    cluster.nomadctl(&["job", "run", file.to_str().unwrap()]).expect(0);
    let in_west = || cluster.get("/v1/job/sleep?region=west")["ID"] == "sleep";
    assert!(in_west());
    let killed_node = cluster.get("/v1/nodes?region=west")[0]["ID"].clone();

    // Whoever is asked, the first region decides about namespaces, and the other one follows.
    cluster.nomadctl(&["namespace", "apply", "-region", "west", "shared"]).expect(0);
    for region in ["east", "west"] {
        let path = format!("/v1/namespace/shared?region={region}");
        eventually(SETTLE, || (cluster.get(&path)["Name"] == "shared").then_some(()));
    }

    assert_eq!(order(&["partition", "east", "west"]).expect(0), "east and west cannot reach each other\n");
    assert!(!in_west(), "west is cut off");
    assert!(cluster.get("/v1/nodes").as_array().is_some_and(|nodes| nodes.len() == 1), "east goes on");
    order(&["kill", "server-1"]).expect(0);
    order(&["kill", "client-1"]).expect(0);
    order(&["slow", "client-0", "200ms"]).expect(0);
    let refused = order(&["kill", "server-9"]);
    assert!(
        refused.code == 1 && refused.stderr.contains("there is no \"server-9\" here, but east, west"),
        "{refused:?}"
    );
    let healed = order(&["heal"]).expect(0);
    assert_eq!(healed, "the network is good; server-1, client-1 started again\n");
    eventually(SETTLE, || in_west().then_some(()));
    // The killed node counts as ready for a while; its successor has another id.
    let is_ready = |node: &serde_json::Value| {
        node["Name"] == "client-1" && node["ID"] != killed_node && node["Status"] == "ready"
    };
    eventually(SETTLE, || {
        cluster.get("/v1/nodes?region=west").as_array()?.iter().any(is_ready).then_some(())
    });
    eventually(SETTLE, || {
        let members = cluster.nomadctl(&["server", "members"]);
        (members.code == 0 && members.stdout.matches(" alive ").count() == 6).then_some(())
    });
    cluster.interrupt();
}

/// Clients leave a leader that reaches them but no other server, before the new leader gives them up.
pub(crate) fn clients_leave_a_cut_off_leader() {
    /// An election, the time that a new leader waits for clients, and some more. Only the end of it shows that nobody was lost.
    const PARTITION: std::time::Duration = std::time::Duration::from_secs(16);
    let mut cluster = DevCluster::start("cut-off", &["-servers", "3", "-clients", "0", "-sim-nodes", "12"]);
    let port = cluster.address.rsplit_once(':').unwrap().1;
    let order = |words: &[&str]| cluster.nomadctl(&[&["dev", "-http-port", port], words].concat()).expect(0);
    let peers = cluster.get("/v1/operator/raft/configuration");
    let named = |leads: bool| -> Vec<&str> {
        let servers = peers["Servers"].as_array().unwrap().iter().filter(|one| one["Leader"] == leads);
        servers.map(|one| one["Node"].as_str().unwrap().split('.').next().unwrap()).collect()
    };
    for follower in named(false) {
        order(&["partition", named(true)[0], follower]);
    }
    std::thread::sleep(PARTITION);
    order(&["heal"]);
    eventually(SETTLE, || (cluster.nomadctl(&["namespace", "apply", "healed"]).code == 0).then_some(()));
    for node in cluster.get("/v1/nodes").as_array().unwrap() {
        let node = cluster.get(&format!("/v1/node/{}", node["ID"].as_str().unwrap()));
        assert!(!node["Events"].to_string().contains("heartbeat"), "{}: {}", node["Name"], node["Events"]);
    }
    cluster.interrupt();
}

/// A simulated node is lost and comes back on demand.
pub(crate) fn simulated_node_is_lost() {
    let mut cluster = DevCluster::start("lost", &["-servers", "1", "-clients", "0", "-sim-nodes", "2"]);
    let port = cluster.address.rsplit_once(':').unwrap().1;
    for (order, missing) in [(&["kill", "sim-1"][..], &["sim-1"][..]), (&["heal"], &[])] {
        cluster.nomadctl(&[&["dev", "-http-port", port], order].concat()).expect(0);
        eventually(2 * SETTLE, || {
            let nodes = cluster.get("/v1/nodes");
            let away = nodes.as_array()?.iter().filter(|node| node["Status"] != "ready");
            away.map(|node| &node["Name"]).eq(missing).then_some(())
        });
    }
    cluster.interrupt();
}
