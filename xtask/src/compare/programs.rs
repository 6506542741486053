//! The two programs under comparison, and the installation of those that Debian does not have.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};

use crate::conda;
use crate::install::find_program;
use crate::run::{cargo, stage, target_dir};

/// The program that a scenario calls `nomad`.
#[derive(Debug)]
pub(super) enum Program {
    Nomad(PathBuf),
    Nomadctl(PathBuf),
}

impl Program {
    /// Finds or installs the real Nomad.
    pub(super) fn nomad() -> Result<Self> {
        locate("nomad").map(Self::Nomad)
    }

    /// Uses the given binary, or builds one.
    pub(super) fn nomadctl(binary: Option<&str>) -> Result<Self> {
        let Some(binary) = binary else {
            stage("build", &mut cargo(&["build", "--quiet", "--package", "nomadctl"]))?;
            return Ok(Self::Nomadctl(target_dir().join("debug/nomadctl")));
        };
        std::fs::canonicalize(binary).map(Self::Nomadctl).with_context(|| format!("cannot find {binary}"))
    }

    pub(super) fn name(&self) -> &'static str {
        match self {
            Self::Nomad(_) => "nomad",
            Self::Nomadctl(_) => "nomadctl",
        }
    }

    pub(super) fn path(&self) -> &Path {
        let (Self::Nomad(path) | Self::Nomadctl(path)) = self;
        path
    }

    /// Returns the first line that the `version` command prints.
    pub(super) fn version(&self) -> Result<String> {
        let output = Command::new("unshare").arg("--net").arg(self.path()).arg("version").output()?;
        let version = String::from_utf8(output.stdout)?.lines().next().map(str::to_owned);
        version.with_context(|| format!("{} prints no version", self.path().display()))
    }
}

/// Finds a program on the `PATH`, or else installs its pinned version below `target`.
pub(super) fn locate(name: &str) -> Result<PathBuf> {
    if let Some(path) = find_program(name) {
        // One of our packages installs `nomad` as a link to nomadctl.
        let path = path.canonicalize()?;
        if !path.ends_with("nomadctl") {
            return Ok(path);
        }
    }

    Ok(conda::install(name)?.join("bin").join(name))
}
