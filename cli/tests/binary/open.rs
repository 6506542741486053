//! Agents without a `tls` block: hosts of a private network form a cluster by themselves, and strangers hear what helps.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::Value;

use crate::cluster::{SETTLE, sleep_job, task_pids};
use crate::process::{Finished, Over, Running, binary, eventually};
use crate::wires::Wires;
use crate::work_dir::WorkDir;

/// Hosts whose agents have no `tls` block.
pub(crate) struct Open {
    agents: BTreeMap<&'static str, Running>,
    pub(crate) wires: Wires,
    pub(crate) dir: WorkDir,
}

const SERVERS: [(&str, u8); 3] = [("s1", 11), ("s2", 12), ("s3", 13)];
const THREE: &str = r#"server {
  enabled          = true
  bootstrap_expect = 3
  server_join {
    retry_join = ["10.77.0.11", "10.77.0.12", "10.77.0.13"]
  }
}"#;
pub(crate) const CLIENT: &str = r#"client {
  enabled = true
  servers = ["10.77.0.11", "10.77.0.12:4647"]
}
plugin "raw_exec" {
  config {
    enabled = true
  }
}"#;

impl Open {
    pub(crate) fn new(name: &str) -> Self {
        Self { agents: BTreeMap::new(), wires: Wires::new(), dir: WorkDir::new(name) }
    }

    /// Adds a host at 10.77.0.`last` and starts an agent there.
    pub(crate) fn host(&mut self, name: &'static str, last: u8, part: &str) {
        self.wires.host(name, 0, last);
        self.start(name, part);
    }

    /// Starts an agent with the few lines that people write.
    pub(crate) fn start(&mut self, name: &'static str, part: &str) {
        let text =
            format!("name     = \"{name}\"\ndata_dir = \"{}/{name}\"\n{part}\n", self.dir.path().display());
        let file = self.dir.write(&format!("{name}.hcl"), &text);
        let running = self.wires.start(name, self.dir.path(), &["agent", "-config", file.to_str().unwrap()]);
        self.agents.insert(name, running);
    }

    fn three_servers(&mut self, more: &str) {
        for (name, last) in SERVERS {
            self.host(name, last, &format!("{THREE}\n{more}"));
        }
    }

    pub(crate) fn agent(&mut self, name: &str) -> &mut Running {
        self.agents.get_mut(name).unwrap()
    }

    pub(crate) fn stop(&mut self, name: &str) {
        self.agents.remove(name).unwrap().kill();
    }

    pub(crate) fn nomadctl(&self, host: &str, args: &[&str]) -> Finished {
        self.wires.run(host, &binary(), args, &[])
    }

    pub(crate) fn get(&self, host: &str, path: &str) -> Value {
        let url = format!("http://127.0.0.1:4646{path}");
        let done = self.wires.run(host, Path::new("curl"), &["-sS", "--max-time", "10", &url], &[]);
        serde_json::from_str(&done.stdout).unwrap_or(Value::Null)
    }

    /// Waits until a server's group has so many voters and somebody leads.
    pub(crate) fn await_voters(&self, host: &str, count: usize) {
        eventually(SETTLE, || {
            let servers = self.get(host, "/v1/operator/raft/configuration")["Servers"].as_array()?.clone();
            let votes = servers.iter().filter(|one| one["Voter"] == true).count();
            (votes == count && servers.iter().any(|one| one["Leader"] == true)).then_some(())
        });
    }

    pub(crate) fn await_ready(&self, host: &str, count: usize) {
        eventually(SETTLE, || {
            let nodes = self.get(host, "/v1/nodes");
            let ready = nodes.as_array()?.iter().filter(|node| node["Status"] == "ready").count();
            (ready == count).then_some(())
        });
    }
}

/// Three servers and two clients with configurations of a few lines, on five hosts, run a job; each has the same authority,
/// whoever was there first, and all are there again after a restart.
pub(crate) fn five_hosts_form_a_cluster() {
    let mut open = Open::new("open");
    open.three_servers("");
    open.host("c1", 21, CLIENT);
    open.host("c2", 22, CLIENT);
    open.await_voters("s2", 3);
    open.await_ready("s3", 2);
    for path in ["/v1/status/leader", "/v1/status/peers", "/v1/regions"] {
        eventually(SETTLE, || (open.get("c1", path) == open.get("s1", path)).then_some(()));
    }
    let file = open.dir.write("sleep.nomad.hcl", &sleep_job(2));
    open.nomadctl("s1", &["job", "run", "-detach", file.to_str().unwrap()]).expect(0);
    let running = |open: &Open| {
        let allocs = open.get("s1", "/v1/job/sleep/allocations");
        allocs.as_array().into_iter().flatten().filter(|one| one["ClientStatus"] == "running").count()
    };
    eventually(SETTLE, || (running(&open) == 2).then_some(()));

    let authority = |open: &Open, name: &str| -> String {
        let text = std::fs::read_to_string(open.dir.path().join(name).join("region.json")).unwrap();
        serde_json::from_str::<Value>(&text).unwrap()["authority"].as_str().unwrap().to_owned()
    };
    let all = ["s1", "s2", "s3", "c1", "c2"];
    assert!(all.iter().all(|name| authority(&open, name) == authority(&open, "s1")));
    let told = open.agent("c1").output();
    assert!(told.contains("anyone on a private network, and any task, may join as a client"), "{told}");

    // No server is needed for the others to come back, nor is the one that made the authority.
    for name in all {
        open.stop(name);
    }
    for name in ["s2", "s3"] {
        open.start(name, THREE);
    }
    open.start("c2", CLIENT);
    open.await_ready("s2", 1);
    open.host("c3", 23, &CLIENT.replace("10.77.0.11", "10.77.0.13"));
    open.await_ready("s2", 2);
    open.nomadctl("s2", &["job", "stop", "-purge", "-detach", "sleep"]).expect(0);
    eventually(SETTLE, || (running(&open) == 0).then_some(()));
}

/// Servers and a client find each other through a command that fails until all of them run.
pub(crate) fn a_command_names_the_servers() {
    let mut open = Open::new("exec");
    let list = open.dir.path().join("servers.txt");
    let join = format!(
        r#"server_join {{ retry_join = ["provider=none key=hunter2", "exec=cat {}"] retry_interval = "1s" }}"#,
        list.display()
    );
    for (name, last) in [("s1", 11), ("s2", 12)] {
        open.host(name, last, &format!("server {{ enabled = true bootstrap_expect = 2 {join} }}"));
    }
    open.host("c1", 21, &format!("client {{ enabled = true {join} }}"));
    for name in ["s1", "s2", "c1"] {
        open.agent(name).await_line("a command of retry_join failed", SETTLE);
    }

    open.dir.write("servers.txt", "10.77.0.11\n10.77.0.12\n");
    open.await_voters("s1", 2);
    open.await_ready("s1", 1);
    for name in ["s1", "c1"] {
        let log = open.agent(name).output();
        assert!(log.contains("cloud auto-join"), "{log}");
        assert!(!log.contains("hunter2"), "{log}");
    }
}

/// A client that names no server does not take itself for one, and joins when it is told of one.
pub(crate) fn a_client_is_told_of_its_server() {
    let mut open = Open::new("told");
    open.host(
        "s1",
        11,
        "enable_debug = true\nserver {\n  enabled          = true\n  bootstrap_expect = 1\n}",
    );
    open.host("c1", 21, "client { enabled = true }");
    let known = eventually(SETTLE, || open.get("c1", "/v1/agent/servers").as_array().cloned());
    assert_eq!(known, Vec::<Value>::new());
    assert_eq!(open.get("c1", "/v1/agent/health")["client"]["ok"], false);
    open.nomadctl("c1", &["node", "config", "-update-servers", "10.77.0.11"]).expect(0);
    open.await_ready("s1", 1);
    assert_eq!(open.get("c1", "/v1/agent/health")["client"]["ok"], true);
    // What is meant for another agent is passed on.
    assert!(open.get("c1", "/v1/agent/host?server_id=leader").is_object());
}

/// A blank server is taken in by `server join`, typed on either side; two that have an authority each stay apart.
pub(crate) fn servers_join_by_hand() {
    let mut open = Open::new("by-hand");
    let server =
        |expect: u8| format!("server {{\n  enabled          = true\n  bootstrap_expect = {expect}\n}}");
    open.host("s1", 11, &server(1));
    open.host("s2", 12, &server(0));
    open.host("s3", 13, &server(0));
    open.await_voters("s1", 1);
    open.nomadctl("s1", &["server", "join", "10.77.0.12"]).expect(0);
    open.nomadctl("s3", &["server", "join", "10.77.0.11"]).expect(0);
    open.await_voters("s3", 3);

    open.host("other", 14, &server(1));
    open.await_voters("other", 1);
    let refused = open.nomadctl("other", &["server", "join", "10.77.0.11"]);
    assert_eq!(refused.code, 1, "{refused:?}");
    let said = &refused.stderr;
    assert!(said.contains("the two cannot become one"), "{said}");
    open.await_voters("s1", 3);
}

/// New servers find each other through the first, whether their files name it or `server join` does.
pub(crate) fn one_seed_is_enough() {
    let mut open = Open::new("seed");
    for (name, last) in SERVERS {
        open.host(name, last, &THREE.replace(r#", "10.77.0.12", "10.77.0.13""#, ""));
    }
    open.await_voters("s3", 3);

    let with_certificates = "tls {\n  insecure = true\n}";
    for (hosts, more) in [
        ([("t1", 31), ("t2", 32), ("t3", 33)], ""),
        ([("u1", 41), ("u2", 42), ("u3", 43)], with_certificates),
    ] {
        for (name, last) in hosts {
            open.host(
                name,
                last,
                &format!("server {{\n  enabled          = true\n  bootstrap_expect = 3\n}}\n{more}"),
            );
            eventually(SETTLE, || open.get(name, "/v1/agent/self").is_object().then_some(()));
        }
        for (name, _) in &hosts[1..] {
            open.nomadctl(name, &["server", "join", &format!("10.77.0.{}", hosts[0].1)]).expect(0);
        }
        open.await_voters(hosts[1].0, 3);
    }

    // One that has founded a cluster of its own stays in it, and both sides say so.
    open.host(
        "own",
        44,
        &format!("server {{\n  enabled          = true\n  bootstrap_expect = 1\n}}\n{with_certificates}"),
    );
    open.await_voters("own", 1);
    open.stop("own");
    open.start("own", &format!("{}\n{with_certificates}", THREE.replace("10.77.0.1", "10.77.0.4")));
    for name in ["own", "u1"] {
        open.agent(name).await_line("belongs to another cluster", SETTLE);
    }
}

/// A server that was told whom to join stays out of a cluster that calls it, and a former client founds one of its own.
pub(crate) fn nobody_is_called_away() {
    let mut open = Open::new("called");
    let server = |expect: u8, more: &str| {
        format!("server {{\n  enabled          = true\n  bootstrap_expect = {expect}\n{more}}}")
    };
    open.host("s1", 11, &server(1, ""));
    open.host("waits", 12, &server(3, "  server_join { retry_join = [\"10.77.0.99\"] }\n"));
    open.host("c1", 21, CLIENT);
    open.await_voters("s1", 1);
    open.await_ready("s1", 1);
    let refused = open.nomadctl("s1", &["server", "join", "10.77.0.12"]);
    assert!(
        refused.code == 1 && refused.stderr.contains("server_join.retry_join: 10.77.0.99"),
        "{refused:?}"
    );
    assert!(!open.dir.path().join("waits/region.json").exists());

    open.stop("c1");
    open.start("c1", &server(1, ""));
    open.await_voters("c1", 1);
    open.host("c2", 22, "client {\n  enabled = true\n  servers = [\"10.77.0.21\"]\n}");
    open.await_ready("c1", 1);
}

/// Two regions without a `tls` block hear whose authorities they have, and know each other once they were told.
pub(crate) fn regions_are_told_of_each_other() {
    let mut open = Open::new("federated");
    let part = |region: &str, trusts: &str| {
        format!(
            "region = \"{region}\"\nserver {{\n  enabled          = true\n  bootstrap_expect = 1\n}}\n{trusts}"
        )
    };
    open.host("e1", 11, &part("east", ""));
    open.host("w1", 12, &part("west", ""));
    for host in ["e1", "w1"] {
        open.await_voters(host, 1);
    }
    let refused = open.nomadctl("e1", &["server", "join", "10.77.0.12"]);
    assert!(refused.code == 1 && refused.stderr.contains("nomadctl tls ca export"), "{refused:?}");
    for (host, region) in [("e1", "east"), ("w1", "west")] {
        let authority = open.nomadctl(host, &["tls", "ca", "export"]).expect(0);
        let file = open.dir.write(&format!("{region}.pem"), &authority);
        let info = open.nomadctl(host, &["tls", "ca", "info", file.to_str().unwrap()]).expect(0);
        assert!(info.contains("nomadctl agent CA"), "{info}");
    }
    for (host, region, other) in [("e1", "east", "west"), ("w1", "west", "east")] {
        let file = open.dir.path().join(format!("{other}.pem"));
        open.stop(host);
        let trusts = format!("tls {{\n  region \"{other}\" {{ ca_file = \"{}\" }}\n}}", file.display());
        open.start(host, &part(region, &trusts));
    }
    for host in ["e1", "w1"] {
        open.await_voters(host, 1);
    }
    open.nomadctl("e1", &["server", "join", "10.77.0.12"]).expect(0);
    eventually(SETTLE, || {
        (open.get("w1", "/v1/regions") == serde_json::json!(["east", "west"])).then_some(())
    });
    eventually(SETTLE, || open.get("e1", "/v1/jobs?region=west").is_array().then_some(()));
    regions_of_one_host_join(&mut open);
}

/// Servers on one host need not be told, unless one has ACLs.
fn regions_of_one_host_join(open: &mut Open) {
    open.wires.host("d1", 0, 13);
    for (region, port, acls) in [("a", 4646, false), ("b", 5646, false), ("c", 6646, true)] {
        let ports = format!("ports {{\nhttp = {port}\nrpc = {}\nserf = {}\n}}", port + 1, port + 2);
        let data_dir = format!("data_dir = \"{}/{region}\"", open.dir.path().display());
        let text = format!("region = \"{region}\"\n{data_dir}\n{ports}\nacl {{ enabled = {acls} }}\n");
        let file = open.dir.write(&format!("{region}.hcl"), &text);
        let words = ["agent", "-server", "-bootstrap-expect=1", "-config", file.to_str().unwrap()];
        let running = open.wires.start("d1", open.dir.path(), &words);
        open.agents.insert(region, running);
    }
    let join = |address: &str| open.nomadctl("d1", &["server", "join", address]);
    eventually(SETTLE, || (join("127.0.0.1:5648").code == 0).then_some(()));
    eventually(SETTLE, || (open.get("d1", "/v1/regions") == serde_json::json!(["a", "b"])).then_some(()));
    eventually(SETTLE, || join("127.0.0.1:6648").stderr.contains("nomadctl tls ca export").then_some(()));
}

impl Open {
    /// Fingerprints of the authorities that an agent trusts.
    pub(crate) fn authorities(&self, name: &str) -> Vec<String> {
        let text =
            std::fs::read_to_string(self.dir.path().join(name).join("region.json")).unwrap_or_default();
        let kept: Value = serde_json::from_str(&text).unwrap_or_default();
        let pem = kept["authority"].as_str().unwrap_or_default();
        pem.split_inclusive("-----END CERTIFICATE-----\n").map(str::to_owned).collect()
    }

    /// Runs a job of one task, which does nothing, and returns its allocation and process.
    pub(crate) fn sleeper(&self, host: &str) -> (String, Vec<u32>) {
        let file = self.dir.write("sleep.nomad.hcl", &sleep_job(1));
        self.nomadctl(host, &["job", "run", "-detach", file.to_str().unwrap()]).expect(0);
        let alloc = eventually(SETTLE, || {
            let allocs = self.get(host, "/v1/job/sleep/allocations");
            let running = allocs.as_array()?.iter().find(|one| one["ClientStatus"] == "running")?;
            Some(running["ID"].as_str()?.to_owned())
        });
        let pids = eventually(SETTLE, || Some(task_pids(&alloc)).filter(|pids| !pids.is_empty()));
        (alloc, pids)
    }
}

/// Under writes, three servers and two clients move to a new authority; a client that is away is waited for, or left behind and
/// taken back when it returns.
pub(crate) fn a_region_gets_a_new_authority() {
    let mut open = Open::new("rotate");
    open.three_servers("");
    open.host("c1", 21, CLIENT);
    open.host("c2", 22, CLIENT);
    open.await_voters("s1", 3);
    open.await_ready("s1", 2);
    let (alloc, pids) = open.sleeper("s1");
    let all = ["s1", "s2", "s3", "c1", "c2"];
    let first = open.authorities("s1");
    let done = AtomicBool::new(false);
    let wires = &open.wires;
    let (written, said) = std::thread::scope(|scope| {
        let writer = scope.spawn(|| {
            let mut written = 0;
            while !done.load(Ordering::Relaxed) {
                let words = ["var", "put", "-force", "load", &format!("at={written}")];
                let put = wires.run("s2", &binary(), &words, &[]);
                assert_eq!(put.code, 0, "{put:?}");
                written += 1;
            }
            written
        });
        let over = Over(&done);
        let said = open.nomadctl("s3", &["tls", "ca", "rotate"]);
        drop(over);
        (writer.join().unwrap(), said)
    });
    let said = said.expect(0);
    assert!(said.contains("The region has the CA") && written > 2, "{written} writes: {said}");
    eventually(SETTLE, || {
        let now = open.authorities("s1");
        (now.len() == 1 && now != first && all.iter().all(|name| open.authorities(name) == now)).then_some(())
    });
    open.await_ready("s2", 2);
    assert_eq!(task_pids(&alloc), pids, "the task goes on");

    open.stop("c2");
    let refused = open.nomadctl("s1", &["tls", "ca", "rotate", "-wait=1s"]);
    assert!(refused.code == 1 && refused.stderr.contains("client c2"), "{refused:?}");
    assert!(refused.stdout.contains("have yet to follow: "), "{refused:?}");
    eventually(SETTLE, || {
        let status = open.nomadctl("s2", &["tls", "ca", "rotate", "-status"]).expect(0);
        status.contains("1 of 5 members have yet to follow").then_some(())
    });
    open.nomadctl("s1", &["tls", "ca", "rotate", "-wait=8s", "-force"]).expect(0);
    eventually(SETTLE, || (open.authorities("c1").len() == 1).then_some(()));
    open.start("c2", CLIENT);
    open.await_ready("s1", 2);
    assert_eq!(open.authorities("c2"), open.authorities("s1"));
    open.nomadctl("s1", &["job", "stop", "-purge", "-detach", "sleep"]).expect(0);
    eventually(SETTLE, || task_pids(&alloc).is_empty().then_some(()));
}

/// A host of a public network hears what lets it in, and root on a server is invited by the agent's own socket only.
pub(crate) fn strangers_hear_what_helps() {
    let mut open = Open::new("strangers");
    open.host(
        "s1",
        11,
        "server {\n  enabled          = true\n  bootstrap_expect = 1\n}\nacl {\n  enabled = true\n}",
    );
    open.wires.host("far", 0, 21);
    for (host, last) in [("s1", 1), ("far", 9)] {
        let address = format!("203.0.113.{last}/24");
        open.wires.run(host, Path::new("ip"), &["addr", "add", &address, "dev", "eth0"], &[]).expect(0);
    }
    open.start("far", &CLIENT.replace("10.77.0.11", "203.0.113.1").replace("10.77.0.12", "203.0.113.1"));
    open.agent("far")
        .await_line("203.0.113.9 is not in a private network: a host from there needs a join token", SETTLE);

    let token = |host: &str, address: &str| open.nomadctl(host, &["tls", "token", "-address", address]);
    let invited = token("s1", "http://127.0.0.1:4646").expect(0);
    assert!(!invited.trim().is_empty(), "nobody has a token of ACLs yet");
    let ask = ["-sS", "-X", "PUT", "-d", "{\"Role\":\"client\"}", "http://10.77.0.11:4646/v1/tls/token"];
    let refused = open.wires.run("far", Path::new("curl"), &ask, &[]).stdout;
    assert!(refused.contains("only root on the server itself"), "{refused}");
}

/// Each pair of configurations in `testdata/clusters`, none with a `tls` block, forms a cluster of two hosts and runs a job.
pub(crate) fn usual_configurations_form_clusters() {
    let all = std::fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("../testdata/clusters")).unwrap();
    let folders: Vec<_> = all.map(|entry| entry.unwrap().path()).collect();
    assert!(folders.len() >= 12, "{folders:?}");
    for folder in folders {
        let mut open = Open::new("usual");
        for (host, last) in [("server", 11), ("client", 21)] {
            let file = ["hcl", "json"].map(|kind| folder.join(host).with_extension(kind));
            let file = file.iter().find(|file| file.exists()).unwrap().to_str().unwrap();
            let data = format!("-data-dir={}/{host}", open.dir.path().display());
            open.wires.host(host, 0, last);
            open.agents
                .insert(host, open.wires.start(host, open.dir.path(), &["agent", "-config", file, &data]));
        }
        open.await_voters("server", 1);
        let (alloc, _) = open.sleeper("server");
        open.nomadctl("server", &["job", "stop", "-detach", "sleep"]).expect(0);
        eventually(SETTLE, || task_pids(&alloc).is_empty().then_some(()));
    }
}
