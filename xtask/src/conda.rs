//! Pinned packages of conda-forge, installed below `target`.

use std::path::PathBuf;
use std::process::Command;

use anyhow::Result;

use crate::install::find_program;
use crate::run::{stage, target_dir};

const MICROMAMBA_PACKAGE: &str = "micromamba-2.3.2-0.tar.bz2";

/// Makes an environment of packages with one version, unless it is there; returns its folder.
pub(crate) fn install(name: &str, packages: &[&str], version: &str) -> Result<PathBuf> {
    let prefix = target_dir().join("conda").join(name);
    let marker = prefix.join("installed");
    if !marker.exists() {
        let mut install = Command::new(micromamba()?);
        install.args(["create", "--yes", "--quiet", "--override-channels", "--channel", "conda-forge"]);
        install
            .arg("--prefix")
            .arg(&prefix)
            .args(packages.iter().map(|package| format!("{package}=={version}")));
        stage(name, &mut install)?;
        std::fs::write(marker, "")?;
    }
    Ok(prefix)
}

/// Finds micromamba on the `PATH`, or else unpacks conda-forge's build below `target`.
fn micromamba() -> Result<PathBuf> {
    let prefix = target_dir().join("conda/micromamba");
    let path = find_program("micromamba").unwrap_or_else(|| prefix.join("bin/micromamba"));
    if path.exists() {
        return Ok(path);
    }

    let platform = if cfg!(target_arch = "aarch64") { "linux-aarch64" } else { "linux-64" };
    let url = format!("https://conda.anaconda.org/conda-forge/{platform}/{MICROMAMBA_PACKAGE}");
    std::fs::create_dir_all(&prefix)?;
    stage("download", Command::new("curl").args(["-fsSLO", &url]).current_dir(&prefix))?;
    stage("unpack", Command::new("tar").args(["-xf", MICROMAMBA_PACKAGE]).current_dir(&prefix))?;
    Ok(path)
}
