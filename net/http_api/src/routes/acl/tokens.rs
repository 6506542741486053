//! `/v1/acl/tokens` and `/v1/acl/token/:accessor`.

use std::ops::Bound::Unbounded;
use std::sync::Arc;

use control::request::acl::{NewToken, admit_token};
use model::{AclToken, Name, Secret};
use state::apply::AclCommand;
use state::{State, Table};

use super::document::{
    change, check_path, decode, for_replication, lifetimes, new_id, propose, refused, stored,
};
use super::forward_region::ask_authority;
use super::{changed, enabled, managed, own};
use crate::authorize::On;
use crate::cluster::Cluster;
use crate::read::{self, List, Paged, Records, Seek, at_index};
use crate::route::{Filter, Handler, Method};
use crate::routes::reading::{as_id, read_durations};
use crate::views::acl::{AclTokenDetails, AclTokenStub};
use crate::views::{Sent, hash};
use crate::{ApiError, Call, ErrorKind, Json, PageKey, Reply, Route};

pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let write = |path, handler: Handler<C>| {
        changed(Method::Write, path, handler.takes::<Sent<AclToken>>().flags(&["import"]))
    };
    vec![
        managed("/v1/acl/tokens", Filter::Entries, enabled(list::<C>).paged()),
        own("/v1/acl/token/:accessor", Filter::None, enabled(one::<C>)),
        write("/v1/acl/token", enabled(create::<C>)),
        write("/v1/acl/token/:accessor", enabled(update::<C>)),
        changed(Method::Delete, "/v1/acl/token/:accessor", enabled(delete::<C>)),
    ]
}

/// `GET /v1/acl/tokens`
async fn list<C: Cluster>(call: Call<C>) -> Result<Json<Vec<AclTokenStub<'static>>>, ApiError> {
    read::page(&call, Tokens).await
}

struct Tokens;

impl List for Tokens {
    type Record = Arc<AclToken>;
    type Entry<'a> = AclTokenStub<'a>;
    const TABLES: &'static [Table] = &[Table::AclTokens];

    fn records<'a>(&self, state: &'a State, seek: Seek<'_>) -> Result<Records<'a, Arc<AclToken>>, ApiError> {
        if seek.is_by_id() {
            return Ok(seek.ordered(state.acl_tokens_in(seek.names(&as_id(&seek.query.prefix))).cloned()));
        }
        let span = seek.narrow((Unbounded, Unbounded), |next_token| {
            let (index, accessor) = next_token.split_once('.')?;
            Some((index.parse().ok()?, Name::from(accessor)))
        });
        Ok(seek.ordered(state.acl_tokens_by_creation(span).cloned()))
    }

    fn scope(_: &Arc<AclToken>) -> On<'_> {
        On::Cluster
    }

    fn entry<'a>(&self, state: &State, token: &'a Arc<AclToken>) -> AclTokenStub<'a> {
        AclTokenStub::new(state, token)
    }
}

impl Paged for Tokens {
    fn key(seek: Seek<'_>, token: &Arc<AclToken>) -> PageKey {
        seek.id_or_creation(&token.accessor_id, token.create_index)
    }
}

/// `GET /v1/acl/token/:accessor`
async fn one<C: Cluster>(call: Call<C>) -> Result<Json<AclTokenDetails<'static>>, ApiError> {
    let accessor = call.param("accessor");
    let is_own = call.authorized.access().is_some_and(|access| access.accessor == accessor);
    if !is_own && !call.authorized.is_management() {
        return Err(ApiError::permission_denied());
    }
    read::object(&call, &[Table::AclTokens], |state| {
        let missing = || {
            let meta = call.read_meta(state.indexes.of(Table::AclTokens));
            ApiError::not_found("ACL token not found").with_meta(meta)
        };
        let token = state.acl_token(accessor).ok_or_else(missing)?;
        if call.authorized.caller().is_agent() {
            return for_replication(token.modify_index, &**token);
        }
        at_index(token.modify_index, &AclTokenDetails::new(state, token))
    })
    .await
}

/// `PUT /v1/acl/token`
async fn create<C: Cluster>(mut call: Call<C>) -> Result<Json<AclTokenDetails<'static>>, ApiError> {
    upsert(&mut call, None).await
}

/// `PUT /v1/acl/token/:accessor`
async fn update<C: Cluster>(mut call: Call<C>) -> Result<Json<AclTokenDetails<'static>>, ApiError> {
    let accessor = call.param("accessor").to_owned();
    upsert(&mut call, Some(&accessor)).await
}

async fn upsert<C: Cluster>(
    call: &mut Call<C>,
    accessor: Option<&str>,
) -> Result<Json<AclTokenDetails<'static>>, ApiError> {
    let mut sent: Sent<AclToken> = call.take().await?;
    read_durations(&mut sent.json, &["ExpirationTTL"])?;
    let token = decode(&sent)?;
    if let Some(accessor) = accessor {
        check_path(&token.accessor_id, accessor, "ACL token accessor")?;
    }

    let is_global = token.global
        || call.backend.snapshot().acl_token(&token.accessor_id).is_some_and(|known| known.global);
    if is_global && let Some(reply) = ask_authority(call, Some(&sent.json)).await? {
        return Ok(Json::assume(reply));
    }

    let state = call.backend.snapshot();
    let is_import = call.query.raw.boolean("import")?.unwrap_or(false);
    let new = NewToken { accessor: new_id(call), secret: Secret::new(new_id(call)), is_import };
    let kind = refusal_kind(&state, &token);
    let token = admit_token(&state, call.backend.now(), lifetimes(call), token, new)
        .map_err(|error| refused(error).with_kind(kind))?;

    let token = AclToken { hash: hash(token.to_json()), ..token };
    let accessor = token.accessor_id.clone();
    let applied = propose(call, AclCommand::UpsertTokens(vec![token])).await?;
    let state = call.backend.snapshot();
    stored(state.acl_token(&accessor).map(|token| AclTokenDetails::new(&state, token)), applied.index)
}

/// Returns the kind of the error in case a token is refused. One that brings its secret need not exist yet.
fn refusal_kind(state: &State, token: &AclToken) -> ErrorKind {
    let must_exist = !token.accessor_id.is_empty() && token.secret_id.reveal().is_empty();
    if must_exist && state.acl_token(&token.accessor_id).is_none() {
        ErrorKind::NotFound
    } else {
        ErrorKind::Invalid
    }
}

/// `DELETE /v1/acl/token/:accessor`
async fn delete<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let is_global =
        call.backend.snapshot().acl_token(call.param("accessor")).is_some_and(|token| token.global);
    if is_global && let Some(reply) = ask_authority(&mut call, None::<&()>).await? {
        return Ok(reply);
    }
    change(&call, AclCommand::DeleteTokens(vec![Name::from(call.param("accessor"))])).await
}
