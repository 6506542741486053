//! Releases beside this version: their programs are built from the repository's history and run in one cluster with
//! the present one.

use std::path::PathBuf;

use anyhow::{Context, Result};

use crate::run::{cargo, root, stage, tests};

/// The version and commit of every release, newest first.
pub(crate) const RELEASES: [(&str, &str); 3] =
    [("0.3.0", "209f1e68"), ("0.2.0", "f6d9b113"), ("0.1.0", "c7db3fa")];

/// Upgrades a cluster of a release under load, and takes it back. The default is the last release.
pub(crate) fn released(version: Option<&str>) -> Result<()> {
    let release = RELEASES.into_iter().find(|(known, _)| version.is_none_or(|version| version == *known));
    let (version, commit) = release.with_context(|| {
        format!("no such release; there are {}", RELEASES.map(|(known, _)| known).join(", "))
    })?;

    let program = build(version, commit)?;
    stage(&format!("upgrade from {version}"), tests("binary", "released").env("NOMADCTL_RELEASED", program))
}

/// Builds the program of a release.
pub(crate) fn build(version: &str, commit: &str) -> Result<PathBuf> {
    let tree = root().join("target/released").join(commit);
    if !tree.join("Cargo.toml").is_file() {
        let mut git = std::process::Command::new("git");
        // One that was deleted by hand is still registered.
        git.args(["worktree", "add", "--force", "--detach"]).arg(&tree).arg(commit).current_dir(root());
        stage(&format!("source of {version}"), &mut git)?;
    }

    let mut build = cargo(&["build", "--release", "--package", "nomadctl", "--quiet"]);
    build.current_dir(&tree).env("CARGO_TARGET_DIR", tree.join("target"));
    stage(&format!("program of {version}"), &mut build)?;

    Ok(tree.join("target/release/nomadctl"))
}
