//! Virtual environments with pinned packages from PyPI.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result};

use crate::run::{root, stage, target_dir};

/// The version that tests run.
const PACKAGE: &str = "python-nomad==2.1.0";

/// Returns the folder of the environment with python-nomad, a client that nobody here wrote.
pub(crate) fn environment() -> Result<PathBuf> {
    install(root().join("target").join("venv"), &[PACKAGE])
}

/// Returns the folder of the environment with Zig and cargo-zigbuild.
pub(crate) fn zig() -> Result<PathBuf> {
    install(target_dir().join("zig"), &["cargo-zigbuild==0.24.1", "ziglang==0.15.2"])
        .context("cannot install Zig from PyPI, which needs Python (apt install python3-venv)")
}

/// Makes an environment with these packages unless it is there already; returns its folder.
pub(crate) fn install(folder: PathBuf, packages: &[&str]) -> Result<PathBuf> {
    let marker = folder.join(packages.join(" "));
    if marker.exists() {
        return Ok(folder);
    }
    stage("python venv", Command::new("python3").args(["-m", "venv", "--clear"]).arg(&folder))?;
    stage("pip install", Command::new(folder.join("bin/pip")).args(["install", "--quiet"]).args(packages))?;
    std::fs::write(&marker, "")?;
    Ok(folder)
}

/// Puts the program at `path` of a wheel into a folder, unless it is there.
pub(crate) fn program_of_wheel(package: &str, path: &str, folder: &Path) -> Result<()> {
    let program = folder.join(path.rsplit('/').next().unwrap_or(path));
    if !program.exists() {
        let (wheel, mut pip) = (folder.join("wheel"), Command::new(environment()?.join("bin/pip")));
        stage(
            package,
            pip.args(["install", "--quiet", "--no-deps", "--upgrade", package, "--target"]).arg(&wheel),
        )?;
        std::fs::rename(wheel.join(path), program)?;
    }
    Ok(())
}
