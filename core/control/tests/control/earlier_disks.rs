//! Instances that an update moves off their sticky disks on a node of 4,000 MHz, and that a later version takes back.

use std::sync::Arc;

use control::Event;
use control::alloc_watch::{AllocWatch, Dirty};
use model::link::DiskNeed;
use model::{Alloc, DeploymentStatus, GANGS_ATTRIBUTE, Gang, Job, Nanos, NetworkAsk, PortAsk, TaskGroup};
use state::State;
use state::storage::Retention;
use testkit::node_id;

use crate::farm::pinned;
use crate::reference::{Random, seeds};
use crate::resizes::{application, databases, promote, sized, submit};
use crate::returns::{last_deployment, play};
use crate::reverts::{as_gang, database, fail, reverting, start};
use crate::servers::{add, register};
use crate::sticky_disks::need;
use crate::twins::Twins;

pub(crate) const ALL: [u64; 3] = [1, 2, 3];

/// Runs a job on the first node, and adds a third one of 12,000 MHz.
fn start_small(job: Job) -> (Twins, Vec<Arc<Alloc>>) {
    let (mut twins, originals) = start(job);
    add_large_node(&mut twins);
    (twins, originals)
}

pub(crate) fn add_large_node(twins: &mut Twins) {
    let mut large = testkit::node(3);
    large.resources.cpu_mhz = 12_000;
    large.attributes.insert(GANGS_ATTRIBUTE.into(), "true".into());
    add(&mut twins.cluster, 3, large);
}

pub(crate) fn ping(twins: &mut Twins) {
    twins.cluster.send(Event::Pings(ALL.map(node_id).into()));
}

/// Submits a version, and returns the first allocations that it places, once their predecessors have ended.
fn release(twins: &mut Twins, job: Job) -> Vec<Arc<Alloc>> {
    ping(twins);
    submit(twins, job);
    for alloc in Arc::clone(&twins.cluster.state).allocs() {
        if alloc.is_terminal() && !alloc.client_terminal() {
            twins.end(alloc, false);
        }
    }
    ping(twins);
    twins.live().into_iter().filter(|alloc| &*alloc.group == "db" && alloc.tasks.is_empty()).collect()
}

/// The version that a test begins with.
fn stable(db: (i64, i64)) -> Job {
    application(db, (1, 100), 1)
}

/// A version whose deployment never succeeds, since nobody promotes its canary.
fn unfinished(db: (i64, i64)) -> Job {
    application(db, (1, 90), 1)
}

/// Has the only instance outgrow its node, and become healthy on the large one.
fn moved_and_healthy() -> (Twins, Arc<Alloc>) {
    let (mut twins, originals) = start_small(stable((1, 3_000)));
    submit(&mut twins, unfinished((1, 5_000)));
    play(&mut twins, &ALL, 10);
    (twins, database_of(originals))
}

fn database_of(allocs: Vec<Arc<Alloc>>) -> Arc<Alloc> {
    allocs.into_iter().find(|alloc| &*alloc.group == "db").expect("it runs")
}

/// Whether the client of an original is told to look for its disk on behalf of the instance's present allocation.
fn inherits(twins: &Twins, original: &Alloc) -> bool {
    let push = AllocWatch::default().next(&twins.cluster.state, original.node, &Dirty::Anything);
    let mut heirs = push.expect("a first push").allocs.into_iter();
    heirs.any(|heir| heir.index == original.index && heir.earlier.contains(&original.id))
}

/// Whether garbage collection spares an allocation if nothing happens for so many hours.
fn is_kept_after(twins: &Twins, alloc: &Alloc, hours: i64) -> bool {
    let mut state = State::clone(&twins.cluster.state);
    state.now = state.now + Nanos::from_mins(60 * hours);
    state.alloc(alloc.id).is_some_and(|alloc| Retention::new(&state).keeps_record(alloc))
}

#[test]
fn a_revert_returns_to_the_disk_that_the_failed_version_has_outgrown() {
    let kinds: [fn(Job) -> Job; 2] = [|job| job, as_gang];
    for (kind, reverts) in kinds.into_iter().flat_map(|kind| [(kind, true), (kind, false)]) {
        let version = |mhz| kind(if reverts { reverting(database((1, mhz))) } else { database((1, mhz)) });
        let (mut twins, originals) = start_small(version(3_000));
        let moved = release(&mut twins, version(5_000));
        assert_eq!(moved[0].node, node_id(3));
        twins.end(&moved[0], true);
        fail(&mut twins);
        assert_eq!(need(&twins, &originals[0]), Some(DiskNeed::Local));

        if !reverts {
            submit(&mut twins, version(3_000));
        }
        assert!(inherits(&twins, &originals[0]), "{}", twins.cluster.show("app"));
        play(&mut twins, &ALL, 60);
        assert_eq!((databases(&twins), need(&twins, &originals[0])), (vec![2], None));
    }
}

#[test]
fn a_revert_returns_although_it_could_be_updated_in_place() {
    let (mut twins, originals) = start_small(stable((1, 3_000)));
    submit(&mut twins, pinned(unfinished((1, 3_000)), 3));
    play(&mut twins, &ALL, 10);
    submit(&mut twins, stable((1, 3_000)));
    assert!(inherits(&twins, &database_of(originals)), "{}", twins.cluster.show("app"));
}

#[test]
fn another_version_returns_only_if_the_instance_was_never_healthy_on_its_new_disk() {
    let (mut twins, originals) = start_small(database((1, 3_000)));
    let moved = release(&mut twins, database((1, 5_000)));
    twins.end(&moved[0], true);
    release(&mut twins, database((1, 3_500)));
    assert!(inherits(&twins, &originals[0]), "{}", twins.cluster.show("app"));

    let (mut twins, _) = moved_and_healthy();
    assert_eq!(release(&mut twins, stable((1, 3_500)))[0].node, node_id(3));
}

#[test]
fn the_room_at_the_earlier_disk_is_held_for_auto_revert() {
    let (mut twins, _) = start_small(reverting(stable((1, 3_000))));
    register(&mut twins.cluster, pinned(sized("rival", (1, 2_000)), 1), 9_000);
    submit(&mut twins, reverting(unfinished((1, 5_000))));
    play(&mut twins, &ALL, 100);
    fail(&mut twins).expect("it is active");
    play(&mut twins, &ALL, 60);
    assert_eq!(databases(&twins), [2]);
}

#[test]
fn an_instance_keeps_its_new_disk_if_the_earlier_node_is_full_or_closed() {
    let obstacles: [fn(&mut Twins); 2] = [
        |twins| twins.drain(node_id(1), true),
        |twins| register(&mut twins.cluster, pinned(sized("rival", (1, 2_000)), 1), 9_000),
    ];
    for obstacle in obstacles {
        let (mut twins, _) = moved_and_healthy();
        obstacle(&mut twins);
        assert_eq!(release(&mut twins, stable((1, 3_000)))[0].node, node_id(3));
    }
}

#[test]
fn a_sibling_that_has_grown_into_its_room_goes_back_first() {
    for crashes in [false, true] {
        let (mut twins, _) = start_small(database((2, 1_900)));
        submit(&mut twins, application((2, 3_000), (1, 20_000), 0));
        play(&mut twins, &ALL, 20);
        let moved = database_of(twins.live());
        assert_ne!(moved.node, node_id(1));
        if crashes {
            twins.end(&moved, true);
        }

        submit(&mut twins, database((2, 1_900)));
        let running =
            twins.live().iter().filter(|alloc| &*alloc.group == "db" && !alloc.tasks.is_empty()).count();
        assert_eq!(running, usize::from(!crashes), "{}", twins.cluster.show("app"));
        play(&mut twins, &ALL, 100);
        assert_eq!(databases(&twins), [2, 2]);
    }
}

#[test]
fn another_group_that_has_taken_its_room_leaves_it_again() {
    let (mut twins, _) = start_small(application((1, 3_000), (1, 500), 0));
    let mut job = application((1, 5_000), (1, 3_500), 0);
    job.task_groups[1].constraints = pinned(job.clone(), 1).task_groups[0].constraints.clone();
    let moved = release(&mut twins, job);
    twins.recover(&moved[0]);

    submit(&mut twins, application((1, 3_000), (1, 500), 0));
    play(&mut twins, &ALL, 100);
    assert_eq!((databases(&twins), last_deployment(&twins)), (vec![2], (2, DeploymentStatus::Successful)));
}

#[test]
fn the_earlier_disk_is_given_up_after_a_success_or_a_stop() {
    let ends: [fn(&mut Twins); 2] = [promote, Twins::stop];
    for end in ends {
        let (mut twins, original) = moved_and_healthy();
        assert!(is_kept_after(&twins, &original, 0));
        end(&mut twins);
        play(&mut twins, &ALL, 60);
        assert_eq!((is_kept_after(&twins, &original, 0), need(&twins, &original)), (false, None));
    }
}

#[test]
fn the_earlier_disk_is_given_up_after_a_day_of_running_but_not_of_being_down() {
    let (mut twins, original) = moved_and_healthy();
    assert_eq!([23, 25].map(|hours| is_kept_after(&twins, &original, hours)), [true, false]);
    twins.end(&database_of(twins.live()), true);
    assert!(is_kept_after(&twins, &original, 100));
}

#[test]
fn a_revert_waits_for_an_earlier_node_that_has_just_fallen_silent() {
    let (mut twins, _) = moved_and_healthy();
    play(&mut twins, &[2, 3], 5);
    assert!(!twins.node(node_id(1)).is_ready());
    submit(&mut twins, stable((1, 3_000)));
    play(&mut twins, &ALL, 60);
    assert_eq!(databases(&twins), [2]);
}

#[test]
fn an_update_in_place_does_not_make_a_healthy_instance_go_back() {
    let (mut twins, _) = moved_and_healthy();
    twins.job.meta.insert("owner".to_owned(), "storage".to_owned());
    twins.submit();
    assert_eq!(release(&mut twins, stable((1, 3_500)))[0].node, node_id(3));
}

#[test]
fn a_version_that_merely_allows_the_earlier_node_again_is_no_revert() {
    let (mut twins, _) = start_small(pinned(stable((1, 3_000)), 1));
    submit(&mut twins, pinned(unfinished((1, 3_000)), 3));
    play(&mut twins, &ALL, 10);
    let moved = database_of(twins.live());
    submit(&mut twins, stable((1, 3_000)));
    assert_eq!(database_of(twins.live()).id, moved.id);
}

#[test]
fn an_heir_finds_the_disk_to_which_it_was_sent_before_its_predecessor_was_known_to_run() {
    let (mut twins, originals) = start(database((1, 3_000)));
    twins.drain(node_id(1), true);
    ping(&mut twins);
    twins.end(&originals[0], false);
    let moved = database_of(twins.live());
    twins.drain(node_id(1), false);
    ping(&mut twins);
    twins.edit();
    twins.recover(&moved);
    assert!(inherits(&twins, &originals[0]), "{}", twins.cluster.show("app"));
}

/// Has the instances of one node grow, fails some of those that move, and reverts. Returns whether any had moved.
fn reverts_to_the_first_node(seed: u64) -> bool {
    let mut random = Random(seed);
    let count = 1 + random.up_to(4).cast_signed();
    let old = 4_000 / count;
    let new = old + 100 * random.up_to(15).cast_signed();
    let (mut twins, _) = start_small(database((count, old)));
    submit(&mut twins, application((count, new), (1, 20_000), 0));
    play(&mut twins, &ALL, random.up_to(20).cast_signed());

    let moved: Vec<_> = twins.live().into_iter().filter(|alloc| alloc.node != node_id(1)).collect();
    for alloc in moved.iter().filter(|_| random.up_to(2) == 1) {
        ping(&mut twins);
        twins.end(alloc, true);
    }
    submit(&mut twins, database((count, old)));
    play(&mut twins, &ALL, 150);
    let back = twins.live().iter().filter(|alloc| (alloc.node, alloc.job.version) == (node_id(1), 2)).count();
    assert_eq!(i64::try_from(back), Ok(count), "seed {seed}, to {new} MHz: {}", twins.cluster.show("app"));
    !moved.is_empty()
}

#[test]
fn generated_reverts_take_every_instance_back() {
    let moved = seeds().filter(|seed| reverts_to_the_first_node(*seed)).count();
    assert!(moved * 2 > seeds().count(), "instances moved in only {moved} releases");
}

#[test]
fn a_revert_that_could_be_in_place_waits_for_a_silent_node_too() {
    let (mut twins, _) = start_small(stable((1, 3_000)));
    submit(&mut twins, pinned(unfinished((1, 3_000)), 3));
    play(&mut twins, &ALL, 10);
    play(&mut twins, &[2, 3], 5);
    submit(&mut twins, stable((1, 3_000)));
    play(&mut twins, &ALL, 60);
    assert_eq!(databases(&twins), [2]);
}

/// A service with the sticky group `db`, and a second group that may have disks too. Bit 0 of `kinds` makes the first a gang, bit 1 the
/// second, and bit 2 gives that disks.
fn pair(kinds: u8, db: i64, other: (i64, i64)) -> Job {
    let mut job = application((1, db), other, 0);
    job.task_groups[0].gang = (kinds & 1 != 0).then(Gang::default);
    job.task_groups[1].gang = (kinds & 2 != 0).then(Gang::default);
    if kinds & 4 != 0 {
        job.task_groups[1].ephemeral_disk = job.task_groups[0].ephemeral_disk.clone();
    }
    job
}

/// Keeps the deployment of a version from succeeding.
fn with_unplaceable_group(job: Job) -> Job {
    let group = TaskGroup { name: "idle".to_owned(), ..sized("app", (1, 20_000)).task_groups[0].clone() };
    Job { task_groups: job.task_groups.iter().cloned().chain([group]).collect::<Vec<_>>().into(), ..job }
}

#[test]
fn every_kind_of_group_gives_back_the_room_that_it_took_beside_a_disk() {
    // The failed version of `db` is smaller, or moves.
    for (kinds, new, crashes) in (0..8).flat_map(|kinds| {
        [(kinds, 500, false), (kinds, 500, true), (kinds, 5_000, false), (kinds, 5_000, true)]
    }) {
        let (mut twins, _) = start_small(pair(kinds, 1_900, (3, 700)));
        let mut failed = pair(kinds, new, (3, 1_100));
        failed.task_groups[1].constraints = pinned(failed.clone(), 1).task_groups[0].constraints.clone();
        submit(&mut twins, with_unplaceable_group(failed));
        play(&mut twins, &ALL, 60);
        assert!(twins.live().iter().all(|alloc| alloc.job.version == 1), "{}", twins.cluster.show("app"));
        if crashes {
            twins.end(&database_of(twins.live()), true);
        }

        submit(&mut twins, pair(kinds, 1_900, (3, 700)));
        play(&mut twins, &ALL, 150);
        let has_left = |alloc: &Arc<Alloc>| alloc.sticky_disk().is_some() && alloc.node != node_id(1);
        assert_eq!(
            (twins.live().into_iter().filter(has_left).count(), last_deployment(&twins)),
            (0, (2, DeploymentStatus::Successful)),
            "kinds {kinds:03b}, {new} MHz, crashes: {crashes}\n{}",
            twins.cluster.show("app")
        );
    }
}

#[test]
fn an_instance_waits_for_a_gang_that_has_its_room_and_awaits_a_silent_client() {
    let (mut twins, _) = start_small(pair(6, 2_000, (2, 1_900)));
    play(&mut twins, &ALL, 20);
    submit(&mut twins, with_unplaceable_group(pair(6, 500, (2, 3_000))));
    play(&mut twins, &ALL, 30);
    play(&mut twins, &[1], 5);
    submit(&mut twins, pair(6, 2_000, (2, 1_900)));
    play(&mut twins, &ALL, 100);
    assert_eq!((databases(&twins), last_deployment(&twins)), (vec![2], (2, DeploymentStatus::Successful)));
}

#[test]
fn a_gang_that_changes_its_ports_gives_back_the_room_too() {
    for kinds in [6, 7] {
        let (mut twins, _) = start_small(pair(kinds, 1_900, (1, 1_900)));
        let mut failed = pair(kinds, 500, (1, 3_000));
        let port = PortAsk { label: "http".to_owned(), ..PortAsk::default() };
        failed.task_groups[1].networks =
            vec![NetworkAsk { dynamic_ports: vec![port], ..NetworkAsk::default() }];
        submit(&mut twins, with_unplaceable_group(failed));
        play(&mut twins, &ALL, 30);
        submit(&mut twins, pair(kinds, 1_900, (1, 1_900)));
        play(&mut twins, &ALL, 100);
        assert_eq!(databases(&twins), [2], "kinds {kinds:03b}");
    }
}

#[test]
fn an_instance_that_is_down_does_not_wait_for_a_canary_that_finds_no_room() {
    let (mut twins, _) = start(application((1, 2_000), (2, 1_000), 1));
    let on_first_node = |mut job: Job| {
        job.task_groups[1].constraints = pinned(job.clone(), 1).task_groups[0].constraints.clone();
        job
    };
    register(&mut twins.cluster, pinned(sized("rival", (1, 3_500)), 2), 9_000);
    submit(&mut twins, with_unplaceable_group(on_first_node(application((1, 500), (2, 1_500), 0))));
    play(&mut twins, &ALL, 30);
    twins.end(&database_of(twins.live()), true);
    submit(&mut twins, application((1, 2_000), (2, 1_000), 1));
    play(&mut twins, &ALL, 100);
    assert_eq!((databases(&twins), last_deployment(&twins)), (vec![2], (2, DeploymentStatus::Successful)));
}

#[test]
fn a_canary_of_the_revert_does_not_take_the_room_at_a_gang_s_earlier_disk() {
    let version = |db, web| {
        let mut job = application((1, db), (1, web), 1);
        job.task_groups[0].gang = Some(Gang::default());
        job.task_groups.reverse();
        job
    };
    let (mut twins, _) = start_small(version(3_000, 900));
    register(&mut twins.cluster, pinned(sized("rival", (1, 3_900)), 2), 9_000);
    let mut failed = version(11_500, 500);
    failed.task_groups[0].update.as_mut().expect("a job of the testkit has one").canary = 0;
    failed.task_groups[0].constraints = pinned(failed.clone(), 1).task_groups[0].constraints.clone();
    submit(&mut twins, with_unplaceable_group(failed));
    play(&mut twins, &ALL, 30);
    submit(&mut twins, version(3_000, 900));
    play(&mut twins, &ALL, 100);
    assert_eq!(databases(&twins), [2]);
}

#[test]
fn an_instance_that_makes_way_takes_the_turn_of_its_sibling() {
    let (mut twins, _) = start_small(pair(4, 2_000, (2, 1_900)));
    play(&mut twins, &ALL, 20);
    submit(&mut twins, with_unplaceable_group(pair(4, 500, (2, 3_000))));
    play(&mut twins, &ALL, 30);
    twins.end(&database_of(twins.live()), true);
    submit(&mut twins, pair(4, 2_000, (2, 1_900)));
    assert_eq!(twins.live().iter().filter(|alloc| !alloc.tasks.is_empty()).count(), 1);
    play(&mut twins, &ALL, 100);
    assert_eq!((databases(&twins), last_deployment(&twins)), (vec![2], (2, DeploymentStatus::Successful)));
}

#[test]
fn a_group_that_makes_way_for_a_repair_gets_the_room_that_the_failed_instance_leaves() {
    let (mut twins, _) = start_small(application((1, 3_000), (1, 1_000), 0));
    register(&mut twins.cluster, pinned(sized("rival", (1, 3_900)), 2), 9_000);
    let moved = release(&mut twins, with_unplaceable_group(application((1, 11_500), (1, 900), 0)));
    twins.end(&moved[0], true);
    play(&mut twins, &ALL, 3);
    submit(&mut twins, application((1, 3_500), (1, 1_000), 0));
    play(&mut twins, &ALL, 100);
    assert_eq!((databases(&twins), last_deployment(&twins)), (vec![2], (2, DeploymentStatus::Successful)));
}

#[test]
fn an_heir_does_not_take_the_copy_that_a_migration_has_left() {
    let migrating = |node| {
        let mut job = pinned(database((1, 1_000)), node);
        job.task_groups[0].ephemeral_disk.as_mut().expect("it is sticky").migrate = true;
        job
    };
    let (mut twins, originals) = start(migrating(1));
    submit(&mut twins, migrating(2));
    play(&mut twins, &ALL, 5);
    submit(&mut twins, pinned(database((1, 1_000)), 1));
    assert_eq!((databases(&twins), inherits(&twins, &originals[0])), (vec![2], false));
}
