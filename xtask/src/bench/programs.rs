//! The server, and the example programs that put load on it.

use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};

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

    /// Those in `built`, or else beside `binary`, which takes the server's place. Builds them if neither is given.
    pub(super) fn find(built: Option<&str>, binary: Option<&str>) -> Result<Self> {
        let binary = binary.map(std::path::absolute).transpose()?;
        let Some(dir) = built.map(Path::new).or(binary.as_deref().and_then(Path::parent)) else {
            return Self::build();
        };
        let mut programs = Self::in_directory(&std::path::absolute(dir)?);
        if let Some(binary) = binary {
            programs.server = binary;
        }

        for program in [&programs.server, &programs.fleet] {
            ensure!(
                program.is_file(),
                "{} is missing; run `cargo build --release -p nomadctl --bin nomadctl -p agent --example fleet`",
                program.display()
            );
        }
        Ok(programs)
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
