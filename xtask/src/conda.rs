//! Pinned packages of conda-forge, installed below `target`.

use std::fs;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result};

use crate::pins;
use crate::run::{stage, target_dir};

const CHANNEL: &str = "https://conda.anaconda.org/conda-forge";
const PLATFORM: &str = if cfg!(target_arch = "aarch64") { "linux-aarch64" } else { "linux-64" };

/// Makes the environment of a lock file, unless it is there; returns its folder.
pub(crate) fn install(name: &str) -> Result<PathBuf> {
    let prefix = target_dir().join("conda").join(name);
    pins::install_once(&lock_file(name), &prefix, |text| {
        let mut lines = vec!["@EXPLICIT".to_owned()];
        for line in text.lines() {
            let (checksum, file) = parse(line)?;
            lines.push(format!("{CHANNEL}/{file}#{checksum}"));
        }
        let (micromamba, list) = (micromamba()?, prefix.with_extension("txt"));
        fs::write(&list, lines.join("\n"))?;

        let mut create = Command::new(micromamba.join("bin/micromamba"));
        create.args(["create", "--yes", "--root-prefix"]).arg(micromamba);
        // `--quiet` would also hide errors.
        stage(name, create.arg("--prefix").arg(&prefix).arg("--file").arg(list).stdout(Stdio::null()))
    })?;
    Ok(prefix)
}

/// Unpacks micromamba, and returns its folder. One on the `PATH` might be too old to verify checksums.
fn micromamba() -> Result<PathBuf> {
    let (lock, prefix) = (lock_file("micromamba"), target_dir().join("conda/micromamba"));
    pins::install_once(&lock, &prefix, |text| {
        let (_, file) = parse(text.trim_end())?;
        let run =
            |program, args: &[&str]| stage(program, Command::new(program).args(args).current_dir(&prefix));

        fs::create_dir_all(&prefix)?;
        run("curl", &["-fsSL", "--retry", "3", "--create-dirs", "-o", file, &format!("{CHANNEL}/{file}")])?;
        run("sha256sum", &["--check", &lock.to_string_lossy()])?;
        run("tar", &["-xf", file])
    })?;
    Ok(prefix)
}

fn lock_file(name: &str) -> PathBuf {
    pins::path(&format!("conda/{PLATFORM}/{name}.txt"))
}

/// Splits a line in the format of `sha256sum` into checksum and file.
fn parse(line: &str) -> Result<(&str, &str)> {
    line.split_once("  ")
        .filter(|(sum, _)| sum.len() == 64)
        .with_context(|| format!("no SHA-256 checksum: {line}"))
}
