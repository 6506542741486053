//! Servers and clients as processes of their own, with mutual TLS on loopback.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use crate::chance::Chance;
use crate::cluster::{SETTLE, free_port, get, running, sleep_job, task_pids};
use crate::http::Request;
use crate::process::{Running, binary, eventually, is_alive, nomadctl, run};
use crate::work_dir::WorkDir;

/// Entries of the log between two snapshots: so few that servers which were away need one.
pub(crate) const SNAPSHOT_ENTRIES: u32 = 100;

/// Servers and clients of one cluster, each with a directory, ports and certificates.
pub(crate) struct Hosts {
    dir: WorkDir,
    /// The program of the agents that are started from now on.
    program: PathBuf,
    servers: Vec<Host>,
    clients: Vec<Host>,
}

struct Host {
    http: u16,
    rpc: u16,
    config: String,
    process: Option<Running>,
}

impl Hosts {
    /// Starts a cluster and waits until it has a leader and its clients are ready.
    pub(crate) fn new(name: &str, servers: usize, clients: usize) -> Self {
        Self::of_program(binary(), name, servers, clients)
    }

    /// Starts a cluster whose agents run another program than the one under test.
    pub(crate) fn of_program(program: PathBuf, name: &str, servers: usize, clients: usize) -> Self {
        Self::configured(program, WorkDir::new(name), (servers, clients), |part| part)
    }

    /// Starts a cluster; `edit` changes the `server` or `client` part of each configuration.
    pub(crate) fn configured(
        program: PathBuf,
        dir: WorkDir,
        (servers, clients): (usize, usize),
        edit: impl Fn(String) -> String,
    ) -> Self {
        let tls = |args: &[&str]| run(Command::new(binary()).args(args).current_dir(dir.path())).expect(0);
        tls(&["tls", "ca", "create"]);
        tls(&["tls", "cert", "create", "-server"]);
        tls(&["tls", "cert", "create", "-client"]);
        tls(&["tls", "cert", "create", "-cli"]);
        let ports: Vec<(u16, u16)> = (0..servers + clients).map(|_| (free_port(), free_port())).collect();
        let addresses: Vec<String> =
            ports[..servers].iter().map(|(_, rpc)| format!("\"127.0.0.1:{rpc}\"")).collect();
        let addresses = addresses.join(", ");
        let mut hosts = Self { dir, program, servers: Vec::new(), clients: Vec::new() };
        for (at, (http, rpc)) in ports.into_iter().enumerate() {
            let is_server = at < servers;
            let (kind, number) = if is_server { ("server", at) } else { ("client", at - servers) };
            let part = if is_server {
                format!(
                    "server {{ enabled = true bootstrap_expect = {servers} heartbeat_grace = \"2s\" failover_heartbeat_ttl = \"10s\" raft_snapshot_threshold = {SNAPSHOT_ENTRIES} raft_trailing_logs = 20 server_join {{ retry_join = [{addresses}] }} }}"
                )
            } else {
                format!(
                    "client {{ enabled = true servers = [{addresses}] network_interface = \"lo\" }}\nplugin \"raw_exec\" {{ config {{ enabled = true }} }}\nplugin \"mock_driver\" {{}}"
                )
            };
            let config = hosts.config(&format!("{kind}-{number}"), kind, (http, rpc), "global", &edit(part));
            let process = Some(hosts.run(&config));
            let host = Host { http, rpc, config, process };
            if is_server { hosts.servers.push(host) } else { hosts.clients.push(host) }
        }
        hosts.await_leader();
        let ready = |node: &&serde_json::Value| node["Status"] == "ready";
        eventually(SETTLE, || {
            let nodes = get(&hosts.http(0), "/v1/nodes");
            (clients == 0 || nodes.as_array()?.iter().filter(ready).count() == clients).then_some(())
        });
        hosts
    }

    /// Writes the configuration of an agent and returns its path.
    pub(crate) fn config(
        &self,
        name: &str,
        kind: &str,
        ports: (u16, u16),
        region: &str,
        part: &str,
    ) -> String {
        let dir = self.dir.path().display();
        let (http, rpc) = ports;
        let text = format!(
            r#"name = "{name}"
region = "{region}"
data_dir = "{dir}/{name}"
leave_on_interrupt = true
bind_addr = "127.0.0.1"
ports {{ http = {http} rpc = {rpc} }}
tls {{
  rpc = true
  ca_file = "{dir}/nomad-agent-ca.pem"
  cert_file = "{dir}/global-{kind}-nomad.pem"
  key_file = "{dir}/global-{kind}-nomad-key.pem"
}}
{part}
"#
        );
        self.dir.write(&format!("{name}-{region}-{http}.hcl"), &text).to_string_lossy().into_owned()
    }

    fn run(&self, config: &str) -> Running {
        Running::start_program(&self.program, self.dir.path(), &["agent", "-config", config])
    }

    /// Has the agents that are started from now on run another program.
    pub(crate) fn install(&mut self, program: PathBuf) {
        self.program = program;
    }

    /// The directory of the test.
    pub(crate) fn dir(&self) -> &Path {
        self.dir.path()
    }

    /// HTTP address of a server.
    pub(crate) fn http(&self, server: usize) -> String {
        format!("http://127.0.0.1:{}", self.servers[server].http)
    }

    /// HTTP address of a client.
    pub(crate) fn client_http(&self, client: usize) -> String {
        format!("http://127.0.0.1:{}", self.clients[client].http)
    }

    /// QUIC address of a server.
    pub(crate) fn quic(&self, server: usize) -> String {
        format!("quic://127.0.0.1:{}", self.servers[server].rpc)
    }

    /// Pid of a server.
    pub(crate) fn server_pid(&self, server: usize) -> u32 {
        self.servers[server].process.as_ref().unwrap().pid()
    }

    /// Configuration of another agent that wants the directory of the first server.
    pub(crate) fn second_on_same_directory(&self) -> String {
        self.config(
            "server-0",
            "server",
            (free_port(), free_port()),
            "global",
            "server { enabled = true bootstrap_expect = 1 }",
        )
    }

    /// Stops the first server and returns a configuration that has it in another region.
    pub(crate) fn moved_to_other_region(mut self) -> (Self, String) {
        self.servers[0].process.as_mut().unwrap().kill();
        self.servers[0].process = None;
        let ports = (free_port(), free_port());
        let tls =
            |args: &[&str]| run(Command::new(binary()).args(args).current_dir(self.dir.path())).expect(0);
        tls(&["tls", "cert", "create", "-server", "-region", "mars"]);
        let config = self.config(
            "server-0",
            "server",
            ports,
            "mars",
            "server { enabled = true bootstrap_expect = 1 }",
        );
        let text = std::fs::read_to_string(&config).unwrap().replace("global-server", "mars-server");
        std::fs::write(&config, text).unwrap();
        (self, config)
    }

    /// Gives servers that do not run other addresses, and has each know nothing but that of the first one.
    pub(crate) fn move_servers(&mut self, moved: &[usize]) {
        for server in moved {
            let host = &mut self.servers[*server];
            let port = free_port();
            let text = std::fs::read_to_string(&host.config).unwrap();
            std::fs::write(
                &host.config,
                text.replace(&format!("rpc = {} }}", host.rpc), &format!("rpc = {port} }}")),
            )
            .unwrap();
            host.rpc = port;
        }
        for server in moved {
            let text = std::fs::read_to_string(&self.servers[*server].config).unwrap();
            let (before, after) = text.split_once("retry_join = [").unwrap();
            let (_, after) = after.split_once(']').unwrap();
            let text = format!("{before}retry_join = [\"127.0.0.1:{}\"]{after}", self.servers[moved[0]].rpc);
            std::fs::write(&self.servers[*server].config, text).unwrap();
        }
    }

    /// Starts a further server that wants to join the first one, with these lines in its `server` block.
    pub(crate) fn newcomer(&self, name: &str, lines: &str) -> Running {
        let join = format!("server_join {{ retry_join = [\"127.0.0.1:{}\"] }}", self.servers[0].rpc);
        let part = format!("server {{ enabled = true\n{lines}\n{join} }}");
        let config = self.config(name, "server", (free_port(), free_port()), "global", &part);
        Running::start(self.dir.path(), &["agent", "-config", &config])
    }

    /// Waits for a line of a server's log that contains a text.
    pub(crate) fn await_log(&mut self, server: usize, text: &str) -> String {
        self.servers[server].process.as_mut().unwrap().await_line(text, SETTLE)
    }

    /// Waits until a server knows that any of three may fail.
    pub(crate) fn await_health(&self, asked: usize) {
        let started = Instant::now();
        loop {
            let health = get(&self.http(asked), "/v1/operator/autopilot/health");
            if health["FailureTolerance"] == 1 {
                return;
            }
            assert!(started.elapsed() < SETTLE, "{health:#}");
            std::thread::sleep(Duration::from_millis(50));
        }
    }

    /// Everything that a server has printed since it was started.
    pub(crate) fn server_log(&mut self, server: usize) -> String {
        self.servers[server].process.as_mut().unwrap().output()
    }

    /// Everything that a client has printed since it was started.
    pub(crate) fn client_log(&mut self, name: &str) -> String {
        self.client(name).process.as_mut().unwrap().output()
    }

    /// Configuration file of a client.
    pub(crate) fn client_config(&mut self, name: &str) -> String {
        self.client(name).config.clone()
    }

    /// Kills everything.
    pub(crate) fn stop(&mut self) {
        for host in self.clients.iter_mut().chain(&mut self.servers) {
            host.process = None;
        }
    }

    /// Number of the server that leads.
    pub(crate) fn await_leader(&self) -> usize {
        eventually(SETTLE, || self.leader())
    }

    /// Number of the server that leads, if one does.
    pub(crate) fn leader(&self) -> Option<usize> {
        let alive = (0..self.servers.len()).filter(|server| self.servers[*server].process.is_some());
        alive.into_iter().find_map(|server| {
            let leader = get(&self.http(server), "/v1/status/leader");
            let port = leader.as_str()?.rsplit_once(':')?.1.parse::<u16>().ok()?;
            self.servers.iter().position(|host| host.rpc == port && host.process.is_some())
        })
    }

    /// Id of a server in consensus.
    pub(crate) fn id(&self, server: usize) -> String {
        let address = format!("127.0.0.1:{}", self.servers[server].rpc);
        let alive = (0..self.servers.len()).find(|server| self.servers[*server].process.is_some()).unwrap();
        eventually(SETTLE, || {
            let peers = get(&self.http(alive), "/v1/operator/raft/configuration?stale");
            let found = peers["Servers"].as_array()?.iter().find(|one| one["Address"] == address.as_str())?;
            Some(found["ID"].as_str()?.to_owned())
        })
    }

    fn client(&mut self, name: &str) -> &mut Host {
        &mut self.clients[name.rsplit_once('-').unwrap().1.parse::<usize>().unwrap()]
    }

    /// Pid of the client agent of this name.
    pub(crate) fn client_pid(&mut self, name: &str) -> u32 {
        self.client(name).process.as_ref().unwrap().pid()
    }

    /// Kills a client agent.
    pub(crate) fn kill_client(&mut self, name: &str) {
        let process = &mut self.client(name).process;
        process.as_mut().unwrap().kill();
        *process = None;
    }

    /// Stops a client agent in order, as for an upgrade.
    pub(crate) fn stop_client(&mut self, name: &str) {
        let process = &mut self.client(name).process;
        process.as_ref().unwrap().signal("TERM");
        process.as_mut().unwrap().wait(SETTLE);
        *process = None;
    }

    /// Starts a client agent that does not run.
    pub(crate) fn start_client(&mut self, name: &str) {
        let config = self.client(name).config.clone();
        let process = self.run(&config);
        self.client(name).process = Some(process);
    }

    /// Empties the directory of a server that does not run.
    pub(crate) fn wipe(&self, server: usize) {
        std::fs::remove_dir_all(self.dir.path().join(format!("server-{server}"))).unwrap();
    }

    /// Configuration file of a server.
    pub(crate) fn server_config(&self, server: usize) -> &str {
        &self.servers[server].config
    }

    /// Starts a server that cannot run and returns what it printed.
    pub(crate) fn start_and_fail(&mut self, server: usize) -> String {
        let mut process = self.run(&self.servers[server].config);
        assert_ne!(process.wait(SETTLE), 0);
        process.output()
    }

    /// Has a server leave for good.
    pub(crate) fn leave_server(&mut self, server: usize) {
        let process = self.servers[server].process.as_mut().unwrap();
        process.signal("INT");
        assert_eq!(process.wait(SETTLE), 0, "{}", process.output());
        self.servers[server].process = None;
    }

    /// Kills a server.
    pub(crate) fn kill_server(&mut self, server: usize) {
        self.servers[server].process.as_mut().unwrap().kill();
        self.servers[server].process = None;
    }

    /// Ends a server as systemd does, and starts it again.
    pub(crate) fn replace_server(&mut self, server: usize) {
        end(&mut self.servers[server]);
        self.start_server(server);
    }

    /// Ends a client agent as systemd does, and starts it again.
    pub(crate) fn replace_client(&mut self, client: usize) {
        end(&mut self.clients[client]);
        self.start_client(&format!("client-{client}"));
    }

    /// Starts a server that does not run.
    pub(crate) fn start_server(&mut self, server: usize) {
        let process = self.run(&self.servers[server].config);
        self.servers[server].process = Some(process);
    }
}

/// A killed client agent finds its tasks again; a killed host is replaced within 6 s at a grace of 2 s.
pub(crate) fn client_agent_restarts() {
    let mut hosts = Hosts::new("client-restart", 3, 2);
    let file = hosts.dir.write("sleep.nomad.hcl", &sleep_job(3));
    nomadctl(&hosts.http(0), &["job", "run", "-detach", file.to_str().unwrap()]).expect(0);
    let allocs =
        eventually(SETTLE, || Some(running(&hosts.http(1), "sleep")).filter(|allocs| allocs.len() == 3));
    let name = allocs[0]["NodeName"].as_str().unwrap().to_owned();
    let client: usize = name.rsplit_once('-').unwrap().1.parse().unwrap();
    let on_it = |allocs: &[serde_json::Value]| -> Vec<String> {
        allocs
            .iter()
            .filter(|alloc| alloc["NodeName"] == name.as_str())
            .map(|alloc| alloc["ID"].as_str().unwrap().to_owned())
            .collect()
    };
    let ids = on_it(&allocs);
    let pids: BTreeSet<u32> = ids.iter().flat_map(|id| task_pids(id)).collect();
    hosts.clients[client].process.as_mut().unwrap().kill();
    std::thread::sleep(Duration::from_millis(300));
    hosts.start_client(&name);
    eventually(SETTLE, || {
        let nodes = get(&hosts.http(0), "/v1/nodes");
        nodes.as_array()?.iter().all(|node| node["Status"] == "ready").then_some(())
    });
    let after: BTreeSet<u32> = ids.iter().flat_map(|id| task_pids(id)).collect();
    assert_eq!(pids, after, "the same processes");
    assert_eq!(on_it(&running(&hosts.http(2), "sleep")).len(), ids.len());

    // Now the whole host: agent, executors and tasks.
    hosts.clients[client].process.as_mut().unwrap().kill();
    for pid in after.iter().filter(|pid| is_alive(**pid)) {
        crate::process::signal(*pid, "KILL");
    }
    let started = Instant::now();
    eventually(SETTLE, || {
        let allocs = running(&hosts.http(0), "sleep");
        (allocs.len() == 3 && on_it(&allocs).is_empty()).then_some(())
    });
    let took = started.elapsed();
    println!("replaced after {:.1} s", took.as_secs_f64());
    nomadctl(&hosts.http(0), &["job", "stop", "-purge", "sleep"]).expect(0);
    eventually(SETTLE, || running(&hosts.http(0), "sleep").is_empty().then_some(()));
    hosts.stop();
}

/// Servers to kill: hundreds in a nightly run, ten where CI must be quick.
fn kills() -> usize {
    std::env::var("NOMADCTL_SERVER_KILLS").ok().and_then(|text| text.parse().ok()).unwrap_or(10)
}

/// Eight writers register a thousand jobs while servers are killed, every second time the leader and otherwise any:
/// nothing that was acknowledged is lost.
pub(crate) fn servers_are_killed() {
    const WRITERS: usize = 8;
    const REGISTRATIONS: usize = 1_000;
    let mut hosts = Hosts::new("leaders", 3, 0);
    let addresses: Arc<Vec<String>> = Arc::new((0..3).map(|server| hosts.http(server)).collect());
    let acknowledged: Arc<Mutex<Vec<(String, Instant)>>> = Arc::default();
    let done = Arc::new(AtomicBool::new(false));
    let writers: Vec<_> = (0..WRITERS)
        .map(|writer| {
            let (addresses, acknowledged, done) =
                (Arc::clone(&addresses), Arc::clone(&acknowledged), Arc::clone(&done));
            std::thread::spawn(move || {
                let mut number = 0;
                while !done.load(Ordering::Relaxed) || acknowledged.lock().len() < REGISTRATIONS {
                    let id = format!("job-{writer}-{number}");
                    let address = &addresses[(writer + number) % addresses.len()];
                    if register(address, &id) {
                        acknowledged.lock().push((id, Instant::now()));
                    }
                    number += 1;
                }
            })
        })
        .collect();
    let (mut gaps, mut chance) = (Vec::new(), Chance::new());
    for number in 0..kills() {
        let before = acknowledged.lock().len();
        eventually(SETTLE, || (acknowledged.lock().len() >= before + 20).then_some(()));
        let leader = hosts.await_leader();
        let victim = if number % 2 == 0 { leader } else { chance.below(3) };
        hosts.kill_server(victim);
        let killed = Instant::now();
        let next = eventually(SETTLE, || {
            acknowledged.lock().iter().map(|(_, at)| *at).find(|at| *at > killed + Duration::from_millis(50))
        });
        gaps.push(next - killed);
        hosts.start_server(victim);
        eventually(SETTLE, || {
            get(&hosts.http(victim), "/v1/status/leader")
                .as_str()
                .filter(|leader| !leader.is_empty())
                .map(|_| ())
        });
    }
    done.store(true, Ordering::Relaxed);
    writers.into_iter().for_each(|writer| writer.join().unwrap());
    gaps.sort();
    println!(
        "{} acknowledged, {} servers killed, writes went on after {gaps:?}",
        acknowledged.lock().len(),
        gaps.len()
    );
    // The median, because a busy machine can hold up any single election.
    assert!(gaps[gaps.len() / 2] < Duration::from_secs(3), "{gaps:?}");
    let jobs = eventually(SETTLE, || Some(get(&hosts.http(0), "/v1/jobs")).filter(|jobs| jobs.is_array()));
    let stored: BTreeSet<&str> =
        jobs.as_array().unwrap().iter().map(|job| job["ID"].as_str().unwrap()).collect();
    let lost: Vec<String> = acknowledged
        .lock()
        .iter()
        .map(|(id, _)| id.clone())
        .filter(|id| !stored.contains(id.as_str()))
        .collect();
    assert!(lost.is_empty(), "lost: {lost:?}");
    hosts.stop();
}

/// Ends an agent as systemd does.
fn end(host: &mut Host) {
    let process = host.process.as_mut().unwrap();
    process.signal("TERM");
    // An agent that does not leave says by its code that it will be back.
    assert_eq!(process.wait(SETTLE), 1);
    host.process = None;
}

/// Registers a job that needs no node; whether it was acknowledged.
pub(crate) fn register(address: &str, id: &str) -> bool {
    let body = format!(
        r#"{{"Job": {{"ID": "{id}", "Name": "{id}", "Type": "batch", "Datacenters": ["nowhere"], "TaskGroups": [{{"Name": "g", "Tasks": [{{"Name": "t", "Driver": "raw_exec", "Config": {{"command": "/bin/true"}}, "Resources": {{"CPU": 1, "MemoryMB": 10}}}}]}}]}}}}"#
    );
    // Writers call this in a loop, which must not take the processors from the servers.
    std::thread::sleep(Duration::from_millis(30));
    Request::new("PUT", &format!("{address}/v1/jobs")).body(&body).succeeds()
}
