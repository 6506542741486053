//! Updates of batch work that wait for a hold, whose job in turn waits for that work.

use model::Job;

use crate::farm::{Farm, as_service, gang, gpu_job, with_cpu};
use crate::quotas::{allow, hold};

/// Returns the job `old` as a plain group, a gang and a sysbatch job, each with that many cards in all.
fn kinds(cards: u64) -> [Job; 3] {
    let mut sweep = Job { job_type: "sysbatch".into(), ..testkit::system_job("old") };
    sweep.task_groups[0].tasks = gpu_job("old", 1, cards).task_groups.remove(0).tasks;
    [gpu_job("old", 1, cards), gang("old", 2, cards / 2), sweep]
}

/// One node of four cards, all of which `large` holds while it waits for `old`.
fn with_held_node(old: Job) -> Farm {
    let mut farm = Farm::new(&[4]);
    farm.submit(old);
    farm.submit(gpu_job("large", 1, 4));
    assert_eq!(farm.waiting(), "large(1)");
    farm
}

fn versions(farm: &Farm) -> Vec<u64> {
    farm.live("old").iter().map(|alloc| alloc.job.version).collect()
}

#[track_caller]
fn expect_holder_then_update(mut farm: Farm, update: Job) {
    let (kind, count) = (update.kind(), farm.live("old").len());
    farm.submit(update);
    assert_eq!(farm.running(), "large", "{kind:?} of {count}");
    farm.finish("large");
    assert_eq!(versions(&farm), vec![1; count], "{kind:?}");
}

#[test]
fn outdated_work_gives_way_to_the_holder_of_its_node() {
    for (old, update) in kinds(2).into_iter().zip(kinds(4)) {
        expect_holder_then_update(with_held_node(old), update);
    }
}

#[test]
fn outdated_work_gives_way_to_the_holder_of_its_quota() {
    for old in kinds(2) {
        let mut farm = Farm::new(&[8]);
        allow(&mut farm.cluster, 4 * 256);
        hold(&mut farm.cluster, "team");
        farm.submit(old.clone());
        let mut large = gpu_job("large", 1, 1);
        large.task_groups[0].tasks[0].resources.as_mut().unwrap().memory_mb = 4 * 256;
        farm.submit(large);
        assert_eq!(farm.waiting(), "large");

        expect_holder_then_update(farm, with_cpu(old, 777));
    }
}

#[test]
fn work_goes_on_if_its_update_would_not_fit_without_the_hold_either() {
    for (old, update) in kinds(2).into_iter().zip(kinds(6)) {
        let mut farm = with_held_node(old);
        let before = versions(&farm);
        farm.submit(update);
        assert_eq!(versions(&farm), before);
    }
}

#[test]
fn the_gang_of_a_service_does_not_give_way() {
    let mut farm = Farm::new(&[5]);
    farm.submit(as_service(gang("old", 2, 1)));
    farm.submit(gpu_job("busy", 1, 1));
    farm.submit(gpu_job("large", 1, 3));
    farm.submit(as_service(with_cpu(gang("old", 4, 1), 777)));
    assert_eq!(versions(&farm), [0, 0]);
}
