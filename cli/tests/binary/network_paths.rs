//! Networks with IPv6 only, a late address, blocked UDP or a small MTU, as agents and `operator diagnose` report them.

use std::path::Path;

use serde_json::Value;

use crate::cluster::SETTLE;
use crate::process::{Finished, Running, binary, eventually};
use crate::wires::Wires;
use crate::work_dir::WorkDir;

const SERVER: &str = "server { enabled = true bootstrap_expect = 1 }";

/// The hosts `server` (10.77.0.11) and `client` (10.77.0.12).
struct Site {
    wires: Wires,
    dir: WorkDir,
}

impl Site {
    fn new(name: &str) -> Self {
        let mut wires = Wires::new();
        wires.host("server", 0, 11);
        wires.host("client", 0, 12);
        Self { wires, dir: WorkDir::new(name) }
    }

    fn shell(&self, host: &str, script: &str) {
        self.wires.run(host, Path::new("sh"), &["-ec", script], &[]).expect(0);
    }

    fn nomadctl(&self, args: &[&str]) -> Finished {
        self.wires.run("client", &binary(), args, &[])
    }

    fn configure(&self, host: &str, settings: &str) -> String {
        let text = format!(
            "data_dir = \"{}/{host}\"\nbind_addr = \"0.0.0.0\"\n{settings}",
            self.dir.path().display()
        );
        self.dir.write(&format!("{host}.hcl"), &text).display().to_string()
    }

    fn start(&self, host: &str, settings: &str) -> Running {
        let config = self.configure(host, settings);
        let mut agent = self.wires.start(host, self.dir.path(), &["agent", "-config", &config]);
        agent.await_line("agent started", SETTLE);
        agent
    }

    /// Returns the address of the only node, once it has registered.
    fn node_address(&self) -> Option<String> {
        let get = |path: &str| {
            let done = self.nomadctl(&["operator", "api", "-address=http://10.77.0.11:4646", path]);
            serde_json::from_str::<Value>(&done.stdout).ok()
        };
        let node = get(&format!("/v1/node/{}", get("/v1/nodes")?[0]["ID"].as_str()?))?;
        Some(node["Attributes"]["unique.network.ip-address"].as_str()?.to_owned())
    }

    /// Asserts that, for a client with these settings, `check` fails and names `cause`.
    #[track_caller]
    fn assert_diagnosis(&self, settings: &str, check: &str, cause: &str) {
        let config = self.configure("client", settings);
        let json = self.nomadctl(&["operator", "diagnose", "-json", "-config", &config]).expect(1);
        let reports: Value = serde_json::from_str(&json).unwrap();

        let failed =
            reports[0]["Checks"].as_array().unwrap().iter().find(|check| check["Status"] == "fail").unwrap();
        assert_eq!(failed["Name"], check, "{json}");
        assert!(failed["Detail"].as_str().unwrap().contains(cause), "{json}");
    }
}

fn client_of(server: &str) -> String {
    format!("client {{ enabled = true servers = [\"{server}\"] network_interface = \"eth0\" }}\n")
}

pub(crate) fn ipv6_only_hosts_form_a_cluster() {
    let site = Site::new("ipv6");
    for (host, address) in [("server", "fd00:7::11"), ("client", "fd00:7::12")] {
        site.shell(host, &format!("ip -4 addr flush dev eth0; ip addr add {address}/64 dev eth0 nodad"));
    }

    let client = client_of("fd00:7::11");
    let _agents = [site.start("server", SERVER), site.start("client", &client)];
    let nodes = || site.nomadctl(&["node", "status", "-address=http://[fd00:7::11]:4646"]).stdout;
    eventually(SETTLE, || nodes().contains("ready").then_some(()));

    assert_eq!(
        site.nomadctl(&["operator", "diagnose", "-config", &site.configure("client", &client)]).expect(0),
        "[fd00:7::11]:4647
  pass  name         resolves to [fd00:7::11]:4647
  pass  udp          UDP port 4647 answers
  pass  packet-size  packets of 1248 bytes arrive
  pass  certificate  server.global.nomad is trusted, and accepts this host as client.global.nomad
  pass  tcp          TCP port 4647 answers
  pass  transport    new connections use UDP

1 of 1 passed
"
    );
}

pub(crate) fn a_late_address_is_in_the_first_registration() {
    let site = Site::new("late-address");
    site.shell("client", "ip -4 addr flush dev eth0");
    let client = "client { enabled = true servers = [\"10.77.0.11\"] }\nadvertise { http = \"10.77.0.12\" rpc = \"10.77.0.12\" }";
    let _agents = [site.start("server", SERVER), site.start("client", client)];
    site.shell("client", "ip addr add 10.77.0.12/16 dev eth0; ip route add default dev eth0");

    assert_eq!(eventually(SETTLE, || site.node_address()), "10.77.0.12");
}

pub(crate) fn a_late_lease_keeps_the_node_on_its_interface() {
    let site = Site::new("late-lease");
    site.shell(
        "client",
        "ip link add st0 type veth peer name st1; ip addr add 10.99.0.12/24 dev st0; ip link set st0 up",
    );
    site.shell("client", "ip route replace default dev eth0");
    let _server = site.start("server", SERVER);

    for (setting, lease) in [("", "10.77.0.13"), ("network_interface = \"eth0\"", "10.77.0.14")] {
        let client = format!("client {{ enabled = true servers = [\"10.77.0.11\"] {setting} }}");
        let mut first = site.start("client", &client);
        eventually(SETTLE, || site.node_address());
        first.signal("TERM");
        first.wait(SETTLE);

        site.shell("client", "ip -4 addr flush dev eth0");
        let mut second = site.start("client", &client);
        site.shell("client", &format!("ip addr add {lease}/16 dev eth0; ip route add default dev eth0"));
        eventually(SETTLE, || site.node_address().filter(|address| address == lease));
        second.signal("TERM");
        second.wait(SETTLE);
    }
}

pub(crate) fn obstacles_are_named() {
    let site = Site::new("obstacles");
    let client = client_of("10.77.0.11") + "tls { insecure = true }\n";
    site.assert_diagnosis(&client_of("no such host"), "name", "cannot resolve");
    site.assert_diagnosis(&client_of("fd00:7::11"), "udp", "IPv4 only");
    site.assert_diagnosis(&format!("{client}bind_addr = \"127.0.0.1\""), "udp", "loopback");
    site.assert_diagnosis(&client, "udp", "no agent listens");

    let _server = site.start("server", SERVER);
    site.assert_diagnosis(&client, "certificate", "different CAs");

    site.shell(
        "server",
        "nft 'add table ip test; add chain ip test in { type filter hook input priority 0; }'",
    );
    site.shell("server", "nft 'add rule ip test in tcp dport 4647 reject with tcp reset'");
    site.shell("server", "nft 'add rule ip test in udp length > 1000 drop'");
    site.assert_diagnosis(&client, "packet-size", "MTU of at least 1228");

    site.shell("server", "nft 'add rule ip test in udp dport 4647 drop'");
    let mut agent = site.start("client", &client);
    site.assert_diagnosis(&client, "udp", "firewall drops UDP");
    agent.await_line("over UDP or TCP: its agent is down, or a firewall", SETTLE);

    site.shell("client", "ip link set eth0 mtu 1200");
    let error = || site.nomadctl(&["node", "status", "-address=http://127.0.0.1:4646"]).stderr;
    eventually(SETTLE, || error().contains("MTU of the route is 1200 bytes").then_some(()));
}
