//! The back end of macOS on this host, with Linux's own interfaces taken away.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::Result;

use super::source;
use crate::compare;
use crate::run::{INCLUDE_IGNORED, cargo, stage, target_dir, workspace_tests};

/// Parts of the names of the tests of `dev`.
const OF_DEV: [&str; 6] =
    ["dev_cluster", "dev_builds", "dev_names", "dev_prints", "dev_stops", "var_lock_shares"];

/// Runs the conformance suite, and the tests and scenarios of `dev`.
pub(crate) fn posix() -> Result<()> {
    // Scenarios run the program as a user who may not get into the checkout.
    let dir = std::env::temp_dir().join(format!("nomadctl-posix-{}", std::process::id()));
    fs::create_dir(&dir)?;
    let outcome = test_in(&dir);
    fs::remove_dir_all(dir)?;
    outcome
}

fn test_in(dir: &Path) -> Result<()> {
    let (runner, program, confined) = (dir.join("runner"), dir.join("posix"), dir.join("nomadctl"));
    let compile = |output: &Path| {
        let mut compiler = Command::new("cc");
        compiler.args(["-Wall", "-Werror", "-o"]).arg(output).arg(source("without_linux.c"));
        compiler
    };
    stage("runner", &mut compile(&runner))?;
    stage("wrapper", compile(&confined).arg(format!("-DPROGRAM={program:?}")))?;

    let posix_tests =
        |targets: &[&str]| workspace_tests(&[&["--features", "nomadctl/posix"], targets].concat());
    let with_runner = format!("target.'cfg(unix)'.runner={runner:?}");
    let mut units =
        cargo(&["test", "--package", "os", "--package", "sandbox", "--features", "posix", "--lib"]);
    stage("back ends", units.args(["--config", &with_runner]))?;
    for (target, filter) in [("builtin", ""), ("docker", "docker_passes_the_suite")] {
        stage(
            target,
            &mut posix_tests(&["--config", &with_runner, "--test", target, "--", INCLUDE_IGNORED, filter]),
        )?;
    }

    stage("build", &mut posix_tests(&["--test", "binary", "--no-run"]))?;
    fs::copy(target_dir().join("debug/nomadctl"), program)?;
    for filter in OF_DEV {
        let mut tests = posix_tests(&["--test", "binary", "--", INCLUDE_IGNORED, filter]);
        stage(filter, tests.env("NOMADCTL_BINARY", &confined))?;
    }
    compare::compare(&["--binary", &confined.to_string_lossy(), "dev/"])
}
