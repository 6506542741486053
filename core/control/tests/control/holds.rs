//! Room that is held for the job at the head of the queue, and backfill.

use std::convert::identity;

use control::queue::queues;
use control::request::{Operation, admit};
use model::{ClientStatus, Job, Nanos};

use crate::dependencies::{chained, placed};
use crate::farm::{Farm, as_service, gang, gpu_job, lasting, pinned, with_cpu};
use crate::gangs::preempting;
use crate::quotas::{allow, hold};

/// One node of four cards, all busy; `large` needs all four and `late1` and `late2` are behind it.
fn with_large_job_waiting(adapt: impl Fn(Job) -> Job) -> Farm {
    let mut farm = Farm::new(&[4]);
    farm.submit_singles("a", 4, adapt);
    farm.submit(gpu_job("large", 1, 4));
    farm.submit_singles("late", 2, identity);
    farm.expect("a1 a2 a3 a4", "large(1) late1 late2");
    farm
}

#[test]
fn freed_room_is_kept_for_the_head_across_a_change_of_leader() {
    let mut farm = with_large_job_waiting(identity);
    farm.finish("a1 a2");
    farm.cluster.elect();
    farm.finish("a3");
    farm.submit(gpu_job("new", 1, 1));
    farm.expect("a4", "large(1) late1 late2 new");

    farm.finish("a4");
    farm.expect("large", "late1(1) late2 new");
    farm.finish("large");
    farm.expect("late1 late2 new", "");
}

#[test]
fn room_is_held_on_as_few_nodes_as_needed() {
    let mut farm = Farm::new(&[2, 2, 2]);
    farm.submit_singles("a", 6, identity);
    farm.submit(gpu_job("large", 1, 2));
    farm.submit_singles("late", 4, identity);
    let held = queues(&farm.cluster.state, farm.cluster.now)
        .into_values()
        .flatten()
        .next()
        .unwrap()
        .hold
        .unwrap()
        .nodes[0]
        .node;

    // A card is freed on each node. The hold may move, but it never takes more than one of them.
    let state = std::sync::Arc::clone(&farm.cluster.state);
    let mut nodes: Vec<_> = state.nodes().map(|node| node.id).collect();
    nodes.sort_by_key(|node| *node != held);
    for node in nodes {
        let first = state.allocs().find(|alloc| alloc.node == node).unwrap();
        farm.finish(&first.job.id);
    }
    assert_eq!(farm.waiting(), "large(1) late3 late4");
}

#[test]
fn a_higher_priority_passes_a_hold() {
    let mut farm = with_large_job_waiting(identity);
    farm.finish("a1");
    farm.submit(Job { priority: 90, ..gpu_job("urgent", 1, 1) });
    farm.expect("a2 a3 a4 urgent", "large(1) late1 late2");

    farm.submit(Job { priority: 90, ..gpu_job("pair", 1, 2) });
    farm.finish("a2");
    farm.expect("a3 a4 urgent", "pair(1) large late1 late2");
    farm.finish("a3");
    farm.expect("a4 pair urgent", "large(1) late1 late2");
}

#[test]
fn only_work_that_ends_in_time_backfills() {
    let mut farm = with_large_job_waiting(|job| lasting(job, 60));
    farm.pass(Nanos::from_mins(20));
    farm.finish("a1 a2");
    farm.submit(lasting(gpu_job("long", 1, 1), 45));
    farm.submit(lasting(gpu_job("short", 1, 1), 30));
    farm.expect("a3 a4 short", "large(1) late1 late2 long");

    farm.pass(Nanos::from_mins(20));
    farm.submit(lasting(gpu_job("too-late", 1, 1), 30));
    farm.expect("a3 a4 short", "large(1) late1 late2 long too-late");
}

#[test]
fn a_shutdown_delay_counts_toward_the_time_of_work_that_would_backfill() {
    let mut farm = with_large_job_waiting(|job| lasting(job, 60));
    farm.finish("a1");
    let mut slow = lasting(gpu_job("slow", 1, 1), 30);
    slow.task_groups[0].shutdown_delay = Some(Nanos::from_mins(20));
    slow.task_groups[0].tasks[0].shutdown_delay = Nanos::from_mins(20);

    farm.submit(slow);
    farm.expect("a2 a3 a4", "large(1) late1 late2 slow");
}

#[test]
fn so_does_that_of_its_victims() {
    for (delay, running) in [(20, "first short"), (40, "filler first")] {
        let mut farm = preempting(&[4]);
        farm.configure_queue(|queue| queue.hold_limit = Nanos::from_mins(5));
        let mut filler = Job { priority: 10, ..as_service(gpu_job("filler", 1, 2)) };
        filler.task_groups[0].shutdown_delay = Some(Nanos::from_mins(delay));
        farm.submit(lasting(gpu_job("first", 1, 2), 60));
        farm.submit(filler);
        farm.submit(gpu_job("large", 1, 4));
        farm.submit(lasting(gpu_job("short", 1, 2), 30));
        assert_eq!(farm.running(), running);

        farm.pass(Nanos::from_mins(6));
        assert_eq!(farm.running(), "first short", "the hold has expired");
    }
}

#[test]
fn work_that_backfills_gets_no_time_beyond_the_start_of_the_holder() {
    let mut farm = with_large_job_waiting(|job| lasting(job, 60));
    farm.finish("a1");
    let short = |minutes| lasting(gpu_job("short", 1, 1), minutes);
    farm.submit(short(30));

    let restarted = with_cpu(short(600), 777);
    let updates = [short(40), short(600), Job { priority: 51, ..short(600) }, restarted];
    let is_admitted = |job| admit(&farm.cluster.state, job, Operation::Simulate { region: "global" }).is_ok();
    assert_eq!(updates.map(is_admitted), [true, false, true, true]);
}

#[test]
fn nothing_backfills_while_the_start_is_unknown() {
    let mut farm = with_large_job_waiting(identity);
    farm.finish("a1");
    farm.submit(lasting(gpu_job("short", 1, 1), 1));
    farm.expect("a2 a3 a4", "large(1) late1 late2 short");
}

#[test]
fn a_hold_expires_and_is_renewed_after_as_long_again() {
    let mut farm = with_large_job_waiting(identity);
    farm.configure_queue(|queue| queue.hold_limit = Nanos::from_mins(10));
    farm.finish("a1");
    farm.pass(Nanos::from_mins(9));
    farm.expect("a2 a3 a4", "large(1) late1 late2");

    farm.pass(Nanos::from_mins(2));
    farm.expect("a2 a3 a4 late1", "large late2(1)");
    farm.pass(Nanos::from_mins(10));
    farm.finish("a2");
    farm.expect("a3 a4 late1", "large(1) late2");
}

#[test]
fn nothing_is_held_for_a_job_that_services_keep_out() {
    let mut farm = Farm::new(&[4]);
    farm.submit(as_service(gpu_job("web", 1, 1)));
    farm.submit_singles("a", 3, identity);
    farm.submit(gpu_job("huge", 1, 5));
    farm.submit(gpu_job("large", 1, 4));
    farm.submit_singles("late", 2, identity);
    farm.finish("a1");
    farm.expect("a2 a3 late1 web", "huge large late2(1)");

    farm.stop("web");
    farm.expect("a2 a3 late1", "huge large(1) late2");
}

#[test]
fn a_hold_does_not_keep_a_service_from_being_replaced() {
    let mut farm = Farm::new(&[1]);
    farm.submit(as_service(gpu_job("web", 1, 1)));
    farm.add_node(testkit::with_gpus(testkit::big_node(2), 4));
    farm.submit_singles("a", 3, identity);
    farm.submit(Job { priority: 90, ..gpu_job("large", 1, 4) });
    farm.submit(as_service(gpu_job("new-service", 1, 1)));
    farm.expect("a1 a2 a3 web", "large(1) new-service");

    farm.lose_node(1);
    farm.expect("a1 a2 a3 web", "large new-service(1)");
    assert_eq!(farm.live("web")[0].node, testkit::node_id(2));
}

#[test]
fn a_job_that_waits_for_its_quota_holds_nobody_up() {
    let mut farm = Farm::new(&[4]);
    farm.add_namespace("other");
    farm.submit_singles("a", 2, identity);
    allow(&mut farm.cluster, 2 * 256);
    hold(&mut farm.cluster, "team");
    farm.submit(Job { priority: 90, ..gpu_job("large", 1, 4) });
    farm.submit(Job { namespace: "other".to_owned(), ..gpu_job("free", 1, 1) });
    farm.expect("a1 a2 free", "large");
}

#[test]
fn stopping_the_head_or_switching_holds_off_releases_the_room() {
    let mut farm = with_large_job_waiting(identity);
    farm.finish("a1");
    farm.stop("large");
    farm.expect("a2 a3 a4 late1", "late2(1)");

    let mut farm = with_large_job_waiting(identity);
    farm.finish("a1");
    farm.configure_queue(|queue| queue.holds = false);
    farm.obey();
    farm.expect("a2 a3 a4 late1", "large late2");

    farm.configure_queue(|queue| queue.holds = true);
    farm.finish("a2");
    farm.expect("a3 a4 late1", "large(1) late2");
}

#[test]
fn a_hold_for_gpus_leaves_the_rest_of_the_node_to_others() {
    let mut farm = with_large_job_waiting(identity);
    farm.submit(testkit::batch_job("cpu"));
    farm.expect("a1 a2 a3 a4 cpu", "large(1) late1 late2");
}

#[test]
fn a_gang_collects_room_on_several_nodes() {
    let mut farm = Farm::new(&[2, 2, 2]);
    farm.submit_singles("a", 6, identity);
    farm.submit(gang("train", 3, 2));
    farm.submit(gpu_job("late", 1, 1));
    for number in 1..=5 {
        farm.finish(&format!("a{number}"));
        assert_eq!(farm.waiting(), "train(3) late");
    }
    let last = farm.live("a6");
    farm.end(&last, ClientStatus::Complete);
    farm.expect("train×3", "late(1)");
}

#[test]
fn a_job_that_starts_in_parts_does_not_wait_for_its_own_allocations() {
    let mut farm = Farm::new(&[2, 2]);
    farm.submit_singles("a", 4, identity);
    farm.submit(gpu_job("large", 2, 2));
    farm.submit(gpu_job("late", 1, 1));
    farm.finish("a1 a2 a3");
    farm.expect("a4 large", "large(1) late");

    farm.finish("a4");
    farm.expect("large×2", "late(1)");
}

#[test]
fn several_jobs_hold_up_to_a_tenth_of_the_nodes() {
    let mut farm = Farm::new(&[2; 30]);
    farm.submit_singles("a", 60, identity);
    (1..=4).for_each(|number| farm.submit(gpu_job(&format!("large{number}"), 1, 2)));
    assert_eq!(farm.waiting(), "large1(1) large2(1) large3(1) large4");

    let state = std::sync::Arc::clone(&farm.cluster.state);
    let mut held: Vec<_> = state.holds().map(|held| (held.precedence, held.hold.nodes[0].node)).collect();
    held.sort();
    assert!(held[0].1 != held[1].1 && held[1].1 != held[2].1 && held[0].1 != held[2].1, "{held:?}");

    // The first job takes whichever node is free first.
    let on_third: Vec<_> = state.allocs_on_node(held[2].1).cloned().collect();
    farm.end(&on_third, ClientStatus::Complete);
    assert_eq!(farm.waiting(), "large2(1) large3(1) large4(1)");
}

#[test]
fn the_latest_start_allows_for_the_shutdown_delay_of_stopped_work() {
    let mut farm = Farm::new(&[4]);
    let mut slow = gpu_job("slow", 1, 2);
    slow.task_groups[0].shutdown_delay = Some(Nanos::from_mins(10));
    farm.submit(slow);
    crate::servers::stop(&mut farm.cluster, "slow", 900);
    crate::servers::register(&mut farm.cluster, gpu_job("large", 1, 4), 901);

    let start = farm.cluster.state.holds().next().unwrap().hold.latest_start.unwrap();
    assert!(start > farm.cluster.now + Nanos::from_mins(9));
}

/// Puts a group that no node suits before that of a job.
pub(crate) fn with_unplaceable_group(job: Job) -> Job {
    let mut nowhere = pinned(testkit::batch_job("other"), 9).task_groups[0].clone();
    nowhere.name = String::from("arm");
    Job { task_groups: vec![nowhere, job.task_groups[0].clone()].into(), ..job }
}

#[test]
fn a_group_that_fits_nowhere_does_not_cost_the_next_its_hold() {
    let mut farm = Farm::new(&[4]);
    farm.submit(gpu_job("a", 1, 2));
    farm.submit(with_unplaceable_group(gpu_job("matrix", 1, 4)));
    farm.submit(gpu_job("late", 1, 1));
    farm.expect("a", "matrix(1) late");
}

#[test]
fn each_step_of_a_pipeline_backfills_by_its_own_limit() {
    let mut steps = chained(gpu_job("steps", 1, 1), &["first", "short", "last"]);
    steps.task_groups[0].tasks.clone_from(&testkit::batch_job("without-cards").task_groups[0].tasks);
    steps.task_groups[1].max_run_duration = Some(Nanos::from_mins(5));
    let mut farm = Farm::new(&[4]);
    farm.submit(lasting(gpu_job("a", 1, 2), 60));
    farm.submit(gpu_job("large", 1, 4));
    farm.submit(steps);

    farm.finish("steps");
    assert_eq!(placed(&farm.cluster, "steps"), "short@0");
    farm.finish("steps");
    farm.expect("a", "large(1) steps");
}

#[test]
fn a_service_that_grows_gets_a_hold_beside_its_old_allocation() {
    for is_sticky in [false, true] {
        let mut farm = Farm::new(&[4]);
        let service = |cards| {
            let mut job = as_service(gpu_job("db", 1, cards));
            job.task_groups[0].ephemeral_disk.get_or_insert_default().sticky = is_sticky;
            job
        };
        farm.submit(service(2));
        farm.submit_singles("small", 2, identity);
        farm.submit(service(4));
        farm.submit(gpu_job("late", 1, 1));

        farm.finish("small1");
        farm.finish("small2");
        farm.expect("db", "late");
        assert_eq!(farm.live("db")[0].job.version, 1);
    }
}
