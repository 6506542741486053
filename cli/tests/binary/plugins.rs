//! The examples for Podman and external plugins from the manual's page on drivers, run as written.

use std::fs;
use std::path::Path;

use docker::fixture::{IMAGE, TestDaemon};
use docker::podman::fixture::TestPodman;
use serde_json::Value;

use crate::cluster::SETTLE;
use crate::process::{Running, binary, eventually, is_alive, run, signal};
use crate::work_dir::WorkDir;

/// Returns the example that starts with `start`.
fn example(start: &str) -> &'static str {
    let mut examples =
        include_str!("../../docs/drivers.md").split("```").filter_map(|part| part.strip_prefix("hcl\n"));
    examples.find(|example| example.starts_with(start)).unwrap()
}

/// Installs the plugins and writes the agent's configuration.
fn install(dir: &WorkDir, cgroup: &str) {
    let program = plugin::fixture::build(Path::new(env!("CARGO_TARGET_TMPDIR")));
    let data = dir.path().join("data");
    fs::create_dir_all(data.join("plugins")).unwrap();
    for name in ["shell-driver", "dongles"] {
        fs::copy(&program, data.join("plugins").join(name)).unwrap();
    }
    fs::create_dir(dir.path().join("dongles")).unwrap();
    dir.write("dongles/first", "");
    let agent = format!(
        "data_dir = {data:?}\nbind_addr = \"127.0.0.1\"\nserver {{ enabled = true bootstrap_expect = 1 }}\n\
         client {{ enabled = true network_interface = \"lo\" cgroup_parent = {cgroup:?} }}\n"
    );
    dir.write(
        "agent.hcl",
        &(agent
            + example("plugin \"nomad-driver-podman\"")
            + &example("plugin \"shell-driver\"").replace("/srv/", "")),
    );
}

/// The agent runs in Podman's network namespace, where its ports are free.
pub(crate) fn examples_outlive_the_agent() {
    let dir = WorkDir::new("plugins");
    let (podman, docker) = (TestPodman::start(), TestDaemon::start());
    podman.cli(&["tag", IMAGE, "docker.io/library/busybox:1.37"]);
    install(&dir, &podman.cgroup());
    let words = [
        format!("--net={}", podman.path("netns").display()),
        "env".to_owned(),
        format!("CONTAINER_HOST={}", podman.endpoint()),
        format!("DOCKER_HOST={}", docker.endpoint()),
        binary().display().to_string(),
        "agent".to_owned(),
        format!("-config={}/agent.hcl", dir.path().display()),
    ];
    let start =
        || Running::start_group(Path::new("nsenter"), dir.path(), &words.each_ref().map(String::as_str));
    let cli =
        |args: &[&str]| run(podman.beside(binary()).args(args).env("NOMAD_ADDR", "http://127.0.0.1:4646"));
    let curl =
        |url: &str| run(podman.beside("curl").args(["--noproxy", "*", "--max-time", "10", url])).stdout;
    let get = |path: &str| {
        serde_json::from_str::<Value>(&curl(&format!("127.0.0.1:4646/v1/{path}"))).unwrap_or_default()
    };
    let until = |holds: &dyn Fn() -> bool| eventually(SETTLE * 2, || holds().then_some(()));

    let mut agent = start();
    let node = eventually(SETTLE * 2, || Some(format!("node/{}", get("nodes")[0]["ID"].as_str()?)));
    until(&|| {
        ["docker", "podman", "shell"].iter().all(|name| get(&node)["Drivers"][name]["Healthy"] == true)
    });
    let jobs = ["hello", "licensed"];
    let [web, counter] = jobs.map(|job| {
        let file = dir.write("job.nomad.hcl", example(&format!("job \"{job}\"")));
        cli(&["job", "run", "-detach", file.to_str().unwrap()]).expect(0);
        let alloc = || get(&format!("job/{job}/allocations"))[0].take();
        until(&|| alloc()["ClientStatus"] == "running");
        alloc()["ID"].as_str().unwrap().to_owned()
    });
    until(&|| curl("127.0.0.1:8080") == "hello\n");
    until(&|| get(&format!("allocation/{counter}"))["TaskStates"].to_string().contains("Running /bin/bash"));
    until(&|| {
        get(&format!("client/allocation/{counter}/stats"))["ResourceUsage"]["DeviceStats"][0]["Type"]
            == "dongle"
    });
    assert!(cli(&["alloc", "signal", "-s", "SIGRTMIN+99", &web]).stderr.contains("invalid signal"));

    let pid = || get(&node)["Attributes"]["driver.shell.pid"].as_str()?.parse::<u32>().ok();
    let mut plugin = eventually(SETTLE, pid);
    for victim in [None, Some("KILL"), Some("TERM")] {
        match victim {
            None => signal(plugin, "KILL"),
            Some(name) => {
                agent.signal(name);
                agent.wait(SETTLE);
                agent = start();
            }
        }
        until(&|| !is_alive(plugin));
        plugin = eventually(SETTLE * 2, || pid().filter(|pid| is_alive(*pid)));
        for alloc in [&web, &counter] {
            until(&|| cli(&["alloc", "exec", "-i=false", alloc, "echo", "here"]).stdout == "here\n");
        }
    }
    assert_eq!(curl("127.0.0.1:8080"), "hello\n");
    until(&|| cli(&["alloc", "logs", "-stderr", &web]).stdout.matches("response:200").count() >= 2);
    let counted = cli(&["alloc", "logs", &counter]).expect(0);
    assert!(
        !counted.is_empty() && counted.lines().zip(0..).all(|(line, n)| line == format!("first {n}")),
        "{counted}"
    );

    for (job, task) in jobs.into_iter().zip(["httpd", "count"]) {
        let allocs = || get(&format!("job/{job}/allocations"));
        assert!(allocs()[1].is_null() && allocs()[0]["TaskStates"][task]["Restarts"] == 0, "{}", allocs());
        cli(&["job", "stop", "-detach", job]).expect(0);
        until(&|| allocs()[0]["ClientStatus"] == "complete");
    }
    until(&|| podman.cli(&["ps", "--all", "--quiet"]).is_empty());
    agent.signal("TERM");
    agent.wait(SETTLE);
    assert!(!is_alive(plugin));
}
