//! The room that `auto_revert` needs beside sticky disks, on a node of 4,000 MHz that other jobs want too.

use std::sync::Arc;

use control::Event;
use control::request::fail_deployment;
use model::{
    Affinity, Alloc, DeploymentStatus, GANGS_ATTRIBUTE, Gang, GroupAsk, Job, Nanos, NetworkAsk, NodeId,
    PortAsk, SchedulerConfig,
};
use state::Command;
use testkit::{eval_id, node_id};

use crate::cluster::Cluster;
use crate::farm::pinned;
use crate::reference::{Random, seeds};
use crate::resizes::{add_rival, application, databases, set_paused, sized, submit};
use crate::returns::{BOTH, last_deployment, play};
use crate::servers::{add, add_node, register, stop};
use crate::twins::Twins;

/// Runs a job on the first of two nodes that can run gangs, and returns its allocations.
pub(crate) fn start(job: Job) -> (Twins, Vec<Arc<Alloc>>) {
    let add_gang_node = |twins: &mut Twins, number| {
        let mut node = testkit::node(number);
        node.attributes.insert(GANGS_ATTRIBUTE.into(), "true".into());
        add(&mut twins.cluster, number, node);
    };
    let mut twins = Twins { cluster: Cluster::new(1), job };
    add_gang_node(&mut twins, 1);
    twins.submit();
    play(&mut twins, &[1], 10);
    add_gang_node(&mut twins, 2);
    let originals = twins.live();
    (twins, originals)
}

/// Has a failed deployment of every group go back.
pub(crate) fn reverting(mut job: Job) -> Job {
    for group in job.task_groups.iter_mut() {
        group.update.as_mut().expect("a job of the testkit has one").auto_revert = true;
    }
    job
}

/// Only the group `db` of [`application`].
pub(crate) fn database(size: (i64, i64)) -> Job {
    let job = application(size, (1, 1), 0);
    Job { task_groups: vec![job.task_groups[0].clone()].into(), ..job }
}

/// Another job like [`database`].
pub(crate) fn cache(size: (i64, i64)) -> Job {
    let mut job = Job { id: "cache".into(), ..database(size) };
    job.task_groups[0].name = "cache".to_owned();
    job
}

pub(crate) fn as_gang(mut job: Job) -> Job {
    job.task_groups[0].gang = Some(Gang::default());
    job
}

pub(crate) fn rivals(twins: &Twins) -> usize {
    twins.live().iter().filter(|alloc| alloc.job.id == "rival").count()
}

/// Lets five seconds pass in which both clients are heard, but report nothing.
pub(crate) fn idle(twins: &mut Twins) {
    for _ in 0..5 {
        twins.cluster.send(Event::Pings(BOTH.map(node_id).into()));
        twins.cluster.pass(Nanos::from_secs(1));
    }
}

/// Fails the latest deployment, if that is active.
pub(crate) fn fail(twins: &mut Twins) -> Option<()> {
    let state = &twins.cluster.state;
    let deployment = state.latest_deployment(&twins.key())?.id;
    let command = fail_deployment(state, twins.cluster.now, deployment, eval_id(state.index)).ok()?;
    twins.cluster.commit(command);
    Some(())
}

/// Plays until all instances of `db` have the version 1. The last of them has not reported yet.
fn replace_databases(twins: &mut Twins) {
    for _ in 0..100 {
        if databases(twins).iter().all(|version| *version == 1) {
            return;
        }
        play(twins, &BOTH, 1);
    }
    panic!("{}", twins.cluster.show("app"));
}

#[test]
fn a_revert_finds_the_room_that_a_smaller_or_failed_version_has_freed() {
    let releases = [
        (database((1, 3_600)), database((1, 1_000))),
        (database((3, 1_200)), database((3, 400))),
        (database((1, 3_000)), database((1, 3_000))),
        (database((1, 3_000)), database((1, 3_100))),
        (as_gang(database((2, 1_800))), as_gang(database((2, 500)))),
        (as_gang(database((2, 1_800))), as_gang(database((2, 1_800)))),
        (application((1, 3_000), (1, 600), 0), application((1, 1_000), (1, 1_500), 0)),
    ];
    for ((old, new), crashes) in releases.iter().flat_map(|release| [(release, false), (release, true)]) {
        let (mut twins, _) = start(reverting(old.clone()));
        add_rival(&mut twins);
        twins.job = reverting(new.clone());
        twins.edit();
        replace_databases(&mut twins);
        let stopping = twins.cluster.state.allocs().filter(|alloc| alloc.is_terminal());
        let stopping: Vec<_> = stopping.filter(|alloc| !alloc.client_terminal()).cloned().collect();
        stopping.iter().for_each(|alloc| twins.end(alloc, false));
        idle(&mut twins);

        if crashes {
            let last = twins.live().into_iter().find(|alloc| &*alloc.group == "db" && alloc.tasks.is_empty());
            twins.end(&last.expect("it has not reported"), true);
            idle(&mut twins);
        }
        if last_deployment(&twins).0 == 1 {
            fail(&mut twins).expect("it is active");
        }
        play(&mut twins, &BOTH, 100);
        let count = usize::try_from(old.task_groups[0].count).unwrap();
        assert_eq!(databases(&twins), vec![2; count], "{}", twins.cluster.show("app"));
    }
}

#[test]
fn that_room_is_free_once_the_version_has_succeeded_or_if_it_never_goes_back() {
    for reverts in [true, false] {
        let version = |mhz| if reverts { reverting(database((1, mhz))) } else { database((1, mhz)) };
        let (mut twins, old) = start(version(3_600));
        add_rival(&mut twins);
        submit(&mut twins, version(1_000));
        twins.end(&old[0], false);
        idle(&mut twins);
        assert_eq!(rivals(&twins), if reverts { 1 } else { 7 });

        play(&mut twins, &BOTH, 60);
        assert_eq!((rivals(&twins), last_deployment(&twins)), (7, (1, DeploymentStatus::Successful)));
    }
}

#[test]
fn urgent_work_evicts_others_beside_the_room_of_a_revert_but_leaves_that_free() {
    let (mut twins, old) = start(reverting(database((1, 2_000))));
    let_services_evict(&mut twins);
    register(&mut twins.cluster, pinned(Job { priority: 10, ..sized("filler", (2, 1_000)) }, 1), 9_000);
    submit(&mut twins, reverting(database((1, 1_000))));
    twins.end(&old[0], false);
    idle(&mut twins);

    register(&mut twins.cluster, pinned(Job { priority: 55, ..sized("urgent", (1, 1_000)) }, 1), 9_001);
    let mut running: Vec<_> = twins.live().iter().map(|alloc| alloc.job.id.clone()).collect();
    running.sort();
    assert_eq!(running, ["app", "filler", "urgent"]);
}

/// Fails a generated release at some step, after which `db` has to end on its disk with its first size. Returns false if the release
/// had succeeded by then.
fn reverts_to_its_disks(seed: u64) -> bool {
    let mut random = Random(seed);
    let (dbs, webs) = (random.up_to(3), random.up_to(2));
    let mut mhz = |most: u64| 100 * random.up_to(most / 100);
    let (old_db, old_web) = (mhz(3_000 / dbs), mhz(900 / webs));
    let (new_db, new_web) = (mhz(old_db), mhz(1_500));
    let version = |db: u64, web: u64| {
        reverting(application(
            (dbs.cast_signed(), db.cast_signed()),
            (webs.cast_signed(), web.cast_signed()),
            0,
        ))
    };

    let (mut twins, _) = start(version(old_db, old_web));
    add_rival(&mut twins);
    submit(&mut twins, version(new_db, new_web));
    let steps = random.up_to(8) - 1;
    play(&mut twins, &BOTH, steps.cast_signed());
    if fail(&mut twins).is_none() {
        return false;
    }
    play(&mut twins, &BOTH, 100);

    let is_back = |alloc: &&Arc<Alloc>| {
        &*alloc.group == "db"
            && alloc.node == node_id(1)
            && alloc.task_group().is_some_and(|group| GroupAsk::of(group).cpu_mhz == old_db)
    };
    assert_eq!(
        twins.live().iter().filter(is_back).count() as u64,
        dbs,
        "seed {seed}: {dbs}×{old_db} and {webs}×{old_web} to {new_db} and {new_web}, {steps} steps"
    );
    true
}

#[test]
fn generated_reverts_keep_every_disk() {
    let reverted = seeds().filter(|seed| reverts_to_its_disks(*seed)).count();
    assert!(reverted * 2 > seeds().count(), "only {reverted} releases were reverted");
}

#[test]
fn a_group_that_a_revert_would_remove_counts_as_its_room() {
    let (mut twins, _) = start(reverting(database((1, 3_000))));
    register(&mut twins.cluster, pinned(sized("other", (1, 1_000)), 1), 9_000);
    play(&mut twins, &BOTH, 10);
    let mut job = reverting(application((1, 1_000), (2, 1_000), 0));
    job.task_groups[1].constraints = pinned(job.clone(), 1).task_groups[0].constraints.clone();
    let old = twins.live().into_iter().find(|alloc| &*alloc.group == "db").expect("it runs");
    submit(&mut twins, job);
    twins.end(&old, false);
    set_paused(&mut twins, true);
    idle(&mut twins);

    let other = |twins: &Twins| twins.live().into_iter().find(|alloc| alloc.job.id == "other");
    twins.end(&other(&twins).expect("it has room"), true);
    (0..12).for_each(|_| idle(&mut twins));
    assert!(other(&twins).is_some(), "{}", twins.cluster.show("other"));
}

pub(crate) fn let_services_evict(twins: &mut Twins) {
    let mut config = SchedulerConfig::clone(&twins.cluster.state.config);
    config.preemption.service = true;
    twins.cluster.commit(Command::SetSchedulerConfig { config: Box::new(config), cas: None });
}

#[test]
fn work_that_may_evict_the_instance_takes_that_room_if_it_finds_no_other() {
    for (filler_priority, node) in [(10, 2), (90, 1)] {
        let (mut twins, old) = start(reverting(database((1, 3_600))));
        let_services_evict(&mut twins);
        register(&mut twins.cluster, Job { priority: filler_priority, ..sized("filler", (1, 3_000)) }, 9_000);
        submit(&mut twins, reverting(database((1, 1_000))));
        twins.end(&old[0], false);
        idle(&mut twins);

        register(&mut twins.cluster, Job { priority: 90, ..sized("urgent", (1, 2_000)) }, 9_001);
        let urgent = twins.live().into_iter().find(|alloc| alloc.job.id == "urgent");
        assert_eq!(urgent.map(|alloc| alloc.node), Some(node_id(node)));
    }
}

#[test]
fn the_hold_outlasts_work_that_has_passed_it() {
    let (mut twins, old) = start(reverting(database((1, 3_600))));
    let_services_evict(&mut twins);
    submit(&mut twins, reverting(database((1, 1_000))));
    twins.end(&old[0], false);
    register(&mut twins.cluster, pinned(Job { priority: 90, ..sized("urgent", (1, 3_000)) }, 1), 9_001);
    add_rival(&mut twins);
    (0..3).for_each(|_| idle(&mut twins));

    let urgent = twins.live().into_iter().find(|alloc| alloc.job.id == "urgent").expect("it passes");
    stop(&mut twins.cluster, "urgent", 9_002);
    twins.end(&urgent, false);
    idle(&mut twins);
    assert_eq!(rivals(&twins), 1);
}

#[test]
fn a_drained_instance_leaves_a_crashed_one_the_room_of_its_revert() {
    let (mut twins, [home, other]) = half_released(database((2, 2_800)), database((2, 1_300)));
    twins.end(&live_on(&twins, home)[0], true);
    drain_now(&mut twins, other);
    assert_eq!(twins.homes(), []);
}

#[test]
fn instances_that_a_version_adds_do_not_hold_back_the_update_that_frees_their_room() {
    let (mut twins, _) = start(reverting(pinned(database((1, 2_400)), 1)));
    submit(&mut twins, reverting(pinned(database((3, 1_200)), 1)));
    play(&mut twins, &BOTH, 60);
    assert_eq!((databases(&twins), last_deployment(&twins)), (vec![1; 3], (1, DeploymentStatus::Successful)));
}

#[test]
fn the_hold_counts_on_no_more_of_that_work_than_it_must() {
    let (mut twins, old) = start(reverting(database((1, 2_000))));
    let_services_evict(&mut twins);
    let urgent = |id, mhz| pinned(Job { priority: 90, ..sized(id, (1, mhz)) }, 1);
    register(&mut twins.cluster, urgent("lasting", 1_000), 9_001);
    submit(&mut twins, reverting(database((1, 500))));
    twins.end(&old[0], false);
    register(&mut twins.cluster, urgent("passing", 1_200), 9_002);
    idle(&mut twins);

    add_rival(&mut twins);
    assert_eq!(rivals(&twins), 2);
}

/// Returns `db` with one instance on each of two nodes, of which the first has got the version `new`, and the nodes of both.
pub(crate) fn half_released(old: Job, new: Job) -> (Twins, [NodeId; 2]) {
    let (mut twins, _) = start(reverting(old));
    play(&mut twins, &BOTH, 20);
    submit(&mut twins, reverting(new));
    let old = twins.cluster.state.allocs().find(|alloc| alloc.is_terminal()).cloned().expect("it is updated");
    twins.end(&old, false);
    let other = twins.live().into_iter().find(|alloc| alloc.node != old.node).expect("it runs");
    (twins, [old.node, other.node])
}

pub(crate) fn live_on(twins: &Twins, node: NodeId) -> Vec<Arc<Alloc>> {
    twins.live().into_iter().filter(|alloc| alloc.node == node && &*alloc.group == "db").collect()
}

/// Drains a node, whose instances end at once.
pub(crate) fn drain_now(twins: &mut Twins, node: NodeId) {
    let leaving = live_on(twins, node);
    twins.drain(node, true);
    leaving.iter().for_each(|alloc| twins.end(alloc, false));
    idle(twins);
}

#[test]
fn a_drained_instance_leaves_a_crashed_one_its_port() {
    let version = |port| {
        let mut job = database((2, 500));
        let port = PortAsk {
            label: "db".to_owned(),
            value: port,
            host_network: "default".to_owned(),
            ..PortAsk::default()
        };
        job.task_groups[0].networks =
            vec![NetworkAsk { reserved_ports: vec![port], ..NetworkAsk::default() }];
        job
    };
    for new_port in [5_432, 5_433] {
        let mut new = version(new_port);
        new.task_groups[0].tasks[0].env.insert("V".to_owned(), "2".to_owned());
        let (mut twins, [home, other]) = half_released(version(5_432), new);
        twins.end(&live_on(&twins, home)[0], true);
        drain_now(&mut twins, other);
        assert_eq!(twins.homes(), [], "{new_port}");
    }
}

#[test]
fn a_drained_instance_moves_beside_a_smaller_one_only_if_no_other_node_has_room() {
    for has_third_node in [true, false] {
        let attracted = |mhz| {
            let mut job = database((2, mhz));
            let (ltarget, rtarget) = ("${node.unique.name}".to_owned(), "node-3".to_owned());
            job.task_groups[0].affinities =
                vec![Affinity { ltarget, rtarget, operand: "!=".into(), weight: 100 }];
            job
        };
        let (mut twins, [home, other]) = half_released(attracted(2_800), attracted(1_000));
        if has_third_node {
            add_node(&mut twins.cluster, 3);
        }
        drain_now(&mut twins, other);
        let expected = if has_third_node { [1, 1] } else { [2, 0] };
        assert_eq!([home, node_id(3)].map(|node| live_on(&twins, node).len()), expected);
    }
}

#[test]
fn an_instance_of_another_job_grows_into_that_room_only_once_the_version_has_succeeded() {
    for succeeds in [true, false] {
        let (mut twins, old) = start(reverting(database((1, 2_400))));
        register(&mut twins.cluster, cache((1, 1_200)), 9_000);
        play(&mut twins, &BOTH, 20);
        submit(&mut twins, reverting(database((1, 800))));
        twins.end(&old[0], false);
        register(&mut twins.cluster, cache((1, 2_800)), 9_001);
        idle(&mut twins);

        if !succeeds {
            fail(&mut twins).expect("it is active");
        }
        play(&mut twins, &BOTH, 100);
        let cache = twins.live().into_iter().find(|alloc| alloc.job.id == "cache").expect("it runs");
        let expected = if succeeds { (vec![1], 1, node_id(1)) } else { (vec![2], 1, node_id(2)) };
        assert_eq!((databases(&twins), cache.job.version, cache.node), expected);
    }
}
