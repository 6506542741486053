//! `/v1/vars` and `/v1/var/*path`.
//!
//! Limits: paths, sizes and lifetimes of locks as [`model::check_path`] and its neighbours say; a namespace need not
//! exist.

use std::sync::Arc;

use http::StatusCode;
use model::document::GoMap;
use model::{
    LockId, MAX_VARIABLE_BYTES, Nanos, Variable, VariableError, VariableKey, VariableLock, check_path,
};
use serde_json::{Value, json};
use state::apply::VariableCommand;
use state::watch::WatchKey;
use state::{Applied, ApplyError, Command, Reply as Outcome, Table};

use super::body::field;
use super::errors::not_applied;
use super::reading::{in_namespace, object};
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::query::parse_uint;
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::views::LockIds;
use crate::{ApiError, Call, Meta, Order, PageKey, Read, Reply, Route, paginate, views};

/// The endpoints of variables.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let route = |method, right, reach, handler: Handler<C>| Route {
        method,
        path: "/v1/var/*path",
        capability: right,
        scope: Scope::Object,
        filter: Filter::None,
        reach,
        handler,
    };
    vec![
        Route {
            method: Method::Get,
            path: "/v1/vars",
            capability: &[Capability::Variables("list")],
            scope: Scope::Object,
            filter: Filter::Entries,
            reach: Reach::Region,
            handler: handler(list::<C>),
        },
        route(Method::Get, &[Capability::Variables("read")], Reach::Region, handler(read::<C>)),
        route(Method::Write, &[Capability::Variables("write")], Reach::Leader, handler(write::<C>)),
        route(Method::Delete, &[Capability::Variables("destroy")], Reach::Leader, handler(delete::<C>)),
        Route::refusing("/v1/var/*path", handler(no_such_method::<C>)),
    ]
}

/// Answers other methods as Nomad does here: with 400 instead of 405.
async fn no_such_method<C: Cluster>(_: Call<C>) -> Result<Reply, ApiError> {
    Err(ApiError::bad_request("Invalid method"))
}

fn on(key: &VariableKey) -> On<'_> {
    On::Variables { namespace: &key.namespace, path: &key.path }
}

fn key_of<C: Cluster>(call: &Call<C>) -> VariableKey {
    VariableKey::new(call.query.namespace.as_str(), call.param("path"))
}

/// `GET /v1/vars`
async fn list<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let found = crate::blocking(&*call.backend, &call.query, &[Table::Variables], |state| {
        let wanted = |variable: &&Arc<Variable>| {
            in_namespace(&call, &variable.key.namespace)
                && variable.key.path.starts_with(call.query.prefix.as_str())
        };
        let variables: Vec<Arc<Variable>> = state.variables().filter(wanted).cloned().collect();
        Ok(Read { index: state.indexes.of(Table::Variables).max(1), value: variables })
    })
    .await?;
    let order = Order::of(&call.query);
    let mut variables = found.value;
    if order == Order::Falling {
        variables.reverse();
    }
    let seen = call.authorized.filter(variables, |variable| on(&variable.key));
    let place = |variable: &Arc<Variable>| PageKey::Namespaced {
        namespace: variable.key.namespace.to_string(),
        id: variable.key.path.to_string(),
    };
    let lock_ids = LockIds::for_reader(&call.authorized);
    // Filters see the record as Nomad keeps it, where these fields lie one level deeper.
    let document = |variable: &Arc<Variable>| json!({ "VariableMetadata": views::variable_metadata(variable, lock_ids) });
    let page = paginate(seen, &call.query, order, place, document)?;
    let meta = call.read_meta(found.index).with_next_token(page.next_token);
    Ok(Reply::list(&page.entries.map(|variable| views::variable_metadata(&variable, lock_ids)))?
        .with_meta(meta))
}

/// `GET /v1/var/:path`
async fn read<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let key = key_of(&call);
    call.authorized.require(on(&key))?;
    let lock_ids = LockIds::for_reader(&call.authorized);
    object(&call, &[WatchKey::Variable(key.clone())], |state| {
        let table = state.indexes.of(Table::Variables).max(1);
        let missing = || ApiError::not_found("variable not found").with_meta(call.read_meta(table));
        let variable = state.variable(&key).ok_or_else(missing)?;
        let items = call.backend.open_items(variable)?;
        Ok(Read { index: variable.modify_index, value: views::variable(variable, &items, lock_ids) })
    })
    .await
}

/// The action of a write on the lock of its variable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum LockOperation {
    Acquire,
    Renew,
    Release,
}

impl LockOperation {
    fn of<C: Cluster>(call: &Call<C>) -> Result<Option<Self>, ApiError> {
        let all =
            [("lock-acquire", Self::Acquire), ("lock-renew", Self::Renew), ("lock-release", Self::Release)];
        let mut wanted = all.into_iter().filter(|(name, _)| call.query.raw.has(name)).map(|(_, it)| it);
        let first = wanted.next();
        if wanted.next().is_some() {
            Err(ApiError::bad_request("multiple lock operations"))
        } else {
            Ok(first)
        }
    }
}

fn cas<C: Cluster>(call: &Call<C>) -> Result<Option<u64>, ApiError> {
    let Some(text) = call.query.raw.get("cas") else { return Ok(None) };
    let number = parse_uint(text);
    number.map(Some).map_err(|error| ApiError::bad_request(format!("can not parse cas: {error}")))
}

/// `PUT /v1/var/:path`
async fn write<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let (operation, cas) = (LockOperation::of(&call)?, cas(&call)?);
    if operation.is_some() && cas.is_some() {
        return Err(ApiError::bad_request("CAS can't be used with lock operations"));
    }
    let body = call.take_json().await?;
    let items = items(&body)?;
    let lock = field(&body, "Lock").filter(|lock| !lock.is_null());
    let held = lock.map(lock_id).transpose()?.flatten();
    let mut key = key_of(&call);
    // The body says where the variable belongs, whatever the address says.
    if let Some(namespace) = field(&body, "Namespace").and_then(Value::as_str).filter(|name| !name.is_empty())
    {
        key.namespace = namespace.into();
    }
    call.authorized.require(on(&key)).map_err(|error| error.with_meta(Meta::default()))?;
    check_path(&key.path).map_err(|error| refused(&error))?;
    let command = match operation {
        None => {
            let items =
                items.ok_or_else(|| ApiError::bad_request("variable missing required Items object"))?;
            check_items(&items)?;
            let items = call.backend.seal_items(&key, &items).await?;
            VariableCommand::Write { key: key.clone(), items, cas, lock: held }
        }
        Some(LockOperation::Acquire) => {
            let keep_items = items.is_none();
            let items = items.unwrap_or_default();
            check_size(&items)?;
            let time = |name| lock.map_or(Ok(None), |lock| duration(lock, name));
            let lock = VariableLock::new(LockId(call.backend.random_id()), time("TTL")?, time("LockDelay")?);
            let lock = lock.map_err(|error| refused(&error))?;
            let items = call.backend.seal_items(&key, &items).await?;
            VariableCommand::Acquire { key: key.clone(), items, keep_items, lock }
        }
        Some(operation @ (LockOperation::Renew | LockOperation::Release)) => {
            let lock = held.ok_or_else(|| ApiError::bad_request("the request names no lock: set Lock.ID"))?;
            match operation {
                LockOperation::Renew => VariableCommand::Renew { key: key.clone(), lock },
                LockOperation::Release | LockOperation::Acquire => {
                    VariableCommand::Release { key: key.clone(), lock }
                }
            }
        }
    };
    let (applied, variable) = commit(&call, &key, command).await?;
    let variable = variable.ok_or_else(|| ApiError::internal("the servers answered without the variable"))?;
    // Only the holder can write to a locked variable.
    let reply = match operation {
        None | Some(LockOperation::Acquire) => {
            Reply::json(&views::variable(&variable, &call.backend.open_items(&variable)?, LockIds::Shown))?
        }
        Some(LockOperation::Renew | LockOperation::Release) => {
            Reply::json(&views::variable_metadata(&variable, LockIds::Shown))?
        }
    };
    // A renewal changes nothing that could be waited for.
    let silent = operation == Some(LockOperation::Renew);
    Ok(if silent { reply } else { reply.with_meta(Meta::write(applied.index)) })
}

/// `DELETE /v1/var/:path`
async fn delete<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let (key, cas) = (key_of(&call), cas(&call)?);
    call.authorized.require(on(&key))?;
    let (applied, _) = commit(&call, &key, VariableCommand::Delete { key: key.clone(), cas }).await?;
    Ok(Reply::empty().with_status(StatusCode::NO_CONTENT).with_meta(Meta::write(applied.index)))
}

async fn commit<C: Cluster>(
    call: &Call<C>,
    key: &VariableKey,
    command: VariableCommand,
) -> Result<(Arc<Applied>, Option<Arc<Variable>>), ApiError> {
    let applied = call.propose(Command::Variables(Box::new(command))).await?;
    match &applied.reply {
        Ok(Outcome::Variable(variable)) => Ok((Arc::clone(&applied), Some(Arc::clone(variable)))),
        Ok(Outcome::Done | Outcome::Each(_) | Outcome::Set(_)) => Ok((applied, None)),
        Err(ApplyError::VariableLocked(_)) => Err(conflict(&views::no_variable(key), 0)),
        Err(ApplyError::VariableConflict(None)) => Err(conflict(&views::no_variable(key), 0)),
        Err(ApplyError::VariableConflict(Some(variable))) => {
            let readable = call.authorized.allows(Capability::Variables("read"), on(key));
            let lock_ids = LockIds::for_reader(&call.authorized);
            let view = if readable {
                views::variable(variable, &call.backend.open_items(variable)?, lock_ids)
            } else {
                views::variable_metadata(variable, lock_ids)
            };
            Err(conflict(&view, variable.modify_index))
        }
        Err(error) => Err(not_applied(error)),
    }
}

/// 409 with what is there instead.
fn conflict(view: &Value, index: u64) -> ApiError {
    ApiError::new(StatusCode::CONFLICT, view.to_string()).with_meta(Meta::write(index))
}

/// Words a refusal as clients of Nomad know it.
fn refused(error: &VariableError) -> ApiError {
    ApiError::bad_request(format!("RPC Error:: 400,{error}")).with_meta(Meta::default())
}

fn items(body: &Value) -> Result<Option<GoMap>, ApiError> {
    let Some(items) = field(body, "Items").filter(|items| !items.is_null()) else { return Ok(None) };
    serde_json::from_value(items.clone())
        .map(Some)
        .map_err(|error| ApiError::bad_request(format!("Items must be an object of texts: {error}")))
}

fn check_items(items: &GoMap) -> Result<(), ApiError> {
    if items.is_empty() { Err(refused(&VariableError::Empty)) } else { check_size(items) }
}

fn check_size(items: &GoMap) -> Result<(), ApiError> {
    let size: usize = items.iter().map(|(name, value)| name.len() + value.len()).sum();
    if size > MAX_VARIABLE_BYTES { Err(refused(&VariableError::TooLarge)) } else { Ok(()) }
}

fn lock_id(lock: &Value) -> Result<Option<LockId>, ApiError> {
    let Some(text) = field(lock, "ID").and_then(Value::as_str).filter(|text| !text.is_empty()) else {
        return Ok(None);
    };
    text.parse().map(Some).map_err(|error| ApiError::bad_request(format!("Lock.ID: {error}")))
}

/// A duration of a lock, as text such as `30s` or in nanoseconds; none when it is not set.
fn duration(lock: &Value, name: &str) -> Result<Option<Nanos>, ApiError> {
    let bad = || ApiError::bad_request(format!("Lock.{name} must be a duration such as \"15s\""));
    let nanos = match field(lock, name) {
        None | Some(Value::Null) => return Ok(None),
        Some(Value::String(text)) if text.is_empty() => return Ok(None),
        Some(Value::String(text)) => text.parse().map_err(|_| bad())?,
        Some(other) => other.as_i64().map(Nanos).ok_or_else(bad)?,
    };
    Ok(Some(nanos).filter(|nanos| *nanos != Nanos::ZERO))
}
