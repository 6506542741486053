//! Sequences, and the scenario that runs several of them in one cluster.

use std::collections::BTreeSet;

/// A job and what happens to it. Features, actions and events have their names in `xtask/compare/sequence*`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Sequence {
    pub(super) job_type: &'static str,
    pub(super) count: u8,
    pub(super) features: BTreeSet<&'static str>,
    pub(super) steps: Vec<Step>,
}

/// The changes between two checkpoints. The event strikes while the action is still taking effect.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Step {
    pub(super) action: Option<&'static str>,
    pub(super) event: Option<&'static str>,
}

impl Sequence {
    pub(super) fn has(&self, feature: &str) -> bool {
        self.features.contains(feature)
    }

    /// Returns each event with the position of its step. Sequences that agree in these can share a cluster.
    pub(super) fn events(&self) -> Vec<(usize, &'static str)> {
        self.steps.iter().enumerate().filter_map(|(position, step)| Some((position, step.event?))).collect()
    }

    /// Returns the job and its steps in one line.
    pub(super) fn summary(&self) -> String {
        let steps = self
            .steps
            .iter()
            .map(|step| Vec::from_iter(step.action.into_iter().chain(step.event)).join(" + "));
        format!("{}: {}", self.definition(), Vec::from_iter(steps).join(", "))
    }

    fn definition(&self) -> String {
        let count = self.count.to_string();
        Vec::from_iter([self.job_type, &count].into_iter().chain(self.features.iter().copied())).join(" ")
    }
}

/// Returns the name of the job at a position in its scenario. None is a prefix of another.
pub(super) fn job_name(position: usize) -> String {
    format!("job{position:02}")
}

/// Returns the text of a scenario for sequences with the same events.
pub(super) fn scenario_text(sequences: &[&Sequence]) -> String {
    let jobs = || (0..).map(job_name).zip(sequences);
    let mut lines =
        Vec::from_iter(jobs().map(|(job, sequence)| format!("define {job} {}", sequence.definition())));
    lines.push("checkpoint\n".to_owned());

    for position in 0..sequences.iter().map(|sequence| sequence.steps.len()).max().unwrap_or(0) {
        let steps = || jobs().filter_map(|(job, sequence)| Some((job, sequence.steps.get(position)?)));
        lines.extend(steps().filter_map(|(job, step)| Some(format!("act {job} {}", step.action?))));
        lines.extend(steps().find_map(|(_, step)| step.event).map(str::to_owned));
        lines.push("checkpoint\n".to_owned());
    }

    format!(
        "clients: 3\ntimeout: 1500\n\n-- setup --\nsource .harness/sequence.sh\n\n-- steps --\n{}",
        lines.join("\n")
    )
}
