//! Linting and linking for macOS, against stubs that list the symbols of its frameworks.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::Result;

use super::cross::Cross;
use super::source;
use crate::run::stage;

/// Names of the system's one library.
const LIBRARIES: [&str; 4] = ["System", "c", "iconv", "m"];

/// Lints and links the program.
pub(crate) fn macos() -> Result<()> {
    let cross = Cross::prepare("aarch64-apple-darwin")?;
    let (stubs, libraries) = (source("macos"), cross.output("system"));
    copy_system_library(&cross, &libraries)?;
    let cargo = |subcommand| {
        let mut command = cross.with_zig(subcommand);
        command.env("CPATH", &stubs).arg("--");
        command
    };

    stage("clippy for macOS", cargo("clippy").args(["-D", "warnings"]))?;
    // Zig's own linker fails without a message.
    let mut link = cargo("rustc");
    link.args(["-C", "linker=rust-lld", "-L", &format!("framework={}", stubs.display()), "-L"])
        .arg(libraries);
    stage("link for macOS", &mut link)
}

/// Takes the stub that comes with Zig.
fn copy_system_library(cross: &Cross, to: &Path) -> Result<()> {
    let zig =
        Command::new(cross.python()).args(["-c", "import ziglang; print(*ziglang.__path__)"]).output()?;
    let stub = Path::new(str::from_utf8(&zig.stdout)?.trim_end()).join("lib/libc/darwin/libSystem.tbd");
    fs::create_dir_all(to)?;
    for name in LIBRARIES {
        fs::copy(&stub, to.join(format!("lib{name}.tbd")))?;
    }
    Ok(())
}
