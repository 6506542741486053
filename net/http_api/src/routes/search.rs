//! `/v1/search`

use api::request::SearchRequest;
use api::view::SearchResponse;
use state::{Snapshot, Table};

use super::search_prefix::Searcher;
use crate::authorize::{Capability, Scope};
use crate::cluster::Cluster;
use crate::route::{Filter, Method, Reach, handler};
use crate::views::non_empty;
use crate::{ApiError, Call, ErrorKind, Json, Route};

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
        handler: handler(search::<C>).takes::<SearchRequest>(),
    }]
}

/// `PUT /v1/search`
async fn search<C: Cluster>(mut call: Call<C>) -> Result<Json<SearchResponse>, ApiError> {
    let SearchRequest { prefix, context } = call.take().await?;
    check_context(&context)?;
    let wanted: Vec<&str> = match context.as_str() {
        "all" | "" => CONTEXTS.into_iter().map(|(context, _)| context).collect(),
        context => vec![context],
    };

    let (state, limit) = (call.backend.snapshot(), call.backend.search_limits().query);
    let searcher = Searcher { call: &call, state: &state };
    let mut answer = SearchResponse::default();
    for context in wanted {
        if searcher.may_search(context).await? {
            let hits = searcher.find(context, &prefix, limit + 1).await?;
            answer.truncations.insert(context.to_owned(), hits.len() > limit);
            answer
                .matches
                .insert(context.to_owned(), non_empty(hits.into_iter().take(limit).map(|hit| hit.id)));
        }
    }

    if !answer.matches.is_empty() {
        answer.index = index(&state, |context| answer.matches.contains_key(context));
    }
    let contact = call.backend.contact();
    (answer.known_leader, answer.last_contact) = (contact.known_leader, contact.last_contact_ms);
    Ok(Json::new(&answer)?.with_meta(call.read_meta(answer.index)))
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
    ))
    .with_kind(ErrorKind::Invalid))
}
