//! A history of a million records: its size, the time of queries, and what keeping it costs placement.

#![expect(clippy::unwrap_used, clippy::print_stdout, reason = "a benchmark prints its figures")]

use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use history::{
    About, Action, AllocRef, Observation, Position, Query, Record, Subject, SubjectKind, Viewer,
    chain_of_causes,
};
use history_store::{HistoryStore, Retention};
use model::{AllocId, Timestamp};
use scheduler::{Options, schedule};
use state::apply::{PlanCommit, PlanGroup};
use state::{Builder, Command, Entry, State};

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

    for (jobs, count) in [(2_000, 1), (20, 1_000)] {
        let (mut without, mut with, mut writing) = (Vec::new(), Vec::new(), Vec::new());
        for run in 0..RUNS {
            let store = HistoryStore::new(&dir.path().join(format!("{jobs}-{run}")), Retention::default());
            without.push(place(jobs, count, None));
            with.push(place(jobs, count, Some(&store)));
            let start = Instant::now();
            store.maintain(Timestamp(1));
            writing.push(start.elapsed());
        }

        let [without, with, writing] = [without, with, writing].map(median);
        let slowdown = (with.as_secs_f64() / without.as_secs_f64() - 1.0) * 100.0;
        println!(
            "placing {jobs} jobs of {count}: {without:.1?}, with history {with:.1?}: {slowdown:+.1} % (aim 5)"
        );
        println!("  and {writing:.1?} of writing, which a server does on another thread");
    }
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
            store.maintain(time);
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

/// Schedules jobs and applies their plans as a server does, without its log and network.
fn place(jobs: u64, count: i64, store: Option<&HistoryStore>) -> Duration {
    let job = |number| model::Job {
        task_groups: vec![testkit::group("web", count)].into(),
        ..testkit::job(&format!("job-{number}"))
    };
    let jobs: Vec<_> = (0..jobs).map(job).collect();
    let cluster = Builder::new().nodes((0..NODES).map(testkit::big_node));
    let mut state = Arc::new(jobs.iter().cloned().fold(cluster, Builder::job).build());

    let start = Instant::now();
    for (number, job) in (0..).zip(&jobs) {
        let outcome = schedule(&state, &testkit::eval(number, job), &Options::default()).unwrap();
        assert!(outcome.eval.failed.is_empty());
        let commit = PlanCommit { plan: outcome.plan, evals: vec![outcome.eval] };
        let entry = Entry::new(Timestamp(1), Command::ApplyPlans(PlanGroup::on(&state, vec![commit])));

        let mut next = State::clone(&state);
        let observed = store.map(|store| (store, Observation::before(&next, &entry)));
        let applied = next.apply(next.index + 1, &entry);
        if let Some((store, observation)) = observed {
            store.record(observation.records(&next, &applied));
        }
        state = Arc::new(next);
    }
    start.elapsed()
}
