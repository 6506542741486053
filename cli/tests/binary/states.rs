//! A client agent that is killed while its allocations are in every state they can be in: the next one goes on, and no
//! task runs twice.

use std::collections::BTreeMap;
use std::io::{Read, Write};
use std::net::TcpListener;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use serde_json::Value;

use crate::cluster::{SETTLE, get};
use crate::process::{eventually, is_alive, nomadctl, signal};
use crate::separate::Hosts;

/// A job for each state that lasts: the script of its task, what its group has beside, and what the task has.
const STATES: [(&str, &str, &str, &str); 5] = [
    ("running", RUNS, "", ""),
    ("artifact", RUNS, "", r#"artifact { source = "http://127.0.0.1:PORT/file" }"#),
    ("template", RUNS, "", TEMPLATE),
    ("prestart", RUNS, BEFORE, ""),
    ("stopping", STOPS, "", ""),
];
const RUNS: &str = "echo $$; exec sleep 900";
const STOPS: &str =
    "trap 'touch $NOMAD_ALLOC_DIR/reached; WAIT; exit 0' INT; echo $$; while :; do sleep 0.05; done";
const WAIT: &str = "while ! [ -e $NOMAD_ALLOC_DIR/end ]; do sleep 0.05; done";
/// Waits for a variable.
const TEMPLATE: &str = r#"template {
        data        = "{{ with nomadVar \"nomad/jobs/template\" }}{{ .x }}{{ end }}"
        destination = "local/out"
        change_mode = "noop"
      }"#;
/// A task that runs before the other.
const BEFORE: &str = r#"task "before" {
      driver = "raw_exec"
      lifecycle { hook = "prestart" }
      config {
        command = "/bin/sh"
        args    = ["-c", "touch $NOMAD_ALLOC_DIR/reached; WAIT"]
      }
      resources {
        cpu    = 10
        memory = 16
      }
    }"#;
/// Leaves so much data that moving it takes a while.
const MOVES: &str = "[ -e $NOMAD_ALLOC_DIR/data/kept ] || truncate -s 512M $NOMAD_ALLOC_DIR/data/kept; \
                     echo $$; exec sleep 900";

/// Its allocation leaves once it is healthy, and takes its data along.
const DISK: &str = r#"update { min_healthy_time = "1s" }
    ephemeral_disk {
      sticky  = true
      migrate = true
      size    = 1000
    }"#;

/// The file of a job of one task.
fn job(id: &str, group: &str, driver: &str, config: &str, more: &str) -> String {
    format!(
        r#"job "{id}" {{
  group "g" {{
    {group}
    task "t" {{
      driver       = "{driver}"
      kill_timeout = "30s"
      config {{
        {config}
      }}
      resources {{
        cpu    = 10
        memory = 16
      }}
      {more}
    }}
  }}
}}
"#
    )
}

fn shell(script: &str) -> String {
    format!("command = \"/bin/sh\"\nargs = [\"-c\", {script:?}]")
}

/// Serves a file, but never to the first who asks, of whom it tells.
fn serve(asked: Arc<AtomicBool>) -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    std::thread::spawn(move || {
        let (_first, _) = listener.accept().unwrap();
        asked.store(true, Ordering::Relaxed);
        for mut stream in listener.incoming().flatten() {
            // Whoever hangs up asks again.
            let _ = stream.set_read_timeout(Some(Duration::from_secs(5)));
            let _ = stream.read(&mut [0; 4_096]);
            let _ = stream.write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: close\r\n\r\nhi");
        }
    });
    port
}

/// Two client agents; all allocations end up on the first.
struct Cluster {
    hosts: Hosts,
    address: String,
}

impl Cluster {
    fn nomadctl(&self, args: &[&str]) -> String {
        nomadctl(&self.address, args).expect(0)
    }

    fn run(&self, id: &str, text: &str) {
        let file = self.hosts.dir().join(format!("{id}.nomad.hcl"));
        std::fs::write(&file, text).unwrap();
        self.nomadctl(&["job", "run", "-detach", file.to_str().unwrap()]);
    }

    fn node(&self, name: &str) -> String {
        let nodes = get(&self.address, "/v1/nodes");
        let node = nodes.as_array().unwrap().iter().find(|node| node["Name"] == name).unwrap();
        node["ID"].as_str().unwrap().to_owned()
    }

    /// The newest allocation of a job on a client.
    fn alloc(&self, job: &str, client: &str) -> Option<Value> {
        let allocs = get(&self.address, &format!("/v1/job/{job}/allocations"));
        let here = allocs.as_array()?.iter().filter(|alloc| alloc["NodeName"] == client);
        here.max_by_key(|alloc| alloc["CreateIndex"].as_u64()).cloned()
    }

    fn await_status(&self, job: &str, client: &str, status: &str) -> Value {
        eventually(SETTLE, || self.alloc(job, client).filter(|alloc| alloc["ClientStatus"] == status))
    }

    fn path(&self, job: &str, path: &str) -> PathBuf {
        let alloc = self.alloc(job, FIRST).unwrap();
        self.hosts.dir().join(FIRST).join("alloc").join(alloc["ID"].as_str().unwrap()).join(path)
    }

    fn await_file(&self, job: &str, path: &str) {
        eventually(SETTLE, || self.alloc(job, FIRST).filter(|_| self.path(job, path).exists()));
    }
}

/// The file with the task's output: its pid, once.
const PRINTED: &str = "alloc/logs/t.stdout.0";
/// Time in which half a gigabyte moves from one client to the other, also on a busy host.
const COPIED: Duration = Duration::from_secs(150);
const FIRST: &str = "client-0";
const SECOND: &str = "client-1";

/// Seven allocations, each stuck in another state, outlive one `kill -9`.
pub(crate) fn killed_in_every_state() {
    let hosts = Hosts::new("states", 1, 2);
    let mut cluster = Cluster { address: hosts.http(0), hosts };
    let (first, second) = (cluster.node(FIRST), cluster.node(SECOND));
    cluster.nomadctl(&["node", "eligibility", "-disable", &first]);
    cluster.run("migrating", &job("migrating", DISK, "raw_exec", &shell(MOVES), ""));
    cluster.await_status("migrating", SECOND, "running");
    cluster.nomadctl(&["node", "eligibility", "-enable", &first]);
    cluster.nomadctl(&["node", "eligibility", "-disable", &second]);

    let asked = Arc::new(AtomicBool::new(false));
    let port = serve(Arc::clone(&asked)).to_string();
    for (state, script, group, task) in STATES {
        let text = job(state, group, "raw_exec", &shell(script), task);
        cluster.run(state, &text.replace("WAIT", WAIT).replace("PORT", &port));
    }
    eventually(SETTLE, || asked.load(Ordering::Relaxed).then_some(()));
    eventually(SETTLE, || {
        cluster.alloc("template", FIRST).filter(|alloc| alloc["TaskStates"].to_string().contains("Missing"))
    });
    cluster.await_file("prestart", "alloc/reached");
    cluster.await_status("running", FIRST, "running");
    cluster.await_status("stopping", FIRST, "running");
    // The shell prints its pid once it has set its trap.
    eventually(SETTLE, || {
        std::fs::metadata(cluster.path("stopping", PRINTED)).ok().filter(|log| log.len() > 0)
    });
    cluster.nomadctl(&["job", "stop", "-detach", "stopping"]);
    cluster.await_file("stopping", "alloc/reached");
    let blocks = "start_block_for = \"5s\"\nrun_for = \"1h\"";
    cluster.run("starting", &job("starting", "", "mock_driver", blocks, ""));
    cluster.await_file("starting", "t/local");
    cluster.nomadctl(&["node", "drain", "-enable", "-yes", "-detach", &second]);
    cluster.await_status("migrating", SECOND, "complete");
    // Who has the data stands still while the other one dies.
    let lender = cluster.hosts.client_pid(SECOND);
    signal(lender, "STOP");
    cluster.hosts.kill_client(FIRST);
    signal(lender, "CONT");

    let waits = ["artifact", "template", "prestart", "starting", "migrating"];
    let before: BTreeMap<&str, Value> =
        waits.into_iter().map(|job| (job, cluster.alloc(job, FIRST).unwrap())).collect();
    for job in waits {
        assert!(!cluster.path(job, PRINTED).exists(), "{job} went on too early");
    }
    cluster.hosts.start_client(FIRST);
    cluster.nomadctl(&["var", "put", "nomad/jobs/template", "x=1"]);
    std::fs::write(cluster.path("prestart", "alloc/end"), "").unwrap();
    std::fs::write(cluster.path("stopping", "alloc/end"), "").unwrap();
    for (job, alloc) in &before {
        let runs = || cluster.alloc(job, FIRST).filter(|alloc| alloc["ClientStatus"] == "running");
        let now = eventually(COPIED, runs);
        assert_eq!(now["ID"], alloc["ID"], "{job} was replaced");
    }
    cluster.await_status("stopping", FIRST, "complete");
    for job in ["running", "artifact", "template", "prestart", "migrating", "stopping"] {
        let read = || std::fs::read_to_string(cluster.path(job, PRINTED)).ok();
        let printed = eventually(SETTLE, || read().filter(|text| text.ends_with('\n')));
        let pids: Vec<u32> = printed.lines().map(|line| line.parse().unwrap()).collect();
        assert_eq!(pids.len(), 1, "{job} ran once: {printed}");
        assert_eq!(is_alive(pids[0]), job != "stopping", "{job}");
    }
    assert_eq!(cluster.path("migrating", "alloc/data/kept").metadata().unwrap().len(), 512 << 20);
    for job in STATES.map(|(state, ..)| state).into_iter().chain(["starting", "migrating"]) {
        cluster.nomadctl(&["job", "stop", "-purge", "-detach", job]);
    }
    eventually(SETTLE, || {
        let allocs = get(&cluster.address, "/v1/allocations");
        let over = |alloc: &Value| ["complete", "failed"].contains(&alloc["ClientStatus"].as_str().unwrap());
        allocs.as_array()?.iter().all(over).then_some(())
    });
    cluster.hosts.stop();
}
