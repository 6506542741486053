//! `/v1/search`

use serde_json::{Map, Value, json};
use state::{Snapshot, Table};

use super::body::field;
use super::quotas;
use super::reading::{as_id, in_namespace};
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::route::{Filter, Method, Reach, handler};
use crate::{ApiError, Call, Reply, Route, views};

/// The contexts that can be searched.
const CONTEXTS: [(&str, Table); 12] = [
    ("allocs", Table::Allocs),
    ("deployment", Table::Deployments),
    ("evals", Table::Evals),
    ("host_volumes", Table::Volumes),
    ("jobs", Table::Jobs),
    ("namespaces", Table::Namespaces),
    ("node_pools", Table::NodePools),
    ("nodes", Table::Nodes),
    ("plugins", Table::CsiVolumes),
    ("scaling_policy", Table::Jobs),
    ("vars", Table::Variables),
    ("volumes", Table::CsiVolumes),
];
/// Contexts whose ids are UUIDs.
const BY_UUID: [&str; 6] = ["allocs", "deployment", "evals", "host_volumes", "nodes", "scaling_policy"];
/// The context that is searched only when it is requested on its own.
const QUOTAS: (&str, Table) = ("quotas", Table::Quotas);

/// The newest index of what a search looks through.
pub(super) fn index(state: &Snapshot, contexts: impl Fn(&str) -> bool) -> u64 {
    let searched = CONTEXTS.into_iter().chain([QUOTAS]).filter(|(context, _)| contexts(context));
    searched.map(|(_, table)| state.indexes.of(table)).max().unwrap_or(0).max(1)
}

/// The endpoint that finds things by prefix.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    vec![Route {
        method: Method::Write,
        path: "/v1/search",
        capability: &[Capability::AnyToken],
        scope: Scope::Open,
        filter: Filter::None,
        reach: Reach::Region,
        handler: handler(search::<C>),
    }]
}

/// `PUT /v1/search`
async fn search<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let body = call.take_json().await?;
    let prefix = field(&body, "Prefix").and_then(Value::as_str).unwrap_or("").to_owned();
    let context = field(&body, "Context").and_then(Value::as_str).unwrap_or("all").to_owned();
    check_context(&context)?;
    let wanted: Vec<&str> = match context.as_str() {
        "all" | "" => CONTEXTS.into_iter().map(|(context, _)| context).collect(),
        one => vec![one],
    };
    let wanted: Vec<&str> = wanted.into_iter().filter(|context| may_search(&call, context)).collect();
    let state = call.backend.snapshot();
    let most = call.backend.search_limits().query;
    let (mut matches, mut truncations) = (Map::new(), Map::new());
    for context in wanted {
        let mut found = find(&call, &state, context, &prefix);
        truncations.insert(context.to_owned(), (found.len() > most).into());
        found.truncate(most);
        matches.insert(context.to_owned(), if found.is_empty() { Value::Null } else { found.into() });
    }
    let index = if matches.is_empty() { 0 } else { index(&state, |context| matches.contains_key(context)) };
    let contact = call.backend.contact();
    let answer = json!({
        "Index": index, "KnownLeader": contact.known_leader, "LastContact": contact.last_contact_ms,
        "Matches": matches, "NextToken": "", "Truncations": truncations,
    });
    Ok(Reply::json(&answer)?.with_meta(call.read_meta(index)))
}

/// Refuses a context that does not exist.
pub(super) fn check_context(context: &str) -> Result<(), ApiError> {
    let known = CONTEXTS.into_iter().chain([QUOTAS]).any(|(known, _)| known == context);
    if known || ["", "all"].contains(&context) {
        return Ok(());
    }
    let known = "allocs jobs nodes node_pools evals deployment plugins volumes scaling_policy vars \
                 namespaces host_volumes";
    Err(ApiError::internal(format!(
        "context must be one of [{known}] or 'all' for all contexts; got {context:?}"
    )))
}

/// Ids that begin with a text.
pub(super) struct ById {
    /// The ids: at most one more than is shown.
    pub(super) ids: Vec<String>,
    /// Whether there are more than were looked at. A text that no id can begin with finds none of many.
    pub(super) more: bool,
}

/// Finds what has no name by the beginning of its id.
pub(super) fn by_id<C: Cluster>(call: &Call<C>, state: &Snapshot, context: &str, text: &str) -> ById {
    let most = call.backend.search_limits().query;
    // Volumes of storage plugins are named by people.
    let could_be = context == "volumes" || text.chars().all(|c| c == '-' || c.is_ascii_hexdigit());
    if could_be {
        let ids = find(call, state, context, text);
        let more = ids.len() > most;
        return ById { ids, more };
    }
    ById { ids: Vec::new(), more: find(call, state, context, "").len() > most }
}

/// Whether the caller may see anything of a context; others are left out of the answer.
pub(super) fn may_search<C: Cluster>(call: &Call<C>, context: &str) -> bool {
    let authorized = &call.authorized;
    let namespace = &call.query.namespace;
    let on = if call.query.all_namespaces() { On::AnyNamespace } else { On::Namespace(namespace) };
    match context {
        "jobs" | "allocs" | "evals" | "deployment" | "scaling_policy" => {
            authorized.allows(Capability::Namespace("read-job"), on)
        }
        "nodes" => authorized.allows(Capability::NodeRead, On::Cluster),
        "namespaces" => call
            .backend
            .snapshot()
            .namespaces()
            .any(|one| authorized.allows(Capability::AnyToken, On::Namespace(&one.name))),
        "node_pools" => call
            .backend
            .snapshot()
            .node_pools()
            .any(|pool| authorized.allows(Capability::NodePool("read"), On::NodePool(&pool.name))),
        "vars" if authorized.is_management() => true,
        "vars" => call.backend.snapshot().variables().any(|variable| {
            let (namespace, path) = (&*variable.key.namespace, &*variable.key.path);
            authorized.allows(Capability::Variables("list"), On::Variables { namespace, path })
        }),
        "quotas" => quotas::may_list(call),
        "volumes" => authorized.allows(Capability::Namespace("csi-list-volume"), on),
        "host_volumes" => authorized.allows(Capability::Namespace("host-volume-read"), on),
        "plugins" => authorized.allows(Capability::Plugin("list"), On::Cluster),
        _ => authorized.is_management(),
    }
}

/// Ids of a context that begin with a prefix: at most one more than is shown.
fn find<C: Cluster>(call: &Call<C>, state: &Snapshot, context: &str, prefix: &str) -> Vec<String> {
    let read_job = Capability::Namespace("read-job");
    let readable = |namespace: &str| {
        in_namespace(call, namespace) && call.authorized.allows(read_job, On::Namespace(namespace))
    };
    let may_see_nodes = call.authorized.allows(Capability::NodeRead, On::Cluster);
    let most = call.backend.search_limits().query;
    let prefix = if BY_UUID.contains(&context) { as_id(prefix) } else { prefix.to_owned() };
    let wanted = PrefixQuery { prefix: &prefix, most: most + 1 };
    let mut ids = match context {
        "jobs" => wanted.take(state.jobs().filter(|job| readable(&job.namespace)).map(|job| job.id.clone())),
        "allocs" => wanted.take(
            state.allocs().filter(|alloc| readable(&alloc.job.namespace)).map(|alloc| alloc.id.to_string()),
        ),
        "evals" => wanted
            .take(state.evals().filter(|eval| readable(&eval.job.namespace)).map(|eval| eval.id.to_string())),
        "deployment" => wanted.take(
            state.deployments().filter(|one| readable(&one.job.namespace)).map(|one| one.id.to_string()),
        ),
        "scaling_policy" => {
            let jobs = state.jobs().filter(|job| !job.stop && readable(&job.namespace));
            wanted.take(jobs.flat_map(|job| job.scaling_policies()).map(|policy| policy.id.clone()))
        }
        // As in Nomad, in every namespace that the caller may see.
        "vars" => {
            let may_list = |variable: &&std::sync::Arc<model::Variable>| {
                let on = On::Variables { namespace: &variable.key.namespace, path: &variable.key.path };
                call.authorized.allows(Capability::Variables("list"), on)
            };
            wanted.take(state.variables().filter(may_list).map(|variable| variable.key.path.to_string()))
        }
        "host_volumes" => {
            let read = Capability::Namespace("host-volume-read");
            let may_see = |namespace: &str| {
                in_namespace(call, namespace) && call.authorized.allows(read, On::Namespace(namespace))
            };
            wanted.take(state.volumes().filter(|one| may_see(&one.namespace)).map(|one| one.id.clone()))
        }
        "nodes" if may_see_nodes => wanted.take(state.nodes().map(|node| node.id.to_string())),
        "node_pools" => {
            let seen =
                |name: &String| call.authorized.allows(Capability::NodePool("read"), On::NodePool(name));
            wanted.take(state.node_pools().map(|pool| pool.name.clone()).filter(seen))
        }
        "namespaces" => {
            let seen = |name: &String| call.authorized.allows(Capability::AnyToken, On::Namespace(name));
            wanted.take(state.namespaces().map(|one| one.name.clone()).filter(seen))
        }
        "quotas" => {
            let visible = state.quotas().filter(|quota| quotas::is_visible(call, state, quota));
            wanted.take(visible.map(|quota| quota.spec.name.clone()))
        }
        "volumes" => {
            let list = Capability::Namespace("csi-list-volume");
            let may_see = |namespace: &str| {
                in_namespace(call, namespace) && call.authorized.allows(list, On::Namespace(namespace))
            };
            wanted.take(state.csi().volumes().filter(|one| may_see(&one.namespace)).map(|one| one.id.clone()))
        }
        "plugins" => wanted.take(views::csi_plugins(state).into_keys().map(str::to_owned)),
        _ => Vec::new(),
    };
    ids.sort();
    ids.dedup();
    ids
}

/// The prefix that ids must have, and the maximum number of matches.
struct PrefixQuery<'a> {
    prefix: &'a str,
    most: usize,
}

impl PrefixQuery<'_> {
    fn take(&self, ids: impl Iterator<Item = String>) -> Vec<String> {
        ids.filter(|id| id.starts_with(self.prefix)).take(self.most).collect()
    }
}
