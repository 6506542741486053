//! Dispatches that nobody works on yet: what they cost a leader.
#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Instant;

use control::request::{Dispatch, DispatchJob, dispatch_job};
use control::{Event, Server, ServerOptions, Start};
use model::{EvalId, Job, JobKey, Parameterized, Timestamp};
use state::apply::{JobRegistration, RegisteredBy};
use state::{Command, Entry, State, codec};

const NOW: Timestamp = Timestamp(1_000_000_000_000_000_000);
/// A fifth of what a leader has to bear, in a fifth of the memory.
const DISPATCHES: u32 = 100_000 / 5;
const MOST_BYTES: u64 = (3 << 29) / 5;
/// Dispatches that are applied before the leader looks.
const BATCH: u32 = 1_000;

/// Bytes of memory that this process has.
fn resident() -> u64 {
    let text = std::fs::read_to_string("/proc/self/statm").unwrap();
    text.split(' ').nth(1).unwrap().parse::<u64>().unwrap() * 4_096
}

fn parent() -> Job {
    let mut job = testkit::batch_job("resize");
    job.parameterized = Some(Parameterized { payload: "optional".into(), ..Parameterized::default() });
    job
}

/// The dispatch as a follower gets it: every text and list its own.
fn dispatch(state: &State, key: &JobKey, number: u32) -> Entry {
    let request = DispatchJob {
        key: key.clone(),
        payload_bytes: 0,
        payload: None,
        meta: BTreeMap::new(),
        id_prefix: String::new(),
        priority: None,
        max_priority: 100,
        idempotency_token: String::new(),
        management: false,
        random: number,
        eval: EvalId(u128::from(number) + 1),
    };
    let Dispatch::New(_, command) = dispatch_job(state, NOW, request).unwrap() else { panic!("a new child") };
    codec::decode(&codec::encode(&Entry::new(NOW, *command)).unwrap()).unwrap()
}

#[test]
fn a_hundred_thousand_pending_dispatches_take_less_than_a_gigabyte_and_a_half() {
    let (mut state, key) = (State::new(), parent().key());
    let job = parent();
    let registration =
        JobRegistration { job, submission: None, enforce_index: None, eval: None, by: RegisteredBy::Caller };
    let command = Command::RegisterJob(Box::new(registration));
    state.apply(1, &Entry::new(NOW, command)).reply.unwrap();
    let mut server = Server::new(ServerOptions::default());
    let _ = server.handle(model::Now::steady(NOW), Event::Watched { term: 1, leading: true });
    let start = Start { snapshot: Arc::new(state.clone()), seed: 1 };
    let _ = server.handle(model::Now::steady(NOW), Event::CaughtUp { term: 1, start });

    let (before, begin, mut slowest) = (resident(), Instant::now(), 0);
    for batch in 0..DISPATCHES / BATCH {
        let numbers = batch * BATCH..(batch + 1) * BATCH;
        let applied = numbers.map(|number| {
            let entry = dispatch(&state, &key, number);
            Arc::new(state.apply(u64::from(number) + 2, &entry))
        });
        let applied: Vec<_> = applied.collect();
        let looked = Instant::now();
        let _ = server
            .handle(model::Now::steady(NOW), Event::Applied { snapshot: Arc::new(state.clone()), applied });
        slowest = slowest.max(looked.elapsed().as_millis());
    }
    let bytes = resident() - before;
    assert_eq!(server.stats().ready_evals, DISPATCHES as usize);
    println!(
        "{DISPATCHES} dispatches: {} bytes each, {:?} in all, {slowest} ms for the slowest {BATCH}",
        bytes / u64::from(DISPATCHES),
        begin.elapsed()
    );
    assert!(bytes < MOST_BYTES, "{bytes} bytes");
}
