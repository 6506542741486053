//! Rows about who may do what. All of them are of one kind: there are few.

use std::sync::Arc;

use model::{AclAuthMethod, AclBindingRule, AclPolicy, AclRole, AclToken, OneTimeToken};
use serde::{Deserialize, Serialize};

use crate::State;

/// A row about who may do what.
#[derive(Serialize, Deserialize)]
pub(super) enum AclRow {
    /// Index at which the first token was made.
    Bootstrapped(u64),
    Policy(AclPolicy),
    Role(Arc<AclRole>),
    Token(Arc<AclToken>),
    OneTimeToken(Arc<OneTimeToken>),
    AuthMethod(Arc<AclAuthMethod>),
    BindingRule(Arc<AclBindingRule>),
}

impl State {
    pub(super) fn acl_rows(&self) -> impl Iterator<Item = AclRow> {
        let acl = &self.acl;
        let bootstrapped = (acl.bootstrapped != 0).then_some(AclRow::Bootstrapped(acl.bootstrapped));
        bootstrapped
            .into_iter()
            .chain(acl.policies.values().map(|stored| AclRow::Policy(stored.policy.clone())))
            .chain(acl.roles.values().map(|role| AclRow::Role(Arc::clone(role))))
            .chain(acl.tokens.values().map(|token| AclRow::Token(Arc::clone(token))))
            .chain(acl.one_time.values().map(|token| AclRow::OneTimeToken(Arc::clone(token))))
            .chain(acl.auth_methods.values().map(|method| AclRow::AuthMethod(Arc::clone(method))))
            .chain(acl.binding_rules.values().map(|rule| AclRow::BindingRule(Arc::clone(rule))))
    }

    pub(super) fn take_acl_row(&mut self, row: AclRow) {
        match row {
            AclRow::Bootstrapped(index) => self.acl.bootstrapped = index,
            AclRow::Policy(policy) => self.put_acl_policy(policy),
            AclRow::Role(role) => self.put_acl_role(Arc::unwrap_or_clone(role)),
            AclRow::Token(token) => self.put_acl_token(Arc::unwrap_or_clone(token)),
            AclRow::OneTimeToken(token) => self.put_one_time_token(Arc::unwrap_or_clone(token)),
            AclRow::AuthMethod(method) => self.put_acl_auth_method(Arc::unwrap_or_clone(method)),
            AclRow::BindingRule(rule) => self.put_acl_binding_rule(Arc::unwrap_or_clone(rule)),
        }
    }
}
