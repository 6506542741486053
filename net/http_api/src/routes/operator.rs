//! `/v1/operator/scheduler/…`, `/v1/operator/license` and `/v1/system/…`

use std::sync::Arc;

use model::SchedulerConfig;
use schemars::JsonSchema;
use serde::Serialize;
use state::{Command, Reply as Applied, Table};

use super::errors::not_applied;
use crate::authorize::{Capability, Scope};
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::read::{self, at_index};
use crate::route::{Method, Reach, handler};
use crate::views::{Doc, ReadMeta, Sent};
use crate::{ApiError, Call, Json, Meta, Reply, Route};

/// The scheduler's settings.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct SchedulerConfigAnswer<'a> {
    #[serde(flatten)]
    meta: ReadMeta,
    scheduler_config: Doc<'a, SchedulerConfig>,
}

/// The result of changing the scheduler's settings.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct SchedulerConfigUpdated {
    index: u64,
    /// False if `cas` did not match.
    updated: bool,
}

/// The endpoints of operators.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let route = Route::<C>::of_cluster;
    const READ: &[Capability] = &[Capability::OperatorRead];
    const WRITE: &[Capability] = &[Capability::OperatorWrite];
    const ALL: &[Capability] = &[Capability::Management];
    const SCHEDULER: &str = "/v1/operator/scheduler/configuration";
    vec![
        route(Method::Get, SCHEDULER, READ, Reach::Region, handler(scheduler::<C>)),
        route(
            Method::Write,
            SCHEDULER,
            WRITE,
            Reach::Leader,
            handler(set_scheduler::<C>).takes::<Sent<SchedulerConfig>>().numbers(&["cas"]),
        ),
        Route {
            scope: Scope::Open,
            ..route(
                Method::Get,
                "/v1/operator/license",
                &[],
                Reach::Agent,
                handler(license::<C>).no_content(),
            )
        },
        route(Method::Put, "/v1/system/gc", ALL, Reach::Leader, handler(gc::<C>)),
        route(Method::Put, "/v1/system/reconcile/summaries", ALL, Reach::Leader, handler(summaries::<C>)),
    ]
}

/// The answer to a method that a route does not know where Nomad says so with 404.
pub(super) async fn no_such_method<C: Cluster>(_: Call<C>) -> Result<Reply, ApiError> {
    Err(ApiError::not_found("Invalid method"))
}

/// `GET /v1/operator/scheduler/configuration`
async fn scheduler<C: Cluster>(call: Call<C>) -> Result<Json<SchedulerConfigAnswer<'static>>, ApiError> {
    read::object(&call, &[Table::Config], |state| {
        let index = state.indexes.of(Table::Config);
        let contact = call.backend.contact();
        let config = SchedulerConfig { queue: Some(state.config.queue().clone()), ..state.config.shown() };
        let answer = SchedulerConfigAnswer {
            meta: ReadMeta::new(index, contact),
            scheduler_config: Doc::Borrowed(&config),
        };
        at_index(index.max(1), &answer)
    })
    .await
}

/// `PUT /v1/operator/scheduler/configuration`
async fn set_scheduler<C: Cluster>(mut call: Call<C>) -> Result<Json<SchedulerConfigUpdated>, ApiError> {
    let sent: Sent<SchedulerConfig> = call.take().await?;
    let mut draft =
        sent.draft().map_err(|error| ApiError::bad_request(error.to_string()))?.unwrap_or_default();
    let known = Arc::clone(&call.backend.snapshot().config);
    let queue = draft.queue.take().map(|draft| known.queue().changed(draft)).transpose();
    let queue = queue.map_err(|error| ApiError::bad_request(error.to_string()))?;

    let config = with_defaults(draft.resolve()).stored(&known);
    let mut config = config.map_err(|error| ApiError::bad_request(error.to_string()))?;
    // Writing back what was read must not need, or use up, the feature level of the queue's settings.
    config.queue = queue.filter(|queue| queue != known.queue());

    let cas = call.query.raw.get("cas").map(str::parse).transpose();
    let cas = cas.map_err(|_| ApiError::bad_request("Error parsing cas value: not a number"))?;
    let applied = call.propose(Command::SetSchedulerConfig { config: Box::new(config), cas }).await?;
    let updated = match applied.reply.as_ref().map_err(not_applied)? {
        Applied::Set(done) => *done,
        Applied::Done | Applied::Each(_) | Applied::Variable(_) => true,
    };
    let body = SchedulerConfigUpdated { index: applied.index, updated };
    Ok(Json::new(&body)?.with_meta(Meta::write(applied.index)))
}

fn with_defaults(mut config: SchedulerConfig) -> SchedulerConfig {
    let initial = SchedulerConfig::initial().shown();
    if config.algorithm.is_empty() {
        config.algorithm = initial.algorithm;
    }
    config
}

/// `GET /v1/operator/license`: there is none to have.
async fn license<C: Cluster>(_: Call<C>) -> Result<Reply, ApiError> {
    Ok(Reply::empty().with_status(http::StatusCode::NO_CONTENT))
}

/// `PUT /v1/system/gc`
async fn gc<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    call.backend.force_gc().await?;
    Ok(Reply::empty())
}

/// `PUT /v1/system/reconcile/summaries`
async fn summaries<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let applied = call.propose(Command::ReconcileSummaries).await?;
    applied.reply.as_ref().map_err(not_applied)?;
    Ok(Reply::empty())
}
