//! An agent that is killed while an allocation is on its way: the next one goes on, and no task runs twice.
//!
//! That it runs is looked at in `reattach`.

use std::io::{Read, Write};
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use client::{Client, Config, ShutdownMode};
use model::{AllocId, Artifact, ClientStatus, EphemeralDisk, Job, Lifecycle, Nanos, Template, TemplateWait};

use crate::fixture::{Host, alive, block_on, eventually, id, set_config, shell};
use crate::servers::Servers;

pub(crate) const TESTS: &[(&str, fn())] =
    &[("an_agent_killed_in_any_state_of_an_allocation_is_replaced_without_loss", in_any_state)];

/// Start of the first argument of this binary as an agent that gets stuck in a state; the rest is the state.
pub(crate) const AGENT: &str = "agent-stuck-in-";

const STATES: [&str; 6] = ["artifact", "template", "prestart", "starting", "stopping", "migrating"];

/// Returns the path of the marker which signals that the state was reached.
fn reached(dir: &Path) -> PathBuf {
    dir.join("reached")
}

/// The allocation that another one replaces, on another node.
fn previous(alloc: AllocId) -> AllocId {
    AllocId(alloc.0 ^ 1)
}

fn config(dir: &Path) -> Config {
    let mut config = crate::fixture::config(dir);
    config.drivers.set("mock_driver", builtin::MockOptions::default());
    config
}

/// A job whose allocation stays in a state for as long as a test wants it.
fn job(state: &str, dir: &Path) -> Arc<Job> {
    let told = reached(dir).display().to_string();
    let mut job = shell("service", 0, "echo $$; exec sleep 60");
    let group = &mut job.task_groups[0];
    match state {
        "artifact" => {
            let port = std::fs::read_to_string(dir.join("port")).expect("port");
            let source = format!("http://127.0.0.1:{port}/file");
            group.tasks[0].artifacts = vec![Artifact { source, ..Artifact::default() }];
        }
        "template" => {
            let none = Some(Nanos::ZERO);
            group.tasks[0].templates = vec![Template {
                data: "{{ range nomadService \"db\" }}{{ .Port }}{{ end }}".to_owned(),
                destination: "local/ports".to_owned(),
                change_mode: "noop".into(),
                perms: "644".to_owned(),
                wait: Some(TemplateWait { min: none, max: none }),
                ..Template::default()
            }];
        }
        "prestart" => {
            let script = format!("touch {told}; while ! [ -e $NOMAD_TASK_DIR/end ]; do sleep 0.01; done");
            let mut before = shell("service", 0, &script).task_groups[0].tasks[0].clone();
            before.name = "before".to_owned();
            before.lifecycle = Some(Lifecycle { hook: "prestart".into(), sidecar: false });
            group.tasks.push(before);
        }
        "starting" => {
            group.tasks[0].driver = "mock_driver".to_owned();
            set_config(&mut job, serde_json::json!({ "start_block_for": "500ms", "run_for": "1h" }));
        }
        "stopping" => {
            // It exits at the second signal, which comes from the next agent, however long that takes to start.
            group.tasks[0].kill_timeout = Nanos::from_secs(15);
            let script = format!(
                "trap 'trap \"exit 0\" INT; touch {told}' INT; echo $$; while :; do sleep 0.01; done"
            );
            set_config(&mut job, serde_json::json!({ "command": "/bin/sh", "args": ["-c", script] }));
        }
        _ => {
            let disk = EphemeralDisk { sticky: true, migrate: true, ..EphemeralDisk::default() };
            group.ephemeral_disk = Some(disk);
        }
    }
    Arc::new(job)
}

/// Assigns the allocation as the servers of a state do.
fn assign(servers: &Servers, state: &str, dir: &Path, alloc: AllocId) {
    match state {
        "migrating" => servers.assign_after(&job(state, dir), alloc, previous(alloc)),
        _ => servers.assign(&job(state, dir), &[alloc]),
    }
}

/// Runs a client until it is killed, with servers that answer nothing about data.
pub(crate) fn agent(state: &str, dir: &Path, alloc: AllocId) {
    block_on(async {
        let servers = Arc::<Servers>::default();
        servers.mute();
        assign(&servers, state, dir, alloc);
        let _client = Client::start(config(dir), Arc::clone(&servers) as _).await.expect("client");
        let alloc_dir = dir.join("allocs").join(alloc.to_string());
        let local = alloc_dir.join("web/local");
        let running =
            || servers.update_of(alloc).is_some_and(|update| update.status == ClientStatus::Running);
        match state {
            "stopping" => {
                // The shell prints its pid once it has set its trap; an earlier signal would end it at once.
                let log = alloc_dir.join("alloc/logs/web.stdout.0");
                let trapped = || std::fs::metadata(&log).is_ok_and(|log| log.len() > 0);
                eventually(|| running() && trapped(), || "it does not run".to_owned()).await;
                servers.stop(alloc);
            }
            "starting" => {
                eventually(|| local.exists(), || "no directory".to_owned()).await;
                std::fs::write(reached(dir), "").expect("file");
            }
            "template" | "migrating" => {
                eventually(|| servers.asked_for_data() > 0, || "nothing is asked".to_owned()).await;
                std::fs::write(reached(dir), "").expect("file");
            }
            _ => {}
        }
        std::future::pending().await
    });
}

fn in_any_state() {
    std::thread::scope(|scope| {
        for state in STATES {
            scope.spawn(move || killed_while(state));
        }
    });
}

fn killed_while(state: &'static str) {
    let (host, alloc) = (Host::new(), id());
    let dir = host.dir.path().to_path_buf();
    if state == "artifact" {
        serve(&dir);
    }
    let mut agent = std::process::Command::new(std::env::current_exe().expect("own binary"))
        .args([&format!("{AGENT}{state}"), &dir.display().to_string(), &alloc.to_string()])
        .spawn()
        .expect("agent");
    block_on(async {
        eventually(|| reached(&dir).exists(), || format!("{state} is not reached")).await;
        agent.kill().expect("kill");
        agent.wait().expect("end");
        let old = Host::new();
        if state == "migrating" {
            leave_data(&old, &host.servers, previous(alloc)).await;
        }
        assign(&host.servers, state, &dir, alloc);
        if state == "stopping" {
            host.servers.stop(alloc);
        }
        let client = host.client_with(config(&dir)).await;
        if state == "stopping" {
            let events = host.reach(alloc, ClientStatus::Complete).await;
            assert!(!alive(host.pid(alloc).await), "{events}");
        } else {
            if state == "prestart" {
                std::fs::write(host.path(alloc, "before/local/end"), "").expect("file");
            }
            let events = host.reach(alloc, ClientStatus::Running).await;
            if state != "starting" {
                assert!(alive(host.pid(alloc).await), "{state}: {events}");
            }
        }
        let printed =
            std::fs::read_to_string(host.path(alloc, "alloc/logs/web.stdout.0")).unwrap_or_default();
        assert_eq!(printed.lines().count(), usize::from(state != "starting"), "{state}: {printed}");
        if state == "migrating" {
            assert!(host.path(alloc, "alloc/data/kept").exists(), "its data has come");
        }
        client.shutdown(ShutdownMode::Leave).await;
    });
}

/// Runs an allocation on another node that leaves a file, and lets clients of `servers` have it.
async fn leave_data(old: &Host, servers: &Servers, alloc: AllocId) {
    let client = Arc::new(old.client().await);
    old.servers.assign(&Arc::new(shell("batch", 0, "echo x > $NOMAD_ALLOC_DIR/data/kept")), &[alloc]);
    old.reach(alloc, ClientStatus::Complete).await;
    servers.lend(&client);
}

/// Serves a file, but never to the first who asks.
fn serve(dir: &Path) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("port");
    std::fs::write(dir.join("port"), listener.local_addr().expect("port").port().to_string()).expect("file");
    let told = reached(dir);
    std::thread::spawn(move || {
        let (_first, _) = listener.accept().expect("connection");
        std::fs::write(told, "").expect("file");
        for stream in listener.incoming().flatten() {
            let mut stream = stream;
            // Whoever hangs up asks again.
            let _ = stream.set_read_timeout(Some(Duration::from_secs(5)));
            let _ = stream.read(&mut [0; 4_096]);
            let _ = stream.write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: close\r\n\r\nhi");
        }
    });
}
