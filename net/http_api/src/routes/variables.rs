//! `/v1/vars` and `/v1/var/*path`.
//!
//! Limits: paths, sizes and lifetimes of locks as [`model::check_path`] and its neighbours say; a namespace need not
//! exist for a management token.

use std::sync::Arc;

use api::request::{VariableLockRequest, VariableRequest};
use http::StatusCode;
use model::document::GoMap;
use model::{LockId, MAX_VARIABLE_BYTES, Variable, VariableError, VariableKey, VariableLock, check_path};
use serde::Serialize;
use state::apply::VariableCommand;
use state::watch::WatchKey;
use state::{Applied, ApplyError, Command, Reply as Outcome, State, Table};

use super::errors::not_applied;
use super::lifetime;
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::filter::{self, EvaluateError};
use crate::propose::Propose as _;
use crate::query::ALL_NAMESPACES;
use crate::query::parse_uint;
use crate::read::{self, List, Paged, Records, Seek, at_index};
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::views::{LockIds, VariableDetails, VariableMetadata};
use crate::{ApiError, Call, Json, Meta, PageKey, Reply, Route};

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
            handler: handler(list::<C>).paged(),
        },
        route(Method::Get, &[Capability::Variables("read")], Reach::Region, handler(one::<C>)),
        route(
            Method::Write,
            &[Capability::Variables("write")],
            Reach::Leader,
            handler(write::<C>).takes::<VariableRequest>().numbers(&["cas"]).texts(&[
                "lock-acquire",
                "lock-renew",
                "lock-release",
            ]),
        ),
        route(
            Method::Delete,
            &[Capability::Variables("destroy")],
            Reach::Leader,
            handler(delete::<C>).no_content().numbers(&["cas"]),
        ),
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
async fn list<C: Cluster>(call: Call<C>) -> Result<Json<Vec<VariableMetadata<'static>>>, ApiError> {
    read::page(&call, Variables { lock_ids: LockIds::for_reader(&call.authorized) }).await
}

struct Variables {
    lock_ids: LockIds,
}

/// Filters see the record as Nomad keeps it, where the fields lie one level deeper.
#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct FilteredVariable<'a> {
    variable_metadata: VariableMetadata<'a>,
}

impl List for Variables {
    type Record = Arc<Variable>;
    type Entry<'a> = VariableMetadata<'a>;
    const TABLES: &'static [Table] = &[Table::Variables];

    fn records<'a>(&self, state: &'a State, seek: Seek<'_>) -> Result<Records<'a, Arc<Variable>>, ApiError> {
        let span = seek.namespaced(&seek.query.prefix, |namespace, path| VariableKey { namespace, path });
        Ok(seek.ordered(state.variables_in(span).cloned()))
    }

    fn includes(&self, _: &State, seek: Seek<'_>, variable: &Arc<Variable>) -> bool {
        variable.key.path.starts_with(seek.query.prefix.as_str())
    }

    fn scope(variable: &Arc<Variable>) -> On<'_> {
        on(&variable.key)
    }

    fn entry<'a>(&self, _: &State, variable: &'a Arc<Variable>) -> VariableMetadata<'a> {
        VariableMetadata::new(variable, self.lock_ids)
    }
}

impl Paged for Variables {
    fn key(_: Seek<'_>, variable: &Arc<Variable>) -> PageKey {
        PageKey::Namespaced {
            namespace: variable.key.namespace.to_string(),
            id: variable.key.path.to_string(),
        }
    }

    fn matches(
        &self,
        _: &State,
        variable: &Arc<Variable>,
        filter: &filter::Filter,
    ) -> Result<bool, EvaluateError> {
        filter
            .matches(&FilteredVariable { variable_metadata: VariableMetadata::new(variable, self.lock_ids) })
    }
}

/// `GET /v1/var/:path`
async fn one<C: Cluster>(call: Call<C>) -> Result<Json<VariableDetails<'static>>, ApiError> {
    let key = key_of(&call);
    call.authorized.require(on(&key))?;
    let lock_ids = LockIds::for_reader(&call.authorized);
    read::object(&call, &[WatchKey::Variable(key.clone())], |state| {
        let table = state.indexes.of(Table::Variables).max(1);
        let missing = || ApiError::not_found("variable not found").with_meta(call.read_meta(table));
        let variable = state.variable(&key).ok_or_else(missing)?;
        let items = call.backend.open_items(variable)?;
        at_index(variable.modify_index, &VariableMetadata::new(variable, lock_ids).with_items(Some(&items)))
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
async fn write<C: Cluster>(mut call: Call<C>) -> Result<Json<VariableDetails<'static>>, ApiError> {
    let (operation, cas) = (LockOperation::of(&call)?, cas(&call)?);
    if operation.is_some() && cas.is_some() {
        return Err(ApiError::bad_request("CAS can't be used with lock operations"));
    }
    let VariableRequest { namespace, items, lock } = call.take().await?;
    let held = lock_id(&lock)?;
    let mut key = key_of(&call);
    // The body says where the variable belongs, whatever the address says.
    if !namespace.is_empty() {
        key.namespace = namespace.into();
    }
    call.authorized.require(on(&key)).map_err(|error| error.with_meta(Meta::default()))?;
    check_path(&key.path).map_err(|error| refused(&error))?;
    if matches!(operation, None | Some(LockOperation::Acquire)) {
        check_namespace(&call, &key.namespace)?;
    }
    let command = match operation {
        None => {
            let items = items
                .as_ref()
                .ok_or_else(|| ApiError::bad_request("variable missing required Items object"))?;
            check_items(items)?;
            let items = call.backend.seal_items(&key, items).await?;
            VariableCommand::Write { key: key.clone(), items, cas, lock: held }
        }
        Some(LockOperation::Acquire) => {
            let keep_items = items.is_none();
            let no_items = GoMap::new();
            let items = items.as_ref().unwrap_or(&no_items);
            check_size(items)?;
            let ttl = lifetime::parse(&lock.ttl, "Lock.TTL")?;
            let delay = lifetime::parse(&lock.lock_delay, "Lock.LockDelay")?;
            let lock = VariableLock::new(LockId(call.backend.random_id()), ttl, delay);
            let lock = lock.map_err(|error| refused(&error))?;
            let items = call.backend.seal_items(&key, items).await?;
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
    let items = match operation {
        // These are the items that were just sealed, so there is nothing to decrypt.
        None => items,
        Some(LockOperation::Acquire) => Some(call.backend.open_items(&variable)?),
        Some(LockOperation::Renew | LockOperation::Release) => None,
    };
    // Only the holder can write to a locked variable.
    let reply = Json::new(&VariableMetadata::new(&variable, LockIds::Shown).with_items(items.as_ref()))?;
    // A renewal changes nothing that could be waited for.
    let silent = operation == Some(LockOperation::Renew);
    Ok(if silent { reply } else { reply.with_meta(Meta::write(applied.index)) })
}

/// Only those who could create a namespace may write to it beforehand: its next owner gets the variables.
fn check_namespace<C: Cluster>(call: &Call<C>, namespace: &str) -> Result<(), ApiError> {
    if namespace == ALL_NAMESPACES {
        return Err(no_wildcard());
    }
    let state = call.backend.snapshot();
    if state.namespace(namespace).is_none() && !call.authorized.is_management() {
        return Err(ApiError::bad_request(format!("namespace {namespace:?} does not exist")));
    }

    // The tasks of the name's last owner would read them too.
    let mut jobs = control::namespace_purge::leftovers(&state, namespace).into_iter();
    match jobs.find(|job| state.allocs_of_job(job).any(|alloc| !alloc.client_terminal())) {
        Some(job) => Err(ApiError::bad_request(format!(
            "job {:?} of the deleted namespace {namespace:?} has not ended yet, and could read the variable",
            &*job.id
        ))),
        None => Ok(()),
    }
}

fn no_wildcard() -> ApiError {
    ApiError::bad_request("can not target wildcard namespace \"*\": name the variable's own")
}

/// `DELETE /v1/var/:path`
async fn delete<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let (key, cas) = (key_of(&call), cas(&call)?);
    call.authorized.require(on(&key))?;
    // Earlier releases stored variables under that name.
    if *key.namespace == *ALL_NAMESPACES && call.backend.snapshot().variable(&key).is_none() {
        return Err(no_wildcard());
    }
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
        Err(ApplyError::VariableLocked(_) | ApplyError::VariableConflict(None)) => {
            Err(conflict(&VariableMetadata::absent(key), 0))
        }
        Err(ApplyError::VariableConflict(Some(variable))) => {
            let readable = call.authorized.allows(Capability::Variables("read"), on(key));
            let lock_ids = LockIds::for_reader(&call.authorized);
            let items = readable.then(|| call.backend.open_items(variable)).transpose()?;
            let view = VariableMetadata::new(variable, lock_ids).with_items(items.as_ref());
            Err(conflict(&view, variable.modify_index))
        }
        Err(error) => Err(not_applied(error)),
    }
}

/// 409 with what is there instead.
fn conflict(view: &impl Serialize, index: u64) -> ApiError {
    match serde_json::to_string(view) {
        Ok(json) => ApiError::new(StatusCode::CONFLICT, json).with_meta(Meta::write(index)),
        Err(error) => ApiError::internal(error.to_string()),
    }
}

/// Words a refusal as clients of Nomad know it.
fn refused(error: &VariableError) -> ApiError {
    ApiError::bad_request(format!("RPC Error:: 400,{error}")).with_meta(Meta::default())
}

fn check_items(items: &GoMap) -> Result<(), ApiError> {
    if items.is_empty() { Err(refused(&VariableError::Empty)) } else { check_size(items) }
}

fn check_size(items: &GoMap) -> Result<(), ApiError> {
    let size: usize = items.iter().map(|(name, value)| name.len() + value.len()).sum();
    if size > MAX_VARIABLE_BYTES { Err(refused(&VariableError::TooLarge)) } else { Ok(()) }
}

fn lock_id(lock: &VariableLockRequest) -> Result<Option<LockId>, ApiError> {
    if lock.id.is_empty() {
        return Ok(None);
    }
    lock.id.parse().map(Some).map_err(|error| ApiError::bad_request(format!("Lock.ID: {error}")))
}
