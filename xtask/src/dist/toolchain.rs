//! Toolchain of the packages: Rust, with Zig as C compiler and linker.
//!
//! Zig links against an old glibc for either architecture, whatever the host has. Limits: Rust must be an official build, as
//! rustup installs it, since those of distributions lack `rust-objcopy` and the standard library's licence notices.

use std::env;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};

use super::stdout;
use super::target::{GLIBC, Target};
use crate::python;
use crate::run::{root, stage, target_dir};

/// Installed tools that build for one target.
pub(super) struct Toolchain {
    target: Target,
    sysroot: PathBuf,
    objcopy: PathBuf,
    venv: PathBuf,
}

impl Toolchain {
    /// Finds Rust's tools, and installs Zig below the target directory.
    pub(super) fn prepare(target: Target) -> Result<Self> {
        let sysroot = rustc_path("sysroot")?;
        let objcopy = rustc_path("target-libdir")?.with_file_name("bin").join("rust-objcopy");
        ensure!(objcopy.exists(), "{} is missing: install Rust with rustup", objcopy.display());

        let venv = python::zig()?;
        Ok(Self { target, sysroot, objcopy, venv })
    }

    /// Returns the licence files of the code that the toolchain itself links in, with their names in a package.
    pub(super) fn licence_files(&self) -> Result<Vec<(&'static str, PathBuf)>> {
        let zig =
            stdout(Command::new(self.python()).args(["-c", "import ziglang; print(*ziglang.__path__)"]))?;
        let zig = Path::new(zig.trim_end());

        let mut files = vec![
            rust_licence()?,
            ("libunwind.txt", zig.join("lib/libunwind/LICENSE.TXT")),
            ("zig-runtime.txt", zig.join("LICENSE")),
        ];
        if self.target.is_static {
            files.push(("musl.txt", zig.join("lib/libc/musl/COPYRIGHT")));
        }
        Ok(files)
    }

    /// Builds the program with symbol names but without debug information, and returns its path.
    pub(super) fn build(&self, profile: &str) -> Result<PathBuf> {
        let triple = self.target.triple();
        ensure!(
            self.sysroot.join("lib/rustlib").join(&triple).join("lib").is_dir(),
            "Rust's standard library for this target is missing: run `rustup target add {triple}`",
        );

        let zig_target = if self.target.is_static { triple.clone() } else { format!("{triple}.{GLIBC}") };
        let mut zigbuild = Command::new(self.venv.join("bin/cargo-zigbuild"));
        zigbuild
            .args(["zigbuild", "--locked", "--package", "nomadctl", "--profile", profile])
            .args(["--target", &zig_target])
            // Asked to strip debug information, Zig's linker drops the symbol table too.
            .args(["--config", &format!("profile.{profile}.strip='none'")])
            .env("CARGO_TARGET_DIR", target_dir())
            .env("CARGO_ZIGBUILD_PYTHON_PATH", self.python())
            .env("CARGO_ENCODED_RUSTFLAGS", self.path_remapping()?)
            // mimalloc embeds `__DATE__`. The commit's time would not do: cargo reuses C objects of earlier commits.
            .env("SOURCE_DATE_EPOCH", "0")
            // The cache in the home directory may have objects that were compiled with another date.
            .env("ZIG_LOCAL_CACHE_DIR", self.venv.join("cache"))
            .current_dir(root());
        stage("build", &mut zigbuild)?;

        let linked = target_dir().join(triple).join(output_folder(profile)).join("nomadctl");
        let stripped = linked.with_file_name("dist").join("nomadctl");
        std::fs::create_dir_all(linked.with_file_name("dist"))?;

        let mut objcopy = Command::new(&self.objcopy);
        objcopy
            .arg("--strip-debug")
            .args([&linked, &stripped])
            .env("LD_LIBRARY_PATH", self.sysroot.join("lib"));
        stage("strip", &mut objcopy)?;
        Ok(stripped)
    }

    /// Returns the flags that keep this host's paths out of the program, encoded for cargo. The last match wins.
    fn path_remapping(&self) -> Result<String> {
        let cargo_home = env::var_os("CARGO_HOME").map(PathBuf::from);
        let cargo_home =
            cargo_home.or_else(|| Some(env::home_dir()?.join(".cargo"))).context("HOME is not set")?;

        let prefixes = [
            (root(), "."),
            (target_dir(), "target"),
            (self.sysroot.clone(), "/rust"),
            (cargo_home, "/cargo"),
        ];
        Ok(prefixes.map(|(from, to)| format!("--remap-path-prefix={}={to}", from.display())).join("\x1f"))
    }

    fn python(&self) -> PathBuf {
        self.venv.join("bin/python")
    }
}

/// Returns the licence file of Rust's standard library, with its name in a package.
pub(super) fn rust_licence() -> Result<(&'static str, PathBuf)> {
    Ok(("rust-std.html", rustc_path("sysroot")?.join("share/doc/rust/COPYRIGHT-library.html")))
}

fn rustc_path(name: &str) -> Result<PathBuf> {
    let mut rustc = Command::new(env::var_os("RUSTC").unwrap_or_else(|| "rustc".into()));
    Ok(stdout(rustc.args(["--print", name]).current_dir(root()))?.trim_end().into())
}

/// Returns the folder in which cargo puts the output of a profile.
fn output_folder(profile: &str) -> &str {
    match profile {
        "dev" | "test" => "debug",
        "bench" => "release",
        other => other,
    }
}
