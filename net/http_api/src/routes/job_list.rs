//! The list of jobs: all, or those of a node pool.

use std::sync::Arc;

use model::{Job, JobKey};
use state::{State, Table};

use crate::authorize::On;
use crate::cluster::Cluster;
use crate::filter::{EvaluateError, Filter};
use crate::read::{self, List, Paged, Records, Seek};
use crate::views::{Doc, JobListEntry};
use crate::{ApiError, Call, Json, PageKey, Query};

/// `GET /v1/jobs`
pub(super) async fn list<C: Cluster>(call: Call<C>) -> Result<Json<Vec<JobListEntry<'static>>>, ApiError> {
    read::page(&call, Jobs::new(&call.query, None)?).await
}

pub(super) struct Jobs {
    pool: Option<String>,
    with_meta: bool,
}

impl Jobs {
    pub(super) fn new(query: &Query, pool: Option<String>) -> Result<Self, ApiError> {
        Ok(Self { pool, with_meta: query.raw.boolean("meta")?.unwrap_or(false) })
    }
}

impl List for Jobs {
    type Record = Arc<Job>;
    type Entry<'a> = JobListEntry<'a>;
    const TABLES: &'static [Table] = &[Table::Jobs, Table::JobSummaries];

    fn records<'a>(&'a self, state: &'a State, seek: Seek<'_>) -> Result<Records<'a, Arc<Job>>, ApiError> {
        let span = seek.namespaced(&seek.query.prefix, |namespace, id| JobKey { namespace, id });
        Ok(seek.ordered(state.jobs_in(span).cloned()))
    }

    fn includes(&self, _: &State, seek: Seek<'_>, job: &Arc<Job>) -> bool {
        job.id.starts_with(&seek.query.prefix) && self.pool.as_ref().is_none_or(|pool| job.node_pool == *pool)
    }

    fn scope(job: &Arc<Job>) -> On<'_> {
        On::Namespace(&job.namespace)
    }

    fn entry<'a>(&'a self, state: &'a State, job: &'a Arc<Job>) -> Self::Entry<'a> {
        JobListEntry::new(state, job, self.with_meta)
    }
}

impl Paged for Jobs {
    fn key(_: Seek<'_>, job: &Arc<Job>) -> PageKey {
        PageKey::Namespaced { namespace: job.namespace.clone(), id: job.id.clone() }
    }

    fn matches(&self, _: &State, job: &Arc<Job>, filter: &Filter) -> Result<bool, EvaluateError> {
        filter.matches(&Doc::Borrowed(&**job))
    }
}
