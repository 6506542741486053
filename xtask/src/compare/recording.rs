//! Recordings: Nomad's observations in one scenario, and the expectations that follow from them.

use anyhow::{Context, Result, ensure};

use super::archive::{self, Section};
use super::scenario::Scenario;

/// Stores Nomad's observations beside the scenario.
pub(super) fn save(scenario: &Scenario, version: &str, observations: &[Section]) -> Result<()> {
    ensure!(!observations.is_empty(), "the scenario observes nothing");

    let text = format!("version: {version}\n{}{}", checksum_line(scenario), archive::format(observations));
    std::fs::write(scenario.recording_path(), text).context("cannot write the recording")
}

/// Returns what nomadctl must show: the recording, with the scenario's deliberate differences applied.
pub(super) fn load_expected(scenario: &Scenario) -> Result<Vec<Section>> {
    let recording = std::fs::read_to_string(scenario.recording_path())
        .context("cannot read the recording; make one with --record")?;
    expected(scenario, &recording)
}

fn expected(scenario: &Scenario, recording: &str) -> Result<Vec<Section>> {
    let (header, mut observations) = archive::parse(recording)?;
    ensure!(header.contains(&checksum_line(scenario)), "the scenario has changed; run it with --record");

    for Section { name, text } in &scenario.differences {
        let recorded = observations.iter_mut().find(|observation| observation.name == *name);
        let recorded =
            recorded.with_context(|| format!("{name:?} is said to differ, but is not observed"))?;
        ensure!(recorded.text != *text, "{name:?} is said to differ, but Nomad shows the same");
        recorded.text.clone_from(text);
    }
    Ok(observations)
}

fn checksum_line(scenario: &Scenario) -> String {
    format!("scenario: {}\n", scenario.checksum())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Records a scenario, appends `addition` to it, and returns the expectation or the error.
    fn expected_after(addition: &str) -> String {
        let original = Scenario::parse("test", "-- steps --\n").unwrap();
        let recording = format!("{}-- a --\n1\n-- b --\n2\n", checksum_line(&original));

        let edited = Scenario::parse("test", &format!("-- steps --\n{addition}")).unwrap();
        expected(&edited, &recording)
            .map_or_else(|error| error.to_string(), |sections| archive::format(&sections))
    }

    #[test]
    fn a_deliberate_difference_replaces_one_observation() {
        assert_eq!(expected_after("-- differs: a --\n# A bug.\n3"), "-- a --\n3\n-- b --\n2\n");
    }

    #[test]
    fn a_stale_difference_is_refused() {
        assert!(expected_after("-- differs: a --\n# A bug.\n1").ends_with("Nomad shows the same"));
        assert!(expected_after("-- differs: c --\n# A bug.\n1").ends_with("is not observed"));
    }

    #[test]
    fn a_new_step_outdates_the_recording() {
        assert_eq!(expected_after("settle"), "the scenario has changed; run it with --record");
    }

    #[test]
    fn every_scenario_has_a_current_recording() {
        let scenarios = Scenario::load_matching(&[]).unwrap();
        for scenario in scenarios.into_iter().filter(|scenario| !scenario.unrecorded) {
            load_expected(&scenario).context(scenario.name).unwrap();
        }
    }
}
