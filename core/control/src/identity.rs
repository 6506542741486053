//! Workload identities: the claims that servers sign for a task or a service, and the workload that a token names.
//!
//! ```text
//!  task asks through its client ──▶ claims ──▶ signed by the keyring ──▶ token ──▶ workload_of ──▶ what it may do
//! ```
//! Nothing about tokens is stored: a token is good as long as its signature, its time and its allocation are. One that never
//! expires is the same whenever it is signed, so that a client may forget it.

use acl::Permit;
use model::{
    Alloc, AllocId, ClientStatus, Identity, Job, JobAcl, JobKey, Name, Nanos, NodeId, Phase, Timestamp,
};
use serde_json::{Map, Value, json};
use state::State;

/// Audience of the identity that every task has.
pub const DEFAULT_AUDIENCE: &str = "nomadproject.io";
/// Name of the identity that every task has.
pub const DEFAULT_IDENTITY: &str = "default";

/// A request for the identity of a task, or of a service of the group or of a task.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IdentityRequest<'a> {
    /// The task; none for a service of the group.
    pub task: &'a str,
    /// The service; none for the task itself.
    pub service: &'a str,
    /// Name of the identity.
    pub identity: &'a str,
}

/// The reason for refusing to sign an identity.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum IdentityError {
    /// The allocation has ended or is another node's.
    #[error("allocation {0} does not run on this node")]
    NotRunning(AllocId),
    /// The job names no such identity.
    #[error("the job has no identity {identity:?} for {holder:?}")]
    Unknown {
        /// Name of the identity.
        identity: String,
        /// Name of the task or service.
        holder: String,
    },
}

/// The claims to sign.
#[derive(Debug, Clone, PartialEq)]
pub struct Claims {
    /// The claims.
    pub claims: Value,
    /// The token's expiry time; never for one that lives as long as its allocation.
    pub expires: Timestamp,
}

/// The signer and the time of signing.
#[derive(Debug, Clone, Copy)]
pub struct Signer<'a> {
    /// The region.
    pub region: &'a str,
    /// URL under which others find the keys; none if they are not published.
    pub issuer: Option<&'a str>,
    /// The present.
    pub now: Timestamp,
    /// Random: the own id of a token that expires.
    pub id: u128,
}

/// Returns the longest time for which an identity of an allocation is valid; those that never expire count as zero.
pub(crate) fn longest_ttl(alloc: &Alloc) -> Nanos {
    let Some(group) = alloc.task_group() else { return Nanos::ZERO };
    let of_tasks = group.tasks.iter().flat_map(|task| task.identity.iter().chain(&task.identities));
    let services = group.services.iter().chain(group.tasks.iter().flat_map(|task| &task.services));
    let identities = of_tasks.chain(services.flat_map(|service| &service.identity));
    let certificates = group.mesh_proxies().map(|_| crate::mesh_identity::LIFETIME);
    identities.map(|identity| identity.ttl).chain(certificates).max().unwrap_or_default()
}

/// Whether a node may have identities of these tasks of an allocation signed. A lost allocation still runs its poststop tasks when its
/// node returns, and then reports its end.
#[must_use]
pub fn may_sign<'a>(alloc: &Alloc, node: NodeId, tasks: impl IntoIterator<Item = &'a str>) -> bool {
    let is_poststop = |name: &str| {
        alloc
            .task_group()
            .and_then(|group| group.task(name))
            .is_some_and(|task| Phase::of(task) == Phase::Poststop)
    };
    let cleans_up = || alloc.client == ClientStatus::Lost && tasks.into_iter().all(is_poststop);
    alloc.node == node && (!alloc.client_terminal() || cleans_up())
}

/// The claims of one identity of an allocation.
///
/// # Errors
/// The job has no such task, service or identity.
pub fn claims(
    alloc: &Alloc,
    wanted: &IdentityRequest<'_>,
    signer: Signer<'_>,
) -> Result<Claims, IdentityError> {
    let job = &alloc.job;
    let holder = if wanted.service.is_empty() { wanted.task } else { wanted.service };
    let unknown =
        || IdentityError::Unknown { identity: wanted.identity.to_owned(), holder: holder.to_owned() };
    let identity = identity_of(alloc, wanted).ok_or_else(unknown)?;
    let parent = name_of(job);
    let seconds = |time: Timestamp| time.0.div_euclid(1_000_000_000);
    let subject = [signer.region, &job.namespace, parent, &alloc.group, holder, wanted.identity].join(":");
    let expires = if identity.ttl > Nanos::ZERO { signer.now + identity.ttl } else { Timestamp::NEVER };
    let (id, since) = if expires.is_never() {
        let parts = subject.bytes().map(u128::from).chain([alloc.id.0]);
        (AllocId::derive(&parts.collect::<Vec<_>>()), alloc.create_time.min(signer.now))
    } else {
        (AllocId(signer.id), signer.now)
    };
    let mut claims = Map::new();
    let mut put = |name: &str, value: Value| claims.insert(name.to_owned(), value);
    if let Some(issuer) = signer.issuer {
        put("iss", issuer.into());
    }
    match identity.audience.as_slice() {
        [] => None,
        [only] => put("aud", only.as_str().into()),
        many => put("aud", json!(many)),
    };
    put("sub", subject.into());
    put("jti", id.to_string().into());
    put("iat", seconds(since).into());
    put("nbf", seconds(since).into());
    if !expires.is_never() {
        put("exp", seconds(expires).into());
    }
    put("nomad_namespace", job.namespace.as_str().into());
    put("nomad_job_id", parent.into());
    put("nomad_allocation_id", alloc.id.to_string().into());
    if !wanted.task.is_empty() {
        put("nomad_task", wanted.task.into());
    }
    if !wanted.service.is_empty() {
        put("nomad_service", wanted.service.into());
    }
    Ok(Claims { claims: Value::Object(claims), expires })
}

/// Returns the name that identifies a job: a child of a periodic or parameterized job uses its parent's.
pub(crate) fn name_of(job: &Job) -> &str {
    if job.parent_id.is_empty() { &job.id } else { &job.parent_id }
}

/// The identity as the job describes it; every task has a default one.
fn identity_of(alloc: &Alloc, wanted: &IdentityRequest<'_>) -> Option<Identity> {
    let group = alloc.job.group(&alloc.group)?;
    let task = if wanted.task.is_empty() { None } else { Some(group.task(wanted.task)?) };
    if !wanted.service.is_empty() {
        let services = task.map_or(&group.services, |task| &task.services);
        let named = services.iter().filter(|service| service.name == wanted.service);
        return named.filter_map(|service| service.identity.clone()).find(|one| one.name == wanted.identity);
    }
    let task = task?;
    let named = task.identity.iter().chain(&task.identities).find(|one| one.name == wanted.identity);
    let is_default = wanted.identity == DEFAULT_IDENTITY;
    let mut identity = match named {
        Some(named) => named.clone(),
        None if is_default => Identity { name: DEFAULT_IDENTITY.to_owned(), ..Identity::default() },
        None => return None,
    };
    if is_default {
        identity.audience = vec![DEFAULT_AUDIENCE.to_owned()];
    }
    Some(identity)
}

/// A workload that proved who it is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Workload {
    /// Its allocation.
    pub alloc: AllocId,
    /// Its job; of a child the one that was submitted.
    pub job: JobKey,
    /// Its group.
    pub group: Name,
    /// Its task; empty for a service of the group.
    pub task: Name,
    /// From when on its token is worth nothing; none for as long as the allocation runs.
    pub ends: Option<Timestamp>,
}

/// Returns the workload that verified claims name; none once the allocation has ended, or if the token has another audience.
#[must_use]
pub fn workload_of(state: &State, claims: &Value) -> Option<Workload> {
    let audience = &claims["aud"];
    let for_us = audience == DEFAULT_AUDIENCE
        || audience.as_array().is_some_and(|all| all.iter().any(|one| one == DEFAULT_AUDIENCE));
    let id: AllocId = claims["nomad_allocation_id"].as_str()?.parse().ok()?;
    let alloc = state.alloc(id).filter(|alloc| for_us && !alloc.client_terminal())?;
    let job = &alloc.job;
    let parent = name_of(job);
    let agrees = claims["nomad_job_id"] == parent && claims["nomad_namespace"] == job.namespace.as_str();
    agrees.then(|| Workload {
        alloc: id,
        job: JobKey::new(job.namespace.as_str(), state.owner_of(job)),
        group: Name::clone(&alloc.group),
        task: Name::from(claims["nomad_task"].as_str().unwrap_or_default()),
        ends: claims["exp"].as_i64().map(|seconds| Timestamp(Nanos::from_secs(seconds).0)),
    })
}

/// Returns the permit of a task of an allocation.
#[must_use]
pub fn permit_of_task(state: &State, alloc: &Alloc, task: &str) -> Permit {
    let workload = acl::Workload {
        namespace: alloc.job.namespace.clone(),
        job: state.owner_of(&alloc.job).to_owned(),
        group: alloc.group.to_string(),
        task: task.to_owned(),
    };
    permit_of(state, workload)
}

/// Returns the permit of a workload: access to its own objects, plus the policies that name its job.
#[must_use]
pub fn permit_of(state: &State, workload: acl::Workload) -> Permit {
    let theirs = state
        .acl_policies()
        .filter(|stored| stored.policy.job_acl.as_ref().is_some_and(|wanted| is_of(&workload, wanted)));
    Permit::of(theirs.map(|stored| &*stored.rules)).for_workload(workload)
}

/// Whether a policy belongs to a task without being given to a token.
#[must_use]
pub fn is_of(workload: &acl::Workload, wanted: &JobAcl) -> bool {
    let fits = |wanted: &str, name: &str| wanted.is_empty() || wanted == name;
    wanted.namespace == workload.namespace
        && wanted.job == workload.job
        && fits(&wanted.group, &workload.group)
        && fits(&wanted.task, &workload.task)
}

impl From<&Workload> for acl::Workload {
    fn from(workload: &Workload) -> Self {
        Self {
            namespace: workload.job.namespace.to_string(),
            job: workload.job.id.to_string(),
            group: workload.group.to_string(),
            task: workload.task.to_string(),
        }
    }
}
