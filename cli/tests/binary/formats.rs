//! Stored data of released versions: log, keyring, client's and executors' state, and a saved state.

use std::path::Path;
use std::process::Command;

use serde_json::Value;

use crate::cluster::{SETTLE, free_port};
use crate::http::Request;
use crate::process::{Running, binary, eventually, run};
use crate::work_dir::WorkDir;

/// The first token of the stored cluster.
const TOKEN: &str = "11111111-2222-3333-4444-555555555555";
/// Fields that go on changing while an agent runs.
const MOVES: [&str; 15] = [
    "Index",
    "LastIndex",
    "ModifyIndex",
    "JobModifyIndex",
    "ModifyTime",
    "UpdateTime",
    "KnownLeader",
    "LastContact",
    "JobSummary",
    "Running",
    "Healthy",
    "Unhealthy",
    "Placed",
    "Events",
    "NextToken",
];

struct Keeper {
    process: Running,
    address: String,
}

impl Keeper {
    /// Starts an agent on a directory that an earlier version has left.
    fn start(dir: &Path) -> Self {
        let (http, rpc) = (free_port(), free_port());
        let config = format!(
            r#"name = "keeper"
data_dir = "{dir}"
bind_addr = "127.0.0.1"
ports {{ http = {http} rpc = {rpc} }}
server {{ enabled = true bootstrap_expect = 1 }}
client {{ enabled = true cpu_total_compute = 8000 memory_total_mb = 16000 }}
acl {{ enabled = true }}
plugin "raw_exec" {{ config {{ enabled = true }} }}
"#,
            dir = dir.display()
        );
        let file = dir.join("agent.hcl");
        std::fs::write(&file, config).unwrap();
        let process = Running::start(dir, &["agent", "-config", file.to_str().unwrap()]);
        Self { process, address: format!("http://127.0.0.1:{http}") }
    }

    fn ask(&self, method: &str, path: &str) -> Value {
        Request::new(method, &format!("{}{path}", self.address)).token(TOKEN).json()
    }

    /// Waits until the API says what it said when the data were stored.
    fn await_answers(&self, recorded: &Value) {
        let answers = recorded.as_object().unwrap();
        let deadline = std::time::Instant::now() + SETTLE;
        loop {
            let mut found = Vec::new();
            for (path, answer) in answers {
                let mut now = self.ask("GET", path);
                // Depending on the time of day, the stored periodic job has been launched since.
                if let Some(list) = now.as_array_mut() {
                    list.retain(|job| job["ParentID"] != "cron");
                }
                differences(answer, &now, path, &mut found);
            }
            if found.is_empty() {
                return;
            }
            assert!(std::time::Instant::now() < deadline, "{}", found.join("\n"));
            std::thread::sleep(std::time::Duration::from_millis(200));
        }
    }

    /// Ends everything that runs, and the agent.
    fn stop(mut self) {
        let jobs = self.ask("GET", "/v1/jobs?namespace=*");
        for job in jobs.as_array().unwrap() {
            let (id, namespace) = (job["ID"].as_str().unwrap(), job["Namespace"].as_str().unwrap());
            self.ask("DELETE", &format!("/v1/job/{id}?purge=true&namespace={namespace}"));
        }
        eventually(SETTLE, || {
            let allocs = self.ask("GET", "/v1/allocations?namespace=*");
            let over = |alloc: &Value| {
                ["complete", "failed", "lost"].contains(&alloc["ClientStatus"].as_str().unwrap_or(""))
            };
            allocs.as_array()?.iter().all(over).then_some(())
        });
        self.process.kill();
    }
}

/// Notes what was there and is gone or another now; further fields are no difference.
fn differences(old: &Value, new: &Value, at: &str, found: &mut Vec<String>) {
    match (old, new) {
        (Value::Object(old), Value::Object(new)) => {
            for (key, value) in old.iter().filter(|(key, _)| !MOVES.contains(&key.as_str())) {
                let new = new.get(key).unwrap_or(&Value::Null);
                differences(value, new, &format!("{at}.{key}"), found);
            }
        }
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() => {
            for (number, (old, new)) in old.iter().zip(new).enumerate() {
                differences(old, new, &format!("{at}[{number}]"), found);
            }
        }
        _ if old == new => {}
        // What the first release calls an algorithm is shown as the score of `binpack`.
        _ if (old, new) == (&"pack".into(), &"binpack".into()) && at.ends_with(".SchedulerAlgorithm") => {}
        // What is built in is as old as the first entry of the log.
        _ if (old, new) == (&0.into(), &1.into()) && at.ends_with("Index") => {}
        _ => found.push(format!("{at}: {old} became {new}")),
    }
}

/// An agent of this version goes on with the data directory of each release, and restores its snapshot.
pub(crate) fn released_data_open() {
    for release in ["c7db3fa", "f6d9b113", "209f1e68"] {
        open_data_of(release);
    }
}

fn open_data_of(release: &str) {
    let stored = format!("{}/../testdata/formats/{release}", env!("CARGO_MANIFEST_DIR"));
    let dir = WorkDir::new("formats");
    run(Command::new("tar").arg("xzf").arg(format!("{stored}/data.tar.gz")).arg("-C").arg(dir.path()))
        .expect(0);
    let recorded = std::fs::read_to_string(format!("{stored}/dump.json")).unwrap();
    let recorded: Value = serde_json::from_str(&recorded).unwrap();
    let keeper = Keeper::start(&dir.path().join("data"));
    keeper.await_answers(&recorded);

    keeper.ask("DELETE", "/v1/job/web?purge=true&namespace=team");
    eventually(SETTLE, || keeper.ask("GET", "/v1/job/web?namespace=team").is_null().then_some(()));
    let snapshot = format!("{stored}/state.snap");
    let restore = ["operator", "snapshot", "restore", &snapshot];
    run(Command::new(binary()).args(restore).env("NOMAD_ADDR", &keeper.address).env("NOMAD_TOKEN", TOKEN))
        .expect(0);
    keeper.await_answers(&recorded);
    keeper.stop();
}
