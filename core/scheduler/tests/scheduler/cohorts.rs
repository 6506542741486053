//! Cohorts: the scores that evaluations share never outlive the state that they were derived from.

use std::sync::Arc;

use model::{Job, Outcome};
use serde_json::json;
use state::{Builder, Snapshot};

use crate::bench::{cluster, committed, job, node, placed, register, with_groups, with_job};

/// The same state, of which the scheduler has not seen anything yet.
fn unseen(snapshot: &Snapshot) -> Snapshot {
    let node = (**snapshot.node(node(0).id).unwrap()).clone();
    Arc::new(Builder::from_state((**snapshot).clone()).node(node).build())
}

fn best_scores(outcome: &Outcome) -> Vec<u64> {
    let placements = outcome.plan.placements.iter().flat_map(|run| &run.placements);
    placements.map(|placement| placement.scores[0].score.to_bits()).collect()
}

#[test]
fn a_plan_does_not_depend_on_the_snapshots_that_were_scheduled_before() {
    let first = job("service", 40, &json!({}));
    let empty = cluster(600, &first, "pack");
    let mut snapshot = Arc::clone(&empty);
    for number in 0..5 {
        let job = Job { id: format!("job-{number}"), create_index: 20 + number, ..first.clone() };
        snapshot = with_job(&snapshot, &job);
        let outcome = register(&snapshot, &job);
        assert_eq!(outcome.plan, register(&unseen(&snapshot), &job).plan, "{number}");
        snapshot = committed(&snapshot, outcome);
    }
    assert_eq!(register(&empty, &first).plan, register(&unseen(&empty), &first).plan);
}

#[test]
fn each_of_many_groups_sees_the_room_that_those_before_it_took() {
    let one = job("batch", 300, &json!({}));
    let many = with_groups(job("batch", 1, &json!({})), 300);
    let snapshot = cluster(300, &many, "pack");
    let outcome = register(&snapshot, &many);
    assert_eq!(placed(&outcome), 300);
    assert_eq!(best_scores(&outcome), best_scores(&register(&cluster(300, &one, "pack"), &one)));
    assert_eq!(outcome.plan.placements.last().unwrap().pass.nodes_exhausted, 9);
    // The room that a plan takes is not taken for the next evaluation.
    assert_eq!(register(&snapshot, &many).plan, outcome.plan);
}
