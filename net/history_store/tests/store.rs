//! The store keeps its bounds, and survives restarts, damage and an unusable disk.

#![expect(clippy::unwrap_used, reason = "helpers of tests")]

use std::fs;
use std::path::{Path, PathBuf};

use history::{About, Action, Position, Query, Record, Subject, SubjectKind, Viewer};
use history_store::{HistoryStore, Retention};
use model::{Nanos, Timestamp};

const SMALL: Retention = Retention { max_age: Nanos::from_mins(10_000), max_bytes: 64 << 10 };
const EVERYBODY: Viewer<'static> = Viewer { may_see: &|_, _| true, knows_tokens: true };

/// Entries are a minute apart.
fn time(index: u64) -> Timestamp {
    Timestamp(1) + Nanos::from_mins(index.try_into().unwrap())
}

fn record(index: u64, action: Action, message: String) -> Record {
    let subject = Subject::within(SubjectKind::Job, "default", "web");
    Record { position: Position(index, 0), time: time(index), ..Record::new(subject, action, message) }
}

fn write(store: &HistoryStore, indexes: impl Iterator<Item = u64>) {
    for index in indexes {
        store.record(vec![record(index, Action::JobRun, format!("updated to version {index}"))]);
        store.maintain(time(index), model::DateTrust::default());
    }
}

/// Reads page by page, and returns the oldest record first.
fn read(store: &HistoryStore) -> Vec<Record> {
    let (mut records, mut next) = (Vec::new(), Some(Position::END));
    while let Some(before) = next {
        let page = Query { before, ..Query::new(About::Job("web"), 70) }.run(store, EVERYBODY);
        records.extend(page.records);
        next = page.next;
    }
    records.reverse();
    records
}

fn indexes(store: &HistoryStore) -> Vec<u64> {
    read(store).iter().map(|record| record.position.0).collect()
}

fn files(dir: &Path) -> Vec<PathBuf> {
    fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path()).collect()
}

#[test]
fn the_oldest_records_go_for_size_and_for_age() {
    let dir = tempfile::tempdir().unwrap();
    let store = HistoryStore::new(dir.path(), SMALL);
    for start in (1..3_000).step_by(100) {
        write(&store, start..start + 100);
        let size: u64 = files(dir.path()).iter().map(|file| file.metadata().unwrap().len()).sum();
        assert!(size <= SMALL.max_bytes, "{size}");
    }
    let kept = indexes(&store);
    assert!(kept.len() > 200 && kept == Vec::from_iter(kept[0]..=3_000), "{kept:?}");

    store.maintain(time(3_001) + SMALL.max_age, model::DateTrust::default());
    assert!(indexes(&store).is_empty() && store.holes().is_empty());
}

#[test]
fn a_replayed_log_adds_nothing_twice_and_mends_a_torn_end() {
    let dir = tempfile::tempdir().unwrap();
    write(&HistoryStore::new(dir.path(), SMALL), 1..=150);
    let open = files(dir.path()).into_iter().find(|file| file.extension().unwrap() == "open").unwrap();
    let bytes = fs::read(&open).unwrap();
    fs::write(&open, &bytes[..bytes.len() - 5]).unwrap();

    let store = HistoryStore::new(dir.path(), SMALL);
    write(&store, 20..=160);
    assert_eq!(indexes(&store), Vec::from_iter(1..=160));
}

#[test]
fn damage_costs_only_what_it_has_hit() {
    let dir = tempfile::tempdir().unwrap();
    write(&HistoryStore::new(dir.path(), SMALL), 1..=200);
    let first = files(dir.path())
        .into_iter()
        .find(|file| file.file_name().unwrap().to_string_lossy().starts_with("0-"))
        .unwrap();
    let mut bytes = fs::read(&first).unwrap();
    bytes[1_000..1_100].fill(0xff);
    fs::write(&first, bytes).unwrap();
    fs::write(dir.path().join("notes.txt"), "not ours").unwrap();

    let store = HistoryStore::new(dir.path(), SMALL);
    write(&store, 201..=202);
    let kept = indexes(&store);
    assert!((120..202).contains(&kept.len()) && kept.ends_with(&[200, 201, 202]), "{kept:?}");
}

#[test]
fn what_could_not_be_written_is_copied_from_another_server() {
    let dir = tempfile::tempdir().unwrap();
    let other = HistoryStore::new(&dir.path().join("other"), SMALL);
    write(&other, 1..=300);

    let path = dir.path().join("own");
    fs::write(&path, "in the way").unwrap();
    let store = HistoryStore::new(&path, SMALL);
    write(&store, 1..=100);
    assert!(indexes(&store).is_empty());
    fs::remove_file(&path).unwrap();
    write(&store, 101..=120);
    store.skip_to(280);
    write(&store, 281..=300);

    while let Some(excerpt) = other.excerpt(&store.holes()) {
        store.fill(&excerpt);
    }
    assert_eq!((indexes(&store), store.holes()), (Vec::from_iter(1..=300), Vec::new()));
}

#[test]
fn a_crash_loop_is_one_row_and_pushes_nothing_out() {
    let dir = tempfile::tempdir().unwrap();
    let store = HistoryStore::new(dir.path(), SMALL);
    write(&store, 1..=1);
    for index in 2..=3_001 {
        store.record(vec![record(index, Action::TaskFailed, "exited with code 3".to_owned())]);
        store.maintain(time(index), model::DateTrust::default());
    }

    let rows = read(&store);
    let rows = Vec::from_iter(rows.iter().map(|row| (row.action, row.repeats + 1, row.began())));
    assert_eq!(rows, [(Action::JobRun, 1, time(1)), (Action::TaskFailed, 3_000, time(2))]);
}

#[test]
fn stored_records_keep_their_names() {
    testkit::Names::default().of::<Record>().check("history");
}

#[test]
fn a_jump_of_the_date_deletes_nothing_until_it_has_lasted() {
    let dir = tempfile::tempdir().unwrap();
    let store = HistoryStore::new(dir.path(), SMALL);
    write(&store, 1..=150);
    let (mut jumps, later) = (model::JumpDetector::default(), time(151) + SMALL.max_age);
    jumps.suspect(model::Now::steady(later));

    store.maintain(later, jumps.trust());
    assert_eq!(indexes(&store).len(), 150);
    store.maintain(later + model::JumpDetector::PROBATION, jumps.trust());
    assert!(indexes(&store).is_empty());
}
