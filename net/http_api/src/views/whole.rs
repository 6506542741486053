//! A whole state, for people who look at a saved one.
//!
//! Limits: secrets of tokens and items of variables are not shown.

use serde_json::{Map, Value, json};
use state::State;

use super::{
    Allocation, DeploymentDetails, Evaluation, LockIds, NodeDetails, VariableMetadata, namespace, node_pool,
    root_key_view,
};
use crate::filter::Filter;

/// Every record by the name of its kind; with a filter only those that it fits. A kind without records is left out.
#[must_use]
pub fn whole(state: &State, filter: Option<&Filter>) -> Value {
    let mut kinds = Map::new();
    let mut add = |kind: &str, records: Vec<Value>| {
        // An expression about a field that a record does not have does not fit it.
        let fits = |record: &Value| filter.is_none_or(|filter| filter.matches(record).unwrap_or(false));
        let kept: Vec<Value> = records.into_iter().filter(fits).collect();
        if !kept.is_empty() {
            kinds.insert(kind.to_owned(), kept.into());
        }
    };
    add("ACLAuthMethods", state.acl_auth_methods().map(|one| one.to_json()).collect());
    add("ACLBindingRules", state.acl_binding_rules().map(|one| one.to_json()).collect());
    add("ACLPolicies", state.acl_policies().map(|one| one.policy.to_json()).collect());
    add("ACLRoles", state.acl_roles().map(|one| one.to_json()).collect());
    let token = |token: &model::AclToken| {
        let mut token = token.to_json();
        if let Some(fields) = token.as_object_mut() {
            fields.remove("SecretID");
        }
        token
    };
    add("ACLTokens", state.acl_tokens().map(|one| token(one)).collect());
    add("Allocs", state.allocs().map(|alloc| json!(Allocation::from(&**alloc))).collect());
    add(
        "Deployments",
        state.deployments().map(|deployment| json!(DeploymentDetails::from(&**deployment))).collect(),
    );
    add("Evals", state.evals().map(|eval| json!(Evaluation::from(&**eval))).collect());
    add("HostVolumes", state.volumes().map(|one| one.to_json()).collect());
    add("Jobs", state.jobs().map(|one| one.to_json()).collect());
    add("Namespaces", state.namespaces().map(|one| namespace(one)).collect());
    add("NodePools", state.node_pools().map(|one| node_pool(one)).collect());
    add("Nodes", state.nodes().map(|node| json!(NodeDetails::from(&**node))).collect());
    add("RootKeys", state.root_keys().map(|key| json!(root_key_view(key))).collect());
    add(
        "Variables",
        state.variables().map(|variable| json!(VariableMetadata::new(variable, LockIds::Shown))).collect(),
    );
    Value::Object(kinds)
}
