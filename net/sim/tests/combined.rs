//! The world in which features meet.

use sim::combined::{Clocks, Coverage, run};

#[test]
fn the_first_seeds_keep_every_promise_and_reach_every_pair() {
    let mut coverage = Coverage::default();
    for seed in 1..=1_000 {
        let outcome = run(seed, Clocks::Right, false);
        assert_eq!(outcome.violation, None, "repeat with: cargo xtask sim --world combined --seed {seed}");
        coverage.extend(&outcome.coverage);
        // The rarest pairs come once in hundreds of seeds, and any change of a decision deals them anew.
        if seed >= 300 && coverage.unreached().is_empty() {
            break;
        }
    }
    assert_eq!(coverage.unreached(), []);
}

#[test]
fn a_seed_always_takes_the_same_course() {
    assert_eq!(run(7, Clocks::Right, true), run(7, Clocks::Right, true));
}

/// The canary is older than the allocation that it replaces, and is drained while no node has room.
#[test]
fn a_promoted_canary_keeps_its_disk_while_it_waits_for_room() {
    assert_eq!(run(20_984, Clocks::Right, false).violation, None);
}

/// The report is committed between the scheduler's decision and its plan.
#[test]
fn work_that_succeeds_as_its_node_is_given_up_does_not_run_again() {
    assert_eq!(run(30_819, Clocks::Right, false).violation, None);
}

/// A drain takes an instance that missed its deadline, in the second in which its sibling has started.
#[test]
fn an_instance_counts_as_up_from_its_first_report() {
    assert_eq!(run(820_105, Clocks::Right, false).violation, None);
}

#[test]
fn a_purge_during_a_restore_leaves_the_restored_job_its_volumes() {
    assert_eq!(run(30_882, Clocks::Right, false).violation, None);
}

#[test]
fn the_first_seeds_with_wrong_clocks_keep_every_promise() {
    for seed in 1..=60 {
        let violation = run(seed, Clocks::Wrong, false).violation;
        assert_eq!(violation, None, "repeat with: cargo xtask sim --world clocks --seed {seed}");
    }
}

/// The deployment is promoted for the sake of another canary, and the old allocation fails before it is updated.
#[test]
fn a_dead_canary_does_not_take_over_the_disk_of_its_instance() {
    assert_eq!(run(920_376, Clocks::Wrong, false).violation, None);
}

/// The job is scaled up during a reschedule delay, and the new instance takes the failed one's room.
#[test]
fn a_failed_instance_that_loses_its_room_is_not_replaced_by_a_canary() {
    assert_eq!(run(940_268, Clocks::Wrong, false).violation, None);
}

#[test]
fn a_drain_may_decide_just_before_a_returning_client_reports() {
    assert_eq!(run(950_086, Clocks::Wrong, false).violation, None);
}

/// Its replacement has failed by then, and awaits a reschedule.
#[test]
fn an_instance_that_returns_with_its_disk_does_not_run_twice() {
    assert_eq!(run(960_127, Clocks::Wrong, false).violation, None);
}

#[test]
fn a_node_may_join_just_as_the_only_one_leaves() {
    assert_eq!(run(970_007, Clocks::Wrong, false).violation, None);
}

#[test]
fn the_end_of_a_drain_does_not_reach_a_restored_one() {
    assert_eq!(run(970_434, Clocks::Wrong, false).violation, None);
}

/// Its first failure is another one: a volume that is taken.
#[test]
fn a_system_job_wakes_when_its_quota_opens() {
    assert_eq!(run(990_158, Clocks::Right, false).violation, None);
}

/// The report of its success and the plan for `alloc stop` are committed together.
#[test]
fn the_replacement_of_moved_work_is_seen_through() {
    assert_eq!(run(990_258, Clocks::Right, false).violation, None);
}

#[test]
fn a_node_that_is_no_longer_alone_waits_for_its_disks_to_be_fetched() {
    assert_eq!(run(1_030_163, Clocks::Right, false).violation, None);
}

#[test]
fn the_update_of_crashing_work_and_a_hold_do_not_wait_for_each_other() {
    assert_eq!(run(1_060_757, Clocks::Wrong, false).violation, None);
}

/// They have waited for room since before the promotion.
#[test]
fn failed_allocations_do_not_take_the_place_of_a_promoted_canary() {
    assert_eq!(run(1_100_490, Clocks::Right, false).violation, None);
}

/// The report is still on its way into the log when the plan is verified.
#[test]
fn work_that_succeeds_as_its_node_leaves_does_not_run_again() {
    assert_eq!(run(645, Clocks::Wrong, false).violation, None);
}

#[test]
fn an_instance_that_outlives_the_stop_of_its_job_keeps_its_disk() {
    assert_eq!(run(13_162, Clocks::Right, false).violation, None);
}

#[test]
fn a_hold_does_not_move_back_and_forth() {
    assert_eq!(run(5_124, Clocks::Right, false).violation, None);
}

#[test]
fn a_job_with_two_holds_does_not_keep_waking_the_queue() {
    assert_eq!(run(6_486, Clocks::Right, false).violation, None);
}

#[test]
fn an_allocation_that_has_yet_to_report_back_does_not_keep_waking_the_queue() {
    assert_eq!(run(19_176, Clocks::Right, false).violation, None);
}

#[test]
fn a_jump_ahead_does_not_end_the_grace_of_a_short_fault() {
    assert_eq!(run(375, Clocks::Wrong, false).violation, None);
}

#[test]
fn a_jump_back_does_not_make_a_healthy_instance_look_unproven() {
    assert_eq!(run(616, Clocks::Wrong, false).violation, None);
}

#[test]
fn a_deployment_spares_an_instance_that_has_recovered_since_its_plan() {
    assert_eq!(run(799, Clocks::Wrong, false).violation, None);
}

/// All instances recover from a stall during a drain or a deployment.
#[test]
fn recovered_instances_wait_for_new_ones_but_not_for_each_other() {
    for seed in [391, 761, 3_731, 4_141] {
        assert_eq!(run(seed, Clocks::Right, false).violation, None, "seed {seed}");
    }
}

/// All instances have failed, so the new version gets no canaries that its count could wait for.
#[test]
fn a_failed_instance_beyond_a_lower_count_does_not_displace_a_lower_one() {
    assert_eq!(run(18_071, Clocks::Right, false).violation, None);
}

/// No version has been promoted yet, and a failed canary has the number of an instance that is missing.
#[test]
fn an_instance_that_is_rescheduled_beside_canaries_is_not_also_brought_back() {
    assert_eq!(run(1_400_802, Clocks::Right, false).violation, None);
}

/// A promotion overtakes the plan that stops the canary, and it is preempted while it stops.
#[test]
fn a_preempted_double_does_not_take_over_the_disk_of_its_instance() {
    assert_eq!(run(1_280_025, Clocks::Right, false).violation, None);
}

/// The revert makes the failed allocation one of an earlier version before its replacement is placed.
#[test]
fn a_rolling_restart_of_a_system_job_waits_through_an_automatic_revert() {
    assert_eq!(run(1_302_710, Clocks::Right, false).violation, None);
}

#[test]
fn collection_chooses_no_allocation_that_is_still_stopping() {
    assert_eq!(run(1_340_115, Clocks::Right, false).violation, None);
}

#[test]
fn a_replacement_runs_on_through_a_restore_from_before_its_predecessor_reported() {
    assert_eq!(run(1_350_164, Clocks::Right, false).violation, None);
}

#[test]
fn a_move_under_a_failed_deployment_may_wait_for_its_client() {
    for seed in [1_300_821, 1_300_888, 1_321_602, 1_322_050] {
        assert_eq!(run(seed, Clocks::Right, false).violation, None, "{seed}");
    }
}

#[test]
fn an_instance_that_is_placed_after_one_of_a_higher_index_waits_for_its_victim() {
    assert_eq!(run(1_372_444, Clocks::Right, false).violation, None);
}

#[test]
fn a_drain_is_judged_by_the_count_that_it_saw() {
    assert_eq!(run(1_374_878, Clocks::Right, false).violation, None);
}
