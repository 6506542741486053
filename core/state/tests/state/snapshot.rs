//! Snapshots as bytes.

use std::sync::Arc;

use model::{ClientStatus, RunState, TaskState};
use state::snapshot_format::ReadError;
use state::{Builder, Command, State};
use testkit::{job, node_id};

use crate::world::{World, update};

fn bytes(state: &State) -> Vec<u8> {
    let mut bytes = Vec::new();
    state.write_snapshot(&mut bytes).unwrap();
    bytes
}

/// Allocations that run, and one whose job was purged.
fn world() -> World {
    let mut world = World::with_nodes(3);
    let ids = world.run(job("web"), &[node_id(0), node_id(1)]);
    world.run(job("gone"), &[node_id(2)]);
    world.done(Command::DeregisterJob {
        key: job("gone").key(),
        purge: true,
        no_shutdown_delay: false,
        enforce_index: None,
        eval: None,
    });
    let mut report = update(ids[0], ClientStatus::Running);
    let running = TaskState { state: RunState::Running, ..TaskState::pending() };
    report.tasks = Arc::new([("web".into(), running)].into());
    world.done(Command::UpdateAllocs { updates: vec![report], evals: Vec::new() });
    world
}

#[test]
fn a_state_that_is_read_equals_the_one_that_was_written() {
    let world = world();
    let read = State::read_snapshot(&mut bytes(&world.state).as_slice()).unwrap();
    assert_eq!(read.check().0, Vec::<String>::new());
    assert_eq!(read.hash(), world.state.hash());
    assert_eq!(read.indexes, world.state.indexes);
    let web: Vec<_> = read.allocs_of_job(&job("web").key()).collect();
    assert!(Arc::ptr_eq(&web[0].job, read.job(&job("web").key()).unwrap()));
    assert!(Arc::ptr_eq(&web[0].metrics, &web[1].metrics));
    assert!(Arc::ptr_eq(&web[0].group, &web[1].group));
}

#[test]
fn a_state_that_is_read_goes_on_like_the_one_that_was_written() {
    let mut world = world();
    let mut read = State::read_snapshot(&mut bytes(&world.state).as_slice()).unwrap();
    let id = world.state.allocs().next().unwrap().id;
    let command =
        Command::UpdateAllocs { updates: vec![update(id, ClientStatus::Failed)], evals: Vec::new() };
    let entry = state::Entry::new(model::Timestamp(1), command.clone());
    read.apply(world.state.index + 1, &entry);
    world.done(command);
    read.now = world.state.now;
    assert_ne!(read.hash(), State::new().hash());
    assert_eq!(read.alloc(id).unwrap().client, world.alloc(id).client);
    assert_eq!(read.job_summary(&job("web").key()), world.state.job_summary(&job("web").key()));
}

#[test]
fn a_state_of_many_frames_and_batches_comes_back_with_whole_indexes() {
    let jobs = ["a", "b", "c"].map(|id| Arc::new(job(id)));
    let nodes = [1, 2, 3, 4, 5].map(testkit::node);
    let allocs: Vec<_> = (0..33_000_u32)
        .map(|at| model::Alloc {
            deployment: testkit::deployment_id(u64::from(at % 2)),
            ..testkit::alloc(&jobs[at as usize % 3], at, &nodes[at as usize % 5])
        })
        .collect();
    let builder = nodes.into_iter().fold(Builder::new(), Builder::node);
    let state = jobs.into_iter().fold(builder, Builder::job).allocs(allocs).build();
    let read = State::read_snapshot(&mut bytes(&state).as_slice()).unwrap();
    assert_eq!(read.allocs_of_job(&job("b").key()).count(), 11_000);
    assert_eq!(read.allocs_on_node(node_id(5)).count(), 6_600);
    assert_eq!(read.allocs_of_deployment(testkit::deployment_id(1)).count(), 16_500);
    assert_eq!(read.check().0, state.check().0);
}

#[test]
fn the_hash_tells_states_apart() {
    let mut world = world();
    let before = world.state.hash();
    world.register(job("another"));
    assert_ne!(world.state.hash(), before);
}

#[test]
fn no_byte_may_be_cut_off() {
    let good = bytes(&world().state);
    for length in 0..good.len() {
        assert!(State::read_snapshot(&mut &good[..length]).is_err(), "{length} of {} bytes", good.len());
    }
}

#[test]
fn strangers_and_newer_states_are_refused() {
    const NEXT: u8 = state::FEATURE_LEVEL + 1;
    let mut other = bytes(&State::new());
    other[8] = NEXT;
    assert!(matches!(State::read_snapshot(&mut other.as_slice()), Err(ReadError::Newer { found: NEXT })));
    assert!(matches!(State::read_snapshot(&mut [0; 64].as_slice()), Err(ReadError::NoSnapshot)));
    let mut huge = other;
    huge[8] = 0;
    huge[14..18].copy_from_slice(&u32::MAX.to_le_bytes());
    assert!(matches!(State::read_snapshot(&mut huge.as_slice()), Err(ReadError::FrameTooLarge { .. })));
}
