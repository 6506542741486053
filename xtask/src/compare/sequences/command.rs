//! The `sequences` command: compares, repeats what differed, and shrinks what differed again.

use std::ops::RangeInclusive;
use std::os::unix::fs::MetadataExt as _;

use anyhow::{Context, Result, bail, ensure};

use super::batch::{Comparer, Difference};
use super::generate::generate;
use super::sequence::{Sequence, scenario_text};
use super::shrink::shrink;
use crate::compare::programs::Program;
use crate::run::target_dir;

struct Options<'a> {
    seeds: RangeInclusive<u64>,
    clusters: usize,
    binary: Option<&'a str>,
    shrink: bool,
}

impl<'a> Options<'a> {
    fn parse(args: &[&'a str]) -> Result<Self> {
        let mut options = Self { seeds: 1..=50, clusters: 2, binary: None, shrink: true };
        let mut args = args.iter().copied();

        while let Some(arg) = args.next() {
            let mut value = || args.next().with_context(|| format!("{arg} needs a value"));
            match arg {
                "--seeds" => {
                    options.seeds = parse_seeds(value()?).context("--seeds needs N or FIRST..LAST")?
                }
                "--clusters" => options.clusters = value()?.parse().context("--clusters needs a number")?,
                "--binary" => options.binary = Some(value()?),
                "--no-shrink" => options.shrink = false,
                _ => bail!("unknown option {arg}"),
            }
        }
        Ok(options)
    }
}

fn parse_seeds(text: &str) -> Option<RangeInclusive<u64>> {
    let (first, last) = text.split_once("..").unwrap_or((text, text));
    Some(first.parse().ok()?..=last.parse().ok()?).filter(|seeds| !seeds.is_empty())
}

/// A sequence, cut off at its first difference.
struct Finding {
    seed: u64,
    sequence: Sequence,
    difference: Difference,
}

impl Finding {
    /// Returns the sequence without its later actions. The later events stay, so that it still shares a cluster.
    fn repetition(&self) -> Sequence {
        let mut sequence = generate(self.seed);
        for step in &mut sequence.steps[self.difference.steps..] {
            step.action = None;
        }
        sequence
    }
}

/// Compares the sequences of some seeds, and fails if one differs twice at the same step.
pub(crate) fn sequences(args: &[&str]) -> Result<()> {
    ensure!(std::fs::metadata("/proc/self")?.uid() == 0, "sequences need root");
    let options = Options::parse(args)?;
    let programs = [Program::nomad()?, Program::nomadctl(options.binary)?];
    let comparer = Comparer { programs, clusters: options.clusters };

    let first = find_differences(&comparer, options.seeds.clone().map(|seed| (seed, generate(seed))))?;
    println!("{} of {} sequences differ; repeating those\n", first.len(), options.seeds.count());

    let mut repeatable =
        find_differences(&comparer, first.iter().map(|finding| (finding.seed, finding.repetition())))?;
    repeatable.retain(|again| {
        first
            .iter()
            .any(|finding| finding.seed == again.seed && finding.difference.steps == again.difference.steps)
    });

    for finding in &repeatable {
        if options.shrink && !finding.difference.is_aborted {
            let differ = |candidates: &[Sequence]| {
                Ok(comparer.compare(candidates)?.iter().map(Option::is_some).collect())
            };
            save(finding.seed, &shrink(&finding.sequence, differ)?)?;
        } else {
            save(finding.seed, &finding.sequence)?;
        }
    }

    ensure!(repeatable.is_empty(), "repeatable differences: {}", repeatable.len());
    println!("no repeatable difference");
    Ok(())
}

fn find_differences(
    comparer: &Comparer,
    cases: impl Iterator<Item = (u64, Sequence)>,
) -> Result<Vec<Finding>> {
    let (seeds, sequences): (Vec<_>, Vec<_>) = cases.unzip();
    let differences = comparer.compare(&sequences)?;

    let mut findings = Vec::new();
    for ((seed, mut sequence), difference) in seeds.into_iter().zip(sequences).zip(differences) {
        let Some(difference) = difference else { continue };
        sequence.steps.truncate(difference.steps);
        println!("seed {seed}, {}\n{}\n", sequence.summary(), difference.report);
        findings.push(Finding { seed, sequence, difference });
    }
    Ok(findings)
}

fn save(seed: u64, sequence: &Sequence) -> Result<()> {
    let path = target_dir().join(format!("compare/sequences/seed-{seed}.txt"));
    std::fs::write(&path, scenario_text(&[sequence]))
        .with_context(|| format!("cannot write {}", path.display()))?;

    println!("repeatable: seed {seed}, {}\n  {}", sequence.summary(), path.display());
    Ok(())
}
