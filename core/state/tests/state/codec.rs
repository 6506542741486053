//! Entries as bytes.

use model::{NodeScore, ScorePart, Timestamp};
use state::apply::{JobRegistration, Piece, PlanCommit, PlanGroup, RegisteredBy};
use state::codec::{DecodeError, EncodeError, MAX_ENTRY_BYTES, WHOLE_BYTES, decode, encode, level_of};
use state::{Command, Entry};
use testkit::{eval, job, node, node_id};

fn entry(command: Command) -> Entry {
    Entry::new(Timestamp(7), command)
}

fn plan_of(placements: u64) -> Entry {
    let web = job("web");
    let eval = eval(1, &web);
    let nodes: Vec<_> = (0..placements).map(node_id).collect();
    let plan = testkit::plan(&eval, &web, &nodes);
    entry(Command::ApplyPlans(PlanGroup {
        id: 2,
        after: 1,
        commits: vec![PlanCommit { plan, evals: vec![eval] }],
    }))
}

#[test]
fn scores_come_back_from_their_brief_form() {
    let mut entry = plan_of(1);
    let Command::ApplyPlans(group) = &mut entry.command else { panic!("a plan") };
    let parts = [(ScorePart::Pack, 0.25), (ScorePart::JobAntiAffinity, 0.0), (ScorePart::Spread, -1.0)];
    let score = |number| NodeScore { node: node_id(number), parts: parts.into(), score: 0.5 };
    group.commits[0].plan.placements[0].placements[0].scores = (0..5).map(score).collect();
    let bytes = encode(&entry).unwrap();
    assert_eq!(decode(&bytes).unwrap(), entry);
    assert!(bytes.len() < encode(&plan_of(1)).unwrap().len() + 5 * 90, "{}", bytes.len());
}

#[test]
fn entries_come_back_as_they_were() {
    let registration = state::apply::JobRegistration {
        job: job("web"),
        submission: None,
        enforce_index: Some(3),
        eval: Some(eval(1, &job("web"))),
        by: state::apply::RegisteredBy::Launch { slot: model::Timestamp(7) },
    };
    let waits = model::Eval { nodes: (0..100).map(node_id).collect(), ..eval(2, &job("agent")) };
    let entries = [
        entry(Command::UpsertEvals(vec![waits])),
        entry(Command::RegisterJob(Box::new(registration))),
        entry(Command::RegisterNode { node: Box::new(node(1)), evals: Vec::new() }),
        entry(Command::ReconcileSummaries),
        plan_of(3),
    ];
    for entry in entries {
        let bytes = encode(&entry).unwrap();
        assert_eq!(decode(&bytes).unwrap(), entry);
    }
}

#[test]
fn damage_is_refused_with_its_kind() {
    let good = encode(&entry(Command::ReconcileSummaries)).unwrap();
    assert!(matches!(decode(&[]), Err(DecodeError::Empty)));
    assert!(matches!(decode(&good[..good.len() - 1]), Err(DecodeError::Format(_))));
    let mut other = good.clone();
    other[0] = 9;
    assert!(matches!(decode(&other), Err(DecodeError::Newer { found: 9 })));
    let mut longer = good;
    longer.push(0);
    assert!(matches!(decode(&longer), Err(DecodeError::Trailing)));
}

#[test]
fn an_entry_that_the_log_keeps_in_parts_says_so_by_its_level() {
    let level = |count| {
        let bytes = encode(&plan_of(count)).unwrap();
        (bytes.len() > WHOLE_BYTES, level_of(&bytes))
    };
    assert_eq!(level(10_000), (false, 0));
    assert_eq!(level(40_000), (true, 1));
    let piece = Piece(vec![0; MAX_ENTRY_BYTES].into());
    let Err(EncodeError::TooLarge { bytes }) =
        encode(&entry(Command::RestorePiece { id: 1, number: 1, piece }))
    else {
        panic!()
    };
    assert!(bytes > MAX_ENTRY_BYTES);
}

/// An entry as a newer version may write it.
fn newer(command: &impl serde::Serialize) -> Vec<u8> {
    #[derive(serde::Serialize)]
    struct Written<'a, T> {
        now: i64,
        command: &'a T,
    }
    let mut bytes = vec![state::FEATURE_LEVEL + 1];
    msgpack::write(&mut bytes, &Written { now: 1, command }).unwrap();
    bytes
}

#[test]
fn an_entry_of_a_newer_version_is_named_as_far_as_it_can_be_read() {
    use std::collections::BTreeMap;
    let fields = BTreeMap::from([("Name", 7)]);
    let cases = [
        (newer(&BTreeMap::from([("ParkNode", &fields)])), "command ParkNode)"),
        (newer(&BTreeMap::from([("ParkNodes", vec![1, 2])])), "command ParkNodes)"),
        (newer(&"ParkAll"), "command ParkAll)"),
        (newer(&BTreeMap::from([("Acl", BTreeMap::from([("Lend", &fields)]))])), "command Acl.Lend)"),
        (vec![9, 0xc1, 3], "its command cannot be read)"),
    ];
    for (bytes, name) in cases {
        let text = state::codec::decode_logged(41, &bytes).unwrap_err().to_string();
        assert!(text.starts_with(&format!("entry 41 of the log ({name} was written by a newer")), "{text}");
        assert!(text.contains("install the newer version again"), "{text}");
    }
}

#[test]
fn an_entry_says_what_level_it_needs() {
    let first = |command| encode(&entry(command)).unwrap()[0];
    assert_eq!(first(Command::ReconcileSummaries), 0);
    let saved = |level| {
        let mut newer = state::State::new();
        newer.level = level;
        newer.restore_commands(1).unwrap().into_iter().map(first).collect::<Vec<_>>()
    };
    assert_eq!(saved(0), [0, 0]);
    assert_eq!(saved(1), [1, 0], "a saved state needs what its cluster used");
}

#[test]
fn a_state_remembers_the_highest_level_that_was_used() {
    let mut used = state::State::new();
    let mut saved = state::State::new();
    saved.level = 1;
    used.apply(1, &entry(Command::ReconcileSummaries));
    assert_eq!(used.level, 0);
    for (index, command) in (2..).zip(saved.restore_commands(1).unwrap()) {
        used.apply(index, &entry(command));
    }
    let mut bytes = Vec::new();
    used.write_snapshot(&mut bytes).unwrap();
    assert_eq!((used.level, state::State::read_snapshot(&mut bytes.as_slice()).unwrap().level), (1, 1));
}

#[test]
fn only_a_job_with_a_share_of_a_device_needs_level_two() {
    let level = |share| {
        let registration = JobRegistration {
            job: testkit::asking_gpu(job("web"), share),
            submission: None,
            enforce_index: None,
            eval: None,
            by: RegisteredBy::Caller,
        };
        Command::RegisterJob(Box::new(registration)).level()
    };
    assert_eq!([None, Some(0.25), Some(1.0)].map(level), [0, 2, 2]);
}

#[test]
fn a_whole_device_is_stored_as_earlier_releases_store_it() {
    let mut released = Vec::new();
    msgpack::write_compact(&mut released, &("nvidia", "gpu", "H200", ["GPU-0"])).unwrap();
    let device: model::AssignedDevice = msgpack::from_slice(&released).unwrap();

    let mut written = Vec::new();
    msgpack::write_compact(&mut written, &device).unwrap();
    assert_eq!((device.share, written), (None, released));
}
