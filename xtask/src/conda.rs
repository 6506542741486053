//! Pinned packages of conda-forge, installed below `target`.

use std::fs;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, ensure};

use crate::install::find_program;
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
        let cache = target_dir().join("conda/cache");
        fs::create_dir_all(&cache)?;
        fs::write(&list, lines.join("\n"))?;

        let mut create = Command::new(micromamba);
        create.args(["create", "--yes", "--root-prefix"]).arg(cache);
        // `--quiet` would also hide errors.
        stage(name, create.arg("--prefix").arg(&prefix).arg("--file").arg(list).stdout(Stdio::null()))
    })?;
    Ok(prefix)
}

/// Finds micromamba on the `PATH`. Versions before 2 might not verify the checksums.
fn micromamba() -> Result<PathBuf> {
    const NEEDED: &str =
        "this task needs micromamba 2 or later on the PATH; see https://mamba.readthedocs.io";
    let program = find_program("micromamba").context(NEEDED)?;
    let version = Command::new(&program).arg("--version").output()?.stdout;
    ensure!(!version.starts_with(b"0.") && !version.starts_with(b"1."), NEEDED);
    Ok(program)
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
