//! Virtual environments with pinned packages from PyPI.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result};

use crate::pins;
use crate::run::{root, stage, target_dir};

/// Returns the folder of the environment with python-nomad, a client that nobody here wrote.
pub(crate) fn environment() -> Result<PathBuf> {
    install("python-nomad", root().join("target").join("venv"))
}

/// Returns the folder of the environment with Zig and cargo-zigbuild.
pub(crate) fn zig() -> Result<PathBuf> {
    install("zig", target_dir().join("zig"))
        .context("cannot install Zig from PyPI, which needs Python (apt install python3-venv)")
}

/// Makes the environment of a lock file, unless it is there; returns its folder.
pub(crate) fn install(name: &str, folder: PathBuf) -> Result<PathBuf> {
    pins::install_once(&lock_file(name), &folder, |_| {
        stage("python venv", Command::new("python3").args(["-m", "venv"]).arg(&folder))?;
        stage(name, &mut pip_install(&folder, name))
    })?;
    Ok(folder)
}

/// Puts the program at `path` of a lock file's wheel into a folder, unless it is there.
pub(crate) fn program_of_wheel(name: &str, path: &str, folder: &Path) -> Result<()> {
    let (wheel, program) = (folder.join("wheel"), folder.join(path.rsplit('/').next().unwrap_or(path)));
    pins::install_once(&lock_file(name), &wheel, |_| {
        stage(name, pip_install(&environment()?, name).arg("--target").arg(&wheel))?;
        Ok(std::fs::rename(wheel.join(path), program)?)
    })
}

fn pip_install(environment: &Path, name: &str) -> Command {
    let mut pip = Command::new(environment.join("bin/pip"));
    // Building from source would download tools that have no checksum.
    pip.args(["install", "--quiet", "--require-hashes", "--only-binary=:all:", "--requirement"]);
    pip.arg(lock_file(name));
    pip
}

fn lock_file(name: &str) -> PathBuf {
    pins::path(&format!("pypi/{name}.txt"))
}
