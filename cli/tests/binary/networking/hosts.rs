//! A server and some clients, each on a host of its own.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::cluster::SETTLE;
use crate::process::{Finished, Running, binary, eventually};
use crate::wires::Wires;
use crate::work_dir::WorkDir;

pub(super) const SERVER: &str = "server";
const ADDRESS: &str = "http://127.0.0.1:4646";

pub(super) struct Hosts {
    agents: BTreeMap<String, Running>,
    pub(super) dir: WorkDir,
    pub(super) wires: Wires,
}

impl Hosts {
    /// Starts the server at 10.77.0.100 with `server_keys`, and `client1` and so on at 10.77.0.1 and up.
    pub(super) fn start(server_keys: &str, clients: u8) -> Self {
        let mut hosts =
            Self { agents: BTreeMap::new(), dir: WorkDir::new("networking"), wires: Wires::new() };
        hosts.add(
            SERVER,
            100,
            &format!("server {{\n enabled = true\n bootstrap_expect = 1\n {server_keys}\n}}"),
        );
        for number in 1..=clients {
            let block = format!(
                r#"client {{
  enabled = true
  servers = ["10.77.0.100"]
  network_interface = "eth0"
  cgroup_parent = "nomad-test-{}"
  cpu_total_compute = 20000
  service_dns_forwarders = ["127.0.0.1:5353"]
}}
plugin "raw_exec" {{ config {{ enabled = true }} }}"#,
                std::process::id()
            );
            hosts.add(&format!("client{number}"), number, &block);
        }

        let ready =
            |nodes: Value| Some(nodes.as_array()?.iter().filter(|node| node["Status"] == "ready").count());
        until(|| ready(hosts.get("/v1/nodes")) == Some(clients.into()));
        hosts
    }

    fn add(&mut self, name: &str, last: u8, block: &str) {
        self.wires.host(name, 0, last);
        let data_dir = self.data_dir(name);
        let advertise = format!(
            "advertise {{\n rpc = \"10.77.0.{last}\"\n serf = \"10.77.0.{last}\"\n http = \"10.77.0.{last}\"\n}}"
        );
        self.dir.write(
            &format!("{name}.hcl"),
            &format!("name = \"{name}\"\ndata_dir = {data_dir:?}\n{advertise}\n{block}\n"),
        );
        self.start_agent(name);
    }

    pub(super) fn data_dir(&self, host: &str) -> PathBuf {
        self.dir.path().join(host)
    }

    pub(super) fn start_agent(&mut self, host: &str) {
        let config = format!("-config={}/{host}.hcl", self.dir.path().display());
        self.agents.insert(host.to_owned(), self.wires.start(host, self.dir.path(), &["agent", &config]));
    }

    pub(super) fn agent_log(&mut self, host: &str) -> String {
        self.agents.get_mut(host).unwrap().output()
    }

    pub(super) fn kill_agent(&mut self, host: &str) {
        self.agents.remove(host).unwrap().kill();
    }

    /// Runs a command of nomadctl on the server's host.
    pub(super) fn cli(&self, words: &str) -> Finished {
        self.wires.run(SERVER, &binary(), &words.split(' ').collect::<Vec<_>>(), &[("NOMAD_ADDR", ADDRESS)])
    }

    pub(super) fn get(&self, path: &str) -> Value {
        let answer = self.sh(SERVER, &format!("curl -sS --noproxy '*' -m 10 '{ADDRESS}{path}'"));
        serde_json::from_str(&answer.stdout).unwrap_or_default()
    }

    pub(super) fn sh(&self, host: &str, script: &str) -> Finished {
        self.wires.run(host, Path::new("sh"), &["-c", script], &[])
    }

    pub(super) fn submit(&self, job: &str) -> Finished {
        self.cli(&format!("job run -detach {}", self.dir.write("job.nomad.hcl", job).display()))
    }

    /// Runs a job, and returns its allocations by group once `count` of them run all their tasks.
    pub(super) fn run(&self, namespace: &str, id: &str, job: &str, count: usize) -> Vec<Alloc> {
        self.submit(job).expect(0);
        eventually(SETTLE, || Some(self.running(namespace, id)).filter(|allocs| allocs.len() == count))
    }

    pub(super) fn running(&self, namespace: &str, job: &str) -> Vec<Alloc> {
        let listed = self.get(&format!("/v1/job/{job}/allocations?namespace={namespace}"));
        let runs = |stub: &&Value| {
            let tasks = stub["TaskStates"].as_object();
            stub["DesiredStatus"] == "run"
                && tasks.is_some_and(|tasks| tasks.values().all(|task| task["State"] == "running"))
        };
        let mut stubs: Vec<&Value> = listed.as_array().into_iter().flatten().filter(runs).collect();
        stubs.sort_by_key(|stub| stub["Name"].as_str());

        let alloc = |stub: &Value| {
            let (id, host) =
                (stub["ID"].as_str().unwrap().to_owned(), stub["NodeName"].as_str().unwrap().to_owned());
            Alloc {
                record: self.get(&format!("/v1/allocation/{id}?namespace={namespace}")),
                data_dir: self.data_dir(&host),
                id,
                host,
            }
        };
        stubs.into_iter().map(alloc).collect()
    }

    /// Returns the health of a service's instances, sorted.
    pub(super) fn health(&self, service: &str) -> Vec<String> {
        let instances = self.get(&format!("/v1/health/services?name={service}&namespace=*"));
        let instances = instances.as_array().into_iter().flatten();
        let mut health: Vec<String> =
            instances.map(|instance| instance["Health"].as_str().unwrap().to_owned()).collect();
        health.sort();
        health
    }
}

impl Drop for Hosts {
    fn drop(&mut self) {
        // Tasks outlive their agents, and so do their cgroups and the mounts of their networks.
        self.agents.clear();
        for host in std::fs::read_dir(self.dir.path()).into_iter().flatten().flatten() {
            let (state_dir, alloc_dir) = (host.path().join("client"), host.path().join("alloc"));
            if state_dir.is_dir() {
                let cgroup_parent = Some(format!("nomad-test-{}", std::process::id()));
                drop(client::sweep_leftovers(&client::Roots {
                    state_dir,
                    alloc_dir,
                    cgroup_parent,
                    bridge: None,
                }));
            }
        }
    }
}

/// An allocation that runs.
pub(super) struct Alloc {
    pub(super) id: String,
    pub(super) host: String,
    pub(super) record: Value,
    data_dir: PathBuf,
}

impl Alloc {
    /// Runs a script in its network and with its resolvers. It needs no agent.
    pub(super) fn sh(&self, script: &str) -> Finished {
        let network = self.data_dir.join("client/network").join(&self.id).display().to_string();
        let script =
            format!("[ ! -e {network}.resolv ] || mount --bind {network}.resolv /etc/resolv.conf\n{script}");
        let mut command = std::process::Command::new("nsenter");
        crate::process::run(command.args([
            &format!("--net={network}"),
            "unshare",
            "--mount",
            "sh",
            "-c",
            &script,
        ]))
    }

    /// Returns the body of a successful answer.
    pub(super) fn curl(&self, url: &str) -> Option<String> {
        Some(self.sh(&format!("curl -sSf --noproxy '*' -m 2 {url}")))
            .filter(|done| done.code == 0)
            .map(|done| done.stdout)
    }

    pub(super) fn address(&self) -> &str {
        self.record["NetworkStatus"]["Address"].as_str().unwrap()
    }

    /// Returns the host's address and port for a label.
    pub(super) fn published(&self, label: &str) -> String {
        let mut ports = self.record["AllocatedResources"]["Shared"]["Ports"].as_array().unwrap().iter();
        let port = ports.find(|port| port["Label"] == label).unwrap();
        format!("{}:{}", port["HostIP"].as_str().unwrap(), port["Value"])
    }

    /// Returns a path in its directory.
    pub(super) fn file(&self, path: &str) -> PathBuf {
        self.data_dir.join("alloc").join(&self.id).join(path)
    }

    pub(super) fn proxy_log(&self, service: &str) -> String {
        std::fs::read_to_string(self.file(&format!("alloc/logs/connect-proxy-{service}.stderr.0"))).unwrap()
    }

    /// Returns the files of its only proxy.
    pub(super) fn proxy(&self) -> mesh::Directory {
        let mut proxies = std::fs::read_dir(self.data_dir.join("client/proxies")).unwrap().flatten();
        mesh::Directory::new(
            proxies.find(|entry| entry.file_name().to_string_lossy().contains(&self.id)).unwrap().path(),
        )
    }
}

#[track_caller]
pub(super) fn until(mut holds: impl FnMut() -> bool) {
    eventually(SETTLE, || holds().then_some(()));
}
