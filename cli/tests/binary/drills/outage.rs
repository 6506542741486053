//! The whole network fails, as when a switch reboots, under agents with the default graces.
//!
//! `NOMADCTL_OUTAGES` sets the number of outages, up to 20. The agents share a network namespace of their own, in which `nft` drops
//! all UDP, and TCP between agents.

use std::path::Path;
use std::time::Duration;

use serde_json::Value;

use super::Herd;
use crate::cluster::SETTLE;
use crate::process::{Running, binary, eventually};
use crate::wires::Wires;
use crate::work_dir::WorkDir;

/// The lengths of the outages, in seconds. The first is a little longer than the grace of a client.
const LENGTHS: [u64; 20] = [12, 5, 120, 6, 35, 7, 15, 8, 60, 9, 20, 10, 45, 11, 25, 5, 90, 13, 30, 17];
const SERVERS: [&str; 3] = ["127.0.0.1", "127.0.0.2", "127.0.0.3"];
const CLIENTS: [&str; 2] = ["127.0.0.11", "127.0.0.12"];
const NAMESPACE: &str = "site";

struct Site {
    agents: Vec<Running>,
    wires: Wires,
    dir: WorkDir,
}

impl Site {
    fn start() -> Self {
        let mut site = Self { agents: Vec::new(), wires: Wires::new(), dir: WorkDir::new("outage") };
        site.wires.host(NAMESPACE, 0, 1);
        site.nft("add table inet outage; add chain inet outage input { type filter hook input priority 0; }");

        let server = format!(
            "server {{ enabled = true bootstrap_expect = 3 server_join {{ retry_join = {SERVERS:?} }} }}"
        );
        for address in SERVERS {
            site.start_agent(address, &server);
        }
        let client = format!(
            "client {{ enabled = true servers = {SERVERS:?} network_interface = \"lo\" }}\n\
             plugin \"raw_exec\" {{ config {{ enabled = true }} }}"
        );
        for address in CLIENTS {
            site.start_agent(address, &client);
        }

        site.await_recovery();
        site
    }

    fn start_agent(&mut self, address: &str, role: &str) {
        let dir = self.dir.path().display();
        let name = address.replace('.', "-");
        let config = format!(
            "name = \"{name}\"\ndata_dir = \"{dir}/{name}\"\nbind_addr = \"{address}\"\n\
             advertise {{ http = \"{address}\" rpc = \"{address}\" }}\n{role}\n"
        );
        let path = self.dir.write(&format!("{name}.hcl"), &config);
        self.agents.push(self.wires.start(
            NAMESPACE,
            self.dir.path(),
            &["agent", "-config", path.to_str().unwrap()],
        ));
    }

    fn nft(&self, rules: &str) {
        self.wires.run(NAMESPACE, Path::new("nft"), &[rules], &[]).expect(0);
    }

    fn nomadctl(&self, args: &[&str]) {
        let env = [("NOMAD_ADDR", "http://127.0.0.1:4646")];
        eventually(SETTLE, || (self.wires.run(NAMESPACE, &binary(), args, &env).code == 0).then_some(()));
    }

    fn get(&self, path: &str) -> Value {
        let url = format!("http://127.0.0.1:4646/v1/{path}");
        let response = self.wires.run(NAMESPACE, Path::new("curl"), &["-s", "--max-time", "5", &url], &[]);
        serde_json::from_str(&response.stdout).unwrap_or_default()
    }

    /// Waits until all servers are healthy and all clients are ready and connected.
    fn await_recovery(&self) {
        eventually(SETTLE, || (self.get("operator/autopilot/health")["FailureTolerance"] == 1).then_some(()));

        let is_back = |node: &&Value| {
            let stats = format!("client/stats?node_id={}", node["ID"].as_str().unwrap());
            node["Status"] == "ready" && self.get(&stats).is_object()
        };
        eventually(SETTLE, || {
            (self.get("nodes").as_array()?.iter().filter(is_back).count() == CLIENTS.len()).then_some(())
        });
    }

    /// Restores only the links of the old leader to its followers, so that it usually keeps its term and hears no client yet.
    fn reconnect_leader(&self, leader: &str) {
        let servers = format!("{{ {} }}", SERVERS.join(", "));
        for (from, to) in [(leader, servers.as_str()), (servers.as_str(), leader)] {
            self.nft(&format!("insert rule inet outage input ip saddr {from} ip daddr {to} udp sport 4647 udp dport 4647 accept"));
        }
    }
}

/// No client is declared lost, no server is retired, and every task keeps its process.
pub(crate) fn network_outages() {
    let count = std::env::var("NOMADCTL_OUTAGES").map_or(1, |count| count.parse().unwrap());
    let mut site = Site::start();
    let herd = Herd::new(4);
    let job = site.dir.write("herd.nomad.hcl", &herd.text.replace("\"900\"", "\"3600\""));
    site.nomadctl(&["job", "run", "-detach", job.to_str().unwrap()]);
    let processes = herd.await_all();

    for (round, &seconds) in LENGTHS[..count].iter().enumerate() {
        let leader =
            eventually(SETTLE, || Some(site.get("status/leader").as_str()?.split_once(':')?.0.to_owned()));
        site.nft("add rule inet outage input meta l4proto udp drop");
        site.nft("add rule inet outage input tcp dport { 4647, 4648 } drop");
        std::thread::sleep(Duration::from_secs(seconds));
        if round.is_multiple_of(2) {
            site.reconnect_leader(&leader);
            // Time for a verdict that was waiting for the majority.
            std::thread::sleep(Duration::from_secs(5));
        }
        site.nft("flush chain inet outage input");
        site.await_recovery();

        for log in site.agents[..SERVERS.len()].iter_mut().map(Running::output) {
            assert!(!log.contains(" lost:"), "after {seconds} s:\n{log}");
            assert!(!log.contains("was gone for too long"), "after {seconds} s:\n{log}");
        }
        assert_eq!(herd.processes(), processes, "after {seconds} s");
    }

    site.nomadctl(&["job", "stop", "-purge", "-detach", &herd.id]);
    eventually(SETTLE, || herd.processes().is_empty().then_some(()));
}
