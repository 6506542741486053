//! Every test of the project, with what the tests need installed on request.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

use anyhow::{Context, Result};
use serde_json::Value;

use crate::lanes::{at_low_priority, side_by_side};
use crate::run::{root, stage, workspace_tests};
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
const NEEDED: &[(&str, &str)] = &[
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

/// The tests of the real binary, which take longer than all others together.
const BINARY: &str = "binary";

/// Exit code when something is missing and may not be installed.
const MISSING: u8 = 3;

/// Runs every test in three lanes: the real binary; unit and property tests, then drills; a hundred simulations and lints.
///
/// Drills are the tests of the binary that kill, damage or replace agents.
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
    let mut programs = build()?;
    let binary = programs.remove(BINARY).context("cargo has not built the tests of the binary")?;
    let with_tools = |mut command: Command| {
        command.env(secrets::VARIABLE, &secret_servers).env("NOMADCTL_PYTHON", &python);
        command
    };
    // Without cargo, which would wait while clippy locks the folder that it builds into.
    let of_binary = |part: &str| {
        let mut command = Command::new(&binary);
        command.arg(part).current_dir(root().join("cli"));
        with_tools(command)
    };
    let mut of_crates = workspace_tests(&["--no-fail-fast", "--lib", "--bins"]);
    of_crates.args(programs.keys().flat_map(|name| ["--test", name]));
    side_by_side(vec![
        vec![("tests of the binary", of_binary("--skip-drills"))],
        vec![("tests of the crates", with_tools(of_crates)), ("drills", of_binary("--only-drills"))],
        // Clippy comes when cargo has begun the tests of the crates.
        vec![
            ("simulation", at_low_priority(&sim::as_tested(&SIMULATION)?)),
            ("clippy", at_low_priority(&verify::clippy())),
            ("tests in docs", at_low_priority(&workspace_tests(&["--no-fail-fast", "--doc"]))),
        ],
    ])?;
    Ok(ExitCode::SUCCESS)
}

/// Builds all tests; returns the programs of the integration tests by their names.
fn build() -> Result<BTreeMap<String, PathBuf>> {
    stage("build", &mut workspace_tests(&["--no-run", "--quiet"]))?;
    let messages = workspace_tests(&["--no-run", "--message-format", "json"]).output()?;
    let mut programs = BTreeMap::new();
    for message in serde_json::Deserializer::from_slice(&messages.stdout).into_iter::<Value>() {
        let message = message.context("cargo does not list what it has built")?;
        let target = &message["target"];
        if let (Some(name), Some(program)) = (target["name"].as_str(), message["executable"].as_str())
            && target["kind"][0] == "test"
        {
            programs.insert(name.to_owned(), PathBuf::from(program));
        }
    }
    Ok(programs)
}

fn is_installed(program: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let found = std::env::split_paths(&path).map(|folder| folder.join(program)).find(|file| file.is_file());
    // The images of the tests hold BusyBox and no libraries.
    found.is_some_and(|file| program != "busybox" || !is_dynamically_linked(&file))
}

fn is_dynamically_linked(program: &Path) -> bool {
    Command::new("ldd").arg(program).output().is_ok_and(|output| output.status.success())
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
    // A machine that has just started is often busy with its own upgrades.
    install.args(["--option", "DPkg::Lock::Timeout=300"]);
    install.env("DEBIAN_FRONTEND", "noninteractive");
    stage("apt-get install", &mut install)
}
