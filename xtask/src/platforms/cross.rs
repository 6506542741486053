//! A toolchain that builds for other systems without their SDKs and without rustup.
//!
//! conda-forge has Rust's library for macOS. For Windows and musl it is built from source, which is unstable: hence the pinned version.

use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Result;

use crate::run::{root, target_dir};
use crate::{conda, python};

pub(super) struct Cross {
    triple: &'static str,
    rust: PathBuf,
    zig: PathBuf,
    search_path: OsString,
}

impl Cross {
    pub(super) fn prepare(triple: &'static str) -> Result<Self> {
        let rust = conda::install("cross")?.join("bin");
        let inherited = env::var_os("PATH").unwrap_or_default();
        let search_path = env::join_paths([rust.clone()].into_iter().chain(env::split_paths(&inherited)))?;
        Ok(Self { triple, rust, zig: python::zig()?.join("bin"), search_path })
    }

    /// Returns a cargo command for the program.
    pub(super) fn cargo(&self, subcommand: &str) -> Command {
        self.command(&self.rust.join("cargo"), subcommand)
    }

    /// The same with Zig as the C compiler.
    pub(super) fn with_zig(&self, subcommand: &str) -> Command {
        self.command(&self.zig.join("cargo-zigbuild"), subcommand)
    }

    /// Returns the Python that has the module `ziglang`.
    pub(super) fn python(&self) -> PathBuf {
        self.zig.join("python")
    }

    /// Returns the path of a file beside the built program.
    pub(super) fn output(&self, name: &str) -> PathBuf {
        target_dir().join("cross").join(self.triple).join("debug").join(name)
    }

    fn command(&self, program: &Path, subcommand: &str) -> Command {
        let mut command = Command::new(program);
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
            .env("PATH", &self.search_path)
            .env("CARGO", self.rust.join("cargo"))
            .env("CARGO_TARGET_DIR", target_dir().join("cross"))
            .env("CARGO_ZIGBUILD_PYTHON_PATH", self.python())
            .env("CARGO_PROFILE_DEV_DEBUG", "false")
            .env("RUSTC_BOOTSTRAP", "1")
            .env_remove("LD_LIBRARY_PATH")
            .current_dir(root());
        command
    }
}
