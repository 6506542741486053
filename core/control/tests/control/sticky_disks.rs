//! Sticky disks: where replacements go, and what keeps a disk until they have it.

use control::Event;
use control::alloc_watch::{AllocWatch, Dirty};
use model::link::DiskNeed;
use model::{Affinity, Alloc, EphemeralDisk, Gang, Job, Nanos};

use crate::servers::counted;
use crate::twins::Twins;

/// Each instance needs a node of its own.
pub(crate) fn database(count: i64, migrate: bool) -> Job {
    let mut job = counted("db", count);
    job.task_groups[0].ephemeral_disk = Some(EphemeralDisk { sticky: true, migrate, size_mb: 60_000 });
    job
}

/// Returns what an allocation's client is told of its disk.
pub(crate) fn need(twins: &Twins, alloc: &Alloc) -> Option<DiskNeed> {
    let push =
        AllocWatch::default().next(&twins.cluster.state, alloc.node, &Dirty::Anything).expect("a first push");
    push.disks.expect("a complete push").into_iter().find(|(id, _)| *id == alloc.id).map(|(_, need)| need)
}

#[test]
fn a_disk_is_kept_through_the_reschedule_delay_until_its_heir_has_started() {
    let mut twins = Twins::run(2, database(1, false));
    let failed = twins.live().remove(0);
    twins.end(&failed, true);
    assert_eq!((twins.live().len(), need(&twins, &failed)), (0, Some(DiskNeed::Local)));

    twins.cluster.pass(Nanos::from_mins(1));
    assert_eq!((twins.live().len(), need(&twins, &failed)), (1, Some(DiskNeed::Local)));
    twins.obey();
    assert_eq!(need(&twins, &failed), None);
}

#[test]
fn a_disk_whose_heir_finds_no_room_outlasts_a_collection_but_not_a_stop() {
    let mut twins = Twins::run(1, database(1, true));
    let drained = twins.live().remove(0);
    twins.drain(drained.node, true);
    twins.obey();
    assert_eq!(twins.node(drained.node).drain, None, "no other node could fetch the disk");

    twins.cluster.send(Event::ForceGc);
    twins.drain(drained.node, false);
    assert_eq!(twins.live()[0].previous, drained.id);
    twins.stop();
    assert_eq!(need(&twins, &drained), None);
}

#[test]
fn a_drain_lasts_until_a_migrating_disk_is_fetched() {
    let mut twins = Twins::run(2, database(1, true));
    let drained = twins.live().remove(0);
    twins.drain(drained.node, true);
    twins.end(&drained, false);
    assert_eq!(need(&twins, &drained), Some(DiskNeed::Remote));
    assert!(twins.node(drained.node).drain.is_some());

    twins.obey();
    assert_eq!(twins.node(drained.node).drain, None);
}

#[test]
fn an_update_during_an_update_stays_on_the_node_that_the_first_allocation_still_fills() {
    let mut twins = Twins::run(2, database(1, false));
    let homes = twins.homes();
    twins.edit();
    twins.edit();
    assert_eq!((twins.live()[0].job.version, twins.homes()), (2, homes));
}

#[test]
fn only_the_drained_member_of_a_gang_leaves_its_disk() {
    let mut job = database(8, false);
    job.task_groups[0].gang = Some(Gang::default());
    let mut twins = Twins::run(9, job);
    for _ in 0..4 {
        let homes = twins.homes();
        twins.drain(homes[0].1, true);
        twins.obey();
        assert_ne!(twins.homes()[0], homes[0]);
        assert_eq!(twins.homes()[1..], homes[1..]);
        twins.drain(homes[0].1, false);
    }
}

#[test]
fn a_new_instance_leaves_a_failed_one_the_room_beside_its_disk() {
    let (mut job, home) = (database(1, false), testkit::node(0));
    let ltarget = "${node.unique.name}".into();
    let rtarget = home.name.to_string();
    job.affinities.push(Affinity { ltarget, operand: "=".into(), rtarget, weight: 50 });
    let mut twins = Twins::run(2, job);
    let failed = twins.live().remove(0);
    assert_eq!(failed.node, home.id);

    twins.end(&failed, true);
    twins.job.task_groups[0].count = 2;
    twins.submit();
    assert_eq!(twins.homes(), [(1, testkit::node_id(1))]);
    twins.obey();
    twins.cluster.pass(Nanos::from_mins(1));
    assert_eq!(twins.homes(), [(0, home.id), (1, testkit::node_id(1))]);
}
