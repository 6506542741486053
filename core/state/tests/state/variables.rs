//! Variables, their locks and the root keys that seal them.

use model::{
    Blob, LockId, PublicKey, RootKeyId, RootKeyState, Sealed, Timestamp, Variable, VariableKey, VariableLock,
};
use state::apply::{KeyringCommand, Resealed, VariableCommand};
use state::{ApplyError, Change, Command, Reply, State, Table};

use crate::world::World;

const ONE: LockId = LockId(1);
const TWO: LockId = LockId(2);

fn key(path: &str) -> VariableKey {
    VariableKey::new("default", path)
}

fn sealed(root: u128, text: &str) -> Sealed {
    Sealed { key: RootKeyId(root), data: Blob::from(text.as_bytes().to_vec()) }
}

fn change(world: &mut World, command: VariableCommand) -> Result<Variable, ApplyError> {
    match world.apply(Command::Variables(Box::new(command))).reply? {
        Reply::Variable(variable) => Ok(Variable::clone(&variable)),
        other => panic!("{other:?}"),
    }
}

fn write(text: &str, cas: Option<u64>, lock: Option<LockId>) -> VariableCommand {
    VariableCommand::Write { key: key("a"), items: sealed(1, text), cas, lock }
}

fn acquire(id: LockId) -> VariableCommand {
    let lock = VariableLock::new(id, None, None).unwrap();
    VariableCommand::Acquire { key: key("a"), items: sealed(1, "new"), keep_items: true, lock }
}

fn keyring(world: &mut World, command: KeyringCommand) -> Result<(), ApplyError> {
    world.apply(Command::Keyring(Box::new(command))).reply.map(|_| ())
}

fn add(id: u128, publish_time: Option<Timestamp>, full: bool) -> KeyringCommand {
    let number = || Blob::from(vec![1]);
    let public = PublicKey { modulus: number(), exponent: number() };
    KeyringCommand::Add { id: RootKeyId(id), public, publish_time, full }
}

fn states(state: &State) -> Vec<(u128, RootKeyState)> {
    state.root_keys().map(|key| (key.id.0, key.state)).collect()
}

#[test]
fn a_write_is_carried_out_only_at_the_index_that_it_names() {
    let mut world = World::new();
    let first = change(&mut world, write("1", Some(0), None)).unwrap();
    for cas in [0, first.modify_index + 1] {
        let refused = change(&mut world, write("2", Some(cas), None)).unwrap_err();
        assert_eq!(refused, ApplyError::VariableConflict(Some(first.clone().into())));
    }
    let second = change(&mut world, write("2", Some(first.modify_index), None)).unwrap();
    assert_eq!((second.create_index, second.create_time), (first.create_index, first.create_time));
    assert!(second.modify_index > first.modify_index);
    assert_eq!(world.state.indexes.of(Table::Variables), second.modify_index);
}

#[test]
fn a_lock_has_one_holder_and_is_free_some_time_after_he_fell_silent() {
    let mut world = World::new();
    change(&mut world, write("1", None, None)).unwrap();
    let held = change(&mut world, acquire(ONE)).unwrap();
    assert_eq!(held.items, sealed(1, "1"), "the items were kept");
    let locked = Err(ApplyError::VariableLocked(key("a")));
    assert_eq!(change(&mut world, acquire(TWO)), locked);
    assert_eq!(change(&mut world, write("2", None, None)), locked);
    assert_eq!(change(&mut world, write("2", None, Some(TWO))), locked);
    change(&mut world, write("2", None, Some(ONE))).unwrap();
    let renewed = change(&mut world, VariableCommand::Renew { key: key("a"), lock: ONE }).unwrap();
    assert_eq!(renewed.modify_index + 1, world.state.index, "whoever waits for a change is left alone");
    // The leader waited after an older sign of life.
    let renewed = |world: &World| world.state.variable(&key("a")).unwrap().lock.as_ref().unwrap().renewed;
    let old = held.lock.unwrap().renewed;
    world.done(Command::Variables(Box::new(VariableCommand::Expire {
        key: key("a"),
        lock: ONE,
        renewed: old,
    })));
    let newest = renewed(&world);
    let expired =
        change(&mut world, VariableCommand::Expire { key: key("a"), lock: ONE, renewed: newest }).unwrap();
    assert_eq!(expired.lock, None);
    let mut tries = 0;
    while change(&mut world, acquire(TWO)).is_err() {
        tries += 1;
    }
    assert_eq!(tries, 14, "a second passes with each, and the delay is 15 s");
    change(&mut world, VariableCommand::Release { key: key("a"), lock: TWO }).unwrap();
    change(&mut world, acquire(ONE)).unwrap();
}

#[test]
fn one_root_key_is_active_and_a_full_rotation_seals_everything_anew() {
    let mut world = World::new();
    keyring(&mut world, add(1, None, false)).unwrap();
    let old = change(&mut world, write("old", None, None)).unwrap();
    keyring(&mut world, add(2, Some(Timestamp(9)), false)).unwrap();
    assert_eq!(states(&world.state), [(1, RootKeyState::Active), (2, RootKeyState::Prepublished)]);
    keyring(&mut world, KeyringCommand::Activate(RootKeyId(2))).unwrap();
    keyring(&mut world, add(3, None, true)).unwrap();
    let rekeying = RootKeyState::Rekeying;
    assert_eq!(states(&world.state), [(1, rekeying), (2, rekeying), (3, RootKeyState::Active)]);
    let remove = |id, force| KeyringCommand::Remove { id: RootKeyId(id), force };
    assert_eq!(keyring(&mut world, remove(3, true)), Err(ApplyError::RootKeyActive(RootKeyId(3))));
    assert_eq!(keyring(&mut world, remove(1, false)), Err(ApplyError::RootKeyInUse(RootKeyId(1))));
    let resealed = Resealed {
        key: key("a"),
        modify_index: old.modify_index,
        before: RootKeyId(1),
        items: sealed(3, "old"),
    };
    let late = Resealed { modify_index: 0, items: sealed(3, "late"), ..resealed.clone() };
    world.done(Command::Variables(Box::new(VariableCommand::Reseal(vec![resealed, late]))));
    let now = world.state.variable(&key("a")).unwrap();
    assert_eq!((&now.items, now.modify_index), (&sealed(3, "old"), old.modify_index));
    keyring(&mut world, KeyringCommand::Rekeyed(RootKeyId(1))).unwrap();
    keyring(&mut world, remove(1, false)).unwrap();
}

#[test]
fn variables_and_keys_are_in_a_saved_state_and_keep_their_namespace() {
    let mut world = World::new();
    keyring(&mut world, add(1, None, false)).unwrap();
    change(&mut world, write("1", None, None)).unwrap();
    let mut bytes = Vec::new();
    world.state.write_snapshot(&mut bytes).unwrap();
    let read = State::read_snapshot(&mut bytes.as_slice()).unwrap();
    assert_eq!(
        (read.hash(), read.variable(&key("a"))),
        (world.state.hash(), world.state.variable(&key("a")))
    );
    assert_eq!(states(&read), states(&world.state));
    let namespace = model::Namespace { name: "team".to_owned(), ..model::Namespace::default() };
    world.done(Command::UpsertNamespace(Box::new(namespace)));
    let theirs = VariableKey::new("team", "a");
    let items = sealed(1, "1");
    change(&mut world, VariableCommand::Write { key: theirs.clone(), items, cas: None, lock: None }).unwrap();
    let delete = || Command::DeleteNamespace("team".into());
    assert_eq!(world.refused(delete()), ApplyError::NamespaceHasVariables("team".into()));
    let gone =
        world.done(Command::Variables(Box::new(VariableCommand::Delete { key: theirs.clone(), cas: None })));
    assert_eq!(gone.changes, [Change::Variable(theirs)]);
    world.done(delete());
}

#[test]
fn a_restore_keeps_newer_keys_and_values_that_would_be_unreadable() {
    let mut world = World::new();
    keyring(&mut world, add(1, None, false)).unwrap();
    change(&mut world, write("old", None, None)).unwrap();
    let mut saved = State::clone(&world.state);
    keyring(&mut world, add(2, None, false)).unwrap();
    let newer = VariableCommand::Write { key: key("a"), items: sealed(2, "new"), cas: None, lock: None };
    change(&mut world, newer).unwrap();

    saved.inherit(&world.state, |_| true, |_| None);
    assert_eq!(states(&saved), [(1, RootKeyState::Active), (2, RootKeyState::Inactive)]);
    assert_eq!(saved.variable(&key("a")).unwrap().items, sealed(1, "old"));

    saved.inherit(&world.state, |id| id == RootKeyId(2), |_| None);
    assert_eq!(saved.variable(&key("a")).unwrap().items, sealed(2, "new"));
}

#[test]
fn a_restore_leaves_a_lock_to_its_holder() {
    let mut world = World::new();
    keyring(&mut world, add(1, None, false)).unwrap();
    let without = State::clone(&world.state);
    change(&mut world, write("old", None, None)).unwrap();
    let unlocked = State::clone(&world.state);
    change(&mut world, acquire(ONE)).unwrap();

    for (mut saved, items) in [(without, ""), (unlocked, "old")] {
        saved.inherit(&world.state, |_| true, |_| Some(sealed(1, "")));
        assert_eq!(saved.variable(&key("a")).unwrap().items, sealed(1, items));
        assert_eq!(saved.variable(&key("a")).unwrap().lock.as_ref().unwrap().id, ONE);
    }
}

#[test]
fn a_restore_keeps_the_delay_of_an_expired_lock() {
    let mut world = World::new();
    keyring(&mut world, add(1, None, false)).unwrap();
    change(&mut world, write("old", None, None)).unwrap();
    let mut saved = State::clone(&world.state);
    let renewed = change(&mut world, acquire(ONE)).unwrap().lock.unwrap().renewed;
    let expired = change(&mut world, VariableCommand::Expire { key: key("a"), lock: ONE, renewed }).unwrap();

    saved.inherit(&world.state, |_| true, |_| None);
    assert_eq!(saved.variable(&key("a")).unwrap().free_at, expired.free_at);
}
