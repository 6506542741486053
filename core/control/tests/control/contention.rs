//! Jobs that want the same cards: the choice of victims, the ways around a hold, and turns that are kept.

use control::alloc_watch::{AllocWatch, Dirty};
use model::{ClientStatus, Job, Name, Nanos, TaskGroup, Update};
use testkit::{big_node, node_id, with_gpus};

use crate::dependencies::{after, chained, placed};
use crate::farm::{Farm, as_service, cpu_only, gang, gpu_job, pinned, with_cpu};
use crate::gangs::{preempting, with_rules};
use crate::servers::register;

fn at(priority: i64, job: Job) -> Job {
    Job { priority, ..job }
}

#[test]
fn much_filler_is_evicted_before_one_service() {
    let mut farm = preempting(&[8, 8]);
    farm.configure(|config| config.algorithm = "pack".to_owned());
    farm.submit(at(70, as_service(gpu_job("serve", 1, 8))));
    farm.submit(at(10, gpu_job("filler", 8, 1)));
    farm.submit(at(90, gpu_job("urgent", 1, 8)));
    assert_eq!(farm.running(), "serve urgent");
}

#[test]
fn every_instance_that_has_cards_of_a_victim_waits_for_it() {
    let mut farm = preempting(&[8]);
    farm.submit(at(10, gpu_job("filler", 1, 6)));
    let filler = farm.live("filler")[0].id;
    register(&mut farm.cluster, at(90, gpu_job("urgent", 4, 2)), 100);

    let push = AllocWatch::default().next(&farm.cluster.state, node_id(1), &Dirty::Anything).unwrap();
    let waiting = push.allocs.iter().filter(|alloc| alloc.victims == [filler]);
    let mut waiting: Vec<_> = waiting.map(|alloc| alloc.index).collect();
    waiting.sort_unstable();
    assert_eq!(waiting, [1, 2, 3], "the first has the two cards that were free");
}

#[test]
fn a_renamed_group_waits_for_the_old_one_only_where_it_has_its_cards() {
    for (cards, waits) in [(2, true), (0, false)] {
        let mut farm = Farm::new(&[2]);
        farm.submit(as_service(gpu_job("serve", 1, 2)));
        let old = farm.live("serve")[0].id;
        let mut job = as_service(if cards > 0 { gpu_job("serve", 1, cards) } else { cpu_only("serve", 1) });
        job.task_groups[0].name = "renamed".to_owned();
        register(&mut farm.cluster, job, 100);

        let push = AllocWatch::default().next(&farm.cluster.state, node_id(1), &Dirty::Anything).unwrap();
        let new = push.allocs.iter().find(|alloc| alloc.id != old).unwrap();
        assert_eq!(new.victims == [old], waits);
    }
}

/// Registers a job on a node of 40,000 MHz. Returns how many allocations each new one is told to wait for, by its group.
fn waits_of(mut farm: Farm, job: Job) -> Vec<(String, usize)> {
    register(&mut farm.cluster, job, 100);
    let push = AllocWatch::default().next(&farm.cluster.state, node_id(1), &Dirty::Anything).expect("a push");
    let is_new = |id| farm.cluster.state.alloc(id).is_some_and(|alloc| alloc.client == ClientStatus::Pending);
    let new = push.allocs.iter().filter(|alloc| is_new(alloc.id));
    let mut waits: Vec<_> = new.map(|alloc| (alloc.group.to_string(), alloc.victims.len())).collect();
    waits.sort();
    waits
}

/// A service with the groups `a` and `b`, of so many thousand MHz.
fn of_two_groups(sizes: [i64; 2]) -> Job {
    let sized = |size: i64| with_cpu(as_service(cpu_only("app", 1)), size * 1_000);
    let group = |name: &str, size| TaskGroup { name: name.to_owned(), ..sized(size).task_groups[0].clone() };
    Job { task_groups: vec![group("a", sizes[0]), group("b", sizes[1])].into(), ..sized(1) }
}

#[test]
fn a_group_that_grows_waits_for_another_only_if_it_needs_its_room() {
    for (size, awaited) in [(30, 1), (9, 0)] {
        let mut farm = Farm::new(&[0]);
        farm.submit(of_two_groups([30, 5]));
        let waits = waits_of(farm, of_two_groups([5, size]));
        assert_eq!(waits, [("a".to_owned(), 0), ("b".to_owned(), awaited)]);
    }
}

#[test]
fn each_instance_of_a_renamed_group_on_a_full_node_waits_for_one_other() {
    let mut job = with_cpu(as_service(cpu_only("app", 20)), 2_000);
    let mut farm = Farm::new(&[0]);
    farm.submit(job.clone());
    job.task_groups[0].name = "renamed".to_owned();
    assert_eq!(waits_of(farm, job), vec![("renamed".to_owned(), 1); 20]);
}

#[test]
fn a_gang_takes_the_rack_with_the_least_important_work() {
    for cheap in [1, 2] {
        let mut farm = preempting(&[]);
        for number in [1, 2] {
            let mut node = with_gpus(big_node(number), 8);
            node.meta.insert(Name::from("rack"), Name::from(format!("r{number}")));
            farm.add_node(node);
        }
        farm.submit(at(10, pinned(gpu_job("filler", 2, 4), cheap)));
        farm.submit(at(70, as_service(gpu_job("serve", 2, 4))));
        farm.submit(at(90, with_rules(gang("train", 2, 4), None, "${meta.rack}")));
        assert_eq!(farm.running(), "serve×2 train×2");
    }
}

#[test]
fn a_hold_leaves_what_the_awaited_work_will_return() {
    let mut farm = Farm::new(&[8]);
    farm.submit(with_cpu(gpu_job("first", 1, 8), 25_000));
    farm.submit(with_cpu(gpu_job("second", 1, 8), 30_000));
    farm.submit(with_cpu(testkit::batch_job("too-large"), 11_000));
    farm.submit(with_cpu(testkit::batch_job("small"), 9_000));
    farm.expect("first small", "second(1) too-large");

    farm.finish("first");
    assert_eq!(farm.running(), "second small");
}

#[test]
fn a_hold_does_not_count_on_work_that_it_could_do_without() {
    let cpu_job = |id, mhz| with_cpu(testkit::batch_job(id), mhz);
    let mut farm = Farm::new(&[0]);
    for (id, mhz) in [("long", 15_000), ("a", 12_000), ("b", 12_000), ("large", 24_000), ("late", 4_000)] {
        farm.submit(cpu_job(id, mhz));
    }
    farm.finish("a");
    farm.finish("b");
    assert_eq!(farm.running(), "large long");
}

#[test]
fn a_job_that_passes_a_hold_takes_its_room_last() {
    let mut farm = Farm::new(&[8, 8]);
    farm.submit(pinned(gpu_job("busy", 1, 7), 1));
    farm.submit(pinned(gpu_job("large", 1, 8), 1));
    farm.submit(at(90, as_service(gpu_job("serve", 1, 1))));
    assert_eq!(farm.live("serve")[0].node, node_id(2));
    farm.expect("busy serve", "large(1)");
}

#[test]
fn a_younger_job_does_not_preempt_its_way_into_a_hold() {
    let mut farm = preempting(&[8]);
    farm.submit(gpu_job("busy", 1, 4));
    farm.submit(at(10, gpu_job("filler", 1, 4)));
    farm.submit(gpu_job("large", 1, 8));
    farm.submit(gpu_job("young", 1, 4));
    farm.expect("busy filler", "large(1) young");

    farm.finish("busy");
    assert_eq!(farm.running(), "large");
}

#[test]
fn a_hold_outlasts_a_canary() {
    let service = |mhz| {
        let mut job = with_cpu(as_service(gpu_job("serve", 1, 1)), mhz);
        job.task_groups[0].update = Some(Update { max_parallel: 1, canary: 1, ..Update::default() });
        job
    };
    let mut farm = Farm::new(&[8]);
    farm.submit(service(100));
    farm.submit(gpu_job("busy", 1, 4));
    farm.submit(gpu_job("large", 1, 7));
    farm.submit(gpu_job("young", 1, 1));
    farm.submit(service(200));
    farm.expect("busy serve×2", "large(1) young");
}

#[test]
fn a_job_that_has_to_evict_and_to_wait_gets_a_hold() {
    let mut farm = preempting(&[8]);
    farm.submit(at(10, as_service(gpu_job("serve", 1, 2))));
    farm.submit(gpu_job("busy", 1, 4));
    farm.submit(gpu_job("large", 1, 8));
    farm.submit(gpu_job("young", 1, 2));
    farm.expect("busy serve", "large(1) young");

    farm.finish("busy");
    assert_eq!(farm.running(), "large");
}

#[test]
fn a_gang_keeps_its_cards_during_its_reschedule_delay() {
    for chance in 0..20 {
        let mut farm = Farm::new(&[8, 8]);
        farm.submit(at(90, gang("train", 2, 8)));
        farm.submit(at(10, gpu_job("filler", 2, 8)));
        farm.cluster.chance = chance;
        farm.end(&farm.live("train")[..1], ClientStatus::Failed);
        farm.cluster.elect();
        assert!(farm.waiting().starts_with("train(2) filler"), "{}", farm.waiting());
        farm.pass(Nanos::from_secs(6));
        assert_eq!(farm.running(), "train×2", "chance {chance}");

        farm.end(&farm.live("train")[..1], ClientStatus::Failed);
        assert_eq!(farm.running(), "filler×2", "it has no attempt left");
    }
}

#[test]
fn a_pipeline_keeps_its_cards_between_its_steps() {
    for chance in 0..20 {
        let mut farm = Farm::new(&[8]);
        farm.submit(at(90, chained(gpu_job("model", 1, 8), &["prepare", "train"])));
        farm.submit(at(90, after("model", "succeeded", gpu_job("report", 1, 8))));
        farm.submit(at(10, gpu_job("filler", 1, 8)));
        farm.cluster.chance = chance;
        for (ended, next) in [("model", "model"), ("model", "report"), ("report", "filler")] {
            farm.finish(ended);
            assert_eq!(farm.running(), next, "chance {chance}");
        }
    }
}

#[test]
fn a_running_step_starts_anew_if_an_earlier_one_has_changed() {
    for is_edited in [true, false] {
        let mut job = chained(gpu_job("model", 1, 1), &["fetch", "prepare", "train"]);
        let mut farm = Farm::new(&[8]);
        farm.submit(job.clone());
        (0..2).for_each(|_| farm.finish("model"));
        let old = farm.live("model")[0].id;

        job = if is_edited { with_cpu(job, 123) } else { at(90, job) };
        farm.submit(job);
        (0..2).for_each(|_| farm.end(&farm.live("model")[..1], ClientStatus::Complete));
        assert_eq!(placed(&farm.cluster, "model"), "train@1");
        assert_eq!(farm.live("model")[0].id != old, is_edited);
    }
}
