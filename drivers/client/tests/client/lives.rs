//! Lives of many allocations, over all drivers and networks, leave the host as it was.
//!
//! Counted in a process of its own, because other tests of this binary have processes and descriptors, too.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use client::{Client, DockerSettings, ExecRequest, NetworkSettings, ShutdownMode};
use docker::fixture::{IMAGE, TestDaemon};
use model::{Assigned, AssignedPort, DispatchPayload, Job, NetworkAsk, Resources};
use sandbox::cgroup::Hierarchies;
use serde_json::{Value, json};

use crate::fixture::{Host, block_on, count_of, id, set_config, shell, within};
use crate::kills::{self, CLASS};

pub(crate) const TESTS: &[(&str, fn())] =
    &[("two_hundred_lives_of_allocations_leave_nothing", lives_leave_nothing)];

/// First argument of this binary as the process that counts.
pub(crate) const MODE: &str = "count-what-is-left";

/// Says how many lives there are instead, for a night of them.
const LIVES_VARIABLE: &str = "NOMADCTL_LIVES";
const LIVES: usize = 200;
/// Lives at a time.
const TOGETHER: usize = 8;
/// The timeout of one life on a busy machine.
const LONGEST: Duration = Duration::from_secs(120);
/// Counts that are the same after this time include no passing work.
const STEADY: Duration = Duration::from_secs(1);

fn lives_leave_nothing() {
    let status = Command::new(std::env::current_exe().expect("own binary")).arg(MODE).status();
    assert!(status.expect("a process").success());
}

/// The scenario that an allocation goes through.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Life {
    Fails,
    CannotStart,
    LeavesProcesses,
    InABridge,
    RunsACommand,
    Docker,
    DockerInABridge,
    Java,
    Qemu,
}

impl Life {
    /// Of two hundred lives five are containers, and two each machines of Java and QEMU.
    fn of(number: usize) -> Self {
        match number % 100 {
            0 => Self::Java,
            1 => Self::Qemu,
            _ if number % 80 == 2 => Self::DockerInABridge,
            _ if number % 80 == 42 => Self::Docker,
            other => {
                let usual = [
                    Self::Fails,
                    Self::CannotStart,
                    Self::LeavesProcesses,
                    Self::InABridge,
                    Self::RunsACommand,
                ];
                usual[other % usual.len()]
            }
        }
    }

    const ALL: [Self; 9] = [
        Self::Fails,
        Self::CannotStart,
        Self::LeavesProcesses,
        Self::InABridge,
        Self::RunsACommand,
        Self::Docker,
        Self::DockerInABridge,
        Self::Java,
        Self::Qemu,
    ];
}

/// The host with its client.
struct World {
    host: Host,
    client: Client,
    daemon: TestDaemon,
}

impl World {
    async fn new(daemon: TestDaemon) -> Self {
        let host = Host::new();
        fs::write(host.dir.path().join("disk.img"), kills::disk()).expect("image");
        let mut config = kills::config(host.dir.path());
        config.network = NetworkSettings {
            bridge: "nvtest5".to_owned(),
            subnet: [10, 77, 5, 0].into(),
            prefix: 24,
            ..NetworkSettings::default()
        };
        config
            .drivers
            .change("docker", |docker: &mut DockerSettings| docker.endpoint = Some(daemon.endpoint()));
        let client = host.client_with(config).await;
        Self { host, client, daemon }
    }

    fn job(&self, life: Life) -> Job {
        let script = match life {
            Life::Fails => "exit 3",
            Life::LeavesProcesses => "mkdir /dev/shm/x; (setsid sh -c 'sleep 60' &); exit 0",
            _ => "setsid sleep 60 & sleep 60 & wait",
        };
        let mut job = shell("batch", 0, script);
        let (driver, config) = match life {
            Life::Fails | Life::CannotStart => ("raw_exec", None),
            Life::LeavesProcesses | Life::InABridge | Life::RunsACommand => ("exec", None),
            Life::Docker | Life::DockerInABridge => {
                ("docker", Some(json!({ "image": IMAGE, "command": "sh", "args": ["-c", script] })))
            }
            Life::Java => {
                let options = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx32m"];
                let args = ["/bin/sh", "-c", script];
                let class =
                    json!({ "class": "Main", "class_path": "/local", "jvm_options": options, "args": args });
                job.payload = Some(STANDARD.encode(CLASS));
                ("java", Some(class))
            }
            Life::Qemu => ("qemu", Some(json!({ "image_path": self.host.dir.path().join("disk.img") }))),
        };
        if life == Life::CannotStart {
            set_config(&mut job, json!({ "command": "no-such-program" }));
        }
        if let Some(config) = config {
            let config: Value = config;
            set_config(&mut job, config);
        }
        let group = &mut job.task_groups[0];
        if matches!(life, Life::InABridge | Life::DockerInABridge) {
            group.networks = vec![NetworkAsk { mode: "bridge".to_owned(), ..NetworkAsk::default() }];
        }
        let task = &mut group.tasks[0];
        task.driver = driver.to_owned();
        task.kill_timeout = model::Nanos::from_millis(100);
        if life == Life::Java {
            task.dispatch_payload = Some(DispatchPayload { file: "Main.class".to_owned() });
        }
        if matches!(life, Life::Java | Life::Qemu) {
            task.resources = Some(Resources { cpu: 50, memory_mb: 256, ..Resources::default() });
        }
        job
    }

    /// Runs an allocation from its assignment until the servers have forgotten it.
    async fn live(&self, number: usize, life: Life) {
        let (alloc, servers) = (id(), &self.host.servers);
        let port = AssignedPort {
            label: "http".into(),
            value: 20_000 + u16::try_from(number % 10_000).expect("a port"),
            to: 8_080,
            host_ip: "127.0.0.1".into(),
            host_network: "default".into(),
            reserved: false,
        };
        let assigned = Assigned { ports: Box::new([port]), ..Assigned::default() };
        servers.assign_with(&Arc::new(self.job(life)), &[alloc], &assigned);
        let told = || servers.update_of(alloc);
        let ended = || told().is_some_and(|update| update.status.is_terminal());
        let says = || format!("{life:?} {:?}", told());
        if !matches!(life, Life::Fails | Life::CannotStart | Life::LeavesProcesses) {
            let runs = || told().is_some_and(|update| update.status == model::ClientStatus::Running);
            within(LONGEST, || runs() || ended(), says).await;
            assert!(!ended(), "{}", says());
            if life == Life::RunsACommand {
                let command = ["sleep", "60"].map(str::to_owned).to_vec();
                let session = self.client.exec(alloc, "web", ExecRequest { command, terminal: None }).await;
                drop(session.unwrap_or_else(|error| panic!("{error}")));
            }
            servers.stop(alloc);
        }
        within(LONGEST, ended, says).await;
        servers.remove(alloc);
        let gone = || !self.client.knows(alloc) && !self.host.path(alloc, "").exists();
        within(LONGEST, gone, || format!("{life:?} is still there")).await;
    }

    /// Returns the counts once the client has opened all that it keeps open, and nothing else.
    async fn baseline(&self) -> BTreeMap<&'static str, usize> {
        // It locks its cgroup some seconds after the first task has made that.
        let is_locked = || open_files().iter().any(|path| path.ends_with(self.host.cgroup()));
        within(LONGEST, is_locked, || format!("no cgroup among {:?}", open_files())).await;

        let steady = async {
            loop {
                let counts = self.counts();
                tokio::time::sleep(STEADY).await;
                if self.counts() == counts {
                    return counts;
                }
            }
        };
        tokio::time::timeout(LONGEST, steady).await.expect("an idle client")
    }

    /// Counts of what an allocation may leave behind, as this process sees the host.
    fn counts(&self) -> BTreeMap<&'static str, usize> {
        let own = i32::try_from(std::process::id()).expect("pid");
        let read = |path: &str| fs::read_to_string(path).unwrap_or_default();
        let endpoint = self.daemon.endpoint();
        let daemon_dir = endpoint.trim_start_matches("unix://").trim_end_matches("/docker.sock");
        let roots = [self.host.dir.path().to_str().expect("path"), daemon_dir];
        let mounts = read("/proc/self/mountinfo");
        let hierarchies = Hierarchies::detect().expect("hierarchies");
        let groups = hierarchies.roots().into_iter().chain(hierarchies.others().iter().cloned());
        let groups = groups.map(|root| directories(&root.join(self.host.cgroup())));
        let rules = Command::new("nft").args(["list", "ruleset"]).output().expect("nft");
        BTreeMap::from([
            // Namespaces that are kept are mounts; the others go with the last of these.
            ("processes", sandbox::descendants::of(own).len()),
            ("mounts", mounts.lines().filter(|line| roots.iter().any(|root| line.contains(root))).count()),
            ("control groups", groups.sum()),
            ("descriptors", open_files().len()),
            ("directories", directories(self.host.dir.path())),
            ("links", read("/proc/thread-self/net/dev").lines().count()),
            ("rules", String::from_utf8_lossy(&rules.stdout).lines().count()),
        ])
    }
}

fn open_files() -> Vec<PathBuf> {
    let descriptors = fs::read_dir("/proc/self/fd").expect("own descriptors");
    descriptors.flatten().filter_map(|entry| fs::read_link(entry.path()).ok()).collect()
}

/// Counts a directory and those below it.
fn directories(dir: &Path) -> usize {
    let Ok(entries) = fs::read_dir(dir) else { return 0 };
    let inner = entries.flatten().filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()));
    1 + inner.map(|entry: fs::DirEntry| directories(&entry.path())).sum::<usize>()
}

/// Counts before and after.
pub(crate) fn count() {
    sandbox::network::enter_new().expect("a network for the tests");
    let daemon = TestDaemon::start();
    block_on(async {
        let world = Arc::new(World::new(daemon).await);
        // The first lives make what later ones share.
        for life in Life::ALL {
            world.live(0, life).await;
        }
        let before = world.baseline().await;
        let mut lives = tokio::task::JoinSet::new();
        for number in 0..count_of(LIVES_VARIABLE, LIVES) {
            let life = Life::of(number);
            if lives.len() == TOGETHER {
                lives.join_next().await.expect("a life").expect("no panic");
            }
            let world = Arc::clone(&world);
            lives.spawn(async move { world.live(number, life).await });
        }
        lives.join_all().await;
        let same = || world.counts() == before;
        let difference = || format!("{:?} instead of {before:?}; open: {:?}", world.counts(), open_files());
        within(LONGEST, same, difference).await;
        world.client.shutdown(ShutdownMode::Leave).await;
    });
}
