//! Sticky disks whose client falls silent between two allocations.

use control::request::{self, StopAlloc};
use control::{EvalIds, Event};
use model::{Alloc, AllocUpdate, ClientStatus, DeploymentStatus, EvalId, Job, Nanos};
use state::storage::DiskOutlook;
use testkit::node_id;

use crate::cluster::Cluster;
use crate::returns::{BOTH, SECOND, database, last_deployment, play, service, start, update};
use crate::servers::add_node;
use crate::twins::Twins;

/// A database that is not replaced for ten minutes.
fn singleton() -> Job {
    let mut job = database(1);
    let disconnect = job.task_groups[0].disconnect.as_mut().expect("a database has one");
    (disconnect.replace, disconnect.lost_after) = (Some(false), Some(Nanos::from_mins(10)));
    job
}

#[test]
fn the_disk_of_a_failed_instance_is_awaited_until_lost_after_ends() {
    for returns in [true, false] {
        let (mut twins, originals) = start(singleton());
        twins.end(&originals[0], true);
        play(&mut twins, &SECOND, 300);
        assert_eq!(twins.homes(), [], "{}", twins.cluster.show("db"));

        play(&mut twins, if returns { &BOTH } else { &SECOND }, 400);
        assert_eq!(twins.live().iter().map(|alloc| alloc.previous).collect::<Vec<_>>(), [originals[0].id]);
    }
}

#[test]
fn a_disk_that_was_awaited_in_vain_is_not_awaited_again() {
    let (mut twins, originals) = start(singleton());
    play(&mut twins, &SECOND, 720);
    assert_eq!(twins.homes(), [(0, node_id(2))]);
    let holder = twins.cluster.state.alloc(originals[0].id).expect("its record");
    assert!(!twins.cluster.state.awaits_disk_of(twins.cluster.now, holder));
}

#[test]
fn a_rollback_outlasts_the_absence_of_a_disk() {
    let mut job = database(1);
    job.task_groups[0].disconnect = service(1, false).task_groups.remove(0).disconnect;
    update(&mut job).auto_revert = true;
    let (mut twins, _) = start(job);
    twins.job.task_groups[0].count = 2;
    twins.submit();
    play(&mut twins, &BOTH, 10);
    assert_eq!(twins.homes(), [(0, node_id(1)), (1, node_id(2))]);

    twins.edit();
    play(&mut twins, &SECOND, 70);
    let id = twins.cluster.state.latest_deployment(&twins.key()).expect("a deployment").id;
    twins
        .cluster
        .commit(request::fail_deployment(&twins.cluster.state, twins.cluster.now, id, EvalId(77)).unwrap());
    play(&mut twins, &SECOND, 2000);
    assert_eq!(last_deployment(&twins), (3, DeploymentStatus::Running), "{}", twins.cluster.show("db"));
    play(&mut twins, &BOTH, 60);
    assert_eq!(last_deployment(&twins), (3, DeploymentStatus::Successful), "{}", twins.cluster.show("db"));
}

#[test]
fn an_update_that_its_client_misses_costs_keep_original_no_disk() {
    let (mut twins, originals) = start(database(1));
    twins.edit();
    play(&mut twins, &SECOND, 200);
    assert_eq!(twins.homes(), [], "{}", twins.cluster.show("db"));

    play(&mut twins, &BOTH, 40);
    assert_eq!(twins.homes(), [(0, node_id(1))]);
    let holder = twins.cluster.state.lineage(twins.live()[0].previous).last();
    assert_eq!(holder.map(|alloc| alloc.id), Some(originals[0].id));
}

#[test]
fn a_deployment_has_its_whole_deadline_after_the_wait_for_a_disk() {
    let ends = ["return", "expiry", "purge"];
    for (end, replace) in ends.into_iter().flat_map(|end| [(end, true), (end, false)]) {
        let mut job = database(1);
        let disconnect = job.task_groups[0].disconnect.as_mut().expect("a database has one");
        (disconnect.replace, disconnect.lost_after) = (Some(replace), Some(Nanos::from_mins(15)));
        let (mut twins, _) = start(job);
        twins.edit();
        play(&mut twins, &SECOND, 800);
        assert_eq!(last_deployment(&twins), (1, DeploymentStatus::Running), "replace: {replace}");

        if end == "purge" {
            let (cluster, ids) = (&mut twins.cluster, &mut EvalIds::new(77));
            cluster.commit(request::purge_node(&cluster.state, cluster.now, ids, node_id(1)).unwrap());
        }
        play(&mut twins, if end == "return" { &BOTH } else { &SECOND }, 300);
        assert_eq!(last_deployment(&twins), (1, DeploymentStatus::Successful), "{end}, replace: {replace}");
    }
}

#[test]
fn the_disk_of_an_instance_that_is_stopping_after_a_failure_is_awaited() {
    let (mut twins, originals) = start(database(1));
    let tasks = testkit::finished(Alloc::clone(&originals[0]), true, twins.cluster.now).tasks;
    twins.report(
        &originals[0],
        AllocUpdate { tasks, ..testkit::update(originals[0].id, ClientStatus::Running) },
    );
    play(&mut twins, &SECOND, 200);
    assert_eq!(twins.homes(), [(0, node_id(1))], "{}", twins.cluster.show("db"));

    twins.cluster.send(Event::Pings(BOTH.map(node_id).to_vec()));
    twins.cluster.pass(Nanos::from_secs(1));
    twins.end(&originals[0], true);
    play(&mut twins, &BOTH, 60);
    assert_eq!(twins.live().iter().map(|alloc| alloc.previous).collect::<Vec<_>>(), [originals[0].id]);
}

#[test]
fn a_version_without_disconnect_ends_the_wait_for_an_unknown_allocation() {
    for submit in [Twins::submit, Twins::edit] {
        let (mut twins, _) = start(singleton());
        play(&mut twins, &SECOND, 70);
        twins.job.task_groups[0].disconnect = None;
        submit(&mut twins);
        play(&mut twins, &SECOND, 40);
        assert_eq!(twins.homes(), [(0, node_id(2))], "{}", twins.cluster.show("db"));
    }
}

fn set_lost_after(job: &mut Job, minutes: i64) {
    job.task_groups[0].disconnect.as_mut().expect("a database has one").lost_after =
        Some(Nanos::from_mins(minutes));
}

#[test]
fn a_new_lost_after_applies_to_an_allocation_that_is_unknown() {
    let system = Job { task_groups: singleton().task_groups, ..testkit::system_job("db") };
    for (kind, mut job) in [("alone", singleton()), ("replaced", database(1)), ("system", system)] {
        set_lost_after(&mut job, 10);
        for (minutes, has_new_tasks) in [(5, false), (5, true), (20, false), (20, true)] {
            let (mut twins, originals) = start(job.clone());
            let away = originals.iter().find(|alloc| alloc.node == node_id(1)).expect("it ran there").id;
            let status = |twins: &Twins| twins.cluster.state.alloc(away).expect("its record").client;
            play(&mut twins, &SECOND, 70);
            set_lost_after(&mut twins.job, minutes);
            if has_new_tasks {
                twins.edit()
            } else {
                twins.submit()
            }

            play(&mut twins, &SECOND, minutes * 60 - 80);
            assert_eq!(status(&twins), ClientStatus::Unknown, "{kind}, {minutes} minutes, {has_new_tasks}");
            play(&mut twins, &SECOND, 80);
            assert_eq!(status(&twins), ClientStatus::Lost, "{kind}, {minutes} minutes, {has_new_tasks}");
            assert_eq!(twins.homes(), [(0, node_id(2))]);
        }
    }
}

#[test]
fn an_update_in_place_is_not_reverted_while_it_waits_for_a_disk() {
    let mut job = singleton();
    update(&mut job).auto_revert = true;
    let (mut twins, originals) = start(job);
    play(&mut twins, &SECOND, 70);
    set_lost_after(&mut twins.job, 60);
    twins.submit();
    play(&mut twins, &SECOND, 1500);
    assert_eq!(last_deployment(&twins), (1, DeploymentStatus::Running));

    play(&mut twins, &BOTH, 60);
    assert_eq!(last_deployment(&twins), (1, DeploymentStatus::Successful));
    assert_eq!(twins.live()[0].id, originals[0].id);
}

#[test]
fn a_disk_is_awaited_again_if_its_client_returns_and_leaves_during_the_handover() {
    for end in ["stopping", "stopped", "failed"] {
        let (mut twins, originals) = start(singleton());
        play(&mut twins, &SECOND, 70);
        twins.drain(node_id(1), true);
        if end != "failed" {
            let stop = StopAlloc {
                id: originals[0].id,
                no_shutdown_delay: false,
                reschedule: false,
                eval: EvalId(77),
            };
            twins.cluster.commit(request::stop_alloc(&twins.cluster.state, twins.cluster.now, stop).unwrap());
        }
        twins.cluster.send(Event::Pings(BOTH.map(node_id).to_vec()));
        twins.cluster.pass(Nanos::from_secs(1));
        match end {
            "stopping" => twins.recover(&originals[0]),
            _ => twins.end(&originals[0], end == "failed"),
        }

        play(&mut twins, &[], 100);
        assert_eq!(
            outlook(&twins, &originals[0]),
            DiskOutlook::Awaited,
            "{end}: {}",
            twins.cluster.show("db")
        );
    }
}

#[test]
fn a_node_is_not_collected_while_its_disk_is_awaited() {
    let (mut twins, originals) = start(singleton());
    twins.end(&originals[0], true);
    for is_kept in [true, false] {
        play(&mut twins, &SECOND, 400);
        twins.cluster.send(Event::ForceGc);
        assert_eq!(twins.cluster.state.node(node_id(1)).is_some(), is_kept);
    }
}

#[test]
fn an_unhealthy_heir_that_is_away_is_not_rescheduled_without_its_disk() {
    let (mut twins, originals) = start(singleton());
    twins.edit();
    twins.end(&originals[0], false);
    let heir = twins.live().remove(0);
    let tasks = testkit::running(Alloc::clone(&heir), twins.cluster.now).tasks;
    let healthy = Some((false, twins.cluster.now));
    twins.report(&heir, AllocUpdate { tasks, healthy, ..testkit::update(heir.id, ClientStatus::Running) });

    play(&mut twins, &SECOND, 200);
    assert_eq!(twins.homes(), [(0, node_id(1))], "{}", twins.cluster.show("db"));
}

fn outlook(twins: &Twins, alloc: &Alloc) -> DiskOutlook {
    let state = &twins.cluster.state;
    state.disk_outlook(twins.cluster.now, state.alloc(alloc.id).expect("its record"))
}

#[test]
fn an_heir_is_told_to_wait_through_the_grace_and_for_as_long_as_its_job_insists() {
    use DiskOutlook::{Awaited, Expected, GivenUp};
    let mut indifferent = singleton();
    indifferent.task_groups[0].disconnect = None;

    for (job, after_grace) in [(singleton(), Awaited), (indifferent, GivenUp)] {
        let (mut twins, originals) = start(job);
        twins.end(&originals[0], true);
        let mut outlooks = Vec::new();
        for _ in 0..800 {
            outlooks.push(outlook(&twins, &originals[0]));
            play(&mut twins, &SECOND, 1);
        }
        assert_eq!(outlooks[400], after_grace);
        outlooks.dedup();
        assert_eq!(outlooks, [Expected, Awaited, GivenUp]);
    }
}

#[test]
fn an_instance_that_has_never_run_has_no_disk_to_wait_for() {
    let mut twins = Twins { cluster: Cluster::new(1), job: database(1) };
    add_node(&mut twins.cluster, 1);
    twins.submit();
    let first = twins.live().remove(0);
    add_node(&mut twins.cluster, 2);
    play(&mut twins, &SECOND, 100);
    assert_eq!((twins.homes(), outlook(&twins, &first)), (vec![(0, node_id(2))], DiskOutlook::GivenUp));
}

#[test]
fn an_heir_that_was_lost_before_it_started_is_awaited_only_if_the_holder_is() {
    for (heard, expected) in [(&[1][..], DiskOutlook::GivenUp), (&[], DiskOutlook::Awaited)] {
        let (mut twins, _) = start(database(1));
        twins.drain(node_id(1), true);
        play(&mut twins, &[1], 3);
        let heir = twins.live().remove(0);
        assert_eq!(heir.node, node_id(2));

        play(&mut twins, heard, 100);
        assert_eq!(outlook(&twins, &heir), expected);
    }
}
