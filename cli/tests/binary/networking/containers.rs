//! Containers ask the client's DNS server, in a group's network and in their engine's own.

use std::path::Path;
use std::process::Command;

use docker::fixture::{IMAGE, TestDaemon};
use docker::podman::fixture::TestPodman;
use serde_json::Value;

use super::hosts::until;
use super::jobs::{group, job};
use crate::cluster::SETTLE;
use crate::process::{Running, binary, run};
use crate::work_dir::WorkDir;

const SERVICE: &str = r#"group "db" {
  service {
    name     = "db"
    provider = "nomad"
    address  = "192.0.2.7"
  }
  task "app" {
    driver = "mock_driver"
    config { run_for = "1h" }
  }
}"#;

pub(crate) fn of_docker() {
    let daemon = TestDaemon::start();
    find_services(
        "docker",
        &format!("/proc/{}/ns/net", daemon.pid()),
        &format!("DOCKER_HOST={}", daemon.endpoint()),
    );
}

pub(crate) fn of_podman() {
    let podman = TestPodman::start();
    find_services(
        "podman",
        &podman.path("netns").display().to_string(),
        &format!("CONTAINER_HOST={}", podman.endpoint()),
    );
}

/// The look-up is the first thing that each container does.
fn find_services(driver: &str, namespace: &str, endpoint: &str) {
    let (dir, enter, binary) =
        (WorkDir::new("container-dns"), format!("--net={namespace}"), binary().display().to_string());
    let words = [&enter, "env", endpoint, &binary, "agent", "-dev", "-network-interface=lo"];
    let mut agent = Running::start_group(Path::new("nsenter"), dir.path(), &words);
    let cli = |words: &[&str]| {
        run(Command::new("nsenter")
            .args([&enter, &binary])
            .args(words)
            .env("NOMAD_ADDR", "http://127.0.0.1:4646"))
    };
    let submit =
        |text: &str| cli(&["job", "run", "-detach", dir.write("job.hcl", text).to_str().unwrap()]).code == 0;
    until(|| submit(&job("default", "db", &[SERVICE.to_owned()])));
    until(|| cli(&["service", "list"]).stdout.contains("db"));

    let task = format!(
        "restart {{ attempts = 0 }}\ntask \"app\" {{\ndriver = \"{driver}\"\nconfig {{\nimage = \"{IMAGE}\"\ncommand = \"/bin/busybox\"\n\
         args = [\"nslookup\", \"-type=a\", \"db.service.consul\"]\n}}\n}}"
    );
    let groups = [
        "type = \"batch\"".to_owned(),
        group("bridge", "", &task),
        format!("group \"plain\" {{\n{task}\n}}"),
    ];
    let file = dir.write("ask.hcl", &job("default", "ask", &groups));
    cli(&["job", "run", "-wait", file.to_str().unwrap()]).expect(0);

    let allocs: Vec<Value> =
        serde_json::from_str(&cli(&["job", "allocs", "-json", "ask"]).expect(0)).unwrap();
    assert_eq!(allocs.len(), 2);
    for alloc in allocs {
        until(|| cli(&["alloc", "logs", alloc["ID"].as_str().unwrap()]).stdout.contains("192.0.2.7"));
    }

    agent.signal("INT");
    agent.wait(SETTLE);
    assert_eq!(run(Command::new("nsenter").args([&enter, "ss", "-Hlun", "sport", "8653"])).expect(0), "");
}
