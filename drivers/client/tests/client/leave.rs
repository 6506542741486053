//! Leftovers of a client that stops: everything, nothing, or what the next one sweeps.

use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

use client::{Client, ShutdownMode, StartError};
use model::{AllocId, ClientStatus, Nanos};
use sandbox::cgroup::Hierarchies;

use crate::fixture::{Host, alive, block_on, eventually, id, shell};

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("an_ephemeral_client_leaves_nothing", nothing),
    ("a_start_sweeps_what_a_killed_client_left", swept),
    ("a_second_client_is_told_who_is_there", second),
    ("a_drain_outlasts_a_changed_node_and_a_new_connection", drained),
    ("a_drain_waits_for_a_server", retried),
];

pub(crate) const AS_ROOT: &[(&str, fn())] =
    &[("a_drain_ends_when_the_mounts_of_its_allocations_are_gone", unmounted)];

async fn family(host: &Host, ephemeral: bool) -> (Client, AllocId, i32) {
    let mut config = host.config();
    config.ephemeral = ephemeral;
    let client = host.client_with(config).await;
    let alloc = id();
    let script = "sleep 60 & setsid sleep 60 & echo x > $NOMAD_SECRETS_DIR/token; echo $$; wait";
    host.servers.assign(&Arc::new(shell("service", 0, script)), &[alloc]);
    host.reach(alloc, ClientStatus::Running).await;
    let pid = host.pid(alloc).await;
    assert!(!leftovers(host).is_empty());
    (client, alloc, pid)
}

/// Processes with this host's directory in their environment or arguments, mounts, cgroups and files.
fn leftovers(host: &Host) -> Vec<String> {
    let dir = host.dir.path().to_string_lossy().into_owned();
    let mut left = Vec::new();
    for entry in std::fs::read_dir("/proc").expect("proc").flatten() {
        let read = |file: &str| std::fs::read(entry.path().join(file)).unwrap_or_default();
        let text = [read("environ"), read("cmdline")].concat();
        if String::from_utf8_lossy(&text).contains(&dir) {
            left.push(format!("process {}", entry.path().display()));
        }
    }
    let mounts = std::fs::read_to_string("/proc/self/mountinfo").expect("mounts");
    left.extend(mounts.lines().filter(|line| line.contains(&dir)).map(str::to_owned));
    for root in Hierarchies::detect().map(|found| found.roots()).unwrap_or_default() {
        let group = root.join(host.cgroup());
        left.extend(group.exists().then(|| group.display().to_string()));
    }
    for part in ["allocs", "state"] {
        let entries = std::fs::read_dir(host.dir.path().join(part)).into_iter().flatten().flatten();
        let files = entries.map(|entry| entry.path()).filter(|path| !path.ends_with("lock"));
        left.extend(files.map(|path| path.display().to_string()));
    }
    left
}

fn nothing() {
    block_on(async {
        let host = Host::new();
        let (client, alloc, pid) = family(&host, true).await;
        client.shutdown(ShutdownMode::Leave).await;
        assert!(!alive(pid));
        assert_eq!(leftovers(&host), Vec::<String>::new());
        let status = host.servers.update_of(alloc).map(|update| update.status);
        assert!(status.is_some(), "the servers heard of it");
    });
}

fn swept() {
    block_on(async {
        let host = Host::new();
        let (client, _, pid) = family(&host, false).await;
        drop(client);
        let mut config = host.config();
        config.sweep_on_start = true;
        host.servers.set_down(true);
        let client = host.client_with(config).await;
        eventually(|| !alive(pid), || "the task lives".to_owned()).await;
        let left = leftovers(&host);
        let own = |left: &String| {
            let file = Path::new(left).file_name().and_then(|name| name.to_str()).unwrap_or_default();
            ["node-id", "client.redb", "host_volumes", "service-dns", "usage"].contains(&file)
        };
        assert!(left.iter().all(own), "{left:?}");
        drop(client);
    });
}

fn drained() {
    block_on(async {
        let (host, deadline) = (Host::new(), Nanos::from_mins(1));
        let client = host.client().await;
        let servers = &host.servers;
        eventually(|| servers.pings() > 0, || "it is not registered".to_owned()).await;
        client.drain(deadline, false).await.expect("asked");

        let (registrations, pings) = (servers.nodes().len(), servers.pings());
        client.change_metadata([("zone".to_owned(), Some("z9".to_owned()))].into()).await.expect("change");
        eventually(|| servers.pings() > pings + 2, || "it does not ping".to_owned()).await;
        assert_eq!((servers.nodes().len(), servers.drain_deadline()), (registrations, Some(deadline)));

        // The connection ends, and the next one is taken.
        servers.set_down(false);
        let is_shorter =
            || servers.drain_deadline().is_some_and(|left| Nanos::ZERO < left && left < deadline);
        eventually(is_shorter, || format!("{:?}", servers.drain_deadline())).await;
    });
}

fn retried() {
    block_on(async {
        let host = Host::new();
        let (client, alloc, _) = family(&host, false).await;
        host.servers.set_down(true);
        let mut drain = Box::pin(client.drain(Nanos::from_mins(1), false));
        assert!(futures::FutureExt::now_or_never(drain.as_mut()).is_none());

        host.servers.set_down(false);
        host.servers.stop(alloc);
        drain.await.expect("asked again");
        assert!(host.servers.drain_deadline().is_some());
    });
}

fn unmounted() {
    block_on(async {
        let host = Host::new();
        let (client, alloc, _) = family(&host, false).await;
        host.servers.stop(alloc);
        // Without a pause, so that the drain begins between the end of the task and the cleanup.
        let stopped = Instant::now();
        while !client.allocations()[0].ended {
            assert!(stopped.elapsed().as_secs() < 20, "the task does not end");
            std::thread::yield_now();
        }
        client.drain(Nanos::from_mins(1), false).await.expect("asked");
        let mounts = std::fs::read_to_string("/proc/self/mountinfo").expect("mounts");
        assert!(!mounts.contains(&alloc.to_string()));
    });
}

fn second() {
    block_on(async {
        let host = Host::new();
        let _client = host.client().await;
        let error = Client::start(host.config(), host.servers.clone()).await.err().expect("refused");
        assert!(matches!(error, StartError::Lock(_)));
        let message = error.to_string();
        assert!(
            message.contains(&format!("in use by another agent (pid {})", std::process::id())),
            "{message}"
        );
    });
}
