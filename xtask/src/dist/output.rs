//! The folder `target/dist`: its files, their checksums, and a test that installs and uses them.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Result, ensure};

use super::{VERSION, stdout};
use crate::compare;
use crate::run::{root, target_dir};

const CHECKSUMS: &str = "SHA256SUMS";

/// Writes a file, and renews the checksums of the whole folder.
pub(super) fn write(name: &str, bytes: &[u8]) -> Result<()> {
    let folder = folder();
    fs::create_dir_all(&folder)?;
    fs::write(folder.join(name), bytes)?;
    println!("{} ({} kB)", folder.join(name).display(), bytes.len() / 1_000);

    let mut names =
        folder.read_dir()?.map(|entry| Ok(entry?.file_name())).collect::<Result<BTreeSet<_>>>()?;
    names.retain(|name| name != CHECKSUMS);
    let checksums = stdout(Command::new("sha256sum").args(names).current_dir(&folder))?;
    Ok(fs::write(folder.join(CHECKSUMS), checksums)?)
}

/// Runs jobs with this version's Debian packages and image.
pub(super) fn test() -> Result<()> {
    ensure!(folder().exists(), "run `cargo xtask dist` first, for glibc and for musl");
    let scenario = format!(
        "{}-- input/version --\n{VERSION}\n-- input/dist --\n{}\n-- input/checkout --\n{}\n",
        fs::read_to_string(root().join("xtask/dist/scenario.txt"))?,
        folder().display(),
        root().display(),
    );
    // The scenario installs this program.
    compare::run_scenario("dist", &scenario, "/run/root/usr/bin/nomad".into())?;
    println!("the Debian packages and the image have run their jobs");
    Ok(())
}

fn folder() -> PathBuf {
    target_dir().join("dist")
}
