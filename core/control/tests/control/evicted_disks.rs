//! Instances with sticky disks whose nodes urgent batch work has taken.

use model::{ClientStatus, Gang, Job, Nanos, NodeId};
use testkit::{big_node, with_gpus};

use crate::farm::{Farm, as_service, gang, gpu_job, pinned};

fn database(id: &str, count: i64) -> Job {
    let mut job = as_service(gpu_job(id, count, 1));
    job.task_groups[0].ephemeral_disk.get_or_insert_default().sticky = true;
    job
}

fn urgent(id: &str, count: i64) -> Job {
    Job { priority: 90, ..gpu_job(id, count, 1) }
}

/// Runs jobs on so many nodes with one card each.
fn running(nodes: usize, jobs: impl IntoIterator<Item = Job>) -> Farm {
    let mut farm = Farm::new(&vec![1; nodes]);
    farm.configure(|config| config.preemption.batch = true);
    jobs.into_iter().for_each(|job| farm.submit(job));
    farm
}

fn nodes_of(farm: &Farm, id: &str) -> Vec<NodeId> {
    farm.live(id).iter().map(|alloc| alloc.node).collect()
}

/// Has `urgent` take all nodes for an hour.
fn evict_all(farm: &mut Farm, nodes: i64) {
    farm.submit(urgent("urgent", nodes));
    farm.pass(Nanos::from_mins(60));
    assert_eq!(farm.running(), format!("urgent×{nodes}"));
}

/// Ends the urgent work on the nodes for which `is_meant` holds, a second apart.
fn finish(farm: &mut Farm, is_meant: impl Fn(NodeId) -> bool) {
    for alloc in farm.live("urgent").into_iter().filter(|alloc| is_meant(alloc.node)) {
        farm.end(&[alloc], ClientStatus::Complete);
        farm.pass(Nanos::from_secs(1));
    }
}

#[test]
fn each_returns_to_its_own_node_whichever_is_free_first() {
    let mut together = database("b", 2);
    together.task_groups[0].gang = Some(Gang::default());
    for (second, first_free) in
        [database("b", 2), together].iter().flat_map(|job| (1..=5).map(move |n| (job, n)))
    {
        let mut farm = running(5, [database("a", 1), second.clone()]);
        let homes = (nodes_of(&farm, "a"), nodes_of(&farm, "b"));
        evict_all(&mut farm, 5);

        finish(&mut farm, |node| node == testkit::node_id(first_free));
        finish(&mut farm, |node| node != homes.0[0] && !homes.1.contains(&node));
        finish(&mut farm, |_| true);
        farm.pass(Nanos::from_secs(5));
        assert_eq!((nodes_of(&farm, "a"), nodes_of(&farm, "b")), homes, "node {first_free}");
    }
}

#[test]
fn the_wait_ends_after_a_minute_and_does_not_cost_it_the_other_node() {
    let mut farm = running(2, [database("db", 1)]);
    let home = nodes_of(&farm, "db")[0];
    evict_all(&mut farm, 2);
    farm.submit(Job { priority: 10, ..gpu_job("filler", 1, 1) });

    finish(&mut farm, |node| node != home);
    farm.pass(Nanos::from_secs(50));
    assert_eq!(farm.running(), "urgent");
    farm.pass(Nanos::from_secs(40));
    assert_eq!(farm.running(), "db urgent");
}

#[test]
fn it_does_not_wait_for_work_that_began_at_another_time() {
    let mut farm = running(1, [database("db", 1)]);
    farm.submit(urgent("urgent", 1));
    farm.pass(Nanos::from_mins(10));
    farm.submit(urgent("later", 1));
    farm.add_node(with_gpus(big_node(2), 1));
    farm.obey();
    assert_eq!(farm.running(), "later urgent");

    farm.finish("later");
    assert_eq!(farm.running(), "db urgent");
}

#[test]
fn it_takes_room_at_once_that_was_free_before() {
    let mut farm = running(1, [database("db", 1)]);
    farm.add_node(with_gpus(big_node(2), 2));
    farm.submit(pinned(gpu_job("short", 1, 1), 2));
    farm.finish("short");

    farm.submit(pinned(urgent("urgent", 1), 1));
    assert_eq!(nodes_of(&farm, "db"), [testkit::node_id(2)]);
}

#[test]
fn several_wait_each_for_its_own_minute_and_keep_a_node_each() {
    let mut farm = running(4, [database("db", 2)]);
    let homes = nodes_of(&farm, "db");
    evict_all(&mut farm, 4);
    farm.submit(Job { priority: 10, ..gpu_job("filler", 2, 1) });

    for alloc in farm.live("urgent").into_iter().filter(|alloc| !homes.contains(&alloc.node)) {
        farm.end(&[alloc], ClientStatus::Complete);
        farm.pass(Nanos::from_secs(45));
    }
    assert_eq!(farm.running(), "db urgent×2");
    farm.pass(Nanos::from_secs(45));
    assert_eq!(farm.running(), "db×2 urgent×2");
}

#[test]
fn it_also_passes_up_room_that_the_queue_holds() {
    let mut farm = running(2, [database("db", 1)]);
    let home = nodes_of(&farm, "db");
    evict_all(&mut farm, 2);
    farm.submit(Job { priority: 55, ..gang("next", 2, 1) });

    finish(&mut farm, |node| node != home[0]);
    assert_eq!(farm.running(), "urgent");
}

#[test]
fn work_that_goes_on_ending_beside_the_room_does_not_renew_the_wait() {
    let mut farm = running(1, [database("db", 1)]);
    farm.submit(urgent("long", 1));
    farm.submit(pinned(urgent("urgent", 8), 2));
    farm.add_node(with_gpus(big_node(2), 8));
    farm.obey();
    farm.pass(Nanos::from_mins(60));
    farm.submit(Job { priority: 10, ..gpu_job("backlog", 8, 1) });

    for alloc in farm.live("urgent").into_iter().take(3) {
        assert_eq!(nodes_of(&farm, "db"), []);
        farm.end(&[alloc], ClientStatus::Complete);
        farm.pass(Nanos::from_secs(29));
    }
    assert_eq!(nodes_of(&farm, "db"), [testkit::node_id(2)]);
}

#[test]
fn a_new_version_keeps_the_position_of_one_that_is_down() {
    let mut farm = running(1, [database("db", 1)]);
    farm.submit(gpu_job("backlog", 1, 1));
    farm.submit(urgent("urgent", 1));
    farm.pass(Nanos::from_mins(60));
    let mut new = database("db", 1);
    new.task_groups[0].tasks[0].env.insert("V".to_owned(), "2".to_owned());
    farm.submit(new);

    finish(&mut farm, |_| true);
    farm.expect("db", "backlog");
}
