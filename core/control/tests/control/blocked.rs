//! Evaluations that wait for room.

use std::collections::BTreeSet;
use std::sync::Arc;

use control::blocked_evals::{Blocked, BlockedEvals, Made, Room};
use control::lines::LineId;
use control::turn::Turn;
use model::{Eval, EvalStatus, EvalTrigger, JobKey, JobKind, Nanos, NodeId, Timestamp};
use testkit::{eval_id, node_id};

const NOW: Timestamp = Timestamp(1_000_000_000_000);

fn blocked(number: u64, job: &str, classes: &[(u64, bool)]) -> Arc<Eval> {
    let key = JobKey::new("default", job);
    let mut eval = Eval::new(eval_id(number), key, JobKind::Service, 50, EvalTrigger::QueuedAllocs);
    eval.status = EvalStatus::Blocked;
    eval.class_eligibility = classes.iter().copied().collect();
    eval.create_index = number;
    eval.snapshot_index = 10;
    Arc::new(eval)
}

fn room(class: u64) -> BTreeSet<Room> {
    BTreeSet::from([Room { node: node_id(class), class }])
}

/// Room that is made at an index.
const fn made(index: u64) -> Made {
    Made { time: NOW, after: index - 1, index }
}

fn block(machine: &mut BlockedEvals, eval: Arc<Eval>) -> Blocked {
    let (turn, line) = (Turn::of(&eval), LineId::alone(&eval));
    machine.block(NOW, eval, turn, line)
}

/// Takes all that are due, in their order.
fn woken(machine: &mut BlockedEvals) -> Vec<model::EvalId> {
    std::iter::from_fn(|| machine.take_due(NOW)).map(|queued| queued.eval.id).collect()
}

fn ids(evals: &[Arc<Eval>]) -> Vec<model::EvalId> {
    evals.iter().map(|eval| eval.id).collect()
}

#[test]
fn room_wakes_those_whose_class_is_not_ruled_out() {
    let mut machine = BlockedEvals::default();
    assert_eq!(block(&mut machine, blocked(1, "a", &[(7, false)])), Blocked::Waits);
    assert_eq!(block(&mut machine, blocked(2, "b", &[(7, true)])), Blocked::Waits);
    assert_eq!(block(&mut machine, blocked(3, "c", &[])), Blocked::Waits);
    let mut escaped = Eval::clone(&blocked(4, "d", &[(7, false)]));
    escaped.escaped = true;
    assert_eq!(block(&mut machine, Arc::new(escaped)), Blocked::Waits);
    machine.unblock(made(11), &room(7));
    assert_eq!(woken(&mut machine), [2, 3, 4].map(eval_id));
    assert_eq!(machine.len(), 1);
}

#[test]
fn room_made_while_the_evaluation_was_planned_is_not_missed() {
    let mut machine = BlockedEvals::default();
    machine.unblock(made(11), &room(7));
    assert_eq!(block(&mut machine, blocked(1, "a", &[(7, true)])), Blocked::Waits);
    assert_eq!(woken(&mut machine), [eval_id(1)]);
    assert_eq!(block(&mut machine, blocked(2, "b", &[(7, false)])), Blocked::Waits);
    let mut later = Eval::clone(&blocked(3, "c", &[(7, true)]));
    later.snapshot_index = 11;
    assert_eq!(block(&mut machine, Arc::new(later)), Blocked::Waits);
    assert_eq!(woken(&mut machine), []);
}

#[test]
fn a_job_has_one_blocked_evaluation_and_the_newest_stays() {
    let mut machine = BlockedEvals::default();
    let (first, second) = (blocked(1, "a", &[]), blocked(2, "a", &[]));
    assert_eq!(block(&mut machine, Arc::clone(&first)), Blocked::Waits);
    assert_eq!(block(&mut machine, Arc::clone(&second)), Blocked::Replaces(vec![Arc::clone(&first)]));
    assert_eq!(block(&mut machine, first), Blocked::Superseded);
    let key = JobKey::new("default", "a");
    assert_eq!(ids(&machine.untrack(&key, NodeId::NONE)), [second.id]);
    assert!(machine.is_empty());
}

#[test]
fn evaluations_of_system_jobs_wait_for_their_node() {
    let mut machine = BlockedEvals::default();
    for number in 1..=2 {
        let mut eval = Eval::clone(&blocked(number, "agent", &[]));
        eval.kind = JobKind::System;
        eval.node = node_id(number);
        assert_eq!(block(&mut machine, Arc::new(eval)), Blocked::Waits);
    }
    machine.unblock(made(11), &room(2));
    assert_eq!(woken(&mut machine), [eval_id(2)]);
    assert_eq!(machine.len(), 1);
}

/// An evaluation of a system job that waits for these nodes, as it was decided on the state of an index.
fn of_system_job(number: u64, nodes: std::ops::RangeInclusive<u64>, index: u64) -> Arc<Eval> {
    let mut eval = Eval::clone(&blocked(number, "agent", &[]));
    eval.kind = JobKind::System;
    eval.snapshot_index = index;
    if nodes.clone().count() == 1 {
        eval.node = node_id(*nodes.start());
    } else {
        eval.nodes = nodes.map(node_id).collect();
    }
    Arc::new(eval)
}

#[test]
fn one_that_waits_for_many_nodes_is_woken_by_any_of_them() {
    let mut machine = BlockedEvals::default();
    assert_eq!(block(&mut machine, of_system_job(1, 1..=100, 10)), Blocked::Waits);
    machine.unblock(made(11), &room(101));
    assert_eq!(woken(&mut machine), []);
    machine.unblock(made(12), &room(50));
    assert_eq!(woken(&mut machine), [eval_id(1)]);
    // What became free while it was planned is not missed.
    assert_eq!(block(&mut machine, of_system_job(1, 1..=100, 11)), Blocked::Waits);
    assert_eq!(woken(&mut machine), [eval_id(1)]);
    assert_eq!(block(&mut machine, of_system_job(1, 1..=100, 12)), Blocked::Waits);
    assert_eq!(woken(&mut machine), []);
}

#[test]
fn one_for_many_nodes_and_those_for_single_ones_take_each_others_place() {
    let mut machine = BlockedEvals::default();
    let single = [of_system_job(1, 1..=1, 10), of_system_job(2, 2..=2, 10)];
    for eval in &single {
        assert_eq!(block(&mut machine, Arc::clone(eval)), Blocked::Waits);
    }
    let many = of_system_job(3, 1..=100, 11);
    assert_eq!(block(&mut machine, Arc::clone(&many)), Blocked::Replaces(single.to_vec()));
    assert_eq!(block(&mut machine, Arc::clone(&single[0])), Blocked::Superseded);
    // One that was made before and is decided anew is the newer one.
    let renewed = of_system_job(2, 1..=99, 12);
    assert_eq!(block(&mut machine, Arc::clone(&renewed)), Blocked::Replaces(vec![many]));
    assert_eq!(block(&mut machine, of_system_job(4, 7..=7, 13)), Blocked::Replaces(vec![renewed]));
    assert_eq!(block(&mut machine, of_system_job(5, 8..=8, 13)), Blocked::Waits);
    assert_eq!(machine.len(), 2);
}

#[test]
fn what_conflicts_blocked_is_tried_again_in_a_minute() {
    let mut machine = BlockedEvals::default();
    let mut eval = Eval::clone(&blocked(1, "a", &[]));
    eval.trigger = EvalTrigger::MaxPlanAttempts;
    assert_eq!(block(&mut machine, Arc::new(eval)), Blocked::Waits);
    machine.tick(NOW + Nanos::from_secs(59));
    assert_eq!(woken(&mut machine), []);
    machine.tick(NOW + Nanos::from_secs(60));
    assert_eq!(woken(&mut machine), [eval_id(1)]);
}
