//! One run of a scenario on one program, in a sandbox of its own.

use std::fs::{self, File, Permissions};
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::{Context, Result, ensure};

use super::agent_config::{self, CNI_PATH};
use super::archive::{self, Section};
use super::programs::{self, Program};
use super::scenario::Scenario;
use crate::run::{root, target_dir};

/// The same on every host, since tasks inherit it.
const PATH: &str = "/run/work/.harness/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/// The number of lines from the end of the log that describe a failure.
const FAILURE_LINES: usize = 15;

/// The result of a run. Its directory stays until [`Run::discard`] is called.
#[derive(Debug)]
pub(super) struct Run {
    /// The observations in order, up to the failure if there was one.
    pub(super) observations: Vec<Section>,
    /// The end of the log, if a step failed or timed out.
    pub(super) failure: Option<String>,
    /// The working directory, with the logs in `logs`.
    pub(super) dir: PathBuf,
}

impl Run {
    /// Returns a unified diff from `expected` to the observations, or `None` if they are equal.
    pub(super) fn diff(&self, expected: &[Section]) -> Result<Option<String>> {
        if self.observations == expected {
            return Ok(None);
        }

        let logs = self.dir.join("logs");
        fs::write(logs.join("expected"), archive::format(expected))?;
        fs::write(logs.join("observed"), archive::format(&self.observations))?;

        let mut diff = Command::new("diff");
        diff.args(["--text", "--unified", "--show-function-line=^-- .* --$"]);
        diff.args(["--label=expected", "--label=observed", "expected", "observed"]);
        let output = diff.current_dir(logs).output().context("cannot run diff")?;
        Ok(Some(String::from_utf8_lossy(&output.stdout).into_owned()))
    }

    /// Removes the run's directory. Whatever was mounted in it has ended with the sandbox.
    pub(super) fn discard(&self) -> Result<()> {
        fs::remove_dir_all(&self.dir).with_context(|| format!("cannot remove {}", self.dir.display()))
    }
}

/// Runs a scenario to its end. A step that fails is not an error, but part of the result.
pub(super) fn run(scenario: &Scenario, program: &Program) -> Result<Run> {
    if matches!(program, Program::Nomad(_)) && scenario.needs.contains("bridge") {
        ensure!(Path::new(CNI_PATH).exists(), "Nomad needs the Debian package containernetworking-plugins");
    }

    let dir = create_directory(scenario, program)?;
    let harness = dir.join(".harness");
    install_harness(&harness, scenario, program)?;
    for file in &scenario.files {
        write_file(&dir.join(&file.name), &file.text)?;
    }

    let agents = agent_config::agents(scenario, program);
    for agent in &agents {
        write_file(&harness.join(format!("{}.hcl", agent.name)), &agent.text)?;
    }

    let log_path = dir.join("logs/steps.log");
    let log = File::options().create(true).append(true).open(&log_path)?;
    let status = Command::new("setpriv")
        .args(["--pdeathsig", "TERM", "bash", ".harness/sandbox.sh", "supervise"])
        .current_dir(&dir)
        .env_clear()
        .envs([("PATH", PATH), ("HOME", "/run/work"), ("PROGRAM", program.name())])
        .env("AGENTS", Vec::from_iter(agents.into_iter().map(|agent| agent.name)).join(" "))
        .env("NEEDS", scenario.needs_line())
        .env("TIMEOUT", scenario.timeout_secs.to_string())
        .stdin(Stdio::null())
        .stdout(log.try_clone()?)
        .stderr(log)
        .status()
        .context("cannot start the sandbox")?;

    let (_, observations) = archive::parse(&read_lossy(&harness.join("observations"))?)?;
    let failure = if status.success() { None } else { Some(last_lines(&read_lossy(&log_path)?)) };
    Ok(Run { observations, failure, dir })
}

fn create_directory(scenario: &Scenario, program: &Program) -> Result<PathBuf> {
    static NEXT_RUN: AtomicUsize = AtomicUsize::new(0);

    // A run's directory is writable for its tasks' users, so the host's users must not reach it.
    let runs = target_dir().join("compare");
    fs::create_dir_all(&runs)?;
    fs::set_permissions(&runs, Permissions::from_mode(0o700))?;

    let number = NEXT_RUN.fetch_add(1, Ordering::Relaxed);
    let dir = runs.join(format!("{}.{}.{}-{number}", scenario.name, program.name(), std::process::id()));
    if dir.exists() {
        fs::remove_dir_all(&dir)?;
    }
    fs::create_dir_all(dir.join("logs"))?;
    Ok(dir)
}

fn install_harness(harness: &Path, scenario: &Scenario, program: &Program) -> Result<()> {
    let bin = harness.join("bin");
    fs::create_dir_all(&bin)?;
    symlink(program.path(), bin.join("nomad"))?;
    for name in scenario.external_programs() {
        symlink(programs::locate(name)?, bin.join(name))?;
    }

    for file in root().join("xtask/compare").read_dir()? {
        let file = file?;
        fs::copy(file.path(), harness.join(file.file_name()))?;
    }
    write_file(&harness.join("observations"), "")
}

fn write_file(path: &Path, text: &str) -> Result<()> {
    if let Some(parent) = path.parent() {
        fs::create_dir_all(parent)?;
    }
    fs::write(path, text).with_context(|| format!("cannot write {}", path.display()))?;

    let mode = if text.starts_with("#!") { 0o755 } else { 0o644 };
    Ok(fs::set_permissions(path, Permissions::from_mode(mode))?)
}

fn read_lossy(path: &Path) -> Result<String> {
    let bytes = fs::read(path).with_context(|| format!("cannot read {}", path.display()))?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

fn last_lines(log: &str) -> String {
    let skipped = log.lines().count().saturating_sub(FAILURE_LINES);
    log.split_inclusive('\n').skip(skipped).collect()
}
