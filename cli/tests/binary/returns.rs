//! Clients that were given up come back, after a cut link and after the death of their agent: of every instance of a job one
//! process is left on the host, the one that its `disconnect` block names, and the servers know it as running.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use serde_json::Value;

use crate::chance::Chance;
use crate::cluster::{SETTLE, task_processes};
use crate::process::{Running, binary, eventually, run};
use crate::wires::Wires;
use crate::work_dir::WorkDir;

/// The allocation that runs a job once the client is back.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Left {
    /// The process that ran there all the time.
    Original,
    /// The one that replaced it.
    Replacement,
    Nobody,
}

/// The fate of a job while its client is away.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Meanwhile {
    Replaced,
    /// Its group waits for the client.
    Missed,
    /// Replaced, then stopped.
    Stopped,
    /// Replaced, then stopped and forgotten.
    Purged,
}

/// Job, what its group says of clients that are away, what happens meanwhile, and who is left.
const CASES: [(&str, &[&str], Meanwhile, Left); 10] = [
    ("plain", &[], Meanwhile::Replaced, Left::Replacement),
    ("lost", &["lost_after = \"1s\""], Meanwhile::Replaced, Left::Replacement),
    ("stops", &["stop_on_client_after = \"1s\""], Meanwhile::Replaced, Left::Replacement),
    ("waits", &[PATIENT, "replace = false"], Meanwhile::Missed, Left::Original),
    ("best", &[PATIENT], Meanwhile::Replaced, Left::Original),
    ("original", &[PATIENT, "reconcile = \"keep_original\""], Meanwhile::Replaced, Left::Original),
    ("longest", &[PATIENT, "reconcile = \"longest_running\""], Meanwhile::Replaced, Left::Original),
    ("other", &[PATIENT, "reconcile = \"keep_replacement\""], Meanwhile::Replaced, Left::Replacement),
    ("stopped", &[], Meanwhile::Stopped, Left::Nobody),
    ("purged", &[], Meanwhile::Purged, Left::Nobody),
];
const PATIENT: &str = "lost_after = \"10m\"";

/// Clients that go away: one loses its link, the agent of the other one is killed.
const ABSENT: [&str; 2] = ["cut", "killed"];
const SERVER: &str = "10.77.0.10";

/// A server and three clients, each on a host of its own; the cable leads to the client `cut`.
struct World {
    agents: BTreeMap<&'static str, Running>,
    wires: Wires,
    dir: WorkDir,
}

impl World {
    fn new() -> Self {
        let dir = WorkDir::new("returns");
        for args in
            [["ca", "create", "-days=2"], ["cert", "create", "-server"], ["cert", "create", "-client"]]
        {
            run(Command::new(binary()).arg("tls").args(args).current_dir(dir.path())).expect(0);
        }
        let mut world = Self { wires: Wires::new(), dir, agents: BTreeMap::new() };
        let server = r#"server { enabled = true bootstrap_expect = 1 heartbeat_grace = "2s" failover_heartbeat_ttl = "10s" }"#;
        let client = format!(
            "client {{ enabled = true servers = [\"{SERVER}\"] network_interface = \"eth0\" }}\n\
             plugin \"raw_exec\" {{ config {{ enabled = true }} }}"
        );
        let client = client.as_str();
        for (name, side, last, part) in [
            ("server", 0, 10, server),
            ("cut", 1, 11, client),
            ("killed", 0, 12, client),
            ("steady", 0, 13, client),
        ] {
            world.wires.host(name, side, last);
            world.configure(name, last, part);
            world.start(name);
        }
        eventually(SETTLE, || {
            let nodes = world.get("/v1/nodes");
            (nodes.as_array()?.iter().filter(|node| node["Status"] == "ready").count() == 3).then_some(())
        });
        world
    }

    fn configure(&self, name: &str, last: u8, part: &str) {
        let (dir, role) = (self.dir.path().display(), if name == "server" { "server" } else { "client" });
        let text = format!(
            r#"name = "{name}"
data_dir = "{dir}/{name}"
bind_addr = "10.77.0.{last}"
tls {{
  rpc = true
  ca_file = "{dir}/nomad-agent-ca.pem"
  cert_file = "{dir}/global-{role}-nomad.pem"
  key_file = "{dir}/global-{role}-nomad-key.pem"
}}
{part}
"#
        );
        self.dir.write(&format!("{name}.hcl"), &text);
    }

    fn start(&mut self, name: &'static str) {
        let config = format!("{name}.hcl");
        let running = self.wires.start(name, self.dir.path(), &["agent", "-config", &config]);
        self.agents.insert(name, running);
    }

    fn get(&self, path: &str) -> Value {
        let url = format!("http://{SERVER}:4646{path}");
        let done = self.wires.run("server", Path::new("curl"), &["-sS", "--max-time", "10", &url], &[]);
        serde_json::from_str(&done.stdout).unwrap_or(Value::Null)
    }

    fn nomadctl(&self, args: &[&str]) {
        let address = format!("http://{SERVER}:4646");
        self.wires.run("server", &binary(), args, &[("NOMAD_ADDR", &address)]).expect(0);
    }

    /// The allocations that the servers take for running and healthy, by job.
    fn running(&self) -> BTreeMap<String, BTreeSet<String>> {
        let allocs = self.get("/v1/allocations");
        let runs = |one: &&Value| {
            let wanted = one["ClientStatus"] == "running" && one["DesiredStatus"] == "run";
            wanted && one["DeploymentStatus"]["Healthy"] == true
        };
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let mut found: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for one in allocs.as_array().into_iter().flatten().filter(runs) {
            found.entry(text(&one["JobID"])).or_default().insert(text(&one["ID"]));
        }
        found
    }
}

/// Name of a job, which nobody else on this machine has.
fn job(client: &str, case: &str) -> String {
    format!("{client}-{case}-{}", std::process::id())
}

/// A job of one process that prefers a client.
fn text(client: &str, case: &str, disconnect: &[&str]) -> String {
    let id = job(client, case);
    let disconnect = disconnect.join("\n");
    let disconnect =
        if disconnect.is_empty() { disconnect } else { format!("disconnect {{\n{disconnect}\n}}") };
    format!(
        r#"job "{id}" {{
  # A deployment that goes on would hold replacements back.
  update {{
    max_parallel = 0
  }}
  group "g" {{
    affinity {{
      attribute = "${{node.unique.name}}"
      value     = "{client}"
      weight    = 100
    }}
    {disconnect}
    # Known before the client goes, so that nothing is left to be reported by chance.
    migrate {{
      min_healthy_time = "0s"
    }}
    reschedule {{
      delay          = "5s"
      delay_function = "constant"
      unlimited      = true
    }}
    task "t" {{
      driver       = "raw_exec"
      kill_timeout = "1s"
      config {{
        command = "/bin/sleep"
        args    = ["900"]
      }}
      resources {{
        cpu    = 10
        memory = 10
      }}
    }}
  }}
}}
"#
    )
}

/// The processes of this test's jobs that live on this machine, whichever client has them: allocations by job, one for each
/// process.
fn processes() -> BTreeMap<String, Vec<String>> {
    let own = format!("-{}", std::process::id());
    let mut found: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for process in task_processes().into_iter().filter(|process| process.job.ends_with(&own)) {
        found.entry(process.job).or_default().push(process.alloc);
    }
    found
}

/// All cases at once, on both clients.
pub(crate) fn one_process_is_left() {
    let (mut world, mut chance) = (World::new(), Chance::new());
    let cases =
        || ABSENT.into_iter().flat_map(|client| CASES.map(|case| (job(client, case.0), client, case)));
    for (id, client, (name, disconnect, ..)) in cases() {
        let file = world.dir.write(&format!("{id}.nomad.hcl"), &text(client, name, disconnect));
        world.nomadctl(&["job", "run", "-detach", file.to_str().unwrap()]);
    }
    let first = eventually(SETTLE, || {
        let found = processes();
        let all = found.len() == cases().count() && found.values().all(|allocs| allocs.len() == 1);
        (all && world.running().len() == found.len()).then_some(found)
    });

    for client in chance.shuffled(ABSENT) {
        match client {
            "cut" => world.wires.connect(false),
            _ => world.agents.get_mut(client).unwrap().kill(),
        }
        chance.pause(Duration::from_secs(1));
    }
    let replaced: Vec<String> =
        cases().filter(|(_, _, case)| case.2 != Meanwhile::Missed).map(|(id, ..)| id).collect();
    eventually(SETTLE, || {
        let running = world.running();
        let is_new = |id: &String| running.get(id).is_some_and(|now| !now.contains(&first[id][0]));
        replaced.iter().all(is_new).then_some(())
    });
    for (id, _, (_, _, meanwhile, _)) in cases() {
        match meanwhile {
            Meanwhile::Stopped => world.nomadctl(&["job", "stop", "-detach", &id]),
            Meanwhile::Purged => world.nomadctl(&["job", "stop", "-purge", "-detach", &id]),
            Meanwhile::Replaced | Meanwhile::Missed => {}
        }
    }

    for client in chance.shuffled(ABSENT) {
        chance.pause(Duration::from_secs(1));
        match client {
            "cut" => world.wires.connect(true),
            _ => world.start(client),
        }
    }
    // What is wrong in the end, for whoever reads the failure.
    let wrong = || {
        let (alive, known) = (processes(), world.running());
        let is_right = |id: &String, left: Left| {
            let alive = alive.get(id).map(Vec::as_slice).unwrap_or_default();
            let right = match (left, alive) {
                (Left::Nobody, []) => true,
                (Left::Original, [one]) => *one == first[id][0],
                (Left::Replacement, [one]) => *one != first[id][0],
                _ => false,
            };
            right && known.get(id).into_iter().flatten().eq(alive)
        };
        let wrong = cases().filter(|(id, _, case)| !is_right(id, case.3));
        wrong
            .map(|(id, _, case)| {
                format!("{id}: {:?}, processes {:?}, known {:?}", case.3, alive.get(&id), known.get(&id))
            })
            .collect::<Vec<String>>()
    };
    let deadline = std::time::Instant::now() + SETTLE;
    while !wrong().is_empty() {
        assert!(std::time::Instant::now() < deadline, "{:#?}\nat first {first:#?}", wrong());
        std::thread::sleep(std::time::Duration::from_millis(100));
    }
    for (id, ..) in cases().filter(|(_, _, case)| case.2 != Meanwhile::Purged) {
        world.nomadctl(&["job", "stop", "-purge", "-detach", &id]);
    }
    eventually(SETTLE, || processes().is_empty().then_some(()));
}
