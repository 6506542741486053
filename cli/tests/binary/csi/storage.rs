//! A cluster with the test driver's storage, and the check that nothing is left behind.

use std::cell::Cell;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;
use std::time::Duration;

use serde_json::{Value, json};

use super::jobs::{self, MULTI, SINGLE};
use crate::cluster::{get, running};
use crate::process::{Finished, binary, eventually, nomadctl, run};
use crate::separate::Hosts;
use crate::work_dir::WorkDir;

/// The directory with the programs `csi-driver` and `mock`.
pub(crate) static PROGRAMS: LazyLock<PathBuf> = LazyLock::new(|| {
    let dir = Path::new(env!("CARGO_TARGET_TMPDIR")).join("csi/");
    let mut build = Command::new("go");
    build.current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../testdata/csi-driver")).env("CGO_ENABLED", "0");
    run(build.args(["build", "-buildvcs=false", "-o"]).arg(&dir).arg("./...")).expect(0);
    dir
});

/// Waits for a condition; in the long mode, for longer than a call to a plugin may hang.
#[track_caller]
pub(super) fn until(mut holds: impl FnMut() -> bool) {
    eventually(Duration::from_secs(if super::is_long() { 200 } else { 60 }), || holds().then_some(()));
}

#[track_caller]
pub(super) fn assert_has(text: &str, part: &str) {
    assert!(text.contains(part), "no {part:?} in:\n{text}");
}

/// Asserts that a command failed for a reason.
#[track_caller]
pub(super) fn assert_refused(command: Finished, reason: &str) {
    assert_has(&command.stderr, reason);
    command.expect(1);
}

pub(super) struct Storage {
    pub(super) hosts: Hosts,
    /// The server that is asked.
    pub(super) server: Cell<usize>,
    clients: usize,
}

impl Storage {
    /// A cluster whose nodes are not given up while a test restarts their agents.
    pub(super) fn new(servers: usize, clients: usize) -> Self {
        Self::with(servers, clients, "60s", None)
    }

    pub(super) fn with(servers: usize, clients: usize, grace: &str, docker: Option<&str>) -> Self {
        LazyLock::force(&PROGRAMS);
        let dir = WorkDir::new("csi");
        fs::create_dir(dir.path().join("storage")).unwrap();
        let none = dir.path().join("none").display().to_string();
        let endpoint = docker.map_or_else(|| format!("unix://{none}"), str::to_owned);
        let client = format!(
            r#"plugin "docker" {{ config {{
  endpoint = "{endpoint}"
  allow_caps = ["chown", "dac_override", "fowner", "sys_admin"]
  volumes {{ enabled = true }}
  gc {{ image = false }}
}} }}
plugin "nomad-driver-podman" {{ config {{ socket_path = "unix://{none}" }} }}
client {{ options {{ "driver.allowlist" = "raw_exec,exec,docker" }}"#
        );
        let edit = |part: String| part.replace("\"2s\"", &format!("{grace:?}")).replace("client {", &client);
        Self {
            hosts: Hosts::configured(binary(), dir, (servers, clients), edit),
            server: Cell::new(0),
            clients,
        }
    }

    pub(super) fn address(&self) -> String {
        self.hosts.http(self.server.get())
    }

    pub(super) fn get(&self, path: &str) -> Value {
        get(&self.address(), path)
    }

    /// Runs a command whose arguments have no spaces.
    pub(super) fn cli(&self, line: &str) -> Finished {
        nomadctl(&self.address(), &line.split(' ').collect::<Vec<_>>())
    }

    /// A file in the driver's storage directory.
    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.hosts.dir().join("storage").join(name)
    }

    pub(super) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap_or_default()
    }

    /// The requests that the driver got for a method.
    pub(super) fn calls(&self, method: &str) -> Vec<String> {
        self.read("calls").lines().filter(|line| line.starts_with(method)).map(str::to_owned).collect()
    }

    /// Says what the driver does with the next calls of a method.
    pub(super) fn inject(&self, method: &str, faults: &str) {
        fs::write(self.path(&format!("faults/{method}")), faults).unwrap();
    }

    pub(super) fn submit(&self, job: &Value) -> Finished {
        let file = self.hosts.dir().join("job.json");
        fs::write(&file, json!({ "Job": job }).to_string()).unwrap();
        self.cli(&format!("job run -detach -json {}", file.display()))
    }

    /// Runs the driver on every node.
    pub(super) fn plugin(&self, kind: &str, flags: &[&str]) {
        let storage = self.path("").display().to_string();
        let args = [&["-storage", &storage, "-node", "${node.unique.name}"], flags].concat();
        let config = json!({ "command": PROGRAMS.join("csi-driver"), "args": args });
        self.submit(&jobs::plugin(kind, "raw_exec", &config)).expect(0);
        self.await_plugins(if kind == "node" { "NodesHealthy" } else { "ControllersHealthy" });
    }

    pub(super) fn await_plugins(&self, count: &str) {
        until(|| self.get("/v1/plugin/csi/local")[count] == self.clients);
    }

    /// Creates or registers a volume, with further lines in its file.
    pub(super) fn volume(&self, verb: &str, id: &str, lines: &str) -> Finished {
        let file = self.hosts.dir().join("volume.hcl");
        let modes = [SINGLE, MULTI].map(|mode| capability(mode, "file-system")).concat();
        fs::write(&file, format!("id = {id:?}\ntype = \"csi\"\nplugin_id = \"local\"\n{lines}\n{modes}"))
            .unwrap();
        self.cli(&format!("volume {verb} {}", file.display()))
    }

    pub(super) fn allocs(&self, job: &str) -> Vec<Value> {
        self.list(&format!("/v1/job/{job}/allocations"))
    }

    pub(super) fn list(&self, path: &str) -> Vec<Value> {
        let mut answer = Value::Null;
        until(|| {
            answer = self.get(path);
            answer.is_array()
        });
        answer.as_array().unwrap().clone()
    }

    /// Waits for a running allocation of a job, other than `old`.
    pub(super) fn running(&self, job: &str, old: &Value) -> Value {
        let mut found = None;
        until(|| {
            found = running(&self.address(), job).into_iter().find(|alloc| alloc["ID"] != old["ID"]);
            found.is_some()
        });
        found.unwrap()
    }

    /// Waits until all allocations of a job have ended, and returns the first.
    pub(super) fn ended(&self, job: &str) -> Value {
        until(|| self.allocs(job).iter().map(has_ended).min() == Some(true));
        self.allocs(job).remove(0)
    }

    /// Runs a batch job to its successful end and returns its output.
    pub(super) fn output(&self, job: &Value) -> String {
        self.submit(job).expect(0);
        let alloc = self.ended(job["ID"].as_str().unwrap());
        let errors = || self.cli(&format!("alloc logs -stderr {}", id(&alloc))).stdout;
        assert_eq!(alloc["ClientStatus"], "complete", "{}", errors());
        self.cli(&format!("alloc logs {}", id(&alloc))).expect(0)
    }

    pub(super) fn stop(&self, job: &str) {
        self.cli(&format!("job stop -detach {job}")).expect(0);
        self.ended(job);
    }

    /// The lines of the mount table that are volumes.
    pub(super) fn mounts(&self) -> Vec<String> {
        let table = fs::read_to_string("/proc/self/mounts").unwrap();
        let is_volume =
            |line: &&str| line.contains(self.hosts.dir().to_str().unwrap()) && line.contains("/client/csi/");
        table.lines().filter(is_volume).map(str::to_owned).collect()
    }

    /// Waits until nothing is published, mounted or attached, and checks that the driver saw no broken rule.
    pub(super) fn released(&self) {
        for volume in self.list("/v1/volumes?type=csi") {
            let path = format!("/v1/volume/csi/{}", text::percent_encode(id(&volume)));
            until(|| self.get(&path)["Publications"] == json!([]));
        }
        until(|| self.mounts().is_empty() && self.find(".*/client/csi/.*/(staging|per-alloc)").is_empty());
        assert_eq!(self.read("violations"), "");
        let state: Value = serde_json::from_str(&self.read("state.json")).unwrap_or_default();
        for (id, volume) in state["Volumes"].as_object().into_iter().flatten() {
            assert!(
                ["Attached", "Staged", "Targets"].iter().all(|key| volume[key] == json!({})),
                "{id}: {volume}"
            );
        }
    }

    /// The same, then stops the plugins and checks that the clients keep no directory and no record.
    pub(super) fn finish(mut self) {
        self.released();
        for job in self.list("/v1/jobs").iter().filter(|job| job["Type"] == "system") {
            self.cli(&format!("job stop -detach {}", id(job))).expect(0);
        }
        until(|| self.list("/v1/plugins?type=csi").is_empty());
        until(|| {
            self.cli("system gc");
            self.find(".*/client-[0-9]/(alloc|client/csi/plugins)/[^/]*").is_empty()
        });
        for name in (0..self.clients).map(|number| format!("client-{number}")) {
            self.hosts.stop_client(&name);
            let kept = client::kept_state(&self.hosts.dir().join(name).join("client")).unwrap();
            assert_eq!(kept["CSIMounts"], json!({}));
        }
    }

    fn find(&self, pattern: &str) -> String {
        run(Command::new("find").arg(self.hosts.dir()).args(["-regextype", "egrep", "-regex", pattern]))
            .stdout
    }
}

impl Drop for Storage {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            return;
        }
        eprintln!(
            "violations: {}\nmounts: {:#?}\nlast calls, newest first:",
            self.read("violations"),
            self.mounts()
        );
        self.read("calls").lines().rev().take(12).for_each(|call| eprintln!("  {call}"));
        for alloc in self.get("/v1/allocations").as_array().into_iter().flatten() {
            eprintln!("{} {}: {}", alloc["Name"], alloc["ClientStatus"], events(alloc));
        }
        for image in fs::read_dir(self.path("volumes")).into_iter().flatten().flatten() {
            let devices = run(Command::new("losetup").args(["-nO", "NAME", "-j"]).arg(image.path())).stdout;
            run(Command::new("losetup").arg("--detach").args(devices.lines()));
        }
    }
}

pub(super) fn capability(access: &str, attachment: &str) -> String {
    format!("capability {{\naccess_mode = {access:?}\nattachment_mode = {attachment:?}\n}}\n")
}

pub(super) fn id(object: &Value) -> &str {
    object["ID"].as_str().unwrap()
}

/// The messages of an allocation's task events.
pub(super) fn events(alloc: &Value) -> String {
    let all = alloc["TaskStates"]["t"]["Events"].as_array().into_iter().flatten();
    all.filter_map(|event| event["DisplayMessage"].as_str()).collect::<Vec<_>>().join(" | ")
}

fn has_ended(alloc: &Value) -> bool {
    matches!(alloc["ClientStatus"].as_str(), Some("complete" | "failed" | "lost"))
}
