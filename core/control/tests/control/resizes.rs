//! Rollouts that change the size of instances on a node of 4,000 MHz that is nearly full.

use control::request::{pause_deployment, promote_deployment};
use model::{
    Constraint, DeploymentStatus, EphemeralDisk, Job, Nanos, QueueConfig, SchedulerConfig, TaskGroup,
};
use state::Command;
use testkit::{eval_id, node_id};

use crate::cluster::Cluster;
use crate::farm::{pinned, with_cpu};
use crate::reference::{Random, seeds};
use crate::returns::{BOTH, last_deployment, play, start};
use crate::servers::{add_node, counted, register};
use crate::twins::Twins;

/// A service of one group, with this many instances of so many MHz.
pub(crate) fn sized(id: &str, (count, mhz): (i64, i64)) -> Job {
    with_cpu(counted(id, count), mhz)
}

/// A service with a sticky group `db` and a group `web`.
pub(crate) fn application(db: (i64, i64), web: (i64, i64), canaries: i64) -> Job {
    let group =
        |name: &str, size| TaskGroup { name: name.to_owned(), ..sized("app", size).task_groups[0].clone() };
    let (mut db, mut web) = (group("db", db), group("web", web));
    db.ephemeral_disk = Some(EphemeralDisk { sticky: true, migrate: false, size_mb: 300 });
    web.update.as_mut().expect("a job of the testkit has one").canary = canaries;
    Job { task_groups: vec![db, web].into(), ..counted("app", 1) }
}

pub(crate) fn submit(twins: &mut Twins, job: Job) {
    twins.job = job;
    twins.submit();
}

/// Returns the version of each instance of `db`, all of which have to be on the first node.
#[track_caller]
pub(crate) fn databases(twins: &Twins) -> Vec<u64> {
    let mut live = twins.live();
    live.retain(|alloc| &*alloc.group == "db");
    assert!(
        live.iter().all(|alloc| alloc.node == node_id(1)),
        "one has left its disk: {}",
        twins.cluster.show("app")
    );
    live.iter().map(|alloc| alloc.job.version).collect()
}

pub(crate) fn set_paused(twins: &mut Twins, is_paused: bool) {
    let state = &twins.cluster.state;
    let deployment = state.latest_deployment(&twins.key()).expect("a deployment");
    if is_paused != (deployment.status == DeploymentStatus::Paused) {
        let command =
            pause_deployment(state, twins.cluster.now, deployment.id, is_paused, eval_id(state.index));
        twins.cluster.commit(command.expect("it is active"));
    }
}

pub(crate) fn promote(twins: &mut Twins) {
    let state = &twins.cluster.state;
    let id = state.latest_deployment(&twins.key()).expect("a deployment").id;
    let command = promote_deployment(state, twins.cluster.now, id, None, eval_id(state.index));
    twins.cluster.commit(command.expect("its canary is healthy"));
}

#[test]
fn more_but_smaller_instances_replace_the_old_ones_one_at_a_time() {
    for (old, new) in [((2, 1_900), (4, 950)), ((3, 1_300), (4, 950)), ((4, 1_900), (4, 950))] {
        let mut twins = Twins { cluster: Cluster::new(1), job: sized("app", old) };
        add_node(&mut twins.cluster, 1);
        twins.submit();
        play(&mut twins, &[1], 10);

        submit(&mut twins, sized("app", new));
        let stopping = twins.cluster.state.allocs().filter(|alloc| alloc.desired.is_terminal());
        assert_eq!(stopping.count(), 1, "{old:?}");
        play(&mut twins, &[1], 120);
        assert_eq!(
            (twins.live().len(), last_deployment(&twins)),
            (4, (1, DeploymentStatus::Successful)),
            "{old:?}"
        );
    }
}

#[test]
fn missing_instances_hold_back_an_update_that_frees_nothing_for_them() {
    let mut twins = Twins { cluster: Cluster::new(1), job: sized("app", (4, 1_900)) };
    add_node(&mut twins.cluster, 1);
    twins.submit();
    play(&mut twins, &[1], 10);

    let resources = twins.job.task_groups[0].tasks[0].resources.as_mut().expect("set by the testkit");
    resources.memory_mb -= 1;
    twins.edit();
    play(&mut twins, &[1], 60);
    assert_eq!(Vec::from_iter(twins.live().iter().map(|alloc| alloc.job.version)), [0, 0]);
}

#[test]
fn a_database_waits_beyond_its_deadline_for_a_promotion_that_frees_its_room() {
    let (mut twins, _) = start(application((2, 1_100), (1, 1_200), 1));
    submit(&mut twins, application((2, 1_500), (1, 600), 1));
    play(&mut twins, &BOTH, 700);
    assert_eq!((databases(&twins), last_deployment(&twins)), (vec![1, 0], (1, DeploymentStatus::Running)));

    promote(&mut twins);
    play(&mut twins, &BOTH, 60);
    assert_eq!((databases(&twins), last_deployment(&twins)), (vec![1, 1], (1, DeploymentStatus::Successful)));
}

#[test]
fn no_other_job_takes_the_room_that_it_waits_for() {
    let (mut twins, _) = start(application((1, 1_500), (1, 1_500), 1));
    submit(&mut twins, application((1, 3_400), (1, 500), 1));
    play(&mut twins, &BOTH, 60);
    register(&mut twins.cluster, sized("other", (2, 800)), 9_000);
    twins.cluster.pass(Nanos::from_secs(1));

    promote(&mut twins);
    play(&mut twins, &BOTH, 60);
    assert_eq!(databases(&twins), [1]);
}

#[test]
fn canaries_of_a_sticky_group_that_fit_nowhere_fail_the_deployment() {
    let (mut twins, _) = start(application((2, 1_000), (1, 500), 1));
    let mut job = application((2, 3_000), (1, 600), 1);
    job.task_groups[0].update.as_mut().expect("a job of the testkit has one").canary = 2;
    submit(&mut twins, job);
    play(&mut twins, &BOTH, 700);
    assert_eq!(last_deployment(&twins), (1, DeploymentStatus::Failed));
}

#[test]
fn no_instance_is_added_in_the_room_of_an_old_one_before_the_first_new_one_is_healthy() {
    let mut twins = Twins { cluster: Cluster::new(1), job: sized("app", (2, 1_900)) };
    add_node(&mut twins.cluster, 1);
    twins.submit();
    play(&mut twins, &[1], 10);
    submit(&mut twins, sized("app", (4, 950)));

    let old = twins.cluster.state.allocs().find(|alloc| alloc.desired.is_terminal()).cloned().unwrap();
    twins.end(&old, false);
    for is_paused in [false, true] {
        set_paused(&mut twins, is_paused);
        twins.submit();
        assert_eq!(twins.live().len(), 2);
    }
}

#[test]
fn the_hold_on_a_databases_room_expires_for_good() {
    let (mut twins, _) = start(application((1, 1_500), (1, 1_500), 1));
    submit(&mut twins, application((1, 3_400), (1, 500), 1));
    play(&mut twins, &BOTH, 60);
    assert_eq!(twins.cluster.state.holds().count(), 1);

    let mut config = SchedulerConfig::clone(&twins.cluster.state.config);
    config.queue = Some(QueueConfig { hold_limit: Nanos::from_mins(2), ..config.queue().clone() });
    twins.cluster.commit(Command::SetSchedulerConfig { config: Box::new(config), cas: None });
    play(&mut twins, &BOTH, 120);
    for _ in 0..10 {
        play(&mut twins, &BOTH, 15);
        assert_eq!(twins.cluster.state.holds().count(), 0);
    }
}

/// Plays a generated release, and describes it if it fails or leaves a disk behind. Each version has room if `db` has the first
/// node and `web` the second. Another job wants all that becomes free on the first.
fn release(seed: u64) -> Result<(), String> {
    let mut random = Random(seed);
    let mut split = |most: u64, instances: u64| {
        let count = random.up_to(instances);
        (count.cast_signed(), (100 * random.up_to(most / 100 / count)).cast_signed())
    };
    let (old_db, old_web) = (split(1_900, 2), split(1_900, 4));
    let (new_web, db_mhz) = (split(3_800, 4), split(3_800 / old_db.0.cast_unsigned(), 1).1);
    let (canaries, pauses) = (i64::from(random.up_to(2) == 1), random.up_to(3) == 1);

    let (mut twins, _) = start(application(old_db, old_web, canaries));
    let mut job = application((old_db.0, db_mhz), new_web, canaries);
    job.task_groups
        .iter_mut()
        .for_each(|group| group.tasks[0].env.extend([("V".to_owned(), "2".to_owned())]));
    submit(&mut twins, job);
    set_paused(&mut twins, pauses);
    add_rival(&mut twins);
    play(&mut twins, &BOTH, 40);
    if pauses {
        set_paused(&mut twins, false);
        play(&mut twins, &BOTH, 40);
    }
    if canaries > 0 {
        promote(&mut twins);
    }
    play(&mut twins, &BOTH, 100);

    let has_moved = twins.live().iter().any(|alloc| &*alloc.group == "db" && alloc.node != node_id(1));
    match last_deployment(&twins) {
        (1, DeploymentStatus::Successful) if !has_moved => Ok(()),
        ending => Err(format!(
            "seed {seed}: {old_db:?} and {old_web:?} to {db_mhz} and {new_web:?}, {canaries} canaries: {ending:?}, moved: {has_moved}"
        )),
    }
}

#[test]
fn generated_releases_end_and_keep_every_disk() {
    let failed: Vec<_> = seeds().filter_map(|seed| release(seed).err()).collect();
    assert!(failed.is_empty(), "{}", failed.join("\n"));
}

#[test]
fn instances_beside_a_growing_database_are_replaced_when_the_others_have_made_room() {
    for web in [(5, 350), (10, 350)] {
        let (mut twins, _) = start(application((1, 1_500), (2, 1_200), 0));
        submit(&mut twins, application((1, 1_500), (5, 1_200), 0));
        play(&mut twins, &BOTH, 60);

        submit(&mut twins, application((1, 3_700), web, 0));
        play(&mut twins, &BOTH, 200);
        let ending = (databases(&twins), last_deployment(&twins));
        assert_eq!(ending, (vec![2], (2, DeploymentStatus::Successful)), "{}", twins.cluster.show("app"));
    }
}

#[test]
fn nothing_is_held_on_a_node_that_the_new_version_excludes() {
    let (mut twins, _) = start(application((2, 500), (1, 500), 1));
    submit(&mut twins, pinned(application((2, 1_500), (1, 400), 1), 2));
    assert_eq!((twins.live().len(), twins.cluster.state.holds().count()), (4, 0));
}

#[test]
fn the_instance_itself_does_not_exclude_its_node() {
    let apart = |mut job: Job| {
        let rule = Constraint {
            operand: "distinct_hosts".into(),
            rtarget: "true".to_owned(),
            ..Constraint::default()
        };
        job.task_groups[0].constraints.push(rule);
        job
    };
    let (mut twins, _) = start(apart(application((1, 1_500), (1, 1_500), 1)));
    submit(&mut twins, apart(application((1, 3_400), (1, 500), 1)));
    assert_eq!(twins.cluster.state.holds().count(), 1);
}

#[test]
fn other_jobs_use_as_much_free_room_as_the_shrinking_group_will_return() {
    for canaries in [0, 1] {
        let (mut twins, _) = start(application((1, 1_200), (2, 1_000), canaries));
        submit(&mut twins, application((1, 2_400), (2, 400), canaries));
        set_paused(&mut twins, true);
        play(&mut twins, &BOTH, 60);
        register(&mut twins.cluster, pinned(sized("other", (1, 400)), 1), 9_000);
        assert!(twins.live().iter().any(|alloc| alloc.job.id == "other"), "{canaries} canaries");

        set_paused(&mut twins, false);
        if canaries > 0 {
            promote(&mut twins);
        }
        play(&mut twins, &BOTH, 100);
        assert_eq!(databases(&twins), [1]);
    }
}

#[test]
fn instances_with_data_do_not_take_the_room_of_one_that_works() {
    let sticky = |size| {
        let mut job = sized("app", size);
        job.task_groups[0].ephemeral_disk =
            Some(EphemeralDisk { sticky: true, migrate: false, size_mb: 300 });
        job
    };
    let mut twins = Twins { cluster: Cluster::new(1), job: sticky((2, 2_400)) };
    add_node(&mut twins.cluster, 1);
    twins.submit();
    play(&mut twins, &[1], 10);

    submit(&mut twins, sticky((2, 1_900)));
    assert_eq!(Vec::from_iter(twins.live().iter().map(|alloc| alloc.job.version)), [0]);
}

/// Submits batch work that wants all that is or becomes free on the first node.
pub(crate) fn add_rival(twins: &mut Twins) {
    let mut rival = pinned(testkit::batch_job("rival"), 1);
    rival.task_groups[0].count = 8;
    register(&mut twins.cluster, with_cpu(rival, 400), 9_000);
}

#[test]
fn a_hold_leaves_the_crashed_service_of_another_job_its_room() {
    let (mut twins, _) = start(application((1, 1_000), (4, 450), 0));
    register(&mut twins.cluster, pinned(sized("other", (1, 1_000)), 1), 9_000);
    play(&mut twins, &BOTH, 10);
    // Not all of `web` can stay beside the two.
    submit(&mut twins, application((1, 2_800), (4, 400), 0));
    set_paused(&mut twins, true);
    play(&mut twins, &BOTH, 10);

    let other = |twins: &Twins| twins.live().into_iter().find(|alloc| alloc.job.id == "other");
    twins.end(&other(&twins).expect("it has room"), true);
    play(&mut twins, &BOTH, 120);
    assert!(other(&twins).is_some(), "{}", twins.cluster.show("other"));
}
