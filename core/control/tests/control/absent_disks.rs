//! Sticky disks whose client falls silent between two allocations.

use control::{EvalIds, request};
use model::{Alloc, DeploymentStatus, Job, Nanos};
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
    for end in ["return", "expiry", "purge"] {
        let mut job = database(1);
        job.task_groups[0].disconnect.as_mut().expect("a database has one").lost_after =
            Some(Nanos::from_mins(15));
        let (mut twins, _) = start(job);
        twins.edit();
        play(&mut twins, &SECOND, 800);
        assert_eq!(last_deployment(&twins), (1, DeploymentStatus::Running));

        if end == "purge" {
            let (cluster, ids) = (&mut twins.cluster, &mut EvalIds::new(77));
            cluster.commit(request::purge_node(&cluster.state, cluster.now, ids, node_id(1)).unwrap());
        }
        play(&mut twins, if end == "return" { &BOTH } else { &SECOND }, 300);
        assert_eq!(last_deployment(&twins), (1, DeploymentStatus::Successful), "after the {end}");
    }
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
