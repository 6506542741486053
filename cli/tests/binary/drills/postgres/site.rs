//! A server and two identical clients with one kind of storage, and the job of a database on it.

use std::cell::Cell;
use std::path::Path;
use std::process::Command;

use serde_json::Value;

use super::database::Database;
use super::{TIMEOUT, until};
use crate::cluster::get;
use crate::csi::PROGRAMS;
use crate::process::{Finished, binary, run};
use crate::separate::Hosts;
use crate::shell_job::{Lines, shell_job};
use crate::work_dir::WorkDir;

/// The user of the database.
const NOBODY: u32 = 65_534;
const MODES: &str = "access_mode = \"single-node-writer\"\nattachment_mode = \"file-system\"";

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Storage {
    StickyDisk,
    MigratingDisk,
    /// A host volume in each client's configuration; a constraint chooses one.
    StaticVolume,
    /// A dynamic host volume of the same name on each client.
    StickyVolume,
    Csi,
}

impl Storage {
    pub(super) fn is_volume(self) -> bool {
        !matches!(self, Self::StickyDisk | Self::MigratingDisk)
    }

    /// Whether the data can follow the database to the other client.
    pub(super) fn is_movable(self) -> bool {
        matches!(self, Self::MigratingDisk | Self::Csi)
    }

    fn group_lines(self, home: &str) -> String {
        let volume = |kind: &str, lines: &str| {
            format!("volume \"data\" {{\ntype = {kind:?}\nsource = \"db\"\n{lines}\n}}\n")
        };
        let constraint = format!("constraint {{\nattribute = \"${{node.unique.id}}\"\nvalue = {home:?}\n}}");
        match self {
            Self::StickyDisk => "ephemeral_disk { sticky = true }".to_owned(),
            Self::MigratingDisk => "ephemeral_disk { migrate = true }".to_owned(),
            Self::StaticVolume => volume("host", "") + &constraint,
            Self::StickyVolume => volume("host", &format!("sticky = true\n{MODES}")),
            Self::Csi => volume("csi", MODES),
        }
    }
}

pub(super) struct Site {
    pub(super) hosts: Hosts,
    pub(super) database: Database,
    pub(super) storage: Storage,
    /// A variable of the task, so that a change replaces the allocation.
    pub(super) revision: u32,
    /// The IDs of the clients. The database starts on the first.
    nodes: Vec<String>,
}

impl Site {
    /// Starts the cluster, and the database on the client with the number `home`.
    pub(super) fn start(storage: Storage, home: usize) -> Self {
        let hosts = start_hosts(storage);
        let mut nodes = get(&hosts.http(0), "/v1/nodes").as_array().unwrap().clone();
        nodes.sort_by_key(|node| node["Name"] != format!("client-{home}"));
        let nodes = nodes.iter().map(|node| node["ID"].as_str().unwrap().to_owned()).collect();
        let site = Self { database: Database::new(hosts.http(0)), hosts, storage, revision: 0, nodes };

        match storage {
            Storage::StickyVolume => site.create_host_volumes(),
            Storage::Csi => site.create_csi_volume(),
            Storage::StickyDisk | Storage::MigratingDisk | Storage::StaticVolume => {}
        }
        site.cli(&format!("node eligibility -disable {}", site.nodes[1]));
        site.run_job();
        site.cli(&format!("node eligibility -enable {}", site.nodes[1]));
        site
    }

    pub(super) fn get(&self, path: &str) -> Value {
        get(&self.hosts.http(0), path)
    }

    /// Runs a command that must succeed. Its arguments have no spaces.
    pub(super) fn cli(&self, line: &str) {
        self.try_cli(line).expect(0);
    }

    fn try_cli(&self, line: &str) -> Finished {
        let mut command = Command::new("timeout");
        command.arg(TIMEOUT.as_secs().to_string()).arg(binary()).args(line.split(' '));
        run(command.env("NOMAD_ADDR", self.hosts.http(0)).current_dir(self.hosts.dir()))
    }

    fn submit(&self, command: &str, text: &str) {
        std::fs::write(self.hosts.dir().join("input.hcl"), text).unwrap();
        self.cli(&format!("{command} input.hcl"));
    }

    pub(super) fn run_job(&self) {
        let (data, mount) = if self.storage.is_volume() {
            ("/data", "volume_mount {\nvolume = \"data\"\ndestination = \"/data\"\n}")
        } else {
            ("/alloc/data", "")
        };
        let job = format!(
            include_str!("job.hcl.in"),
            storage = self.storage.group_lines(&self.nodes[0]),
            mount = mount,
            data = data,
            programs = self.database.programs.display(),
            revision = self.revision,
        );
        self.submit("job run", &job);
    }

    fn create_host_volumes(&self) {
        for node in &self.nodes {
            let owner = format!("parameters {{ uid = \"{NOBODY}\" }}");
            self.create_volume(&format!(
                "type = \"host\"\nplugin_id = \"mkdir\"\nnode_id = {node:?}\n{owner}"
            ));
        }
    }

    fn create_csi_volume(&self) {
        let (driver, storage) = (PROGRAMS.join("csi-driver"), self.hosts.dir().join("storage"));
        std::fs::create_dir(&storage).unwrap();
        let script =
            format!("exec {} -storage {} -node ${{node.unique.name}}", driver.display(), storage.display());
        let task = "csi_plugin {\nid = \"local\"\ntype = \"monolith\"\n}";
        let lines = Lines { job: "type = \"system\"", task, ..Lines::default() };
        self.submit("job run -detach", &shell_job("plugin", &script, lines));

        self.await_clients();
        self.create_volume("type = \"csi\"\nplugin_id = \"local\"\nid = \"db\"");
    }

    fn create_volume(&self, lines: &str) {
        self.submit("volume create", &format!("name = \"db\"\n{lines}\ncapability {{\n{MODES}\n}}"));
    }

    /// Waits until the server reaches both clients, and their plugins are healthy.
    pub(super) fn await_clients(&self) {
        for node in &self.nodes {
            until(|| self.get(&format!("/v1/client/stats?node_id={node}")).is_object());
            until(|| self.get(&format!("/v1/node/{node}"))["Status"] == "ready");
        }
        if self.storage == Storage::Csi {
            until(|| self.get("/v1/plugin/csi/local")["NodesHealthy"] == 2);
        }
    }

    /// Waits until all allocations of a job have ended.
    pub(super) fn await_stopped(&self, job: &str) {
        let is_live = |alloc: &Value| matches!(alloc["ClientStatus"].as_str(), Some("pending" | "running"));
        let path = format!("/v1/job/{job}/allocations");
        until(|| self.get(&path).as_array().is_some_and(|allocs| !allocs.iter().any(is_live)));
    }

    pub(super) fn stop_job(&self, job: &str) {
        self.cli(&format!("job stop -detach {job}"));
        self.await_stopped(job);
    }

    /// Stops everything, and checks that the CSI driver saw no broken rule, such as a second writer.
    pub(super) fn stop(mut self) {
        self.stop_job("db");
        if self.storage == Storage::Csi {
            until(|| self.get("/v1/volume/csi/db")["Publications"] == serde_json::json!([]));
            self.stop_job("plugin");
            let violations = std::fs::read_to_string(self.hosts.dir().join("storage/violations"));
            assert_eq!(violations.unwrap_or_default(), "");
        }
        self.hosts.stop();
    }
}

impl Drop for Site {
    fn drop(&mut self) {
        if std::thread::panicking() {
            for command in ["job status db", "history", "alloc logs -stderr -job db"] {
                eprintln!("--- {command}:\n{}", self.try_cli(command).stdout);
            }
            // The database's processes do not name the test's directory, so removing that would leave them running.
            if let Some(instance) = self.database.instance() {
                self.try_cli(&format!("alloc signal -s SIGKILL {}", instance.alloc));
            }
        }
    }
}

/// Starts agents that drain on SIGINT, but not on SIGTERM, and that are not given up while they restart.
fn start_hosts(storage: Storage) -> Hosts {
    const CLIENT: &str = r#"client {
        options { "driver.allowlist" = "raw_exec,exec" }
        drain_on_shutdown { deadline = "60s" }"#;
    let dir = WorkDir::new("postgres");
    let (root, clients) = (dir.path().to_owned(), Cell::new(0));

    Hosts::configured(binary(), dir, (1, 2), |part| {
        let Some(rest) = part.strip_prefix("client {") else {
            return part.replace("\"2s\"", "\"60s\"").replace("\"10s\"", "\"60s\"");
        };
        let path = root.join(format!("volume-{}", clients.replace(clients.get() + 1)));
        let volume = if storage == Storage::StaticVolume { static_volume(&path) } else { String::new() };
        format!("{CLIENT}\n{volume}\n{rest}")
    })
}

/// Creates the directory of a static host volume, and returns its configuration.
fn static_volume(path: &Path) -> String {
    std::fs::create_dir(path).unwrap();
    std::os::unix::fs::chown(path, Some(NOBODY), None).unwrap();
    format!("host_volume \"db\" {{ path = \"{}\" }}", path.display())
}
