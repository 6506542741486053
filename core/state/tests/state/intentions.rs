//! Intentions in the state.

use model::{Intention, IntentionAction, MAX_INTENTIONS, Namespace, ServiceKey};
use state::apply::IntentionCommand;
use state::{ApplyError, Command, State};

use crate::world::World;

fn put(source: &str, destination: &str, replace: bool) -> Command {
    let (source, destination) =
        (ServiceKey::parse(source, "default"), ServiceKey::parse(destination, "default"));
    let intention =
        Box::new(Intention { source, destination, action: IntentionAction::Deny, description: "".into() });
    Command::Intention(IntentionCommand::Put { intention, replace })
}

fn covering(state: &State, namespace: &str) -> Vec<String> {
    state.intentions_covering(namespace).map(|rule| format!("{} {}", rule.source, rule.destination)).collect()
}

#[test]
fn intentions_survive_a_snapshot_and_go_with_a_namespace_that_they_name() {
    let mut world = World::new();
    assert_eq!(world.refused(put("web", "blog/db", false)), ApplyError::NamespaceNotFound("blog".into()));
    world.done(Command::UpsertNamespace(Box::new(Namespace {
        name: "blog".to_owned(),
        ..Namespace::default()
    })));
    for (source, destination) in [("web", "blog/db"), ("blog/web", "db"), ("web", "db"), ("*/*", "*/*")] {
        world.done(put(source, destination, false));
    }
    assert_eq!(world.refused(put("web", "db", false)), ApplyError::IntentionExists);
    world.done(put("web", "db", true));

    let mut bytes = Vec::new();
    world.state.write_snapshot(&mut bytes).unwrap();
    let read = State::read_snapshot(&mut bytes.as_slice()).unwrap();
    assert_eq!(
        (covering(&read, "blog"), read.level),
        (vec!["default/web blog/db".to_owned(), "*/* */*".to_owned()], 2)
    );

    world.done(Command::DeleteNamespace("blog".into()));
    assert_eq!(covering(&world.state, "default"), ["default/web default/db", "*/* */*"]);
    assert_eq!(covering(&world.state, "blog"), ["*/* */*"]);
}

#[test]
fn a_full_namespace_can_still_change_its_intentions() {
    let mut state = State::new();
    let mut apply =
        |command| state.apply(state.index + 1, &state::Entry::new(model::Timestamp(1), command)).reply;
    for number in 0..MAX_INTENTIONS {
        apply(put(&format!("caller-{number}"), "db", false)).unwrap();
    }
    assert_eq!(apply(put("another", "db", true)), Err(ApplyError::TooManyIntentions));
    apply(put("caller-0", "db", true)).unwrap();
}
