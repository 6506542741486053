//! Running other programs: one stage after another, each with its time.

use std::path::PathBuf;
use std::process::Command;
use std::time::Instant;

use anyhow::{Context, Result, bail};

/// Makes a test that needs root or a program run, or fail if it cannot.
pub(crate) const INCLUDE_IGNORED: &str = "--include-ignored";

/// The root of the workspace.
pub(crate) fn root() -> PathBuf {
    let manifest = PathBuf::from(env!("CARGO_MANIFEST_DIR"));
    manifest.parent().map_or_else(|| manifest.clone(), PathBuf::from)
}

/// The folder that cargo builds into.
pub(crate) fn target_dir() -> PathBuf {
    root().join(std::env::var_os("CARGO_TARGET_DIR").unwrap_or_else(|| "target".into()))
}

/// A cargo command in the root of the workspace.
pub(crate) fn cargo(args: &[&str]) -> Command {
    let mut command = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    command.args(args).current_dir(root());
    command
}

/// A cargo command that builds with full optimisation and with our own assertions, for long runs of pure code.
pub(crate) fn cargo_optimised(subcommand: &str) -> Command {
    let mut command = cargo(&[subcommand, "--quiet", "--release"]);
    for setting in
        ["opt-level=3", "debug-assertions=true", "overflow-checks=true", "package.'*'.debug-assertions=false"]
    {
        command.arg("--config").arg(format!("profile.release.{setting}"));
    }
    command
}

/// `cargo test` for the whole workspace.
pub(crate) fn workspace_tests(args: &[&str]) -> Command {
    let mut command = cargo(&["test", "--workspace"]);
    command.args(args);
    command
}

/// The tests of one target whose names contain `filter`, built as `cargo xtask test` builds them: alone their packages would
/// have fewer features, and so all they stand on would be compiled again.
pub(crate) fn tests(target: &str, filter: &str) -> Command {
    workspace_tests(&["--test", target, "--", INCLUDE_IGNORED, filter])
}

/// Like [`tests`], against the release build of the program.
pub(crate) fn tests_of_release(target: &str, filter: &str) -> Result<Command> {
    let mut command = tests(target, filter);
    command.env("NOMADCTL_BINARY", release()?);
    Ok(command)
}

/// Builds the program as it is released, and says where it is.
pub(crate) fn release() -> Result<PathBuf> {
    stage("release build", &mut cargo(&["build", "--release", "--package", "nomadctl", "--quiet"]))?;
    Ok(target_dir().join("release/nomadctl"))
}

/// Runs one stage and prints how long it took.
pub(crate) fn stage(name: &str, command: &mut Command) -> Result<()> {
    println!("== {name}");
    let started = Instant::now();
    let status = command.status().with_context(|| format!("cannot run {:?}", command.get_program()))?;
    println!("== {name}: {:.1} s", started.elapsed().as_secs_f64());
    if !status.success() {
        bail!("{name} failed: {status}");
    }
    Ok(())
}
