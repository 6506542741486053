//! Comparison of many sequences at once. They share clusters, since agents cost more than jobs.

use std::collections::BTreeMap;

use anyhow::{Context, Result};

use super::generate::JOBS_PER_CLUSTER;
use super::sequence::{Sequence, job_name, scenario_text};
use crate::compare::parallel;
use crate::compare::programs::Program;
use crate::compare::runner::{self, Run};
use crate::compare::scenario::Scenario;

/// The first checkpoint at which the programs disagree about a job.
#[derive(Debug, Clone)]
pub(super) struct Difference {
    /// The number of steps before the checkpoint.
    pub(super) steps: usize,
    /// Whether a run ended before the checkpoint, which says nothing about this job.
    pub(super) is_aborted: bool,
    /// Both observations for a reader, with the place of their logs.
    pub(super) report: String,
}

pub(super) struct Comparer {
    /// Nomad, then nomadctl.
    pub(super) programs: [Program; 2],
    /// The number of clusters that each program runs at a time.
    pub(super) clusters: usize,
}

impl Comparer {
    /// Returns the first difference in each sequence.
    pub(super) fn compare(&self, sequences: &[Sequence]) -> Result<Vec<Option<Difference>>> {
        let mut by_events: BTreeMap<_, Vec<usize>> = BTreeMap::new();
        for (index, sequence) in sequences.iter().enumerate() {
            by_events.entry(sequence.events()).or_default().push(index);
        }

        let batches = Vec::from_iter(by_events.values().flat_map(|indexes| indexes.chunks(JOBS_PER_CLUSTER)));
        let results = parallel::map(&batches, self.clusters, |batch| {
            self.compare_batch(&Vec::from_iter(batch.iter().map(|index| &sequences[*index])))
        });

        let mut differences = BTreeMap::new();
        for (batch, result) in batches.into_iter().zip(results) {
            differences.extend(batch.iter().zip(result?));
        }
        Ok(differences.into_values().collect())
    }

    fn compare_batch(&self, sequences: &[&Sequence]) -> Result<Vec<Option<Difference>>> {
        let scenario = Scenario::parse("sequences/batch", &scenario_text(sequences))?;
        let runs = parallel::map(&self.programs, 2, |program| runner::run(&scenario, program));
        let runs = runs.into_iter().collect::<Result<Vec<_>>>()?;
        let runs = runs.first_chunk().context("a program did not run")?;

        let differences = Vec::from_iter((0..).map(job_name).zip(sequences).map(|(job, sequence)| {
            (0..=sequence.steps.len()).find_map(|steps| difference_at(runs, &job, steps))
        }));

        if differences.iter().all(Option::is_none) {
            runs.iter().try_for_each(Run::discard)?;
        }
        Ok(differences)
    }
}

fn difference_at(runs: &[Run; 2], job: &str, steps: usize) -> Option<Difference> {
    let name = format!("{job} {steps}");
    let observations = runs.each_ref().map(|run| {
        run.observations.iter().find(|section| section.name == name).map(|section| section.text.clone())
    });
    if observations[0].is_some() && observations[0] == observations[1] {
        return None;
    }

    let mut lines = Vec::new();
    for (run, observation) in runs.iter().zip(&observations) {
        let text = observation.as_deref().or(run.failure.as_deref()).unwrap_or_default();
        lines.push(format!("  {job} in {}", run.dir.display()));
        lines.extend(text.lines().map(|line| format!("    {line}")));
    }
    Some(Difference { steps, is_aborted: observations.contains(&None), report: lines.join("\n") })
}
