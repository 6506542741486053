//! A toolchain that builds for other systems without their SDKs.
//!
//! Limits: needs rustup, which installs Rust's standard library for them.

use std::path::PathBuf;
use std::process::Command;

use anyhow::Result;

use crate::python;
use crate::run::{cargo, root, stage, target_dir};

pub(super) struct Cross {
    triple: &'static str,
    zig: PathBuf,
}

impl Cross {
    pub(super) fn prepare(triple: &'static str) -> Result<Self> {
        stage("standard library", Command::new("rustup").args(["target", "add", triple]))?;
        Ok(Self { triple, zig: python::zig()?.join("bin") })
    }

    /// Returns a cargo command for the program.
    pub(super) fn cargo(&self, subcommand: &str) -> Command {
        self.command(cargo(&[]), subcommand)
    }

    /// The same with Zig as the C compiler.
    pub(super) fn with_zig(&self, subcommand: &str) -> Command {
        self.command(Command::new(self.zig.join("cargo-zigbuild")), subcommand)
    }

    /// Returns the Python that has the module `ziglang`.
    pub(super) fn python(&self) -> PathBuf {
        self.zig.join("python")
    }

    /// Returns the path of a file beside the built program.
    pub(super) fn output(&self, name: &str) -> PathBuf {
        target_dir().join("cross").join(self.triple).join("debug").join(name)
    }

    fn command(&self, mut command: Command, subcommand: &str) -> Command {
        command
            .args([
                subcommand,
                "--locked",
                "--keep-going",
                "--package",
                "nomadctl",
                "--bin",
                "nomadctl",
                "--target",
                self.triple,
            ])
            .env("CARGO_TARGET_DIR", target_dir().join("cross"))
            .env("CARGO_ZIGBUILD_PYTHON_PATH", self.python())
            .env("CARGO_PROFILE_DEV_DEBUG", "false")
            .current_dir(root());
        command
    }
}
