//! The manual's examples, run as written.
//!
//! The `sh` blocks of each `##` section of the page are one script, and a `# prints:` comment names a line of its
//! command's output. The sections mostly wait, so they run side by side on one cluster.

use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;

use docker::fixture::{IMAGE, TestDaemon};
use harness::Need::{self, All, Isolation, Program};
use harness::{DOCKER, POSTGRES};

use crate::cluster::{READY_LINE, SETTLE};
use crate::process::{Finished, Running, binary, run};
use crate::usage::fake_nvml;
use crate::work_dir::WorkDir;

const PAGE: &str = include_str!("../../docs/examples.md");
const FILES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/examples");
const PRINTS: &str = "# prints: ";

pub(crate) const NEEDS: Need =
    All(&[Isolation, DOCKER, POSTGRES, Program("jq"), Program("nginx"), Program("redis-server")]);

pub(crate) fn none_is_left_out() {
    let words: Vec<&str> = commands(PAGE).flat_map(|command| command.split([' ', '=', '/'])).collect();
    for entry in std::fs::read_dir(FILES).unwrap() {
        let name = entry.unwrap().file_name().into_string().unwrap();
        assert!(words.contains(&name.as_str()), "no command of examples.md uses {name}");
        assert!(PAGE.contains(&format!("(examples/{name})")), "examples.md has no link to {name}");
    }
    for section in sections() {
        assert!(commands(section).any(|command| command.contains(PRINTS)), "nothing is checked in {section}");
    }
}

/// The examples use fixed ports, so everything runs in the network namespace of the test's Docker daemon.
pub(crate) fn run_as_written() {
    let daemon = TestDaemon::start();
    let (network, endpoint) = (format!("--net=/proc/{}/ns/net", daemon.pid()), daemon.endpoint());
    run(Command::new("docker").args(["--host", &endpoint, "tag", IMAGE, "busybox:1.37"])).expect(0);

    let (dir, libraries) = (WorkDir::new("examples"), fake_nvml());
    symlink(binary(), dir.path().join("nomadctl")).unwrap();
    let dev = format!(
        "DOCKER_HOST={endpoint} LD_LIBRARY_PATH={} exec ./nomadctl dev -servers 1 -clients 1",
        libraries.path().display()
    );
    let mut cluster = Running::start_program(Path::new("nsenter"), dir.path(), &[&network, "sh", "-c", &dev]);
    cluster.await_line(READY_LINE, SETTLE);

    let results: Vec<Finished> = std::thread::scope(|scope| {
        let threads: Vec<_> =
            sections().map(|section| scope.spawn(|| run_section(section, &network, &dir))).collect();
        threads.into_iter().map(|thread| thread.join().unwrap()).collect()
    });

    // Stopping comes first, so that a failure leaves no task behind.
    cluster.signal("INT");
    assert_eq!(cluster.wait(SETTLE), 0);
    for result in results {
        result.expect(0);
    }
}

fn sections() -> impl Iterator<Item = &'static str> {
    PAGE.split("\n## ").skip(1)
}

fn commands(text: &str) -> impl Iterator<Item = &str> {
    text.split("```").filter_map(|block| block.strip_prefix("sh\n")).flat_map(str::lines)
}

fn run_section(section: &str, network: &str, dir: &WorkDir) -> Finished {
    let checked = |line: &str| match line.split_once(PRINTS) {
        Some((command, expected)) => format!("output=$({command})\ngrep -Fx '{expected}' <<<\"$output\""),
        None => line.to_owned(),
    };
    let script = commands(section).map(checked).collect::<Vec<_>>().join("\n");
    let path = format!("{}:{}", dir.path().display(), std::env::var("PATH").unwrap());

    let mut shell = Command::new("nsenter");
    shell.args([network, "timeout", "300", "bash", "-exc", &script]).current_dir(FILES);
    run(shell.env_clear().env("PATH", path).env("HOME", dir.path()))
}
