//! The seeded generator of sequences.

use fastrand::Rng;

use super::exclusions::is_comparable;
use super::sequence::{Sequence, Step};

/// This many consecutive seeds have the same events, so that they can share a cluster.
pub(super) const JOBS_PER_CLUSTER: usize = 10;

const STEPS: usize = 5;

/// The number of actions that are drawn for a step before it is left empty.
const MAX_DRAWS: usize = 20;

const JOB_TYPES: [&str; 5] = ["service", "service", "service", "batch", "system"];

/// Each with the percentage of jobs that it is offered to.
const FEATURES: [(&str, u8); 19] = [
    ("sticky", 50),
    ("migrate", 50),
    ("check", 50),
    ("task-service", 30),
    ("template", 40),
    ("slow-stop", 35),
    ("shutdown-delay", 20),
    ("reschedule", 70),
    ("all-at-once", 15),
    ("parallel", 30),
    ("auto-canary", 20),
    ("manual-canary", 25),
    ("auto-revert", 50),
    ("finishes", 50),
    ("leader", 15),
    ("prestart", 12),
    ("sidecar", 12),
    ("poststart", 12),
    ("poststop", 12),
];

/// Each with its weight.
const ACTIONS: [(&str, usize); 18] = [
    ("edit_in_place", 3),
    ("edit", 4),
    ("edit_twice", 3),
    ("deploy_broken command", 1),
    ("deploy_broken exit", 2),
    ("deploy_broken check", 2),
    ("deploy_broken placement", 1),
    ("restart", 1),
    ("restart -all-tasks", 1),
    ("scale +1", 2),
    ("scale -1", 2),
    ("revert", 3),
    ("promote", 8),
    ("change_variable", 3),
    ("crash", 2),
    ("stop_alloc", 2),
    ("stop", 1),
    ("stop_and_run", 1),
];

const EVENTS: [&str; 5] = ["drain", "drain", "restart_client", "restart_client KILL", "restart_server"];

pub(super) fn generate(seed: u64) -> Sequence {
    let mut rng = Rng::with_seed(seed);
    let mut sequence = generate_job(&mut rng);
    sequence.steps = generate_events(seed.saturating_sub(1) / JOBS_PER_CLUSTER as u64);

    let actions =
        Vec::from_iter(ACTIONS.into_iter().flat_map(|(action, weight)| std::iter::repeat_n(action, weight)));
    for position in 0..STEPS {
        let candidates = std::iter::repeat_with(|| {
            let mut candidate = sequence.clone();
            candidate.steps[position].action = rng.choice(&actions).copied();
            candidate
        });
        sequence = candidates.take(MAX_DRAWS).find(is_comparable).unwrap_or(sequence);
    }
    sequence
}

fn generate_job(rng: &mut Rng) -> Sequence {
    let job_type = JOB_TYPES[rng.usize(..JOB_TYPES.len())];
    let count = if job_type == "system" { 1 } else { rng.u8(1..=3) };
    let mut sequence = Sequence { job_type, count, features: [].into(), steps: Vec::new() };

    for (feature, percentage) in FEATURES {
        sequence.features.insert(feature);
        if rng.u8(..100) >= percentage || !is_comparable(&sequence) {
            sequence.features.remove(feature);
        }
    }
    sequence
}

/// Returns steps without actions, one or two of which have an event.
fn generate_events(cluster: u64) -> Vec<Step> {
    let mut rng = Rng::with_seed(!cluster);
    let mut steps = vec![Step::default(); STEPS];
    for _ in 0..2 {
        let position = rng.usize(..STEPS);
        steps[position].event = rng.choice(EVENTS);
    }
    steps
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_seed_decides_its_sequence_and_shares_its_events_with_its_neighbours() {
        assert_eq!(generate(1), generate(1));
        assert_ne!(generate(1), generate(10));
        assert_eq!(generate(1).events(), generate(10).events());
    }

    #[test]
    fn no_exclusion_rules_out_a_whole_feature_or_action() {
        let sequences = Vec::from_iter((1..=200).map(generate));
        let steps = || sequences.iter().flat_map(|sequence| &sequence.steps);

        for (feature, _) in FEATURES {
            assert!(sequences.iter().any(|sequence| sequence.has(feature)), "{feature}");
        }
        for (action, _) in ACTIONS {
            assert!(steps().any(|step| step.action == Some(action)), "{action}");
        }
    }
}
