//! A firewall that drops all UDP comes between running agents.

use std::collections::BTreeMap;
use std::path::Path;

use serde_json::Value;

use crate::cluster::SETTLE;
use crate::process::{Finished, Running, binary, eventually};
use crate::wires::Wires;
use crate::work_dir::WorkDir;

/// Hosts by the end of their address.
const SERVERS: [u8; 3] = [1, 2, 3];
const CLIENT: u8 = 4;
const OTHER_REGION: u8 = 5;
const BALANCER: u8 = 6;
const HIDDEN_CLIENT: u8 = 7;

const JOB: &str = r#"job "everywhere" {
  type = "system"
  group "g" {
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "echo started; exec sleep 600"]
      }
    }
  }
}"#;
const HAPROXY: &str = "global\n maxconn 100\nlisten rpc\n mode tcp\n bind :4647\n timeout connect 1s\n timeout client 1m\n timeout server 1m
 server a 10.77.0.1:4647 check\n server b 10.77.0.2:4647 check\n server c 10.77.0.3:4647 check\n";

struct Site {
    agents: BTreeMap<u8, Running>,
    dir: WorkDir,
    wires: Wires,
}

impl Site {
    fn start(&mut self, host: u8, settings: &str) {
        let dir = self.dir.path().display();
        let text = format!(
            "name = \"host{host}\"\ndata_dir = \"{dir}/{host}\"\nbind_addr = \"10.77.0.{host}\"\ntls {{ insecure = true }}\n{settings}"
        );
        let config = format!("-config={}", self.dir.write(&format!("{host}.hcl"), &text).display());
        self.agents.insert(host, self.wires.start(&host.to_string(), self.dir.path(), &["agent", &config]));
    }

    fn start_client(&mut self, host: u8, server: u8) {
        let client = format!(
            "enabled = true servers = [\"10.77.0.{server}\"] cgroup_parent = \"nomad-test-{}\"",
            std::process::id()
        );
        self.start(
            host,
            &format!("client {{ {client} }}\nplugin \"raw_exec\" {{ config {{ enabled = true }} }}"),
        );
    }

    fn drop_packets(&self, host: u8, which: &str) {
        let rules = format!(
            "add table inet wall; add chain inet wall in {{ type filter hook input priority 0; }}; add rule inet wall in {which} drop"
        );
        self.wires.run(&host.to_string(), Path::new("nft"), &[&rules], &[]).expect(0);
    }

    /// Runs a command through the agent of the first client.
    fn cli(&self, words: &str) -> Finished {
        let address = format!("http://10.77.0.{CLIENT}:4646");
        self.wires.run(
            &CLIENT.to_string(),
            &binary(),
            &Vec::from_iter(words.split(' ')),
            &[("NOMAD_ADDR", &address)],
        )
    }

    fn get(&self, path: &str) -> Value {
        serde_json::from_str(&self.cli(&format!("operator api /v1/{path}")).stdout).unwrap_or_default()
    }

    #[track_caller]
    fn await_output(&self, words: &str, expected: &str) {
        eventually(SETTLE, || self.cli(words).stdout.contains(expected).then_some(()));
    }

    /// Waits until there are that many allocations, and all run. Returns their IDs.
    #[track_caller]
    fn await_allocs(&self, count: usize) -> Vec<String> {
        eventually(SETTLE, || {
            let id = |alloc: &Value| {
                Some(alloc["ID"].as_str().filter(|_| alloc["ClientStatus"] == "running")?.to_owned())
            };
            self.get("allocations")
                .as_array()
                .filter(|allocs| allocs.len() == count)?
                .iter()
                .map(id)
                .collect()
        })
    }

    fn leader(&self) -> Option<u8> {
        self.get("status/leader").as_str()?.strip_prefix("10.77.0.")?.strip_suffix(":4647")?.parse().ok()
    }
}

pub(crate) fn cluster_goes_on() {
    let mut site = Site { agents: BTreeMap::new(), dir: WorkDir::new("without-udp"), wires: Wires::new() };
    (1..=HIDDEN_CLIENT).for_each(|host| site.wires.host(&host.to_string(), 0, host));
    let server = |count| {
        format!(
            "server {{ enabled = true bootstrap_expect = {count} server_join {{ retry_join = [\"10.77.0.1\"] retry_interval = \"1s\" }} }}"
        )
    };
    SERVERS.into_iter().for_each(|host| site.start(host, &server(3)));
    site.start_client(CLIENT, SERVERS[0]);
    site.await_output("node status -self", "= udp");
    site.cli(&format!("job run -detach {}", site.dir.write("job.hcl", JOB).display())).expect(0);
    let before = site.await_allocs(1);

    (1..=HIDDEN_CLIENT).for_each(|host| site.drop_packets(host, "meta l4proto udp"));
    site.drop_packets(HIDDEN_CLIENT, "ip saddr 10.77.0.1-10.77.0.3");
    site.await_output("node status -self", "= tcp");

    let (network, config) =
        (site.wires.namespace(&BALANCER.to_string()), site.dir.write("haproxy.cfg", HAPROXY));
    let words = [&format!("--net={network}"), "haproxy", "-db", "-f", config.to_str().unwrap()];
    let _balancer = Running::start_group(Path::new("nsenter"), site.dir.path(), &words);
    site.start_client(HIDDEN_CLIENT, BALANCER);
    site.start(OTHER_REGION, &format!("region = \"far\"\n{}", server(1)));
    assert!(site.cli("operator diagnose 10.77.0.1").expect(0).contains("new connections use TCP"));
    site.await_output("namespace list -region far", "default");
    let allocs = site.await_allocs(2);
    assert!(allocs.contains(&before[0]));

    let leader = eventually(SETTLE, || site.leader());
    site.agents.remove(&leader).unwrap().kill();
    eventually(SETTLE, || site.leader().filter(|next| *next != leader));
    for alloc in &allocs {
        site.await_output(&format!("alloc exec -i=false {alloc} echo inside"), "inside");
        assert_eq!(site.cli(&format!("alloc logs {alloc}")).expect(0), "started\n");
    }
    assert_eq!(site.await_allocs(2), allocs);

    site.cli("job stop -detach everywhere").expect(0);
    eventually(SETTLE, || {
        site.get("allocations")
            .as_array()?
            .iter()
            .all(|alloc| alloc["ClientStatus"] == "complete")
            .then_some(())
    });
}
