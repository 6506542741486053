//! A host directory with a `docker` driver, and tasks for it.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use docker::fixture::{IMAGE, TestDaemon};
use docker::{Docker, DockerSettings};
use driver::conformance::{self, Fixture, Script};
use driver::{Driver, TaskConfig};
use serde_json::{Value, json};
use tempfile::TempDir;

pub(crate) struct Host {
    pub(crate) dir: TempDir,
    pub(crate) endpoint: String,
    /// The daemon's directory of containers.
    containers: PathBuf,
    pub(crate) group: String,
}

impl Host {
    pub(crate) fn new(daemon: &TestDaemon) -> Self {
        let endpoint = daemon.endpoint();
        let socket = PathBuf::from(endpoint.trim_start_matches("unix://"));
        let containers = socket.with_file_name("data").join("containers");
        Self { dir: tempfile::tempdir().expect("directory"), endpoint, containers, group: daemon.group() }
    }

    /// Returns another agent's place at the same daemon.
    pub(crate) fn neighbour(&self) -> Self {
        Self {
            dir: tempfile::tempdir().expect("directory"),
            endpoint: self.endpoint.clone(),
            containers: self.containers.clone(),
            group: self.group.clone(),
        }
    }

    /// Returns the names of the daemon's images, as it has them on disk.
    pub(crate) fn images(&self) -> String {
        let names = self.containers.with_file_name("image").join("overlay2/repositories.json");
        std::fs::read_to_string(names).expect("names")
    }

    pub(crate) fn settings(&self, block: Value) -> DockerSettings {
        let Value::Object(block) = block else { panic!("no block") };
        let mut settings = DockerSettings::decode(&block).expect("settings");
        settings.endpoint = Some(self.endpoint.clone());
        settings
    }

    pub(crate) fn driver_with(&self, block: Value) -> Docker {
        Docker::new(self.settings(block), self.dir.path().join("state"))
    }

    pub(crate) fn config(&self, config: Value) -> TaskConfig {
        let mut task = conformance::task(self.dir.path(), &self.group, config);
        task.config.entry("image").or_insert_with(|| json!(IMAGE));
        "web 1".clone_into(&mut task.id.task);
        task
    }

    pub(crate) fn shell(&self, script: &str) -> TaskConfig {
        self.config(json!({ "command": "sh", "args": ["-c", script] }))
    }

    /// Returns the id of a task's container, as the daemon has it on disk.
    pub(crate) fn container(&self, task: &TaskConfig) -> Option<String> {
        let label = format!("\"nomadctl.task\":\"{}\"", task.id);
        let containers = std::fs::read_dir(&self.containers).ok()?.flatten();
        let config = |dir: PathBuf| std::fs::read_to_string(dir.join("config.v2.json")).unwrap_or_default();
        let mut ours = containers.filter(|entry| config(entry.path()).contains(&label));
        ours.next().map(|entry| entry.file_name().to_string_lossy().into_owned())
    }
}

impl Fixture for Host {
    fn driver(&self) -> Arc<dyn Driver> {
        Arc::new(self.driver_with(json!({})))
    }

    fn task(&self, script: &Script) -> Option<TaskConfig> {
        Some(match script.shell() {
            Some(text) => self.shell(&text),
            None if *script == Script::Missing => self.config(json!({ "command": "no-such-program" })),
            None => self.config(json!({ "no_such_key": 1 })),
        })
    }

    fn survives(&self) -> bool {
        true
    }

    fn host_pids(&self, task: &TaskConfig, pids: &[i32]) -> Vec<i32> {
        host_pids(&self.container(task).expect("a container"), pids)
    }

    fn leftovers(&self, task: &TaskConfig) -> Vec<String> {
        let records = std::fs::read_dir(self.dir.path().join("state")).into_iter().flatten().flatten();
        let records = records.filter(|entry| entry.file_name() != "images");
        let mut left: Vec<String> = records.map(|entry| entry.path().display().to_string()).collect();
        left.extend(self.container(task));
        for hierarchy in std::fs::read_dir("/sys/fs/cgroup").expect("cgroups").flatten() {
            let groups =
                std::fs::read_dir(hierarchy.path().join(&self.group)).into_iter().flatten().flatten();
            left.extend(groups.filter(|e| e.path().is_dir()).map(|e| e.path().display().to_string()));
        }
        left
    }
}

/// Returns the host's pids of processes that a container knows by `own`.
pub(crate) fn host_pids(container: &str, own: &[i32]) -> Vec<i32> {
    let processes = std::fs::read_dir("/proc").expect("proc").flatten();
    let pids = processes.filter_map(|entry| entry.file_name().to_str()?.parse::<i32>().ok());
    let inner = |pid: i32| -> Option<(i32, i32)> {
        let groups = std::fs::read_to_string(format!("/proc/{pid}/cgroup")).ok()?;
        let status = std::fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
        let line = status.lines().find_map(|line| line.strip_prefix("NSpid:"))?;
        let own = line.split_whitespace().last()?.parse().ok()?;
        groups.contains(container).then_some((own, pid))
    };
    let by_inner: BTreeMap<i32, i32> = pids.filter_map(inner).collect();
    own.iter().filter_map(|pid| by_inner.get(pid).copied()).collect()
}
