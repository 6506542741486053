//! The program on other systems, as far as a Linux host can build and run it.

mod cross;
mod macos;
mod posix;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Result;
pub(crate) use macos::macos;
pub(crate) use posix::posix;

use self::cross::Cross;
use crate::install;
use crate::run::{root, stage, target_dir};

const MINGW: &str = "x86_64-w64-mingw32-gcc";

/// Lints and builds the Windows program, and uses it under Wine.
pub(crate) fn windows() -> Result<()> {
    if [MINGW, "wine"].iter().any(|program| install::find_program(program).is_none()) {
        install::packages(&BTreeSet::from(["gcc-mingw-w64-x86-64-win32", "wine", "wine64"]))?;
    }
    let cross = Cross::prepare("x86_64-pc-windows-gnu")?;
    stage("clippy for Windows", cross.cargo("clippy").args(["--", "-D", "warnings"]))?;
    stage("build for Windows", &mut cross.cargo("build"))?;

    let mut library = Command::new(MINGW);
    library.arg(source("bcryptprimitives.c")).args(["-shared", "-ladvapi32", "-o"]);
    stage("a library that Wine lacks", library.arg(cross.output("bcryptprimitives.dll")))?;
    use_remotely("windows", &cross.output("nomadctl.exe"))
}

/// Builds the static program, and uses it in an empty root.
pub(crate) fn musl() -> Result<()> {
    let cross = Cross::prepare("x86_64-unknown-linux-musl")?;
    stage("static build", &mut cross.with_zig("zigbuild"))?;
    use_remotely("static", &cross.output("nomadctl"))
}

/// Has a program work on a cluster of the Linux program, in namespaces of their own.
fn use_remotely(kind: &str, program: &Path) -> Result<()> {
    crate::test::build()?;
    let mut script = Command::new("unshare");
    script.args(["--net", "--pid", "--kill-child", "--mount-proc", "bash"]).arg(source("remote.sh"));
    stage("a job of a Linux cluster", script.arg(kind).arg(program).arg(target_dir().join("debug/nomadctl")))
}

fn source(name: &str) -> PathBuf {
    root().join("xtask/platforms").join(name)
}
