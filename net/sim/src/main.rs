//! `sim`: runs the control plane under fire, seed by seed; exit code 1 when a seed fails.
//!
//! Limits: each seed runs on one thread.
#![forbid(unsafe_code)]

use std::io::Write;
use std::ops::RangeInclusive;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use sim::combined::{self, Clocks, Coverage};
use sim::hunt::{find, run_all};
use sim::{ControlPlane, Options, Plant, Report, run_with};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// One of so many seeds has five servers instead of three.
const LARGE: u64 = 5;

/// Seeds within which every planted bug must be found.
const HUNT: RangeInclusive<u64> = 1..=200;

const USAGE: &str = "usage: sim [--seed N | --seeds A..B] [--for DURATION] [--plant NAME] [--threads N]
       sim --plants all [--threads N]
       sim --world combined|clocks [--seed N | --seeds A..B] [--threads N]
  --world NAME    consensus (default), or combined: features and operations without Raft; traces a single seed.
                  clocks is combined with wrong dates and reboots
  --seed N        run this seed (default 1)
  --seeds A..B    run the seeds from A to B, both included
  --for DURATION  virtual time under fire, such as 30s, 1m or 10m (default 1m)
  --plant NAME    breaks something on purpose; a wrong name lists what
  --plants all    looks for every such bug, in at most 200 seeds each
  --threads N     runs so many seeds at a time (default: one a core)";

fn main() -> Result<ExitCode> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let plan = match Plan::parse(&args) {
        Ok(plan) => plan,
        Err(error) => {
            writeln!(std::io::stderr(), "sim: {error}\n{USAGE}")?;
            return Ok(ExitCode::from(2));
        }
    };
    let good = match plan.mode {
        Mode::Consensus => simulate(&plan)?,
        Mode::Combined(clocks) => combine(&plan, clocks)?,
        Mode::Hunt => hunt(plan.threads)?,
    };
    Ok(if good { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Runs the seeds of the plan; says whether all passed.
fn simulate(plan: &Plan) -> Result<bool> {
    let options = Options { clients: 1, plant: plan.plant, ..Options::default() };
    let (mut failed, mut written) = (0_u64, Ok(()));
    let tell = |report: Report| {
        let mut text = line(&report);
        if !report.passed() {
            failed += 1;
            let (seed, seconds) = (report.seed, plan.duration.as_secs());
            text.push_str(&format!("\n  repeat with: cargo xtask sim --seed {seed} --for {seconds}s"));
        }
        written = writeln!(std::io::stdout(), "{text}");
        written.is_ok()
    };
    let servers = |seed: u64| if seed.is_multiple_of(LARGE) { 5 } else { 3 };
    let one =
        |seed| run_with::<ControlPlane>(seed, plan.duration, Options { servers: servers(seed), ..options });
    run_all(plan.seeds.clone(), plan.threads, one, tell);
    written?;
    Ok(failed == 0)
}

/// Runs the seeds of the plan in the combined world, and lists the pairs that none has reached; says whether all passed.
fn combine(plan: &Plan, clocks: Clocks) -> Result<bool> {
    let world = if clocks == Clocks::Wrong { "clocks" } else { "combined" };
    let is_traced = plan.seeds.start() == plan.seeds.end();
    let (mut coverage, mut failed, mut written) = (Coverage::default(), 0, Ok(()));
    let tell = |outcome: combined::Outcome| {
        coverage.extend(&outcome.coverage);
        let (seed, mut text) = (outcome.seed, outcome.trace.unwrap_or_default());
        if let Some(violation) = outcome.violation {
            failed += 1;
            text += &format!(
                "seed {seed} FAILED {violation}\n  repeat with: cargo xtask sim --world {world} --seed {seed}\n"
            );
        }
        written = write!(std::io::stdout(), "{text}");
        written.is_ok()
    };
    run_all(plan.seeds.clone(), plan.threads, |seed| combined::run(seed, clocks, is_traced), tell);
    written?;

    let (mut out, unreached) = (std::io::stdout(), coverage.unreached());
    for (feature, event) in unreached.iter().filter(|_| !is_traced) {
        writeln!(out, "not reached: {feature:?} with {event:?}")?;
    }
    let (seeds, reached) = (plan.seeds.clone().count(), coverage.reached());
    writeln!(
        out,
        "{failed} of {seeds} seeds failed; {reached} of {} pairs reached",
        reached + unreached.len()
    )?;
    Ok(failed == 0)
}

/// Looks for every planted bug; says whether all were found.
fn hunt(threads: usize) -> Result<bool> {
    let mut out = std::io::stdout();
    let mut missed = false;
    for (name, plant) in Plant::ALL {
        match find(plant, HUNT, threads) {
            Some(report) => {
                let first = report.violations.first().map_or("", String::as_str);
                let short: String = first.chars().take(90).collect();
                writeln!(out, "{name:<18} found by seed {:>3}: {short}", report.seed)?;
            }
            None => {
                missed = true;
                writeln!(out, "{name:<18} NOT FOUND in seeds {} to {}", HUNT.start(), HUNT.end())?;
            }
        }
    }
    Ok(!missed)
}

fn line(report: &Report) -> String {
    let mut line = format!(
        "seed {}: {} events, {} elections, {} crashes, {} jobs acknowledged, {} placements, trace {:016x}: {}",
        report.seed,
        report.events,
        report.elections,
        report.crashes,
        report.jobs,
        report.placements,
        report.trace,
        if report.passed() { "passed" } else { "FAILED" },
    );
    for violation in &report.violations {
        line.push_str("\n  ");
        line.push_str(violation);
    }
    line
}

enum Mode {
    Consensus,
    Combined(Clocks),
    /// Looks for all planted bugs.
    Hunt,
}

/// The simulations to run.
struct Plan {
    seeds: RangeInclusive<u64>,
    duration: Duration,
    plant: Plant,
    mode: Mode,
    threads: usize,
}

impl Plan {
    fn parse(args: &[String]) -> Result<Self> {
        let threads = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
        let duration = Duration::from_secs(60);
        let mut plan = Self { seeds: 1..=1, duration, plant: Plant::Nothing, mode: Mode::Consensus, threads };
        let mut args = args.iter();
        while let Some(name) = args.next() {
            let value = args.next().with_context(|| format!("{name} needs a value"))?;
            match name.as_str() {
                "--seed" => {
                    let seed = value.parse().with_context(|| format!("{value:?} is not a valid seed"))?;
                    plan.seeds = seed..=seed;
                }
                "--seeds" => plan.seeds = seeds(value)?,
                "--for" => plan.duration = self::duration(value)?,
                "--plant" => plan.plant = plant(value)?,
                "--plants" if value == "all" => plan.mode = Mode::Hunt,
                "--world" if value == "consensus" => plan.mode = Mode::Consensus,
                "--world" if value == "combined" => plan.mode = Mode::Combined(Clocks::Right),
                "--world" if value == "clocks" => plan.mode = Mode::Combined(Clocks::Wrong),
                "--world" => bail!("no world is called {value:?}"),
                "--threads" => {
                    plan.threads =
                        value.parse().with_context(|| format!("{value:?} is not a valid number"))?;
                }
                _ => bail!("unknown option {name:?}"),
            }
        }
        Ok(plan)
    }
}

fn seeds(text: &str) -> Result<RangeInclusive<u64>> {
    let parsed = text.split_once("..").and_then(|(from, to)| Some((from.parse().ok()?, to.parse().ok()?)));
    let (from, to): (u64, u64) =
        parsed.with_context(|| format!("{text:?} is not a valid range such as 1..20"))?;
    if from > to {
        bail!("the range {text} is empty");
    }
    Ok(from..=to)
}

fn plant(text: &str) -> Result<Plant> {
    let names = || Plant::ALL.map(|(name, _)| name).join(", ");
    Plant::named(text).with_context(|| format!("no bug is called {text:?}; there are {}", names()))
}

fn duration(text: &str) -> Result<Duration> {
    let unit = if text.ends_with('m') { 60 } else { 1 };
    let number = text.strip_suffix(['s', 'm']).and_then(|number| number.parse::<u64>().ok());
    let seconds =
        number.and_then(|number| number.checked_mul(unit)).filter(|seconds| (1..=86_400).contains(seconds));
    seconds
        .map(Duration::from_secs)
        .with_context(|| format!("{text:?} is not a valid duration such as 30s, 1m or 10m"))
}
