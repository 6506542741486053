//! `podman` with a real service for each test.

use std::fs;
use std::sync::Arc;
use std::time::Duration;

use docker::fixture::IMAGE;
use docker::podman::fixture::TestPodman;
use docker::podman::{Podman, PodmanSettings};
use driver::conformance::{self, Fixture, Script, eventually, run_to_end, stdout};
use driver::{Driver, Health, RecoverError, StopRequest, TaskConfig, TaskPort};
use executor::link::Program;
use sandbox::pidfd::PidFd;
use serde_json::{Value, json};

use crate::registry::{self, Registry};
use crate::suite::on_runtime;

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("podman_passes_the_suite", || with_host(suite)),
    ("podman_applies_the_options_of_a_task", || with_host(options)),
    ("podman_publishes_ports_and_shares_networks", || with_host(networks)),
    ("podman_gets_images_from_registries_and_archives", || with_host(images)),
    ("podman_tasks_keep_writing_without_agent_and_service", || with_host(outage)),
    ("podman_tasks_are_lost_after_a_power_loss", || with_host(power_loss)),
    ("podman_tasks_end_although_the_service_died_during_their_stop", || with_host(broken_stop)),
    ("podman_tasks_lose_no_output_with_their_collector", || with_host(dead_collector)),
    ("podman_tasks_choose_their_socket", || with_host(sockets)),
];

struct Host(TestPodman);

fn with_host(test: impl AsyncFnOnce(&mut Host)) {
    on_runtime(test(&mut Host(TestPodman::start())));
}

impl Host {
    fn driver_with(&self, block: Value) -> Podman {
        let settings = PodmanSettings::decode(block.as_object().expect("block")).expect("settings");
        Podman::new(settings, &self.0.path("state"), &Program::subcommand_of(conformance::program()))
    }

    fn shell(&self, script: &str, options: Value) -> TaskConfig {
        let config =
            json!({ "image": IMAGE, "command": "sh", "args": ["-c", script], "network_mode": "none" });
        let mut task = conformance::task(&self.0.path("allocs"), &self.0.cgroup(), config);
        task.config.extend(options.as_object().expect("block").clone());
        task
    }

    fn containers(&self) -> Vec<String> {
        self.0.cli(&["ps", "--all", "--quiet", "--no-trunc"]).lines().map(str::to_owned).collect()
    }
}

impl Fixture for Host {
    fn driver(&self) -> Arc<dyn Driver> {
        Arc::new(self.driver_with(json!({ "socket_path": self.0.endpoint() })))
    }

    fn task(&self, script: &Script) -> Option<TaskConfig> {
        Some(match script.shell() {
            Some(text) => self.shell(&text, json!({})),
            None if *script == Script::Missing => self.shell("", json!({ "command": "no-such-program" })),
            None => self.shell("", json!({ "no_such_key": 1 })),
        })
    }

    fn survives(&self) -> bool {
        true
    }

    fn host_pids(&self, _: &TaskConfig, pids: &[i32]) -> Vec<i32> {
        crate::fixture::host_pids(&self.containers()[0], pids)
    }

    fn leftovers(&self, _: &TaskConfig) -> Vec<String> {
        let files = fs::read_dir(self.0.path("state/default")).into_iter().flatten().flatten();
        files.map(|file| file.path().display().to_string()).chain(self.containers()).collect()
    }
}

async fn suite(host: &mut Host) {
    let report = conformance::run(host).await;
    assert_eq!((report.passed.len(), report.not_applicable), (16, Vec::new()));
}

async fn options(host: &mut Host) {
    let probes = [
        ("id -u", "1234"),
        ("pwd", "/etc"),
        ("hostname", "box"),
        ("cat /data/file", "mounted"),
        ("ulimit -n", "99"),
        ("cat /proc/self/oom_score_adj", "500"),
        ("cat /proc/sys/net/core/somaxconn", "777"),
        ("grep -c 'NoNewPrivs:.1' /proc/self/status", "1"),
        ("awk '/CapBnd/ { print $2 }' /proc/self/status", "0000000000001000"),
        ("awk '$2 == \"/\" { print substr($4, 1, 2) }' /proc/mounts", "ro"),
        ("grep -c '/scratch tmpfs.*size=2048k' /proc/mounts", "1"),
        ("grep -c '/dev/shm.*size=3072k' /proc/mounts", "1"),
        ("grep -c '10.1.1.1.db' /etc/hosts", "1"),
        ("head -c 2 /dev/other | wc -c", "2"),
        ("cd /sys/fs/cgroup; cat pids/pids.max || cat pids.max", "50"),
        ("cat memory/memory.limit_in_bytes || cat memory.max", "67108864"),
        ("cat cpu/cpu.cfs_quota_us || cut -d ' ' -f 1 cpu.max", "10000"),
    ];
    let options = json!({
        "entrypoint": "env", "working_dir": "/etc", "hostname": "box", "volumes": ["local:/data:ro,noexec"],
        "ulimit": { "nofile": "99", "nproc": "999" }, "oom_score_adj": 500, "sysctl": { "net.core.somaxconn": 777 },
        "security_opt": ["no-new-privileges"], "cap_drop": ["ALL"], "cap_add": ["NET_ADMIN"], "readonly_rootfs": true,
        "tmpfs": ["/scratch:size=2m"], "shm_size": "3m", "extra_hosts": ["db:10.1.1.1"], "pids_limit": 50,
        "devices": ["/dev/zero:/dev/other:r"], "memory_reservation": "32m", "cpu_hard_limit": true,
        "memory_swap": "-1",
    });
    let mut task = host.shell(&probes.map(|(command, _)| command).join("\n"), options);
    task.user = Some("web".to_owned());
    fs::write(task.dirs.local.join("file"), "mounted\n").expect("file");
    let driver = host.driver();
    assert_eq!(
        run_to_end(&*driver, task).await.lines().collect::<Vec<_>>(),
        probes.map(|(_, output)| output)
    );
    let logged = host.shell("echo a; echo b", json!({ "logging": { "driver": "k8s-file" } }));
    assert_eq!(run_to_end(&*driver, logged).await, "a\nb\n");
}

async fn networks(host: &mut Host) {
    let driver = host.driver();
    let mut server = host.shell("exec httpd -f -h /etc", json!({ "network_mode": "", "ports": ["http"] }));
    server.ports.push(TaskPort {
        label: "http".to_owned(),
        host_ip: "127.0.0.1".to_owned(),
        value: 25_080,
        to: 80,
    });
    driver.start(server.clone()).await.expect("start");
    let address = driver.network(&server.id).await.expect("network").address;
    for url in ["http://127.0.0.1:25080/passwd".to_owned(), format!("http://{address}/passwd")] {
        let get = || {
            host.0.beside("curl").args(["--noproxy", "*", "--max-time", "5", &url]).output().expect("curl")
        };
        eventually(async || get().stdout.starts_with(b"root:").then_some(())).await;
    }
    let mut sidecar = host.shell("wget -Y off -qO- 127.0.0.1/passwd", json!({ "network_mode": "task:web" }));
    (sidecar.id.alloc, sidecar.id.task) = (server.id.alloc.clone(), "sidecar".to_owned());
    assert!(run_to_end(&*driver, sidecar.clone()).await.starts_with("root:"));

    // The server can restart although its sidecar's container depends on it.
    sidecar.config["args"] = json!(["-c", "exec sleep 600"]);
    driver.start(sidecar.clone()).await.expect("start");
    driver.destroy(&server.id).await.expect("destroy");
    assert!(!driver.wait(&sidecar.id).await.expect("exit").is_success());
    driver.destroy(&sidecar.id).await.expect("destroy");

    // A sidecar that comes first waits for the server.
    let mut early = driver.start(sidecar.clone());
    assert!(tokio::time::timeout(Duration::from_millis(500), &mut early).await.is_err());
    driver.start(server.clone()).await.expect("start");
    early.await.expect("start");
    for task in [&sidecar, &server] {
        driver.destroy(&task.id).await.expect("destroy");
    }
    assert_eq!(host.leftovers(&server), [""; 0]);

    let name = host.0.cgroup();
    host.0.cli(&["network", "create", "--subnet", "10.99.0.0/24", &name]);
    let fixed =
        json!({ "network_mode": name, "ipv4_address": "10.99.0.7", "static_mac": "02:00:00:00:00:07" });
    let shown = run_to_end(&*driver, host.shell("ip address", fixed)).await;
    assert!(shown.contains("10.99.0.7/24") && shown.contains("02:00:00:00:00:07"), "{shown}");
}

async fn images(host: &mut Host) {
    let driver = host.driver();
    let mut command = host.0.beside(std::env::current_exe().expect("own binary"));
    let _registry = Registry(command.args([registry::MODE, "manifests"]).spawn().expect("registry"));
    let (username, password) = registry::LOGIN.split_once(':').expect("login");
    let pulling = |password| {
        let auth = json!({ "username": username, "password": password, "tls_verify": false });
        host.shell("echo $FROM", json!({ "image": format!("docker://{}", registry::IMAGE), "auth": auth }))
    };
    eventually(async || {
        driver.start(pulling("wrong")).await.expect_err("refused").to_string().find("authentication")
    })
    .await;
    assert_eq!(run_to_end(&*driver, pulling(password)).await, "from a registry\n");
    assert_eq!(run_to_end(&*driver, pulling("wrong")).await, "from a registry\n", "not pulled again");
    for format in ["oci-archive", "docker-archive"] {
        let task = host.shell("echo $FROM", json!({ "image": format!("{format}:local/image.tar") }));
        let file = task.dirs.local.join("image.tar");
        host.0.cli(&["save", "--format", format, "--output", &file.to_string_lossy(), IMAGE]);
        host.0.cli(&["rmi", IMAGE]);
        assert_eq!(run_to_end(&*driver, task).await, "a file\n");
    }
}

async fn outage(host: &mut Host) {
    let script = "until [ -e /local/go ]; do sleep 0.05; done; seq 50000; printf end; exit 6";
    let (driver, task) = (host.driver(), host.shell(script, json!({})));
    driver.start(task.clone()).await.expect("start");
    host.0.kill();
    assert_eq!(driver.fingerprint().await.health, Health::Unhealthy);
    assert!(!driver.is_reachable(Some(&task.config)).await);
    let error = driver.start(host.shell("true", json!({}))).await.expect_err("no service").to_string();
    assert!(error.starts_with("cannot reach Podman at unix://"), "{error}");
    drop(driver);
    fs::write(task.dirs.local.join("go"), "").expect("file");
    eventually(async || stdout(&task).find("end")).await;
    let driver = host.driver();
    driver.recover(&driver.find(&task.id).expect("readable").expect("record")).await.expect("held");
    host.0.serve();
    assert_eq!(driver.wait(&task.id).await.expect("exit").exit_code, 6);
    assert!(stdout(&task) == (1..=50_000).map(|number| format!("{number}\n")).collect::<String>() + "end");
    drop(driver);
    host.driver().remove_leftovers(Arc::new(|_: &str| false)).await.expect("sweep");
    assert_eq!(host.leftovers(&task), [""; 0]);
}

async fn sockets(host: &mut Host) {
    let sockets = json!([{ "socket_path": host.0.path("absent") }, { "name": "app", "socket_path": host.0.endpoint() }]);
    let driver = host.driver_with(json!({ "socket": sockets, "gc": { "container": false } }));
    let found = driver.fingerprint().await;
    assert_eq!((found.health, &*found.attributes["driver.podman.app.rootless"]), (Health::Healthy, "false"));
    for (socket, reason) in [("", "cannot reach Podman"), ("db", "no socket \"db\", only default, app")] {
        let error = driver.start(host.shell("true", json!({ "socket": socket }))).await.expect_err(reason);
        assert!(error.to_string().contains(reason), "{error}");
    }
    for (socket, expected) in [("", false), ("app", true)] {
        assert_eq!(driver.is_reachable(json!({ "socket": socket }).as_object()).await, expected);
    }
    // A restart replaces the container that was kept.
    let task = host.shell("echo run", json!({ "socket": "app" }));
    run_to_end(&driver, task.clone()).await;
    assert_eq!(run_to_end(&driver, task).await, "run\nrun\n");
    assert_eq!(host.containers().len(), 1);

    // The container of another task with the same name stays.
    let mut twin = host.shell("true", json!({ "socket": "app" }));
    twin.id.task = "a b".to_owned();
    run_to_end(&driver, twin.clone()).await;
    twin.id.task = "a_b".to_owned();
    run_to_end(&driver, twin.clone()).await;
    run_to_end(&driver, twin).await;
    assert_eq!(host.containers().len(), 3);
}

async fn power_loss(host: &mut Host) {
    let handle = host.driver().start(host.shell("exec sleep 600", json!({}))).await.expect("start");
    host.0.kill();
    for pid in host
        .0
        .cli(&["inspect", "--latest", "--format={{.State.ConmonPid}} {{.State.Pid}}"])
        .split_whitespace()
    {
        let process = PidFd::open(pid.parse().expect("pid")).expect("process");
        process.signal(9).and_then(|()| process.wait_ended(Duration::from_secs(30))).expect("kill");
    }
    // Podman recognizes a reboot by the absence of this file.
    fs::remove_file(host.0.path("tmp/alive")).expect("file");
    host.0.serve();
    let recovered = host.driver().recover(&handle).await;
    assert!(matches!(recovered, Err(RecoverError::Lost { .. })), "{recovered:?}");
    assert_eq!(host.containers(), [""; 0]);
}

async fn broken_stop(host: &mut Host) {
    let script = "trap 'echo term' INT; echo ready; while :; do sleep 0.05; done";
    let (driver, owner) = (host.driver(), host.shell(script, json!({})));
    let mut joined = host.shell(script, json!({ "network_mode": "task:web" }));
    (joined.id.alloc, joined.id.task) = (owner.id.alloc.clone(), "joined".to_owned());
    joined.kill_timeout = Duration::from_secs(1);
    let mut pids = Vec::<i32>::new();
    for task in [&owner, &joined] {
        driver.start(task.clone()).await.expect("start");
        pids.push(
            host.0.cli(&["inspect", "--latest", "--format={{.State.Pid}}"]).trim().parse().expect("pid"),
        );
        eventually(async || stdout(task).find("ready")).await;
    }
    for task in [&owner, &joined] {
        let request = StopRequest { signal: None, timeout: Duration::from_mins(10) };
        driver.stop(&task.id, request).await.expect("stop");
        eventually(async || stdout(task).find("term")).await;
    }
    host.0.kill();
    host.0.serve();

    for (task, pid) in [&owner, &joined].into_iter().zip(pids) {
        driver.destroy(&task.id).await.expect("destroy");
        eventually(async || PidFd::open(pid).err()).await;
    }
}

async fn dead_collector(host: &mut Host) {
    let script = "until [ -e /local/go ]; do sleep 0.05; done; seq 50000";
    let (driver, task) = (host.driver(), host.shell(script, json!({})));
    driver.start(task.clone()).await.expect("start");
    driver.stats(&task.id).await.expect("running");
    // Anything in its control pipe ends the collector.
    fs::write(host.0.path(&format!("state/default/.{}.control", task.id.plain_name())), "\n").expect("pipe");
    fs::write(task.dirs.local.join("go"), "").expect("file");

    assert!(driver.wait(&task.id).await.expect("exit").is_success());
    assert_eq!(stdout(&task).lines().count(), 50_000);
    driver.destroy(&task.id).await.expect("destroy");
    assert_eq!(host.leftovers(&task), [""; 0]);
}
