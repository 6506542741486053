//! Checks of the web interface's scripts and styles: `prettier`, `eslint` and `tsc`.
//!
//! Limits: needs Node.js 26 or later, with npm. Building the program needs neither.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context, Result};

use crate::run::{root, stage};

/// Checks format, lints and types. Changes no tracked file.
pub(crate) fn check() -> Result<()> {
    install_tools()?;
    stage("web checks", &mut npm(&["run", "--silent", "check"]))
}

/// Applies the linter's suggestions, then formats.
pub(crate) fn fix() -> Result<()> {
    install_tools()?;
    stage("web fixes", &mut npm(&["run", "--silent", "fix"]))
}

/// Runs `npm ci`, unless the tools were already installed from the current lock file.
fn install_tools() -> Result<()> {
    let lock_file =
        fs::read(package_dir().join("package-lock.json")).context("cannot read package-lock.json")?;
    let stamp = package_dir().join("node_modules/.installed-lock.json");
    if fs::read(&stamp).is_ok_and(|installed| installed == lock_file) {
        return Ok(());
    }

    stage("npm ci", &mut npm(&["ci", "--include=dev", "--no-audit", "--no-fund"]))?;
    fs::write(&stamp, lock_file).with_context(|| format!("cannot write {}", stamp.display()))
}

fn npm(args: &[&str]) -> Command {
    let mut command = Command::new("npm");
    command.args(args).current_dir(package_dir());
    command
}

fn package_dir() -> PathBuf {
    root().join("net/web")
}
