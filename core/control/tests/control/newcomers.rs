//! A drained instance has moved beside one that a release has shrunk, and the revert has room for only one of them there.

use std::sync::Arc;

use control::{EvalIds, request};
use model::{Alloc, DeploymentStatus, NodeId};
use state::storage::Retention;
use testkit::node_id;

use crate::resizes::set_paused;
use crate::returns::{BOTH, last_deployment, play};
use crate::reverts::{database, drain_now, fail, half_released, idle, live_on};
use crate::twins::Twins;

/// Returns the cluster, the allocation with the older disk, and the drained node. `swapped` gives the newcomer the lower number.
fn crowded(small_mhz: i64, swapped: bool) -> (Twins, Arc<Alloc>, NodeId) {
    let (mut twins, [mut home, mut other]) = half_released(database((2, 2_800)), database((2, small_mhz)));
    if swapped {
        twins.recover(&live_on(&twins, home)[0]);
        while live_on(&twins, other)[0].job.version == 0 {
            idle(&mut twins);
        }
        let stopping =
            twins.cluster.state.allocs().find(|alloc| alloc.is_terminal() && !alloc.client_terminal());
        twins.end(&stopping.cloned().expect("it is updated"), false);
        (home, other) = (other, home);
    }
    let older = live_on(&twins, home).remove(0);
    twins.crash(&older);
    drain_now(&mut twins, other);
    let newcomer = live_on(&twins, home).into_iter().find(|alloc| alloc.id != older.id);
    twins.crash(&newcomer.expect("no other node is open"));
    (twins, older, other)
}

fn cases() -> impl Iterator<Item = (i64, bool, bool)> {
    [1_000, 1_500].into_iter().flat_map(|mhz| {
        [(false, false), (false, true), (true, false), (true, true)]
            .map(|(swapped, has_crashed)| (mhz, swapped, has_crashed))
    })
}

#[test]
fn the_older_disk_stays_and_the_newcomer_moves_on() {
    for case @ (mhz, swapped, has_crashed) in cases() {
        let (mut twins, older, other) = crowded(mhz, swapped);
        twins.drain(other, false);
        if has_crashed {
            twins.end(&older, true);
        }
        let _ = fail(&mut twins);
        play(&mut twins, &BOTH, 120);

        let mut expected = vec![(older.index, older.node), (1 - older.index, other)];
        expected.sort_unstable();
        assert_eq!(
            (twins.homes(), last_deployment(&twins)),
            (expected, (2, DeploymentStatus::Successful)),
            "{case:?}"
        );
    }
}

#[test]
fn the_older_disk_stays_while_the_newcomer_has_nowhere_to_go() {
    for case @ (mhz, swapped, has_crashed) in cases() {
        let (mut twins, older, other) = crowded(mhz, swapped);
        if has_crashed {
            twins.end(&older, true);
        }
        let _ = fail(&mut twins);
        play(&mut twins, &BOTH, 120);
        assert!(twins.homes().contains(&(older.index, older.node)), "{case:?}");

        twins.drain(other, false);
        play(&mut twins, &BOTH, 120);
        assert!(twins.homes().contains(&(older.index, older.node)), "{case:?}");
        assert_eq!(BOTH.map(|node| live_on(&twins, node_id(node)).len()), [1, 1], "{case:?}");
        assert_eq!(last_deployment(&twins), (2, DeploymentStatus::Successful), "{case:?}");
    }
}

#[test]
fn the_newcomer_runs_on_if_the_older_instance_could_not_return_anyway() {
    let (mut twins, older, _) = crowded(1_500, false);
    let id = older.node;
    twins.cluster.commit(
        request::set_eligibility(&twins.cluster.state, twins.cluster.now, &mut EvalIds::new(7), id, false)
            .expect("a known node"),
    );
    fail(&mut twins).expect("it is active");
    play(&mut twins, &BOTH, 30);
    assert_eq!(live_on(&twins, id).len(), 2);
}

#[test]
fn the_records_that_tell_the_age_of_a_disk_outlast_the_release() {
    let (twins, ..) = crowded(1_500, false);
    let state = &twins.cluster.state;
    let mut retention = Retention::new(state);
    let kept: Vec<_> = twins.live().iter().map(|alloc| alloc.previous).collect();
    assert!(kept.iter().all(|id| retention.keeps_record(state.alloc(*id).expect("it has a predecessor"))));
}

#[test]
fn a_newcomer_with_the_stable_version_leaves_too() {
    for reopens in [true, false] {
        let (mut twins, [home, other]) = half_released(database((2, 2_400)), database((2, 1_200)));
        let older = live_on(&twins, home).remove(0);
        twins.crash(&older);
        set_paused(&mut twins, true);
        drain_now(&mut twins, other);
        let newcomer = live_on(&twins, home).into_iter().find(|alloc| alloc.id != older.id);
        assert_eq!(newcomer.as_ref().map(|alloc| alloc.job.version), Some(0));
        twins.recover(&newcomer.expect("it has moved in"));

        twins.drain(other, !reopens);
        fail(&mut twins).expect("it is active");
        play(&mut twins, &BOTH, 120);
        let stayed: Vec<_> =
            live_on(&twins, home).iter().map(|alloc| (alloc.index, alloc.job.version)).collect();
        assert_eq!(stayed, [(older.index, 2)], "reopens: {reopens}");
    }
}
