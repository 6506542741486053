//! Shrinking of a sequence that shows a difference.
//!
//! Limits: a run takes minutes, so there are two rounds of many candidates each, and the result need not be minimal.

use anyhow::Result;

use super::exclusions::is_comparable;
use super::sequence::{Sequence, Step};

/// A part that a sequence may do without. Steps keep their positions, so removals can be combined freely.
#[derive(Debug, Clone, Copy)]
enum Removal {
    Event(usize),
    Action(usize),
    Feature(&'static str),
    ExtraInstances,
}

/// Tries each removal alone, then more and more of the harmless ones together. `differ` tells for each candidate whether
/// it still shows a difference.
pub(super) fn shrink(
    sequence: &Sequence,
    differ: impl Fn(&[Sequence]) -> Result<Vec<bool>>,
) -> Result<Sequence> {
    let (removals, candidates): (Vec<_>, Vec<_>) =
        removals(sequence).filter_map(|removal| Some((removal, without(sequence, removal)?))).unzip();
    let harmless = removals.into_iter().zip(differ(&candidates)?).filter(|(_, differs)| *differs);

    let mut combined: Vec<Sequence> = Vec::new();
    for (removal, _) in harmless {
        combined.extend(without(combined.last().unwrap_or(sequence), removal));
    }

    let smallest = differ(&combined)?.into_iter().rposition(|differs| differs);
    let mut shrunk = smallest.map_or(sequence, |position| &combined[position]).clone();
    shrunk.steps.retain(|step| *step != Step::default());
    Ok(shrunk)
}

fn removals(sequence: &Sequence) -> impl Iterator<Item = Removal> {
    let positions = || 0..sequence.steps.len();
    let features = sequence.features.iter().copied().map(Removal::Feature);
    positions()
        .map(Removal::Event)
        .chain(features)
        .chain(positions().map(Removal::Action))
        .chain([Removal::ExtraInstances])
}

fn without(sequence: &Sequence, removal: Removal) -> Option<Sequence> {
    let mut smaller = sequence.clone();
    match removal {
        Removal::Event(position) => smaller.steps[position].event = None,
        Removal::Action(position) => smaller.steps[position].action = None,
        Removal::Feature(feature) => smaller.features.retain(|other| *other != feature),
        Removal::ExtraInstances => smaller.count = 1,
    }
    (smaller != *sequence && is_comparable(&smaller)).then_some(smaller)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shrunk(differs: fn(&Sequence) -> bool) -> String {
        let steps = vec![
            Step { action: Some("scale +1"), event: None },
            Step { action: Some("edit"), event: Some("restart_server") },
        ];
        let sequence =
            Sequence { job_type: "service", count: 3, features: ["migrate", "sticky"].into(), steps };
        shrink(&sequence, |candidates| Ok(candidates.iter().map(differs).collect())).unwrap().summary()
    }

    #[test]
    fn only_the_causes_remain() {
        let summary = shrunk(|sequence| sequence.has("sticky") && sequence.steps[1].action.is_some());
        assert_eq!(summary, "service 1 sticky: edit");
    }

    #[test]
    fn one_of_two_sufficient_causes_remains() {
        assert_eq!(shrunk(|sequence| !sequence.features.is_empty()), "service 3 sticky: scale +1, edit");
    }
}
