//! Gangs below their full size, during updates, and after losses.

use model::{ClientStatus, DeploymentStatus, Gang, Job, Nanos, Update};
use testkit::{batch_job, node_id};

use crate::dependencies::{after, key, placed, report_healthy};
use crate::drains::drain;
use crate::farm::{Farm, as_service, gang, gpu_job, pinned};
use crate::gangs::with_rules;
use crate::quotas::{allow, hold};

fn half_placed_service() -> Farm {
    let mut job = as_service(with_rules(gang("serve", 4, 8), Some(2), ""));
    job.task_groups[0].update = Some(Update { max_parallel: 1, ..Update::default() });
    let mut farm = Farm::new(&[8, 8]);
    farm.submit(job);
    farm
}

fn has_failed_by_dependency(farm: &Farm, id: &str) -> bool {
    farm.cluster.state.held_groups(&key(id)).is_some_and(|held| !held.failed.is_empty())
}

#[test]
fn a_gang_succeeds_with_the_members_that_it_had() {
    let mut farm = Farm::new(&[8, 8, 8]);
    farm.submit(with_rules(gang("train", 4, 8), Some(2), ""));
    farm.submit(after("train", "succeeded", batch_job("report")));
    farm.end(&farm.live("train")[..2], ClientStatus::Complete);
    assert_eq!(farm.running(), "train");

    farm.finish("train");
    farm.expect("report", "");
}

#[test]
fn a_deployment_waits_only_for_the_members_that_are_placed() {
    let mut farm = half_placed_service();
    let status = |farm: &Farm| farm.cluster.state.latest_deployment(&key("serve")).unwrap().status;
    assert_eq!(status(&farm), DeploymentStatus::Running);

    report_healthy(&mut farm.cluster, "serve");
    farm.pass(Nanos::from_secs(5));
    assert_eq!(status(&farm), DeploymentStatus::Successful);
    farm.expect("serve×2", "serve");
}

#[test]
fn a_drain_does_not_wait_for_members_beyond_the_minimum() {
    let mut farm = half_placed_service();
    report_healthy(&mut farm.cluster, "serve");
    farm.pass(Nanos::from_mins(1));
    drain(&mut farm.cluster, Some(Nanos::from_mins(60)));
    farm.pass(Nanos::from_secs(5));
    assert!(farm.live("serve").iter().all(|alloc| alloc.node != node_id(1)));
}

#[test]
fn the_dependent_of_one_group_fails_with_any_group_of_the_gang() {
    let mut job = Job { gang: Some(Gang::default()), ..gpu_job("train", 2, 1) };
    let mut chief = testkit::group("chief", 1);
    chief.reschedule = None;
    job.task_groups.insert(0, chief);
    let mut report = after("train", "succeeded", batch_job("report"));
    report.depends_on[0].group.clone_from(&job.task_groups[1].name);

    let mut farm = Farm::new(&[2]);
    farm.submit(job);
    farm.submit(report);
    farm.end(&farm.live("train")[..1], ClientStatus::Failed);
    assert!(has_failed_by_dependency(&farm, "report"));
}

#[test]
fn the_old_version_starts_again_while_the_new_one_does_not_fit() {
    for ending in [ClientStatus::Complete, ClientStatus::Failed] {
        let mut farm = Farm::new(&[8, 8, 8]);
        farm.submit(as_service(gang("serve", 2, 8)));
        let old = placed(&farm.cluster, "serve");
        farm.submit(as_service(gang("serve", 4, 8)));
        farm.end(&farm.live("serve")[..1], ending);
        assert_eq!(farm.running().is_empty(), ending == ClientStatus::Failed, "a failure has its delay");
        farm.pass(Nanos::from_mins(1));
        assert_eq!(placed(&farm.cluster, "serve"), old);

        farm.add_node(testkit::with_gpus(testkit::big_node(4), 8));
        farm.obey();
        farm.expect("serve×4", "");
    }
}

#[test]
fn the_old_version_waits_for_a_node_while_the_new_one_is_over_its_quota() {
    let mut farm = Farm::new(&[8, 8]);
    allow(&mut farm.cluster, 2 * 256);
    hold(&mut farm.cluster, "team");
    farm.submit(as_service(gang("serve", 2, 8)));
    farm.submit(as_service(gang("serve", 4, 8)));
    farm.lose_node(1);
    farm.add_node(testkit::with_gpus(testkit::big_node(3), 8));
    farm.obey();
    farm.expect("serve×2", "serve");
}

#[test]
fn a_stopped_version_does_not_come_back() {
    let mut farm = Farm::new(&[8, 8]);
    farm.submit(as_service(gang("serve", 2, 8)));
    farm.stop("serve");
    farm.submit(as_service(gang("serve", 4, 8)));
    farm.expect("", "serve");
}

#[test]
fn a_failure_that_follows_from_a_lost_node_uses_no_attempt() {
    let mut farm = Farm::new(&[8; 6]);
    farm.submit(gang("train", 2, 8));
    farm.submit(after("train", "succeeded", batch_job("report")));
    let lose_peer = |farm: &mut Farm| {
        let members = farm.live("train");
        farm.report(&members[..1], ClientStatus::Failed);
        farm.cluster.pass(Nanos::from_secs(20));
        farm.lose_node((1..).find(|number| node_id(*number) == members[1].node).unwrap());
        farm.pass(Nanos::from_mins(1));
        farm.running()
    };
    let fail = |farm: &mut Farm| {
        farm.end(&farm.live("train")[..1], ClientStatus::Failed);
        farm.pass(Nanos::from_mins(1));
        farm.running()
    };

    assert_eq!([lose_peer(&mut farm), fail(&mut farm), lose_peer(&mut farm)], ["train×2"; 3]);
    assert!(!has_failed_by_dependency(&farm, "report"));
    assert_eq!(fail(&mut farm), "", "its one attempt was used before the second loss");
    assert!(has_failed_by_dependency(&farm, "report"));
}

#[test]
fn a_member_that_joins_late_shares_the_attempts_of_its_gang() {
    let mut farm = Farm::new(&[8, 8]);
    farm.submit(with_rules(gang("train", 3, 8), Some(2), ""));
    farm.end(&farm.live("train")[..1], ClientStatus::Failed);
    farm.pass(Nanos::from_mins(1));
    farm.add_node(testkit::with_gpus(testkit::big_node(3), 8));
    farm.obey();

    farm.end(&farm.live("train")[2..], ClientStatus::Failed);
    farm.pass(Nanos::from_mins(1));
    assert_eq!(farm.running(), "");
}

#[test]
fn a_pinned_member_gets_its_node() {
    for number in 1..=3 {
        let mut job = Job { gang: Some(Gang::default()), ..gpu_job("train", 2, 8) };
        let mut chief = pinned(gpu_job("train", 1, 4), number).task_groups[0].clone();
        "chief".clone_into(&mut chief.name);
        job.task_groups.insert(0, chief);

        let mut farm = Farm::new(&[8, 8, 8]);
        farm.submit(gpu_job("busy", 3, 8));
        farm.submit(job);
        farm.expect("busy×3", "train(3)");
        farm.finish("busy");
        farm.expect("train×3", "");
    }
}

#[test]
fn a_new_priority_keeps_a_gang_that_has_partly_finished() {
    let mut farm = Farm::new(&[1, 1]);
    farm.submit(gang("train", 2, 1));
    farm.submit(after("train", "succeeded", batch_job("report")));
    let on_first: Vec<_> = farm.cluster.state.allocs_on_node(node_id(1)).cloned().collect();
    farm.end(&on_first, ClientStatus::Complete);
    farm.lose_node(1);
    farm.submit(Job { priority: 90, ..gang("train", 2, 1) });
    assert_eq!(farm.cluster.placed.len(), 2);

    farm.finish("train");
    farm.expect("report", "");
}
