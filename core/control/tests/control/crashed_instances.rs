//! The room of an instance that has ended and will start again at its data, on a node of 4,000 MHz that other jobs want too.

use std::sync::Arc;

use model::{Alloc, Gang, Job, Nanos, QueueConfig, Reschedule, SchedulerConfig};
use state::Command;
use testkit::node_id;

use crate::farm::{pinned, with_cpu};
use crate::resizes::{add_rival, application, databases, set_paused, sized, submit};
use crate::returns::{BOTH, play};
use crate::reverts::{as_gang, cache, database, fail, idle, let_services_evict, reverting, rivals, start};
use crate::servers::register;
use crate::twins::Twins;

fn live_of(twins: &Twins, job: &str) -> Vec<Arc<Alloc>> {
    twins.live().into_iter().filter(|alloc| alloc.job.id == job).collect()
}

/// Fails the first instance of `db` while batch work waits for its node.
fn crashed(job: Job) -> Twins {
    let (mut twins, originals) = start(job);
    add_rival(&mut twins);
    twins.end(originals.iter().find(|alloc| &*alloc.group == "db").expect("it runs"), true);
    idle(&mut twins);
    twins
}

#[test]
fn waiting_work_does_not_take_it_during_the_reschedule_delay() {
    for (job, count) in
        [(database((1, 3_600)), 1), (database((2, 1_800)), 2), (as_gang(database((2, 1_800))), 2)]
    {
        let mut twins = crashed(job);
        play(&mut twins, &BOTH, 60);
        assert_eq!((databases(&twins), rivals(&twins)), (vec![0; count], 1));
    }
}

#[test]
fn waiting_work_does_not_take_it_from_a_service_that_has_exited() {
    for job in [database((1, 3_600)), as_gang(database((1, 3_600)))] {
        let (mut twins, originals) = start(job);
        register(&mut twins.cluster, pinned(Job { priority: 90, ..sized("waiting", (1, 3_000)) }, 1), 9_000);
        twins.end(&originals[0], false);
        play(&mut twins, &BOTH, 10);
        assert_eq!(databases(&twins), [0]);
    }
}

#[test]
fn a_release_that_crashes_leaves_it_to_the_next_version() {
    for job in [database((1, 3_600)), as_gang(database((1, 3_600)))] {
        let (mut twins, old) = start(job);
        add_rival(&mut twins);
        twins.edit();
        twins.end(&old[0], false);
        twins.end(&live_of(&twins, "app")[0], true);
        fail(&mut twins).expect("it is active");
        play(&mut twins, &BOTH, 60);

        twins.edit();
        play(&mut twins, &BOTH, 60);
        assert_eq!(databases(&twins), [2]);
    }
}

#[test]
fn another_group_of_its_job_does_not_take_it() {
    for is_gang in [false, true] {
        let version = |webs| {
            let mut job = application((1, 3_000), (webs, 900), 0);
            job.task_groups[0].gang = is_gang.then(Gang::default);
            job.task_groups.reverse();
            pinned(job, 1)
        };
        let (mut twins, originals) = start(version(1));
        submit(&mut twins, version(3));
        twins.end(originals.iter().find(|alloc| &*alloc.group == "db").expect("it runs"), true);
        play(&mut twins, &BOTH, 120);
        assert_eq!(databases(&twins).len(), 1, "gang: {is_gang}");
    }
}

#[test]
fn it_is_free_once_a_new_version_rules_the_node_out() {
    let mut twins = crashed(database((1, 3_600)));
    submit(&mut twins, pinned(database((1, 3_600)), 3));
    idle(&mut twins);
    assert_eq!(rivals(&twins), 8);
}

#[test]
fn an_instance_that_grows_at_its_own_disk_does_not_take_it() {
    for (count, old, new) in [(1, 900, 2_500), (2, 900, 1_500), (2, 900, 1_100)] {
        let (mut twins, originals) = start(database((1, 2_000)));
        register(&mut twins.cluster, pinned(cache((count, old)), 1), 9_000);
        play(&mut twins, &BOTH, 20);
        twins.end(&originals[0], true);
        register(&mut twins.cluster, pinned(cache((count, new)), 1), 9_001);
        play(&mut twins, &BOTH, 60);
        assert_eq!(databases(&twins), [0], "{count}×{new}");
    }
}

#[test]
fn it_keeps_the_room_that_it_had_while_its_own_growth_is_paused() {
    let (mut twins, originals) = start(database((2, 750)));
    register(&mut twins.cluster, pinned(cache((1, 2_000)), 1), 9_000);
    play(&mut twins, &BOTH, 20);
    submit(&mut twins, database((2, 800)));
    set_paused(&mut twins, true);
    twins.end(&originals[0], false);
    twins.end(&originals[1], true);

    register(&mut twins.cluster, pinned(cache((1, 2_600)), 1), 9_001);
    play(&mut twins, &BOTH, 60);
    assert_eq!(databases(&twins), [1, 0]);
}

#[test]
fn a_gang_keeps_it_while_another_group_of_its_job_waits_for_room() {
    let mut job = as_gang(application((2, 1_800), (1, 9_000), 0));
    job.task_groups[1].update = None;
    let mut twins = crashed(job);
    play(&mut twins, &BOTH, 60);
    assert_eq!(databases(&twins), [0, 0]);
}

#[test]
fn two_that_swap_their_nodes_do_not_keep_each_other_out() {
    let (mut twins, _) = start(pinned(database((1, 3_000)), 1));
    register(&mut twins.cluster, pinned(cache((1, 3_000)), 2), 9_000);
    play(&mut twins, &BOTH, 20);
    twins.live().iter().for_each(|alloc| twins.end(alloc, true));

    submit(&mut twins, pinned(database((1, 3_000)), 2));
    register(&mut twins.cluster, pinned(cache((1, 3_000)), 1), 9_001);
    play(&mut twins, &BOTH, 60);
    assert_eq!(["cache", "app"].map(|job| live_of(&twins, job)[0].node), BOTH.map(node_id));
}

#[test]
fn it_expires_under_a_failed_deployment() {
    let (mut twins, old) = start(database((1, 3_600)));
    let mut config = SchedulerConfig::clone(&twins.cluster.state.config);
    config.queue = Some(QueueConfig { hold_limit: Nanos::from_mins(5), ..config.queue().clone() });
    twins.cluster.commit(Command::SetSchedulerConfig { config: Box::new(config), cas: None });
    add_rival(&mut twins);
    twins.edit();
    twins.end(&old[0], false);
    twins.end(&live_of(&twins, "app")[0], true);
    fail(&mut twins).expect("it is active");

    play(&mut twins, &BOTH, 240);
    assert_eq!(rivals(&twins), 1);
    play(&mut twins, &BOTH, 120);
    assert_eq!(rivals(&twins), 8);
}

#[test]
fn it_is_free_once_the_instance_will_not_return() {
    let mut twins = crashed(database((1, 3_600)));
    twins.stop();
    idle(&mut twins);
    assert_eq!(rivals(&twins), 8);

    let mut twins = crashed(database((1, 3_600)));
    submit(&mut twins, database((0, 3_600)));
    idle(&mut twins);
    assert_eq!(rivals(&twins), 8);

    let mut once = database((1, 3_600));
    once.task_groups[0].reschedule =
        Some(Reschedule { delay: Nanos::from_secs(30), ..Reschedule::default() });
    assert_eq!(rivals(&crashed(once.clone())), 8);
    once = as_gang(once);
    assert_eq!(rivals(&crashed(once)), 8);
}

#[test]
fn a_disk_that_can_move_keeps_no_room() {
    let mut job = database((1, 3_600));
    job.task_groups[0].ephemeral_disk.get_or_insert_default().migrate = true;
    assert_eq!(rivals(&crashed(job)), 8);
}

#[test]
fn work_that_may_evict_the_instance_takes_it_if_it_finds_no_other() {
    let mut twins = crashed(database((1, 3_600)));
    let_services_evict(&mut twins);
    let urgent = |id| Job { priority: 90, ..sized(id, (1, 3_000)) };
    register(&mut twins.cluster, urgent("first"), 9_001);
    register(&mut twins.cluster, urgent("second"), 9_002);
    assert_eq!(
        ["first", "second"].map(|job| live_of(&twins, job)[0].node),
        BOTH.map(|node| node_id(3 - node))
    );
}

#[test]
fn such_work_takes_the_room_of_a_job_in_the_queue_first() {
    let (mut twins, originals) = start(database((1, 3_600)));
    twins.end(&originals[0], true);
    let_services_evict(&mut twins);
    let batch = |id, mhz| with_cpu(pinned(testkit::batch_job(id), 2), mhz);
    register(&mut twins.cluster, batch("small", 500), 9_001);
    register(&mut twins.cluster, batch("large", 3_800), 9_002);
    idle(&mut twins);
    assert!(twins.cluster.state.holds().any(|held| held.job.id == "large"));

    register(&mut twins.cluster, Job { priority: 90, ..sized("urgent", (1, 3_000)) }, 9_003);
    assert_eq!(live_of(&twins, "urgent")[0].node, node_id(2));
}

#[test]
fn it_is_held_once_however_many_reasons_there_are() {
    for is_gang in [false, true] {
        let version = |mhz| {
            let job = reverting(database((2, mhz)));
            if is_gang { as_gang(job) } else { job }
        };
        let (mut twins, _) = start(version(800));
        submit(&mut twins, version(600));
        for alloc in Arc::clone(&twins.cluster.state).allocs().filter(|alloc| alloc.is_terminal()) {
            twins.end(alloc, false);
        }
        let new = twins.live().into_iter().find(|alloc| alloc.job.version == 1).expect("it is placed");
        twins.end(&new, true);
        for alloc in Arc::clone(&twins.cluster.state).allocs().filter(|alloc| alloc.desired.is_terminal()) {
            twins.end(alloc, false);
        }
        idle(&mut twins);

        add_rival(&mut twins);
        assert_eq!(rivals(&twins), 6, "gang: {is_gang}");
    }
}
