//! Every test of the project, with what the tests need installed on request.

use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt as _;
use std::path::PathBuf;
use std::process::{Command, ExitCode};

use anyhow::{Context, Result};
use serde_json::Value;

use crate::lanes::{at_low_priority, side_by_side};
use crate::run::{INCLUDE_IGNORED, root, stage, target_dir, workspace_tests};
use crate::{compare, install, sim, verify, web};

/// Whether missing packages may be installed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Install {
    /// Say what is missing and stop.
    Refuse,
    /// Install them by apt.
    Allow,
}

/// Arguments of the simulation. A night has more seeds, and longer ones.
const SIMULATION: [&str; 4] = ["--seeds", "1..8", "--for", "3m"];

/// The tests of the real binary, which take longer than all others together.
const BINARY: &str = "binary";

/// The prefix of the binary's tests that kill, damage or replace agents.
const DRILLS: &str = "drills::";

/// The quick integration tests that run a second time as an ordinary user, along with all unit tests.
const ALSO_UNPRIVILEGED: [&str; 5] = ["artifact", "builtin", "cli", "executor", "sandbox"];

/// Runs a test program under an unused user ID. It may still read any file, because the checkout can lie in root's home.
const UNPRIVILEGED_RUNNER: &str = "setpriv --reuid=61000 --regid=61000 --clear-groups \
    --inh-caps=+dac_read_search --ambient-caps=+dac_read_search env -u TMPDIR HOME=/nonexistent";

/// Exit code when root or a package is missing.
const MISSING: u8 = 3;

/// Runs every check and every test. A test that lacks root or a program fails.
pub(crate) fn test(install: Install) -> Result<ExitCode> {
    if std::fs::metadata("/proc/self")?.uid() != 0 {
        println!("the full suite needs root; `cargo test` runs the tests that do not");
        return Ok(ExitCode::from(MISSING));
    }

    let missing = install::missing_packages();
    if !missing.is_empty() {
        if install == Install::Refuse {
            println!("missing Debian packages: {}", Vec::from_iter(missing).join(" "));
            println!("install them, or run: cargo xtask test --install");
            return Ok(ExitCode::from(MISSING));
        }
        install::packages(&missing)?;
    }

    verify::check_text()?;
    web::check()?;
    install::local_tools()?;
    run_lanes(build()?)?;
    Ok(ExitCode::SUCCESS)
}

fn run_lanes(mut programs: BTreeMap<String, PathBuf>) -> Result<()> {
    let binary = programs.remove(BINARY).context("cargo has not built the tests of the binary")?;
    // Without cargo, which would wait while clippy locks the folder that it builds into.
    let of_binary = |filter: &[&str]| {
        let mut command = Command::new(&binary);
        command.arg(INCLUDE_IGNORED).args(filter).current_dir(root().join("cli"));
        command
    };

    let mut of_crates = unit_tests_and(programs.keys().map(String::as_str));
    of_crates.args(["--", INCLUDE_IGNORED]);

    let mut unprivileged = unit_tests_and(ALSO_UNPRIVILEGED);
    // `--quiet` also keeps its ignored tests out of the list below.
    unprivileged.args(["--quiet", "--config", &format!("target.'cfg(unix)'.runner='{UNPRIVILEGED_RUNNER}'")]);

    let scenarios = compare::quick_replay(&target_dir().join("debug/nomadctl"));

    let lanes = vec![
        vec![("tests of the binary", of_binary(&["--skip", DRILLS])), ("scenarios", scenarios)],
        vec![("tests of the crates", of_crates), ("drills", of_binary(&[DRILLS]))],
        // Clippy comes when cargo has begun the tests of the crates.
        vec![
            ("tests as an ordinary user", unprivileged),
            ("simulation", at_low_priority(&sim::as_tested(&SIMULATION)?)),
            ("clippy", at_low_priority(&verify::clippy())),
            ("tests in docs", at_low_priority(&workspace_tests(&["--no-fail-fast", "--doc"]))),
        ],
    ];
    let output = side_by_side(&root().join("target/stages"), lanes)?;

    println!("== ignored, because they are nightly tests or this host cannot run them");
    for (name, reason) in
        output.lines().filter_map(|line| line.strip_prefix("test ")?.split_once("... ignored"))
    {
        println!("{}{reason}", name.trim_end());
    }
    Ok(())
}

/// `cargo test` for all unit tests and the given integration tests.
fn unit_tests_and<'a>(targets: impl IntoIterator<Item = &'a str>) -> Command {
    let mut command = workspace_tests(&["--no-fail-fast", "--lib", "--bins"]);
    command.args(targets.into_iter().flat_map(|name| ["--test", name]));
    command
}

/// Builds all tests, but no examples, which clippy checks; returns the programs of the integration tests by their names.
pub(crate) fn build() -> Result<BTreeMap<String, PathBuf>> {
    stage("build", &mut workspace_tests(&["--tests", "--no-run", "--quiet"]))?;
    let messages = workspace_tests(&["--tests", "--no-run", "--message-format", "json"]).output()?;
    let mut programs = BTreeMap::new();
    for message in serde_json::Deserializer::from_slice(&messages.stdout).into_iter::<Value>() {
        let message = message.context("cargo does not list what it has built")?;
        let target = &message["target"];
        if let (Some(name), Some(program)) = (target["name"].as_str(), message["executable"].as_str())
            && target["kind"][0] == "test"
        {
            programs.insert(name.to_owned(), PathBuf::from(program));
        }
    }
    Ok(programs)
}
