//! Every test of the project, with what the tests need installed on request.

use std::collections::BTreeSet;
use std::process::{Command, ExitCode};

use anyhow::{Context, Result};
use serde_json::Value;

use crate::lanes::{at_low_priority, side_by_side};
use crate::run::{cargo, stage, workspace_tests};
use crate::{python, secrets, sim, verify};

/// Whether missing packages may be installed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Install {
    /// Say what is missing and stop.
    Refuse,
    /// Install them by apt.
    Allow,
}

/// The programs that the tests of the drivers and of the real binary use, as (program, Debian package).
const NEEDED: [(&str, &str); 16] = [
    ("python3", "python3"),
    ("curl", "curl"),
    ("chromium", "chromium"),
    ("chromedriver", "chromium-driver"),
    ("nginx", "nginx"),
    ("git", "git"),
    ("pg_virtualenv", "postgresql"),
    ("go", "golang-go"),
    ("mkfs.ext4", "e2fsprogs"),
    ("java", "default-jre-headless"),
    ("strace", "strace"),
    ("dockerd", "docker.io"),
    ("podman", "podman"),
    ("busybox", "busybox-static"),
    ("qemu-system-x86_64", "qemu-system-x86"),
    ("nft", "nftables"),
];

/// Arguments of the simulation. A night has more seeds, and longer ones.
const SIMULATION: [&str; 4] = ["--seeds", "1..100", "--for", "3m"];

/// The tests of the real binary, which take as long as all others together.
const BINARY: &str = "binary";

/// Exit code when something is missing and may not be installed.
const MISSING: u8 = 3;

/// Runs every test: the real binary, beside it unit and property tests, and beside both a hundred simulations and lints.
pub(crate) fn test(install: Install) -> Result<ExitCode> {
    let missing: Vec<&str> =
        NEEDED.iter().filter(|(program, _)| !is_installed(program)).map(|(_, package)| *package).collect();
    let missing_venv = !has_venv();
    if install == Install::Refuse && (!missing.is_empty() || missing_venv) {
        println!(
            "missing Debian packages: {} {}",
            missing.join(" "),
            if missing_venv { "python3-venv" } else { "" }
        );
        println!("install them, or run: cargo xtask test --install");
        return Ok(ExitCode::from(MISSING));
    }
    if !missing.is_empty() || missing_venv {
        apt(&missing)?;
    }
    verify::check_text()?;
    let python = python::environment()?.join("bin/python");
    let secret_servers = secrets::openbao()?;
    let others = build()?;
    let tests = |targets: &[&str]| {
        let mut command = workspace_tests(&["--no-fail-fast"]);
        command.args(targets).env(secrets::VARIABLE, &secret_servers).env("NOMADCTL_PYTHON", &python);
        command
    };
    let others = others.iter().flat_map(|name| ["--test", name]);
    let others: Vec<&str> = ["--lib", "--bins"].into_iter().chain(others).collect();
    side_by_side(vec![
        vec![("tests of the binary", tests(&["--test", BINARY]))],
        vec![("tests of the crates", tests(&others)), ("tests in docs", tests(&["--doc"]))],
        // Clippy locks the folder that cargo builds into, so it comes when the tests have begun.
        vec![
            ("simulation", at_low_priority(&sim::as_tested(&SIMULATION)?)),
            ("clippy", at_low_priority(&verify::clippy())),
        ],
    ])?;
    Ok(ExitCode::SUCCESS)
}

/// Builds all tests; returns the names of the integration tests other than [`BINARY`].
fn build() -> Result<BTreeSet<String>> {
    stage("build", &mut workspace_tests(&["--no-run", "--quiet"]))?;
    let metadata = cargo(&["metadata", "--no-deps", "--format-version", "1"]).output()?;
    let metadata: Value = serde_json::from_slice(&metadata.stdout).context("cargo lists no packages")?;
    let packages = metadata["packages"].as_array().into_iter().flatten();
    let targets = packages.flat_map(|package| package["targets"].as_array()).flatten();
    let names = targets.filter(|target| target["kind"][0] == "test").filter_map(|test| test["name"].as_str());
    Ok(names.filter(|name| *name != BINARY).map(str::to_owned).collect())
}

fn is_installed(program: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path).any(|folder| folder.join(program).is_file())
}

fn has_venv() -> bool {
    Command::new("python3")
        .args(["-c", "import ensurepip"])
        .output()
        .is_ok_and(|output| output.status.success())
}

fn apt(missing: &[&str]) -> Result<()> {
    stage("apt-get update", Command::new("apt-get").args(["update", "--quiet"]))?;
    let mut install = Command::new("apt-get");
    install.args(["install", "--yes", "--quiet", "--no-install-recommends", "python3-venv"]).args(missing);
    install.env("DEBIAN_FRONTEND", "noninteractive");
    stage("apt-get install", &mut install)
}
