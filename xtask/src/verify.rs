//! Read-only checks that every commit passes.

use std::process::Command;

use anyhow::Result;

use crate::run::{cargo, stage, workspace_tests};
use crate::tidy;

/// Format, lints, tidy and the unit tests that need neither root nor other programs.
pub(crate) fn verify() -> Result<()> {
    check_text()?;
    stage("clippy", &mut clippy())?;
    stage("unit tests", &mut workspace_tests(&["--quiet", "--lib", "--bins"]))
}

/// The checks that need no compiler: format and tidy.
pub(crate) fn check_text() -> Result<()> {
    stage("format", &mut cargo(&["fmt", "--all", "--check"]))?;
    tidy::tidy()
}

/// Clippy for every target, with warnings as errors.
pub(crate) fn clippy() -> Command {
    cargo(&["clippy", "--workspace", "--all-targets", "--quiet", "--", "-D", "warnings"])
}
