//! The bookkeeping of blocked evaluations: which of a job's stay, and what wakes them.

use std::sync::Arc;

use control::eval_broker::Progress;
use control::queue::{Blocked, Opened, Queue, Workers};
use model::{Eval, EvalId, EvalStatus, EvalTrigger, JobKind, Nanos, Timestamp};
use state::{Builder, State};
use testkit::{eval_id, node_id};

const NOW: Timestamp = Timestamp(1_000_000_000_000);

/// Workers that answer at once.
struct Quick;

impl Workers for Quick {
    fn serve(&self, _: JobKind) -> bool {
        true
    }

    fn progress(&self, _: EvalId) -> Option<Progress> {
        None
    }
}

/// A queue on 101 idle nodes, with the services `a` to `d` and the system job `agent`.
struct Fixture {
    state: State,
    queue: Queue,
}

impl Fixture {
    fn new() -> Self {
        let builder = (1..=101).map(testkit::node).fold(Builder::new().index(10), Builder::node);
        let jobs = ["a", "b", "c", "d"].map(testkit::job).into_iter().chain([testkit::system_job("agent")]);
        Self { state: jobs.fold(builder, Builder::job).build(), queue: Queue::default() }
    }

    /// Builds an evaluation that was decided at index 10, for which the first node's class is eligible, or not, or unknown.
    fn eval(&self, number: u64, job: &str, is_eligible: Option<bool>) -> Eval {
        let job = self.state.jobs().find(|known| known.id == job).expect("one of the fixture");
        let class = self.state.columns().node(node_id(1)).expect("one of the fixture").class;
        Eval {
            status: EvalStatus::Blocked,
            class_eligibility: is_eligible.map(|is_eligible| (class, is_eligible)).into_iter().collect(),
            create_index: number,
            snapshot_index: 10,
            ..testkit::eval(number, job)
        }
    }

    /// Builds an evaluation of the system job that waits for some nodes, as decided at `index`.
    fn for_nodes(&self, number: u64, nodes: std::ops::RangeInclusive<u64>, index: u64) -> Eval {
        let eval = Eval { snapshot_index: index, ..self.eval(number, "agent", None) };
        if nodes.start() == nodes.end() {
            return Eval { node: node_id(*nodes.start()), ..eval };
        }
        Eval { nodes: nodes.map(node_id).collect(), ..eval }
    }

    /// Returns the ids of the evaluations that the new one replaces; none if it is superseded.
    fn block(&mut self, eval: Eval) -> Option<Vec<EvalId>> {
        match self.queue.block(&self.state, &Arc::new(eval)) {
            Blocked::Replaces(older) => Some(older.iter().map(|eval| eval.id).collect()),
            Blocked::Superseded => None,
        }
    }

    fn open(&mut self, node: u64, index: u64) {
        self.queue.advance(
            &self.state,
            NOW,
            index,
            Opened { nodes: [node_id(node)].into(), ..Opened::default() },
        );
    }

    /// Takes all that have a chance, as if each was placed.
    fn woken(&mut self, now: Timestamp) -> Vec<EvalId> {
        self.queue.tick(now);
        let next = || {
            let id = self.queue.wake_next(&self.state, now, &Quick)?.eval.id;
            self.queue.forget(id);
            Some(id)
        };
        let mut woken: Vec<_> = std::iter::from_fn(next).collect();
        woken.sort_by_key(|id| (1..).find(|number| eval_id(*number) == *id));
        woken
    }
}

#[test]
fn room_wakes_those_whose_class_is_not_ruled_out() {
    let mut fixture = Fixture::new();
    fixture.block(fixture.eval(1, "a", Some(false)));
    fixture.block(fixture.eval(2, "b", Some(true)));
    fixture.block(fixture.eval(3, "c", None));
    let mut constrained = Eval { escaped: true, ..fixture.eval(4, "d", Some(false)) };
    constrained.class_eligibility.insert(0, true);
    fixture.block(constrained);

    fixture.open(1, 11);
    assert_eq!(fixture.woken(NOW), [2, 3, 4].map(eval_id));
    assert_eq!(fixture.queue.len(), 1);
}

#[test]
fn room_made_while_the_evaluation_was_planned_is_not_missed() {
    let mut fixture = Fixture::new();
    fixture.open(1, 11);
    fixture.block(fixture.eval(1, "a", Some(true)));
    assert_eq!(fixture.woken(NOW), [eval_id(1)]);

    fixture.block(fixture.eval(2, "b", Some(false)));
    fixture.block(Eval { snapshot_index: 11, ..fixture.eval(3, "c", Some(true)) });
    assert_eq!(fixture.woken(NOW), []);
}

#[test]
fn a_job_has_one_blocked_evaluation_and_the_newest_stays() {
    let mut fixture = Fixture::new();
    assert_eq!(fixture.block(fixture.eval(1, "a", None)), Some(vec![]));
    assert_eq!(fixture.block(fixture.eval(2, "a", None)), Some(vec![eval_id(1)]));
    assert_eq!(fixture.block(fixture.eval(1, "a", None)), None);

    fixture.queue.forget(eval_id(2));
    assert!(fixture.queue.is_empty());
}

#[test]
fn evaluations_of_system_jobs_wait_for_their_node() {
    let mut fixture = Fixture::new();
    for number in 1..=2 {
        fixture.block(fixture.for_nodes(number, number..=number, 10));
    }
    fixture.open(2, 11);
    assert_eq!(fixture.woken(NOW), [eval_id(2)]);
    assert_eq!(fixture.queue.len(), 1);
}

#[test]
fn one_that_waits_for_many_nodes_is_woken_by_any_of_them() {
    let mut fixture = Fixture::new();
    fixture.block(fixture.for_nodes(1, 1..=100, 10));
    fixture.open(101, 11);
    assert_eq!(fixture.woken(NOW), []);
    fixture.open(50, 12);
    assert_eq!(fixture.woken(NOW), [eval_id(1)]);

    // What became free while it was planned is not missed.
    fixture.block(fixture.for_nodes(1, 1..=100, 11));
    assert_eq!(fixture.woken(NOW), [eval_id(1)]);
    fixture.block(fixture.for_nodes(1, 1..=100, 12));
    assert_eq!(fixture.woken(NOW), []);
}

#[test]
fn one_for_many_nodes_and_those_for_single_ones_take_each_others_place() {
    let mut fixture = Fixture::new();
    fixture.block(fixture.for_nodes(1, 1..=1, 10));
    fixture.block(fixture.for_nodes(2, 2..=2, 10));
    assert_eq!(fixture.block(fixture.for_nodes(3, 1..=100, 11)), Some(vec![eval_id(1), eval_id(2)]));
    assert_eq!(fixture.block(fixture.for_nodes(1, 1..=1, 10)), None);

    // One that was made before and is decided anew is the newer one.
    assert_eq!(fixture.block(fixture.for_nodes(2, 1..=99, 12)), Some(vec![eval_id(3)]));
    assert_eq!(fixture.block(fixture.for_nodes(4, 7..=7, 13)), Some(vec![eval_id(2)]));
    assert_eq!(fixture.block(fixture.for_nodes(5, 8..=8, 13)), Some(vec![]));
    assert_eq!(fixture.queue.len(), 2);
}

#[test]
fn what_conflicts_blocked_is_tried_again_in_a_minute() {
    let mut fixture = Fixture::new();
    fixture.block(Eval {
        trigger: EvalTrigger::MaxPlanAttempts,
        modify_time: NOW,
        ..fixture.eval(1, "a", None)
    });
    assert_eq!(fixture.woken(NOW + Nanos::from_secs(59)), []);
    assert_eq!(fixture.woken(NOW + Nanos::from_secs(60)), [eval_id(1)]);
}
