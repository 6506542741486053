//! An agent, and the tasks that it runs.

use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

use crate::http::{Api, free_port, text};
use crate::process::{Finished, Running, binary, nomadctl};
use crate::work_dir::WorkDir;
use crate::{PATIENCE, until};

/// The script that tasks run. It records its environment, each start, and what it finds when it gets SIGHUP.
const SCRIPT: &str = "trap 'echo $(cat secrets/vault_token) $(cat local/token) >> local/signals' HUP; \
    env > local/env.new; mv local/env.new local/env; echo $VAULT_TOKEN >> local/starts; \
    sleep 86400 & while kill -0 $!; do wait; done";

pub(crate) struct Agent {
    pub(crate) api: Api,
    pub(crate) process: Running,
    pub(crate) dir: WorkDir,
    wrapper: &'static [&'static str],
}

impl Agent {
    /// A server with a client.
    pub(crate) fn new(config: &str) -> Self {
        Self::under(&[], config)
    }

    /// A server with a client, started by a command such as `prlimit`.
    pub(crate) fn under(wrapper: &'static [&'static str], config: &str) -> Self {
        let agent = Self::start_under(
            wrapper,
            &format!(
                "server {{ enabled = true bootstrap_expect = 1 }}\nclient {{ enabled = true }}\n{config}"
            ),
        );
        until(|| agent.api.get("nodes"), |nodes| nodes[0]["Status"] == "ready");
        until(|| agent.api.list("operator/keyring/keys"), |keys| !keys.is_empty());
        agent
    }

    /// Whatever the configuration enables.
    pub(crate) fn start(config: &str) -> Self {
        Self::start_under(&[], config)
    }

    fn start_under(wrapper: &'static [&'static str], config: &str) -> Self {
        let (api, dir) = (Api::new(""), WorkDir::new("agent"));
        let (http, rpc, serf, path) = (api.port, free_port(), free_port(), dir.path().display());
        let base = format!(
            r#"name = "agent-{http}" data_dir = "{path}/data" bind_addr = "127.0.0.1"
            ports {{ http = {http} rpc = {rpc} serf = {serf} }}
            advertise {{ http = "127.0.0.1" rpc = "127.0.0.1" }}
            plugin "raw_exec" {{ config {{ enabled = true }} }}
            client {{
              alloc_dir = "{path}/allocs" cgroup_parent = "nomad-test-secrets-{http}" network_interface = "lo"
              cpu_total_compute = 100000 memory_total_mb = 500000 disk_total_mb = 900000 disk_free_mb = 900000
              options {{ "driver.allowlist" = "raw_exec" }}
              template {{ wait {{ min = "100ms" max = "1s" }} vault_default_lease_duration = "3s" }}
            }}"#
        );
        dir.write("agent.hcl", &format!("{base}\n{config}"));
        Self { api, process: spawn(&dir, wrapper), dir, wrapper }
    }

    pub(crate) fn kill_and_restart(&mut self) {
        self.process.kill();
        self.process = spawn(&self.dir, self.wrapper);
        until(|| self.api.status("agent/health"), |status| *status == 200);
    }

    pub(crate) fn cli(&self, args: &[&str]) -> Finished {
        nomadctl(&self.api.url(), args)
    }

    pub(crate) fn setup(&self, product: &str) -> Command {
        let (mut command, url) = (Command::new(binary()), self.api.url());
        command
            .args(["setup", product, &format!("-jwks-url={url}/.well-known/jwks.json")])
            .env("NOMAD_ADDR", url);
        command
    }

    /// Registers a job of `count` tasks with these blocks. They are not started again when they fail.
    pub(crate) fn submit(&self, job: &str, count: usize, blocks: &str) -> Finished {
        let config = format!("config {{\n command = \"sh\"\n args = [\"-c\", {SCRIPT:?}]\n}}");
        let config = if blocks.starts_with("config") { "" } else { &config };
        let text = format!(
            "job {job:?} {{\n group \"g\" {{\n count = {count}\n restart {{ attempts = 0 }}\n\
             reschedule {{\n attempts = 0\n unlimited = false\n}}\n\
             task \"t\" {{\n driver = \"raw_exec\"\n {config}\n {blocks}\n}}\n}}\n}}"
        );
        self.cli(&["job", "run", "-detach", self.dir.write("job.hcl", &text).to_str().unwrap()])
    }

    /// Runs a job of one task.
    pub(crate) fn run(&self, job: &str, blocks: &[&str]) -> Task {
        self.submit(job, 1, &blocks.join("\n")).expect(0);
        self.task_of(job)
    }

    /// Waits for the first allocation of a job.
    pub(crate) fn task_of(&self, job: &str) -> Task {
        let allocs = until(|| self.api.list(&format!("job/{job}/allocations")), |allocs| !allocs.is_empty());
        let alloc = text(&allocs[0]["ID"]);
        Task { api: self.api.clone(), dir: self.dir.path().join("allocs").join(&alloc).join("t"), alloc }
    }

    pub(crate) fn stop(&self, job: &str) {
        self.api.must("DELETE", &format!("job/{job}"), b"");
    }
}

/// Starts the agent with tokens in its environment that no task may get.
fn spawn(dir: &WorkDir, wrapper: &[&str]) -> Running {
    let binary = binary();
    let tokens = ["VAULT_TOKEN=of-the-agent", "CONSUL_TOKEN=of-the-agent"];
    let args = [&tokens[..], wrapper, &[binary.to_str().unwrap(), "agent", "-config=agent.hcl"]].concat();
    let mut process = Running::start_program(Path::new("env"), dir.path(), &args);
    process.await_line("agent started", PATIENCE);
    process
}

impl Drop for Agent {
    fn drop(&mut self) {
        self.process.kill();
        let left = client::sweep_leftovers(&client::Roots {
            state_dir: self.dir.path().join("data/client"),
            alloc_dir: self.dir.path().join("allocs"),
            cgroup_parent: Some(format!("nomad-test-secrets-{}", self.api.port)),
            bridge: None,
        });
        left.iter().for_each(|left| eprintln!("left behind: {left}"));
    }
}

/// The `vault` block of a task that may use every engine.
pub(crate) const VAULT: &str = "vault { role = \"all\" }";

/// A block that renders `local/<file>`.
pub(crate) fn template(file: &str, change_mode: &str, data: &str) -> String {
    let data = Value::from(data.replace("${", "$${").replace("%{", "%%{"));
    format!(
        "template {{\n destination = \"local/{file}\"\n change_mode = {change_mode:?}\n splay = \"0s\"\n data = {data}\n}}\n"
    )
}

pub(crate) struct Task {
    api: Api,
    pub(crate) alloc: String,
    pub(crate) dir: PathBuf,
}

impl Task {
    /// A file of its directory; empty if there is none.
    pub(crate) fn read(&self, path: &str) -> String {
        std::fs::read_to_string(self.dir.join(path)).unwrap_or_default()
    }

    /// Its `VAULT_TOKEN` at each start.
    pub(crate) fn starts(&self) -> Vec<String> {
        self.read("local/starts").lines().map(str::to_owned).collect()
    }

    /// Waits for its nth start, and returns the `VAULT_TOKEN` of that.
    #[track_caller]
    pub(crate) fn await_start(&self, number: usize) -> String {
        until(|| (self.starts(), self.events()), |(starts, _)| starts.len() >= number).0.remove(number - 1)
    }

    pub(crate) fn status(&self) -> Value {
        self.api.get(&format!("allocation/{}", self.alloc))["ClientStatus"].clone()
    }

    pub(crate) fn events(&self) -> String {
        let alloc = self.api.get(&format!("allocation/{}", self.alloc));
        let events = alloc["TaskStates"]["t"]["Events"].as_array().into_iter().flatten();
        events.map(|event| text(&event["DisplayMessage"]) + "\n").collect()
    }

    #[track_caller]
    pub(crate) fn await_event(&self, part: &str) {
        until(|| self.events(), |events| events.contains(part));
    }

    #[track_caller]
    pub(crate) fn await_failure(&self, part: &str) {
        until(|| (self.status(), self.events()), |(status, _)| status == "failed");
        assert!(self.events().contains(part), "{}", self.events());
    }

    #[track_caller]
    pub(crate) fn await_file(&self, path: &str, expected: &str) {
        until(|| (self.read(path), self.events()), |(found, _)| found == expected);
    }
}
