//! Allocations with networks of their own.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, Ipv6Addr, TcpListener, TcpStream, UdpSocket};
use std::sync::Arc;
use std::time::Duration;

use client::{Client, Config, DockerSettings, NetworkSettings, ShutdownMode};
use docker::fixture::{IMAGE, TestDaemon};
use model::document::Any;
use model::{AllocId, Assigned, AssignedPort, ClientStatus, Dns, Job, NetworkAsk, Service, ServiceInstance};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;

use crate::fixture::{Host, alive, block_on, eventually, id, shell, text};

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("who_sends_by_udp_finds_the_next_owner_of_a_port", udp_port_changes_hands),
    ("what_a_plugin_had_begun_is_removed_by_the_next_agent", begun_by_a_plugin),
    ("a_hanging_plugin_delays_no_other_network", hanging_plugin),
    ("a_replacement_joins_a_network_after_its_predecessor_has_left", exclusive_plugin),
    ("the_resolvers_of_a_plugin_count_unless_the_group_names_its_own", resolvers_of_a_plugin),
    ("a_network_of_mode_none_has_only_loopback", none),
    ("a_task_whose_network_is_lost_does_not_start_in_that_of_the_host", lost),
    ("a_network_that_vanished_with_its_tasks_is_made_again", vanished),
];

pub(crate) const WITH_IPV6: &[(&str, fn())] =
    &[("ports_of_the_host_lead_into_the_bridge_network_also_after_a_restart", bridge)];

pub(crate) const ISOLATED: &[(&str, fn())] =
    &[("tasks_have_the_host_name_and_the_resolvers_of_their_job", names)];

pub(crate) const WITH_DOCKER: &[(&str, fn())] =
    &[("a_container_and_a_process_share_the_bridge_network_of_their_allocation", container)];

/// First argument of this binary when a task serves by it.
pub(crate) const SERVE: &str = "network-serve";

/// Greets everybody who connects to a port, for ever, and answers by UDP with its own address.
pub(crate) fn serve(port: u16) {
    let udp = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, port)).expect("port");
    std::thread::spawn(move || {
        let own = std::env::var("NOMAD_ALLOC_ID").expect("id");
        while let Ok((_, sender)) = udp.recv_from(&mut [0; 16]) {
            // Who does not listen any more does not need an answer.
            let _ = udp.send_to(own.as_bytes(), sender);
        }
    });
    let everywhere = TcpListener::bind((Ipv6Addr::UNSPECIFIED, port));
    let listener = everywhere.or_else(|_| TcpListener::bind((Ipv4Addr::UNSPECIFIED, port))).expect("port");
    for stream in listener.incoming() {
        // Whoever hung up already does not need a greeting.
        let _ = stream.expect("connection").write_all(b"hello");
    }
}

fn greeting(port: u16) -> Option<String> {
    greeting_at("127.0.0.1", port)
}

fn greeting_at(address: &str, port: u16) -> Option<String> {
    let mut stream = TcpStream::connect((address, port)).ok()?;
    stream.set_read_timeout(Some(Duration::from_secs(5))).ok()?;
    let mut text = String::new();
    stream.read_to_string(&mut text).ok().map(|_| text)
}

/// A client with a bridge of its own.
async fn start(host: &Host, bridge: &str, third: u8) -> Client {
    let mut config = host.config();
    let subnet = Ipv4Addr::new(10, 77, third, 0);
    let bridge = bridge.to_owned();
    // Where the kernel has no IPv6, the bridge does without.
    let speaks_v6 = harness::IPV6.is_met();
    let subnet_v6 = speaks_v6.then(|| (format!("fd77:{third}::").parse().expect("network"), 96));
    config.network = NetworkSettings { bridge, subnet, prefix: 24, subnet_v6, ..NetworkSettings::default() };
    host.client_with(config).await
}

fn asking(mut job: Job, change: impl FnOnce(&mut NetworkAsk)) -> Arc<Job> {
    let mut ask = NetworkAsk { mode: "bridge".to_owned(), ..NetworkAsk::default() };
    change(&mut ask);
    job.task_groups[0].networks = vec![ask];
    Arc::new(job)
}

fn port(value: u16, to: u16) -> Assigned {
    let port = AssignedPort {
        label: "http".into(),
        value,
        to,
        host_ip: "127.0.0.1".into(),
        host_network: "default".into(),
        reserved: false,
    };
    Assigned { ports: Box::new([port]), ..Assigned::default() }
}

fn bridge() {
    block_on(async {
        let host = Host::new();
        let client = start(&host, "nvtest1", 1).await;
        let offers =
            |client: &Client| client.node().resources.networks.iter().any(|one| &*one.mode == "bridge");
        assert!(offers(&client));
        let binary = std::env::current_exe().expect("own binary");
        let script =
            format!("echo $NOMAD_ALLOC_ADDR_http $NOMAD_ADDR_http; exec {} {SERVE} 8080", binary.display());
        let job = asking(shell("service", 0, &script), |_| {});
        let ids = [id(), id()];
        for (alloc, outer) in ids.iter().zip([21_001, 21_002]) {
            host.servers.assign_with(&job, &[*alloc], &port(outer, 8080));
            host.reach(*alloc, ClientStatus::Running).await;
        }
        let address = |alloc: AllocId| host.servers.update_of(alloc).and_then(|update| update.network);
        let addresses = ids.map(|alloc| address(alloc).expect("network").address.to_string());
        assert_eq!(addresses, ["10.77.1.2", "10.77.1.3"]);
        for outer in [21_001, 21_002] {
            eventually(|| greeting(outer).as_deref() == Some("hello"), || format!("nobody on {outer}")).await;
        }
        let printed = text(&client, ids[0], "alloc/logs/web.stdout.0");
        assert_eq!(printed, "10.77.1.2:8080 127.0.0.1:21001\n");
        let v6 = address(ids[0]).expect("network").address_v6.to_string();
        assert_eq!(v6, "fd77:1::2");
        eventually(|| greeting_at(&v6, 8080).is_some(), || format!("nobody at {v6}")).await;
        client.shutdown(ShutdownMode::Detach { back_in: Duration::ZERO }).await;
        drop(client);

        let client = start(&host, "nvtest1", 1).await;
        assert_eq!(greeting(21_001).as_deref(), Some("hello"), "the task went on");
        let later = id();
        host.servers.assign_with(&job, &[later], &port(21_003, 8080));
        host.reach(later, ClientStatus::Running).await;
        assert_eq!(address(later).expect("network").address.to_string(), "10.77.1.4");
        eventually(|| greeting(21_003).is_some(), || "nobody on 21003".to_owned()).await;
        host.servers.stop(ids[0]);
        host.reach(ids[0], ClientStatus::Complete).await;
        eventually(|| greeting(21_001).is_none(), || "the port is still open".to_owned()).await;
        assert_eq!(greeting(21_002).as_deref(), Some("hello"), "other ports stay");
        client.shutdown(ShutdownMode::Leave).await;
        assert!(!sandbox::network::has_link("nvtest1"), "the bridge goes with its last network");
        let left = std::fs::read_dir(host.dir.path().join("state/network")).expect("directory").count();
        assert_eq!(left, 0);
    });
}

/// Syslog, statsd and the like send from one port for ever.
fn udp_port_changes_hands() {
    block_on(async {
        let host = Host::new();
        let _client = start(&host, "nvtest6", 6).await;
        let binary = std::env::current_exe().expect("own binary");
        let job = asking(shell("service", 0, &format!("exec {} {SERVE} 8080", binary.display())), |_| {});
        let sender = UdpSocket::bind("127.0.0.1:0").expect("socket");
        sender.set_read_timeout(Some(Duration::from_millis(100))).expect("time-out");
        let answer = || {
            sender.send_to(b"x", "127.0.0.1:21020").ok()?;
            let mut text = [0; 64];
            let length = sender.recv(&mut text).ok()?;
            Some(String::from_utf8_lossy(&text[..length]).into_owned())
        };
        // The first packets come before anybody is there.
        assert_eq!(answer(), None);
        for alloc in [id(), id()] {
            host.servers.assign_with(&job, &[alloc], &port(21_020, 8080));
            host.reach(alloc, ClientStatus::Running).await;
            eventually(|| answer() == Some(alloc.to_string()), || format!("no answer of {alloc}")).await;
            host.servers.stop(alloc);
            host.reach(alloc, ClientStatus::Complete).await;
        }
    });
}

/// A plugin that writes down how it is called, and makes networks for ever.
const PLUGIN: &str = r#"#!/bin/sh
[ "$1" = --version ] && exit
echo "$CNI_COMMAND $CNI_CONTAINERID" >> "$0.calls"
[ "$CNI_COMMAND" = DEL ] || exec sleep 60
"#;

/// Settings with the network `cni/net`, which a script makes.
fn with_plugin(host: &Host, script: &str) -> Config {
    let plugin = host.dir.path().join("own");
    std::fs::write(&plugin, script).expect("plugin");
    std::fs::set_permissions(&plugin, std::os::unix::fs::PermissionsExt::from_mode(0o755)).expect("mode");
    std::fs::write(host.dir.path().join("net.conf"), r#"{"name":"net","type":"own"}"#).expect("file");
    let mut config = host.config();
    config.network = NetworkSettings {
        cni_path: vec![host.dir.path().to_owned()],
        cni_config_dir: host.dir.path().to_owned(),
        ..NetworkSettings::default()
    };
    config
}

fn begun_by_a_plugin() {
    block_on(async {
        let host = Host::new();
        let config = with_plugin(&host, PLUGIN);
        let client = host.client_with(config.clone()).await;
        let alloc = id();
        let job = asking(shell("service", 0, "exec sleep 60"), |ask| ask.mode = "cni/net".to_owned());
        host.servers.assign(&job, &[alloc]);
        let calls = || std::fs::read_to_string(host.dir.path().join("own.calls")).unwrap_or_default();
        eventually(|| calls() == format!("ADD {alloc}\n"), || format!("calls: {}", calls())).await;
        drop(client);
        host.servers.remove(alloc);
        let _client = host.client_with(config).await;
        // The allocation may begin anew before the client has heard that nobody wants it.
        let removed = format!("ADD {alloc}\nDEL {alloc}\n");
        eventually(|| calls().starts_with(&removed), || format!("calls: {}", calls())).await;
    });
}

fn hanging_plugin() {
    block_on(async {
        let host = Host::new();
        let _client = host.client_with(with_plugin(&host, PLUGIN)).await;
        let job = asking(shell("service", 0, "exec sleep 60"), |ask| ask.mode = "cni/net".to_owned());
        host.servers.assign(&job, &[id(), id()]);
        let calls = || std::fs::read_to_string(host.dir.path().join("own.calls")).unwrap_or_default();
        eventually(|| calls().lines().count() >= 2, || format!("calls: {}", calls())).await;
        assert!(calls().lines().take(2).all(|call| call.starts_with("ADD")), "{}", calls());
    });
}

/// A plugin with one address, which it is slow to take back.
const EXCLUSIVE_PLUGIN: &str = r#"#!/bin/sh
case "$CNI_COMMAND" in
ADD) mkdir "$0.taken" && echo '{}' ;;
DEL) touch "$0.leaving"; sleep 2; rmdir "$0.taken" ;;
esac
"#;

fn exclusive_plugin() {
    block_on(async {
        let host = Host::new();
        let _client = host.client_with(with_plugin(&host, EXCLUSIVE_PLUGIN)).await;
        let job = asking(shell("batch", 0, "true"), |ask| ask.mode = "cni/net".to_owned());
        host.servers.assign(&job, &[id()]);
        eventually(|| host.dir.path().join("own.leaving").exists(), || "no DEL".to_owned()).await;

        let replacement = id();
        host.servers.assign(&job, &[replacement]);
        host.reach(replacement, ClientStatus::Complete).await;
    });
}

/// A plugin that names a resolver.
const RESOLVING_PLUGIN: &str = r#"#!/bin/sh
[ "$1" = --version ] && exit
cat > /dev/null
echo '{"cniVersion":"1.0.0","ips":[{"address":"10.9.0.5/24"}],"dns":{"nameservers":["10.9.0.1"]}}'
"#;

fn resolvers_of_a_plugin() {
    block_on(async {
        let host = Host::new();
        let client = host.client_with(with_plugin(&host, RESOLVING_PLUGIN)).await;
        let own = Dns { servers: vec!["10.9.0.2".to_owned()], ..Dns::default() };
        for (dns, expected) in [(None, "nameserver 10.9.0.1\n"), (Some(own), "nameserver 10.9.0.2\n")] {
            let job = asking(shell("service", 0, "exec sleep 60"), |ask| {
                ask.mode = "cni/net".to_owned();
                ask.dns = dns;
            });
            let alloc = id();
            host.servers.assign(&job, &[alloc]);
            host.reach(alloc, ClientStatus::Running).await;
            let file = host.dir.path().join(format!("state/network/{alloc}.resolv"));
            let text = std::fs::read_to_string(file).expect("resolvers");
            let servers: String =
                text.split_inclusive('\n').filter(|line| line.starts_with("nameserver")).collect();
            assert_eq!(servers, expected);
        }
        client.shutdown(ShutdownMode::Leave).await;
    });
}

/// A container serves; beside it a process of the host finds it on loopback, and so does the host by its port.
fn container() {
    let daemon = TestDaemon::start();
    block_on(async {
        let host = Host::new();
        let mut config = host.config();
        let subnet = Ipv4Addr::new(10, 77, 4, 0);
        config.network = NetworkSettings {
            bridge: "nvtest4".to_owned(),
            subnet,
            prefix: 24,
            ..NetworkSettings::default()
        };
        config.drivers.set("docker", DockerSettings::default());
        config
            .drivers
            .change("docker", |docker: &mut DockerSettings| docker.endpoint = Some(daemon.endpoint()));
        let client = host.client_with(config).await;
        let ask = "until wget -q -O - http://127.0.0.1:8080/ 2>/dev/null || curl -s http://127.0.0.1:8080/; do sleep 0.05; done; exec sleep 60";
        let mut job = shell("service", 0, ask);
        let mut server = job.task_groups[0].tasks[0].clone();
        (server.name, server.driver) = ("server".to_owned(), "docker".to_owned());
        let serve = "mkdir /www; echo hello $(hostname) $NOMAD_ALLOC_IP_http > /www/index.html; exec httpd -f -p 8080 -h /www";
        server.config = Some(Any(json!({ "image": IMAGE, "command": "sh", "args": ["-c", serve] })));
        job.task_groups[0].tasks.push(server);
        let job = asking(job, |ask| ask.hostname = "front".to_owned());
        let alloc = id();
        host.servers.assign_with(&job, &[alloc], &port(21_010, 8080));
        let events = host.reach(alloc, ClientStatus::Running).await;
        let answer = || {
            let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, 21_010)).ok()?;
            stream.write_all(b"GET / HTTP/1.0\r\n\r\n").ok()?;
            let mut text = String::new();
            stream.read_to_string(&mut text).ok()?;
            text.ends_with("hello front 10.77.4.2\n").then_some(())
        };
        eventually(|| answer().is_some(), || format!("no answer: {events}")).await;
        let beside = || text(&client, alloc, "alloc/logs/web.stdout.0");
        eventually(|| beside() == "hello front 10.77.4.2\n", || format!("{:?} beside it", beside())).await;

        let (own, mut job) = (id(), shell("service", 0, ""));
        let task = &mut job.task_groups[0].tasks[0];
        task.driver = "docker".to_owned();
        task.config = Some(Any(json!({ "image": IMAGE, "command": "sleep", "args": ["60"] })));
        task.services = vec![Service {
            name: "own".to_owned(),
            port_label: "8080".to_owned(),
            address_mode: "driver".into(),
            provider: "nomad".into(),
            ..Service::default()
        }];
        host.servers.assign(&Arc::new(job), &[own]);
        let offered = || host.servers.update_of(own).and_then(|update| update.services.first().cloned());
        let of_daemon =
            |service: ServiceInstance| service.address.starts_with("172.31.255.") && service.port == 8080;
        eventually(|| offered().is_some_and(of_daemon), || format!("{:?}: {}", offered(), host.events(own)))
            .await;
        client.shutdown(ShutdownMode::Leave).await;
        assert!(!sandbox::network::has_link("nvtest4"), "the bridge goes with its last network");
        let left = daemon.containers();
        assert!(left.is_empty(), "{left:?}");
    });
}

fn none() {
    block_on(async {
        let host = Host::new();
        let client = start(&host, "nvtest2", 2).await;
        let alloc = id();
        let script = "grep -c : /proc/net/dev; grep -o lo: /proc/net/dev";
        let job = asking(shell("batch", 0, script), |ask| ask.mode = "none".to_owned());
        host.servers.assign(&job, &[alloc]);
        let events = host.reach(alloc, ClientStatus::Complete).await;
        assert_eq!(text(&client, alloc, "alloc/logs/web.stdout.0"), "1\nlo:\n", "{events}");
    });
}

fn lost() {
    block_on(async {
        let host = Host::new();
        let (first, alloc) = (host.client().await, id());
        let job = asking(shell("service", 3, "exec sleep 60"), |ask| ask.mode = "none".to_owned());
        host.servers.assign(&job, &[alloc]);
        host.reach(alloc, ClientStatus::Running).await;
        first.shutdown(ShutdownMode::Detach { back_in: Duration::from_secs(9) }).await;
        drop(first);
        std::fs::remove_file(host.dir.path().join("state/client.redb")).expect("state");
        let second = host.client().await;
        eventually(|| second.allocations().iter().any(|one| one.running), || host.events(alloc)).await;
        let namespace = host.dir.path().join(format!("state/network/{alloc}"));
        assert!(namespace.exists());

        second.restart(alloc, None, false).await.expect("asked");
        let events = host.reach(alloc, ClientStatus::Failed).await;
        assert!(events.contains("network was lost"), "{events}");
        eventually(|| !namespace.exists(), || "the namespace is left".to_owned()).await;
    });
}

/// As after a soft reboot, or the restart of a container that holds the agent: the boot id stays.
fn vanished() {
    block_on(async {
        let host = Host::new();
        let (first, alloc) = (host.client().await, id());
        let script = "test -e ran && exit; touch ran; echo $PPID; exec sleep 60";
        host.servers.assign(&asking(shell("batch", 1, script), |ask| ask.mode = "none".to_owned()), &[alloc]);
        host.reach(alloc, ClientStatus::Running).await;
        let executor = host.pid(alloc).await;
        first.shutdown(ShutdownMode::Detach { back_in: Duration::from_secs(9) }).await;
        drop(first);
        kill_process(Pid::from_raw(executor).expect("pid"), Signal::KILL).expect("kill");
        eventually(|| !alive(executor), || "the executor is left".to_owned()).await;
        sandbox::network::remove(&host.dir.path().join(format!("state/network/{alloc}"))).expect("namespace");

        let second = host.client().await;
        host.reach(alloc, ClientStatus::Complete).await;
        second.shutdown(ShutdownMode::Leave).await;
    });
}

fn names() {
    block_on(async {
        let host = Host::new();
        let client = start(&host, "nvtest3", 3).await;
        for driver in ["raw_exec", "exec"] {
            let alloc = id();
            let script =
                "cat /proc/sys/kernel/hostname; grep nameserver /etc/resolv.conf; grep -c front /etc/hosts";
            let mut job = shell("batch", 0, script);
            job.task_groups[0].tasks[0].driver = driver.to_owned();
            let job = asking(job, |ask| {
                ask.hostname = "front-${NOMAD_ALLOC_INDEX}".to_owned();
                let servers = vec!["192.0.2.7".to_owned()];
                ask.dns = Some(Dns { servers, ..Dns::default() });
            });
            host.servers.assign(&job, &[alloc]);
            let events = host.reach(alloc, ClientStatus::Complete).await;
            let printed = text(&client, alloc, "alloc/logs/web.stdout.0");
            assert_eq!(printed, "front-0\nnameserver 192.0.2.7\n1\n", "{driver}: {events}");
        }
        let own = std::fs::read_to_string("/etc/resolv.conf").unwrap_or_default();
        assert!(!own.contains("192.0.2.7"), "the host's file stays");
    });
}
