//! Writes about who may do what.

use std::sync::Arc;

use acl::SecretHash;
use model::{
    AclAuthMethod, AclBindingRule, AclPolicy, AclRole, AclToken, Name, OneTimeToken, Secret, Timestamp,
};
use serde::{Deserialize, Serialize};

use super::{ApplyError, Change, Table};
use crate::txn::Txn;

/// Every write about who may do what. Documents are valid and have their ids and times.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum AclCommand {
    /// Makes the first token.
    Bootstrap {
        /// The token.
        token: Box<AclToken>,
        /// Index at which there was a first token already, if an operator allows another one.
        reset: u64,
    },
    /// Creates or changes policies.
    UpsertPolicies(Vec<AclPolicy>),
    /// Forgets policies.
    DeletePolicies(Vec<Name>),
    /// Creates or changes roles.
    UpsertRoles(Vec<AclRole>),
    /// Forgets roles, by id.
    DeleteRoles(Vec<Name>),
    /// Creates or changes tokens.
    UpsertTokens(Vec<AclToken>),
    /// Forgets tokens, by public id.
    DeleteTokens(Vec<Name>),
    /// Forgets tokens that are worth nothing since a time.
    CollectTokens {
        /// The time.
        since: Timestamp,
    },
    /// Makes a one-time token.
    AddOneTimeToken(OneTimeToken),
    /// Uses a one-time token up.
    TakeOneTimeToken(Secret),
    /// Creates or changes ways to log in.
    UpsertAuthMethods(Vec<AclAuthMethod>),
    /// Forgets ways to log in, with their binding rules.
    DeleteAuthMethods(Vec<Name>),
    /// Creates or changes binding rules.
    UpsertBindingRules(Vec<AclBindingRule>),
    /// Forgets binding rules, by id.
    DeleteBindingRules(Vec<Name>),
}

/// A change to an ACL object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AclChange {
    /// A policy, by name.
    Policy(Name),
    /// A role, by id.
    Role(Name),
    /// A token, by public id.
    Token(Name),
    /// A way to log in, by name.
    AuthMethod(Name),
    /// A binding rule, by id.
    BindingRule(Name),
}

impl AclChange {
    /// The table that changed.
    #[must_use]
    pub const fn table(&self) -> Table {
        match self {
            Self::Policy(_) => Table::AclPolicies,
            Self::Role(_) => Table::AclRoles,
            Self::Token(_) => Table::AclTokens,
            Self::AuthMethod(_) => Table::AclAuthMethods,
            Self::BindingRule(_) => Table::AclBindingRules,
        }
    }
}

impl Txn<'_> {
    pub(super) fn change_acl(&mut self, command: &AclCommand) -> Result<(), ApplyError> {
        match command {
            AclCommand::Bootstrap { token, reset } => return self.bootstrap_acl(token, *reset),
            AclCommand::UpsertPolicies(policies) => policies.iter().for_each(|one| self.store_policy(one)),
            AclCommand::DeletePolicies(names) => names.iter().for_each(|name| self.forget_policy(name)),
            AclCommand::UpsertRoles(roles) => return self.store_roles(roles),
            AclCommand::DeleteRoles(ids) => return self.forget_roles(ids),
            AclCommand::UpsertTokens(tokens) => tokens.iter().for_each(|one| self.store_token(one)),
            AclCommand::DeleteTokens(accessors) => return self.forget_tokens(accessors),
            AclCommand::CollectTokens { since } => self.collect_tokens(*since),
            AclCommand::AddOneTimeToken(token) => {
                let create_index = self.index();
                self.state.put_one_time_token(OneTimeToken { create_index, ..token.clone() });
            }
            AclCommand::TakeOneTimeToken(secret) => return self.take_one_time_token(secret),
            AclCommand::UpsertAuthMethods(methods) => methods.iter().for_each(|one| self.store_method(one)),
            AclCommand::DeleteAuthMethods(names) => return self.forget_methods(names),
            AclCommand::UpsertBindingRules(rules) => rules.iter().for_each(|one| self.store_rule(one)),
            AclCommand::DeleteBindingRules(ids) => return self.forget_rules(ids),
        }
        Ok(())
    }

    fn acl_changed(&mut self, change: AclChange) {
        self.state.indexes.set(change.table(), self.state.index);
        self.changes.push(Change::Acl(change));
    }

    fn will_remove_acl(&mut self, change: AclChange) {
        self.state.indexes.set(change.table(), self.state.index);
        self.will_remove(Change::Acl(change));
    }

    fn bootstrap_acl(&mut self, token: &AclToken, reset: u64) -> Result<(), ApplyError> {
        let before = self.state.acl.bootstrapped;
        if before != 0 && before != reset {
            return Err(ApplyError::AclBootstrapped { index: before });
        }
        self.store_token(token);
        self.state.acl.bootstrapped = self.index();
        Ok(())
    }

    fn store_policy(&mut self, policy: &AclPolicy) {
        let index = self.index();
        let known = self.state.acl_policy(&policy.name).map(|known| known.policy.create_index);
        let create_index = known.unwrap_or(index);
        self.state.put_acl_policy(AclPolicy { create_index, modify_index: index, ..policy.clone() });
        self.acl_changed(AclChange::Policy(Name::from(policy.name.as_str())));
    }

    fn forget_policy(&mut self, name: &Name) {
        if self.state.acl_policy(name).is_some() {
            self.will_remove_acl(AclChange::Policy(Name::clone(name)));
            self.state.acl.policies.remove(name);
        }
    }

    fn store_roles(&mut self, roles: &[AclRole]) -> Result<(), ApplyError> {
        let taken =
            |role: &&AclRole| self.state.acl_role_named(&role.name).is_some_and(|other| other.id != role.id);
        if let Some(role) = roles.iter().find(taken) {
            return Err(ApplyError::AclRoleNameTaken(Name::from(role.name.as_str())));
        }
        for role in roles {
            let index = self.index();
            let create_index = self.state.acl_role(&role.id).map_or(index, |known| known.create_index);
            self.state.put_acl_role(AclRole { create_index, modify_index: index, ..role.clone() });
            self.acl_changed(AclChange::Role(Name::from(role.id.as_str())));
        }
        Ok(())
    }

    fn forget_roles(&mut self, ids: &[Name]) -> Result<(), ApplyError> {
        if ids.iter().any(|id| self.state.acl_role(id).is_none()) {
            return Err(ApplyError::AclRoleNotFound);
        }
        for id in ids {
            self.will_remove_acl(AclChange::Role(Name::clone(id)));
            self.state.acl.roles.remove(id);
        }
        Ok(())
    }

    fn store_token(&mut self, token: &AclToken) {
        let index = self.index();
        let known = self.state.acl_token(&token.accessor_id).map(Arc::clone);
        let create_index = known.map_or(index, |known| known.create_index);
        self.state.put_acl_token(AclToken { create_index, modify_index: index, ..token.clone() });
        self.acl_changed(AclChange::Token(Name::from(token.accessor_id.as_str())));
    }

    fn forget_tokens(&mut self, accessors: &[Name]) -> Result<(), ApplyError> {
        let missing: Vec<&str> =
            accessors.iter().filter(|id| self.state.acl_token(id).is_none()).map(|id| &**id).collect();
        if !missing.is_empty() {
            return Err(ApplyError::AclTokensNotFound(missing.join(", ")));
        }
        for accessor in accessors {
            self.will_remove_acl(AclChange::Token(Name::clone(accessor)));
            self.state.remove_acl_token(accessor);
        }
        Ok(())
    }

    fn collect_tokens(&mut self, since: Timestamp) {
        let expired = self.state.acl_tokens().filter(|token| token.is_expired(since));
        let expired: Vec<Name> = expired.map(|token| Name::from(token.accessor_id.as_str())).collect();
        for accessor in expired {
            self.will_remove_acl(AclChange::Token(Name::clone(&accessor)));
            self.state.remove_acl_token(&accessor);
        }
        let used = self.state.acl.one_time.iter().filter(|(_, token)| token.expires <= since);
        let used: Vec<SecretHash> = used.map(|(secret, _)| *secret).collect();
        for secret in used {
            self.state.acl.one_time.remove(&secret);
        }
    }

    fn take_one_time_token(&mut self, secret: &Secret) -> Result<(), ApplyError> {
        let taken = self.state.acl.one_time.remove(&SecretHash::of(secret.reveal()));
        taken.filter(|token| token.expires > self.now()).map(|_| ()).ok_or(ApplyError::OneTimeTokenNotFound)
    }

    fn store_method(&mut self, method: &AclAuthMethod) {
        let (index, now) = (self.index(), self.now());
        let known =
            self.state.acl_auth_method(&method.name).map(|known| (known.create_index, known.create_time));
        let (create_index, create_time) = known.unwrap_or((index, now));
        if method.default {
            // There is one way to log in that needs no name.
            let others =
                self.state.acl_auth_methods().filter(|other| other.default && other.name != method.name);
            let others: Vec<AclAuthMethod> = others.map(|other| AclAuthMethod::clone(other)).collect();
            for other in others {
                self.state.put_acl_auth_method(AclAuthMethod {
                    default: false,
                    modify_index: index,
                    ..other
                });
            }
        }
        let method = method.clone();
        let (modify_index, modify_time) = (index, now);
        self.acl_changed(AclChange::AuthMethod(Name::from(method.name.as_str())));
        self.state.put_acl_auth_method(AclAuthMethod {
            create_index,
            create_time,
            modify_index,
            modify_time,
            ..method
        });
    }

    fn forget_methods(&mut self, names: &[Name]) -> Result<(), ApplyError> {
        if let Some(name) = names.iter().find(|name| self.state.acl_auth_method(name).is_none()) {
            return Err(ApplyError::AclAuthMethodNotFound(Name::clone(name)));
        }
        for name in names {
            self.will_remove_acl(AclChange::AuthMethod(Name::clone(name)));
            self.state.acl.auth_methods.remove(name);
            let rules = self.state.acl_binding_rules().filter(|rule| *rule.auth_method == **name);
            let rules: Vec<Name> = rules.map(|rule| Name::from(rule.id.as_str())).collect();
            self.forget_rules(&rules)?;
        }
        Ok(())
    }

    fn store_rule(&mut self, rule: &AclBindingRule) {
        let (index, now) = (self.index(), self.now());
        let known =
            self.state.acl_binding_rule(&rule.id).map(|known| (known.create_index, known.create_time));
        let (create_index, create_time) = known.unwrap_or((index, now));
        self.acl_changed(AclChange::BindingRule(Name::from(rule.id.as_str())));
        let (modify_index, modify_time) = (index, now);
        self.state.put_acl_binding_rule(AclBindingRule {
            create_index,
            create_time,
            modify_index,
            modify_time,
            ..rule.clone()
        });
    }

    fn forget_rules(&mut self, ids: &[Name]) -> Result<(), ApplyError> {
        if ids.iter().any(|id| self.state.acl_binding_rule(id).is_none()) {
            return Err(ApplyError::AclBindingRuleNotFound);
        }
        for id in ids {
            self.will_remove_acl(AclChange::BindingRule(Name::clone(id)));
            self.state.acl.binding_rules.remove(id);
        }
        Ok(())
    }
}
