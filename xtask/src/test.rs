//! Every test of the project, with what the tests need installed on request.

use std::process::{Command, ExitCode};

use anyhow::Result;

use crate::run::{cargo, stage};
use crate::{python, sim, verify};

/// Whether missing packages may be installed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Install {
    /// Say what is missing and stop.
    Refuse,
    /// Install them by apt.
    Allow,
}

/// What the tests of the drivers and of the real binary use, as (program, Debian package).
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

/// Seeds of the simulation, ten virtual minutes each.
const SEEDS: &str = "1..100";

/// Exit code when something is missing and may not be installed.
const MISSING: u8 = 3;

/// Runs every test: lints, unit and property tests, the real binary, then a hundred simulations.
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
    verify::lint()?;
    let venv = python::environment()?;
    stage(
        "tests",
        cargo(&["test", "--profile", "ci", "--workspace", "--no-fail-fast"])
            .env(crate::secrets::VARIABLE, crate::secrets::openbao()?)
            .env("NOMADCTL_PYTHON", venv.join("bin/python")),
    )?;
    sim::sim_as_tested(&["--seeds", SEEDS, "--for", "10m"])?;
    Ok(ExitCode::SUCCESS)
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
