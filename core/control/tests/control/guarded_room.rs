//! The room of an instance that waits for the node with its data, in a cluster whose holds are off.

use control::explain::{Subject, explain};
use model::{AllocUpdate, ClientStatus, Job, Nanos, NodeId, Update};
use testkit::{big_node, with_gpus};

use crate::farm::{Farm, as_service, cpu_only, gpu_job, pinned};
use crate::servers::{register, stop};

fn database(cards: u64) -> Job {
    let mut job = as_service(gpu_job("db", 1, cards));
    job.task_groups[0].ephemeral_disk.get_or_insert_default().sticky = true;
    job
}

/// The first of two nodes has five cards: `db` has one, `slow` two, and `web` none.
fn crowded() -> (Farm, NodeId) {
    let mut farm = Farm::new(&[5]);
    farm.configure_queue(|queue| queue.holds = false);
    farm.submit(database(1));
    farm.submit(gpu_job("slow", 1, 2));
    farm.submit(pinned(as_service(cpu_only("web", 1)), 1));
    let home = farm.live("db")[0].node;
    farm.add_node(with_gpus(big_node(2), 5));
    (farm, home)
}

/// Has `db` grow to the whole node while `slow` is stopping, since no client obeys yet.
fn begin_wait(farm: &mut Farm) {
    stop(&mut farm.cluster, "slow", 100);
    register(&mut farm.cluster, database(5), 101);
}

#[track_caller]
fn assert_returns(farm: &mut Farm, home: NodeId) {
    farm.obey();
    farm.pass(Nanos::from_mins(1));
    let live = farm.live("db");
    assert_eq!(live.iter().map(|alloc| alloc.node).collect::<Vec<_>>(), [home]);
    assert!(live[0].job.version > 0);
}

#[test]
fn no_later_work_takes_it() {
    let late = pinned(gpu_job("late", 1, 1), 1);
    let grown = Job { priority: 10, ..pinned(as_service(gpu_job("web", 1, 1)), 1) };
    for rival in [late.clone(), Job { priority: 90, ..late }, grown] {
        let (mut farm, home) = crowded();
        begin_wait(&mut farm);
        register(&mut farm.cluster, rival, 102);
        assert_returns(&mut farm, home);
    }
}

#[test]
fn no_job_that_has_waited_longer_takes_it() {
    let (mut farm, home) = crowded();
    farm.submit(pinned(gpu_job("old", 1, 3), 1));
    begin_wait(&mut farm);
    assert_returns(&mut farm, home);
}

#[test]
fn it_outlasts_a_new_version() {
    let (mut farm, home) = crowded();
    begin_wait(&mut farm);
    register(&mut farm.cluster, pinned(gpu_job("late", 1, 1), 1), 102);
    register(&mut farm.cluster, Job { priority: 51, ..database(5) }, 103);
    assert_returns(&mut farm, home);
}

#[test]
fn the_wait_is_explained_and_its_hold_ends_with_it() {
    let (mut farm, home) = crowded();
    let slow = farm.live("slow");
    let awaited = |farm: &Farm| {
        let answer = explain(&farm.cluster.state, &Subject::Job(database(1).key()), None).unwrap();
        answer.groups[0].explained.awaited_home
    };
    begin_wait(&mut farm);
    assert_eq!((awaited(&farm), farm.cluster.state.holds().count()), (Some(home), 1));

    farm.end(&slow, ClientStatus::Complete);
    assert_eq!((awaited(&farm), farm.cluster.state.holds().count()), (None, 0));
}

#[test]
fn a_replacement_that_passes_a_hold_of_the_queue_leaves_it_alone() {
    let (mut farm, home) = crowded();
    farm.configure_queue(|queue| queue.holds = true);
    farm.submit(pinned(gpu_job("old", 1, 4), 1));
    begin_wait(&mut farm);
    register(&mut farm.cluster, pinned(as_service(gpu_job("web", 1, 1)), 1), 102);
    assert_returns(&mut farm, home);
}

/// Returns `db` with `auto_revert`, and so many instances that are updated together.
fn reverting(count: i64, cards: u64) -> Job {
    let update = testkit::job("db").task_groups[0].update.clone().expect("a job of the testkit has one");
    let mut job = database(cards);
    job.task_groups[0].count = count;
    job.task_groups[0].update = Some(Update { auto_revert: true, max_parallel: count, ..update });
    job
}

fn deploy(farm: &mut Farm, job: Job) {
    farm.submit(job);
    for alloc in farm.live("db") {
        let healthy = Some((true, farm.cluster.now));
        farm.send(
            alloc.node,
            vec![AllocUpdate { healthy, ..testkit::update(alloc.id, ClientStatus::Running) }],
        );
    }
    farm.pass(Nanos::from_secs(5));
}

/// Begins a release that stays without a verdict.
fn release(farm: &mut Farm, mut job: Job) {
    job.task_groups[0].tasks[0].env.insert("V".to_owned(), "2".to_owned());
    farm.submit(job);
    farm.pass(Nanos::from_secs(5));
    assert!(farm.cluster.state.holds().any(|held| held.guards_data()));
}

#[test]
fn a_release_of_the_same_size_keeps_no_second_set_of_cards() {
    let mut farm = Farm::new(&[4]);
    farm.submit(gpu_job("early", 1, 2));
    deploy(&mut farm, reverting(1, 2));
    release(&mut farm, reverting(1, 2));

    farm.finish("early");
    farm.pass(Nanos::from_secs(30));
    farm.submit(gpu_job("late", 1, 2));
    assert_eq!(farm.running(), "db late");
}

#[test]
fn it_does_not_cost_a_waiting_job_its_hold() {
    let mut farm = Farm::new(&[4]);
    deploy(&mut farm, reverting(1, 1));
    farm.submit_singles("small", 3, |job| job);
    farm.submit(gpu_job("large", 1, 3));
    release(&mut farm, reverting(1, 1));

    farm.finish("small1");
    farm.submit(gpu_job("late", 1, 1));
    farm.expect("db small2 small3", "large(1) late");
}

#[test]
fn urgent_work_takes_the_room_of_no_more_reverts_than_it_must() {
    let mut farm = Farm::new(&[2, 2]);
    farm.configure(|config| config.preemption.batch = true);
    deploy(&mut farm, reverting(2, 2));
    farm.add_node(with_gpus(big_node(3), 1));
    farm.submit(Job { priority: 10, ..gpu_job("filler", 1, 1) });
    release(&mut farm, reverting(2, 1));

    farm.submit(Job { priority: 90, ..gpu_job("urgent", 2, 1) });
    assert!(farm.live("urgent").iter().any(|alloc| alloc.node == testkit::node_id(3)));
    assert_eq!(farm.live("urgent").len(), 2);
}

#[test]
fn all_cards_that_a_revert_needs_are_held() {
    let mut farm = Farm::new(&[5]);
    deploy(&mut farm, reverting(2, 2));
    farm.submit(gpu_job("rival", 4, 1));

    farm.submit(reverting(2, 1));
    farm.pass(Nanos::from_secs(30));
    assert_eq!(farm.running(), "db×2 rival");
}

#[test]
fn a_smaller_version_does_not_cost_a_waiting_job_its_hold() {
    let mut farm = Farm::new(&[5]);
    deploy(&mut farm, reverting(1, 2));
    farm.submit(gpu_job("small", 1, 2));
    farm.submit(gpu_job("large", 1, 3));
    release(&mut farm, reverting(1, 1));

    farm.submit(gpu_job("late", 1, 1));
    farm.expect("db small", "large(1) late");
}

#[test]
fn an_instance_that_starts_again_leaves_a_crashed_neighbour_its_card() {
    let mut farm = Farm::new(&[2]);
    let delayed = |id: &str, seconds| {
        let mut job = Job { id: id.into(), ..database(1) };
        job.task_groups[0].reschedule = testkit::job(id).task_groups[0].reschedule.clone();
        job.task_groups[0].reschedule.get_or_insert_default().delay = Nanos::from_secs(seconds);
        job
    };
    farm.submit(delayed("slow", 120));
    farm.submit(delayed("quick", 10));
    farm.submit(gpu_job("rival", 1, 1));
    let both = [farm.live("slow"), farm.live("quick")].concat();
    farm.end(&both, ClientStatus::Failed);

    farm.pass(Nanos::from_secs(30));
    assert_eq!(farm.running(), "quick");
    farm.pass(Nanos::from_secs(120));
    assert_eq!(farm.running(), "quick slow");
}
