//! ACLs: the first token, records that go together, and secrets that nobody prints.

use model::{AclAuthMethod, AclBindingRule, AclPolicy, AclRole, AclToken, Name, Secret, Timestamp};
use state::apply::AclCommand;
use state::{Command, State};

use crate::world::World;

fn token(accessor: &str) -> AclToken {
    AclToken {
        accessor_id: accessor.to_owned(),
        secret_id: Secret::new(format!("secret of {accessor}")),
        token_type: "management".to_owned(),
        ..AclToken::default()
    }
}

fn bootstrap(accessor: &str, reset: u64) -> Command {
    Command::Acl(AclCommand::Bootstrap { token: Box::new(token(accessor)), reset })
}

#[test]
fn the_first_token_is_made_once_unless_an_operator_resets_it() {
    let mut world = World::new();
    world.done(bootstrap("a", 0));
    let error = world.refused(bootstrap("b", 0));
    assert_eq!(error.to_string(), "ACL bootstrap already done (reset index: 1)");
    world.done(bootstrap("b", 1));
    assert!(world.refused(bootstrap("c", 1)).to_string().ends_with("(reset index: 3)"));
    assert_eq!(world.state.acl_token_of_secret("secret of b").unwrap().accessor_id, "b");
}

#[test]
fn a_new_secret_ends_the_old_one() {
    let mut world = World::new();
    let upsert = |token| Command::Acl(AclCommand::UpsertTokens(vec![token]));
    world.done(upsert(token("a")));
    world.done(upsert(AclToken { secret_id: Secret::new("new".to_owned()), ..token("a") }));
    assert!(world.state.acl_token_of_secret("secret of a").is_none());
    assert_eq!(world.state.acl_token_of_secret("new").unwrap().create_index, 1);
    world.done(Command::Acl(AclCommand::DeleteTokens(vec![Name::from("a")])));
    assert!(world.state.acl_token_of_secret("new").is_none());
}

#[test]
fn expired_tokens_are_collected() {
    let mut world = World::new();
    let expiring = AclToken { expiration_time: Some(Timestamp(5)), ..token("old") };
    world.done(Command::Acl(AclCommand::UpsertTokens(vec![token("kept"), expiring])));
    assert!(world.state.has_expired_acl_tokens(Timestamp(5)));
    world.done(Command::Acl(AclCommand::CollectTokens { since: Timestamp(5) }));
    let left: Vec<&str> = world.state.acl_tokens().map(|token| token.accessor_id.as_str()).collect();
    assert_eq!(left, ["kept"]);
}

#[test]
fn binding_rules_go_with_their_way_to_log_in() {
    let mut world = World::new();
    let method = AclAuthMethod { name: "sso".to_owned(), ..AclAuthMethod::default() };
    let rule =
        AclBindingRule { id: "1".to_owned(), auth_method: "sso".to_owned(), ..AclBindingRule::default() };
    world.done(Command::Acl(AclCommand::UpsertAuthMethods(vec![method])));
    world.done(Command::Acl(AclCommand::UpsertBindingRules(vec![rule])));
    world.done(Command::Acl(AclCommand::DeleteAuthMethods(vec![Name::from("sso")])));
    assert_eq!(world.state.acl_binding_rules().count(), 0);
}

#[test]
fn a_saved_state_has_everything_and_no_debug_output_has_a_secret() {
    let mut world = World::new();
    let policy = AclPolicy {
        name: "p".to_owned(),
        rules: "namespace \"web\" { policy = \"read\" }".to_owned(),
        ..AclPolicy::default()
    };
    let role = AclRole { id: "r".to_owned(), name: "role".to_owned(), ..AclRole::default() };
    world.done(bootstrap("a", 0));
    world.done(Command::Acl(AclCommand::UpsertPolicies(vec![policy])));
    world.done(Command::Acl(AclCommand::UpsertRoles(vec![role])));
    let mut saved = Vec::new();
    world.state.write_snapshot(&mut saved).unwrap();
    let read = State::read_snapshot(&mut saved.as_slice()).unwrap();
    assert_eq!(read.hash(), world.state.hash());
    assert_eq!(read.acl_bootstrapped(), 1);
    assert_eq!(read.acl_policy("p").unwrap().rules.namespaces.len(), 1);
    assert!(read.acl_token_of_secret("secret of a").is_some());
    assert!(!format!("{:?} {:?}", world.state, bootstrap("a", 0)).contains("secret of"));
}
