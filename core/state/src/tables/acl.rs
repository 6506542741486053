//! Policies, roles, tokens, ways to log in, and what follows from a login.

use std::sync::Arc;

use acl::{Rules, SecretHash};
use imbl::OrdMap;
use model::{AclAuthMethod, AclBindingRule, AclPolicy, AclRole, AclToken, Name, OneTimeToken, Timestamp};

use crate::{State, Table};

/// A policy with what its text says.
#[derive(Debug, Clone, PartialEq)]
pub struct StoredPolicy {
    /// The policy.
    pub policy: AclPolicy,
    /// Its rules; none if this version cannot read them.
    pub rules: Arc<Rules>,
}

/// The tables about who may do what.
#[derive(Debug, Clone, Default)]
pub(crate) struct AclTables {
    pub(crate) policies: OrdMap<Name, Arc<StoredPolicy>>,
    pub(crate) roles: OrdMap<Name, Arc<AclRole>>,
    pub(crate) tokens: OrdMap<Name, Arc<AclToken>>,
    /// Public ids of tokens by the hash of their secret.
    pub(crate) by_secret: OrdMap<SecretHash, Name>,
    pub(crate) one_time: OrdMap<SecretHash, Arc<OneTimeToken>>,
    pub(crate) auth_methods: OrdMap<Name, Arc<AclAuthMethod>>,
    pub(crate) binding_rules: OrdMap<Name, Arc<AclBindingRule>>,
    /// Index at which the first token was made; 0 before.
    pub(crate) bootstrapped: u64,
}

impl State {
    /// The policy of a name.
    #[must_use]
    pub fn acl_policy(&self, name: &str) -> Option<&Arc<StoredPolicy>> {
        self.acl.policies.get(name)
    }

    /// Every policy, by name.
    pub fn acl_policies(&self) -> impl Iterator<Item = &Arc<StoredPolicy>> {
        self.acl.policies.values()
    }

    /// The role of an id.
    #[must_use]
    pub fn acl_role(&self, id: &str) -> Option<&Arc<AclRole>> {
        self.acl.roles.get(id)
    }

    /// The role of a name.
    #[must_use]
    pub fn acl_role_named(&self, name: &str) -> Option<&Arc<AclRole>> {
        self.acl.roles.values().find(|role| role.name == name)
    }

    /// Every role, by id.
    pub fn acl_roles(&self) -> impl Iterator<Item = &Arc<AclRole>> {
        self.acl.roles.values()
    }

    /// The token of a public id.
    #[must_use]
    pub fn acl_token(&self, accessor: &str) -> Option<&Arc<AclToken>> {
        self.acl.tokens.get(accessor)
    }

    /// The token of a secret, expired or not.
    #[must_use]
    pub fn acl_token_of_secret(&self, secret: &str) -> Option<&Arc<AclToken>> {
        self.acl.tokens.get(self.acl.by_secret.get(&SecretHash::of(secret))?)
    }

    /// Every token, by public id.
    pub fn acl_tokens(&self) -> impl Iterator<Item = &Arc<AclToken>> {
        self.acl.tokens.values()
    }

    /// The one-time token of a secret, expired or not.
    #[must_use]
    pub fn acl_one_time_token(&self, secret: &str) -> Option<&Arc<OneTimeToken>> {
        self.acl.one_time.get(&SecretHash::of(secret))
    }

    /// Whether a token is there that is worth nothing since a time.
    #[must_use]
    pub fn has_expired_acl_tokens(&self, since: Timestamp) -> bool {
        self.acl.tokens.values().any(|token| token.is_expired(since))
            || self.acl.one_time.values().any(|token| token.expires <= since)
    }

    /// The way to log in of a name.
    #[must_use]
    pub fn acl_auth_method(&self, name: &str) -> Option<&Arc<AclAuthMethod>> {
        self.acl.auth_methods.get(name)
    }

    /// Every way to log in, by name.
    pub fn acl_auth_methods(&self) -> impl Iterator<Item = &Arc<AclAuthMethod>> {
        self.acl.auth_methods.values()
    }

    /// The binding rule of an id.
    #[must_use]
    pub fn acl_binding_rule(&self, id: &str) -> Option<&Arc<AclBindingRule>> {
        self.acl.binding_rules.get(id)
    }

    /// Every binding rule, by id.
    pub fn acl_binding_rules(&self) -> impl Iterator<Item = &Arc<AclBindingRule>> {
        self.acl.binding_rules.values()
    }

    /// Index at which the first token was made; 0 before.
    #[must_use]
    pub const fn acl_bootstrapped(&self) -> u64 {
        self.acl.bootstrapped
    }

    pub(crate) fn put_acl_policy(&mut self, policy: AclPolicy) {
        let rules = Arc::new(Rules::parse(&policy.rules).unwrap_or_default());
        let name = Name::from(policy.name.as_str());
        self.acl.policies.insert(name, Arc::new(StoredPolicy { policy, rules }));
        self.indexes.set(Table::AclPolicies, self.index);
    }

    pub(crate) fn put_acl_role(&mut self, role: AclRole) {
        self.acl.roles.insert(Name::from(role.id.as_str()), Arc::new(role));
        self.indexes.set(Table::AclRoles, self.index);
    }

    pub(crate) fn put_acl_token(&mut self, token: AclToken) {
        self.remove_acl_token(&token.accessor_id);
        let accessor = Name::from(token.accessor_id.as_str());
        self.acl.by_secret.insert(SecretHash::of(token.secret_id.reveal()), Name::clone(&accessor));
        self.orders.acl_tokens.insert((token.create_index, Name::clone(&accessor)));
        self.acl.tokens.insert(accessor, Arc::new(token));
        self.indexes.set(Table::AclTokens, self.index);
    }

    pub(crate) fn remove_acl_token(&mut self, accessor: &str) -> Option<Arc<AclToken>> {
        let token = self.acl.tokens.remove(accessor)?;
        self.orders.acl_tokens.remove(&(token.create_index, Name::from(accessor)));
        self.acl.by_secret.remove(&SecretHash::of(token.secret_id.reveal()));
        self.indexes.set(Table::AclTokens, self.index);
        Some(token)
    }

    pub(crate) fn put_one_time_token(&mut self, token: OneTimeToken) {
        self.acl.one_time.insert(SecretHash::of(token.secret.reveal()), Arc::new(token));
    }

    pub(crate) fn put_acl_auth_method(&mut self, method: AclAuthMethod) {
        self.acl.auth_methods.insert(Name::from(method.name.as_str()), Arc::new(method));
        self.indexes.set(Table::AclAuthMethods, self.index);
    }

    pub(crate) fn put_acl_binding_rule(&mut self, rule: AclBindingRule) {
        self.acl.binding_rules.insert(Name::from(rule.id.as_str()), Arc::new(rule));
        self.indexes.set(Table::AclBindingRules, self.index);
    }
}
