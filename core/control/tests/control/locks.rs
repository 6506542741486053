//! Locks of variables whose holders fall silent, and what root keys need.

use std::collections::BTreeSet;

use control::keyring::{Holdings, KeyringTask, duties};
use control::locks::Locks;
use model::{
    Blob, LockId, Nanos, PublicKey, RootKeyId, RootKeyLifetimes, Sealed, Timestamp, VariableKey, VariableLock,
};
use state::apply::{KeyringCommand, VariableCommand};
use state::{Command, Entry, State};

fn apply(state: &mut State, now: Timestamp, command: Command) {
    let applied = state.apply(state.index + 1, &Entry::new(now, command));
    assert!(applied.reply.is_ok(), "{:?}", applied.reply);
}

fn at(seconds: i64) -> Timestamp {
    Timestamp(0) + Nanos::from_secs(seconds)
}

#[test]
fn a_lock_ends_when_its_holder_is_silent_for_its_ttl_by_the_clock_of_the_leader() {
    let (mut state, mut locks) = (State::new(), Locks::default());
    let (key, id) = (VariableKey::new("default", "a"), LockId(1));
    let items = Sealed { key: RootKeyId(1), data: Blob::from(Vec::new()) };
    let lock = VariableLock::new(id, Some(Nanos::from_secs(10)), None).unwrap();
    let acquire = VariableCommand::Acquire { key: key.clone(), items, keep_items: false, lock };
    // The clock of the leader that wrote the entry was far ahead.
    apply(&mut state, at(1_000), Command::Variables(Box::new(acquire)));
    locks.note(at(0), &state, &key);
    assert_eq!((locks.next_deadline(), locks.tick(at(9))), (Some(at(10)), Vec::new()));
    let renew = VariableCommand::Renew { key: key.clone(), lock: id };
    apply(&mut state, at(1_000), Command::Variables(Box::new(renew)));
    locks.note(at(9), &state, &key);
    assert_eq!(locks.tick(at(18)), Vec::new());
    let ended = locks.tick(at(19));
    let expire = VariableCommand::Expire { key, lock: id, renewed: 2 };
    assert_eq!(ended, [Command::Variables(Box::new(expire))]);
    assert_eq!(locks.next_deadline(), None);
}

#[test]
fn a_server_fetches_what_it_lacks_and_a_leader_replaces_what_is_lost_or_old() {
    let mut state = State::new();
    let lifetimes = RootKeyLifetimes { rotate_after: Nanos::from_mins(5), ..RootKeyLifetimes::default() };
    let server = |held: &[u128], lost: &[u128], leads| {
        let keys = |ids: &[u128]| ids.iter().map(|id| RootKeyId(*id)).collect::<BTreeSet<_>>();
        Holdings { held: keys(held), lost: keys(lost), leads, lifetimes, ..Holdings::default() }
    };
    assert_eq!(duties(&state, at(1), &server(&[], &[], false)), []);
    assert_eq!(duties(&state, at(1), &server(&[], &[], true)), [KeyringTask::Make]);
    let number = || Blob::from(vec![1]);
    let public = PublicKey { modulus: number(), exponent: number() };
    let add = KeyringCommand::Add { id: RootKeyId(7), public, publish_time: None, full: false };
    apply(&mut state, at(1), Command::Keyring(Box::new(add)));
    let fetch = KeyringTask::Fetch(RootKeyId(7));
    assert_eq!(duties(&state, at(2), &server(&[], &[], true)), std::slice::from_ref(&fetch));
    assert_eq!(duties(&state, at(2), &server(&[], &[], false)), [fetch]);
    assert_eq!(duties(&state, at(2), &server(&[], &[7], true)), [KeyringTask::Make]);
    assert_eq!(duties(&state, at(2), &server(&[7], &[], true)), []);
    assert_eq!(duties(&state, at(1) + lifetimes.rotate_after, &server(&[7], &[], true)), [KeyringTask::Make]);
}

#[test]
fn a_lost_key_is_asked_for_again_and_counts_as_lost_meanwhile() {
    let (mut state, id) = (State::new(), RootKeyId(7));
    let public = PublicKey { modulus: Blob::from(vec![1]), exponent: Blob::from(vec![1]) };
    let add = KeyringCommand::Add { id, public, publish_time: None, full: false };
    apply(&mut state, at(1), Command::Keyring(Box::new(add)));
    let server =
        |asks_again, leads| Holdings { lost: BTreeSet::from([id]), asks_again, leads, ..Holdings::default() };
    assert_eq!(duties(&state, at(2), &server(false, false)), []);
    assert_eq!(duties(&state, at(2), &server(true, false)), [KeyringTask::Fetch(id)]);
    assert_eq!(duties(&state, at(2), &server(true, true)), [KeyringTask::Fetch(id), KeyringTask::Make]);
}
