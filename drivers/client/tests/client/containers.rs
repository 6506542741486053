//! Containers whose daemon is out of reach for a while, and files that are mounted into them.

use std::fs;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use client::{Client, ShutdownMode};
use docker::DockerSettings;
use docker::fixture::{IMAGE, TestDaemon};
use model::{ClientStatus, Job, Template};
use rustix::fs::{IFlags, ioctl_getflags, ioctl_setflags};
use serde_json::{Value, json};

use crate::fixture::{Host, block_on, eventually, id, set_config, shell, text};
use crate::templates::{PORTS, template};

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("a_stop_outlasts_the_absence_of_the_daemon_and_a_restart_of_the_agent", stopped),
    ("the_removal_of_an_ended_container_is_repeated", removed),
    ("a_template_that_is_mounted_as_a_file_changes_in_the_container", mounted_file),
];

/// A host that reaches its daemon through a link. Without the link, containers run on as they do with `live-restore`.
struct DockerHost {
    host: Host,
    daemon: TestDaemon,
}

impl DockerHost {
    fn start() -> Self {
        let docker = Self { host: Host::new(), daemon: TestDaemon::start() };
        docker.connect();
        docker
    }

    fn link(&self) -> PathBuf {
        self.host.dir.path().join("docker.sock")
    }

    fn connect(&self) {
        std::os::unix::fs::symlink(self.daemon.endpoint().trim_start_matches("unix://"), self.link())
            .expect("link");
    }

    fn disconnect(&self) {
        fs::remove_file(self.link()).expect("link");
    }

    async fn client(&self) -> Client {
        let (mut config, endpoint) = (self.host.config(), format!("unix://{}", self.link().display()));
        config.drivers.set("docker", DockerSettings::default());
        config.drivers.change("docker", |docker: &mut DockerSettings| docker.endpoint = Some(endpoint));
        self.host.client_with(config).await
    }

    async fn no_container_is_left(&self) {
        eventually(|| self.daemon.containers().is_empty(), || "a container is left".to_owned()).await;
    }
}

/// A container that sets a trap, prints its pid and waits.
fn trapping(trap: &str, mut config: Value) -> Job {
    let mut job = shell("service", 0, "");
    job.task_groups[0].tasks[0].driver = "docker".to_owned();
    config["image"] = IMAGE.into();
    config["command"] = "sh".into();
    config["args"] = json!(["-c", format!("trap {trap}; echo $$; while :; do sleep 0.1; done")]);
    set_config(&mut job, config);
    job
}

fn stopped() {
    let docker = DockerHost::start();
    block_on(async {
        let (host, client, alloc) = (&docker.host, docker.client().await, id());
        host.servers.assign(&Arc::new(trapping("'exit 7' TERM", json!({}))), &[alloc]);
        host.pid(alloc).await;
        docker.disconnect();
        host.servers.stop(alloc);
        let failures = || host.events(alloc).matches("Cannot stop the task").count();
        eventually(|| failures() == 1, || host.events(alloc)).await;
        client.shutdown(ShutdownMode::Detach { back_in: Duration::ZERO }).await;
        drop(client);

        let _client = docker.client().await;
        eventually(|| failures() == 2, || host.events(alloc)).await;
        host.reach(alloc, ClientStatus::Running).await;
        docker.connect();
        let events = host.reach(alloc, ClientStatus::Complete).await;
        assert!(events.contains("exit_code: 7"), "it got no signal: {events}");
        docker.no_container_is_left().await;
    });
}

fn removed() {
    let docker = DockerHost::start();
    block_on(async {
        let (host, client, alloc) = (&docker.host, docker.client().await, id());
        host.servers.assign(&Arc::new(trapping("exit TERM", json!({}))), &[alloc]);
        host.pid(alloc).await;
        // The daemon cannot remove a container's directory while a file in it is immutable.
        let socket = fs::read_link(docker.link()).expect("link");
        let mut containers = fs::read_dir(socket.with_file_name("data/containers")).expect("containers");
        let container = containers.next().expect("a container").expect("entry").path();
        let pinned = fs::File::create(container.join("pinned")).expect("file");
        let flags = ioctl_getflags(&pinned).expect("flags");
        ioctl_setflags(&pinned, flags | IFlags::IMMUTABLE).expect("immutable");

        host.servers.stop(alloc);
        host.reach(alloc, ClientStatus::Complete).await;
        // Collecting comes after the first attempt.
        client.collect_garbage(Some(alloc)).await.expect("collected");
        ioctl_setflags(&pinned, flags).expect("mutable");
        eventually(|| !container.exists(), || "the container is left".to_owned()).await;
    });
}

fn mounted_file() {
    let docker = DockerHost::start();
    block_on(async {
        let (host, client, alloc) = (&docker.host, docker.client().await, id());
        let mounts = json!({
            "volumes": ["local/a:/etc/a:ro"],
            "mount": [{ "type": "bind", "source": "../alloc/b", "target": "/etc/b" }],
        });
        let mut job = trapping("'echo $(cat /etc/a /etc/b)' HUP", mounts);
        let signalling =
            |path| Template { change_signal: "SIGHUP".to_owned(), ..template(PORTS, path, "signal") };
        job.task_groups[0].tasks[0].templates = vec![signalling("local/a"), signalling("../alloc/b")];
        host.servers.serve(&[5]);
        host.servers.assign(&Arc::new(job), &[alloc]);
        host.pid(alloc).await;

        let output = || text(&client, alloc, "alloc/logs/web.stdout.0");
        for (ports, expected) in [(&[6, 7][..], "\n6;7;6;7;\n"), (&[8][..], "\n8;8;\n")] {
            host.servers.serve(ports);
            eventually(|| output().ends_with(expected), output).await;
        }
    });
}
