//! Room that becomes free belongs to the waiting evaluation of the highest priority, among equals to the oldest.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use control::queue::queues;
use model::{Alloc, ClientStatus, Job, Nanos, Parameterized, splitmix};
use state::Command;
use state::apply::JobRegistration;
use testkit::update;

use crate::cluster::Cluster;
use crate::farm::{Farm, gpu_job};
use crate::quotas::{allow, hold};
use crate::servers::{add_node, register, registration};

/// A batch job with one instance.
fn batch(id: &str, priority: i64, cpu: i64) -> Job {
    let mut job = Job { priority, ..testkit::batch_job(id) };
    let resources = job.task_groups[0].tasks[0].resources.as_mut();
    resources.expect("a task has resources").cpu = cpu;
    job
}

fn running(cluster: &Cluster) -> Vec<Alloc> {
    cluster.state.allocs().filter(|alloc| !alloc.is_terminal()).map(|alloc| Alloc::clone(alloc)).collect()
}

fn jobs(allocs: &[Alloc]) -> BTreeSet<String> {
    allocs.iter().map(|alloc| alloc.job.id.clone()).collect()
}

/// The end of an allocation, as its client reports it.
fn end(alloc: &Alloc) -> Command {
    Command::UpdateAllocs { updates: vec![update(alloc.id, ClientStatus::Complete)], evals: Vec::new() }
}

/// Jobs in the order in which they run on a node that has room for one at a time.
fn order_of(submitted: &[(&str, i64)]) -> Vec<String> {
    let mut cluster = Cluster::new(2);
    add_node(&mut cluster, 1);
    for (number, (id, priority)) in (1..).zip(submitted) {
        register(&mut cluster, batch(id, *priority, 3_000), number);
    }
    let mut order = Vec::new();
    while let [alloc] = &running(&cluster)[..] {
        order.push(alloc.job.id.clone());
        cluster.commit(end(alloc));
    }
    order
}

#[test]
fn jobs_that_wait_run_by_priority_and_then_by_age() {
    let submitted = [("low1", 10), ("high1", 90), ("low2", 10), ("high2", 90), ("low3", 10), ("high3", 90)];
    assert_eq!(order_of(&submitted), ["low1", "high1", "high2", "high3", "low2", "low3"]);
}

#[test]
fn priorities_beyond_255_keep_their_order() {
    let submitted = [("first", 50), ("c", 200), ("b", 300), ("a", 1_000)];
    assert_eq!(order_of(&submitted), ["first", "a", "b", "c"]);
}

/// A parameterized job with a concurrency limit.
fn limited(limit: i64) -> Job {
    let parameterized = Some(Parameterized { max_concurrent: Some(limit), ..Parameterized::default() });
    Job { parameterized, ..batch("work", 50, 100) }
}

fn child(name: &str, priority: i64) -> Job {
    Job { id: name.to_owned(), parent_id: "work".to_owned(), dispatched: true, priority, ..limited(2) }
}

fn set_limit(cluster: &mut Cluster, limit: i64) {
    let registration = JobRegistration { job: limited(limit), eval: None, ..registration(0, 1) };
    let command = Command::RegisterJob(Box::new(registration));
    assert_eq!(command.level(), u8::from(limit > 0), "older servers would ignore the limit");
    cluster.commit(command);
}

#[test]
fn dispatched_jobs_wait_in_order_for_the_slots_of_their_parent() {
    let mut cluster = Cluster::new(3);
    add_node(&mut cluster, 1);
    set_limit(&mut cluster, 2);
    let submitted = [("a", 50), ("b", 50), ("c", 50), ("d", 50), ("e", 50), ("urgent", 90)];
    for (number, (name, priority)) in (1..).zip(submitted) {
        let job = child(name, priority);
        let eval = Some(testkit::eval(number, &job));
        let dispatch = JobRegistration { job, eval, ..registration(number, 1) };
        cluster.commit(Command::RegisterJob(Box::new(dispatch)));
    }
    let names = |cluster: &Cluster| jobs(&running(cluster)).into_iter().collect::<Vec<_>>().join(" ");
    assert_eq!(names(&cluster), "a b");
    let waiting: Vec<_> = queues(&cluster.state, cluster.now)
        .into_values()
        .flatten()
        .map(|waiting| waiting.job.id.clone())
        .collect();
    assert_eq!(waiting, ["urgent", "c", "d", "e"]);
    cluster.elect();
    running(&cluster).iter().for_each(|alloc| cluster.commit(end(alloc)));
    assert_eq!(names(&cluster), "c urgent");
    set_limit(&mut cluster, 3);
    assert_eq!(names(&cluster), "c d urgent");
    set_limit(&mut cluster, 0);
    assert_eq!(names(&cluster), "c d e urgent");
}

/// Copies `a` and `b` have both slots and wait out a reschedule delay; `urgent` is queued.
fn with_interrupted_copies() -> Farm {
    let mut farm = Farm::new(&[1]);
    set_limit(&mut farm.cluster, 2);
    for (number, job) in (901..).zip([child("a", 50), child("b", 50), child("urgent", 90)]) {
        let eval = Some(testkit::eval(number, &job));
        let dispatch = JobRegistration { job, eval, ..registration(number, 1) };
        farm.cluster.commit(Command::RegisterJob(Box::new(dispatch)));
    }
    farm.obey();
    for id in ["a", "b"] {
        farm.end(&farm.live(id), ClientStatus::Failed);
    }
    farm
}

#[test]
fn a_copy_keeps_its_slot_between_allocations_unless_it_is_stopped() {
    let mut farm = with_interrupted_copies();
    assert_eq!(farm.running(), "");
    farm.stop("b");
    assert_eq!(farm.running(), "urgent");
    farm.pass(Nanos::from_secs(6));
    assert_eq!(farm.running(), "a urgent");
}

#[test]
fn interrupted_copies_take_turns_under_a_lowered_limit() {
    let mut farm = with_interrupted_copies();
    set_limit(&mut farm.cluster, 1);
    farm.pass(Nanos::from_secs(6));
    for _ in 0..2 {
        let running = farm.running();
        assert!(running == "a" || running == "b", "{running}");
        farm.finish(&running);
    }
    assert_eq!(farm.running(), "urgent");
}

#[test]
fn workers_that_plan_at_once_stay_within_a_concurrency_limit() {
    let mut cluster = Cluster::new(10);
    add_node(&mut cluster, 1);
    set_limit(&mut cluster, 2);
    let dispatch = |number| {
        let mut one = registration(number, 1);
        one.job = Job { parent_id: "work".to_owned(), dispatched: true, ..one.job };
        one
    };
    cluster.commit(Command::RegisterJobs((1..=20).map(dispatch).collect()));
    assert_eq!(running(&cluster).len(), 2);
}

#[test]
fn without_holds_what_does_not_fit_holds_nobody_up_and_keeps_its_place() {
    let mut farm = Farm::new(&[]);
    farm.configure_queue(|queue| queue.holds = false);
    let mut cluster = farm.cluster;
    add_node(&mut cluster, 1);
    let submitted = [("a", 2_000), ("b", 2_000), ("large", 3_500), ("small1", 1_500), ("small2", 1_500)];
    for (number, (id, cpu)) in (1..).zip(submitted) {
        register(&mut cluster, batch(id, 50, cpu), number);
    }
    let mut seen = Vec::new();
    for _ in 0..3 {
        let allocs = running(&cluster);
        seen.push(jobs(&allocs).into_iter().collect::<Vec<_>>().join(" "));
        let first = allocs.iter().min_by_key(|alloc| alloc.create_index).expect("something runs");
        cluster.commit(end(first));
    }
    assert_eq!(seen, ["a b", "b small1", "small1 small2"]);
    running(&cluster).iter().for_each(|alloc| cluster.commit(end(alloc)));
    assert_eq!(jobs(&running(&cluster)), BTreeSet::from(["large".to_owned()]));
}

struct Chance(u64);

impl Chance {
    fn below(&mut self, limit: usize) -> usize {
        self.0 = splitmix(self.0);
        usize::try_from(self.0 >> 33).unwrap_or(0) % limit
    }
}

/// Jobs of three priorities wait while others end one by one, at any moment of the search for who is next. Compares with
/// a sorted list.
fn check(seed: u64, by_quota: bool) {
    let mut chance = Chance(seed);
    let mut cluster = Cluster::new(1 + chance.below(5));
    add_node(&mut cluster, 1);
    add_node(&mut cluster, 2);
    if by_quota {
        allow(&mut cluster, 5 * 256);
        hold(&mut cluster, "team");
    }
    let mut waiting = BTreeSet::new();
    for number in 1..=40 {
        let priority = [20, 50, 80][chance.below(3)];
        let id = format!("job-{number:02}");
        let mut job = batch(&id, priority, 500);
        // Asks differ, but each takes one of the places that there are.
        let resources = job.task_groups[0].tasks[0].resources.as_mut();
        resources.expect("a task has resources").memory_mb -= [0, 0, 1][chance.below(3)];
        register(&mut cluster, job, number);
        waiting.insert((Reverse(priority), id));
    }
    let first = jobs(&running(&cluster));
    waiting.retain(|(_, id)| !first.contains(id));
    assert_eq!(first.len(), if by_quota { 5 } else { 16 });
    cluster.chance = splitmix(seed).max(1);
    while !waiting.is_empty() {
        let before = running(&cluster);
        let count = (1 + chance.below(4)).min(waiting.len());
        let ended = (0..count).map(|at| end(&before[at * before.len() / count]));
        cluster.meanwhile.extend(ended);
        cluster.run();
        // Clients are heard, and whoever waits for an answer has waited long enough.
        cluster.pass(Nanos::from_millis(100));
        let next: BTreeSet<String> =
            (0..count).filter_map(|_| waiting.pop_first()).map(|(_, id)| id).collect();
        let started = jobs(&running(&cluster)).difference(&jobs(&before)).cloned().collect();
        assert_eq!(next, started, "seed {seed}, {count} ended, {} wait", waiting.len());
        if chance.below(4) == 0 {
            cluster.elect();
        }
    }
}

#[test]
fn room_that_becomes_free_goes_to_whose_turn_it_is() {
    (1..=20).for_each(|seed| check(seed, false));
}

#[test]
fn what_a_quota_has_left_goes_to_whose_turn_it_is() {
    (1..=20).for_each(|seed| check(seed, true));
}

#[test]
fn gpu_jobs_start_in_order_whatever_else_they_ask_for() {
    for seed in 1..=30 {
        let mut chance = Chance(seed);
        let mut farm = Farm::new(&[4, 4]);
        farm.configure_queue(|queue| queue.holds = seed % 2 == 0);
        farm.submit(gpu_job("busy", 8, 1));

        let mut waiting = BTreeSet::new();
        for number in 1..=40 {
            let mut job =
                Job { priority: [20, 80][chance.below(2)], ..gpu_job(&format!("job-{number:02}"), 1, 1) };
            job.task_groups[0].tasks[0].resources.as_mut().expect("a task has resources").cpu +=
                [0, 1, 2, 3][chance.below(4)];
            waiting.insert((Reverse(job.priority), job.id.clone()));
            farm.submit(job);
        }

        let cluster = &mut farm.cluster;
        cluster.chance = splitmix(seed).max(1);
        while !waiting.is_empty() {
            let before = running(cluster);
            let count = (1 + chance.below(8)).min(waiting.len());
            cluster.meanwhile.extend(before.iter().take(count).map(end));
            cluster.run();

            let next: BTreeSet<String> =
                (0..count).filter_map(|_| waiting.pop_first()).map(|(_, id)| id).collect();
            let started = jobs(&running(cluster)).difference(&jobs(&before)).cloned().collect();
            assert_eq!(next, started, "seed {seed}, {count} ended, {} wait", waiting.len());
        }
    }
}
