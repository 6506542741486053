//! `/v1/acl/binding-rules` and `/v1/acl/binding-rule/:id`.

use std::sync::Arc;

use control::request::acl::admit_binding_rule;
use model::{AclBindingRule, AclBindingRuleDraft, Name};
use serde_json::Value;
use state::Table;
use state::apply::AclCommand;

use super::document::{change, check_path, hash, new_id, propose, refused, stored, stub, undecodable};
use super::{enabled, managed, shared};
use crate::cluster::Cluster;
use crate::route::{Filter, Method};
use crate::routes::reading::{Entry, Listing, found, object};
use crate::{ApiError, Call, Order, PageKey, Read, Reply, Route};

const STUB: [&str; 6] = ["AuthMethod", "CreateIndex", "Description", "Hash", "ID", "ModifyIndex"];

pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    vec![
        managed("/v1/acl/binding-rules", Filter::Entries, enabled(list::<C>)),
        managed("/v1/acl/binding-rule/:id", Filter::None, enabled(one::<C>)),
        shared(Method::Write, "/v1/acl/binding-rule", enabled(create::<C>)),
        shared(Method::Write, "/v1/acl/binding-rule/:id", enabled(update::<C>)),
        shared(Method::Delete, "/v1/acl/binding-rule/:id", enabled(delete::<C>)),
    ]
}

/// `GET /v1/acl/binding-rules`
async fn list<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let listing = Listing { call: &call, tables: &[Table::AclBindingRules], order: Order::of(&call.query) };
    listing
        .answer(|state| {
            let entry = |rule: &Arc<AclBindingRule>| {
                let document = rule.to_json();
                let stub = stub(&document, &STUB);
                Entry { namespace: None, key: PageKey::Id(rule.id.clone()), document, stub }
            };
            Ok(state.acl_binding_rules().map(entry).collect())
        })
        .await
}

/// `GET /v1/acl/binding-rule/:id`
async fn one<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    object(&call, &[Table::AclBindingRules], |state| {
        let table = state.indexes.of(Table::AclBindingRules);
        let rule =
            found(&call, state.acl_binding_rule(call.param("id")), table, "ACL binding rule not found")?;
        Ok(Read { index: rule.modify_index, value: rule.to_json() })
    })
    .await
}

/// `PUT /v1/acl/binding-rule`
async fn create<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let body = call.take_json().await?;
    upsert(&call, &body).await
}

/// `PUT /v1/acl/binding-rule/:id`
async fn update<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let body = call.take_json().await?;
    check_path(&body, "ID", call.param("id"), "ACL binding rule ID does not match request path")?;
    upsert(&call, &body).await
}

async fn upsert<C: Cluster>(call: &Call<C>, body: &Value) -> Result<Reply, ApiError> {
    let rule = AclBindingRuleDraft::from_json(body).map_err(undecodable)?.resolve();
    let selector = crate::filter::Filter::parse_optional(&rule.selector).err().map(|error| error.to_string());
    let rule = admit_binding_rule(&call.backend.snapshot(), rule, selector, new_id(call)).map_err(refused)?;
    let rule = AclBindingRule { hash: hash(rule.to_json()), ..rule };
    let id = rule.id.clone();
    let applied = propose(call, AclCommand::UpsertBindingRules(vec![rule])).await?;
    stored(call.backend.snapshot().acl_binding_rule(&id).map(|rule| rule.to_json()), applied.index)
}

/// `DELETE /v1/acl/binding-rule/:id`
async fn delete<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    change(&call, AclCommand::DeleteBindingRules(vec![Name::from(call.param("id"))])).await
}
