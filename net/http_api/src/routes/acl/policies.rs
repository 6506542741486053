//! `/v1/acl/policies` and `/v1/acl/policy/:name`.

use std::sync::Arc;

use control::identity::is_of;
use control::request::acl::admit_policy;
use model::{AclPolicyDraft, Name};
use serde_json::Value;
use state::apply::AclCommand;
use state::tables::StoredPolicy;
use state::{State, Table};

use super::document::{change, check_path, hash, refused, stub, undecodable};
use super::{enabled, own, shared};
use crate::access::policy_names;
use crate::cluster::Cluster;
use crate::route::{Filter, Method};
use crate::routes::reading::{Entry, Listing, object};
use crate::{ApiError, Call, Order, PageKey, Read, Reply, Route};

const STUB: [&str; 6] = ["CreateIndex", "Description", "Hash", "JobACL", "ModifyIndex", "Name"];

pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    vec![
        own("/v1/acl/policies", Filter::Entries, enabled(list::<C>)),
        own("/v1/acl/policy/self", Filter::Entries, enabled(mine::<C>)),
        own("/v1/acl/policy/:name", Filter::None, enabled(one::<C>)),
        shared(Method::Write, "/v1/acl/policy/:name", enabled(upsert::<C>)),
        shared(Method::Delete, "/v1/acl/policy/:name", enabled(delete::<C>)),
    ]
}

/// Whether a policy is one of the caller's.
fn is_own<C: Cluster>(call: &Call<C>, state: &State, policy: &StoredPolicy) -> bool {
    let Some(access) = call.authorized.access() else { return false };
    if let Some(token) = state.acl_token(&access.accessor) {
        return policy_names(state, token).contains(&policy.policy.name);
    }
    match (access.permit.workload(), &policy.policy.job_acl) {
        (Some(workload), Some(wanted)) => is_of(workload, wanted),
        (None, _) => policy.policy.name == crate::access::ANONYMOUS,
        (Some(_), None) => false,
    }
}

async fn answer<C: Cluster>(
    call: &Call<C>,
    seen: impl Fn(&State, &StoredPolicy) -> bool + Sync,
) -> Result<Reply, ApiError> {
    let tables = [Table::AclPolicies];
    let listing = Listing { call, tables: &tables, order: Order::of(&call.query) };
    listing
        .answer(|state| {
            let wanted = |stored: &&Arc<StoredPolicy>| {
                stored.policy.name.starts_with(&call.query.prefix) && seen(state, stored)
            };
            let entry = |stored: &Arc<StoredPolicy>| {
                let document = stored.policy.to_json();
                let stub = stub(&document, &STUB);
                Entry { namespace: None, key: PageKey::Id(stored.policy.name.clone()), document, stub }
            };
            Ok(state.acl_policies().filter(wanted).map(entry).collect())
        })
        .await
}

/// `GET /v1/acl/policies`
async fn list<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let all = call.authorized.is_management();
    answer(&call, |state, policy| all || is_own(&call, state, policy)).await
}

/// `GET /v1/acl/policy/self`
async fn mine<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    answer(&call, |state, policy| is_own(&call, state, policy)).await
}

/// `GET /v1/acl/policy/:name`
async fn one<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    object(&call, &[Table::AclPolicies], |state| {
        let all = call.authorized.is_management();
        let found = state.acl_policy(call.param("name"));
        let stored = match found.filter(|stored| all || is_own(&call, state, stored)) {
            Some(stored) => stored,
            None if !all => return Err(ApiError::permission_denied()),
            None => {
                let meta = call.read_meta(state.indexes.of(Table::AclPolicies));
                return Err(ApiError::not_found("ACL policy not found").with_meta(meta));
            }
        };
        let mut view = stored.policy.to_json();
        view["RulesJSON"] = stored.rules.to_json(&stored.policy.rules);
        Ok(Read { index: stored.policy.modify_index, value: view })
    })
    .await
}

/// `PUT /v1/acl/policy/:name`
async fn upsert<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let body: Value = call.take_json().await?;
    check_path(&body, "Name", call.param("name"), "ACL policy name does not match request path")?;
    let mut policy = AclPolicyDraft::from_json(&body).map_err(undecodable)?.resolve();
    admit_policy(&policy).map_err(refused)?;
    policy.hash = hash(policy.to_json());
    change(&call, AclCommand::UpsertPolicies(vec![policy])).await
}

/// `DELETE /v1/acl/policy/:name`
async fn delete<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    change(&call, AclCommand::DeletePolicies(vec![Name::from(call.param("name"))])).await
}
