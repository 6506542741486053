//! `/v1/acl/roles` and `/v1/acl/role/…`.

use std::sync::Arc;

use control::request::acl::admit_role;
use model::{AclRole, AclRoleDraft, Name};
use serde_json::Value;
use state::apply::AclCommand;
use state::{State, Table};

use super::document::{change, check_path, hash, new_id, propose, refused, stored, undecodable};
use super::{enabled, own, shared};
use crate::cluster::Cluster;
use crate::route::{Filter, Method};
use crate::routes::reading::{Entry, Listing, as_id, object};
use crate::{ApiError, Call, Order, PageKey, Read, Reply, Route};

pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    vec![
        own("/v1/acl/roles", Filter::Entries, enabled(list::<C>)),
        own("/v1/acl/role/:id", Filter::None, enabled(by_id::<C>)),
        own("/v1/acl/role/name/:name", Filter::None, enabled(by_name::<C>)),
        shared(Method::Write, "/v1/acl/role", enabled(create::<C>)),
        shared(Method::Write, "/v1/acl/role/:id", enabled(update::<C>)),
        shared(Method::Delete, "/v1/acl/role/:id", enabled(delete::<C>)),
    ]
}

/// Whether the caller may see a role: management tokens see all, others their own.
fn may_see<C: Cluster>(call: &Call<C>, state: &State, role: &AclRole) -> bool {
    let token = call.authorized.access().and_then(|access| state.acl_token(&access.accessor));
    call.authorized.is_management()
        || token.is_some_and(|token| token.roles.iter().any(|link| link.id == role.id))
}

/// `GET /v1/acl/roles`
async fn list<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let prefix = as_id(&call.query.prefix);
    let listing = Listing { call: &call, tables: &[Table::AclRoles], order: Order::of(&call.query) };
    listing
        .answer(|state| {
            let wanted = |role: &&Arc<AclRole>| role.id.starts_with(&prefix) && may_see(&call, state, role);
            let entry = |role: &Arc<AclRole>| Entry {
                namespace: None,
                key: PageKey::Id(role.id.clone()),
                document: role.to_json(),
                stub: role.to_json(),
            };
            Ok(state.acl_roles().filter(wanted).map(entry).collect())
        })
        .await
}

async fn one<C: Cluster>(
    call: &Call<C>,
    find: impl Fn(&State) -> Option<&Arc<AclRole>> + Sync,
) -> Result<Reply, ApiError> {
    object(call, &[Table::AclRoles], |state| match find(state) {
        Some(role) if may_see(call, state, role) => {
            Ok(Read { index: role.modify_index, value: role.to_json() })
        }
        None if call.authorized.is_management() => {
            let meta = call.read_meta(state.indexes.of(Table::AclRoles));
            Err(ApiError::not_found("ACL role not found").with_meta(meta))
        }
        Some(_) | None => Err(ApiError::permission_denied()),
    })
    .await
}

/// `GET /v1/acl/role/:id`
async fn by_id<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    one(&call, |state| state.acl_role(call.param("id"))).await
}

/// `GET /v1/acl/role/name/:name`
async fn by_name<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    one(&call, |state| state.acl_role_named(call.param("name"))).await
}

/// `PUT /v1/acl/role`
async fn create<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let body = call.take_json().await?;
    upsert(&call, &body).await
}

/// `PUT /v1/acl/role/:id`
async fn update<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let body = call.take_json().await?;
    check_path(&body, "ID", call.param("id"), "ACL role ID does not match request path")?;
    upsert(&call, &body).await
}

async fn upsert<C: Cluster>(call: &Call<C>, body: &Value) -> Result<Reply, ApiError> {
    let role = AclRoleDraft::from_json(body).map_err(undecodable)?.resolve();
    let role = admit_role(&call.backend.snapshot(), role, new_id(call)).map_err(refused)?;
    let role = AclRole { hash: hash(role.to_json()), ..role };
    let id = role.id.clone();
    let applied = propose(call, AclCommand::UpsertRoles(vec![role])).await?;
    stored(call.backend.snapshot().acl_role(&id).map(|role| role.to_json()), applied.index)
}

/// `DELETE /v1/acl/role/:id`
async fn delete<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    change(&call, AclCommand::DeleteRoles(vec![Name::from(call.param("id"))])).await
}
