//! `/v1/acl/roles` and `/v1/acl/role/…`.

use std::sync::Arc;

use control::request::acl::admit_role;
use model::{AclRole, Name};
use state::apply::AclCommand;
use state::{State, Table};

use super::document::{change, check_path, decode, new_id, propose, refused, stored};
use super::{enabled, own, shared};
use crate::authorize::On;
use crate::cluster::Cluster;
use crate::read::{self, List, Paged, Records, Seek, at_index};
use crate::route::{Filter, Method};
use crate::routes::reading::as_id;
use crate::views::{Doc, Sent, hash};
use crate::{ApiError, Authorized, Call, ErrorKind, Json, PageKey, Reply, Route};

pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    vec![
        own("/v1/acl/roles", Filter::Entries, enabled(list::<C>).paged()),
        own("/v1/acl/role/:id", Filter::None, enabled(by_id::<C>)),
        own("/v1/acl/role/name/:name", Filter::None, enabled(by_name::<C>)),
        shared(Method::Write, "/v1/acl/role", enabled(create::<C>).takes::<Sent<AclRole>>()),
        shared(Method::Write, "/v1/acl/role/:id", enabled(update::<C>).takes::<Sent<AclRole>>()),
        shared(Method::Delete, "/v1/acl/role/:id", enabled(delete::<C>)),
    ]
}

/// Whether the caller may see a role: management tokens see all, others their own.
fn may_see(caller: &Authorized, state: &State, role: &AclRole) -> bool {
    let token = caller.access().and_then(|access| state.acl_token(&access.accessor));
    caller.is_management() || token.is_some_and(|token| token.roles.iter().any(|link| link.id == role.id))
}

/// `GET /v1/acl/roles`
async fn list<C: Cluster>(call: Call<C>) -> Result<Json<Vec<Doc<'static, AclRole>>>, ApiError> {
    read::page(&call, Roles { caller: call.authorized.clone() }).await
}

struct Roles {
    caller: Authorized,
}

impl List for Roles {
    type Record = Arc<AclRole>;
    type Entry<'a> = Doc<'a, AclRole>;
    const TABLES: &'static [Table] = &[Table::AclRoles];

    fn records<'a>(&self, state: &'a State, seek: Seek<'_>) -> Result<Records<'a, Arc<AclRole>>, ApiError> {
        Ok(seek.ordered(state.acl_roles_in(seek.names(&as_id(&seek.query.prefix))).cloned()))
    }

    fn includes(&self, state: &State, _: Seek<'_>, role: &Arc<AclRole>) -> bool {
        may_see(&self.caller, state, role)
    }

    fn scope(_: &Arc<AclRole>) -> On<'_> {
        On::Cluster
    }

    fn entry<'a>(&self, _: &State, role: &'a Arc<AclRole>) -> Doc<'a, AclRole> {
        Doc::Borrowed(role)
    }
}

impl Paged for Roles {
    fn key(_: Seek<'_>, role: &Arc<AclRole>) -> PageKey {
        PageKey::Id(role.id.clone())
    }
}

async fn one<C: Cluster>(
    call: &Call<C>,
    find: impl Fn(&State) -> Option<&Arc<AclRole>> + Sync,
) -> Result<Json<Doc<'static, AclRole>>, ApiError> {
    read::object(call, &[Table::AclRoles], |state| match find(state) {
        Some(role) if may_see(&call.authorized, state, role) => {
            at_index(role.modify_index, &Doc::Borrowed(&**role))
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
async fn by_id<C: Cluster>(call: Call<C>) -> Result<Json<Doc<'static, AclRole>>, ApiError> {
    one(&call, |state| state.acl_role(call.param("id"))).await
}

/// `GET /v1/acl/role/name/:name`
async fn by_name<C: Cluster>(call: Call<C>) -> Result<Json<Doc<'static, AclRole>>, ApiError> {
    one(&call, |state| state.acl_role_named(call.param("name"))).await
}

/// `PUT /v1/acl/role`
async fn create<C: Cluster>(mut call: Call<C>) -> Result<Json<Doc<'static, AclRole>>, ApiError> {
    let role = decode(&call.take().await?)?;
    upsert(&call, role).await
}

/// `PUT /v1/acl/role/:id`
async fn update<C: Cluster>(mut call: Call<C>) -> Result<Json<Doc<'static, AclRole>>, ApiError> {
    let role: AclRole = decode(&call.take().await?)?;
    check_path(&role.id, call.param("id"), "ACL role ID")?;
    upsert(&call, role).await
}

async fn upsert<C: Cluster>(call: &Call<C>, role: AclRole) -> Result<Json<Doc<'static, AclRole>>, ApiError> {
    let state = call.backend.snapshot();
    let kind = refusal_kind(&state, &role);
    let role = admit_role(&state, role, new_id(call)).map_err(|error| refused(error).with_kind(kind))?;

    let role = AclRole { hash: hash(role.to_json()), ..role };
    let id = role.id.clone();
    let applied = propose(call, AclCommand::UpsertRoles(vec![role])).await?;
    stored(call.backend.snapshot().acl_role(&id).map(|role| Doc::Borrowed(&**role)), applied.index)
}

/// Returns the kind of the error in case a role is refused.
fn refusal_kind(state: &State, role: &AclRole) -> ErrorKind {
    if !role.id.is_empty() && state.acl_role(&role.id).is_none() {
        ErrorKind::NotFound
    } else if state.acl_role_named(&role.name).is_some_and(|other| other.id != role.id) {
        ErrorKind::Conflict
    } else {
        ErrorKind::Invalid
    }
}

/// `DELETE /v1/acl/role/:id`
async fn delete<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    change(&call, AclCommand::DeleteRoles(vec![Name::from(call.param("id"))])).await
}
