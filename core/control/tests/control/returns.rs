//! Instances that come back from a disconnected client to a job or a node that has changed meanwhile.

use std::sync::Arc;

use control::Event;
use control::request::{self, StopAlloc};
use model::{
    Alloc, ClientStatus, DeploymentStatus, Disconnect, EphemeralDisk, EvalId, Job, Nanos, NodeStatus,
    ReconcileRule, StopReason, Update,
};
use state::storage::Retention;
use testkit::node_id;

use crate::cluster::Cluster;
use crate::servers::{add_node, counted, register};
use crate::twins::Twins;

pub(crate) const SECOND: [u64; 1] = [2];
pub(crate) const BOTH: [u64; 2] = [1, 2];
/// Tasks that have it in their environment fail.
const BROKEN: &str = "BROKEN";

pub(crate) fn service(count: i64, replace: bool) -> Job {
    let mut job = counted("db", count);
    job.task_groups[0].disconnect = Some(Disconnect {
        lost_after: Some(Nanos::from_mins(600)),
        replace: Some(replace),
        reconcile: ReconcileRule::KeepOriginal.into(),
        ..Disconnect::default()
    });
    job
}

pub(crate) fn database(count: i64) -> Job {
    let mut job = service(count, true);
    job.task_groups[0].ephemeral_disk = Some(EphemeralDisk { sticky: true, migrate: true, size_mb: 300 });
    job
}

pub(crate) fn update(job: &mut Job) -> &mut Update {
    job.task_groups[0].update.as_mut().expect("a job of the testkit has one")
}

/// Lets time pass in which some clients are heard and do what they are told.
pub(crate) fn play(twins: &mut Twins, nodes: &[u64], seconds: i64) {
    let heard: Vec<_> = nodes.iter().copied().map(node_id).collect();
    for _ in 0..seconds {
        twins.cluster.send(Event::Pings(heard.clone()));
        let is_due = |alloc: &Alloc| {
            let is_judged = alloc.verdict().is_some();
            let has_news = alloc.desired.is_terminal() || alloc.client == ClientStatus::Unknown || !is_judged;
            heard.contains(&alloc.node) && !alloc.client_terminal() && has_news
        };
        // A replacement starts only when its predecessor has ended.
        let due = twins.cluster.state.allocs().filter(|alloc| is_due(alloc));
        let due = due.min_by_key(|alloc| !alloc.desired.is_terminal()).cloned();
        match due {
            Some(alloc) if alloc.desired.is_terminal() => twins.end(&alloc, false),
            Some(alloc) if alloc.job.task_groups[0].tasks[0].env.contains_key(BROKEN) => {
                twins.end(&alloc, true);
            }
            Some(alloc) => twins.recover(&alloc),
            None => twins.cluster.pass(Nanos::from_secs(1)),
        }
    }
}

/// Runs a job on the first of two nodes, and returns its allocations.
pub(crate) fn start(job: Job) -> (Twins, Vec<Arc<Alloc>>) {
    let mut twins = Twins { cluster: Cluster::new(1), job };
    add_node(&mut twins.cluster, 1);
    twins.submit();
    play(&mut twins, &[1], 10);
    add_node(&mut twins.cluster, 2);
    let originals = twins.live();
    (twins, originals)
}

/// Like [`start`], after which the first client is away for longer than its grace and the reschedule delay.
fn away(job: Job) -> (Twins, Vec<Arc<Alloc>>) {
    let (mut twins, originals) = start(job);
    play(&mut twins, &SECOND, 70);
    (twins, originals)
}

/// Like [`away`], after which the first client is heard again but has yet to report its allocations.
fn back(job: Job) -> (Twins, Vec<Arc<Alloc>>) {
    let (mut twins, originals) = away(job);
    twins.cluster.send(Event::Pings(BOTH.map(node_id).to_vec()));
    twins.cluster.pass(Nanos::from_secs(1));
    (twins, originals)
}

fn submit_broken(twins: &mut Twins) {
    twins.job.task_groups[0].tasks[0].env.insert(BROKEN.to_owned(), String::new());
    twins.submit();
}

/// Returns the numbers of the originals that are still wanted.
fn survivors(twins: &Twins, originals: &[Arc<Alloc>]) -> Vec<u32> {
    let is_original = |alloc: &&Arc<Alloc>| originals.iter().any(|original| original.id == alloc.id);
    twins.live().iter().filter(is_original).map(|alloc| alloc.index).collect()
}

pub(crate) fn last_deployment(twins: &Twins) -> (u64, DeploymentStatus) {
    let deployment = twins.cluster.state.latest_deployment(&twins.key()).expect("a deployment");
    (deployment.job_version, deployment.status)
}

#[test]
fn a_broken_version_costs_no_more_instances_because_their_client_was_away() {
    for seconds in [10, 700] {
        let (mut twins, originals) = away(service(3, false));
        submit_broken(&mut twins);
        play(&mut twins, &SECOND, seconds);
        play(&mut twins, &BOTH, 20);
        assert_eq!(survivors(&twins, &originals), [1, 2], "after {seconds} s: {}", twins.cluster.show("db"));
    }
}

#[test]
fn replacements_of_a_broken_version_give_way_to_the_instances_that_return() {
    let (mut twins, originals) = start(service(3, true));
    play(&mut twins, &SECOND, 20);
    submit_broken(&mut twins);
    play(&mut twins, &SECOND, 700);
    assert_eq!(last_deployment(&twins), (1, DeploymentStatus::Failed));

    play(&mut twins, &BOTH, 20);
    assert_eq!(survivors(&twins, &originals), [1, 2], "{}", twins.cluster.show("db"));
}

#[test]
fn a_canary_does_not_cost_a_returning_instance_its_disk() {
    for is_broken in [false, true] {
        let mut job = database(2);
        update(&mut job).canary = 1;
        let (mut twins, originals) = away(job);
        if is_broken {
            submit_broken(&mut twins);
        } else {
            twins.edit();
        }
        play(&mut twins, &SECOND, 700);
        play(&mut twins, &BOTH, 20);

        assert_eq!(survivors(&twins, &originals), [0, 1], "{}", twins.cluster.show("db"));
        assert_eq!(twins.live().iter().filter(|alloc| !alloc.is_canary()).count(), 2);
    }
}

#[test]
fn a_finished_rollout_keeps_its_replacements() {
    let (mut twins, originals) = away(database(2));
    twins.edit();
    play(&mut twins, &SECOND, 30);
    let replacements = twins.live().into_iter().filter(|alloc| alloc.job.version == 1).collect::<Vec<_>>();
    play(&mut twins, &BOTH, 20);

    assert_eq!((survivors(&twins, &originals), survivors(&twins, &replacements)), (vec![], vec![0, 1]));
    assert_eq!(last_deployment(&twins), (1, DeploymentStatus::Successful));
}

#[test]
fn a_drain_of_the_absent_node_moves_the_original_disks_one_by_one() {
    let (mut twins, originals) = away(database(3));
    twins.drain(node_id(1), true);
    play(&mut twins, &SECOND, 10);

    for _ in 0..90 {
        play(&mut twins, &BOTH, 1);
        let running = twins.live().iter().filter(|alloc| alloc.client != ClientStatus::Pending).count();
        assert!(running >= 2, "{}", twins.cluster.show("db"));
    }
    assert!(twins.node(node_id(1)).events.iter().any(|event| event.message.contains("may recover")));
    let sources: Vec<_> = twins.live().iter().map(|alloc| (alloc.previous, alloc.node)).collect();
    assert_eq!(sources, originals.iter().map(|alloc| (alloc.id, node_id(2))).collect::<Vec<_>>());
    assert!(
        originals
            .iter()
            .all(|alloc| twins.cluster.state.alloc(alloc.id).unwrap().reason == StopReason::Migrating)
    );
}

#[test]
fn an_original_that_was_told_to_move_hands_its_disk_over() {
    let (mut twins, originals) = away(database(1));
    let stand_in = twins.live().into_iter().find(|alloc| alloc.node == node_id(2)).expect("a replacement");
    let stop =
        StopAlloc { id: originals[0].id, no_shutdown_delay: false, reschedule: false, eval: EvalId(77) };
    twins.cluster.commit(request::stop_alloc(&twins.cluster.state, twins.cluster.now, stop).unwrap());
    play(&mut twins, &BOTH, 20);

    let live = twins.live();
    assert_eq!(live.iter().map(|alloc| alloc.previous).collect::<Vec<_>>(), [originals[0].id]);
    assert_ne!(live[0].id, stand_in.id);
}

#[test]
fn a_new_count_is_deployed_without_the_instances_that_are_away() {
    for (count, silence) in [(4, 70), (2, 70), (4, 2)] {
        let mut job = service(3, false);
        update(&mut job).auto_revert = true;
        let (mut twins, _) = start(job);
        play(&mut twins, &SECOND, 4 + silence);
        twins.job.task_groups[0].count = count;
        twins.submit();
        play(&mut twins, &SECOND, 700);
        assert_eq!(last_deployment(&twins), (1, DeploymentStatus::Successful), "count {count}");

        play(&mut twins, &BOTH, 20);
        assert_eq!(last_deployment(&twins), (1, DeploymentStatus::Successful), "count {count}");
        assert_eq!(i64::try_from(twins.live().len()), Ok(count));
    }
}

#[test]
fn an_instance_is_replaced_in_its_second_absence_too() {
    let (mut twins, originals) = away(service(1, true));
    play(&mut twins, &BOTH, 10);
    assert_eq!(twins.live().iter().map(|alloc| alloc.id).collect::<Vec<_>>(), [originals[0].id]);

    play(&mut twins, &SECOND, 120);
    let homes: Vec<_> = twins.live().iter().map(|alloc| (alloc.client, alloc.node)).collect();
    assert!(homes.len() == 2 && homes.contains(&(ClientStatus::Running, node_id(2))), "{homes:?}");
}

#[test]
fn a_collection_does_not_part_an_absent_instance_from_its_replacements() {
    let (mut twins, originals) = away(database(1));
    let first = twins.live().into_iter().find(|alloc| alloc.node == node_id(2)).expect("a replacement");
    twins.end(&first, true);
    play(&mut twins, &SECOND, 120);
    assert!(Retention::new(&twins.cluster.state).keeps_record(twins.cluster.state.alloc(first.id).unwrap()));

    play(&mut twins, &BOTH, 10);
    assert_eq!((survivors(&twins, &originals), twins.live().len()), (vec![0], 1));
    assert!(!Retention::new(&twins.cluster.state).keeps_record(twins.cluster.state.alloc(first.id).unwrap()));
}

#[test]
fn an_original_that_a_finished_rollout_has_overtaken_stays_away_during_the_next() {
    let (mut twins, originals) = away(database(1));
    twins.edit();
    play(&mut twins, &SECOND, 30);
    submit_broken(&mut twins);
    play(&mut twins, &SECOND, 700);
    play(&mut twins, &BOTH, 20);
    assert_eq!(survivors(&twins, &originals), [0; 0]);
}

#[test]
fn a_promotion_replaces_the_absent_original_too() {
    let mut job = service(1, true);
    (update(&mut job).canary, update(&mut job).auto_promote) = (1, true);
    let (mut twins, originals) = away(job);
    twins.edit();
    play(&mut twins, &SECOND, 30);
    assert_eq!(last_deployment(&twins), (1, DeploymentStatus::Successful));
    assert_eq!((survivors(&twins, &originals), twins.live().len()), (vec![], 1));
    assert_eq!(twins.cluster.state.deployments_of_job(&twins.key()).count(), 2);
}

#[test]
fn an_original_that_has_failed_while_away_does_not_displace_its_replacement() {
    let (mut twins, originals) = back(database(1));
    let stand_ins: Vec<_> = twins.live().into_iter().filter(|alloc| alloc.node == node_id(2)).collect();
    assert_eq!(stand_ins.len(), 1);
    twins.end(&originals[0], true);
    play(&mut twins, &BOTH, 10);
    assert_eq!((survivors(&twins, &stand_ins), twins.live().len()), (vec![0], 1));
}

#[test]
fn an_absent_original_does_not_fill_the_place_of_a_replacement_that_was_scaled_away() {
    let (mut twins, _) = away(service(2, true));
    for count in [1, 2] {
        twins.job.task_groups[0].count = count;
        twins.submit();
        play(&mut twins, &SECOND, 10);
    }
    assert_eq!(twins.live().iter().filter(|alloc| alloc.client == ClientStatus::Running).count(), 2);
    assert_eq!(last_deployment(&twins), (2, DeploymentStatus::Successful));

    play(&mut twins, &BOTH, 20);
    assert_eq!(twins.live().iter().map(|alloc| alloc.index).collect::<Vec<_>>(), [0, 1]);
}

#[test]
fn an_original_goes_on_alone_if_its_replacement_is_away_in_turn() {
    // After two minutes the replacement is due for one of its own.
    for (rule, seconds) in [(ReconcileRule::KeepOriginal, 120), (ReconcileRule::KeepReplacement, 30)] {
        let mut job = database(1);
        job.task_groups[0].disconnect.as_mut().expect("a database has one").reconcile = rule.into();
        let (mut twins, originals) = away(job);
        play(&mut twins, &[], seconds);
        play(&mut twins, &[1], 20);
        assert_eq!(
            (survivors(&twins, &originals), twins.live().len()),
            (vec![0], 1),
            "{}",
            twins.cluster.show("db")
        );
    }
}

#[test]
fn an_update_waits_for_a_sticky_disk_that_may_come_back() {
    let mut job = database(1);
    job.task_groups[0].disconnect = service(1, false).task_groups.remove(0).disconnect;
    let (mut twins, originals) = away(job);
    twins.edit();
    play(&mut twins, &SECOND, 700);
    assert_eq!((survivors(&twins, &originals), twins.live().len()), (vec![0], 1));

    play(&mut twins, &BOTH, 20);
    assert_eq!(twins.live().iter().map(|alloc| alloc.previous).collect::<Vec<_>>(), [originals[0].id]);
    assert_eq!(last_deployment(&twins), (1, DeploymentStatus::Successful));
}

#[test]
fn an_absent_instance_whose_replacement_has_no_room_still_gets_a_canary_first() {
    let mut job = service(1, true);
    update(&mut job).canary = 1;
    let (mut twins, originals) = start(job);
    twins.drain(node_id(2), true);
    play(&mut twins, &SECOND, 70);
    twins.edit();
    play(&mut twins, &BOTH, 20);

    assert_eq!(survivors(&twins, &originals), [0], "{}", twins.cluster.show("db"));
    assert_eq!(twins.live().iter().filter(|alloc| alloc.is_canary()).count(), 1);
}

#[test]
fn a_working_replacement_stays_until_its_original_runs_again() {
    for recovers in [true, false] {
        let (mut twins, originals) = back(database(1));
        twins.crash(&originals[0]);
        play(&mut twins, &BOTH, 100);
        assert_eq!(twins.live().len(), 2, "{}", twins.cluster.show("db"));

        if recovers {
            twins.recover(&originals[0]);
        } else {
            twins.end(&originals[0], true);
        }
        play(&mut twins, &BOTH, 35);
        assert_eq!((survivors(&twins, &originals).len(), twins.live().len()), (usize::from(recovers), 1));
    }
}

#[test]
fn a_replacement_does_not_wait_for_a_stop_on_a_client_that_another_job_awaits() {
    let (mut twins, originals) = start(counted("db", 1));
    twins.drain(node_id(2), true);
    register(&mut twins.cluster, Job { id: "other".into(), ..service(1, false) }, 1_000);
    play(&mut twins, &BOTH, 10);
    twins.drain(node_id(2), false);
    twins.edit();
    play(&mut twins, &SECOND, 100);

    assert_eq!(twins.node(node_id(1)).status, NodeStatus::Disconnected);
    let original = twins.cluster.state.alloc(originals[0].id).expect("its record");
    assert_eq!(original.client, ClientStatus::Lost, "{}", twins.cluster.show("db"));
}

#[test]
fn a_crashed_original_does_not_win_by_falling_silent_again() {
    let (mut twins, originals) = back(database(1));
    let stand_ins: Vec<_> = twins.live().into_iter().filter(|alloc| alloc.node == node_id(2)).collect();
    assert_eq!(stand_ins.len(), 1);
    twins.crash(&originals[0]);
    play(&mut twins, &SECOND, 70);
    assert_eq!(survivors(&twins, &stand_ins), [0], "{}", twins.cluster.show("db"));
}

#[test]
fn originals_that_return_after_the_deadline_of_a_drain_take_a_new_version_in_turn() {
    for (is_broken, has_room) in [(true, true), (true, false), (false, true), (false, false)] {
        let mut job = database(3);
        job.task_groups[0].disconnect = service(3, false).task_groups.remove(0).disconnect;
        let (mut twins, _) = away(job);
        twins.drain(node_id(1), true);
        twins.drain(node_id(2), !has_room);
        play(&mut twins, &SECOND, 3_610);
        if is_broken {
            submit_broken(&mut twins);
        } else {
            twins.edit();
        }
        play(&mut twins, &BOTH, 10);
        twins.drain(node_id(2), false);
        play(&mut twins, &BOTH, 60);

        let old = twins.live().iter().filter(|alloc| alloc.job.version == 0).count();
        assert_eq!(old, if is_broken { 2 } else { 0 }, "room: {has_room}\n{}", twins.cluster.show("db"));
        assert!(twins.homes().iter().all(|(_, node)| *node == node_id(2)));
        assert_eq!(last_deployment(&twins).1 == DeploymentStatus::Successful, !is_broken);
    }
}

fn disconnect(job: &mut Job) -> &mut Disconnect {
    job.task_groups[0].disconnect.as_mut().expect("a service of these tests has one")
}

#[test]
fn an_instance_that_is_away_is_replaced_once_its_job_allows_that() {
    for seconds in [0, 100] {
        let (mut twins, originals) = start(service(1, false));
        while twins.live()[0].client != ClientStatus::Unknown {
            play(&mut twins, &SECOND, 1);
        }
        play(&mut twins, &SECOND, seconds);
        disconnect(&mut twins.job).replace = Some(true);
        twins.submit();

        play(&mut twins, &SECOND, 60);
        let is_replaced = twins.live().iter().any(|alloc| alloc.previous == originals[0].id);
        assert!(is_replaced, "after {seconds} s: {}", twins.cluster.show("db"));
        assert_eq!(last_deployment(&twins), (1, DeploymentStatus::Successful), "after {seconds} s");
    }
}

#[test]
fn the_present_version_decides_between_an_original_and_its_replacement() {
    use ReconcileRule::{KeepOriginal, KeepReplacement};

    for (old, new, expected) in [(KeepReplacement, KeepOriginal, 1), (KeepOriginal, KeepReplacement, 2)] {
        let mut job = database(1);
        disconnect(&mut job).reconcile = old.into();
        let (mut twins, _) = away(job);
        disconnect(&mut twins.job).reconcile = new.into();
        twins.submit();
        play(&mut twins, &SECOND, 10);
        play(&mut twins, &BOTH, 20);
        assert_eq!(twins.homes(), [(0, node_id(expected))], "{new:?}");
    }
}

#[test]
fn a_system_job_that_drops_lost_after_gives_up_an_allocation_that_is_away() {
    for seconds in [0, 20, 70] {
        let (mut twins, originals) =
            start(Job { task_groups: service(1, true).task_groups, ..testkit::system_job("db") });
        let absent = originals.iter().find(|alloc| alloc.node == node_id(1)).expect("it ran there").id;
        play(&mut twins, &SECOND, seconds);
        twins.job.task_groups[0].disconnect = None;
        twins.submit();

        play(&mut twins, &SECOND, 75 - seconds);
        let status = twins.cluster.state.alloc(absent).expect("its record").client;
        assert_eq!(status, ClientStatus::Lost, "after {seconds} s");
    }
}
