//! Instances that come back with their stable version while the new one lacks quota or room, or is halted.

use model::{DeploymentStatus, Job};
use testkit::node_id;

use crate::farm::{pinned, with_cpu};
use crate::kept_quota::{UNIT_MB, crash, db, weighing, within_quota};
use crate::quotas::allow;
use crate::resizes::{set_paused, sized, submit};
use crate::returns::{BOTH, last_deployment, play};
use crate::reverts::{as_gang, cache, database, fail, idle, start};
use crate::servers::{register, stop};
use crate::twins::Twins;

fn versions(twins: &Twins) -> Vec<u64> {
    twins.live().iter().map(|alloc| alloc.job.version).collect()
}

#[test]
fn an_instance_returns_with_the_stable_version_while_the_new_one_lacks_quota() {
    let leaves: [fn(&mut Twins); 2] = [|twins| twins.drain(node_id(1), true), |twins| crash(twins, "db")];
    for leave in leaves {
        let mut twins = within_quota(weighing(database((2, 100)), 2));
        play(&mut twins, &BOTH, 20);
        submit(&mut twins, weighing(database((2, 100)), 3));
        idle(&mut twins);
        leave(&mut twins);
        play(&mut twins, &BOTH, 120);
        assert_eq!(versions(&twins), [0, 0]);

        allow(&mut twins.cluster, 6 * UNIT_MB);
        play(&mut twins, &BOTH, 120);
        assert_eq!(last_deployment(&twins), (1, DeploymentStatus::Successful));
    }
}

#[test]
fn the_stable_version_returns_also_when_it_finds_a_node_only_later() {
    for job in [database((2, 100)), sized("app", (2, 100)), as_gang(database((2, 100)))] {
        let mut twins = within_quota(weighing(job.clone(), 2));
        play(&mut twins, &BOTH, 20);
        submit(&mut twins, weighing(job, 5));
        idle(&mut twins);
        BOTH.into_iter().for_each(|number| twins.drain(node_id(number), true));
        play(&mut twins, &BOTH, 120);
        twins.live().iter().for_each(|alloc| twins.end(alloc, true));
        play(&mut twins, &BOTH, 120);
        assert_eq!(twins.live().len(), 0);

        twins.drain(node_id(2), false);
        play(&mut twins, &BOTH, 120);
        assert_eq!(versions(&twins), [0, 0], "{}", twins.cluster.show("app"));
    }
}

#[test]
fn the_stable_version_does_not_return_after_a_stop() {
    let mut twins = within_quota(db(3));
    BOTH.into_iter().for_each(|number| twins.drain(node_id(number), true));
    play(&mut twins, &BOTH, 60);
    twins.stop();
    twins.drain(node_id(1), false);
    submit(&mut twins, db(5));
    play(&mut twins, &BOTH, 60);
    assert_eq!(twins.live().len(), 0);
}

#[test]
fn two_that_wait_to_grow_do_not_take_each_other_s_quota_when_both_fail() {
    let kinds: [fn(Job) -> Job; 2] = [|job| job, as_gang];
    for kind in kinds {
        let other = |units| kind(weighing(cache((1, 100)), units));
        let mut twins = within_quota(db(2));
        register(&mut twins.cluster, other(2), 9_000);
        play(&mut twins, &BOTH, 20);
        submit(&mut twins, db(3));
        register(&mut twins.cluster, other(3), 9_001);
        idle(&mut twins);

        twins.live().iter().for_each(|alloc| twins.end(alloc, true));
        play(&mut twins, &BOTH, 100);
        assert_eq!(versions(&twins), [0, 0]);
    }
}

#[test]
fn the_stable_version_returns_while_the_new_one_fits_no_node() {
    let leaves: [fn(&mut Twins); 2] =
        [|twins| twins.drain(node_id(1), true), |twins| twins.end(&twins.live()[0], true)];
    let jobs: [fn(i64) -> Job; 2] = [|mhz| database((1, mhz)), |mhz| sized("app", (1, mhz))];
    for (job, leave) in jobs.into_iter().flat_map(|job| leaves.map(|leave| (job, leave))) {
        let (mut twins, _) = start(job(1_000));
        play(&mut twins, &BOTH, 20);
        submit(&mut twins, job(9_000));
        idle(&mut twins);
        leave(&mut twins);
        play(&mut twins, &BOTH, 120);
        assert_eq!(versions(&twins), [0]);

        submit(&mut twins, job(2_000));
        play(&mut twins, &BOTH, 60);
        assert_eq!(last_deployment(&twins), (2, DeploymentStatus::Successful));
    }
}

#[test]
fn a_gang_does_not_restart_with_a_version_that_is_halted() {
    let halts: [fn(&mut Twins); 2] =
        [|twins| fail(twins).expect("it is active"), |twins| set_paused(twins, true)];
    let leaves: [fn(&mut Twins); 2] = [|twins| twins.drain(node_id(1), true), |twins| crash(twins, "db")];
    for (halt, leave) in halts.into_iter().flat_map(|halt| leaves.map(|leave| (halt, leave))) {
        let version = |units| as_gang(weighing(database((2, 100)), units));
        let mut twins = within_quota(version(2));
        play(&mut twins, &BOTH, 20);
        submit(&mut twins, version(3));
        halt(&mut twins);
        allow(&mut twins.cluster, 6 * UNIT_MB);
        leave(&mut twins);
        play(&mut twins, &BOTH, 120);
        assert_eq!(versions(&twins), [0, 0]);
    }
}

#[test]
fn a_version_does_not_return_once_a_later_one_is_stable() {
    let (mut twins, old) = start(sized("app", (2, 100)));
    play(&mut twins, &BOTH, 20);
    twins.drain(node_id(2), true);
    twins.drain(old[0].node, true);
    play(&mut twins, &BOTH, 400);
    submit(&mut twins, sized("app", (1, 3_000)));
    twins.drain(node_id(2), false);
    play(&mut twins, &BOTH, 60);
    assert_eq!(last_deployment(&twins), (1, DeploymentStatus::Successful));

    submit(&mut twins, sized("app", (2, 3_000)));
    play(&mut twins, &BOTH, 60);
    assert_eq!(versions(&twins), [2]);
}

#[test]
fn the_stable_version_returns_while_no_node_meets_the_new_constraints() {
    for job in [database((1, 100)), sized("app", (1, 100))] {
        let (mut twins, _) = start(job.clone());
        play(&mut twins, &BOTH, 20);
        submit(&mut twins, pinned(job, 9));
        twins.drain(node_id(1), true);
        play(&mut twins, &BOTH, 120);
        assert_eq!(versions(&twins), [0]);
    }
}

#[test]
fn a_second_version_that_does_not_fit_keeps_no_instance_down() {
    let (mut twins, _) = start(database((1, 1_000)));
    submit(&mut twins, database((1, 9_000)));
    idle(&mut twins);
    crash(&mut twins, "db");
    submit(&mut twins, database((1, 8_000)));
    play(&mut twins, &BOTH, 120);
    assert_eq!(versions(&twins), [0]);
}

#[test]
fn the_stable_version_does_not_start_empty_while_the_new_one_waits_for_room_at_its_disk() {
    let (mut twins, _) = start(database((1, 3_000)));
    [2, 1].into_iter().for_each(|number| twins.drain(node_id(number), true));
    play(&mut twins, &BOTH, 60);
    for (id, mhz, eval) in [("stays", 2_000, 9_000), ("leaves", 1_500, 9_001)] {
        register(&mut twins.cluster, Job { priority: 55, ..sized(id, (1, mhz)) }, eval);
    }
    twins.drain(node_id(1), false);
    play(&mut twins, &BOTH, 20);

    stop(&mut twins.cluster, "leaves", 9_002);
    submit(&mut twins, database((1, 1_500)));
    twins.drain(node_id(2), false);
    play(&mut twins, &BOTH, 60);
    let own = twins.cluster.state.allocs().filter(|alloc| alloc.job.id == "app");
    assert_eq!(Vec::from_iter(own.map(|alloc| alloc.node)), [node_id(1); 2]);
}

#[test]
fn an_instance_that_has_failed_just_before_a_version_that_does_not_fit_is_rescheduled() {
    let (mut twins, old) = start(database((1, 1_000)));
    twins.end(&old[0], true);
    submit(&mut twins, database((1, 9_000)));
    play(&mut twins, &BOTH, 120);
    assert_eq!(versions(&twins), [0]);
}

#[test]
fn room_is_held_for_the_stable_version_while_no_node_meets_the_new_constraints() {
    let (mut twins, _) = start(sized("app", (1, 3_000)));
    register(&mut twins.cluster, pinned(with_cpu(testkit::batch_job("rival"), 2_000), 2), 9_000);
    submit(&mut twins, pinned(sized("app", (1, 3_000)), 9));
    twins.drain(node_id(1), true);
    play(&mut twins, &BOTH, 120);
    let held = twins.cluster.state.holds().filter(|held| held.job.id == "app");
    assert_eq!(Vec::from_iter(held.map(|held| held.hold.on(node_id(2)).is_some())), [true]);
}
