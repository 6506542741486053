//! Bridge networks: on a host whose firewall drops what it forwards, as dockerd sets it up, and in a dev cluster.

use std::path::Path;

use serde_json::Value;

use crate::cluster::SETTLE;
use crate::process::{binary, eventually};
use crate::wires::Wires;
use crate::work_dir::WorkDir;

/// A task of another user than the agent's, which writes to where it is before it serves.
const JOB: &str = r#"job "web" {
  group "g" {
    network {
      mode = "bridge"
      port "http" {
        static = 8080
      }
    }
    task "t" {
      driver = "raw_exec"
      user   = "nobody"
      config {
        command = "/usr/bin/python3"
        args    = ["-c", <<EOT
import socket, socketserver
open("own", "w").close()
class Greeter(socketserver.BaseRequestHandler):
    def handle(self):
        caller = self.client_address[0]
        self.request.sendall(caller.encode())
        socket.create_connection((caller, 9000), 10).sendall(b" called back")
socketserver.TCPServer(("", 8080), Greeter).serve_forever()
EOT
        ]
      }
    }
  }
}
"#;

/// Calls a port, and is called back by who answers.
const CALLER: &str = r#"
import socket
listener = socket.create_server(("", 9000))
listener.settimeout(5)
call = socket.create_connection(("10.77.0.1", 8080), 5)
print(call.recv(99).decode() + listener.accept()[0].recv(99).decode())
"#;

/// Uses a translated connection after all rules were flushed.
const ACROSS_A_FLUSH: &str = r#"
import socket, subprocess
def nft(command): subprocess.run(["nft", command], check=True)
nft("add table ip t; add chain ip t c { type nat hook output priority -100; }; add rule ip t c tcp dport 81 dnat to 127.0.0.1:82")
socket.setdefaulttimeout(5)
listener = socket.create_server(("127.0.0.1", 82))
call = socket.create_connection(("127.0.0.1", 81))
called = listener.accept()[0]
saved = subprocess.check_output("iptables-save")
nft("flush ruleset")
call.sendall(b"x")
assert called.recv(1) == b"x"
subprocess.run("iptables-restore", input=saved, check=True)
"#;

/// Other hosts reach a task and are reached by it; it sees their own address.
pub(crate) fn others_are_reached_and_seen() {
    let (dir, mut wires) = (WorkDir::new("bridges"), Wires::new());
    wires.host("node", 0, 1);
    wires.host("caller", 0, 2);
    let sh = |script: &str| wires.run("node", Path::new("sh"), &["-ec", script], &[]).expect(0);
    sh("iptables -P FORWARD DROP
        iptables -N DOCKER-USER
        iptables -A DOCKER-USER -j RETURN
        iptables -I FORWARD -j DOCKER-USER");
    let config = format!(
        r#"data_dir = "{}/data"
server {{ enabled = true bootstrap_expect = 1 }}
client {{ enabled = true network_interface = "eth0" cgroup_parent = "nomad-test-{}" }}
plugin "raw_exec" {{ config {{ enabled = true }} }}
"#,
        dir.path().display(),
        std::process::id()
    );
    let config = dir.write("agent.hcl", &config);
    let mut agent = wires.start("node", dir.path(), &["agent", "-config", config.to_str().unwrap()]);
    let get = |path: &str| -> Value {
        let url = format!("http://127.0.0.1:4646{path}");
        let done = wires.run("node", Path::new("curl"), &["-sS", "--max-time", "10", &url], &[]);
        serde_json::from_str(&done.stdout).unwrap_or(Value::Null)
    };
    eventually(SETTLE, || (get("/v1/nodes")[0]["Status"] == "ready").then_some(()));
    let job = dir.write("web.nomad.hcl", JOB);
    let run = |args: &[&str]| wires.run("node", &binary(), args, &[]);
    run(&["job", "run", "-detach", job.to_str().unwrap()]).expect(0);
    eventually(SETTLE, || (get("/v1/job/web/allocations")[0]["ClientStatus"] == "running").then_some(()));
    let call = || wires.run("caller", Path::new("python3"), &["-c", CALLER], &[]);
    let said = eventually(SETTLE, || Some(call().stdout).filter(|said| !said.is_empty()));
    assert_eq!(said, "10.77.0.2 called back\n");

    // Stopped, so that no repair hides the gap.
    agent.signal("STOP");
    let flushed = wires.run("node", Path::new("python3"), &["-c", ACROSS_A_FLUSH], &[]);
    agent.signal("CONT");
    flushed.expect(0);

    run(&["job", "stop", "-purge", "web"]).expect(0);
    eventually(SETTLE, || (!sh("iptables -S").contains("nomad")).then_some(()));
    assert!(!sh("iptables-legacy -w -t nat -S").contains("nomad"));
    agent.signal("TERM");
    agent.wait(SETTLE);
}

/// A web server on each client.
const SITE: &str = r#"job "site" {
  type = "system"
  group "g" {
    network {
      mode = "bridge"
      port "http" {
        to = 80
      }
    }
    service {
      name     = "site"
      provider = "nomad"
      port     = "http"
    }
    task "t" {
      driver = "raw_exec"
      config {
        command = "/usr/bin/python3"
        args    = ["-c", <<EOT
import http.server, socketserver
socketserver.TCPServer(("", 80), http.server.SimpleHTTPRequestHandler).serve_forever()
EOT
        ]
      }
    }
  }
}
"#;

/// The advertised address of a group works on the laptop and in other groups, and its port is closed to other hosts.
pub(crate) fn dev_bridges_are_private() {
    let (dir, mut wires) = (WorkDir::new("dev-bridges"), Wires::new());
    wires.host("laptop", 0, 1);
    wires.host("neighbour", 0, 2);
    let job = dir.write("site.nomad.hcl", SITE);
    let mut dev =
        wires.start("laptop", dir.path(), &["dev", "-servers", "1", "-clients", "2", job.to_str().unwrap()]);

    let nomadctl = |args: &[&str]| wires.run("laptop", &binary(), args, &[]);
    let [server, caller]: [Value; 2] = eventually(SETTLE, || {
        serde_json::from_str(&nomadctl(&["service", "info", "-json", "site"]).stdout).ok()
    });
    let url = |address: &str| format!("http://{address}:{}/", server["Port"]);
    let answers = |host, address| {
        wires.run(host, Path::new("curl"), &["--noproxy", "*", "-m", "1", &url(address)], &[]).code == 0
    };

    let advertised = server["Address"].as_str().unwrap();
    eventually(SETTLE, || (answers("laptop", advertised) && answers("laptop", "127.0.0.1")).then_some(()));
    let caller = caller["AllocID"].as_str().unwrap();
    let request = ["alloc", "exec", caller, "curl", "--noproxy", "*", "-m", "5", &url(advertised)];
    eventually(SETTLE, || (nomadctl(&request).code == 0).then_some(()));
    assert!(!answers("neighbour", "10.77.0.1"));

    dev.signal("INT");
    dev.wait(SETTLE);
}
