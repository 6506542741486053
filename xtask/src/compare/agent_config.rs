//! The base configuration of a scenario's agents.

use super::archive::Section;
use super::programs::Program;
use super::scenario::Scenario;

/// The directory in which Debian installs the CNI plugins.
pub(super) const CNI_PATH: &str = "/usr/lib/cni";

const SERVER_HTTP_PORT: u16 = 4646;

const SERVER: &str = "
server {
  enabled          = true
  bootstrap_expect = 1
}
";

const VAULT: &str = r#"
vault {
  enabled = true
  address = "http://127.0.0.1:8200"
  default_identity {
    aud = ["vault.io"]
    ttl = "1h"
  }
}
"#;

/// Returns the name and configuration of each agent. The first is the server.
pub(super) fn agents(scenario: &Scenario, program: &Program) -> Vec<Section> {
    let mut agents = Vec::new();
    if scenario.separate_server {
        agents.push(agent("server", SERVER_HTTP_PORT));
    }

    for number in 1..=u16::from(scenario.clients) {
        let port = if agents.is_empty() { SERVER_HTTP_PORT } else { SERVER_HTTP_PORT + 10 * number };
        let mut config = agent(&format!("c{number}"), port);
        config.text += &client(scenario, number);
        agents.push(config);
    }

    if let Some(server) = agents.first_mut() {
        server.text += SERVER;
    }
    for config in &mut agents {
        config.text += &integrations(scenario, program);
    }
    agents
}

fn agent(name: &str, http_port: u16) -> Section {
    let (rpc_port, serf_port) = (http_port + 1, http_port + 2);
    let text = format!(
        r#"
name      = "{name}"
data_dir  = "/run/agents/{name}"
bind_addr = "127.0.0.1"
advertise {{
  http = "127.0.0.1"
  rpc  = "127.0.0.1"
  serf = "127.0.0.1"
}}
ports {{
  http = {http_port}
  rpc  = {rpc_port}
  serf = {serf_port}
}}
"#
    );
    Section { name: name.to_owned(), text }
}

fn client(scenario: &Scenario, number: u16) -> String {
    let drivers = if scenario.needs.contains("docker") { "raw_exec,exec,docker" } else { "raw_exec,exec" };
    // Nomad starts every plugin that it finds, to ask for its version.
    let cni_path = if scenario.needs.contains("bridge") { CNI_PATH } else { "/run/work/cni" };
    let cgroup_parent = if number == 1 { "nomad.slice".to_owned() } else { format!("nomad{number}.slice") };

    // The clients share one address, so each gets its own part of the dynamic ports.
    let port_count = 12_000 / u16::from(scenario.clients);
    let min_port = 20_000 + (number - 1) * port_count;
    let max_port = min_port + port_count - 1;

    format!(
        r#"
client {{
  enabled           = true
  servers           = ["127.0.0.1:4647"]
  network_interface = "eth0"
  cpu_total_compute = 4000
  memory_total_mb   = 4000
  min_dynamic_port  = {min_port}
  max_dynamic_port  = {max_port}
  cgroup_parent     = "{cgroup_parent}"
  cni_path          = "{cni_path}"
  options           = {{ "driver.allowlist" = "{drivers}" }}
  chroot_env {{
    "/run/rootfs/bin" = "/bin"
    "/run/rootfs/etc" = "/etc"
  }}
}}
plugin "raw_exec" {{
  config {{ enabled = true }}
}}
"#
    )
}

fn integrations(scenario: &Scenario, program: &Program) -> String {
    // Nomad goes through the proxy of `consul-proxy.conf`.
    let consul = match program {
        Program::Nomad(_) => "consul { address = \"127.0.0.1:8501\" }\n",
        Program::Nomadctl(_) => "consul { address = \"127.0.0.1:8500\" }\n",
    };

    let blocks = [("acl", "acl { enabled = true }\n"), ("consul", consul), ("vault", VAULT)];
    blocks.into_iter().filter(|(need, _)| scenario.needs.contains(*need)).map(|(_, block)| block).collect()
}
