//! Recorded requests to a node's client, sent to a dev cluster: through a server to the client's agent.
//!
//! Ids and directories are replaced; of figures only the names are compared.

use std::collections::BTreeSet;
use std::process::Command;
use std::time::Duration;

use serde_json::Value;

use crate::cluster::{DevCluster, SETTLE};
use crate::process::{eventually, run};

/// Jobs with the tasks of the recorded ones.
const JOBS: [&str; 2] = [
    r#"job "web" {
  group "front" {
    network {
      port "http" {}
    }
    service {
      name     = "web-http"
      provider = "nomad"
      port     = "http"
      check {
        name     = "up"
        type     = "http"
        path     = "/"
        interval = "1s"
        timeout  = "1s"
      }
      check {
        name     = "conn"
        type     = "tcp"
        interval = "1s"
        timeout  = "1s"
      }
    }
    task "server" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "cd local; echo hello from 1 > index.html; exec python3 -u -m http.server --bind 127.0.0.1 $NOMAD_PORT_http"]
      }
      action "hello" {
        command = "/bin/echo"
        args    = ["hello", "action"]
      }
    }
    task "main" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "echo key=teal > local/conf.ini; trap 'echo got-usr1' USR1; while true; do sleep 0.1; done"]
      }
    }
    task "prep" {
      driver = "raw_exec"
      lifecycle {
        hook = "prestart"
      }
      config {
        command = "/bin/echo"
        args    = ["prepared"]
      }
    }
  }
}
"#,
    r#"job "count" {
  type = "batch"
  group "work" {
    task "count" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "for i in 1 2 3 4 5; do echo line $i; done; echo done >&2"]
      }
    }
  }
}
"#,
];

/// Ids in the recordings of allocations that have ended; all others stand for the one that runs.
const ENDED: [&str; 2] = ["ec712b86-d3ec-6e89-bcad-974f71eef82b", "f2279ffc-8954-7bb8-adc4-fa572f787961"];
const RUNNING: [&str; 3] = [
    "4e879a97-08f1-1e13-5495-3c19386f3643",
    "5bf3e7be-9f03-277f-8c3e-ed6327c89861",
    "33791046-1de1-366d-442a-75492f558213",
];
const NODE: &str = "0d9bcedd-bc55-14ec-80b0-9877f7368a28";

/// Recordings whose answers are compared to the letter.
const EXACT: [&str; 36] = [
    "260-client-alloc-pause-bad",
    "254-client-metadata-put",
    "255-client-metadata-badkey",
    "258-client-metadata-empty",
    "261-client-gc",
    "264-logs-stdout-plain",
    "265-logs-stderr-plain",
    "267-logs-offset",
    "268-logs-origin-end",
    "270-logs-no-task",
    "271-logs-no-type",
    "273-logs-bad-type",
    "274-logs-task-missing",
    "276-logs-offset-bad",
    "277-logs-plain-bad",
    "279-logs-poststart-task",
    "285-fs-ls-404",
    "286-fs-ls-alloc404",
    "289-fs-stat-nopath",
    "291-fs-cat-404",
    "292-fs-cat-secret",
    "294-fs-readat-nooffset",
    "295-fs-readat-end",
    "297-fs-cat-dir",
    "298-fs-bad-sub",
    "300-fs-cat-pod",
    "301-fs-stat-404",
    "303-fs-stream",
    "305-fs-stream-origin",
    "583-allocw-signal",
    "584-allocw-signal-bad",
    "587-allocw-restart-badtask",
    "589-allocw-restart-dead",
    "590-allocw-restart-404",
    "595-allocw-signal-empty",
    "596-allocw-gc",
];

/// Recordings of figures: only names are compared.
const SHAPES: [&str; 10] = [
    "249-client-alloc-stats-task",
    "245-client-stats",
    "246-client-stats-node",
    "248-client-alloc-stats",
    "251-client-alloc-checks",
    "153-alloc-checks",
    "252-client-metadata",
    "282-fs-ls-root",
    "283-fs-ls-task",
    "288-fs-stat-dir",
];

/// A cluster that runs the recorded jobs.
pub(crate) struct World {
    pub(crate) cluster: DevCluster,
    running: String,
    ended: String,
    node: String,
}

/// A recorded exchange.
pub(crate) struct Recording {
    pub(crate) name: String,
    document: Value,
}

impl Recording {
    pub(crate) fn load(name: &str) -> Self {
        let path = format!("{}/../testdata/api/{name}.json", env!("CARGO_MANIFEST_DIR"));
        let text = std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{path}: {error}"));
        Self { name: name.to_owned(), document: serde_json::from_str(&text).unwrap() }
    }

    pub(crate) fn request(&self) -> &Value {
        &self.document["request"]
    }

    pub(crate) fn response(&self) -> &Value {
        &self.document["response"]
    }
}

impl World {
    pub(crate) fn start(name: &str) -> Self {
        let cluster = DevCluster::start(name, &["-clients", "1"]);
        for (number, job) in JOBS.iter().enumerate() {
            let path = cluster.dir.path().join(format!("{number}.nomad.hcl"));
            std::fs::write(&path, job).unwrap();
            cluster.nomadctl(&["job", "run", "-detach", path.to_str().unwrap()]).expect(0);
        }
        let alloc = |job: &str, status: &str| {
            let found = cluster.get(&format!("/v1/job/{job}/allocations"));
            let found = found.as_array()?.iter().find(|alloc| alloc["ClientStatus"] == status)?.clone();
            Some((found["ID"].as_str()?.to_owned(), found["NodeID"].as_str()?.to_owned()))
        };
        let (running, node) = eventually(SETTLE, || alloc("web", "running"));
        let (ended, _) = eventually(SETTLE, || alloc("count", "complete"));
        // The tasks write their files soon after they are said to run.
        let stat = format!("/v1/client/fs/stat/{running}?path=");
        for file in ["server/local/index.html", "main/local/conf.ini"] {
            eventually(SETTLE, || {
                (cluster.get(&format!("{stat}{file}"))["Size"].as_u64()? > 0).then_some(())
            });
        }
        let checked = format!("/v1/client/allocation/{running}/checks");
        eventually(SETTLE, || cluster.get(&checked).to_string().contains("nomad: http ok").then_some(()));
        Self { cluster, running, ended, node }
    }

    /// The id of the allocation that runs.
    pub(crate) fn running(&self) -> &str {
        &self.running
    }

    /// Puts the ids of this cluster into a recorded path.
    pub(crate) fn path(&self, recording: &Recording) -> String {
        let mut path = recording.request()["path"].as_str().unwrap().replace(NODE, &self.node);
        for (ids, own) in [(&ENDED[..], &self.ended), (&RUNNING[..], &self.running)] {
            path = ids.iter().fold(path, |path, id| path.replace(id, own));
        }
        // The recorded agent was a client itself; here a server is asked.
        if matches!(path.as_str(), "/v1/client/stats" | "/v1/client/metadata") {
            path = format!("{path}?node_id={}", self.node);
        }
        path
    }

    /// Sends a recorded request; returns status and text.
    fn send(&self, recording: &Recording, seconds: &str) -> (u64, String) {
        let request = recording.request();
        let mut curl = Command::new("curl");
        curl.args(["-sS", "--max-time", seconds, "-w", "\n%{http_code}", "-X"]);
        curl.arg(request["method"].as_str().unwrap());
        if !request["body"].is_null() {
            curl.args(["-d", &request["body"].to_string()]);
        }
        let done = run(curl.arg(format!("{}{}", self.cluster.address, self.path(recording))));
        let (text, status) = done.stdout.rsplit_once('\n').unwrap_or_else(|| panic!("{done:?}"));
        (status.parse().unwrap(), text.to_owned())
    }
}

/// Replaces the directory before the id of an allocation, and the id.
fn placeless(text: &str) -> String {
    let words = text.split(' ').map(|word| {
        let parts: Vec<&str> = word.split('/').collect();
        match parts.iter().position(|part| part.len() == 36 && part.matches('-').count() == 4) {
            Some(at) if word.starts_with('/') => format!("ALLOC/{}", parts[at + 1..].join("/")),
            _ => word.to_owned(),
        }
    });
    words.collect::<Vec<_>>().join(" ")
}

/// The names in a document, with those above them.
fn names(value: &Value, path: &str, found: &mut BTreeSet<String>) {
    match value {
        Value::Array(items) => items.iter().for_each(|item| names(item, &format!("{path}[]"), found)),
        Value::Object(fields) => {
            for (name, value) in fields {
                // Pids, ids of checks and keys of metadata are data.
                let data = path.ends_with("Pids")
                    || path.ends_with("Meta")
                    || path.ends_with("Static")
                    || name.len() == 64;
                let path = if data { format!("{path}.*") } else { format!("{path}.{name}") };
                names(value, &path, found);
                found.insert(path);
            }
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

pub(crate) fn client_requests() {
    let mut world = World::start("recorded-client");
    let mut differences = Vec::new();
    let followed = Recording::load("280-logs-follow-framed");
    let (_, text) = world.send(&followed, "3");
    let want = followed.response()["body"].as_str().unwrap().trim_end_matches("{}");
    if !text.starts_with(want) || !text.ends_with("{}") {
        differences.push(format!("280-logs-follow-framed: {text}"));
    }
    for name in EXACT {
        let recording = Recording::load(name);
        let (status, text) = world.send(&recording, "10");
        let response = recording.response();
        let want = match &response["body"] {
            Value::String(text) => text.clone(),
            Value::Null => String::new(),
            json => json.to_string(),
        };
        let same = response["status"] == status && placeless(want.trim_end()) == placeless(text.trim_end());
        if !same {
            differences
                .push(format!("{name}: want {} {want:?}\n    got {status} {text:?}", response["status"]));
        }
    }
    for name in SHAPES {
        let recording = Recording::load(name);
        let mut want = BTreeSet::new();
        names(&recording.response()["body"], "", &mut want);
        // What single processes use is not measured, and nothing need be said of a node.
        want.retain(|name| {
            !(name.contains(".Pids.") || name.ends_with("Meta.*") || name.ends_with("Static.*"))
        });
        // A task that was just restarted has no figures for a moment.
        eventually(SETTLE, || {
            let (_, text) = world.send(&recording, "10");
            let mut got = BTreeSet::new();
            names(&serde_json::from_str(&text).unwrap_or_else(|_| text.clone().into()), "", &mut got);
            want.is_subset(&got).then_some(())
        });
    }
    assert!(differences.is_empty(), "{} differences:\n{}", differences.len(), differences.join("\n"));
    world.cluster.interrupt();
}

/// The silence on a web socket after which nothing more is expected, the same as during recording.
pub(crate) const SILENCE: Duration = Duration::from_secs(2);
