//! `/v1/evaluations` and `/v1/evaluation/:id`.

use std::sync::Arc;

use api::request::DeleteEvalsRequest;
use model::{Eval, EvalId};
use schemars::JsonSchema;
use serde::Serialize;
use state::watch::WatchKey;
use state::{ApplyError, Command, State, Table};

use super::allocations_of;
use super::errors::not_applied;
use super::reading::{self, found, uuid_prefix};
use crate::answer::Pace;
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::filter::{self, EvaluateError};
use crate::propose::Propose as _;
use crate::read::{self, List, Paged, Records, Seek, at_index};
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::views::{Evaluation, ReadMeta};
use crate::{ApiError, Call, Json, Meta, Order, PageKey, Pager, Route};

/// Evaluations that one request, and one entry of the log, may name.
const MAX_DELETED: usize = 7_281;

const READ: &[Capability] = &[Capability::Namespace("read-job")];

/// The number of evaluations that a query selects.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct EvaluationCount {
    count: u64,
    #[serde(flatten)]
    meta: ReadMeta,
}

/// The number of evaluations that were deleted.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct EvaluationsDeleted {
    count: usize,
}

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
        get(
            "/v1/evaluations",
            Scope::Namespace,
            Filter::Entries,
            handler(list::<C>).paged().texts(&["status", "job"]),
        ),
        Route::of_cluster(
            Method::Delete,
            "/v1/evaluations",
            &[Capability::Management],
            Reach::Leader,
            handler(delete::<C>).takes::<DeleteEvalsRequest>(),
        ),
        get(
            "/v1/evaluations/count",
            Scope::Namespace,
            Filter::None,
            handler(count::<C>).texts(&["prefix", "filter"]),
        ),
        get("/v1/evaluation/:id", Scope::Object, Filter::None, handler(one::<C>).flags(&["related"])),
        get(
            "/v1/evaluation/:id/allocations",
            Scope::Object,
            Filter::None,
            handler(allocations_of::evaluation::<C>),
        ),
    ]
}

/// `GET /v1/evaluations`
async fn list<C: Cluster>(mut call: Call<C>) -> Result<Json<Vec<Evaluation<'static>>>, ApiError> {
    call.query.prefix = uuid_prefix(&call.query.prefix, "eval")?;
    let status = call.query.raw.text("status").to_owned();
    let job = call.query.raw.text("job").to_owned();
    let legacy = !status.is_empty() || !job.is_empty();
    if legacy && !call.query.filter.is_empty() {
        return Err(ApiError::bad_request("Filter expression cannot be used with other filter parameters"));
    }
    read::page(&call, Evaluations { status, job }).await
}

/// The evaluations with a status and of a job; an empty text stands for any.
struct Evaluations {
    status: String,
    job: String,
}

impl List for Evaluations {
    type Record = Arc<Eval>;
    type Entry<'a> = Evaluation<'a>;
    const TABLES: &'static [Table] = &[Table::Evals];

    fn records<'a>(&'a self, state: &'a State, seek: Seek<'_>) -> Result<Records<'a, Arc<Eval>>, ApiError> {
        Ok(if seek.is_by_id() {
            seek.ordered(state.evals_in(seek.uuids(EvalId)).cloned())
        } else {
            seek.ordered(state.evals_by_creation(seek.created()).cloned())
        })
    }

    fn includes(&self, _: &State, seek: Seek<'_>, eval: &Arc<Eval>) -> bool {
        seek.has_namespace(&eval.job.namespace)
            && (self.status.is_empty() || eval.status.as_str() == self.status)
            && (self.job.is_empty() || *eval.job.id == *self.job)
    }

    fn scope(eval: &Arc<Eval>) -> On<'_> {
        On::Namespace(&eval.job.namespace)
    }

    fn entry<'a>(&'a self, _: &'a State, eval: &'a Arc<Eval>) -> Self::Entry<'a> {
        Evaluation::from(&**eval)
    }
}

impl Paged for Evaluations {
    fn key(seek: Seek<'_>, eval: &Arc<Eval>) -> PageKey {
        seek.id_or_creation(&eval.id, eval.create_index)
    }

    fn matches(&self, _: &State, eval: &Arc<Eval>, filter: &filter::Filter) -> Result<bool, EvaluateError> {
        Evaluation::from(&**eval).matches(filter)
    }
}

/// `GET /v1/evaluations/count`
async fn count<C: Cluster>(mut call: Call<C>) -> Result<Json<EvaluationCount>, ApiError> {
    call.query.prefix = uuid_prefix(&call.query.prefix, "eval")?;
    // A count has no pages.
    call.query.next_token.clear();
    let seek = Seek { query: &call.query, order: Order::Rising };

    read::scanned(&call, &[Table::Evals], |state, index| {
        // The filter is compiled for each read, so that a query holds no patterns while it waits.
        let pager = Pager::new(seek.query, seek.order)?;
        let mut count = 0;
        for eval in state.evals_in(seek.uuids(EvalId)) {
            let namespace = &eval.job.namespace;
            // A filter sees only what the caller may, whose fields it could spell out otherwise.
            if seek.has_namespace(namespace) && call.authorized.allows(READ[0], On::Namespace(namespace)) {
                count += u64::from(pager.passes(|filter| Evaluation::from(&**eval).matches(filter))?);
            }
        }
        Json::new(&EvaluationCount { count, meta: ReadMeta::new(index, call.backend.contact()) })
    })
    .await
}

/// `DELETE /v1/evaluations`
async fn delete<C: Cluster>(mut call: Call<C>) -> Result<Json<EvaluationsDeleted>, ApiError> {
    let DeleteEvalsRequest { eval_ids: named, filter } = call.take().await?;
    let state = call.backend.snapshot();
    if !state.config.pause_eval_broker {
        return Err(not_applied(&ApplyError::BrokerEnabled));
    }
    let ids = match (named.is_empty(), filter.is_empty()) {
        (false, true) => known(&state, &named)?,
        (true, false) => matching(&state, &filter, call.account.pace()).await?,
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
    Ok(Json::new(&EvaluationsDeleted { count: ids.len() })?.with_meta(Meta::write(index)))
}

/// The evaluations that a request names, each of which must be there.
fn known(state: &State, named: &[String]) -> Result<Vec<EvalId>, ApiError> {
    if named.len() > MAX_DELETED {
        let got = named.len();
        return Err(ApiError::bad_request(format!(
            "{got} evaluations in one request, at most {MAX_DELETED} are allowed"
        )));
    }
    let id = |text: &String| {
        let id: EvalId = reading::id(text, "eval")?;
        state.eval(id).map(|eval| eval.id).ok_or_else(|| ApiError::not_found("eval not found"))
    };
    named.iter().map(id).collect()
}

/// The evaluations of all namespaces that a filter matches.
async fn matching(state: &State, filter: &str, mut pace: Pace<'_>) -> Result<Vec<EvalId>, ApiError> {
    let bad = |error: String| ApiError::bad_request(format!("failed to read filter expression: {error}"));
    let filter = filter::Filter::parse_optional(filter).map_err(|error| bad(error.to_string()))?;
    let mut ids = Vec::new();
    for eval in state.evals() {
        pace.step().await?;
        let fits = filter.as_ref().map_or(Ok(true), |filter| Evaluation::from(&**eval).matches(filter));
        if fits.map_err(|error| bad(error.to_string()))? {
            ids.push(eval.id);
        }
    }
    Ok(ids)
}

/// `GET /v1/evaluation/:id`
async fn one<C: Cluster>(call: Call<C>) -> Result<Json<Evaluation<'static>>, ApiError> {
    let id: EvalId = reading::id(call.param("id"), "failed to lookup eval: eval")?;
    let related = call.query.raw.boolean("related")?.unwrap_or(false);
    read::object(&call, &[WatchKey::Eval(id)], |state| {
        let eval = found(&call, state.eval(id), state.indexes.of(Table::Evals), "eval not found")?;
        call.authorized.require(On::Namespace(&eval.job.namespace))?;
        let related = if related { related_evals(state, eval) } else { Vec::new() };
        at_index(eval.modify_index, &Evaluation::detailed(eval, related))
    })
    .await
}

/// Evaluations that point to this one or that it points to, as far as they go.
fn related_evals<'a>(state: &'a State, eval: &Eval) -> Vec<&'a Eval> {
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
    seen[1..].iter().filter_map(|id| state.eval(*id)).map(AsRef::as_ref).collect()
}
