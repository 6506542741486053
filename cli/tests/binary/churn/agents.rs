//! The cluster that suffers churn: servers, client agents and simulated clients, all on loopback.
//!
//! Limits: what an agent prints goes to a file. Ports lie below those that the kernel hands out, so
//! that an agent finds its own again.

use std::fs::File;
use std::net::{TcpListener, UdpSocket};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use agent::server_link::simulated::{Fleet, FleetOptions};
use serde_json::Value;
use wire::{Credentials, Region};

use crate::cluster::{get, task_processes};
use crate::process::{binary, eventually, run, signal, try_signal};
use crate::work_dir::WorkDir;

const SERVERS: usize = 3;
/// The timeout for agents that start together to become ready, on a loaded machine.
const READY: Duration = Duration::from_secs(300);
/// Agents that start at a time, so that a loaded machine gets them all to run.
const AT_ONCE: usize = 5;
/// Simulated clients that come at a time.
const SIMULATED_AT_ONCE: usize = 50;
/// Folder of what the agents print.
const LOGS: &str = "logs";
/// Of so many client agents one is in each group that a system job may ask for.
pub(super) const GROUPS: usize = 5;

/// A way in which an agent vanishes.
#[derive(Clone, Copy, Debug)]
pub(super) enum Vanish {
    /// The agent is killed; its tasks go on.
    Killed,
    /// The agent ends in order, as for an upgrade.
    Stopped,
    /// The agent stands still, as on a host that sleeps.
    Asleep,
    /// Agent and tasks end at once, as when a host loses its power.
    PowerLost,
}

/// An agent as a process of its own.
struct Agent {
    name: String,
    http: u16,
    dir: PathBuf,
    /// The file with its output.
    log: PathBuf,
    process: Option<Child>,
    /// The way it vanished and the time of its return, if it is away.
    away: Option<(Vanish, Instant)>,
}

impl Agent {
    /// Writes the configuration of an agent; the first ones are servers.
    fn new(dir: &Path, number: usize, (http, rpc): (u16, u16), servers: &[String]) -> Self {
        let is_server = number < SERVERS;
        let (role, number) = if is_server { ("server", number) } else { ("client", number - SERVERS) };
        let addresses = servers.iter().map(|one| format!("{one:?}")).collect::<Vec<_>>().join(", ");
        let part = if is_server {
            format!(
                "server {{ enabled = true bootstrap_expect = {SERVERS} heartbeat_grace = \"5s\" \
                 failover_heartbeat_ttl = \"10s\" server_join {{ retry_join = [{addresses}] }} }}"
            )
        } else {
            format!(
                "client {{ enabled = true servers = [{addresses}] network_interface = \"lo\" \
                 node_class = \"real\" meta {{ group = \"{}\" }} }}\n\
                 plugin \"raw_exec\" {{ config {{ enabled = true }} }}",
                number % GROUPS
            )
        };
        let name = format!("{role}-{number}");
        let (own, all) = (dir.join(&name), dir.display());
        std::fs::create_dir_all(&own).unwrap();
        let text = format!(
            r#"name = "{name}"
data_dir = "{}/data"
log_level = "debug"
bind_addr = "127.0.0.1"
ports {{ http = {http} rpc = {rpc} }}
# All have one address.
limits {{ rpc_max_conns_per_client = 0 }}
tls {{
  rpc = true
  ca_file = "{all}/nomad-agent-ca.pem"
  cert_file = "{all}/global-{role}-nomad.pem"
  key_file = "{all}/global-{role}-nomad-key.pem"
}}
{part}
"#,
            own.display()
        );
        std::fs::write(own.join("agent.hcl"), text).unwrap();
        let log = dir.join(LOGS).join(&name);
        Self { name, http, dir: own, log, process: None, away: None }
    }

    /// Starts it; what it prints follows what it printed before.
    fn start(&mut self) {
        let log = File::options().create(true).append(true).open(&self.log).unwrap();
        let mut command = Command::new(binary());
        command.args(["agent", "-config", "agent.hcl"]).current_dir(&self.dir);
        command.stdin(Stdio::null()).stdout(log.try_clone().unwrap()).stderr(log);
        self.process = Some(command.spawn().unwrap());
    }

    /// Whether its process has ended, if it had one.
    fn ended(&mut self) -> Option<ExitStatus> {
        self.process.as_mut().and_then(|process| process.try_wait().unwrap())
    }

    /// Looks after it: brings it back when its time is over, or at once. Returns what happened, and whether that was a fault.
    fn look_after(&mut self, at_once: bool) -> Option<(String, bool)> {
        let ended = self.ended();
        let Some((how, back)) = self.away else {
            let status = ended?;
            self.start();
            return Some((format!("ended by itself: {status}"), true));
        };
        if !at_once && Instant::now() < back {
            return None;
        }
        if matches!(how, Vanish::Asleep) {
            signal(self.process.as_ref()?.id(), "CONT");
        } else {
            // One that ends in order takes its time.
            ended?;
            self.start();
        }
        self.away = None;
        Some(("back".to_owned(), false))
    }
}

/// Something that happened to a client.
pub(super) struct Incident {
    pub(super) after: Duration,
    pub(super) what: String,
    /// Name of a client agent, or else which simulated clients it was.
    client: String,
    simulated: Range<usize>,
}

impl Incident {
    /// Whether it befell the client of this name.
    pub(super) fn concerns(&self, client: &str) -> bool {
        let number = client.strip_prefix("sim-").and_then(|number| number.parse().ok());
        self.client == client || number.is_some_and(|number| self.simulated.contains(&number))
    }
}

/// All agents.
pub(super) struct Cluster {
    pub(super) dir: WorkDir,
    servers: Vec<Agent>,
    clients: Vec<Agent>,
    simulated: usize,
    fleet: Fleet,
    /// Simulated clients that are away, and until when.
    absent: Vec<(Range<usize>, Instant)>,
    /// Carries the simulated clients.
    _runtime: tokio::runtime::Runtime,
    rpc: Vec<String>,
    started: Instant,
    pub(super) incidents: Vec<Incident>,
    /// Agents that ended although nobody had them end.
    pub(super) faults: Vec<String>,
}

impl Cluster {
    /// Starts so many client agents and simulated clients, and waits until all are ready.
    pub(super) fn new(clients: usize, simulated: usize) -> Self {
        let dir = WorkDir::new("churn");
        for args in
            [["ca", "create", "-days=2"], ["cert", "create", "-server"], ["cert", "create", "-client"]]
        {
            run(Command::new(binary()).arg("tls").args(args).current_dir(dir.path())).expect(0);
        }
        std::fs::create_dir(dir.path().join(LOGS)).unwrap();
        let mut ports = (10_000..20_000).filter(|port| is_free(*port));
        let mut port = || ports.next().unwrap();
        let ports: Vec<(u16, u16)> = (0..SERVERS + clients).map(|_| (port(), port())).collect();
        let rpc: Vec<String> = ports[..SERVERS].iter().map(|(_, rpc)| format!("127.0.0.1:{rpc}")).collect();
        let mut agents: Vec<Agent> = ports
            .iter()
            .enumerate()
            .map(|(number, ports)| Agent::new(dir.path(), number, *ports, &rpc))
            .collect();
        let all_clients = agents.split_off(SERVERS);
        let runtime = tokio::runtime::Runtime::new().unwrap();
        agents.iter_mut().for_each(Agent::start);
        let read = |name: &str| std::fs::read_to_string(dir.path().join(name)).unwrap();
        let credentials = Credentials::from_pem(
            &read("nomad-agent-ca.pem"),
            &read("global-client-nomad.pem"),
            &read("global-client-nomad-key.pem"),
        );
        let options = FleetOptions {
            first: 0,
            count: u32::try_from(simulated).unwrap(),
            machines: Vec::new(),
            region: Region::new("global").unwrap(),
            // They are told of the servers a few at a time.
            servers: Vec::new(),
        };
        let fleet = runtime.block_on(Fleet::start(options, &credentials.unwrap())).unwrap();
        let mut cluster = Self {
            dir,
            servers: agents,
            clients: all_clients,
            simulated,
            fleet,
            absent: Vec::new(),
            _runtime: runtime,
            rpc,
            started: Instant::now(),
            incidents: Vec::new(),
            faults: Vec::new(),
        };
        eventually(READY, || {
            cluster.get("/v1/status/leader").as_str().filter(|one| !one.is_empty()).map(drop)
        });
        for first in (0..clients).step_by(AT_ONCE) {
            let last = (first + AT_ONCE).min(clients);
            cluster.clients[first..last].iter_mut().for_each(Agent::start);
            cluster.await_ready(last);
        }
        for first in (0..simulated).step_by(SIMULATED_AT_ONCE) {
            let last = (first + SIMULATED_AT_ONCE).min(simulated);
            cluster.fleet.look_at(first..last, &cluster.rpc);
            cluster.await_ready(clients + last);
        }
        cluster.started = Instant::now();
        cluster
    }

    /// Waits until so many clients are ready.
    fn await_ready(&self, count: usize) {
        let deadline = Instant::now() + READY;
        while self.ready() < count {
            assert!(Instant::now() < deadline, "{} of {count} clients are ready", self.ready());
            std::thread::sleep(Duration::from_millis(500));
        }
    }

    /// Returns the number of clients that the servers consider ready.
    pub(super) fn ready(&self) -> usize {
        let nodes = self.get("/v1/nodes");
        nodes.as_array().into_iter().flatten().filter(|node| node["Status"] == "ready").count()
    }

    /// Returns the numbers of client agents and of simulated clients.
    pub(super) fn sizes(&self) -> (usize, usize) {
        (self.clients.len(), self.simulated)
    }

    /// Address of a server's API.
    pub(super) fn address(&self) -> String {
        format!("http://127.0.0.1:{}", self.servers[0].http)
    }

    /// Reads JSON from a server.
    pub(super) fn get(&self, path: &str) -> Value {
        get(&self.address(), path)
    }

    fn note(&mut self, client: String, what: String) {
        self.incidents.push(Incident { after: self.started.elapsed(), what, client, simulated: 0..0 });
    }

    /// Has a client agent vanish for a time, unless it is away.
    pub(super) fn vanish(&mut self, client: usize, how: Vanish, time: Duration) {
        let agent = &mut self.clients[client];
        if agent.away.is_some() || agent.ended().is_some() {
            return;
        }
        let process = agent.process.as_mut().unwrap();
        match how {
            Vanish::Stopped => signal(process.id(), "TERM"),
            Vanish::Asleep => signal(process.id(), "STOP"),
            Vanish::Killed | Vanish::PowerLost => {
                process.kill().unwrap();
                process.wait().unwrap();
            }
        }
        if matches!(how, Vanish::PowerLost) {
            end_tasks(&agent.dir);
        }
        agent.away = Some((how, Instant::now() + time));
        let name = agent.name.clone();
        self.note(name, format!("{how:?} for {:.1} s", time.as_secs_f64()));
    }

    /// Takes simulated clients off the network for a time.
    pub(super) fn part(&mut self, clients: Range<usize>, time: Duration) {
        self.fleet.look_at(clients.clone(), &[]);
        let (after, what) =
            (self.started.elapsed(), format!("off the network for {:.1} s", time.as_secs_f64()));
        self.incidents.push(Incident { after, what, client: String::new(), simulated: clients.clone() });
        self.absent.push((clients, Instant::now() + time));
    }

    /// Brings back whose time is over, or everybody at once; whether somebody is still away.
    pub(super) fn bring_back(&mut self, at_once: bool) -> bool {
        let now = Instant::now();
        let due = |(_, back): &mut (Range<usize>, Instant)| at_once || *back <= now;
        for (clients, _) in self.absent.extract_if(.., due) {
            self.fleet.look_at(clients, &self.rpc);
        }
        // A node of two runs that overlap is away until both are over.
        self.absent.iter().for_each(|(clients, _)| self.fleet.look_at(clients.clone(), &[]));
        for at in 0..self.clients.len() {
            let agent = &mut self.clients[at];
            if let Some((what, is_fault)) = agent.look_after(at_once) {
                let name = agent.name.clone();
                if is_fault {
                    self.faults.push(format!("{name} {what}"));
                }
                self.note(name, what);
            }
        }
        !self.absent.is_empty() || self.clients.iter().any(|agent| agent.away.is_some())
    }

    /// Keeps what the agents printed for whoever looks for a fault, and says where.
    pub(super) fn keep_logs(&self) -> PathBuf {
        let kept = std::env::temp_dir().join(format!("nomadctl-churn-{}", std::process::id()));
        std::fs::rename(self.dir.path().join(LOGS), &kept).unwrap();
        kept
    }

    /// Processor time that all agents and this process have taken, without that of executors.
    pub(super) fn cpu(&self) -> Duration {
        let agents = self.servers.iter().chain(&self.clients);
        let pids = agents.filter_map(|agent| Some(agent.process.as_ref()?.id()));
        pids.chain([std::process::id()]).map(cpu).sum()
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        for agent in self.clients.iter_mut().chain(&mut self.servers) {
            if let Some(process) = &mut agent.process {
                // It may have ended by itself.
                let _ = process.kill();
                let _ = process.wait();
            }
        }
        end_tasks(self.dir.path());
    }
}

fn is_free(port: u16) -> bool {
    TcpListener::bind(("127.0.0.1", port)).is_ok() && UdpSocket::bind(("127.0.0.1", port)).is_ok()
}

/// Ends all tasks whose allocations lie in a directory, and first their executors, so that nobody sees it.
fn end_tasks(dir: &Path) {
    for task in task_processes().into_iter().filter(|task| Path::new(&task.dir).starts_with(dir)) {
        let parent = stat(task.pid).get(1).copied().unwrap_or_default();
        let command = std::fs::read(format!("/proc/{parent}/cmdline")).unwrap_or_default();
        // A task whose executor has ended is a child of somebody else.
        let is_executor = command.split(|byte| *byte == 0).any(|word| word == b"executor");
        for pid in is_executor.then_some(parent).into_iter().chain([task.pid.into()]) {
            // It may have ended with the other.
            try_signal(pid, "KILL");
        }
    }
}

/// The numbers of a process from its state on, which counts as 0; none if there is no such process.
fn stat(pid: u32) -> Vec<u64> {
    let text = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
    let rest = text.rsplit_once(") ").map(|(_, rest)| rest).unwrap_or_default();
    rest.split(' ').map(|word| word.parse().unwrap_or_default()).collect()
}

/// Processor time of a process and of its children that have ended; the kernel counts in hundredths of a second.
fn cpu(pid: u32) -> Duration {
    Duration::from_millis(stat(pid).iter().skip(11).take(4).sum::<u64>() * 10)
}
