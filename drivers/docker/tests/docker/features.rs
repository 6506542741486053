//! Features of containers: their files, ports, limits, output over restarts, and a daemon that goes away.

use std::process::Command;
use std::time::{Duration, Instant};

use docker::fixture::IMAGE;
use driver::conformance::{Fixture, run_to_end, stdout};
use driver::{Driver, Health, StartError, StopRequest, TaskNetwork, TaskPort};
use serde_json::json;

use crate::DAEMON;
use crate::fixture::Host;
use crate::suite::{host, on_runtime};

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("a_container_has_the_files_user_limits_and_address_of_its_task", world),
    ("a_port_of_the_group_leads_into_the_container", port),
    ("a_container_joins_the_network_of_its_allocation", joined),
    ("output_is_whole_over_ten_restarts_of_the_agent", output),
    ("an_image_can_come_as_a_file_of_the_task", load),
    ("a_named_volume_belongs_to_the_namespace_that_created_it", named_volume),
    ("what_an_earlier_agent_forgot_is_swept", sweep),
    ("real_time_signals_arrive_and_unknown_names_are_refused", signals),
    ("five_lives_leave_nothing", leaks),
    ("a_daemon_that_goes_away_and_comes_back_is_noticed", away),
    ("a_restart_is_noticed_after_the_daemon_has_forgotten_its_events", restarted_long_ago),
];

const DEADLINE: Duration = Duration::from_secs(30);

fn world() {
    let host = host();
    on_runtime(async {
        let script = "id -u; pwd; echo $A; hostname; echo x >/alloc/shared; echo y >/local/own; ls /data; \
                      cat /sys/fs/cgroup/memory/memory.limit_in_bytes || cat /sys/fs/cgroup/memory.max; \
                      grep CapBnd /proc/self/status; ulimit -n; stat -c %a /tmpfs; \
                      cat /sys/class/net/eth0/address";
        let mut task = host.config(json!({
            "command": "sh", "args": ["-c", script], "work_dir": "/etc", "hostname": "box",
            "mac_address": "02:00:00:00:00:07",
            "volumes": ["local/data:/data"], "ulimit": { "nofile": "99" }, "cap_drop": ["mknod"],
            "mount": [{ "type": "tmpfs", "target": "/tmpfs", "tmpfs_options": { "mode": 0o700 } }],
        }));
        for dir in [&task.dirs.shared, &task.dirs.local] {
            std::fs::set_permissions(dir, std::os::unix::fs::PermissionsExt::from_mode(0o777)).expect("mode");
        }
        std::fs::create_dir(task.dirs.local.join("data")).expect("directory");
        std::fs::write(task.dirs.local.join("data/inner"), "").expect("file");
        task.user = Some("web".to_owned());
        task.env.insert("A".to_owned(), "b c".to_owned());
        let text = run_to_end(&*host.driver(), task.clone()).await;
        assert_eq!(
            text,
            "1234\n/etc\nb c\nbox\ninner\n67108864\nCapBnd:\t00000000a00405fb\n99\n700\n02:00:00:00:00:07\n"
        );
        assert_eq!(std::fs::read_to_string(task.dirs.shared.join("shared")).expect("file"), "x\n");
        assert_eq!(std::fs::read_to_string(task.dirs.local.join("own")).expect("file"), "y\n");
    });
}

fn signals() {
    let host = host();
    on_runtime(async {
        let driver = host.driver();
        assert!(driver.parse_signal("INVALID-SIGNAL").is_err());
        let task = host.shell("trap 'exit 3' 37; echo ready; while :; do sleep 0.05; done");
        driver.start(task.clone()).await.expect("start");
        let start = Instant::now();
        while stdout(&task).is_empty() {
            assert!(start.elapsed() < DEADLINE, "not ready");
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        driver.signal(&task.id, driver.parse_signal("SIGRTMIN+3").expect("signal")).await.expect("sent");
        assert_eq!(driver.wait(&task.id).await.expect("exit").exit_code, 3);
        driver.destroy(&task.id).await.expect("destroy");
    });
}

fn port() {
    let host = host();
    let daemon = DAEMON.lock().as_ref().expect("a daemon").pid().to_string();
    on_runtime(async {
        let config = json!({ "command": "nc", "args": ["-ll", "-p", "80", "-e", "echo", "inside"], "ports": ["http"] });
        let mut task = host.config(config);
        let port =
            TaskPort { label: "http".to_owned(), host_ip: "127.0.0.1".to_owned(), value: 25_000, to: 80 };
        task.ports.push(port);
        let driver = host.driver();
        let handle = driver.start(task).await.unwrap_or_else(|error| panic!("{error:?}"));
        let start = Instant::now();
        loop {
            // The daemon has a network namespace of its own.
            let ask = ["--target", &daemon, "--net", "busybox", "nc", "-w", "1", "127.0.0.1", "25000"];
            let answer = Command::new("nsenter").args(ask).output().expect("nsenter").stdout;
            if answer == b"inside\n" {
                break;
            }
            assert!(start.elapsed() < DEADLINE, "the port leads nowhere: {answer:?}");
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        driver.destroy(&handle.id).await.expect("destroy");
    });
}

fn joined() {
    let host = host();
    on_runtime(async {
        let driver = host.driver();
        let mut task = host.shell("readlink /proc/self/ns/net; hostname; cat /etc/resolv.conf /etc/hosts");
        task.config.insert("extra_hosts".to_owned(), json!(["db:10.0.0.7"]));
        let alloc = task.id.alloc.clone();
        let made =
            driver.make_network(&alloc, Some("front")).await.unwrap_or_else(|error| panic!("{error:?}"));
        let namespace = made.expect("a namespace");
        let [resolv_conf, hosts] = ["resolv", "hosts"].map(|name| task.dirs.alloc.join(name));
        std::fs::write(&resolv_conf, "nameserver 10.0.0.1\n").expect("file");
        std::fs::write(&hosts, "127.0.0.1 localhost\n").expect("file");
        let link = std::fs::read_link(&namespace).expect("namespace").display().to_string();
        task.network = Some(TaskNetwork {
            dev: None,
            namespace: Some(namespace.clone()),
            resolv_conf: Some(resolv_conf),
            hosts: Some(hosts),
            ..TaskNetwork::default()
        });
        let names = "nameserver 10.0.0.1\n127.0.0.1 localhost\n10.0.0.7 db\n";
        assert_eq!(run_to_end(&*driver, task).await, format!("{link}\nfront\n{names}"));
        for _ in 0..2 {
            driver.remove_network(&alloc).await.expect("removal");
        }
        assert!(!namespace.exists());
    });
}

fn output() {
    let host = host();
    on_runtime(async {
        // Bursts with many lines of one time, and a line that is longer than the daemon's messages.
        let script = "i=0; while [ $i -lt 4000 ]; do i=$((i+1)); echo line $i; [ $((i%40)) = 0 ] && sleep 0.01; done; \
                      head -c 40000 /dev/zero | tr '\\0' x; echo; echo end >&2";
        let task = host.shell(script);
        let mut driver = host.driver();
        let handle = driver.start(task.clone()).await.unwrap_or_else(|error| panic!("{error:?}"));
        for _ in 0..10 {
            tokio::time::sleep(Duration::from_millis(100)).await;
            drop(driver);
            driver = host.driver();
            driver.recover(&handle).await.unwrap_or_else(|error| panic!("{error}"));
        }
        assert!(driver.wait(&handle.id).await.expect("exit").is_success());
        let lines: String = (1..=4000).map(|number| format!("line {number}\n")).collect();
        let expected = format!("{lines}{}\n", "x".repeat(40_000));
        let found = stdout(&task);
        let differs = found.lines().zip(expected.lines()).position(|(found, expected)| found != expected);
        assert!(found == expected, "{} bytes of {}; line {differs:?}", found.len(), expected.len());
        let errors = std::fs::read_to_string(task.logs.dir.join("web 1.stderr.0")).expect("log");
        assert_eq!(errors, "end\n");
        driver.destroy(&handle.id).await.expect("destroy");
    });
}

fn load() {
    let host = host();
    on_runtime(async {
        let task = host.config(json!({ "command": "echo", "args": ["loaded"], "load": "image.tar" }));
        std::fs::write(task.dirs.local.join("image.tar"), docker::fixture::image()).expect("file");
        assert_eq!(run_to_end(&*host.driver(), task).await, "loaded\n");
        let task = host.config(json!({ "image": IMAGE, "load": "../../../secret.tar" }));
        match host.driver().start(task).await {
            Err(StartError::Fatal(text)) => {
                assert!(text.starts_with("cannot load \"../../../secret.tar\""), "{text}")
            }
            other => panic!("{other:?}"),
        }
    });
}

fn named_volume() {
    let host = host();
    let task = |namespace: &str, volume: &str| {
        let mut task = host.shell("echo x >>/data/file; cat /data/file");
        task.config.insert("mount".to_owned(), json!({ "source": volume, "target": "/data" }));
        task.labels.insert("namespace".to_owned(), namespace.to_owned());
        task
    };
    on_runtime(async {
        let driver = host.driver_with(json!({ "volumes": { "enabled": false } }));
        assert_eq!(run_to_end(&driver, task("shop", "owned")).await, "x\n");
        let error = driver.start(task("blog", "owned")).await.expect_err("refused");
        assert_eq!(error.to_string(), "cannot mount volume \"owned\": it belongs to another namespace");
        assert_eq!(run_to_end(&driver, task("shop", "owned")).await, "x\nx\n");

        let unrestricted = host.driver_with(json!({ "volumes": { "enabled": true } }));
        run_to_end(&unrestricted, task("shop", "unlabelled")).await;
        assert_eq!(run_to_end(&driver, task("blog", "unlabelled")).await, "x\nx\n");
    });
}

fn sweep() {
    let host = host();
    on_runtime(async {
        let (kept, forgotten) = (host.shell("sleep 60"), host.shell("sleep 60"));
        let first = host.driver_with(json!({}));
        for task in [&kept, &forgotten] {
            first.start(task.clone()).await.unwrap_or_else(|error| panic!("{error:?}"));
        }
        drop(first);
        // Another agent of the same daemon has no say.
        assert_eq!(host.neighbour().driver_with(json!({})).sweep(|_| false).await, Ok(Vec::new()));
        let second = host.driver_with(json!({}));
        let handle = second.find(&kept.id).expect("readable").expect("a record");
        second.recover(&handle).await.expect("recovered");
        let removed = second.sweep(|alloc| alloc == kept.id.alloc).await;
        assert_eq!(removed, Ok(vec![forgotten.id.to_string()]));
        second.destroy(&kept.id).await.expect("destroy");
        second.destroy(&forgotten.id).await.expect("destroy");
        assert_eq!(host.leftovers(&kept), Vec::<String>::new());
        // An agent that is gone for good leaves its containers to whoever cleans up.
        let left = host.shell("sleep 60");
        host.driver().start(left.clone()).await.unwrap_or_else(|error| panic!("{error:?}"));
        assert_eq!(docker::remove_leftovers(&host.dir.path().join("state")), Vec::<String>::new());
        assert_eq!(host.leftovers(&left), Vec::<String>::new());
    });
}

/// Processes, mounts and control groups of this host, besides those that come and go with others.
fn counts(host: &Host) -> [usize; 3] {
    let daemon = DAEMON.lock().as_ref().expect("a daemon").pid();
    let mounts = std::fs::read_to_string("/proc/self/mountinfo").expect("mountinfo");
    let root = host.endpoint.trim_start_matches("unix://").trim_end_matches("docker.sock").to_owned();
    let groups = std::fs::read_dir("/sys/fs/cgroup").expect("cgroups").flatten();
    let groups = groups.filter_map(|hierarchy| std::fs::read_dir(hierarchy.path().join(&host.group)).ok());
    [
        sandbox::descendants::of(daemon).len(),
        mounts.lines().filter(|line| line.contains(&root)).count(),
        groups.flatten().flatten().filter(|entry| entry.path().is_dir()).count(),
    ]
}

fn leaks() {
    let host = host();
    on_runtime(async {
        let driver = host.driver();
        run_to_end(&*driver, host.shell("true")).await;
        let before = counts(&host);
        for life in 0..5 {
            let task = host.shell(if life == 0 { "exit 0" } else { "setsid sleep 60 & sleep 60" });
            let handle = driver.start(task.clone()).await.unwrap_or_else(|error| panic!("{error:?}"));
            if life == 1 {
                let request = StopRequest { signal: None, timeout: Duration::from_millis(10) };
                driver.stop(&handle.id, request).await.expect("stop");
                driver.wait(&handle.id).await.expect("exit");
            }
            driver.destroy(&handle.id).await.expect("destroy");
            assert_eq!(host.leftovers(&task), Vec::<String>::new());
        }
        // A container's shim ends a moment after it.
        let start = Instant::now();
        while counts(&host) != before {
            assert!(start.elapsed() < DEADLINE, "{:?} instead of {before:?}", counts(&host));
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    });
}

fn away() {
    let host = host();
    on_runtime(async {
        let driver = host.driver();
        let health = async || driver.fingerprint().await.health;
        let task = host.shell("trap 'exit 3' INT; echo ready; while :; do sleep 0.01; done");
        let handle = driver.start(task.clone()).await.unwrap_or_else(|error| panic!("{error:?}"));
        assert_eq!(health().await, Health::Healthy);
        while !stdout(&task).contains("ready") {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        with_daemon(|daemon| daemon.stop());
        assert_eq!(health().await, Health::Unhealthy);
        assert_eq!(host.driver().fingerprint().await.health, Health::Undetected);
        let error = driver.start(host.shell("true")).await.expect_err("no daemon");
        assert!(matches!(error, StartError::Recoverable(_)), "{error:?}");
        with_daemon(|daemon| daemon.run());
        assert_eq!(health().await, Health::Healthy);
        // The daemon took its containers along.
        let end = tokio::time::timeout(DEADLINE, driver.wait(&handle.id)).await.expect("in time");
        assert!(matches!(end, Err(driver::TaskError::Interrupted(_))), "{end:?}");
        driver.destroy(&handle.id).await.expect("destroy");
        assert_eq!(host.leftovers(&task), Vec::<String>::new());
    });
}

fn restarted_long_ago() {
    let host = host();
    on_runtime(async {
        let task = host.shell("trap 'exit 0' INT TERM; echo ready; while :; do sleep 0.01; done");
        let earlier = host.driver();
        let handle = earlier.start(task.clone()).await.unwrap_or_else(|error| panic!("{error:?}"));
        while !stdout(&task).contains("ready") {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        drop(earlier);
        with_daemon(|daemon| {
            daemon.stop();
            daemon.run();
            let socket = daemon.endpoint().replace("unix://", "");
            let tags = format!("http://docker/images/{IMAGE}/tag?repo=event&unused=[1-300]");
            let tagged =
                Command::new("curl").args(["-sf", "-X", "POST", "--unix-socket", &socket, &tags]).status();
            assert!(tagged.expect("curl").success());
        });

        let driver = host.driver();
        driver.recover(&handle).await.expect("recovered");
        let end = tokio::time::timeout(DEADLINE, driver.wait(&handle.id)).await.expect("in time");
        assert!(matches!(end, Err(driver::TaskError::Interrupted(_))), "{end:?}");
        driver.destroy(&handle.id).await.expect("destroy");
    });
}

/// Does something to the daemon that blocks.
fn with_daemon(act: impl FnOnce(&mut docker::fixture::TestDaemon) + Send) {
    let mut daemon = DAEMON.lock();
    let daemon = daemon.as_mut().expect("a daemon");
    tokio::task::block_in_place(|| act(daemon));
}
