//! A cluster for the browser to look at, and jobs for it.

use std::process::Command;
use std::sync::LazyLock;
use std::time::Duration;

use serde_json::{Value, json};

use super::patience;
use crate::cluster::{DevCluster, SETTLE, free_port};
use crate::process::{Running, binary, eventually, run, try_signal};
use crate::shell_job::{Lines, shell_job};
use crate::work_dir::WorkDir;

static HTTP: LazyLock<ureq::Agent> = LazyLock::new(client);

/// An HTTP client with connections of its own.
fn client() -> ureq::Agent {
    let config = ureq::Agent::config_builder().proxy(None).http_status_as_error(false);
    let config = config.max_idle_connections(64).max_idle_connections_per_host(64);
    config.timeout_global(Some(Duration::from_secs(120))).build().into()
}

/// Sends JSON and returns JSON; any status but 200 is an error.
pub(super) fn http(method: &str, url: &str, token: &str, body: &Value) -> Result<Value, String> {
    let request = ureq::http::Request::builder().method(method).uri(url).header("X-Nomad-Token", token);
    let sent = match body {
        Value::Null => HTTP.run(request.body(()).unwrap()),
        body => HTTP.run(request.body(body.to_string()).unwrap()),
    };
    let mut response = sent.map_err(|error| error.to_string())?;
    let text = response.body_mut().read_to_string().map_err(|error| error.to_string())?;
    if response.status() == 200 { Ok(serde_json::from_str(&text).unwrap_or_default()) } else { Err(text) }
}

/// A service whose task runs a shell script, with further lines for its group and its task.
pub(super) fn job(id: &str, script: &str, group: &str, task: &str) -> String {
    shell_job(id, script, Lines { job: &format!("{UPDATE}\n  }}"), group, task })
}

/// The start of the block of [`job`] that batch jobs replace.
pub(super) const UPDATE: &str = "update {\n    min_healthy_time = \"100ms\"";
pub(super) const TICKING: &str = "i=0; while sleep 0.5; do i=$((i+1)); echo tick $i; done";
pub(super) const CRASHING: &str = "echo 'listen :8080: address already in use' >&2; exit 3";
pub(super) const TOO_LARGE: &str = "resources {\n cpu = 50\n memory = 4000000\n}";
pub(super) const ACTION: &str =
    "action \"greet\" {\n command = \"/bin/sh\"\n args = [\"-c\", \"echo sum $((40+2))\"]\n}";

/// A parameterized job that prints its payload and its metadata.
pub(super) fn parameterized() -> String {
    let script = "cat local/input; echo \" for $NOMAD_META_customer\"";
    let head = "type = \"batch\"\n  parameterized {\n meta_required = [\"customer\"]";
    job("report", script, "", "dispatch_payload {\n file = \"input\"\n}").replace(UPDATE, head)
}

/// The request for a job whose tasks are simulated.
pub(super) fn mock_job(id: &str, count: usize) -> Value {
    let task = json!({
        "Name": "t", "Driver": "mock_driver", "Config": { "run_for": "2h" }, "Resources": { "CPU": 100, "MemoryMB": 64 },
    });
    let group = json!({ "Name": "g", "Count": count, "Tasks": [task], "Update": { "MaxParallel": 0 } });
    json!({ "Job": { "ID": id, "TaskGroups": [group] } })
}

/// Registers such a job.
pub(super) fn register_mock(address: &str, token: &str, id: &str, count: usize) {
    let body = mock_job(id, count);
    // An overloaded server asks its callers to try again.
    eventually(SETTLE, || http("POST", &format!("{address}/v1/jobs"), token, &body).ok());
}

pub(super) struct Site {
    pub(super) cluster: DevCluster,
    /// A management token, if ACLs are enabled.
    pub(super) token: String,
}

impl Site {
    pub(super) fn dev(args: &str) -> Self {
        let (dir, port) = (WorkDir::new("web"), free_port());
        let args = format!("dev -http-port {port} {args}");
        let mut process = Running::start(dir.path(), &args.split(' ').collect::<Vec<_>>());
        process.await_line("is ready", patience());
        let address = format!("http://127.0.0.1:{port}");
        Self { cluster: DevCluster { process, address, dir }, token: String::new() }
    }

    pub(super) fn small() -> Self {
        Self::dev("-servers 1 -clients 1")
    }

    /// One agent with a configuration.
    pub(super) fn agent(config: &str) -> Self {
        let (dir, [port, rpc, serf]) = (WorkDir::new("web"), [(); 3].map(|()| free_port()));
        let ports = format!("ports {{\n http = {port}\n rpc = {rpc}\n serf = {serf}\n}}");
        dir.write("agent.hcl", &format!("name = \"one\"\n{ports}\n{config}\n"));
        let process = Running::start(dir.path(), &["agent", "-dev", "-config", "agent.hcl"]);
        let address = format!("http://127.0.0.1:{port}");
        let site = Self { cluster: DevCluster { process, address, dir }, token: String::new() };
        eventually(SETTLE, || site.api("GET", "/v1/agent/health", &Value::Null).ok());
        site
    }

    pub(super) fn with_acls() -> Self {
        let mut site = Self::agent("acl { enabled = true }");
        let root = eventually(SETTLE, || site.api("POST", "/v1/acl/bootstrap", &json!({})).ok());
        site.token = text(&root["SecretID"]);
        let rules = r#"namespace "default" { policy = "read" capabilities = ["read-logs"] } node { policy = "read" }"#;
        site.post("/v1/acl/policy/readers", json!({ "Name": "readers", "Rules": rules }));
        site
    }

    pub(super) fn address(&self) -> &str {
        &self.cluster.address
    }

    pub(super) fn api(&self, method: &str, path: &str, body: &Value) -> Result<Value, String> {
        http(method, &format!("{}{path}", self.address()), &self.token, body)
    }

    pub(super) fn get(&self, path: &str) -> Value {
        self.api("GET", path, &Value::Null).unwrap_or_default()
    }

    pub(super) fn post(&self, path: &str, body: Value) -> Value {
        self.api("POST", path, &body).unwrap()
    }

    /// Waits until the API has a value at a JSON pointer, and returns the whole answer.
    #[track_caller]
    pub(super) fn await_value(&self, path: &str, pointer: &str, value: impl Into<Value>) -> Value {
        let value = value.into();
        eventually(patience(), || {
            Some(self.get(path)).filter(|answer| answer.pointer(pointer) == Some(&value))
        })
    }

    /// Waits until the scheduler has nothing left to do.
    pub(super) fn await_scheduler(&self) {
        self.await_value("/v1/evaluations/count?filter=Status%3D%3Dpending", "/Count", 0);
    }

    /// Runs the command line, and returns all that it printed.
    pub(super) fn cli(&self, args: &str) -> String {
        let mut command = Command::new(binary());
        command.args(args.split(' ')).env("NOMAD_ADDR", self.address()).env("NOMAD_TOKEN", &self.token);
        let done = run(command.current_dir(self.cluster.dir.path()));
        assert_eq!(done.code, 0, "{done:?}");
        done.stdout + &done.stderr
    }

    pub(super) fn run(&self, job: &str) {
        self.cluster.dir.write("job.hcl", job);
        self.cli("job run -detach job.hcl");
    }

    /// Runs a service until it is healthy, and returns the id of an allocation.
    pub(super) fn deploy(&self, id: &str, script: &str, group: &str, task: &str) -> String {
        self.run(&job(id, script, group, task));
        let path = format!("/v1/job/{}", text::percent_encode(id));
        self.await_value(&format!("{path}/deployment"), "/Status", "successful");
        text(&self.get(&format!("{path}/allocations"))[0]["ID"])
    }

    /// Registers many jobs, from several threads.
    pub(super) fn register_many(&self, prefix: &str, jobs: usize, count: usize) {
        const THREADS: usize = 16;
        let (address, token) = (self.address(), &self.token);
        std::thread::scope(|scope| {
            for first in 0..THREADS {
                let numbers = (first..jobs).step_by(THREADS);
                scope.spawn(move || {
                    numbers.for_each(|at| register_mock(address, token, &format!("{prefix}-{at:06}"), count))
                });
            }
        });
    }
}

impl Drop for Site {
    fn drop(&mut self) {
        // A dev cluster that is asked to end stops its tasks and removes its directory.
        try_signal(self.cluster.process.pid(), "TERM");
        self.cluster.process.ends_within(SETTLE);
        super::assert_goals();
    }
}

pub(super) fn text(value: &Value) -> String {
    value.as_str().unwrap_or_else(|| panic!("{value} is no text")).to_owned()
}
