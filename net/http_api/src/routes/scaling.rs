//! `/v1/scaling/policies` and `/v1/scaling/policy/:id`: what an autoscaler may do with the groups and tasks of jobs that
//! are not stopped.
//!
//! Limits: the state has no index of policies, so both routes walk the jobs.

use std::sync::Arc;

use model::{Job, JobKey, Scaling};
use state::{State, Table};

use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::filter::{self, EvaluateError};
use crate::read::{self, List, Paged, Records, Seek, at_index};
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::views::{ScalingPolicy, ScalingPolicyStub};
use crate::{ApiError, Call, Json, PageKey, Read, Route, Wait};

/// The endpoints of scaling policies.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    const LIST: &[Capability] =
        &[Capability::Namespace("list-scaling-policies"), Capability::Namespace("read-job")];
    const ONE: &[Capability] =
        &[Capability::Namespace("read-scaling-policy"), Capability::Namespace("read-job")];
    let get = |path, capability, scope, filter, handler: Handler<C>| Route {
        method: Method::Get,
        path,
        capability,
        scope,
        filter,
        reach: Reach::Region,
        handler,
    };
    vec![
        get(
            "/v1/scaling/policies",
            LIST,
            Scope::Namespace,
            Filter::Entries,
            handler(list::<C>).paged().texts(&["job", "type"]),
        ),
        get("/v1/scaling/policy/:id", ONE, Scope::Object, Filter::None, handler(one::<C>)),
    ]
}

/// `GET /v1/scaling/policies`
async fn list<C: Cluster>(call: Call<C>) -> Result<Json<Vec<ScalingPolicyStub<'static>>>, ApiError> {
    read::page(&call, Policies).await
}

/// Whether the API shows a policy of this job. A launched job has copies of its parent's, with the same IDs.
pub(super) fn is_shown(job: &Job, policy: &Scaling) -> bool {
    !job.stop && (job.parent_id.is_empty() || policy.target.get("Job") == Some(&job.id))
}

struct Policies;

/// The place of a policy in its job.
struct PolicyHandle {
    job: Arc<Job>,
    group: usize,
    /// The positions of the task and of the policy within it; none for the group's own policy.
    in_task: Option<(usize, usize)>,
}

impl PolicyHandle {
    fn all_of(job: &Arc<Job>) -> impl Iterator<Item = Self> {
        job.task_groups.iter().enumerate().flat_map(move |(group, task_group)| {
            let tasks = task_group.tasks.iter().enumerate();
            let in_tasks = tasks.flat_map(|(at, task)| {
                (0..task.scaling_policies.len()).map(move |policy| Some((at, policy)))
            });
            let places = task_group.scaling.iter().map(|_| None).chain(in_tasks);
            places.map(move |in_task| Self { job: Arc::clone(job), group, in_task })
        })
    }

    fn policy(&self) -> &Scaling {
        let group = &self.job.task_groups[self.group];
        match self.in_task {
            Some((task, policy)) => &group.tasks[task].scaling_policies[policy],
            None => group.scaling.as_ref().expect("handles are made only of policies that exist"),
        }
    }
}

impl List for Policies {
    type Record = PolicyHandle;
    type Entry<'a> = ScalingPolicyStub<'a>;
    const TABLES: &'static [Table] = &[Table::Jobs];

    fn records<'a>(&self, state: &'a State, seek: Seek<'_>) -> Result<Records<'a, PolicyHandle>, ApiError> {
        let (job_id, kind) = (seek.query.raw.text("job"), seek.query.raw.text("type"));
        let mut handles: Vec<_> = state
            .jobs()
            .filter(|job| seek.has_namespace(&job.namespace))
            .filter(|job| job_id.is_empty() || job.id == job_id)
            .flat_map(PolicyHandle::all_of)
            .filter(|handle| is_shown(&handle.job, handle.policy()))
            .filter(|handle| handle.policy().scaling_type.as_str().starts_with(kind))
            .collect();
        handles.sort_by(|left, right| left.policy().id.cmp(&right.policy().id));
        Ok(seek.ordered(handles.into_iter()))
    }

    fn needs_scan(&self, _: Seek<'_>) -> bool {
        true
    }

    fn scope(handle: &PolicyHandle) -> On<'_> {
        On::Namespace(&handle.job.namespace)
    }

    fn entry<'a>(&self, _: &State, handle: &'a PolicyHandle) -> ScalingPolicyStub<'a> {
        handle.policy().into()
    }
}

impl Paged for Policies {
    fn key(_: Seek<'_>, handle: &PolicyHandle) -> PageKey {
        PageKey::Id(handle.policy().id.clone())
    }

    fn matches(
        &self,
        _: &State,
        handle: &PolicyHandle,
        filter: &filter::Filter,
    ) -> Result<bool, EvaluateError> {
        filter.matches(&ScalingPolicy::from(handle.policy()))
    }
}

/// `GET /v1/scaling/policy/:id`
async fn one<C: Cluster>(call: Call<C>) -> Result<Json<ScalingPolicy<'static>>, ApiError> {
    let mut wait = Wait::new(&*call.backend, &call.query, &[Table::Jobs])?;
    let mut owner = None;
    loop {
        let state = call.backend.snapshot();
        let found = find(&call, &state, &mut owner).await;
        if let Some(found) = wait.settle(&state, found) {
            return found.map(|Read { index, value }| value.with_meta(call.read_meta(index)));
        }
        wait.sleep(&state).await;
    }
}

/// Looks for the policy in slices, first in the job that had it at the previous read: an autoscaler waits on each of its policies.
async fn find<C: Cluster>(
    call: &Call<C>,
    state: &State,
    owner: &mut Option<JobKey>,
) -> Result<Read<Json<ScalingPolicy<'static>>>, ApiError> {
    let (id, mut pace) = (call.param("id"), call.account.pace());
    let previous = owner.as_ref().and_then(|key| state.job(key));
    for job in previous.into_iter().chain(state.jobs()) {
        pace.step().await?;
        if let Some(policy) = job.scaling_policies().find(|policy| policy.id == id && is_shown(job, policy)) {
            call.authorized.require(On::Namespace(&job.namespace))?;
            *owner = Some(job.key());
            return at_index(policy.modify_index.max(1), &ScalingPolicy::from(policy));
        }
    }
    Err(ApiError::not_found("policy not found").with_meta(call.read_meta(state.indexes.of(Table::Jobs))))
}
