//! `/v1/search/fuzzy`: names that hold a text anywhere, the best match first.
//!
//! Jobs are searched with all that is in them: groups, services, tasks, images and commands. What has no name but an
//! id is found by the beginning of that.

use std::collections::BTreeMap;

use model::{Job, Task};
use serde_json::{Map, Value, json};
use state::Snapshot;

use super::body::field;
use super::reading::in_namespace;
use super::search::{self, by_id, check_context, may_search};
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::route::{Filter, Method, Reach, handler};
use crate::{ApiError, Call, Reply, Route};

/// Contexts whose entries have names.
const NAMED: [&str; 5] = ["allocs", "jobs", "namespaces", "node_pools", "nodes"];
/// Contexts whose entries have ids only.
const BY_ID: [&str; 5] = ["deployment", "evals", "host_volumes", "scaling_policy", "volumes"];

/// The endpoint that finds things by a part of their name.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    vec![Route {
        method: Method::Write,
        path: "/v1/search/fuzzy",
        capability: &[Capability::AnyToken],
        scope: Scope::Open,
        filter: Filter::None,
        reach: Reach::Region,
        handler: handler(search::<C>),
    }]
}

/// Something with a name.
struct Named {
    /// Its kind: a context of the answer.
    kind: &'static str,
    name: String,
    /// Its location: namespace, job, group and so on.
    scope: Vec<String>,
}

impl Named {
    fn new(kind: &'static str, name: &str, scope: &[&str]) -> Self {
        Self { kind, name: name.to_owned(), scope: scope.iter().map(|part| (*part).to_owned()).collect() }
    }
}

/// `PUT /v1/search/fuzzy`
async fn search<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let body = call.take_json().await?;
    let text = |name: &str| field(&body, name).and_then(Value::as_str).unwrap_or("").to_owned();
    let (wanted, context) = (text("Text").to_lowercase(), text("Context"));
    let namespace = Some(text("Namespace")).filter(|given| !given.is_empty());
    if let Some(namespace) = namespace {
        call.query.namespace = namespace;
    }
    let limits = call.backend.search_limits();
    if !limits.fuzzy_enabled {
        return Err(ApiError::internal("fuzzy search is not enabled"));
    }
    let length = wanted.chars().count();
    if length < limits.shortest {
        let shortest = limits.shortest;
        let text = format!("fuzzy search query must be at least {shortest} characters, got {length}");
        return Err(ApiError::internal(text));
    }
    check_context(&context)?;
    let asks = |name: &str| context.is_empty() || context == "all" || context == name;
    let state = call.backend.snapshot();
    let (mut matches, mut truncations) = (Map::new(), Map::new());
    let told = |context: &&str| asks(context) && may_search(&call, context);
    for context in ["plugins", "vars"].into_iter().chain(NAMED).filter(told) {
        truncations.insert(context.to_owned(), false.into());
    }
    for (kind, found) in matching(&call, &state, &wanted, asks) {
        truncations.insert(kind.to_owned(), (found.len() > limits.results).into());
        let shown =
            found.iter().take(limits.results).map(|one| json!({ "ID": one.name, "Scope": one.scope }));
        matches.insert(kind.to_owned(), shown.collect());
    }
    for context in BY_ID.into_iter().filter(told) {
        let found = by_id(&call, &state, context, &wanted);
        let entry = |id: &String| json!({ "ID": id, "Scope": [home(&call, &state, context, id), id] });
        matches.insert(context.to_owned(), found.ids.iter().take(limits.query).map(entry).collect());
        truncations.insert(context.to_owned(), found.more.into());
    }
    let index = search::index(&state, asks);
    let answer = json!({ "Matches": matches, "Truncations": truncations });
    Ok(Reply::json(&call.with_read_meta(answer, index))?.with_meta(call.read_meta(index)))
}

/// The namespace of what has no name: the one that was searched, or where the caller may see it.
fn home<C: Cluster>(call: &Call<C>, state: &Snapshot, context: &str, id: &str) -> String {
    if !call.query.all_namespaces() {
        return call.query.namespace.clone();
    }
    let may_list = |volume: &&model::CsiVolume| {
        let list = Capability::Namespace("csi-list-volume");
        call.authorized.allows(list, On::Namespace(&volume.namespace))
    };
    let found = match context {
        "evals" => id.parse().ok().and_then(|id| state.eval(id)).map(|eval| eval.job.namespace.to_string()),
        "deployment" => {
            id.parse().ok().and_then(|id| state.deployment(id)).map(|one| one.job.namespace.to_string())
        }
        "host_volumes" => state.volume(id).map(|volume| volume.namespace.clone()),
        "volumes" => {
            let mut named = state.csi().volumes().filter(|volume| volume.id == id).map(|one| &**one);
            named.find(may_list).map(|volume| volume.namespace.clone())
        }
        _ => {
            let mut jobs = state.jobs();
            jobs.find(|job| job.scaling_policies().any(|policy| policy.id == id))
                .map(|job| job.namespace.clone())
        }
    };
    found.unwrap_or_default()
}

/// Everything whose name holds the text, by kind: earlier and shorter matches first.
fn matching<C: Cluster>(
    call: &Call<C>,
    state: &Snapshot,
    text: &str,
    asks: impl Fn(&str) -> bool,
) -> Vec<(&'static str, Vec<Named>)> {
    let readable = |namespace: &str| {
        let read_job = Capability::Namespace("read-job");
        in_namespace(call, namespace) && call.authorized.allows(read_job, On::Namespace(namespace))
    };
    let mut named = Vec::new();
    if asks("jobs") {
        state.jobs().filter(|job| readable(&job.namespace)).for_each(|job| of_job(job, &mut named));
    }
    if asks("allocs") {
        let allocs = state.allocs().filter(|alloc| readable(&alloc.job.namespace));
        let entry = |alloc: &std::sync::Arc<model::Alloc>| {
            Named::new("allocs", &alloc.name(), &[&alloc.job.namespace, &alloc.id.to_string()])
        };
        named.extend(allocs.map(entry));
    }
    if asks("nodes") && call.authorized.allows(Capability::NodeRead, On::Cluster) {
        for node in state.nodes() {
            named.push(Named::new("nodes", &node.name, &[&node.id.to_string()]));
            named.push(Named::new("classes", &node.class, &[&node.id.to_string()]));
        }
    }
    if asks("node_pools") {
        let may_see = |name: &str| call.authorized.allows(Capability::NodePool("read"), On::NodePool(name));
        let pools = state.node_pools().filter(|pool| may_see(&pool.name));
        named.extend(pools.map(|pool| Named::new("node_pools", &pool.name, &[])));
    }
    if asks("namespaces") {
        let may_see = |name: &str| call.authorized.allows(Capability::AnyToken, On::Namespace(name));
        let namespaces = state.namespaces().filter(|one| may_see(&one.name));
        named.extend(namespaces.map(|one| Named::new("namespaces", &one.name, &[])));
    }
    let mut found: BTreeMap<&'static str, Vec<(usize, Named)>> = BTreeMap::new();
    for one in named {
        if let Some(at) = one.name.to_lowercase().find(text) {
            found.entry(one.kind).or_default().push((at, one));
        }
    }
    let ordered = |mut matches: Vec<(usize, Named)>| {
        matches.sort_by(|(a, one), (b, other)| {
            let key =
                |at: usize, named: &Named| (at, named.name.len(), named.name.clone(), named.scope.clone());
            key(*a, one).cmp(&key(*b, other))
        });
        matches.into_iter().map(|(_, one)| one).collect()
    };
    found.into_iter().map(|(kind, matches)| (kind, ordered(matches))).collect()
}

/// A job and all that has a name in it.
fn of_job(job: &Job, named: &mut Vec<Named>) {
    let (namespace, id) = (job.namespace.as_str(), job.id.as_str());
    named.push(Named::new("jobs", &job.name, &[namespace, id]));
    for group in &job.task_groups {
        named.push(Named::new("groups", &group.name, &[namespace, id]));
        let services = group.services.iter();
        named.extend(
            services.map(|service| Named::new("services", &service.name, &[namespace, id, &group.name])),
        );
        for task in &group.tasks {
            of_task(task, &[namespace, id, &group.name], named);
        }
    }
}

fn of_task(task: &Task, scope: &[&str], named: &mut Vec<Named>) {
    named.push(Named::new("tasks", &task.name, scope));
    let inside = [scope, &[task.name.as_str()]].concat();
    named.extend(task.services.iter().map(|service| Named::new("services", &service.name, &inside)));
    let config = |key: &str| task.config.as_ref()?.entries()?.get(key)?.as_str();
    for (kind, key) in [("images", "image"), ("commands", "command"), ("classes", "class")] {
        if let Some(value) = config(key) {
            named.push(Named::new(kind, value, &inside));
        }
    }
}
