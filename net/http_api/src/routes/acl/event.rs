//! Changes of ACLs as the event stream tells them: without secrets.

use std::collections::BTreeMap;

use model::{AclBindingRule, AclPolicy, AclRole};
use serde::Serialize;
use serde_json::{Value, json};
use state::State;
use state::apply::AclChange;

use crate::views::Doc;
use crate::views::acl::{AclAuthMethodDetails, AclTokenDetails};

/// A change, for the event stream.
pub(in crate::routes) struct AclEvent {
    /// The topic.
    pub(in crate::routes) topic: &'static str,
    /// The type of the change.
    pub(in crate::routes) kind: &'static str,
    /// Name or public id.
    pub(in crate::routes) key: String,
    /// The document as it is stored now, or was last stored.
    pub(in crate::routes) payload: Value,
}

/// The document of an event.
#[derive(Serialize)]
#[serde(untagged)]
enum Record<'a> {
    Policy(Doc<'a, AclPolicy>),
    Role(Doc<'a, AclRole>),
    Token(Box<AclTokenDetails<'a>>),
    AuthMethod(Box<AclAuthMethodDetails<'a>>),
    BindingRule(Doc<'a, AclBindingRule>),
    /// Only the key of a document that neither state has.
    Gone(BTreeMap<&'static str, &'a str>),
}

/// Topics that only management tokens may follow.
pub(in crate::routes) const TOPICS: [&str; 5] =
    ["ACLPolicy", "ACLRole", "ACLToken", "ACLAuthMethod", "ACLBindingRule"];

impl AclEvent {
    /// Describes a change with a state that has it, and one that has what it removed.
    pub(in crate::routes) fn of(change: &AclChange, state: &State, removed: Option<&State>) -> Self {
        let (kinds, key, name, document) = Self::look_up(change, state);
        let kind = if document.is_some() { kinds[0] } else { kinds[1] };
        let document = document.or_else(|| Self::look_up(change, removed?).3);
        let document = document.unwrap_or_else(|| Record::Gone([(name, key)].into()));
        let topic = match change {
            AclChange::Policy(_) => TOPICS[0],
            AclChange::Role(_) => TOPICS[1],
            AclChange::Token(_) => TOPICS[2],
            AclChange::AuthMethod(_) => TOPICS[3],
            AclChange::BindingRule(_) => TOPICS[4],
        };
        let mut payload = json!({ topic: document });
        if topic == "ACLAuthMethod" {
            // Nomad's name for it; the other one is that of every other topic.
            payload["AuthMethod"] = payload[topic].clone();
        }
        Self { topic, kind, key: key.to_owned(), payload }
    }

    /// The types of a record's events, its key, the field of the key, and the record if the state has it.
    fn look_up<'a>(
        change: &'a AclChange,
        state: &'a State,
    ) -> ([&'static str; 2], &'a str, &'static str, Option<Record<'a>>) {
        match change {
            AclChange::Policy(name) => {
                let policy =
                    state.acl_policy(name).map(|stored| Record::Policy(Doc::Borrowed(&stored.policy)));
                (["ACLPolicyUpserted", "ACLPolicyDeleted"], name, "Name", policy)
            }
            AclChange::Role(id) => {
                let role = state.acl_role(id).map(|role| Record::Role(Doc::Borrowed(role)));
                (["ACLRoleUpserted", "ACLRoleDeleted"], id, "ID", role)
            }
            AclChange::Token(accessor) => {
                let token = state.acl_token(accessor).map(|token| AclTokenDetails::new(state, token));
                let token = token.map(|token| Record::Token(Box::new(token.without_secret())));
                (["ACLTokenUpserted", "ACLTokenDeleted"], accessor, "AccessorID", token)
            }
            AclChange::AuthMethod(name) => {
                let method = state.acl_auth_method(name).map(|method| AclAuthMethodDetails::new(method));
                let method = method.map(|method| Record::AuthMethod(Box::new(method)));
                (["ACLAuthMethodUpserted", "ACLAuthMethodDeleted"], name, "Name", method)
            }
            AclChange::BindingRule(id) => {
                let rule = state.acl_binding_rule(id).map(|rule| Record::BindingRule(Doc::Borrowed(rule)));
                (["ACLBindingRuleUpserted", "ACLBindingRuleDeleted"], id, "ID", rule)
            }
        }
    }
}
