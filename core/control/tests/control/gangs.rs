//! Gangs on a whole server: placement, preemption, failures and updates.

use std::collections::BTreeSet;
use std::convert::identity;

use control::ServerOptions;
use model::{ClientStatus, Gang, Job, Name, Nanos};
use state::Builder;
use testkit::{big_node, node_id, with_gpus};

use crate::cluster::Cluster;
use crate::farm::{Farm, as_service, gang, gpu_job};
use crate::servers::register;

pub(crate) fn with_rules(mut job: Job, min: Option<i64>, same: &str) -> Job {
    job.task_groups[0].gang = Some(Gang { min, same: same.to_owned() });
    job
}

pub(crate) fn preempting(cards: &[u32]) -> Farm {
    let mut farm = Farm::new(cards);
    farm.configure(|config| config.preemption.batch = true);
    farm
}

#[test]
fn switching_preemption_on_starts_jobs_that_wait() {
    for holds in [false, true] {
        let mut farm = Farm::new(&[1]);
        farm.configure_queue(|queue| queue.holds = holds);
        farm.submit(model::Job { priority: 10, ..gpu_job("filler", 1, 1) });
        farm.submit(gpu_job("urgent", 1, 1));

        farm.configure(|config| config.preemption.batch = true);
        assert_eq!(farm.running(), "urgent");
    }
}

#[test]
fn two_trainings_never_split_the_cards() {
    for holds in [false, true] {
        let mut farm = Farm::new(&[4, 4]);
        farm.configure_queue(|queue| queue.holds = holds);
        farm.submit(gpu_job("busy", 4, 1));
        farm.submit(gang("a", 8, 1));
        farm.submit(Job { priority: 60, ..gang("b", 8, 1) });
        assert_eq!(farm.running(), "busy×4");

        farm.finish("busy");
        assert_eq!(farm.running(), "b×8");
        farm.finish("b");
        farm.expect("a×8", "");
        farm.finish("a");
        farm.expect("", "");
    }
}

#[test]
fn a_gang_of_a_job_spans_its_groups() {
    let mut job = Job { gang: Some(Gang::default()), ..gpu_job("train", 3, 1) };
    job.task_groups.insert(0, testkit::group("chief", 1));
    let mut farm = Farm::new(&[3]);
    farm.submit(gpu_job("busy", 1, 1));
    farm.submit(job);
    farm.expect("busy", "train(1)");

    farm.finish("busy");
    farm.expect("train×4", "");
}

#[test]
fn a_gang_starts_with_its_minimum_and_grows() {
    let mut farm = Farm::new(&[6]);
    farm.submit_singles("a", 4, identity);
    farm.submit(with_rules(gang("train", 6, 1), Some(3), ""));
    assert_eq!(farm.running(), "a1 a2 a3 a4");

    farm.finish("a1 a2");
    assert_eq!(farm.running(), "a3 a4 train×4");
    farm.finish("a3");
    let ranks: Vec<u32> = farm.live("train").iter().map(|alloc| alloc.index).collect();
    assert_eq!(ranks, [0, 1, 2, 3, 4]);

    farm.finish("train");
    farm.expect("a4", "");
}

#[test]
fn a_gang_stays_within_one_rack() {
    let mut farm = Farm::new(&[]);
    for (number, rack) in (1..).zip(["r1", "r2", "r3", "r2", ""]) {
        let mut node = with_gpus(big_node(number), if rack.is_empty() { 8 } else { 2 });
        node.meta = (!rack.is_empty()).then(|| (Name::from("rack"), Name::from(rack))).into_iter().collect();
        farm.add_node(node);
    }

    for id in ["first", "second"] {
        farm.submit(with_rules(gang(id, 4, 1), None, "${meta.rack}"));
    }
    farm.expect("first×4", "second(2)");
    farm.finish("first");
    let nodes: BTreeSet<_> = farm.live("second").iter().map(|alloc| alloc.node).collect();
    assert_eq!(nodes, [2, 4].map(node_id).into());
}

#[test]
fn a_gang_preempts_only_if_all_of_it_then_fits() {
    let mut farm = preempting(&[4, 4]);
    farm.submit(Job { priority: 10, ..gpu_job("low", 8, 1) });
    farm.submit(Job { priority: 90, ..gang("huge", 12, 1) });
    farm.expect("low×8", "huge");
    assert_eq!(farm.cluster.state.alloc_count(), 8, "nothing was evicted");

    farm.submit(Job { priority: 90, ..gang("fits", 6, 1) });
    assert_eq!(farm.running(), "fits×6 low×2");
    farm.finish("fits");
    farm.expect("low×8", "huge");
}

#[test]
fn a_gang_is_evicted_as_a_whole_and_comes_back() {
    let mut farm = preempting(&[2, 2]);
    farm.submit(Job { priority: 10, ..gang("train", 4, 1) });
    farm.submit(Job { priority: 90, ..gpu_job("urgent", 1, 1) });
    farm.expect("urgent", "train(2)");

    farm.finish("urgent");
    farm.expect("train×4", "");
}

#[test]
fn single_jobs_are_evicted_before_a_gang_and_young_ones_first() {
    let mut farm = preempting(&[8]);
    farm.submit(Job { priority: 10, ..gpu_job("old", 2, 1) });
    farm.submit_singles("young", 2, |job| Job { priority: 10, ..job });
    farm.submit(Job { priority: 10, ..gang("train", 4, 1) });
    farm.submit(Job { priority: 90, ..gpu_job("urgent", 1, 2) });
    assert_eq!(farm.running(), "old×2 train×4 urgent");
}

#[test]
fn a_failed_member_restarts_the_gang_as_often_as_reschedule_allows() {
    let mut farm = Farm::new(&[2, 2]);
    farm.submit(gang("train", 4, 1));
    let first = farm.live("train");
    farm.end(&first[3..], ClientStatus::Complete);
    farm.end(&first[1..2], ClientStatus::Failed);
    assert_eq!(farm.running(), "");

    farm.cluster.elect();
    farm.pass(Nanos::from_secs(6));
    let second = farm.live("train");
    assert_eq!(
        second.iter().map(|alloc| alloc.previous).collect::<Vec<_>>(),
        first.iter().map(|alloc| alloc.id).collect::<Vec<_>>()
    );

    // The one attempt is used up, whichever member fails.
    farm.end(&second[..1], ClientStatus::Failed);
    farm.pass(Nanos::from_mins(10));
    farm.expect("", "");
}

#[test]
fn a_lost_node_stops_the_gang_until_all_of_it_fits_again() {
    let mut farm = Farm::new(&[2, 2]);
    farm.submit(as_service(gang("serve", 4, 1)));
    farm.lose_node(1);
    farm.expect("", "serve");

    farm.add_node(with_gpus(big_node(3), 2));
    farm.obey();
    farm.expect("serve×4", "");
}

#[test]
fn an_update_replaces_all_members_or_none() {
    let mut farm = Farm::new(&[2, 2]);
    let versions = |farm: &Farm| farm.live("serve").iter().map(|alloc| alloc.job.version).collect::<Vec<_>>();
    farm.submit(as_service(gang("serve", 3, 1)));
    farm.submit(as_service(gang("serve", 3, 2)));
    assert_eq!(versions(&farm), [0; 3]);

    farm.submit(as_service(gang("serve", 4, 1)));
    assert_eq!(versions(&farm), [2; 4]);
    farm.stop("serve");
    farm.expect("", "");
}

#[test]
fn a_gang_is_not_placed_on_clients_that_do_not_know_gangs() {
    let mut farm = Farm::new(&[]);
    let mut old = with_gpus(big_node(1), 4);
    old.attributes.remove("nomad.gangs");
    farm.add_node(old);
    farm.submit(gang("train", 2, 1));
    farm.expect("", "train");

    farm.add_node(with_gpus(big_node(1), 4));
    assert_eq!(farm.running(), "train×2");
}

#[test]
fn a_gang_too_large_for_one_piece_of_a_plan_is_committed_at_once() {
    let nodes = (1..=130).map(|number| with_gpus(big_node(number), 0));
    let state = nodes.fold(Builder::new().index(10), Builder::node).build();
    let mut cluster = Cluster::on(state, 1, ServerOptions::default());
    let mut job = Job { gang: Some(Gang::default()), ..testkit::batch_job("wide") };
    job.task_groups[0].count = 10_000;
    register(&mut cluster, job, 1);

    let indexes: BTreeSet<u64> = cluster.placed.iter().map(|alloc| alloc.create_index).collect();
    assert_eq!((cluster.placed.len(), indexes.len()), (10_000, 1));
}

#[test]
fn a_gang_is_not_tried_while_too_few_members_fit() {
    let mut farm = Farm::new(&[4, 4]);
    farm.configure_queue(|queue| queue.holds = false);
    farm.submit_singles("a", 8, identity);
    farm.submit(gang("train", 4, 1));

    let plans = farm.cluster.plans.answered;
    farm.finish("a1 a2 a8");
    assert_eq!(farm.cluster.plans.answered, plans);
    farm.finish("a3");
    farm.expect("a4 a5 a6 a7 train×4", "");
}
