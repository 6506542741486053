//! Verification, repair, groups and pieces of plans.

use std::sync::Arc;

use control::plan_apply::{PIECES_IN_FLIGHT, PlanApplier};
use control::plan_queue::QueuedPlan;
use control::plan_split::{ENTRY_BYTES, size, split};
use control::plan_verify::verify;
use control::turn::Turn;
use control::{CallId, Token};
use model::{AllocId, Eval, EvalStatus, Job, NodeScore, NodeStatus, Outcome, ScorePart, Timestamp};
use state::apply::{PlanCommit, PlanGroup};
use state::{Builder, Command, State};
use testkit::{node, node_id};

const NOW: Timestamp = Timestamp(1_000_000_000_000);

/// Two nodes with room for eight allocations each.
fn state(job: &Job) -> State {
    Builder::new().index(10).node(node(1)).node(node(2)).job(job.clone()).build()
}

/// A plan that places on these nodes, in order.
fn outcome(job: &Job, number: u64, nodes: &[u64]) -> Outcome {
    let mut eval: Eval = testkit::eval(number, job);
    let nodes: Vec<_> = nodes.iter().map(|number| node_id(*number)).collect();
    let mut plan = testkit::plan(&eval, job, &nodes);
    for (position, placement) in plan.placements[0].placements.iter_mut().enumerate() {
        placement.id = AllocId::derive(&[u128::from(number), position as u128]);
    }
    eval.status = EvalStatus::Complete;
    Outcome { plan, eval, created: Vec::new() }
}

#[test]
fn a_plan_that_fits_is_committed_whole_with_its_evaluation() {
    let job = testkit::job("web");
    let verified = verify(&state(&job), NOW, &[], outcome(&job, 1, &[1, 1, 2]));
    assert!(!verified.partial);
    assert_eq!(verified.result.committed, 3);
    assert_eq!(verified.commit.evals.len(), 1);
}

#[test]
fn what_does_not_fit_is_dropped_and_the_evaluation_goes_on() {
    let job = testkit::job("web");
    let verified = verify(&state(&job), NOW, &[], outcome(&job, 1, &[1; 10]));
    assert!(verified.partial);
    assert_eq!(verified.result.committed, 8);
    assert_eq!(verified.result.rejected.get(&node_id(1)), Some(&2));
    assert!(verified.commit.evals.is_empty());
}

#[test]
fn a_runner_up_takes_what_its_node_cannot() {
    let job = testkit::job("web");
    let mut outcome = outcome(&job, 1, &[1; 10]);
    for placement in &mut outcome.plan.placements[0].placements {
        placement.runners_up = vec![node_id(1), node_id(2)];
    }
    let verified = verify(&state(&job), NOW, &[], outcome);
    assert!(!verified.partial);
    assert_eq!((verified.result.committed, verified.result.repaired), (10, 2));
    assert!(verified.result.rejected.is_empty());
    assert!(
        verified.commit.plan.placements[0].placements.iter().all(|placement| placement.runners_up.is_empty())
    );
}

#[test]
fn all_at_once_commits_all_or_nothing() {
    let job = testkit::job("web");
    let mut outcome = outcome(&job, 1, &[1; 10]);
    outcome.plan.all_at_once = true;
    let verified = verify(&state(&job), NOW, &[], outcome);
    assert!(verified.partial);
    assert_eq!(verified.result.committed, 0);
    assert!(verified.commit.plan.is_empty());
}

#[test]
fn nothing_is_placed_on_a_node_that_is_not_ready() {
    let job = testkit::job("web");
    for change in 0..3 {
        let mut away = node(1);
        match change {
            0 => away.status = NodeStatus::Disconnected,
            1 => away.eligible = false,
            _ => away.status = NodeStatus::Down,
        }
        let state = Builder::from_state(state(&job)).node(away).build();
        let verified = verify(&state, NOW, &[], outcome(&job, 1, &[1, 2, 9]));
        assert_eq!(verified.result.committed, 1);
        assert_eq!(verified.result.rejected.len(), 2);
    }
}

fn submit(applier: &mut PlanApplier, call: u64, outcome: Outcome) {
    let (turn, call, token) = (Turn::of(&outcome.eval), CallId(call), Token(call));
    let plan = QueuedPlan { call, token, outcome: Box::new(outcome), turn };
    applier.submit(plan).expect("valid in a test");
}

#[test]
fn a_plan_is_verified_on_what_is_being_committed() {
    let job = testkit::job("web");
    let snapshot = Arc::new(state(&job));
    let mut applier = PlanApplier::default();
    let mut proposals = 0;
    let mut next = || {
        proposals += 1;
        proposals
    };
    submit(&mut applier, 1, outcome(&job, 1, &[1; 6]));
    let (commands, answers) = applier.advance(&snapshot, NOW, &mut next, &mut ());
    assert_eq!((commands.len(), answers.len()), (1, 0));
    submit(&mut applier, 2, outcome(&job, 2, &[1; 6]));
    let (commands, answers) = applier.advance(&snapshot, NOW, &mut next, &mut ());
    assert_eq!((commands.len(), answers.len()), (1, 0));
    let Command::ApplyPlans(group) = &commands[0].1 else { panic!() };
    assert_eq!(group.commits[0].plan.placements[0].placements.len(), 2);
    let first = applier.committed(1, 11, NOW);
    assert_eq!(first[0].result.as_ref().expect("valid in a test").refresh_index, 0);
    let second = applier.committed(2, 12, NOW);
    let result = second[0].result.as_ref().expect("valid in a test");
    assert_eq!((result.committed, result.index, result.refresh_index), (2, 12, 12));
}

/// An applier on a log that is a vector, with one job on two nodes.
struct Log {
    job: Job,
    applier: PlanApplier,
    state: State,
    proposals: u64,
}

impl Log {
    fn new() -> Self {
        let job = testkit::job("web");
        Self { state: state(&job), job, applier: PlanApplier::default(), proposals: 0 }
    }

    /// Submits a plan that places on these nodes; returns what is proposed for it, by its number.
    fn propose(&mut self, number: u64, nodes: &[u64]) -> Option<(u64, Command)> {
        submit(&mut self.applier, number, outcome(&self.job, number, nodes));
        self.advance()
    }

    fn advance(&mut self) -> Option<(u64, Command)> {
        let proposals = &mut self.proposals;
        let next = || {
            *proposals += 1;
            *proposals
        };
        let (mut commands, _) = self.applier.advance(&Arc::new(self.state.clone()), NOW, next, &mut ());
        assert!(commands.len() <= 1);
        commands.pop()
    }

    /// Commits a command and lets the applier see the state; returns the index if the state took it.
    fn commit(&mut self, command: Command) -> Result<u64, u64> {
        let index = self.state.index + 1;
        let applied = self.state.apply(index, &state::Entry::new(NOW, command));
        self.applier.applied(&Arc::new(self.state.clone()));
        assert_eq!(self.state.over_committed(), []);
        applied.reply.map(|_| index).map_err(|_| index)
    }
}

#[test]
fn nothing_is_placed_while_a_new_hold_is_in_flight() {
    for is_lost in [false, true] {
        let mut log = Log::new();
        let mut holding = outcome(&log.job, 1, &[1]);
        holding.eval.hold = Some(Arc::new(model::Hold::default()));
        submit(&mut log.applier, 1, holding);
        let (proposal, command) = log.advance().expect("nothing is in flight");

        assert!(log.propose(2, &[2]).is_none());
        if is_lost {
            log.applier.lost(proposal);
        } else {
            log.commit(command).expect("it is the first");
        }
        assert!(log.advance().is_some());
    }
}

#[test]
fn groups_that_the_state_has_hold_nobody_up_although_their_commit_is_not_reported_yet() {
    let mut log = Log::new();
    let groups = [log.propose(1, &[1]).expect("valid in a test"), log.propose(2, &[1]).unwrap()];
    assert!(log.propose(3, &[2]).is_none(), "two groups are in flight");
    for (_, group) in groups {
        log.commit(group).expect("valid in a test");
    }
    assert!(log.advance().is_some(), "nothing is in flight any more");
    assert_eq!(log.applier.committed(1, 11, NOW).len(), 1);
    assert_eq!(log.applier.committed(2, 12, NOW).len(), 1);
}

#[test]
fn of_groups_that_come_in_another_order_none_takes_room_that_it_was_not_promised() {
    let mut log = Log::new();
    let (first, one) = log.propose(1, &[1; 6]).expect("valid in a test");
    let (second, other) = log.propose(2, &[1; 2]).expect("valid in a test");
    let index = log.commit(other).expect_err("valid in a test");
    let answers = log.applier.refused(second, index);
    let result = answers[0].result.as_ref().expect("valid in a test");
    assert_eq!(
        (result.index, result.refresh_index),
        (0, index),
        "its plan is made anew on the state that refused it"
    );
    let index = log.commit(one).expect("valid in a test");
    assert_eq!(log.applier.committed(first, index, NOW).len(), 1);
    assert_eq!(log.state.alloc_count(), 6);
}

#[test]
fn a_group_that_was_given_up_and_is_committed_after_all_takes_no_room_twice() {
    let mut log = Log::new();
    let (lost, late) = log.propose(1, &[1; 8]).expect("valid in a test");
    assert_eq!(log.applier.lost(lost)[0].result, Err(control::PlanError::NotCommitted));
    let (next, other) = log.propose(2, &[1; 8]).expect("valid in a test");
    log.commit(late).expect("valid in a test");
    let index = log.commit(other).expect_err("valid in a test");
    log.applier.refused(next, index);
    assert_eq!(log.state.alloc_count(), 8);
    let (_, last) = log.propose(3, &[2; 8]).expect("valid in a test");
    log.commit(last).expect("valid in a test");
    assert_eq!(log.state.alloc_count(), 16);
}

#[test]
fn plans_that_wait_are_committed_as_one_group_by_priority() {
    let job = testkit::job("web");
    let snapshot = Arc::new(state(&job));
    let mut applier = PlanApplier::default();
    for number in 1..=3 {
        let mut outcome = outcome(&job, number, &[1]);
        outcome.plan.priority = u8::try_from(number).expect("valid in a test");
        outcome.eval.priority = outcome.plan.priority;
        submit(&mut applier, number, outcome);
    }
    let (commands, _) = applier.advance(&snapshot, NOW, || 1, &mut ());
    let Command::ApplyPlans(group) = &commands[0].1 else { panic!() };
    let priorities: Vec<u8> = group.commits.iter().map(|commit| commit.plan.priority).collect();
    assert_eq!((commands.len(), priorities), (1, vec![3, 2, 1]));
}

#[test]
fn a_plan_of_which_nothing_is_left_waits_for_what_it_collided_with() {
    let job = testkit::job("web");
    let snapshot = Arc::new(state(&job));
    let mut applier = PlanApplier::default();
    submit(&mut applier, 1, outcome(&job, 1, &[1; 8]));
    let (_, answers) = applier.advance(&snapshot, NOW, || 1, &mut ());
    assert!(answers.is_empty());
    submit(&mut applier, 2, outcome(&job, 2, &[1; 2]));
    let (commands, answers) = applier.advance(&snapshot, NOW, || 2, &mut ());
    assert_eq!((commands.len(), answers.len()), (0, 0));
    let answers = applier.committed(1, 11, NOW);
    assert_eq!(answers.len(), 2);
    let result = answers[1].result.as_ref().expect("valid in a test");
    assert_eq!((result.index, result.refresh_index), (0, 11));
}

#[test]
fn a_large_plan_is_split_and_completes_its_evaluation_last() {
    let job = testkit::job("web");
    let outcome = outcome(&job, 1, &[1; 10_000]);
    let commit = PlanCommit { plan: outcome.plan, evals: vec![outcome.eval] };
    assert!(size(&commit) > ENTRY_BYTES);
    let pieces = split(commit);
    assert!(pieces.len() > 1);
    let placed: usize =
        pieces.iter().flat_map(|piece| &piece.plan.placements).map(|run| run.placements.len()).sum();
    assert_eq!(placed, 10_000);
    for (position, piece) in pieces.iter().enumerate() {
        assert!(size(piece) <= ENTRY_BYTES + 4_096);
        assert_eq!(piece.evals.len(), usize::from(position + 1 == pieces.len()));
    }
}

#[test]
fn the_pieces_of_a_plan_of_many_groups_each_fit_into_one_entry() {
    let job = testkit::job("web");
    let Outcome { mut plan, eval, .. } = outcome(&job, 1, &[1]);
    let mut run = plan.placements.remove(0);
    run.pass.nodes_available = (0..30).map(|number| (format!("datacenter-{number}").into(), 1)).collect();
    let copy = |number: u32| model::PlacementRun { group: format!("g{number}").into(), ..run.clone() };
    plan.placements = (0..3_000).map(copy).collect();
    let pieces = split(PlanCommit { plan, evals: vec![eval] });
    assert_eq!(pieces.iter().map(|piece| piece.plan.placements.len()).sum::<usize>(), 3_000);
    for piece in pieces {
        let command = Command::ApplyPlans(PlanGroup { id: 2, after: 1, commits: vec![piece] });
        let encoded = state::codec::encode(&state::Entry::new(NOW, command)).expect("valid in a test");
        assert_eq!(state::codec::level_of(&encoded), 0, "{} bytes", encoded.len());
    }
}

/// Returns the applier's next proposals on a state and expects no answers; proposals are numbered on from `last`.
fn advance(applier: &mut PlanApplier, state: &State, last: &mut u64) -> Vec<(u64, PlanGroup)> {
    let next = || {
        *last += 1;
        *last
    };
    let (commands, answers) = applier.advance(&Arc::new(state.clone()), NOW, next, &mut ());
    assert!(answers.is_empty());
    let group = |(id, command)| match command {
        Command::ApplyPlans(group) => (id, group),
        other => panic!("{other:?}"),
    };
    commands.into_iter().map(group).collect()
}

#[test]
fn further_pieces_of_a_very_large_plan_follow_those_in_flight_and_go_with_a_lost_one() {
    const NODES: u64 = 450;
    let job = testkit::job("web");
    let builder = (1..=NODES).fold(Builder::new().index(10), |builder, number| builder.node(node(number)));
    let mut state = builder.job(job.clone()).build();
    let large = |number: u64| {
        let nodes: Vec<u64> = (1..=NODES).flat_map(|node| [node; 3]).collect();
        let mut outcome = outcome(&job, number, &nodes);
        for placement in &mut outcome.plan.placements[0].placements {
            let parts = vec![(ScorePart::Pack, 1.0); 700].into();
            placement.scores = vec![NodeScore { node: placement.node, parts, score: 1.0 }];
        }
        outcome
    };
    let (mut applier, mut last) = (PlanApplier::default(), 0);
    submit(&mut applier, 1, large(1));
    let first = advance(&mut applier, &state, &mut last);
    assert_eq!(first.len(), PIECES_IN_FLIGHT);
    submit(&mut applier, 2, outcome(&job, 2, &[1]));
    assert!(advance(&mut applier, &state, &mut last).is_empty());

    // All go through, the small plan behind them.
    let (mut open, mut answered, mut groups) = (first, Vec::new(), 0);
    while !open.is_empty() {
        for (id, group) in open {
            groups += 1;
            let index = state.index + 1;
            let entry = state::Entry::new(NOW, Command::ApplyPlans(group));
            state.apply(index, &entry).reply.expect("each follows the one before");
            applier.applied(&Arc::new(state.clone()));
            answered.extend(applier.committed(id, index, NOW).into_iter().map(|answer| answer.call.0));
        }
        open = advance(&mut applier, &state, &mut last);
    }
    assert!(groups > PIECES_IN_FLIGHT + 1, "{groups}");
    assert_eq!((answered, state.alloc_count()), (vec![1, 2], 3 * 450 + 1));

    // One that is lost takes what comes behind it along, and whoever waits for that hears it once.
    submit(&mut applier, 3, large(3));
    let third = advance(&mut applier, &state, &mut last);
    let answers = applier.lost(third[0].0);
    assert_eq!(answers.len(), 1);
    assert_eq!((answers[0].call, &answers[0].result), (CallId(3), &Err(control::PlanError::NotCommitted)));
    assert!(third[1..].iter().all(|(id, _)| applier.lost(*id).is_empty()));
    submit(&mut applier, 4, outcome(&job, 4, &[1]));
    let [(_, next)] = &advance(&mut applier, &state, &mut last)[..] else { panic!("one group") };
    assert_eq!(next.after, state.last_plans);
}

#[test]
fn the_estimate_of_a_commit_is_not_below_its_encoding() {
    let job = testkit::job("web");
    let outcome = outcome(&job, 1, &[1; 1_000]);
    let commit = PlanCommit { plan: outcome.plan, evals: vec![outcome.eval] };
    let estimate = size(&commit);
    let entry =
        state::Entry::new(NOW, Command::ApplyPlans(PlanGroup { id: 2, after: 1, commits: vec![commit] }));
    let encoded = state::codec::encode(&entry).expect("valid in a test").len();
    assert!(encoded <= estimate, "{encoded} bytes were estimated as {estimate}");
}

#[test]
fn work_that_has_succeeded_since_the_snapshot_is_not_evicted() {
    let (job, batch) = (testkit::job("web"), Arc::new(testkit::batch_job("report")));
    let done = testkit::finished(testkit::alloc(&batch, 0, &node(1)), false, NOW);
    let mut outcome = outcome(&job, 1, &[1]);
    let by = outcome.plan.placements[0].placements[0].id;
    outcome.plan.preemptions.push(model::Preemption { id: done.id, by });
    outcome.plan.snapshot_index = 5;
    let done = model::Alloc { modify_index: 10, ..done };
    let state = Builder::new().index(10).node(node(1)).job(job).job(batch).alloc(done).build();

    let verified = verify(&state, NOW, &[], outcome);
    assert!(verified.partial && verified.commit.plan.preemptions.is_empty());
}
