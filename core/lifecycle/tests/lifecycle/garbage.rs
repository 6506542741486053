//! Garbage collection of the directories of ended allocations.

use lifecycle::gc::{DiskUse, Ended, NeededDisks, collect};
use model::link::{AllocPush, DiskNeed};
use model::{ClientGcOptions, Nanos, Uptime};
use testkit::alloc_id;

const NOW: Uptime = Uptime(1_000_000_000_000_000_000);
const EMPTY: DiskUse = DiskUse { disk_percent: 10, inode_percent: 10 };

/// So many, the last of them the oldest, a minute apart.
fn ended(count: u64) -> Vec<Ended> {
    let at = |number: u64| NOW - Nanos::from_mins(i64::try_from(number).expect("a small number"));
    (1..=count).map(|number| Ended { id: alloc_id("web", number), at: at(number) }).collect()
}

#[test]
fn nothing_goes_while_there_is_room() {
    assert!(collect(NOW, &ClientGcOptions::default(), EMPTY, 40, &ended(10)).is_empty());
}

#[test]
fn the_oldest_go_when_there_are_too_many() {
    let gone = collect(NOW, &ClientGcOptions::default(), EMPTY, 45, &ended(7));
    assert_eq!(gone, [alloc_id("web", 7), alloc_id("web", 6)]);
}

#[test]
fn what_has_just_ended_stays_among_many_that_run() {
    let just = |seconds| [Ended { id: alloc_id("web", 1), at: NOW - Nanos::from_secs(seconds) }];
    assert!(collect(NOW, &ClientGcOptions::default(), EMPTY, 200, &just(59)).is_empty());
    assert_eq!(collect(NOW, &ClientGcOptions::default(), EMPTY, 200, &just(60)), [alloc_id("web", 1)]);
}

#[test]
fn a_full_disk_frees_a_bounded_number_at_once() {
    let full = DiskUse { disk_percent: 80, inode_percent: 10 };
    let gone = collect(NOW, &ClientGcOptions::default(), full, 0, &ended(40));
    assert_eq!(gone.len(), 16);
    assert_eq!(gone[0], alloc_id("web", 40));
}

#[test]
fn a_full_disk_leaves_what_has_just_ended() {
    let full = DiskUse { disk_percent: 100, inode_percent: 100 };
    let just = |seconds| [Ended { id: alloc_id("web", 1), at: NOW - Nanos::from_secs(seconds) }];
    assert!(collect(NOW, &ClientGcOptions::default(), full, 0, &just(59)).is_empty());
    assert_eq!(collect(NOW, &ClientGcOptions::default(), full, 0, &just(60)), [alloc_id("web", 1)]);
}

#[test]
fn what_is_too_old_goes_whatever_room_there_is() {
    let options = ClientGcOptions { max_age: Nanos::from_mins(3), ..ClientGcOptions::default() };
    assert_eq!(collect(NOW, &options, EMPTY, 0, &ended(4)), [alloc_id("web", 4)]);
}

#[test]
fn every_sticky_disk_is_needed_until_a_server_says_which() {
    let [local, remote, other] = [1, 2, 3].map(|number| alloc_id("web", number));
    let mut needed = NeededDisks::default();
    assert!(needed.contains(other, true) && !needed.contains(other, false));

    let disks = Some(vec![(local, DiskNeed::Local), (remote, DiskNeed::Remote)]);
    needed.follow(&AllocPush { complete: true, disks, ..AllocPush::default() });
    needed.follow(&AllocPush::default());
    assert_eq!([local, remote, other].map(|id| needed.contains(id, true)), [true, true, false]);
    assert_eq!(Vec::from_iter(needed.unfetched()), [remote]);

    let of_older_server = AllocPush { complete: true, ..AllocPush::default() };
    needed.follow(&of_older_server);
    assert!(needed.contains(other, true) && needed.unfetched().next().is_none());
}
