//! A history of a million records: its size, and the time of queries.

#![expect(clippy::unwrap_used, clippy::print_stdout, reason = "a benchmark prints its figures")]

use std::path::Path;
use std::time::{Duration, Instant};

use history::{
    About, Action, AllocRef, Position, Query, Record, Subject, SubjectKind, Viewer, chain_of_causes,
};
use history_store::{HistoryStore, Retention};
use model::{AllocId, Timestamp};

const RECORDS: u64 = 1_000_000;
const JOBS: u64 = 5_000;
const NODES: u64 = 1_000;
const RUNS: usize = 21;
const EVERYBODY: Viewer<'static> = Viewer { may_see: &|_, _| true, knows_tokens: true };

fn main() {
    let dir = tempfile::tempdir().unwrap();
    let bound = Retention { max_bytes: 32 << 20, ..Retention::default() };
    let (_, largest) = filled(&dir.path().join("bounded"), bound);
    println!("bound of {} bytes: at most {largest} on disk", bound.max_bytes);
    assert!(largest <= bound.max_bytes);

    let (store, size) = filled(&dir.path().join("whole"), Retention::default());
    println!("{RECORDS} records: {} MB", size / 1_000_000);
    let query = |about| Query::new(about, 100).run(&store, EVERYBODY).records.len();
    report("the cluster's newest", || query(About::Cluster));
    report("a job's newest (aim 50 ms)", || query(About::Job("job-1234")));
    report("a job with only the oldest record (aim 50 ms)", || query(About::Job("first")));
    let alloc = alloc_id(RECORDS / 2).short();
    report("an allocation's chain", || chain_of_causes(&store, EVERYBODY, &alloc).unwrap().len());
}

fn alloc_id(index: u64) -> AllocId {
    AllocId::derive(&[index.into()])
}

/// Returns a store of records that do not fold, and the most bytes that it had on disk.
fn filled(path: &Path, retention: Retention) -> (HistoryStore, u64) {
    let (store, mut largest) = (HistoryStore::new(path, retention), 0);
    for index in 1..=RECORDS {
        let job = if index == 1 { "first".to_owned() } else { format!("job-{}", index % JOBS) };
        let message = format!("(web, version {}): task \"server\" exited with code 1", index / JOBS);
        let (node, node_name) = (testkit::node_id(index % NODES), format!("node-{}", index % NODES).into());
        let time = Timestamp(i64::try_from(index).unwrap() * 1_000_000_000);
        store.record(vec![Record {
            position: Position(index, 0),
            time,
            allocs: vec![AllocRef { id: alloc_id(index), node, node_name, previous: AllocId::NONE }],
            ..Record::new(Subject::within(SubjectKind::Job, "default", job), Action::TaskFailed, message)
        }]);

        if index.is_multiple_of(1_000) {
            store.maintain(time, model::DateTrust::default());
            let files = std::fs::read_dir(path).unwrap();
            largest = largest.max(files.map(|file| file.unwrap().metadata().unwrap().len()).sum());
        }
    }
    (store, largest)
}

fn median(mut times: Vec<Duration>) -> Duration {
    times.sort_unstable();
    times[times.len() / 2]
}

fn report(name: &str, query: impl Fn() -> usize) {
    let time = |_| {
        let start = Instant::now();
        std::hint::black_box(query());
        start.elapsed()
    };
    println!("{name}: {} rows in {:.1?}", query(), median((0..RUNS).map(time).collect()));
}
