//! Read-only checks that every commit passes.

use std::process::Command;

use anyhow::Result;

use crate::run::{cargo, stage, workspace_tests};
use crate::tidy;

/// Format, lints, tidy and the tests that need nothing installed.
pub(crate) fn verify() -> Result<()> {
    check_text()?;
    stage("clippy", &mut clippy())?;
    stage("tests", &mut workspace_tests(&["--quiet"]))
}

/// The checks that need no compiler: format and tidy.
pub(crate) fn check_text() -> Result<()> {
    stage("format", &mut cargo(&["fmt", "--all", "--check"]))?;
    tidy::tidy()
}

/// Clippy with the profile of the tests, so that both share what they build.
pub(crate) fn clippy() -> Command {
    cargo(&["clippy", "--profile", "ci", "--workspace", "--all-targets", "--quiet", "--", "-D", "warnings"])
}
