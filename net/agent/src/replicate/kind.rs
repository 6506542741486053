//! Kinds of documents that all regions share: where each is listed, and what stores and removes it here.

use http_api::views;
use model::{
    AclAuthMethodDraft, AclBindingRuleDraft, AclPolicyDraft, AclRoleDraft, AclTokenDraft, Name,
    NamespaceDraft, NodePool, NodePoolDraft, Quota, QuotaSpecDraft,
};
use serde_json::Value;
use state::apply::{AclCommand, QuotaCommand};
use state::{Command, State};

/// A kind of document that all regions share.
pub(super) struct Kind {
    /// Its list in the API.
    pub(super) path: &'static str,
    /// The field that names one.
    pub(super) id: &'static str,
    /// Path of one before its name, where the list does not have all of it: then hashes are compared.
    pub(super) one: Option<&'static str>,
    /// The documents that this region has, as its own list shows them.
    pub(super) here: fn(&State) -> Vec<Value>,
    /// A document of the other region as this one would list it, where servers of other releases list it in another way.
    pub(super) listed: fn(&Value) -> Value,
    /// Builds the commands that store documents; none for those that every region has by itself.
    pub(super) store: fn(&[Value]) -> Vec<Command>,
    /// Builds the command that removes one document.
    pub(super) remove: fn(&str) -> Command,
}

pub(super) const NAMESPACES: Kind = Kind {
    path: "/v1/namespaces?",
    id: "Name",
    one: None,
    here: |state| state.namespaces().map(|one| views::namespace(one)).collect(),
    listed: Value::clone,
    store: |documents| {
        let namespaces = documents.iter().filter_map(|json| NamespaceDraft::from_json(json).ok());
        namespaces.map(|draft| Command::UpsertNamespace(Box::new(draft.resolve()))).collect()
    },
    remove: |name| Command::DeleteNamespace(name.into()),
};

pub(super) const NODE_POOLS: Kind = Kind {
    path: "/v1/node/pools?",
    id: "Name",
    one: None,
    here: |state| state.node_pools().map(|one| views::node_pool(one)).collect(),
    listed: |json| node_pool(json).map_or_else(|| json.clone(), |pool| views::node_pool(&pool)),
    store: |documents| {
        let pools = documents.iter().filter_map(node_pool);
        let own = pools.filter(|pool| !matches!(pool.name.as_str(), "all" | "default"));
        own.map(|pool| Command::UpsertNodePool(Box::new(pool))).collect()
    },
    remove: |name| Command::DeleteNodePool(name.into()),
};

pub(super) const QUOTAS: Kind = Kind {
    path: "/v1/quotas?",
    id: "Name",
    one: None,
    here: |state| state.quotas().map(|one| one.spec.to_json()).collect(),
    listed: Value::clone,
    store: |documents| {
        let specs = documents.iter().filter_map(|json| Some(QuotaSpecDraft::from_json(json).ok()?.resolve()));
        // The region is filled in when it is stored.
        let quotas = specs.map(|spec| Quota { spec, region: Name::from("") });
        quotas.map(|quota| Command::Quota(QuotaCommand::Upsert(Box::new(quota)))).collect()
    },
    remove: |name| Command::Quota(QuotaCommand::Delete(name.into())),
};

/// A node pool as it is stored; none when this version cannot read it.
fn node_pool(json: &Value) -> Option<NodePool> {
    NodePoolDraft::from_json(json).ok()?.resolve().stored_as_there().ok()
}

/// Reads documents; one that this version cannot read is left out.
fn read<D, E, T>(
    documents: &[Value],
    draft: impl Fn(&Value) -> Result<D, E>,
    resolve: impl Fn(D) -> T,
) -> Vec<T> {
    documents.iter().filter_map(|json| Some(resolve(draft(json).ok()?))).collect()
}

/// The kinds of ACL documents. Tokens that are valid in only one region stay there.
pub(super) const ACLS: [Kind; 5] = [
    Kind {
        path: "/v1/acl/policies?",
        id: "Name",
        one: Some("/v1/acl/policy/"),
        here: |state| state.acl_policies().map(|stored| stored.policy.to_json()).collect(),
        listed: Value::clone,
        store: |documents| {
            let policies = read(documents, AclPolicyDraft::from_json, AclPolicyDraft::resolve);
            vec![Command::Acl(AclCommand::UpsertPolicies(policies))]
        },
        remove: |name| Command::Acl(AclCommand::DeletePolicies(vec![Name::from(name)])),
    },
    Kind {
        path: "/v1/acl/roles?",
        id: "ID",
        one: Some("/v1/acl/role/"),
        here: |state| state.acl_roles().map(|role| role.to_json()).collect(),
        listed: Value::clone,
        store: |documents| {
            let roles = read(documents, AclRoleDraft::from_json, AclRoleDraft::resolve);
            vec![Command::Acl(AclCommand::UpsertRoles(roles))]
        },
        remove: |id| Command::Acl(AclCommand::DeleteRoles(vec![Name::from(id)])),
    },
    Kind {
        path: "/v1/acl/tokens?filter=Global%20%3D%3D%20true&",
        id: "AccessorID",
        one: Some("/v1/acl/token/"),
        here: |state| state.acl_tokens().filter(|token| token.global).map(|token| token.to_json()).collect(),
        listed: Value::clone,
        store: |documents| {
            let tokens = read(documents, AclTokenDraft::from_json, AclTokenDraft::resolve);
            vec![Command::Acl(AclCommand::UpsertTokens(tokens))]
        },
        remove: |accessor| Command::Acl(AclCommand::DeleteTokens(vec![Name::from(accessor)])),
    },
    Kind {
        path: "/v1/acl/auth-methods?",
        id: "Name",
        one: Some("/v1/acl/auth-method/"),
        here: |state| state.acl_auth_methods().map(|method| method.to_json()).collect(),
        listed: Value::clone,
        store: |documents| {
            let methods = read(documents, AclAuthMethodDraft::from_json, AclAuthMethodDraft::resolve);
            vec![Command::Acl(AclCommand::UpsertAuthMethods(methods))]
        },
        remove: |name| Command::Acl(AclCommand::DeleteAuthMethods(vec![Name::from(name)])),
    },
    Kind {
        path: "/v1/acl/binding-rules?",
        id: "ID",
        one: Some("/v1/acl/binding-rule/"),
        here: |state| state.acl_binding_rules().map(|rule| rule.to_json()).collect(),
        listed: Value::clone,
        store: |documents| {
            let rules = read(documents, AclBindingRuleDraft::from_json, AclBindingRuleDraft::resolve);
            vec![Command::Acl(AclCommand::UpsertBindingRules(rules))]
        },
        remove: |id| Command::Acl(AclCommand::DeleteBindingRules(vec![Name::from(id)])),
    },
];
