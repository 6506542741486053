//! From `tls init` to three servers with ACLs and HTTPS, in every order; and what becomes of their certificates later.

use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, SystemTime};

use wire::ca::{CaRequest, CertInfo, ClusterCa, LeafRequest};
use wire::{Region, Role};

use crate::cluster::{SETTLE, free_port, sleep_job, task_pids};
use crate::process::{Finished, Running, binary, eventually, run};
use crate::trust::init;
use crate::work_dir::WorkDir;

const SERVERS: usize = 3;
/// The agent after the servers.
const CLIENT: usize = SERVERS;
/// The first management token.
const ROOT: &str = "c0ffee00-1111-4222-8333-ddddeeeeffff";
pub(crate) const DAY: Duration = Duration::from_hours(24);

/// A step that an operator takes after `tls init` on the first server.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Step {
    /// Brings the other hosts in by tokens.
    Join,
    /// Switches ACLs on.
    Acls,
    /// Switches HTTPS on, for callers with a certificate only.
    Https,
}

/// Hosts on loopback whose certificates come from `tls init`.
pub(crate) struct Strict {
    dir: WorkDir,
    /// HTTP and RPC port of each agent.
    ports: Vec<(u16, u16)>,
    /// The `tls` block of each host that has one.
    tls: Vec<String>,
    done: Vec<Step>,
    agents: Vec<Running>,
}

impl Strict {
    fn new() -> Self {
        let dir = WorkDir::new("strict");
        let tls = vec![init(&dir, "0", &[])];
        let ports = (0..=CLIENT).map(|_| (free_port(), free_port())).collect();
        Self { dir, ports, tls, done: Vec::new(), agents: Vec::new() }
    }

    /// Three servers and a client, with or without ACLs.
    pub(crate) fn running(acls: bool) -> Self {
        let mut cluster = Self::new();
        cluster.done.extend(acls.then_some(Step::Acls));
        cluster.restart();
        cluster.join();
        cluster.await_all();
        cluster
    }

    fn file(&self, host: usize, name: &str) -> PathBuf {
        self.dir.path().join(format!("tls-{host}/{name}"))
    }

    fn start(&self, at: usize) -> Running {
        let (http, rpc) = self.ports[at];
        let servers: Vec<String> =
            self.ports[..SERVERS].iter().map(|(_, rpc)| format!("127.0.0.1:{rpc}")).collect();
        let part = match at {
            CLIENT => format!(
                "client {{ enabled = true servers = {servers:?} network_interface = \"lo\" }}\n\
                 plugin \"raw_exec\" {{ config {{ enabled = true }} }}"
            ),
            _ => format!(
                "server {{ enabled = true bootstrap_expect = 3 server_join {{ retry_join = {servers:?} }} }}"
            ),
        };
        let [acls, https] = [Step::Acls, Step::Https].map(|step| self.done.contains(&step));
        let tls = self.tls[at]
            .replace("tls {", &format!("tls {{\n  http = {https}\n  verify_https_client = {https}"));
        let text = format!(
            "name = \"host-{at}\"\ndata_dir = \"{}/data-{at}\"\nbind_addr = \"127.0.0.1\"\n\
             ports {{ http = {http} rpc = {rpc} }}\nacl {{ enabled = {acls} }}\n{tls}\n{part}\n",
            self.dir.path().display(),
        );
        let config = self.dir.write(&format!("host-{at}.hcl"), &text);
        let mut agent = Running::start(self.dir.path(), &["agent", "-config", config.to_str().unwrap()]);
        agent.await_line("agent started", SETTLE);
        agent
    }

    /// Starts all hosts that have certificates, with what was switched on so far.
    fn restart(&mut self) {
        self.agents.clear();
        self.agents = (0..self.tls.len()).map(|at| self.start(at)).collect();
    }

    fn join(&mut self) {
        for at in 1..=CLIENT {
            let words = ["tls", "token", "-server"];
            let token = self.nomadctl(if at == CLIENT { &words[..2] } else { &words }, "").expect(0);
            self.tls.push(init(&self.dir, &at.to_string(), &["-token", token.trim()]));
            self.agents.push(self.start(at));
        }
    }

    /// The command line of somebody who has nothing but an address.
    fn bare(&self, scheme: &str, args: &[&str]) -> Command {
        let mut command = Command::new(binary());
        command.args(args).env("NOMAD_ADDR", format!("{scheme}://127.0.0.1:{}", self.ports[0].0));
        command
    }

    /// The command line of root on the first server.
    fn nomadctl(&self, args: &[&str], token: &str) -> Finished {
        let mut command = self.bare(if self.done.contains(&Step::Https) { "https" } else { "http" }, args);
        command.env("NOMAD_TOKEN", token).env("NOMAD_CACERT", self.file(0, "ca.pem"));
        run(command
            .env("NOMAD_CLIENT_CERT", self.file(0, "cli.pem"))
            .env("NOMAD_CLIENT_KEY", self.file(0, "cli-key.pem")))
    }

    /// Bootstraps ACLs if they are on, and waits for all servers and the client.
    fn await_all(&self) {
        if self.done.contains(&Step::Acls) {
            let secret = self.dir.write("secret", ROOT);
            let made = || self.nomadctl(&["acl", "bootstrap", secret.to_str().unwrap()], "").code == 0;
            eventually(SETTLE, || made().then_some(()));
        }
        eventually(SETTLE, || {
            let peers = self.nomadctl(&["operator", "raft", "list-peers"], ROOT).stdout;
            let nodes = self.nomadctl(&["node", "status"], ROOT).stdout;
            (peers.matches("host-").count() == SERVERS && nodes.contains(" ready")).then_some(())
        });
    }

    /// Gives a host a certificate that was signed so long ago, by the cluster's authority or by another.
    fn age(&self, at: usize, age: Duration, is_ours: bool) -> String {
        let read = |name: &str| std::fs::read_to_string(self.file(0, name)).unwrap();
        let ca = match is_ours {
            true => ClusterCa::load(&read("ca.pem"), &read("ca-key.pem")).unwrap(),
            false => ClusterCa::create(&CaRequest::default(), SystemTime::now() - age).unwrap(),
        };
        let role = if at == CLIENT { Role::Client } else { Role::Server };
        let mut request = LeafRequest::new(role, Region::new("global").unwrap());
        request.additional_dns_names.push("host.example".to_owned());
        let pair = ca.issue(&request, SystemTime::now() - age).unwrap();
        std::fs::write(self.file(at, "agent.pem"), &pair.cert_pem).unwrap();
        std::fs::write(self.file(at, "agent-key.pem"), pair.key_pem).unwrap();
        pair.cert_pem
    }

    /// Follows the manual, with a command line whose certificate is about to end, while a task runs.
    fn move_to_a_new_authority(&self) {
        let read = |host: usize, name: &str| std::fs::read_to_string(self.file(host, name)).unwrap();
        let old = ClusterCa::load(&read(0, "ca.pem"), &read(0, "ca-key.pem")).unwrap();
        let request = LeafRequest::new(Role::Cli, Region::new("global").unwrap());
        let pair = old.issue(&request, SystemTime::now() - DAY * 350).unwrap();
        std::fs::write(self.file(0, "cli.pem"), pair.cert_pem).unwrap();
        std::fs::write(self.file(0, "cli-key.pem"), pair.key_pem).unwrap();
        let job = self.dir.write("sleep.nomad.hcl", &sleep_job(1));
        let submit = || self.nomadctl(&["job", "run", "-detach", job.to_str().unwrap()], ROOT);
        let told = eventually(SETTLE, || Some(submit()).filter(|told| told.code == 0));
        assert!(told.stderr.contains("expires in 1") && told.stderr.contains("tls cert renew"), "{told:?}");
        let running = || {
            let listed = self.nomadctl(&["job", "allocs", "-json", "sleep"], ROOT).stdout;
            let allocs: Vec<serde_json::Value> = serde_json::from_str(&listed).ok()?;
            let alloc = allocs.iter().find(|one| one["ClientStatus"] == "running")?;
            alloc["ID"].as_str().map(str::to_owned)
        };
        let alloc = eventually(SETTLE, running);
        let pids = eventually(SETTLE, || Some(task_pids(&alloc)).filter(|pids| !pids.is_empty()));

        let folder = self.file(0, "");
        let tls = |words: &[&str]| {
            let all = [&["tls"][..], words, &["-dir", folder.to_str().unwrap()][..]].concat();
            self.nomadctl(&all, ROOT)
        };
        assert!(tls(&["ca", "rotate"]).expect(0).contains("-finish"));
        let early = tls(&["ca", "rotate", "-finish"]);
        assert!(early.code == 1 && early.stderr.contains("of the old CA"), "{early:?}");
        tls(&["cert", "renew"]).expect(0);
        tls(&["ca", "rotate", "-finish"]).expect(0);
        let new = read(0, "ca.pem");
        assert!(!new.contains(old.cert_pem().trim()));
        for host in 0..=CLIENT {
            assert_eq!(read(host, "ca.pem"), new, "host {host}");
            let signed_by = CertInfo::from_pem(&read(host, "agent.pem")).unwrap().issuer_common_name;
            assert_eq!(signed_by, CertInfo::from_pem(&new).unwrap().common_name, "host {host}");
        }
        assert_eq!(task_pids(&alloc), pids, "the task goes on");
        let told = self.nomadctl(&["job", "stop", "-detach", "-purge", "sleep"], ROOT);
        assert!(told.code == 0 && !told.stderr.contains("expires"), "{told:?}");
        eventually(SETTLE, || task_pids(&alloc).is_empty().then_some(()));
    }

    /// A server's certificate is renewed under its own id only: a server that was removed has no other to name.
    fn servers_cannot_pass_for_each_other(&self) {
        let peers = self.nomadctl(&["operator", "api", "/v1/operator/raft/configuration"], ROOT).expect(0);
        let peers: serde_json::Value = serde_json::from_str(&peers).unwrap();
        for peer in peers["Servers"].as_array().unwrap() {
            let id = u64::from_str_radix(peer["ID"].as_str().unwrap(), 16).unwrap();
            let expected = if peer["Node"] == "host-1.global" { "gets a new one" } else { "gets no new one" };
            assert_eq!(self.asks_for_renewal(1, &format!(r#"{{"Server": {id}}}"#)), expected, "{peer}");
        }
    }

    /// Starts the client with such a certificate and returns the outcome, in the words of the manual.
    pub(crate) fn client_shows(&mut self, age: Duration, is_ours: bool) -> &'static str {
        let old = self.age(CLIENT, age, is_ours);
        self.agents.truncate(CLIENT);
        let refusals = |agents: &mut [Running]| -> usize {
            agents.iter_mut().map(|server| server.output().matches("a connection was refused").count()).sum()
        };
        // Servers repeat no line within a minute, but this one names the port of the caller.
        let before = refusals(&mut self.agents);
        self.ports[CLIENT].1 = free_port();
        let _client = self.start(CLIENT);
        let file = self.file(CLIENT, "agent.pem");
        eventually(SETTLE, || match std::fs::read_to_string(&file).unwrap() == old {
            true => (refusals(&mut self.agents) > before).then_some("counts as nothing"),
            false => Some("gets a new one"),
        })
    }

    /// The same for the holder of a good certificate whom the cluster does not know as a node.
    pub(crate) fn forgotten_client_shows(&self, age: Duration) -> &'static str {
        self.age(CLIENT, age, true);
        self.asks_for_renewal(CLIENT, &format!(r#"{{"Client": {{"node": "{ROOT}", "secret": "{ROOT}"}}}}"#))
    }

    /// Returns the first server's answer to a host that asks for a new certificate as this member.
    fn asks_for_renewal(&self, host: usize, member: &str) -> &'static str {
        let body = self.dir.write("body", member);
        let mut command = Command::new("sh");
        command
            .args(["-c", "exec \"$0\" operator api -X PUT /v1/tls/renewal < \"$1\""])
            .arg(binary())
            .arg(body);
        command.env("NOMAD_ADDR", format!("quic://127.0.0.1:{}", self.ports[0].1));
        for (name, file) in
            [("CACERT", "ca.pem"), ("CLIENT_CERT", "agent.pem"), ("CLIENT_KEY", "agent-key.pem")]
        {
            command.env(format!("NOMAD_{name}"), self.file(host, file));
        }
        let told = run(&mut command);
        if told.stdout.contains("BEGIN CERTIFICATE") {
            return "gets a new one";
        }
        assert!(format!("{told:?}").contains("only members of the cluster"), "{told:?}");
        "gets no new one"
    }
}

/// Every order ends in the same locked cluster; a caller who is not set up for it hears the next step.
pub(crate) fn every_order_works() {
    use Step::{Acls, Https, Join};
    let orders = [
        [Join, Acls, Https],
        [Join, Https, Acls],
        [Acls, Join, Https],
        [Https, Join, Acls],
        [Acls, Https, Join],
        [Https, Acls, Join],
    ];
    for order in orders {
        let mut cluster = Strict::new();
        cluster.restart();
        for step in order {
            cluster.done.push(step);
            if step == Join { cluster.join() } else { cluster.restart() }
        }
        cluster.await_all();
        assert!(cluster.nomadctl(&["node", "status"], "").stderr.contains("403"), "{order:?}");
        let (ca, status) = (cluster.file(0, "ca.pem"), ["node", "status"]);
        for (told, step) in [
            (run(&mut cluster.bare("http", &status)), "with https://"),
            (run(&mut cluster.bare("https", &status)), "copy ca.pem"),
            (run(cluster.bare("https", &status).env("NOMAD_CACERT", ca)), "cli.pem"),
        ] {
            assert!(told.code == 1 && told.stderr.contains(step), "{order:?}: {told:?}");
        }
    }
}

/// Servers and the client replace certificates of 300 days by themselves, follow to a new authority, and are back after a
/// restart.
pub(crate) fn old_certificates_renew_themselves() {
    let mut cluster = Strict::running(true);
    let old: Vec<String> = (0..=CLIENT).map(|at| cluster.age(at, DAY * 300, true)).collect();
    cluster.done.push(Step::Https);
    cluster.restart();
    for (at, old) in old.iter().enumerate() {
        cluster.agents[at].await_line("has got a new certificate", SETTLE);
        let new =
            CertInfo::from_pem(&std::fs::read_to_string(cluster.file(at, "agent.pem")).unwrap()).unwrap();
        let old = CertInfo::from_pem(old).unwrap();
        assert_eq!((&new.common_name, &new.dns_names), (&old.common_name, &old.dns_names));
        assert!(new.not_after_s > old.not_after_s + 299 * 24 * 3_600, "{new:?}");
    }
    cluster.move_to_a_new_authority();
    cluster.servers_cannot_pass_for_each_other();
    cluster.restart();
    eventually(SETTLE, || {
        cluster.nomadctl(&["node", "status"], ROOT).stdout.contains(" ready").then_some(())
    });
}
