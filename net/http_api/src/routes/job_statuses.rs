//! `/v1/jobs/statuses`: what a page of jobs shows of each, in one request; and the actions of a job.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hasher as _};
use std::ops::Bound::{Excluded, Included, Unbounded};
use std::sync::Arc;

use api::request::{JobReference, JobStatusesRequest};
use http::StatusCode;
use model::{Job, JobKey};
use state::tables::Span;
use state::{State, Table};

use super::job_reads::MAX_SORTED_AT_ONCE;
use super::reading::job_key;
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::filter::{self, EvaluateError};
use crate::read::{self, List, Paged, Records, Seek};
use crate::route::{Filter, Method, Reach, handler};
use crate::views::{Doc, JobAction, JobOverview};
use crate::{ApiError, Call, Contact, ErrorKind, Json, Meta, Order, PageKey, Query, Route};

/// Most jobs that a request may name.
const MAX_NAMED: usize = 10_000;

/// The endpoints of pages about jobs.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    const READ: &[Capability] = &[Capability::Namespace("read-job")];
    vec![
        Route {
            method: Method::GetOrWrite,
            path: "/v1/jobs/statuses",
            capability: READ,
            scope: Scope::Namespace,
            filter: Filter::Entries,
            reach: Reach::Region,
            handler: handler(statuses::<C>)
                .takes::<JobStatusesRequest>()
                .texts(&["filter", "next_token"])
                .numbers(&["per_page"])
                .flags(&["reverse", "include_children"]),
        },
        Route {
            method: Method::Get,
            path: "/v1/job/*id/actions",
            capability: READ,
            scope: Scope::Namespace,
            filter: Filter::None,
            reach: Reach::Region,
            handler: handler(actions::<C>).never_blocks(),
        },
    ]
}

/// The jobs that a request selects.
struct JobSelection {
    named: Option<BTreeSet<JobKey>>,
    children: bool,
}

impl JobSelection {
    fn of(body: Option<JobStatusesRequest>, children: bool) -> Result<JobSelection, ApiError> {
        let Some(body) = body else { return Ok(JobSelection { named: None, children }) };
        let jobs = &body.jobs;
        if jobs.is_empty() {
            return Err(ApiError::bad_request("no jobs in request"));
        }
        if jobs.len() > MAX_NAMED {
            let text = format!("{} jobs in one request, at most {MAX_NAMED} are allowed", jobs.len());
            return Err(ApiError::bad_request(text));
        }
        let key = |job: &JobReference| {
            let namespace = if job.namespace.is_empty() { "default" } else { &job.namespace };
            JobKey::new(namespace, job.id.as_str())
        };
        Ok(JobSelection {
            named: Some(jobs.iter().map(key).collect()),
            children: children || body.include_children,
        })
    }

    /// Returns the keys of the selected jobs, if the request names all of them.
    fn keys(&self) -> Option<&BTreeSet<JobKey>> {
        self.named.as_ref().filter(|_| !self.children)
    }

    fn has(&self, job: &Job) -> bool {
        let Some(named) = &self.named else { return self.children || job.parent_id.is_empty() };
        let parent = || JobKey::new(job.namespace.as_str(), job.parent_id.as_str());
        named.contains(&job.key()) || self.children && !job.parent_id.is_empty() && named.contains(&parent())
    }
}

impl List for JobSelection {
    type Record = Arc<Job>;
    type Entry<'a> = JobOverview<'a>;
    const TABLES: &'static [Table] = &[Table::Jobs, Table::Allocs, Table::Deployments, Table::JobSummaries];
    const IS_SELECTION: bool = true;

    fn records<'a>(&'a self, state: &'a State, seek: Seek<'_>) -> Result<Records<'a, Arc<Job>>, ApiError> {
        // The index has the newest first, so a falling list walks it forward.
        let walk = Seek { order: Order::of(seek.query), ..seek };
        let Some(keys) = self.keys() else {
            return Ok(walk.ordered(state.jobs_by_change(span_from_token(seek)).cloned()));
        };

        let mut jobs: Vec<_> = keys.iter().filter_map(|key| state.job(key)).collect();
        jobs.sort_by_key(|job| Reverse(job.modify_index));
        Ok(walk.ordered(jobs.into_iter().cloned()))
    }

    fn needs_scan(&self, _: Seek<'_>) -> bool {
        self.keys().is_some_and(|keys| keys.len() > MAX_SORTED_AT_ONCE)
    }

    fn includes(&self, _: &State, seek: Seek<'_>, job: &Arc<Job>) -> bool {
        seek.has_namespace(&job.namespace) && self.has(job)
    }

    fn scope(job: &Arc<Job>) -> On<'_> {
        On::Namespace(&job.namespace)
    }

    fn revision(&self, state: &State, job: &Arc<Job>) -> u64 {
        // Most changes to an allocation do not show in the entry, so its index would wake queries in vain.
        let mut hasher = DefaultHasher::new();
        hasher.write(&serde_json::to_vec(&self.entry(state, job)).expect("the keys of a view are strings"));
        hasher.finish()
    }

    fn entry<'a>(&'a self, state: &'a State, job: &'a Arc<Job>) -> Self::Entry<'a> {
        JobOverview::new(state, job)
    }
}

impl Paged for JobSelection {
    fn order(query: &Query) -> Order {
        if query.reverse { Order::Rising } else { Order::Falling }
    }

    fn key(_: Seek<'_>, job: &Arc<Job>) -> PageKey {
        PageKey::Modified { index: job.modify_index, namespace: job.namespace.clone(), id: job.id.clone() }
    }

    fn matches(&self, _: &State, job: &Arc<Job>, filter: &filter::Filter) -> Result<bool, EvaluateError> {
        filter.matches(&Doc::Borrowed(&**job))
    }
}

/// Returns the range of jobs from the query's token on, which is `INDEX` or `INDEX.NAMESPACE.ID`.
fn span_from_token(seek: Seek<'_>) -> Span<(Reverse<u64>, JobKey)> {
    let token = seek.query.next_token.as_str();
    let (index, name) = token.split_once('.').unwrap_or((token, ""));
    let Ok(index) = index.parse::<u64>() else { return (Unbounded, Unbounded) };
    let (namespace, id) = name.split_once('.').unwrap_or((name, ""));
    let key = |index| (Reverse(index), JobKey::new(namespace, id));

    match seek.order {
        Order::Falling => (Included(key(index)), Unbounded),
        // An index alone stands for all of its jobs, which end where those of the index before begin.
        Order::Rising if name.is_empty() => {
            (Unbounded, index.checked_sub(1).map(key).map_or(Unbounded, Excluded))
        }
        Order::Rising => (Unbounded, Included(key(index))),
    }
}

/// `GET /v1/jobs/statuses`, `POST` for named jobs; last changed first unless `reverse=true`.
async fn statuses<C: Cluster>(mut call: Call<C>) -> Result<Json<Vec<JobOverview<'static>>>, ApiError> {
    let body = match call.parts.method {
        http::Method::GET => None,
        _ => call.take_optional().await?,
    };
    let children = call.query.raw.boolean("include_children")?.unwrap_or(false);
    let wanted = JobSelection::of(body, children)?;
    if wanted.named.is_some() && !call.query.namespace_given {
        "*".clone_into(&mut call.query.namespace);
    }

    read::page(&call, wanted).await.map_err(|error| match error.status() {
        // Clients know a refused filter of this list by 500.
        StatusCode::BAD_REQUEST if !call.query.bad_index => {
            ApiError::internal(error.text()).with_kind(ErrorKind::Invalid)
        }
        _ => error,
    })
}

/// `GET /v1/job/*id/actions`
async fn actions<C: Cluster>(call: Call<C>) -> Result<Json<Vec<JobAction<'static>>>, ApiError> {
    let state = call.backend.snapshot();
    let job = state.job(&job_key(&call));
    let job = job.ok_or_else(|| {
        ApiError::internal(format!("Unknown job {:?}", call.param("id"))).with_kind(ErrorKind::NotFound)
    })?;
    let mut actions = Vec::new();
    for group in &job.task_groups {
        for task in &group.tasks {
            actions.extend(task.actions.iter().map(|action| JobAction::new(group, task, action)));
        }
    }
    // Nomad reads them from no table.
    let meta = Meta::read(0, Contact { known_leader: false, last_contact_ms: 0 });
    Ok(Json::new(&actions)?.with_meta(meta))
}
