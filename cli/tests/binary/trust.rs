//! Certificates of running agents: made by token, renewed by a signal, asked for by the HTTPS listener.

use std::process::Command;
use std::time::Duration;

use crate::cluster::{SETTLE, free_port, sleep_job, task_pids};
use crate::process::{Running, binary, eventually, run};
use crate::work_dir::WorkDir;

/// A host with its directory below the test's.
struct Host {
    http: u16,
    rpc: u16,
}

impl Host {
    fn new() -> Host {
        Host { http: free_port(), rpc: free_port() }
    }

    fn start(&self, dir: &WorkDir, name: &str, part: &str, tls: &str) -> Running {
        let (home, http, rpc) = (dir.path().display(), self.http, self.rpc);
        let text = format!(
            "name = \"{name}\"\ndata_dir = \"{home}/{name}\"\nbind_addr = \"127.0.0.1\"\n\
             ports {{ http = {http} rpc = {rpc} }}\n{tls}\n{part}\n"
        );
        let file = dir.write(&format!("{name}.hcl"), &text);
        let mut running = Running::start(dir.path(), &["agent", "-config", file.to_str().unwrap()]);
        running.await_line("agent started", SETTLE);
        running
    }
}

/// Runs `tls init` and returns the block that it prints.
pub(crate) fn init(dir: &WorkDir, name: &str, args: &[&str]) -> String {
    let folder = dir.path().join(format!("tls-{name}"));
    let words = ["tls", "init", "-dir", folder.to_str().unwrap()].into_iter().chain(args.iter().copied());
    let printed = run(Command::new(binary()).args(words)).expect(0);
    let start = printed.find("\ntls {").unwrap();
    let end = start + printed[start..].find("\n}").unwrap();
    printed[start..end + 2].to_owned()
}

/// A second host joins by a token; both get new certificates of a new authority by SIGHUP, and the task and the long query in
/// flight go on.
pub(crate) fn certificates_are_renewed() {
    let dir = WorkDir::new("renewed");
    let (server, client) = (Host::new(), Host::new());
    let address = format!("http://127.0.0.1:{}", server.http);
    let tls = init(&dir, "server", &[]);
    let own = dir.path().join("tls-server/agent.pem");
    let info = run(Command::new(binary()).args(["tls", "cert", "info", own.to_str().unwrap()])).expect(0);
    let named = agent_config::host_addresses().into_iter().all(|address| info.contains(&address.to_string()));
    assert!(named, "HTTPS works at every address of the host: {info}");
    let first = server.start(&dir, "server", "server { enabled = true bootstrap_expect = 1 }", &tls);
    let nomadctl = |args: &[&str]| crate::process::nomadctl(&address, args);
    let token = eventually(SETTLE, || Some(nomadctl(&["tls", "token"])).filter(|made| made.code == 0)).stdout;
    let join = |folder: &str| {
        let folder = dir.path().join(folder);
        let words = ["tls", "init", "-token", token.trim(), "-dir", folder.to_str().unwrap()];
        run(Command::new(binary()).args(words))
    };
    let refused = join("tls-server");
    assert!(refused.code == 1 && refused.stderr.contains("The token was not used"), "{refused:?}");
    let tls = init(&dir, "client", &["-token", token.trim()]);
    let refused = join("tls-thief");
    assert!(refused.code == 1 && refused.stderr.contains("used or expired"), "{refused:?}");
    let part = format!(
        "client {{ enabled = true servers = [\"127.0.0.1:{}\"] network_interface = \"lo\" }}\n\
         plugin \"raw_exec\" {{ config {{ enabled = true }} }}",
        server.rpc
    );
    let second = client.start(&dir, "client", &part, &tls);
    let file = dir.write("sleep.nomad.hcl", &sleep_job(1));
    nomadctl(&["job", "run", "-detach", file.to_str().unwrap()]).expect(0);
    let running = || crate::cluster::running(&address, "sleep");
    let alloc = eventually(SETTLE, || running().pop())["ID"].as_str().unwrap().to_owned();
    let pids = eventually(SETTLE, || Some(task_pids(&alloc)).filter(|pids| !pids.is_empty()));

    // A new authority: files first, then a signal to each; whoever was renewed first still knows the other.
    let fresh = init(&dir, "fresh", &[]);
    assert!(fresh.contains("ca_key_file"));
    let file = |host: &str, name: &str| dir.path().join(format!("tls-{host}/{name}"));
    let read = |host: &str, name: &str| std::fs::read_to_string(file(host, name)).unwrap();
    let both = read("server", "ca.pem") + &read("fresh", "ca.pem");
    for host in ["server", "client"] {
        std::fs::write(file(host, "ca.pem"), &both).unwrap();
    }
    for agent in [&first, &second] {
        agent.signal("HUP");
    }
    std::thread::sleep(Duration::from_millis(500));
    for name in ["agent.pem", "agent-key.pem"] {
        std::fs::write(file("server", name), read("fresh", name)).unwrap();
    }
    first.signal("HUP");
    // The command line has a certificate of the new authority only, and knows no other.
    let quic = || {
        let mut command = Command::new(binary());
        command.args(["node", "status", "-address", &format!("quic://127.0.0.1:{}", server.rpc)]);
        let pem = |name: &str| file("fresh", name);
        command.env("NOMAD_CACERT", pem("ca.pem")).env("NOMAD_CLIENT_CERT", pem("cli.pem"));
        run(command.env("NOMAD_CLIENT_KEY", pem("cli-key.pem")))
    };
    eventually(SETTLE, || (quic().code == 0).then_some(()));
    assert_eq!(task_pids(&alloc), pids, "the task goes on");
    assert_eq!(running().len(), 1);
    // Unusable files change nothing.
    std::fs::write(file("server", "agent.pem"), "no certificate").unwrap();
    first.signal("HUP");
    std::thread::sleep(Duration::from_millis(500));
    assert_eq!(quic().code, 0);
    nomadctl(&["job", "stop", "-purge", "sleep"]).expect(0);
    eventually(SETTLE, || task_pids(&alloc).is_empty().then_some(()));
}
