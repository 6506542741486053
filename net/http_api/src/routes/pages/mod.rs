//! `/v1/ui/…`: the pages of the web interface, as HTML in JSON, so that no browser shows one by itself.
//!
//! Each page is a row here: what a token must allow, which tables it is made of, and the function that renders it.

mod answer;
mod cache;
mod follow;
mod job_index;
mod render;
mod rest;

use std::sync::Arc;

pub use job_index::{SharedJobIndex, keep_job_index};
use state::{State, Table};
use web::{Missing, Page, Question, Reader};

use self::answer::WebPlan;
use super::job_plan;
use crate::authorize::{Capability, Scope};
use crate::cluster::Cluster;
use crate::route::{Filter, Method, Reach, handler};
use crate::{ApiError, Call, Json, Reply, Route};

/// The way in which a page is built.
#[derive(Clone, Copy)]
enum Source {
    /// From the state alone; it always exists.
    List(fn(&State, &Reader<'_>, &Question) -> Page),
    /// From the state and the index of its jobs.
    Jobs(fn(&State, &Reader<'_>, &Question) -> Page),
    /// From the state alone; the address may name something that does not exist.
    Lookup(fn(&State, &Reader<'_>, &Question) -> Result<Page, Missing>),
    /// About the reader's own token; no other page depends on more than its rights.
    Account,
    Job,
    Allocation,
    Client,
    Servers,
    Map,
    WhatIf,
}

const LIST: &[Capability] = &[Capability::Namespace("list-jobs")];
const READ: &[Capability] = &[Capability::Namespace("read-job")];
const SUBMIT: &[Capability] = &[Capability::Namespace("submit-job")];
const PLAN: &[Capability] = &[Capability::Namespace("submit-job"), Capability::Namespace("plan-job")];
const VOLUMES: &[Capability] =
    &[Capability::Namespace("host-volume-read"), Capability::Namespace("csi-list-volume")];
const NODES: &[Capability] = &[Capability::NodeRead];
const ANY: &[Capability] = &[Capability::AnyToken];

const WORK: &[Table] =
    &[Table::Jobs, Table::JobSummaries, Table::Allocs, Table::Deployments, Table::Evals, Table::Nodes];
/// Jobs decide which free GPUs are stranded.
const FLEET: &[Table] = &[Table::Nodes, Table::Allocs, Table::Jobs];
const SERVICES: &[Table] = &[Table::Allocs, Table::Services, Table::Nodes, Table::Intentions];
const ACCESS: &[Table] = &[Table::AclTokens, Table::AclRoles, Table::AclPolicies, Table::AclAuthMethods];
const ALL: &[Table] = &Table::ALL;

/// The pages, each with the capability that its data needs elsewhere in the API.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    use Scope::{Cluster, Namespace, Object, Open};
    use Source::{Jobs, List, Lookup};
    let cache = Arc::new(cache::Cache::default());
    let page = |path, capability, scope, tables: &'static [Table], source: Source| {
        let cache = Arc::clone(&cache);
        let handler = handler(move |call| follow::follow::<C>(call, Arc::clone(&cache), tables, source))
            .texts(&["have"])
            .flags(&["follow"]);
        Route {
            method: Method::Get,
            path,
            capability,
            scope,
            filter: Filter::None,
            reach: Reach::Region,
            handler,
        }
    };
    vec![
        page("/v1/ui/overview", LIST, Namespace, ALL, Jobs(|state, reader, _| web::overview(state, reader))),
        page("/v1/ui/jobs", LIST, Namespace, WORK, Jobs(web::jobs)),
        page("/v1/ui/job/*id", READ, Namespace, ALL, Source::Job),
        page("/v1/ui/allocation/:id", READ, Object, &[Table::Allocs, Table::Services], Source::Allocation),
        page("/v1/ui/services", READ, Namespace, SERVICES, Lookup(web::services)),
        page("/v1/ui/evaluations", READ, Namespace, WORK, Lookup(web::evaluations)),
        page("/v1/ui/activity", READ, Namespace, ALL, List(web::activity)),
        page(
            "/v1/ui/queue",
            READ,
            Namespace,
            &[Table::Evals, Table::Allocs, Table::Config],
            List(web::queue),
        ),
        page("/v1/ui/variables", ANY, Open, &[Table::Variables], Lookup(web::variables)),
        page("/v1/ui/storage", VOLUMES, Namespace, ALL, Lookup(web::storage)),
        page("/v1/ui/clients", NODES, Cluster, FLEET, List(web::clients)),
        page("/v1/ui/client/:id", NODES, Cluster, FLEET, Source::Client),
        page("/v1/ui/servers", NODES, Cluster, &[], Source::Servers),
        page("/v1/ui/topology", NODES, Cluster, FLEET, Source::Map),
        page("/v1/ui/whatif", &[Capability::OperatorRead], Cluster, WORK, Source::WhatIf),
        page("/v1/ui/quotas", ANY, Open, ALL, List(web::quotas)),
        page(
            "/v1/ui/administration",
            &[Capability::Management],
            Cluster,
            ACCESS,
            Lookup(web::administration),
        ),
        page("/v1/ui/search", ANY, Open, WORK, List(web::search)),
        page("/v1/ui/run", SUBMIT, Namespace, &[Table::Jobs, Table::Variables], Lookup(web::run)),
        Route {
            scope: Object,
            ..Route::of_cluster(Method::Write, "/v1/ui/plan/*id", PLAN, Reach::Leader, handler(plan::<C>))
        },
        page("/v1/ui/settings", ANY, Open, ACCESS, Source::Account),
        page("/v1/ui/sign-in", &[], Open, ACCESS, Source::Account),
        page("/v1/ui/:other", ANY, Open, &[], Lookup(|_, _, _| Err(Missing("page")))),
    ]
}

/// `PUT /v1/ui/plan/:id`: what `/v1/job/*id/plan` says, for people.
async fn plan<C: Cluster>(call: Call<C>) -> Result<Json<WebPlan>, ApiError> {
    job_plan::plan_with(call, |answer| {
        let sources = answer.sources.as_ref().map(|(old, new)| (old.source.as_str(), new.as_str()));
        let plan: web::PlanResponse = serde_json::to_vec(&answer)
            .and_then(|json| serde_json::from_slice(&json))
            .map_err(|error| ApiError::internal(error.to_string()))?;
        Json::new(&WebPlan {
            html: web::plan(&plan, sources, answer.is_stopped),
            index: plan.job_modify_index,
        })
        .map(Reply::from)
    })
    .await
    .map(Json::assume)
}
