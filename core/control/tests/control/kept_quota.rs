//! The quota that a service will need again: after a failure, in the next step of a rollout, or for a revert.

use model::{
    AllocTransition, ClientStatus, DeploymentStatus, Job, LimitKind, Nanos, QuotaResources, WaitReason,
};
use state::Command;
use testkit::node_id;

use crate::farm::{Farm, as_service, cpu_only, pinned};
use crate::quotas::{allow, allow_all, hold};
use crate::resizes::{application, databases, sized, submit};
use crate::returns::{BOTH, last_deployment, play, update};
use crate::reverts::{as_gang, cache, database, fail, idle, reverting, rivals, start};
use crate::servers::register;
use crate::twins::Twins;

/// The memory of one allocation of the testkit.
pub(crate) const UNIT_MB: i64 = 256;

/// Has each allocation of the first group count as so many units.
pub(crate) fn weighing(mut job: Job, units: i64) -> Job {
    job.task_groups[0].tasks[0].resources.as_mut().expect("set by the testkit").memory_mb = units * UNIT_MB;
    job
}

pub(crate) fn db(units: i64) -> Job {
    weighing(database((1, 100)), units)
}

/// Runs a job within a quota of four units.
pub(crate) fn within_quota(job: Job) -> Twins {
    let (mut twins, _) = start(job);
    allow(&mut twins.cluster, 4 * UNIT_MB);
    hold(&mut twins.cluster, "team");
    twins
}

/// Submits work that wants all of the quota that is or becomes free.
fn add_backlog(twins: &mut Twins) {
    register(&mut twins.cluster, cpu_only("rival", 8), 9_000);
}

pub(crate) fn crash(twins: &mut Twins, group: &str) {
    let alloc = twins.live().into_iter().find(|alloc| &*alloc.group == group);
    twins.end(&alloc.expect("it runs"), true);
    idle(twins);
}

#[test]
fn waiting_work_does_not_take_it_after_a_crash() {
    let others = [cpu_only("rival", 8), as_service(cpu_only("rival", 8))];
    for (job, other) in [db(3), as_gang(db(3))].iter().flat_map(|job| others.iter().map(move |it| (job, it)))
    {
        let mut twins = within_quota(job.clone());
        register(&mut twins.cluster, Job { priority: 55, ..other.clone() }, 9_000);
        crash(&mut twins, "db");
        play(&mut twins, &BOTH, 60);
        assert_eq!((databases(&twins), rivals(&twins)), (vec![0], 1));
    }
}

#[test]
fn the_queue_calls_it_held() {
    let mut twins = within_quota(db(3));
    add_backlog(&mut twins);
    crash(&mut twins, "db");
    let queue = control::queue::queues(&twins.cluster.state, twins.cluster.now);
    let reasons: Vec<_> = queue.into_values().flatten().map(|waiting| waiting.reason).collect();
    assert!(matches!(reasons[..], [WaitReason::Limit(LimitKind::HeldQuota, _)]), "{reasons:?}");
}

#[test]
fn the_rest_of_its_own_job_does_not_take_it() {
    let version = |dbs, webs| weighing(application((dbs, 100), (webs, 100), 0), 3);
    for larger in [version(1, 4), version(2, 1)] {
        let mut twins = within_quota(version(1, 1));
        submit(&mut twins, larger);
        crash(&mut twins, "db");
        play(&mut twins, &BOTH, 120);
        let live = twins.live();
        assert!(live.iter().any(|alloc| (&*alloc.group, alloc.index) == ("db", 0)));
    }
}

#[test]
fn it_is_free_once_the_instance_will_not_return() {
    let mut twins = within_quota(db(3));
    add_backlog(&mut twins);
    crash(&mut twins, "db");
    twins.stop();
    idle(&mut twins);
    assert_eq!(rivals(&twins), 4);
}

#[test]
fn two_that_a_lowered_quota_cannot_both_take_do_not_keep_each_other_out() {
    let mut twins = within_quota(db(2));
    register(&mut twins.cluster, weighing(cache((1, 100)), 2), 9_000);
    play(&mut twins, &BOTH, 20);
    crash(&mut twins, "db");
    crash(&mut twins, "cache");
    allow(&mut twins.cluster, 3 * UNIT_MB);
    play(&mut twins, &BOTH, 60);
    assert_eq!(twins.live().len(), 1);
}

#[test]
fn it_is_kept_for_a_revert_until_the_smaller_version_has_succeeded() {
    for succeeds in [true, false] {
        let mut twins = within_quota(reverting(db(3)));
        let old = twins.live();
        add_backlog(&mut twins);
        submit(&mut twins, reverting(db(1)));
        twins.end(&old[0], false);
        idle(&mut twins);
        assert_eq!(rivals(&twins), 1);

        if !succeeds {
            fail(&mut twins).expect("it is active");
        }
        play(&mut twins, &BOTH, 100);
        let (version, expected) = if succeeds { (1, 3) } else { (2, 1) };
        assert_eq!(
            (last_deployment(&twins), rivals(&twins)),
            ((version, DeploymentStatus::Successful), expected)
        );
    }
}

#[test]
fn a_larger_version_of_an_instance_that_is_down_goes_ahead_of_older_work() {
    let mut farm = Farm::new(&[1]);
    allow(&mut farm.cluster, 4 * UNIT_MB);
    hold(&mut farm.cluster, "team");
    farm.submit(db(1));
    ["a", "b", "c", "d", "e"].into_iter().for_each(|id| farm.submit(cpu_only(id, 1)));
    farm.end(&farm.live("app"), ClientStatus::Failed);
    farm.submit(db(3));
    farm.pass(Nanos::from_mins(1));

    ["a", "b"].into_iter().for_each(|id| farm.finish(id));
    farm.expect("app c", "d e");
}

#[test]
fn what_a_release_has_moved_to_another_group_is_not_kept_as_well() {
    let version = |units, webs| reverting(weighing(application((1, 100), (webs, 100), 0), units));
    let mut twins = within_quota(version(2, 1));
    let old = twins.live().into_iter().find(|alloc| &*alloc.group == "db").expect("it runs");
    submit(&mut twins, version(1, 2));
    twins.end(&old, false);
    idle(&mut twins);

    add_backlog(&mut twins);
    assert_eq!((twins.live().len(), rivals(&twins)), (4, 1));
}

#[test]
fn a_canary_does_not_take_it() {
    let mut twins = within_quota(db(3));
    crash(&mut twins, "db");
    update(&mut twins.job).canary = 1;
    twins.edit();
    play(&mut twins, &BOTH, 60);
    assert_eq!(databases(&twins), [0]);
}

#[test]
fn two_that_are_down_and_grow_do_not_keep_each_other_out() {
    let mut twins = within_quota(weighing(database((2, 100)), 2));
    twins.live().iter().for_each(|alloc| twins.end(alloc, true));
    submit(&mut twins, weighing(database((2, 100)), 3));
    play(&mut twins, &BOTH, 60);
    assert_eq!(databases(&twins), [1]);

    let mut twins = within_quota(db(2));
    register(&mut twins.cluster, weighing(cache((1, 100)), 2), 9_000);
    play(&mut twins, &BOTH, 20);
    twins.live().iter().for_each(|alloc| twins.end(alloc, true));
    submit(&mut twins, db(3));
    register(&mut twins.cluster, weighing(cache((1, 100)), 3), 9_001);
    play(&mut twins, &BOTH, 60);
    assert_eq!(twins.live().len(), 1);
}

#[test]
fn a_disk_that_can_move_keeps_it_too() {
    let migrating = |units| {
        let mut job = reverting(db(units));
        job.task_groups[0].ephemeral_disk.get_or_insert_default().migrate = true;
        job
    };
    let mut twins = within_quota(migrating(3));
    let old = twins.live();
    add_backlog(&mut twins);
    submit(&mut twins, migrating(1));
    twins.end(&old[0], false);
    crash(&mut twins, "db");
    fail(&mut twins).expect("it is active");
    play(&mut twins, &BOTH, 100);
    assert_eq!((last_deployment(&twins), rivals(&twins)), ((2, DeploymentStatus::Successful), 1));
}

#[test]
fn an_instance_keeps_it_while_its_node_is_drained() {
    let mut twins = within_quota(pinned(db(3), 1));
    add_backlog(&mut twins);
    twins.drain(node_id(1), true);
    play(&mut twins, &BOTH, 60);
    assert_eq!(databases(&twins).len(), 0);

    twins.drain(node_id(1), false);
    play(&mut twins, &BOTH, 10);
    assert_eq!((databases(&twins), rivals(&twins)), (vec![0], 1));
}

#[test]
fn a_gang_without_data_keeps_it() {
    let mut twins = within_quota(as_gang(sized("app", (4, 100))));
    add_backlog(&mut twins);
    twins.end(&twins.live()[0], true);
    play(&mut twins, &BOTH, 100);
    assert_eq!((twins.live().len(), rivals(&twins)), (4, 0));
}

#[test]
fn a_rollout_keeps_what_one_step_frees_for_the_next() {
    let version = |(count, units)| weighing(sized("app", (count, 100)), units);
    let mut renamed = version((4, 1));
    renamed.task_groups[0].name = "renamed".to_owned();
    for (old, new) in [((2, 2), version((4, 1))), ((4, 1), version((2, 2))), ((4, 1), renamed)] {
        let mut twins = within_quota(version(old));
        play(&mut twins, &BOTH, 20);
        add_backlog(&mut twins);
        submit(&mut twins, new);
        play(&mut twins, &BOTH, 200);
        assert_eq!(
            (last_deployment(&twins), rivals(&twins)),
            ((1, DeploymentStatus::Successful), 0),
            "{old:?}"
        );
    }
}

#[test]
fn a_service_shrinks_into_a_quota_that_was_lowered() {
    let kinds: [fn(Job) -> Job; 3] = [|job| job, as_gang, |job| Job { all_at_once: true, ..job }];
    for kind in kinds {
        let mut twins = within_quota(kind(weighing(sized("app", (2, 100)), 2)));
        allow(&mut twins.cluster, 2 * UNIT_MB);
        submit(&mut twins, kind(sized("app", (2, 100))));
        play(&mut twins, &BOTH, 60);
        assert_eq!(last_deployment(&twins), (1, DeploymentStatus::Successful));
    }
}

#[test]
fn a_gang_without_data_gives_it_up_when_its_deployment_has_failed() {
    let mut twins = within_quota(as_gang(sized("app", (1, 100))));
    add_backlog(&mut twins);
    let old = twins.live().into_iter().find(|alloc| alloc.job.id == "app").expect("it runs");
    twins.edit();
    twins.end(&old, false);
    let new = twins.live().into_iter().find(|alloc| alloc.job.id == "app").expect("it is replaced");
    twins.end(&new, true);
    fail(&mut twins).expect("it is active");
    idle(&mut twins);
    assert_eq!(rivals(&twins), 4);
}

#[test]
fn a_service_that_was_stopped_has_given_it_up() {
    let mut twins = within_quota(sized("app", (4, 100)));
    play(&mut twins, &BOTH, 20);
    twins.stop();
    play(&mut twins, &BOTH, 20);
    submit(&mut twins, pinned(sized("app", (4, 100)), 9));
    add_backlog(&mut twins);
    assert_eq!(rivals(&twins), 4);
}

#[test]
fn a_group_grows_into_what_another_frees_at_a_full_quota() {
    let version = |db, web| {
        let mut job = weighing(application((1, 100), (3, 100), 0), db);
        job.task_groups.reverse();
        job = weighing(job, web);
        update(&mut job).max_parallel = 3;
        job
    };
    let (mut twins, _) = start(version(1, 2));
    play(&mut twins, &BOTH, 20);
    allow(&mut twins.cluster, 7 * UNIT_MB);
    hold(&mut twins.cluster, "team");
    submit(&mut twins, version(4, 1));
    play(&mut twins, &BOTH, 120);
    assert_eq!(last_deployment(&twins), (1, DeploymentStatus::Successful));
}

#[test]
fn nothing_is_kept_beyond_what_a_lowered_quota_could_take_back() {
    let two = || weighing(database((2, 100)), 2);
    for (job, units, left) in [(db(3), 2, 2), (two(), 3, 1), (as_gang(two()), 3, 3)] {
        let mut twins = within_quota(job);
        allow(&mut twins.cluster, units * UNIT_MB);
        twins.live().iter().for_each(|alloc| twins.end(alloc, true));
        add_backlog(&mut twins);
        play(&mut twins, &BOTH, 60);
        assert_eq!(rivals(&twins), left, "{units} units");
    }
}

#[test]
fn a_gang_that_is_forced_to_restart_after_its_deployment_has_failed_keeps_it() {
    let mut twins = within_quota(as_gang(sized("app", (2, 100))));
    let old = twins.live();
    twins.edit();
    old.iter().for_each(|alloc| twins.end(alloc, false));
    let new = twins.live();
    fail(&mut twins).expect("it is active");
    twins.end(&new[0], true);
    let down = |twins: &Twins| {
        let state = &twins.cluster.state;
        state.down_instances(state.job(&twins.key()).expect("it is registered")).len()
    };
    assert_eq!(down(&twins), 0);

    // It finds no node, so that it stays down.
    BOTH.into_iter().for_each(|number| twins.drain(node_id(number), true));
    let transition = AllocTransition { force_reschedule: Some(true), ..AllocTransition::default() };
    let transitions = vec![(new[0].id, transition)];
    twins.cluster.commit(Command::SetAllocTransitions { transitions, evals: Vec::new() });
    assert_eq!(down(&twins), 2);
}

#[test]
fn a_version_that_could_not_be_reverted_above_a_lowered_quota_waits() {
    for job in [db(3), as_gang(db(3)), sized("app", (3, 100))] {
        let mut twins = within_quota(reverting(job));
        play(&mut twins, &BOTH, 20);
        let ids = |twins: &Twins| Vec::from_iter(twins.live().iter().map(|alloc| alloc.id));
        let before = ids(&twins);
        allow(&mut twins.cluster, 2 * UNIT_MB);
        twins.edit();
        play(&mut twins, &BOTH, 60);
        assert_eq!(ids(&twins), before);

        twins.drain(node_id(1), true);
        play(&mut twins, &BOTH, 120);
        assert_eq!(Vec::from_iter(twins.live().iter().map(|alloc| alloc.job.version)), vec![0; before.len()]);

        allow(&mut twins.cluster, 3 * UNIT_MB);
        play(&mut twins, &BOTH, 120);
        assert_eq!(last_deployment(&twins), (1, DeploymentStatus::Successful));
    }
}

#[test]
fn a_revert_passes_a_quota_that_was_lowered_meanwhile() {
    let mut twins = within_quota(reverting(db(3)));
    let old = twins.live();
    twins.edit();
    twins.end(&old[0], false);
    allow(&mut twins.cluster, 2 * UNIT_MB);
    fail(&mut twins).expect("it is active");
    play(&mut twins, &BOTH, 100);
    assert_eq!(last_deployment(&twins), (2, DeploymentStatus::Successful));
}

#[test]
fn a_rollout_that_fits_only_in_larger_steps_says_so() {
    let version = |(db_units, db_mhz), (web_units, web_mhz), max_parallel| {
        let mut job = weighing(application((1, db_mhz), (3, web_mhz), 0), db_units);
        job.task_groups.reverse();
        update(&mut job).max_parallel = max_parallel;
        weighing(job, web_units)
    };
    let blames_steps = |twins: &Twins| {
        let key = twins.key();
        let evals = twins.cluster.state.evals_of_job(&key).filter(|eval| !eval.failed.is_empty());
        let last = evals.max_by_key(|eval| eval.modify_index).expect("it waits");
        last.failed.values().all(|metric| metric.pass.quota_exhausted[0].contains("max_parallel"))
    };
    let (mut twins, _) = start(version((1, 700), (2, 100), 1));
    play(&mut twins, &BOTH, 20);
    allow_all(
        &mut twins.cluster,
        QuotaResources { cpu: 1_000, memory_mb: 7 * UNIT_MB, ..QuotaResources::default() },
    );
    hold(&mut twins.cluster, "team");

    for (db_units, is_to_blame) in [(5, false), (4, true)] {
        submit(&mut twins, version((db_units, 400), (1, 200), 1));
        play(&mut twins, &BOTH, 20);
        assert_eq!(Vec::from_iter(twins.live().iter().map(|alloc| alloc.job.version)), [0; 4]);
        assert_eq!(blames_steps(&twins), is_to_blame);
    }

    submit(&mut twins, version((4, 400), (1, 200), 3));
    play(&mut twins, &BOTH, 60);
    assert_eq!(last_deployment(&twins), (3, DeploymentStatus::Successful));
}

#[test]
fn a_revert_to_an_older_stable_version_passes_a_lowered_quota() {
    let mut twins = within_quota(db(3));
    twins.edit();
    play(&mut twins, &BOTH, 60);
    allow(&mut twins.cluster, 2 * UNIT_MB);
    submit(&mut twins, db(3));
    play(&mut twins, &BOTH, 60);
    assert_eq!(last_deployment(&twins), (2, DeploymentStatus::Successful));
}

#[test]
fn a_failed_instance_without_data_keeps_it_until_it_is_rescheduled() {
    let mut twins = within_quota(sized("app", (4, 100)));
    play(&mut twins, &BOTH, 20);
    add_backlog(&mut twins);
    twins.live().iter().for_each(|alloc| twins.end(alloc, true));
    play(&mut twins, &BOTH, 100);
    assert_eq!((twins.live().len(), rivals(&twins)), (4, 0));

    twins.live().iter().for_each(|alloc| twins.end(alloc, true));
    submit(&mut twins, sized("app", (1, 100)));
    play(&mut twins, &BOTH, 100);
    assert_eq!(rivals(&twins), 3);
}

#[test]
fn a_failed_instance_keeps_it_beside_a_canary() {
    let mut twins = within_quota(sized("app", (3, 100)));
    play(&mut twins, &BOTH, 20);
    let old = twins.live();
    update(&mut twins.job).canary = 1;
    twins.edit();
    add_backlog(&mut twins);
    twins.end(&old[0], true);
    play(&mut twins, &BOTH, 100);
    assert_eq!((twins.live().len(), rivals(&twins)), (4, 0));
}
