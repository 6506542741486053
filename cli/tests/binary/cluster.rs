//! Asking a cluster over its HTTP API.

use std::path::Path;
use std::time::Duration;

use serde_json::Value;

use crate::http::Request;
pub(crate) use crate::process::free_port;
use crate::process::{Running, binary, eventually, nomadctl};
use crate::work_dir::WorkDir;

/// The timeout for a cluster to become ready, on a loaded machine.
const READY: Duration = Duration::from_secs(30);
/// The start of the line by which a dev cluster says that it is ready.
pub(crate) const READY_LINE: &str = "The cluster is ready";
/// The timeout for a job to reach its expected state.
pub(crate) const SETTLE: Duration = Duration::from_secs(40);

/// A job of so many instances that only sleep.
pub(crate) fn sleep_job(count: u32) -> String {
    format!(
        r#"job "sleep" {{
  group "g" {{
    count = {count}
    task "t" {{
      driver = "raw_exec"
      config {{
        command = "/bin/sleep"
        args    = ["900"]
      }}
      resources {{
        cpu    = 20
        memory = 16
      }}
    }}
  }}
}}
"#
    )
}

/// A dev cluster of the test's own.
pub(crate) struct DevCluster {
    pub(crate) process: Running,
    pub(crate) address: String,
    pub(crate) dir: WorkDir,
}

impl DevCluster {
    /// Starts one with these further arguments and waits until it is ready.
    pub(crate) fn start(name: &str, args: &[&str]) -> Self {
        let dir = WorkDir::new(name);
        let port = free_port().to_string();
        let process = start_dev(&dir, &port, args);
        Self { process, address: format!("http://127.0.0.1:{port}"), dir }
    }

    /// As [`DevCluster::start`], by way of `env` with one of its options.
    pub(crate) fn start_under_env(name: &str, option: &str, args: &[&str]) -> Self {
        let (dir, port, binary) = (WorkDir::new(name), free_port().to_string(), binary());
        let all = [&[option, binary.to_str().unwrap(), "dev", "-http-port", &port], args].concat();
        let mut process = Running::start_program(Path::new("env"), dir.path(), &all);
        process.await_line(READY_LINE, READY);
        Self { process, address: format!("http://127.0.0.1:{port}"), dir }
    }

    /// Starts one that has ended again, in the same directory, and waits until it is ready.
    pub(crate) fn start_again(&mut self, args: &[&str]) {
        let port = self.address.rsplit_once(':').unwrap().1.to_owned();
        self.process = start_dev(&self.dir, &port, args);
    }

    /// Runs the command line against it.
    pub(crate) fn nomadctl(&self, args: &[&str]) -> crate::process::Finished {
        nomadctl(&self.address, args)
    }

    /// Reads JSON from its API.
    pub(crate) fn get(&self, path: &str) -> Value {
        get(&self.address, path)
    }

    /// The running allocations of a job.
    pub(crate) fn running(&self, job: &str) -> Vec<Value> {
        running(&self.address, job)
    }

    /// Waits until so many allocations of a job run, and no more.
    pub(crate) fn await_running(&self, job: &str, count: usize) -> Vec<Value> {
        eventually(SETTLE, || Some(self.running(job)).filter(|allocs| allocs.len() == count))
    }

    /// Ends it as Ctrl-C does.
    pub(crate) fn interrupt(&mut self) {
        self.process.signal("INT");
        assert_eq!(self.process.wait(SETTLE), 0);
    }
}

fn start_dev(dir: &WorkDir, port: &str, args: &[&str]) -> Running {
    let mut all = vec!["dev", "-http-port", port];
    all.extend(args);
    let mut process = Running::start(dir.path(), &all);
    process.await_line(READY_LINE, READY);
    process
}

/// The running allocations of a job.
pub(crate) fn running(address: &str, job: &str) -> Vec<Value> {
    let allocs = get(address, &format!("/v1/job/{job}/allocations"));
    let is_running = |alloc: &&Value| alloc["ClientStatus"] == "running" && alloc["DesiredStatus"] == "run";
    allocs.as_array().into_iter().flatten().filter(is_running).cloned().collect()
}

/// Reads JSON from an API; null when it does not answer or refuses.
pub(crate) fn get(address: &str, path: &str) -> Value {
    Request::new("GET", &format!("{address}{path}")).json()
}

/// A process of a task, with what its environment says.
pub(crate) struct TaskProcess {
    pub(crate) pid: u32,
    pub(crate) job: String,
    pub(crate) alloc: String,
    /// Its allocation's directory.
    pub(crate) dir: String,
}

/// The processes of all tasks on this machine, whichever client has them.
pub(crate) fn task_processes() -> Vec<TaskProcess> {
    let process = |entry: std::fs::DirEntry| {
        let pid = entry.file_name().to_string_lossy().parse().ok()?;
        let environment = std::fs::read(entry.path().join("environ")).ok()?;
        let environment = String::from_utf8_lossy(&environment);
        let value = |name: &str| environment.split('\0').find_map(|item| item.strip_prefix(name));
        let job = value("NOMAD_JOB_ID=").unwrap_or_default().to_owned();
        let dir = value("NOMAD_ALLOC_DIR=").unwrap_or_default().to_owned();
        Some(TaskProcess { pid, job, alloc: value("NOMAD_ALLOC_ID=")?.to_owned(), dir })
    };
    std::fs::read_dir("/proc").unwrap().flatten().filter_map(process).collect()
}

/// Pids of an allocation's processes.
pub(crate) fn task_pids(alloc: &str) -> Vec<u32> {
    task_processes().into_iter().filter(|process| process.alloc == alloc).map(|process| process.pid).collect()
}
