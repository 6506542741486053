//! Rebalances: their plans, and the leader carrying them out.

use std::collections::BTreeMap;

use control::rebalance::{
    Movable, Pin, RebalanceError, RebalancePlan, RebalanceRequest, occupied_nodes, plan_rebalance,
};
use control::{EvalIds, request};
use model::{AllocUpdate, ClientStatus, Gang, Job, JobKey, Nanos, Spread};
use state::Command;
use state::apply::RebalanceCommand;
use state::tables::{MovePhase, RebalanceGoal, RebalanceStatus};

use crate::farm::{Farm, as_service, gang, gpu_job};

const EVERYTHING: Movable = Movable { batch: true, gangs: true };

fn service(id: &str, count: i64, gpus: u64) -> Job {
    let mut job = as_service(gpu_job(id, count, gpus));
    job.task_groups[0].migrate.clone_from(&testkit::job(id).task_groups[0].migrate);
    job
}

impl Farm {
    fn set_eligible(&mut self, node: u64, eligible: bool) {
        let id = testkit::node_id(node);
        self.cluster.commit(Command::SetNodeEligibility { id, eligible, event: None, evals: Vec::new() });
    }

    /// Starts a job while only these nodes take work.
    fn start_on(&mut self, nodes: &[u64], job: Job) {
        let others: Vec<u64> =
            (1..=self.cluster.state.nodes().count() as u64).filter(|node| !nodes.contains(node)).collect();
        others.iter().for_each(|node| self.set_eligible(*node, false));
        self.submit(job);
        while self.judge_new(true) {}
        others.iter().for_each(|node| self.set_eligible(*node, true));
    }

    /// Has clients obey, and give a verdict on every allocation that lacks one. Returns whether there was any.
    fn judge_new(&mut self, healthy: bool) -> bool {
        self.obey();
        let (state, now) = (std::sync::Arc::clone(&self.cluster.state), self.cluster.now);
        let live = state.allocs().filter(|alloc| !alloc.is_terminal());
        let new: Vec<_> =
            live.filter(|alloc| alloc.health.is_none_or(|health| health.healthy.is_none())).collect();
        for alloc in &new {
            let update = AllocUpdate {
                healthy: Some((healthy, now)),
                ..testkit::update(alloc.id, ClientStatus::Running)
            };
            let ids = &mut EvalIds::new(self.cluster.state.index.into());
            self.cluster.commit(
                request::update_allocs(&self.cluster.state, now, ids, alloc.node, vec![update])
                    .expect("one update"),
            );
        }
        !new.is_empty()
    }

    fn try_plan(
        &self,
        goal: RebalanceGoal,
        movable: Movable,
        max_moves: Option<usize>,
    ) -> Result<RebalancePlan, RebalanceError> {
        plan_rebalance(
            &self.cluster.state,
            self.cluster.now,
            &RebalanceRequest { goal, movable, max_moves },
            7,
            &|| true,
        )
    }

    fn plan(&self, goal: RebalanceGoal) -> RebalancePlan {
        self.try_plan(goal, EVERYTHING, None).expect("nothing is in progress")
    }

    fn begin(&mut self, plan: &RebalancePlan) {
        self.cluster.commit(plan.command().expect("there are moves"));
    }

    /// Carries a plan out, and checks that it ends as it was rehearsed.
    fn carry_out(&mut self, plan: &RebalancePlan) {
        self.begin(plan);
        while self.judge_new(true) {}
        assert_eq!(
            self.outcome(),
            (RebalanceStatus::Successful, plan.moves.len()),
            "{:?}",
            self.cluster.state.rebalance()
        );
        assert_eq!(occupied_nodes(&self.cluster.state), plan.occupied()[1]);
    }

    /// Returns the status of the rebalance, and the number of moves that are done.
    fn outcome(&self) -> (RebalanceStatus, usize) {
        let rebalance = self.cluster.state.rebalance().expect("one has begun");
        (rebalance.status, rebalance.count(MovePhase::Done))
    }

    fn by_node(&self, job: &str) -> Vec<usize> {
        let live = self.live(job);
        (1..=self.cluster.state.nodes().count() as u64)
            .map(|node| live.iter().filter(|alloc| alloc.node == testkit::node_id(node)).count())
            .collect()
    }
}

/// Six instances that should be spread over three nodes, of which the last was away.
fn lopsided() -> Farm {
    let mut farm = Farm::new(&[8, 8, 8]);
    let spread = Spread { attribute: "${node.unique.name}".to_owned(), weight: 100, ..Spread::default() };
    farm.start_on(&[1, 2], Job { spreads: vec![spread], ..service("web", 6, 1) });
    assert_eq!(farm.by_node("web"), [3, 3, 0]);
    farm
}

#[test]
fn a_spread_is_repaired_with_the_fewest_moves_and_then_left_alone() {
    let mut farm = lopsided();
    let plan = farm.plan(RebalanceGoal::Spread);
    assert_eq!((plan.moves.len(), plan.spread_changes().len()), (2, 1));

    farm.carry_out(&plan);
    assert_eq!(farm.by_node("web"), [2, 2, 2]);
    assert_eq!(farm.plan(RebalanceGoal::Spread).moves, []);
    assert_eq!(farm.plan(RebalanceGoal::Pack).moves, [], "packing would undo the spread");
}

#[test]
fn a_group_moves_one_instance_at_a_time_through_a_change_of_leader() {
    let mut farm = lopsided();
    farm.begin(&farm.plan(RebalanceGoal::Spread));
    farm.obey();
    farm.cluster.elect();
    farm.pass(Nanos::from_secs(30));
    assert_eq!((farm.outcome(), farm.by_node("web")[2]), ((RebalanceStatus::Running, 0), 1));
    assert_eq!(farm.try_plan(RebalanceGoal::Pack, EVERYTHING, None).err(), Some(RebalanceError::InProgress));

    while farm.judge_new(true) {}
    assert_eq!(farm.outcome(), (RebalanceStatus::Successful, 2));
}

#[test]
fn nothing_more_moves_after_an_unhealthy_replacement_a_stall_or_a_cancellation() {
    let endings: [(fn(&mut Farm), _); 3] = [
        (|farm| _ = farm.judge_new(false), RebalanceStatus::Failed),
        (|farm| farm.pass(Nanos::from_mins(11)), RebalanceStatus::Failed),
        (
            |farm| farm.cluster.commit(Command::Rebalance(Box::new(RebalanceCommand::Cancel))),
            RebalanceStatus::Cancelled,
        ),
    ];
    for (end, status) in endings {
        let mut farm = lopsided();
        farm.begin(&farm.plan(RebalanceGoal::Spread));
        farm.obey();
        end(&mut farm);
        while farm.judge_new(true) {}
        assert_eq!((farm.outcome(), farm.by_node("web")[2]), ((status, 0), 1));
    }
}

#[test]
fn an_allocation_stays_up_if_its_destination_was_taken_meanwhile() {
    let mut farm = lopsided();
    let (plan, before) = (farm.plan(RebalanceGoal::Spread), farm.live("web"));
    farm.start_on(&[3], service("newcomer", 1, 8));

    farm.begin(&plan);
    assert_eq!((farm.outcome(), farm.live("web")), ((RebalanceStatus::Failed, 0), before));
}

#[test]
fn moves_to_one_node_do_not_count_on_the_same_room() {
    let mut farm = Farm::new(&[2, 8]);
    ["a", "b"].into_iter().for_each(|id| farm.start_on(&[1], service(id, 1, 1)));
    farm.start_on(&[2], service("anchor", 1, 6));
    let plan = farm.plan(RebalanceGoal::Pack);
    assert_eq!(plan.moves.len(), 2);
    farm.start_on(&[2], service("newcomer", 1, 1));

    let second = plan.moves[1].alloc;
    farm.begin(&plan);
    while farm.judge_new(true) {}
    assert_eq!(farm.outcome(), (RebalanceStatus::Failed, 1));
    assert!(!farm.cluster.state.alloc(second).unwrap().is_terminal());
}

#[test]
fn a_gang_keeps_running_if_a_destination_was_taken_meanwhile() {
    let mut farm = Farm::new(&[2, 2, 4]);
    farm.start_on(&[1, 2], gang("ring", 2, 2));
    let mut anchor = service("anchor", 1, 2);
    anchor.task_groups[0].rebalance = Some(false);
    farm.start_on(&[3], anchor);
    let (plan, before) = (farm.plan(RebalanceGoal::Pack), farm.live("ring"));
    farm.start_on(&[3], service("newcomer", 1, 1));

    farm.begin(&plan);
    assert_eq!((farm.outcome().0, farm.live("ring")), (RebalanceStatus::Failed, before));
}

#[test]
fn what_must_stay_is_left_alone() {
    let with = |change: fn(&mut model::TaskGroup)| {
        let mut job = service("small", 1, 1);
        change(&mut job.task_groups[0]);
        job
    };
    let cases = [
        (with(|group| group.rebalance = Some(false)), Pin::OptedOut, 0),
        (with(|group| group.migrate.get_or_insert_default().max_parallel = 0), Pin::OptedOut, 0),
        (with(|group| group.ephemeral_disk.get_or_insert_default().sticky = true), Pin::Data, 0),
        (with(|group| group.gang = Some(Gang::default())), Pin::Gang, 1),
        (gpu_job("small", 1, 1), Pin::Batch, 1),
    ];
    for (job, pin, moves_when_asked) in cases {
        let mut farm = Farm::new(&[1, 4]);
        farm.start_on(&[1], job);
        farm.start_on(&[2], service("large", 1, 2));

        let plan = farm.try_plan(RebalanceGoal::Pack, Movable::default(), None).unwrap();
        assert_eq!((plan.moves.len(), plan.pinned), (0, BTreeMap::from([(pin, 1)])));
        assert_eq!(farm.plan(RebalanceGoal::Pack).moves.len(), moves_when_asked, "{pin:?}");
    }
}

#[test]
fn a_gang_moves_as_a_whole() {
    let mut farm = Farm::new(&[2, 2, 4]);
    farm.start_on(&[1, 2], gang("ring", 2, 2));
    let mut anchor = service("anchor", 1, 2);
    anchor.task_groups[0].rebalance = Some(false);
    farm.start_on(&[3], anchor);
    assert_eq!(farm.try_plan(RebalanceGoal::Pack, EVERYTHING, Some(1)).unwrap().moves, []);

    let plan = farm.plan(RebalanceGoal::Pack);
    assert_eq!(plan.moves.iter().map(|planned| planned.from == planned.to).filter(|stays| *stays).count(), 1);
    farm.carry_out(&plan);
    assert_eq!(farm.by_node("ring")[2], 1);
}

#[test]
fn room_is_made_for_a_job_that_waits() {
    for waiting in [gpu_job("large", 2, 4), gang("large", 2, 4)] {
        let mut farm = Farm::new(&[4, 4, 4]);
        (1..=3).for_each(|node| farm.start_on(&[node], service(&format!("small-{node}"), 1, 1)));
        let fit = || RebalanceGoal::Fit(JobKey::new("default", "large"));
        assert!(matches!(farm.try_plan(fit(), EVERYTHING, None), Err(RebalanceError::JobNotFound(_))));
        farm.submit(waiting);

        let plan = farm.plan(fit());
        assert_eq!((plan.moves.len(), plan.queued()), (2, Some([2, 0])));
        farm.carry_out(&plan);
        assert_eq!((farm.live("large").len(), farm.waiting().as_str()), (2, ""));
    }
}

#[test]
fn the_room_that_is_made_for_a_job_is_kept_from_those_behind_it() {
    for rival_waits_already in [true, false] {
        let mut farm = Farm::new(&[4, 4, 4]);
        // One group, so that its instances move one after the other.
        (1..=3).for_each(|node| farm.start_on(&[node], service("small", node.cast_signed(), 1)));
        assert_eq!(farm.by_node("small"), [1, 1, 1]);
        farm.submit(gang("large", 2, 4));
        let rival = Job { priority: 10, ..gpu_job("rival", 1, 4) };
        if rival_waits_already {
            farm.submit(rival.clone());
        }

        farm.begin(&farm.plan(RebalanceGoal::Fit(JobKey::new("default", "large"))));
        farm.obey();
        if !rival_waits_already {
            farm.submit(rival);
        }
        while farm.judge_new(true) {}
        assert_eq!((farm.live("large").len(), farm.waiting().as_str()), (2, "rival(1)"));
    }
}

#[test]
fn a_move_may_take_what_is_held_for_the_job_that_it_serves() {
    let mut farm = Farm::new(&[4, 4]);
    let mut anchor = gpu_job("anchor", 1, 2);
    anchor.task_groups[0].rebalance = Some(false);
    farm.start_on(&[1], anchor);
    farm.start_on(&[2], service("small", 1, 2));
    farm.submit(gpu_job("large", 1, 4));
    farm.expect("anchor small", "large(1)");

    farm.carry_out(&farm.plan(RebalanceGoal::Fit(JobKey::new("default", "large"))));
    farm.expect("anchor large small", "");
}

/// Returns the fewest nodes of eight cards that hold tasks of these sizes.
fn fewest_nodes(sizes: &[u64], free: &mut Vec<u64>) -> usize {
    let Some((size, rest)) = sizes.split_first() else { return free.len() };
    free.push(8 - size);
    let mut fewest = fewest_nodes(rest, free);
    free.pop();
    for node in 0..free.len() {
        if free[node] >= *size {
            free[node] -= size;
            fewest = fewest.min(fewest_nodes(rest, free));
            free[node] += size;
        }
    }
    fewest
}

#[test]
fn packing_comes_within_one_node_of_the_optimum() {
    for seed in 0..60 {
        let mut draws = (0..).map(|draw| model::splitmix(seed << 32 | draw));
        let mut below = |bound: u64| draws.next().expect("there is no end") % bound;
        let nodes: Vec<Vec<u64>> =
            (0..2 + below(4)).map(|_| (0..1 + below(2)).map(|_| 1 + below(4)).collect()).collect();

        let mut farm = Farm::new(&vec![8; nodes.len()]);
        for (node, sizes) in (1..).zip(&nodes) {
            for (number, size) in sizes.iter().enumerate() {
                farm.start_on(&[node], service(&format!("job-{node}-{number}"), 1, *size));
            }
        }

        let plan = farm.plan(RebalanceGoal::Pack);
        if !plan.moves.is_empty() {
            farm.carry_out(&plan);
        }
        let fewest = fewest_nodes(&nodes.concat(), &mut Vec::new());
        assert!(occupied_nodes(&farm.cluster.state).len() <= fewest + 1, "{nodes:?}");
        assert_eq!(farm.plan(RebalanceGoal::Pack).moves, [], "{nodes:?}");
    }
}

#[test]
fn a_first_move_does_not_block_the_next_node_to_be_cleared() {
    let mut farm = Farm::new(&[8, 8, 8]);
    let mut anchor = service("anchor", 1, 1);
    anchor.task_groups[0].rebalance = Some(false);
    (1..)
        .zip([service("a", 1, 1), service("b", 1, 3), anchor])
        .for_each(|(node, job)| farm.start_on(&[node], job));
    farm.submit(gang("large", 2, 8));

    farm.carry_out(&farm.plan(RebalanceGoal::Fit(JobKey::new("default", "large"))));
    assert_eq!((farm.outcome().1, farm.by_node("large")), (2, vec![1, 1, 0]));
}

#[test]
fn the_update_of_a_gang_counts_on_the_room_of_its_old_members() {
    let mut farm = Farm::new(&[8, 8, 8]);
    let ring = |gpus| as_service(gang("ring", 2, gpus));
    (1..)
        .zip([service("a", 1, 1), service("b", 1, 1), ring(2)])
        .for_each(|(node, job)| farm.start_on(&[node], job));
    farm.submit(ring(8));

    farm.carry_out(&farm.plan(RebalanceGoal::Fit(JobKey::new("default", "ring"))));
    assert_eq!((farm.outcome().1, farm.waiting().as_str()), (1, ""));
}

#[test]
fn a_move_counts_although_its_job_is_scaled_meanwhile() {
    let mut farm = Farm::new(&[8, 8]);
    farm.start_on(&[1], service("a", 1, 1));
    farm.start_on(&[2], service("anchor", 1, 4));
    farm.begin(&farm.plan(RebalanceGoal::Pack));
    farm.obey();

    farm.submit(service("a", 2, 1));
    while farm.judge_new(true) {}
    assert_eq!(farm.outcome(), (RebalanceStatus::Successful, 1));
}

#[test]
fn a_move_fails_if_its_destination_is_drained_under_it() {
    let mut farm = lopsided();
    farm.begin(&farm.try_plan(RebalanceGoal::Spread, EVERYTHING, Some(1)).unwrap());
    farm.obey();
    let drain = request::DrainNode {
        id: testkit::node_id(3),
        spec: Some((Nanos::from_mins(60), false)),
        mark_eligible: false,
        by_itself: false,
        note: model::DrainNote::default(),
    };
    let ids = &mut EvalIds::new(farm.cluster.state.index.into());
    farm.cluster.commit(request::drain_node(&farm.cluster.state, farm.cluster.now, ids, &drain).unwrap());
    farm.pass(Nanos::from_secs(30));
    assert_eq!(farm.outcome(), (RebalanceStatus::Failed, 0));
}
