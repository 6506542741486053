//! The `compare` command: records scenarios on Nomad and replays them on nomadctl.

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Instant;

use anyhow::{Context, Result, bail, ensure};

use super::programs::{self, Program};
use super::runner::{self, Run};
use super::scenario::Scenario;
use super::{parallel, recording};

const DEFAULT_JOBS: usize = 4;

#[derive(Default)]
struct Options<'a> {
    record: bool,
    quick: bool,
    keep: bool,
    jobs: usize,
    binary: Option<&'a str>,
    filters: Vec<&'a str>,
}

impl<'a> Options<'a> {
    fn parse(args: &[&'a str]) -> Result<Self> {
        let mut options = Self { jobs: DEFAULT_JOBS, ..Self::default() };
        let mut args = args.iter().copied();

        while let Some(arg) = args.next() {
            let mut value = || args.next().with_context(|| format!("{arg} needs a value"));
            match arg {
                "--record" => options.record = true,
                "--quick" => options.quick = true,
                "--keep" => options.keep = true,
                "--jobs" => options.jobs = value()?.parse().context("--jobs needs a number")?,
                "--binary" => options.binary = Some(value()?),
                _ if arg.starts_with('-') => bail!("unknown option {arg}"),
                _ => options.filters.push(arg),
            }
        }
        Ok(options)
    }
}

/// Runs the selected scenarios, all of them even if one fails.
pub(crate) fn compare(args: &[&str]) -> Result<()> {
    ensure_root()?;
    let options = Options::parse(args)?;

    let mut scenarios = Scenario::load_matching(&options.filters)?;
    scenarios.retain(|scenario| scenario.quick || !options.quick);
    ensure!(!scenarios.is_empty(), "none of these scenarios is quick");

    // Install up front, so that parallel runs do not race to do it.
    for name in scenarios.iter().flat_map(Scenario::external_programs) {
        programs::locate(name)?;
    }
    let nomad = options.record.then(Program::nomad).transpose()?;
    let nomadctl = Program::nomadctl(options.binary)?;

    let failures = parallel::map(&scenarios, options.jobs, |scenario| {
        let started = Instant::now();
        let recorded = nomad
            .as_ref()
            .filter(|_| !scenario.unrecorded)
            .map_or(Ok(()), |nomad| record(scenario, nomad, &options));
        let result = recorded.and_then(|()| replay(scenario, &nomadctl, &options));

        let seconds = started.elapsed().as_secs();
        match &result {
            Ok(()) => println!("ok      {} ({seconds} s)", scenario.name),
            Err(error) => println!("FAILED  {} ({seconds} s): {error:#}\n", scenario.name),
        }
        result.is_err().then(|| scenario.name.clone())
    });

    let failures: Vec<_> = failures.into_iter().flatten().collect();
    println!("{} of {} scenarios passed", scenarios.len() - failures.len(), scenarios.len());
    ensure!(failures.is_empty(), "failed scenarios: {}", failures.join(" "));
    Ok(())
}

/// Returns the command that replays the quick scenarios on a binary.
pub(crate) fn quick_replay(binary: &Path) -> Command {
    // Unlike the path of this program, the link stays valid when cargo rebuilds it.
    let mut command = Command::new("/proc/self/exe");
    command.args(["compare", "--quick", "--binary"]).arg(binary);
    command
}

/// Runs the text of a scenario that has no recording.
pub(crate) fn run_scenario(name: &str, text: &str, binary: PathBuf) -> Result<()> {
    ensure_root()?;
    replay(&Scenario::parse(name, text)?, &Program::Nomadctl(binary), &Options::default())
}

fn ensure_root() -> Result<()> {
    ensure!(std::fs::metadata("/proc/self")?.uid() == 0, "scenarios need root");
    Ok(())
}

fn record(scenario: &Scenario, nomad: &Program, options: &Options) -> Result<()> {
    let run = runner::run(scenario, nomad)?;
    if let Some(failure) = &run.failure {
        bail!("a step failed on Nomad\n{failure}{}", log_hint(&run));
    }

    recording::save(scenario, &nomad.version()?, &run.observations)?;
    clean_up(&run, options)
}

fn replay(scenario: &Scenario, nomadctl: &Program, options: &Options) -> Result<()> {
    let mut expected = if scenario.unrecorded { Vec::new() } else { recording::load_expected(scenario)? };
    let run = runner::run(scenario, nomadctl)?;

    if let Some(failure) = &run.failure {
        expected.truncate(run.observations.len());
        let diff = run.diff(&expected)?.unwrap_or_default();
        bail!("a step failed on nomadctl\n{failure}{diff}{}", log_hint(&run));
    }
    if let Some(diff) = run.diff(&expected)? {
        bail!("nomadctl differs from the recording\n{diff}{}", log_hint(&run));
    }
    clean_up(&run, options)
}

fn clean_up(run: &Run, options: &Options) -> Result<()> {
    if options.keep {
        println!("{}", log_hint(run));
        return Ok(());
    }
    run.discard()
}

fn log_hint(run: &Run) -> String {
    format!("logs: {}", run.dir.join("logs").display())
}
