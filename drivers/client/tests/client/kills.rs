//! An agent that is killed again and again while fifty tasks of every kind of driver run.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::io::{ErrorKind, Read, Write};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::{Child, Command};
use std::sync::Arc;
use std::time::{Duration, Instant};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use client::{Client, DockerSettings, QemuSettings};
use docker::fixture::{IMAGE, TestDaemon};
use model::document::Any;
use model::{AllocId, ClientStatus, DispatchPayload, Job, Resources};
use serde_json::{Value, json};

use crate::fixture::{Host, block_on, count_of, id, shell, within};
use crate::servers::Servers;

pub(crate) const TESTS: &[(&str, fn())] =
    &[("eight_killed_agents_cost_no_task_of_any_driver_and_no_output", eight_times)];

/// First argument of this binary as an agent with tasks of each driver.
pub(crate) const AGENT: &str = "agent-of-all";

/// Tasks that print numbers until the file `end` is in their `local`, by their drivers.
const COUNTING: [(&str, usize); 4] = [("raw_exec", 20), ("exec", 20), ("docker", 8), ("java", 1)];
/// The fiftieth: a machine that waits for its power button.
const MACHINE: &str = "qemu-0";
/// Says how often the agent is killed instead, for a night of it.
const KILLS_VARIABLE: &str = "NOMADCTL_KILLS";
const KILLS: usize = 8;
/// The timeout for fifty tasks to start on a busy machine.
const STARTED: Duration = Duration::from_secs(180);
/// A program for Java that runs a command.
pub(crate) const CLASS: &[u8] = include_bytes!("../../../../testdata/java/Main.class");

fn counting() -> impl Iterator<Item = (&'static str, String)> {
    COUNTING
        .into_iter()
        .flat_map(|(driver, count)| (0..count).map(move |at| (driver, format!("{driver}-{at}"))))
}

/// Returns a job with all of the tasks; each ends with code 7.
fn job(dir: &Path) -> Arc<Job> {
    let script =
        "i=0; while ! [ -e $NOMAD_TASK_DIR/end ]; do i=$((i+1)); echo $i; sleep 0.2; done; echo end; exit 7";
    let mut job = shell("service", 0, "");
    job.payload = Some(STANDARD.encode(CLASS));
    let tasks = &mut job.task_groups[0].tasks;
    let model = tasks.remove(0);
    let mut add = |driver: &str, name: String, memory_mb, config: Value| {
        let mut task = model.clone();
        (task.name, task.driver, task.config) = (name, driver.to_owned(), Some(Any(config)));
        task.resources = Some(Resources { cpu: 50, memory_mb, ..Resources::default() });
        if driver == "java" {
            task.dispatch_payload = Some(DispatchPayload { file: "Main.class".to_owned() });
        }
        tasks.push(task);
    };
    for (driver, name) in counting() {
        let command = json!(["/bin/sh", "-c", script]);
        let (memory_mb, config) = match driver {
            "java" => {
                let options = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx32m"];
                let class = json!({ "class": "Main", "class_path": "/local", "jvm_options": options, "args": command });
                (256, class)
            }
            "docker" => (32, json!({ "image": IMAGE, "command": "/bin/sh", "args": ["-c", script] })),
            _ => (32, json!({ "command": "/bin/sh", "args": ["-c", script] })),
        };
        add(driver, name, memory_mb, config);
    }
    let machine = json!({
        "image_path": dir.join("disk.img"), "graceful_shutdown": true,
        "args": ["-device", "isa-debug-exit,iobase=0xf4,iosize=0x04"],
    });
    add("qemu", MACHINE.to_owned(), 128, machine);
    Arc::new(job)
}

/// A disk whose boot sector waits for the power button, then ends the machine with code 7.
pub(crate) fn disk() -> Vec<u8> {
    let code = [
        0xfa, 0xba, 0x02, 0x06, 0xb8, 0x00, 0x01, 0xef, // the button may say something
        0xba, 0x00, 0x06, 0xed, 0xf6, 0xc4, 0x01, 0x74, 0xfa, // until it does
        0xba, 0xf4, 0x00, 0xb0, 0x03, 0xee, // twice 3 and one
        0xeb, 0xfe,
    ];
    let mut disk = vec![0; 1 << 20];
    disk[..code.len()].copy_from_slice(&code);
    disk[510..512].copy_from_slice(&[0x55, 0xaa]);
    disk
}

pub(crate) fn config(dir: &Path) -> client::Config {
    let mut config = crate::fixture::config(dir);
    // By `DOCKER_HOST`, which the agents inherit.
    config.drivers.set("docker", DockerSettings::default());
    let image_paths = vec![dir.display().to_string()];
    config.drivers.set("qemu", QemuSettings { image_paths, ..QemuSettings::default() });
    config
}

/// Runs a client until it is killed.
pub(crate) fn agent(dir: &Path, alloc: AllocId) {
    block_on(async {
        let servers = Arc::<Servers>::default();
        servers.assign(&job(dir), &[alloc]);
        let _client = Client::start(config(dir), servers).await.expect("client");
        std::future::pending().await
    });
}

fn start(host: &Host, daemon: &TestDaemon, alloc: AllocId) -> Child {
    let mut command = Command::new(std::env::current_exe().expect("own binary"));
    command.arg(AGENT).arg(host.dir.path()).arg(alloc.to_string()).env("DOCKER_HOST", daemon.endpoint());
    command.spawn().expect("agent")
}

/// Returns the output of each counting task so far.
fn logs(host: &Host, alloc: AllocId) -> BTreeMap<String, String> {
    let read = |name: &str| {
        std::fs::read_to_string(host.path(alloc, &format!("alloc/logs/{name}.stdout.0"))).unwrap_or_default()
    };
    counting().map(|(_, name)| (read(&name), name)).map(|(text, name)| (name, text)).collect()
}

fn eight_times() {
    let daemon = TestDaemon::start();
    block_on(async {
        let host = Host::new();
        std::fs::write(host.dir.path().join("disk.img"), disk()).expect("image");
        let alloc = id();
        let monitor = host.path(alloc, &format!("{MACHINE}/qm.sock"));
        for _ in 0..count_of(KILLS_VARIABLE, KILLS) {
            let before = logs(&host, alloc);
            let mut agent = start(&host, &daemon, alloc);
            let silent = || {
                let now = logs(&host, alloc);
                now.into_iter().filter(|(name, text)| text.len() <= before[name].len()).collect::<Vec<_>>()
            };
            within(STARTED, || monitor.exists() && silent().is_empty(), || format!("{:?}", silent())).await;
            agent.kill().expect("kill");
            agent.wait().expect("end");
        }
        end_all(&host, &daemon, alloc, &monitor).await;

        let mut config = config(host.dir.path());
        config
            .drivers
            .change("docker", |docker: &mut DockerSettings| docker.endpoint = Some(daemon.endpoint()));
        host.servers.assign(&job(host.dir.path()), &[alloc]);
        let client = host.client_with(config).await;
        host.reach(alloc, ClientStatus::Failed).await;
        let update = host.servers.update_of(alloc).expect("update");
        assert_eq!(update.tasks.len(), 50);
        for (name, state) in update.tasks.iter() {
            let events = format!("{:?}", state.events);
            assert!(events.contains("exit_code: 7") && state.restarts == 0, "{name}: {events}");
        }
        for (name, text) in logs(&host, alloc) {
            let last = text.lines().count();
            let expected: String = (1..last).map(|number| format!("{number}\n")).collect();
            assert!(text == expected + "end\n", "{name}: {last} lines with gaps");
        }
        client.shutdown(client::ShutdownMode::Leave).await;
    });
}

/// The power button of a machine.
struct Button {
    monitor: UnixStream,
    pressed: Cell<Option<Instant>>,
}

impl Button {
    fn of(monitor: &Path) -> Self {
        let monitor = UnixStream::connect(monitor).expect("monitor");
        monitor.set_nonblocking(true).expect("socket");
        Self { monitor, pressed: Cell::new(None) }
    }

    /// Presses it now and then: a machine that has not booted yet does not notice. Returns whether the machine is on.
    fn press(&self) -> bool {
        match (&self.monitor).read(&mut [0; 4_096]) {
            Ok(1..) => {}
            Err(error) if error.kind() == ErrorKind::WouldBlock => {}
            Ok(0) | Err(_) => return false,
        }
        if self.pressed.get().is_none_or(|at| at.elapsed() > Duration::from_secs(1)) {
            self.pressed.set(Some(Instant::now()));
            // It may have gone off at this moment.
            let _ = (&self.monitor).write_all(b"system_powerdown\n");
        }
        true
    }
}

/// Has all of the tasks end while nobody looks.
async fn end_all(host: &Host, daemon: &TestDaemon, alloc: AllocId, monitor: &Path) {
    for (_, name) in counting() {
        std::fs::write(host.path(alloc, &format!("{name}/local/end")), "").expect("file");
    }
    let button = Button::of(monitor);
    let running = || {
        let of_docker = |name: &str| name.starts_with("docker");
        let mut running: Vec<String> = logs(host, alloc)
            .into_iter()
            // What containers print is copied by an agent only.
            .filter(|(name, text)| !of_docker(name) && !text.ends_with("end\n"))
            .map(|(name, _)| name)
            .collect();
        let containers = daemon.containers();
        let ended = containers.iter().filter(|one| one.contains("\"ExitCode\":7")).count();
        if ended != counting().filter(|(driver, _)| *driver == "docker").count() || ended != containers.len()
        {
            running.push(format!("{ended} of {} containers have ended", containers.len()));
        }
        if button.press() {
            running.push(MACHINE.to_owned());
        }
        running
    };
    within(STARTED, || running().is_empty(), || format!("{:?}", running())).await;
}
