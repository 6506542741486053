//! Systems that packages are made for, and running their programs on this host.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};

/// The oldest glibc that the packages run on: that of Debian 10 and RHEL 8.
pub(super) const GLIBC: &str = "2.28";

const TARGETS: [Target; 3] = [
    Target { arch: "x86_64", debian_arch: "amd64", is_static: false },
    Target { arch: "aarch64", debian_arch: "arm64", is_static: false },
    Target { arch: "x86_64", debian_arch: "amd64", is_static: true },
];

/// Linux on one architecture.
#[derive(Clone, Copy, Debug)]
pub(super) struct Target {
    /// The architecture as Rust, QEMU and the kernel call it.
    pub(super) arch: &'static str,
    pub(super) debian_arch: &'static str,
    /// Whether the program contains musl instead of loading glibc.
    pub(super) is_static: bool,
}

impl Target {
    pub(super) fn host() -> Result<Self> {
        TARGETS
            .into_iter()
            .find(|target| target.is_native())
            .context("no packages are made for this host: use --target")
    }

    pub(super) fn parse(triple: &str) -> Result<Self> {
        TARGETS.into_iter().find(|target| target.triple() == triple).with_context(|| {
            format!("{triple:?} is not a supported target: use {}", TARGETS.map(Self::triple).join(" or "))
        })
    }

    pub(super) fn triple(self) -> String {
        format!("{}-unknown-linux-{}", self.arch, if self.is_static { "musl" } else { "gnu" })
    }

    /// Returns a command that runs a program of this target, emulated if need be.
    pub(super) fn command(self, program: &Path) -> Command {
        if self.is_native() {
            return Command::new(program);
        }

        let mut qemu = self.emulator();
        qemu.arg("-L").arg(self.library_root()).arg(program);
        qemu
    }

    /// Fails if this host lacks something for [`Self::command`].
    pub(super) fn ensure_runnable(self) -> Result<()> {
        if self.is_native() {
            return Ok(());
        }

        let Self { arch, debian_arch, .. } = self;
        self.emulator().arg("--version").output().with_context(|| {
            format!(
                "man pages are made by running the program, which needs qemu-{arch} (apt install qemu-user)"
            )
        })?;

        let root = self.library_root();
        ensure!(
            ["lib/libc.so.6", "lib64/libc.so.6"].iter().any(|libc| root.join(libc).exists()),
            "qemu-{arch} needs a glibc in {}: run `apt install libc6-{debian_arch}-cross`, or set QEMU_LD_PREFIX",
            root.display(),
        );
        Ok(())
    }

    fn is_native(self) -> bool {
        self.arch == std::env::consts::ARCH
    }

    fn emulator(self) -> Command {
        Command::new(format!("qemu-{}", self.arch))
    }

    fn library_root(self) -> PathBuf {
        std::env::var_os("QEMU_LD_PREFIX")
            .unwrap_or_else(|| format!("/usr/{}-linux-gnu", self.arch).into())
            .into()
    }
}
