//! Shares of a card in fit, updates, quotas and preemption, and the tasks that may get MIG parts.

use std::sync::Arc;

use model::{AllocId, Plan};
use scheduler::{InFlightPlans, Options, verify};
use state::State;

use crate::decisions::decisions;
use crate::world::{World, node_id};

const PREEMPTION: &str = r#"config {"PreemptionConfig": {"ServiceSchedulerEnabled": true}}"#;

/// Returns the JSON that makes a job's task ask for a share of a GPU.
fn gpu(share: f64) -> String {
    serde_json::json!({"Task": {"Resources": {"Devices": [{"Name": "gpu", "Count": 1, "Share": share}]}}})
        .to_string()
}

/// Returns the lines of a job whose one allocation holds a share of a card of node `a`.
fn holder(name: &str, priority: u8, card: u8, share: f64) -> String {
    format!(
        "job {name} service cpu=100 prio={priority} {}
         alloc {name} 0 a running device=nvidia/gpu/T4:T4-{card} share={share}",
        gpu(share)
    )
}

/// Returns a world in which `count` allocations with a share each are to be placed on a node with two cards.
fn world(lines: &[String], count: u32, share: f64) -> String {
    format!(
        "node a mem=65536 device.nvidia/gpu/T4=2
         {}
         job web service cpu=100 prio=70 count={count} {}
         eval web job-register",
        lines.join("\n"),
        gpu(share)
    )
}

fn schedule(lines: &[String], count: u32, share: f64) -> String {
    decisions(&world(lines, count, share))
}

fn state_and_plan(world: &str) -> (Arc<State>, Plan) {
    let World { state, eval, now, .. } = World::parse(world);
    let (state, options) = (Arc::new(state), Options { now, ..Options::default() });
    let plan = scheduler::schedule(&state, &eval.unwrap(), &options).unwrap().plan;
    (state, plan)
}

fn placed(plan: &str) -> usize {
    plan.lines().filter(|line| line.starts_with("place ")).count()
}

#[test]
fn shares_fill_a_card_and_never_span_two() {
    for (share, expected) in [(1.0, 2), (0.6, 2), (0.34, 4), (1.0 / 3.0, 6), (0.25, 8), (0.1, 20)] {
        let plan = schedule(&[], 21, share);
        assert_eq!(placed(&plan), expected, "{share}: {plan}");
    }
}

#[test]
fn the_smallest_share_keeps_a_whole_request_off_its_card() {
    let plan = schedule(&[holder("tiny", 70, 0, 0.0001)], 2, 1.0);
    assert_eq!(placed(&plan), 1, "{plan}");
    assert!(plan.contains("T4-1"), "{plan}");
}

#[test]
fn a_quota_counts_shares_as_fractions() {
    let plan = schedule(&[r#"quota {"Devices": [{"Name": "nvidia/gpu", "Count": 1}]}"#.to_owned()], 8, 0.25);
    assert_eq!(placed(&plan), 4, "{plan}");
    assert!(plan.contains("device nvidia/gpu exhausted (1.25 needed > 1 limit)"), "{plan}");
}

#[test]
fn preemption_frees_enough_of_one_card_and_no_more() {
    let holders =
        [("pinned", 70, 0, 0.8), ("lowest", 5, 0, 0.2), ("small", 10, 1, 0.3), ("large", 10, 1, 0.6)];
    let mut lines = vec![PREEMPTION.to_owned()];
    lines.extend(holders.map(|(name, priority, card, share)| holder(name, priority, card, share)));

    let victims = |share| {
        let plan = schedule(&lines, 1, share);
        let names = holders.iter().map(|holder| holder.0);
        names.filter(|name| plan.contains(&format!("{name}/0"))).collect::<Vec<_>>().join(" ")
    };
    assert_eq!([0.1, 0.2, 0.4, 0.7, 1.0].map(victims), ["", "lowest", "small", "large", "small large"]);
}

#[test]
fn a_new_share_replaces_the_allocation_and_may_reuse_its_part() {
    let plan = decisions(&format!(
        "node a device.nvidia/gpu/T4=1
         {}
         version web cpu=100 {}
         eval web job-register",
        holder("web", 50, 0, 0.5),
        gpu(0.75)
    ));
    assert_eq!(placed(&plan), 1, "{plan}");
    assert!(plan.contains("stop web/0"), "{plan}");
}

#[test]
fn racing_plans_move_to_the_next_card_until_none_is_left() {
    let (state, plan) = state_and_plan(&world(&[], 1, 0.4));

    let mut in_flight = Vec::new();
    for number in 1..=5 {
        let mut rival = plan.clone();
        rival.placements[0].placements[0].id = AllocId(number);

        let verified = verify(&state, rival, &in_flight);
        assert_eq!(verified.is_complete(), number <= 4, "plan {number}");
        in_flight.push(verified.plan);
    }
}

#[test]
fn plans_in_flight_that_collide_on_one_card_leave_the_other_usable() {
    let text = world(&[], 1, 0.6);
    let (state, mut rival) = state_and_plan(&text);
    let mut in_flight = InFlightPlans::default();
    for number in 1..=2 {
        rival.placements[0].placements[0].id = AllocId(number);
        in_flight.add(&state, &rival);
    }

    let options = Options { in_flight: Some(&in_flight), ..Options::default() };
    let plan = scheduler::schedule(&state, &World::parse(&text).eval.unwrap(), &options).unwrap().plan;
    assert_ne!(plan.placements[0].placements[0].assigned, rival.placements[0].placements[0].assigned);
}

#[test]
fn a_victim_keeps_all_of_its_card_if_its_preemptor_is_rejected() {
    let lines = [PREEMPTION.to_owned(), holder("pinned", 70, 0, 1.0), holder("victim", 10, 1, 1.0)];
    let (state, mut plan) = state_and_plan(&world(&lines, 2, 0.5));

    let mut placements: Vec<_> = plan.placements.iter_mut().flat_map(|run| &mut run.placements).collect();
    assert_eq!((placements.len(), placements[0].id), (2, plan.preemptions[0].by));
    placements[0].node = node_id("gone");

    let verified = verify(&state, plan, &[]).plan;
    assert_eq!((verified.placements.len(), verified.preemptions.len()), (0, 0));
}

#[test]
fn mig_parts_go_only_to_drivers_that_can_open_them() {
    for (driver, expected) in [("exec", 1), ("java", 1), ("raw_exec", 3), ("docker", 3)] {
        let task = serde_json::json!({"Task": {"Driver": driver, "Resources": {"Devices": [{"Name": "gpu", "Count": 1}]}}});
        let plan = decisions(&format!(
            "node a driver={driver} device.nvidia/gpu/MIG=2 device.nvidia/gpu/H200=1
             job web service count=3 {task}
             eval web job-register"
        ));
        assert_eq!(placed(&plan), expected, "{driver}: {plan}");
        assert!(plan.contains("H200-0"), "{driver}: {plan}");
    }
}

#[test]
fn an_update_in_place_keeps_a_card_or_core_that_the_node_no_longer_offers() {
    for (ask, held) in [(gpu(1.0), "device=nvidia/gpu/T4:T4-0"), ("cores=1".to_owned(), "cores=7")] {
        let plan = decisions(&format!(
            "node a cores=4
             node b cores=4 device.nvidia/gpu/T4=1
             job train batch {ask}
             version train prio=60 {ask}
             alloc train 0 a running v=0 {held}
             eval train job-register"
        ));
        assert!(plan.contains("to version 1") && placed(&plan) == 0, "{plan}");
    }
}
