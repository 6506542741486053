//! Checks of the dependencies and the workflows, by cargo-deny, cargo-machete and actionlint.

use std::process::Command;

use anyhow::Result;

use crate::conda;
use crate::run::{root, stage};

/// The folders with crates. `target` may hold checkouts of earlier releases.
const AREAS: [&str; 5] = ["cli", "core", "drivers", "net", "xtask"];

/// The checks whose result depends only on the commit.
pub(crate) fn lint() -> Result<()> {
    // It would use these two only on hosts that happen to have them.
    stage("workflows", linter("actionlint")?.args(["-shellcheck=", "-pyflakes="]))?;
    // With cargo's variables, it takes its first argument for the name of a subcommand.
    stage("unused dependencies", linter("cargo-machete")?.args(AREAS).env_remove("CARGO"))?;
    deny(&["bans", "licenses", "sources"])
}

/// Runs checks of cargo-deny, which reads `.cargo/deny.toml`.
pub(crate) fn deny(checks: &[&str]) -> Result<()> {
    stage("cargo-deny", linter("cargo-deny")?.args(["--locked", "check"]).args(checks))
}

fn linter(name: &str) -> Result<Command> {
    let mut command = Command::new(conda::install("linters")?.join("bin").join(name));
    command.current_dir(root());
    Ok(command)
}
