//! `/v1/evaluations` and `/v1/evaluation/:id`.

use std::sync::Arc;

use model::{Eval, EvalId};
use serde_json::{Value, json};
use state::watch::WatchKey;
use state::{ApplyError, Command, Snapshot, Table};

use super::allocations_of;
use super::body::field;
use super::errors::not_applied;
use super::reading::{self, Entry, Listing, answer_once, found, in_namespace, object, uuid_prefix};
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::{ApiError, Call, Meta, Order, PageKey, Read, Reply, Route, views};

/// Evaluations that one request, and one entry of the log, may name.
const MAX_DELETED: usize = 7_281;

const READ: &[Capability] = &[Capability::Namespace("read-job")];

/// The endpoints of evaluations.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let get = |path, scope, filter, handler: Handler<C>| Route {
        method: Method::Get,
        path,
        capability: READ,
        scope,
        filter,
        reach: Reach::Region,
        handler,
    };
    vec![
        get("/v1/evaluations", Scope::Namespace, Filter::Entries, handler(list::<C>)),
        Route::of_cluster(
            Method::Delete,
            "/v1/evaluations",
            &[Capability::Management],
            Reach::Leader,
            handler(delete::<C>),
        ),
        get("/v1/evaluations/count", Scope::Namespace, Filter::None, handler(count::<C>)),
        get("/v1/evaluation/:id", Scope::Object, Filter::None, handler(one::<C>)),
        get(
            "/v1/evaluation/:id/allocations",
            Scope::Object,
            Filter::None,
            handler(allocations_of::evaluation::<C>),
        ),
    ]
}

/// `GET /v1/evaluations`
async fn list<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    call.query.prefix = uuid_prefix(&call.query.prefix, "eval")?;
    let status = call.query.raw.text("status").to_owned();
    let job = call.query.raw.text("job").to_owned();
    let legacy = !status.is_empty() || !job.is_empty();
    if legacy && !call.query.filter.is_empty() {
        return Err(ApiError::bad_request("Filter expression cannot be used with other filter parameters"));
    }
    let by_prefix = !call.query.prefix.is_empty();
    let listing = Listing { call: &call, tables: &[Table::Evals], order: Order::of(&call.query) };
    listing
        .answer(|state| {
            let mut evals: Vec<&Arc<Eval>> = wanted(&call, state)
                .filter(|eval| status.is_empty() || eval.status.as_str() == status)
                .filter(|eval| job.is_empty() || *eval.job.id == *job)
                .collect();
            if !by_prefix {
                evals.sort_by_key(|eval| (eval.create_index, eval.id));
            }
            let entry = |eval: &&Arc<Eval>| Entry {
                namespace: Some(eval.job.namespace.to_string()),
                key: if by_prefix {
                    PageKey::Id(eval.id.to_string())
                } else {
                    PageKey::Created { index: eval.create_index, id: eval.id.to_string() }
                },
                document: if call.query.filter.is_empty() { Value::Null } else { views::whole_eval(eval) },
                stub: views::eval(eval),
            };
            Ok(evals.iter().map(entry).collect())
        })
        .await
}

/// The evaluations of the query's namespace and prefix.
fn wanted<'a, C: Cluster>(call: &'a Call<C>, state: &'a Snapshot) -> impl Iterator<Item = &'a Arc<Eval>> {
    let prefix = &call.query.prefix;
    state
        .evals()
        .filter(|eval| in_namespace(call, &eval.job.namespace))
        .filter(move |eval| prefix.is_empty() || eval.id.to_string().starts_with(prefix))
}

/// `GET /v1/evaluations/count`
async fn count<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    call.query.prefix = uuid_prefix(&call.query.prefix, "eval")?;
    object(&call, &[Table::Evals], |state| {
        // Compiled for each read, so that a query holds no patterns while it waits.
        let filter = crate::filter::Filter::parse_optional(&call.query.filter)
            .map_err(|error| ApiError::bad_request(format!("failed to create result paginator: {error}")))?;
        let mut count = 0_u64;
        // A filter sees only what the caller may, whose fields it could spell out otherwise.
        let seen = |eval: &&Arc<Eval>| call.authorized.allows(READ[0], On::Namespace(&eval.job.namespace));
        for eval in wanted(&call, state).filter(seen) {
            let fits = filter.as_ref().map_or(Ok(true), |filter| filter.matches(&views::whole_eval(eval)));
            count +=
                u64::from(fits.map_err(|error| {
                    ApiError::bad_request(format!("failed to read result page: {error}"))
                })?);
        }
        let index = state.indexes.of(Table::Evals);
        Ok(Read { index, value: call.with_read_meta(json!({ "Count": count }), index) })
    })
    .await
}

/// `DELETE /v1/evaluations`
async fn delete<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let body = call.take_json().await?;
    let named = field(&body, "EvalIDs").and_then(Value::as_array).cloned().unwrap_or_default();
    let filter = field(&body, "Filter").and_then(Value::as_str).unwrap_or("");
    let state = call.backend.snapshot();
    if !state.config.pause_eval_broker {
        return Err(not_applied(&ApplyError::BrokerEnabled));
    }
    let ids = match (named.is_empty(), filter.is_empty()) {
        (false, true) => known(&state, &named)?,
        (true, false) => matching(&state, filter)?,
        (true, true) => return Err(ApiError::bad_request("evals must be deleted by either ID or filter")),
        (false, false) => {
            return Err(ApiError::bad_request("evals cannot be deleted by both ID and filter"));
        }
    };
    let mut index = state.index;
    for ids in ids.chunks(MAX_DELETED) {
        let applied = call.propose(Command::DeleteEvals(ids.to_vec())).await?;
        applied.reply.as_ref().map_err(not_applied)?;
        index = applied.index;
    }
    Ok(Reply::json(&json!({ "Count": ids.len() }))?.with_meta(Meta::write(index)))
}

/// The evaluations that a request names, each of which must be there.
fn known(state: &Snapshot, named: &[Value]) -> Result<Vec<EvalId>, ApiError> {
    if named.len() > MAX_DELETED {
        let got = named.len();
        return Err(ApiError::bad_request(format!(
            "{got} evaluations in one request, at most {MAX_DELETED} are allowed"
        )));
    }
    let id = |value: &Value| {
        let id: EvalId = reading::id(value.as_str().unwrap_or(""), "eval")?;
        state.eval(id).map(|eval| eval.id).ok_or_else(|| ApiError::not_found("eval not found"))
    };
    named.iter().map(id).collect()
}

/// The evaluations of all namespaces that a filter matches.
fn matching(state: &Snapshot, filter: &str) -> Result<Vec<EvalId>, ApiError> {
    let bad = |error: String| ApiError::bad_request(format!("failed to read filter expression: {error}"));
    let filter = crate::filter::Filter::parse_optional(filter).map_err(|error| bad(error.to_string()))?;
    let mut ids = Vec::new();
    for eval in state.evals() {
        let fits = filter.as_ref().map_or(Ok(true), |filter| filter.matches(&views::whole_eval(eval)));
        if fits.map_err(|error| bad(error.to_string()))? {
            ids.push(eval.id);
        }
    }
    Ok(ids)
}

/// `GET /v1/evaluation/:id`
async fn one<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let id: EvalId = reading::id(call.param("id"), "failed to lookup eval: eval")?;
    let related = call.query.raw.boolean("related")?.unwrap_or(false);
    let read = |state: &Snapshot| -> Result<_, ApiError> {
        let eval = found(&call, state.eval(id), state.indexes.of(Table::Evals), "eval not found")?;
        call.authorized.require(On::Namespace(&eval.job.namespace))?;
        let stubs = if related { related_evals(state, eval) } else { Vec::new() };
        Ok(Read { index: eval.modify_index, value: (Arc::clone(eval), stubs) })
    };
    // Whoever registers a job waits for its evaluation: the document is made when the wait is over.
    let encode = |newest: Read<(Arc<Eval>, Vec<Value>)>| -> Result<Reply, ApiError> {
        let (eval, stubs) = newest.value;
        let mut value = views::eval(&eval);
        if !eval.nodes.is_empty() {
            value["AwaitedNodeIDs"] = eval.nodes.as_slice().iter().map(|node| node.text()).collect();
        }
        if !stubs.is_empty() {
            value["RelatedEvals"] = stubs.into();
        }
        Ok(Reply::json(&value)?.with_meta(call.read_meta(newest.index)))
    };
    answer_once(&call, &[WatchKey::Eval(id)], read, encode).await
}

/// Evaluations that point to this one or that it points to, as far as they go.
fn related_evals(state: &Snapshot, eval: &Eval) -> Vec<Value> {
    const MOST: usize = 100;
    let mut seen = vec![eval.id];
    let mut at = 0;
    while at < seen.len() && seen.len() < MOST {
        if let Some(eval) = state.eval(seen[at]) {
            for id in [eval.next, eval.previous, eval.blocked] {
                if !id.is_none() && !seen.contains(&id) {
                    seen.push(id);
                }
            }
        }
        at += 1;
    }
    seen[1..].iter().filter_map(|id| state.eval(*id)).map(|eval| views::eval_stub(eval)).collect()
}
