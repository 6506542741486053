//! Readers of events that are late.

use std::ops::RangeInclusive;
use std::sync::Arc;

use control::event_ring::{EventRing, MAX_CHANGES, MAX_LATE, Missed, ReaderId};
use model::{NodePool, Timestamp};
use state::{Applied, Cause, Change, Command, Entry, Excerpt, News, Reply, State, Working};

const LATE: u64 = MAX_LATE as u64;

/// Records entries of so many changes each.
fn record(ring: &mut EventRing, indexes: RangeInclusive<u64>, changes: usize, incomplete: bool) {
    let applied = |index| {
        let changes = vec![Change::Config; changes];
        Arc::new(Applied {
            index,
            cause: Cause::Other,
            reply: Ok(Reply::Done),
            changes,
            excerpt: Excerpt::default(),
        })
    };
    let mut state = State::new();
    state.index = *indexes.end();
    let snapshot = Arc::new(state);
    ring.record(&snapshot, &News { applied: indexes.map(applied).collect(), incomplete });
}

/// A ring that has learned of all these commands at once, as after a restart.
fn after_one_run(kept: usize, commands: impl IntoIterator<Item = Command>) -> EventRing {
    let (mut working, mut ring) = (Working::default(), EventRing::new(kept));
    for (index, command) in (1..).zip(commands) {
        working.apply(index, &Entry::new(Timestamp(1), command), 0);
    }
    let (snapshot, news) = working.publish();
    ring.record(&snapshot, &news);
    ring
}

/// Everything that a reader gets now.
fn read(ring: &mut EventRing, reader: ReaderId) -> Result<Vec<u64>, Missed> {
    let mut indexes = Vec::new();
    while let Some(event) = ring.next(reader)? {
        indexes.push(event.applied.index);
    }
    Ok(indexes)
}

fn kept(ring: &mut EventRing) -> Vec<u64> {
    let (reader, _) = ring.open(0);
    let indexes = read(ring, reader).expect("valid in a test");
    ring.close(reader);
    indexes
}

#[test]
fn a_reader_that_is_late_gets_every_entry() {
    let mut ring = EventRing::new(3);
    record(&mut ring, 1..=5, 1, false);
    let (reader, missed) = ring.open(4);
    assert_eq!((missed, read(&mut ring, reader)), (None, Ok(vec![5])));
    for first in (6..LATE - 1_000).step_by(1_000) {
        record(&mut ring, first..=first + 999, 1, false);
    }
    let got = read(&mut ring, reader).expect("valid in a test");
    assert_eq!(got, (6..6 + got.len() as u64).collect::<Vec<_>>());
    assert!(got.len() as u64 > LATE - 1_000);
    ring.close(reader);
    assert_eq!(kept(&mut ring).len(), 3, "nobody needs more");
}

#[test]
fn a_reader_that_is_too_late_is_told_where_to_go_on() {
    let mut ring = EventRing::new(3);
    let (reader, _) = ring.open(0);
    record(&mut ring, 1..=LATE + 10, 1, false);
    assert_eq!(read(&mut ring, reader), Err(Missed { last: 10 }));
    assert_eq!(read(&mut ring, reader), Err(Missed { last: 10 }));
    let (again, missed) = ring.open(10);
    let got = read(&mut ring, again).expect("valid in a test");
    assert_eq!((missed, got.first(), got.last()), (None, Some(&11), Some(&(LATE + 10))));
    assert_eq!(ring.open(9).1, Some(Missed { last: 10 }), "who begins earlier is told, too");
}

#[test]
fn what_is_not_known_entry_by_entry_is_missed() {
    let mut ring = EventRing::new(100);
    record(&mut ring, 1..=5, 1, false);
    let (reader, _) = ring.open(3);
    record(&mut ring, 9..=10, 1, true);
    assert_eq!(read(&mut ring, reader), Err(Missed { last: 8 }));
    assert_eq!(kept(&mut ring), [9, 10]);
}

#[test]
fn large_entries_drive_out_older_ones_but_the_newest_stays() {
    let mut ring = EventRing::new(3);
    let mut kept_after = |index, changes| {
        record(&mut ring, index..=index, changes, false);
        kept(&mut ring)
    };
    assert_eq!(kept_after(1, 0), Vec::<u64>::new());
    assert_eq!(kept_after(2, 1), [2]);
    assert_eq!(kept_after(3, MAX_CHANGES - 1), [2, 3]);
    assert_eq!(kept_after(4, 1), [3, 4]);
    assert_eq!(kept_after(5, MAX_CHANGES * 2), [5]);
    assert_eq!([6, 7, 8].map(|index| kept_after(index, 1)).last(), Some(&vec![6, 7, 8]));
}

#[test]
fn entries_that_stay_of_a_long_run_have_their_own_records_and_no_others() {
    let register =
        |number| Command::RegisterNode { node: Box::new(testkit::node(number)), evals: Vec::new() };
    let mut ring = after_one_run(2, (1..=5).map(register));
    let (reader, _) = ring.open(0);
    for index in [4, 5] {
        let event = ring.next(reader).expect("valid in a test").expect("it is kept");
        let nodes: Vec<_> = event.records.nodes().map(|node| node.id).collect();
        assert_eq!(nodes, [testkit::node_id(index)]);
    }
}

#[test]
fn each_entry_of_a_run_has_its_record_as_it_was_then() {
    let write =
        || Command::UpsertNodePool(Box::new(NodePool { name: "spare".to_owned(), ..NodePool::default() }));
    let mut ring = after_one_run(4, [write(), write(), Command::DeleteNodePool("spare".into()), write()]);
    let (reader, _) = ring.open(0);
    let modified = |state: &State| state.node_pool("spare").map(|pool| pool.modify_index);
    for expected in [(Some(1), None), (Some(2), None), (None, Some(2)), (Some(4), None)] {
        let event = ring.next(reader).expect("valid in a test").expect("it is kept");
        assert_eq!((modified(&event.records), event.removed.as_deref().and_then(modified)), expected);
    }
}
