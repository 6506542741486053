//! Two regions of three servers and two clients each, every agent on a host of its own, one client behind NAT.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use serde_json::Value;

use crate::cluster::SETTLE;
use crate::process::{Finished, Over, Running, binary, eventually, run};
use crate::wires::Wires;
use crate::work_dir::WorkDir;

const REGIONS: [&str; 2] = ["east", "west"];
/// The time limit for a request to an unreachable region.
const PATIENCE: Duration = Duration::from_secs(12);
/// Threads that write into the other region while its leader dies.
const WRITERS: usize = 4;

/// Both regions, on ten hosts.
struct World {
    wires: Wires,
    dir: WorkDir,
    /// Behind a lock only so that writers of several threads can share the world.
    agents: Mutex<Vec<(String, Running)>>,
}

fn server(side: usize, number: usize) -> (String, u8) {
    (format!("{}-server-{number}", REGIONS[side]), u8::try_from(10 + 100 * side + number).unwrap())
}

impl World {
    fn new() -> World {
        let dir = WorkDir::new("regions");
        let tls = |args: &[&str]| {
            run(std::process::Command::new(binary()).args(args).current_dir(dir.path())).expect(0);
        };
        tls(&["tls", "ca", "create"]);
        for region in REGIONS {
            for role in ["-server", "-client", "-cli"] {
                tls(&["tls", "cert", "create", role, "-region", region]);
            }
        }
        let mut world = World { wires: Wires::new(), dir, agents: Mutex::default() };
        for side in [0, 1] {
            for number in 0..3 {
                let (name, last) = server(side, number);
                world.wires.host(&name, u8::try_from(side).unwrap(), last);
                // One neighbour and one server far away are enough: gossip knows the rest.
                let others =
                    format!("\"10.77.0.{}\", \"10.77.0.{}\"", server(side, 0).1, server(1 - side, 0).1);
                let part = format!(
                    "server {{ enabled = true bootstrap_expect = 3 server_join {{ retry_join = [{others}] retry_interval = \"1s\" }} }}"
                );
                world.start(&name, side, "server", &format!("10.77.0.{last}"), &part);
            }
            for number in 0..2 {
                let name = format!("{}-client-{number}", REGIONS[side]);
                let last = u8::try_from(20 + 100 * side + number).unwrap();
                let hidden = side == 1 && number == 1;
                let address = if hidden { "192.168.77.2".to_owned() } else { format!("10.77.0.{last}") };
                if hidden {
                    world.wires.hidden_host(&name, 1, last);
                } else {
                    world.wires.host(&name, u8::try_from(side).unwrap(), last);
                }
                let part = format!(
                    "client {{ enabled = true servers = [\"10.77.0.{}\", \"10.77.0.{}\"] network_interface = \"eth0\" cgroup_parent = \"nomad-{}-{name}\" }}\n\
                     plugin \"raw_exec\" {{ config {{ enabled = true }} }}",
                    server(side, 1).1,
                    server(side, 2).1,
                    std::process::id()
                );
                world.start(&name, side, "client", &address, &part);
            }
        }
        for (side, region) in REGIONS.into_iter().enumerate() {
            eventually(SETTLE, || {
                let nodes = world.get(side, 0, &format!("/v1/nodes?region={region}"));
                let ready = nodes.as_array()?.iter().filter(|node| node["Status"] == "ready").count();
                (ready == 2).then_some(())
            });
        }
        world
    }

    fn start(&mut self, name: &str, side: usize, role: &str, address: &str, part: &str) {
        let (dir, region) = (self.dir.path().display(), REGIONS[side]);
        let config = format!(
            r#"name = "{name}"
region = "{region}"
data_dir = "{dir}/{name}"
bind_addr = "{address}"
enable_debug = true
tls {{
  rpc = true
  ca_file = "{dir}/nomad-agent-ca.pem"
  cert_file = "{dir}/{region}-{role}-nomad.pem"
  key_file = "{dir}/{region}-{role}-nomad-key.pem"
}}
{part}
"#
        );
        let path = self.dir.write(&format!("{name}.hcl"), &config);
        let running = self.wires.start(name, self.dir.path(), &["agent", "-config", path.to_str().unwrap()]);
        self.agents.get_mut().push((name.to_owned(), running));
    }

    /// Asks the HTTP API of a server on its own host.
    fn get(&self, side: usize, number: usize, path: &str) -> Value {
        serde_json::from_str(&self.curl(side, number, &["-sS", "--max-time", "15"], path).stdout)
            .unwrap_or(Value::Null)
    }

    fn curl(&self, side: usize, number: usize, flags: &[&str], path: &str) -> Finished {
        let (name, last) = server(side, number);
        let url = format!("http://10.77.0.{last}:4646{path}");
        let words: Vec<&str> = flags.iter().copied().chain([url.as_str()]).collect();
        self.wires.run(&name, Path::new("curl"), &words, &[])
    }

    /// Runs the command line on the host of a server, over QUIC.
    fn nomadctl(&self, side: usize, number: usize, args: &[&str]) -> Finished {
        let (name, last) = server(side, number);
        let file = |name: String| self.dir.path().join(name).to_string_lossy().into_owned();
        let region = REGIONS[side];
        let (ca, cert, key) = (
            file("nomad-agent-ca.pem".to_owned()),
            file(format!("{region}-cli-nomad.pem")),
            file(format!("{region}-cli-nomad-key.pem")),
        );
        let address = format!("quic://10.77.0.{last}:4647");
        let env = [
            ("NOMAD_ADDR", address.as_str()),
            ("NOMAD_CACERT", &ca),
            ("NOMAD_CLIENT_CERT", &cert),
            ("NOMAD_CLIENT_KEY", &key),
        ];
        self.wires.run(&name, &binary(), args, &env)
    }

    /// Registers a job that does nothing at a server of one side for the region of the other; tells whether it was
    /// acknowledged.
    fn register(&self, side: usize, number: usize, region: &str, id: &str) -> bool {
        let body = format!(
            r#"{{"Job":{{"ID":"{id}","Type":"batch","Datacenters":["nowhere"],"TaskGroups":[{{"Name":"g","Tasks":[{{"Name":"t","Driver":"raw_exec","Config":{{"command":"/bin/true"}}}}]}}]}}}}"#
        );
        let flags =
            ["-sS", "--max-time", "15", "-o", "/dev/null", "-w", "%{http_code}", "-X", "PUT", "-d", &body];
        self.curl(side, number, &flags, &format!("/v1/jobs?region={region}")).stdout == "200"
    }

    fn running(&self, asked: usize, region: &str, job: &str) -> Vec<Value> {
        let allocs = self.get(asked, 0, &format!("/v1/job/{job}/allocations?region={region}"));
        allocs
            .as_array()
            .into_iter()
            .flatten()
            .filter(|one| one["ClientStatus"] == "running")
            .cloned()
            .collect()
    }
}

impl Drop for World {
    /// Removes the groups of the clients once their tasks have ended: the agents are killed and do not.
    fn drop(&mut self) {
        let own = format!("nomad-{}-", std::process::id());
        let roots =
            std::fs::read_dir("/sys/fs/cgroup").into_iter().flatten().flatten().map(|entry| entry.path());
        let roots: Vec<PathBuf> = roots.chain([PathBuf::from("/sys/fs/cgroup")]).collect();
        let left = || {
            let groups = roots.iter().filter_map(|root| std::fs::read_dir(root).ok()).flatten().flatten();
            let ours = groups.filter(|group| group.file_name().to_string_lossy().starts_with(&own));
            ours.filter(|group| std::fs::remove_dir(group.path()).is_err()).count()
        };
        let start = Instant::now();
        while left() > 0 && start.elapsed() < SETTLE {
            std::thread::sleep(Duration::from_millis(50));
        }
    }
}

/// A job for the client that nobody can call.
fn hidden_job(region: &str) -> String {
    format!(
        r#"job "far" {{
  region = "{region}"
  constraint {{
    attribute = "${{node.unique.name}}"
    value     = "west-client-1"
  }}
  group "g" {{
    task "t" {{
      driver = "raw_exec"
      config {{
        command = "/bin/sh"
        args    = ["-c", "echo hello from behind the gateway; exec sleep 900"]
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

/// Regions know each other, pass requests on, and live on alone; no acknowledged write is lost with a leader.
pub(crate) fn two_regions() {
    let world = World::new();
    eventually(SETTLE, || (world.get(0, 2, "/v1/regions") == serde_json::json!(REGIONS)).then_some(()));
    eventually(SETTLE, || {
        let members = world.nomadctl(0, 1, &["server", "members"]);
        (members.code == 0 && members.stdout.matches(" alive ").count() == 6).then_some(())
    });

    // From east into west: by the command line over QUIC, and the logs of a client that only calls out.
    let file = world.dir.write("far.nomad.hcl", &hidden_job("west"));
    world.nomadctl(0, 0, &["job", "run", "-detach", file.to_str().unwrap()]).expect(0);
    let alloc = eventually(SETTLE, || world.running(0, "west", "far").pop());
    let id = alloc["ID"].as_str().unwrap();
    let logs = eventually(SETTLE, || {
        let logs = world.nomadctl(0, 0, &["alloc", "logs", "-region", "west", id]);
        (logs.code == 0 && !logs.stdout.is_empty()).then_some(logs.stdout)
    });
    assert_eq!(logs, "hello from behind the gateway\n");
    let said = world.nomadctl(0, 0, &["alloc", "exec", "-region", "west", id, "/bin/echo", "hello"]);
    assert_eq!(said.expect(0), "hello\n");
    // By HTTP.
    assert!(world.register(0, 1, "west", "by-http"));
    assert_eq!(world.get(1, 0, "/v1/job/by-http")["Region"], "west");
    assert_eq!(world.get(0, 0, "/v1/job/by-http"), Value::Null, "it is not in east");
    agents_are_reached_in_their_region(&world, alloc["NodeID"].as_str().unwrap());

    // West is cut off: east goes on as if nothing had happened, and says what it cannot do.
    world.wires.connect(false);
    let started = Instant::now();
    let refused =
        world.curl(0, 0, &["-sS", "--max-time", "30", "-w", " %{http_code}"], "/v1/jobs?region=west");
    assert!(refused.stdout.ends_with(" 500"), "{refused:?}");
    assert!(started.elapsed() < PATIENCE, "{:?}", started.elapsed());
    for (side, region) in REGIONS.into_iter().enumerate() {
        assert!(world.register(side, 1, region, "alone"), "{region} takes writes alone");
    }
    world.wires.connect(true);
    eventually(SETTLE, || world.get(0, 0, "/v1/job/far?region=west")["ID"].is_string().then_some(()));

    leader_dies_during_forwarded_writes(&world);
    world.nomadctl(1, 0, &["job", "stop", "-purge", "-detach", "far"]).expect(0);
    eventually(SETTLE, || world.running(1, "west", "far").is_empty().then_some(()));
}

fn leader_dies_during_forwarded_writes(world: &World) {
    let leader = eventually(SETTLE, || {
        let address = world.get(1, 0, "/v1/status/leader?region=east");
        let address = address.as_str()?.to_owned();
        (0..3).find(|number| address.starts_with(&format!("10.77.0.{}:", server(0, *number).1)))
    });
    let done = AtomicBool::new(false);
    let name = server(0, leader).0;
    let pid = world.agents.lock().iter().find(|(agent, _)| *agent == name).unwrap().1.pid();
    let acknowledged: Vec<String> = std::thread::scope(|scope| {
        let over = Over(&done);
        let writers: Vec<_> = (0..WRITERS)
            .map(|writer| {
                let done = &done;
                scope.spawn(move || {
                    let mut acknowledged = Vec::new();
                    for number in 0.. {
                        let id = format!("w-{writer}-{number}");
                        if world.register(1, writer % 3, "east", &id) {
                            acknowledged.push(id);
                        }
                        if done.load(Ordering::Relaxed) {
                            break;
                        }
                    }
                    acknowledged
                })
            })
            .collect();
        std::thread::sleep(Duration::from_secs(1));
        crate::process::signal(pid, "KILL");
        // The servers of a region take turns, so some of these go to the dead one first.
        for _ in 0..6 {
            assert!(world.get(1, 1, "/v1/jobs?region=east&stale").is_array());
        }
        // As long as it takes that writes pass again.
        eventually(SETTLE, || world.register(1, 0, "east", "after-the-leader").then_some(()));
        drop(over);
        writers.into_iter().flat_map(|writer| writer.join().unwrap()).collect()
    });
    let kept = world.get(1, 1, "/v1/jobs?region=east&prefix=w-");
    let kept: Vec<&str> = kept.as_array().unwrap().iter().filter_map(|job| job["ID"].as_str()).collect();
    let lost: Vec<&String> = acknowledged.iter().filter(|id| !kept.contains(&id.as_str())).collect();
    assert!(lost.is_empty(), "of {} acknowledged jobs are lost: {lost:?}", acknowledged.len());
    assert!(acknowledged.len() >= WRITERS, "only {} writes were acknowledged", acknowledged.len());
}

/// Logs, profiles and host data of an agent in west, asked of east.
fn agents_are_reached_in_their_region(world: &World, node: &str) {
    let ask = |path: &str| {
        world
            .curl(0, 0, &["-s", "--max-time", "2", "-w", " %{http_code}"], &format!("/v1/agent/{path}"))
            .stdout
    };
    // An agent's command line names its configuration file.
    for (query, agent) in [
        ("server_id=west-server-1".to_owned(), "west-server-1.hcl"),
        (format!("node_id={node}"), "west-client-1.hcl"),
        (String::new(), "east-server-0.hcl"),
    ] {
        let answer = ask(&format!("pprof/cmdline?region=west&{query}"));
        assert!(answer.contains(agent), "{query}: {answer}");
    }
    for path in ["host", "monitor"] {
        let answer = ask(&format!("{path}?region=west&server_id=west-server-1"));
        assert!(answer.ends_with(" 200"), "{path}: {answer}");
    }
}
