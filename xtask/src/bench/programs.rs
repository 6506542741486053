//! The server, and the example programs that put load on it.

use std::path::{Path, PathBuf};

use anyhow::Result;

use crate::run::{cargo, stage, target_dir};

/// The paths of the programs.
pub(super) struct Programs {
    pub(super) server: PathBuf,
    pub(super) fleet: PathBuf,
    pub(super) load: PathBuf,
    pub(super) commits: PathBuf,
}

impl Programs {
    /// Builds them together, so that every benchmark uses the same features of what they share.
    pub(super) fn build() -> Result<Self> {
        let mut build =
            cargo(&["build", "--quiet", "--release", "--package", "nomadctl", "--bin", "nomadctl"]);
        for (package, example) in [("agent", "fleet"), ("api", "load"), ("raft", "commits")] {
            build.args(["--package", package, "--example", example]);
        }

        stage("build of the server and load generators", &mut build)?;
        Ok(Self::in_directory(&target_dir().join("release")))
    }

    /// Those that cargo left in the directory of a profile.
    pub(super) fn in_directory(dir: &Path) -> Self {
        let example = |name: &str| dir.join("examples").join(name);
        Self {
            server: dir.join("nomadctl"),
            fleet: example("fleet"),
            load: example("load"),
            commits: example("commits"),
        }
    }
}
