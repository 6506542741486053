//! `/v1/history`: what happened, from the disk of the server that answers. Nomad has no such endpoint.
//!
//! Limits: [`MAX_PAGE`] records a page, which may also end early. Queries take turns in a lane.

use api::view::{HistoryAlloc, HistoryRecord};
use history::{
    About, ChainError, Position, Query, Record, Source, Subject, SubjectKind, Viewer, chain_of_causes,
};
use model::Timestamp;
use state::{Author, State};

use super::quotas;
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::lane::Lane;
use crate::route::{Method, Reach, handler};
use crate::{ApiError, Authorized, Call, ErrorKind, Json, Route};

const USUAL_PAGE: usize = 100;
const MAX_PAGE: usize = 1_000;

static QUERIES: Lane = Lane::new("the history could not be read");

pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let route = Route::of_cluster(
        Method::Get,
        "/v1/history",
        &[Capability::AnyToken],
        Reach::Region,
        handler(list::<C>)
            .never_blocks()
            .texts(&["job", "node", "alloc", "since", "until", "search", "next_token"])
            .numbers(&["per_page"])
            .flags(&["problems", "requests"]),
    );
    // The query leaves out each record that the caller may not see.
    vec![Route { scope: Scope::Open, ..route }]
}

/// Returns the index from which on a caller may see the past of a namespace. A deleted one of that name may have been another team's.
pub(super) fn first_visible_index(authorized: &Authorized, state: &State, namespace: &str) -> u64 {
    if authorized.is_management() {
        return 0;
    }
    state.namespace(namespace).map_or(u64::MAX, |namespace| namespace.create_index)
}

/// Tells whether a caller may see a record of an object, which is whether they could read that very object today.
pub(super) fn may_see(authorized: &Authorized, state: &State, subject: &Subject, index: u64) -> bool {
    if subject.namespace.as_ref().is_some_and(|name| index < first_visible_index(authorized, state, name)) {
        return false;
    }

    let namespace = subject.namespace.as_deref().unwrap_or_default();
    let within = |capability| authorized.allows(Capability::Namespace(capability), On::Namespace(namespace));
    match subject.kind {
        SubjectKind::Job | SubjectKind::Intention => within("read-job"),
        SubjectKind::HostVolume => within("host-volume-read"),
        SubjectKind::CsiVolume => within("csi-read-volume"),
        SubjectKind::Namespace => authorized.allows(Capability::AnyToken, On::Namespace(namespace)),
        SubjectKind::Variable => ["list", "read"].into_iter().any(|capability| {
            authorized
                .allows(Capability::Variables(capability), On::Variables { namespace, path: &subject.name })
        }),
        SubjectKind::Node | SubjectKind::Rebalance => authorized.allows(Capability::NodeRead, On::Cluster),
        SubjectKind::NodePool => authorized.allows(Capability::NodePool("read"), On::NodePool(&subject.name)),
        SubjectKind::Quota => quotas::is_name_visible(authorized, state, &subject.name),
        SubjectKind::Settings => authorized.allows(Capability::OperatorRead, On::Cluster),
        _ => authorized.is_management(),
    }
}

/// Runs a query with the caller's rights, beside the runtime.
pub(super) async fn read<C: Cluster, T: Send + 'static>(
    call: &Call<C>,
    query: impl FnOnce(&dyn Source, Viewer<'_>) -> T + Send + 'static,
) -> Result<T, ApiError> {
    let off = || {
        ApiError::bad_request("the history is switched off on this server: its server.history.max_size is 0")
            .with_kind(ErrorKind::Unsupported)
    };
    let (source, authorized) = (call.backend.history().ok_or_else(off)?, call.authorized.clone());
    let backend = call.backend.clone();
    let work = move || {
        let state = backend.snapshot();
        let viewer = Viewer {
            may_see: &|subject, index| may_see(&authorized, &state, subject, index),
            knows_tokens: authorized.is_management(),
        };
        query(&*source, viewer)
    };
    QUERIES.run(work).await
}

/// Reads a parameter that is a time, or a span before now.
pub(super) fn time<C: Cluster>(call: &Call<C>, name: &str) -> Result<Option<Timestamp>, ApiError> {
    let parse = |text| {
        let wrong = format!(
            "{name} must be a duration such as 12h or 7d, or a time such as 2026-01-31T22:00:00Z; got {text:?}"
        );
        history::parse_time(text, call.backend.now()).ok_or_else(|| ApiError::bad_request(wrong))
    };
    call.query.raw.get(name).filter(|text| !text.is_empty()).map(parse).transpose()
}

/// `GET /v1/history?job=|node=|alloc=&since=&until=&problems=&requests=&search=`, the newest first.
async fn list<C: Cluster>(call: Call<C>) -> Result<Json<Vec<HistoryRecord>>, ApiError> {
    let parameters = call.query.clone();
    let named = ["job", "node", "alloc"].map(|name| parameters.raw.text(name).to_owned());
    if named.iter().filter(|name| !name.is_empty()).count() > 1 {
        return Err(ApiError::bad_request("only one of job, node and alloc may be given"));
    }
    if !parameters.filter.is_empty() {
        return Err(ApiError::bad_request(
            "the history takes no filter expression: use search, problems or requests",
        ));
    }

    let token = Some(parameters.next_token.as_str()).filter(|token| !token.is_empty());
    let before = token
        .map_or(Ok(Position::END), str::parse)
        .map_err(|_| ApiError::bad_request("invalid next_token"))?;
    let limit = if parameters.per_page == 0 { USUAL_PAGE } else { parameters.per_page.min(MAX_PAGE) };
    let general = Query {
        since: time(&call, "since")?.unwrap_or(Timestamp::NEVER),
        until: time(&call, "until")?,
        only_problems: parameters.raw.boolean("problems")?.unwrap_or(false),
        only_requests: parameters.raw.boolean("requests")?.unwrap_or(false),
        before,
        ..Query::new(About::Cluster, limit)
    };

    let meta = call.read_meta(call.backend.snapshot().index);
    read(&call, move |source, viewer| {
        let namespace = (!parameters.all_namespaces()).then_some(parameters.namespace.as_str());
        let search = parameters.raw.text("search");
        let run = |about| Query { about, namespace, search, ..general }.run(source, viewer);
        let history::Page { records, next } = match named.each_ref().map(String::as_str) {
            ["", "", ""] => run(About::Cluster),
            [job, "", ""] => run(About::Job(job)),
            [_, node, ""] => run(About::Node(node)),
            [.., alloc] => chain(source, viewer, alloc)?,
        };

        let meta = meta.with_next_token(next.map(|next| next.to_string()).unwrap_or_default());
        Ok(Json::new(&records.iter().map(view).collect())?.with_meta(meta))
    })
    .await?
}

fn chain(source: &dyn Source, viewer: Viewer<'_>, alloc: &str) -> Result<history::Page, ApiError> {
    let records = chain_of_causes(source, viewer, alloc).map_err(|error| match error {
        ChainError::Unknown(_) => ApiError::not_found(error.to_string()),
        ChainError::NoId(_) | ChainError::Ambiguous(..) => ApiError::bad_request(error.to_string()),
    })?;
    Ok(history::Page { records: records.into_iter().rev().collect(), next: None })
}

fn view(record: &Record) -> HistoryRecord {
    let subject = &record.subject;
    let allocs = record.allocs.iter().map(|alloc| HistoryAlloc {
        id: alloc.id.to_string(),
        node_id: alloc.node.to_string(),
        node_name: alloc.node_name.to_string(),
        previous_allocation: alloc.previous.text(),
    });
    let accessor = if let Some(Author::Token { accessor, .. }) = &record.author { &**accessor } else { "" };
    HistoryRecord {
        index: record.position.0,
        time: record.time.0,
        first_time: record.began().0,
        count: u64::from(record.repeats) + 1,
        kind: subject.kind.as_str().to_owned(),
        namespace: subject.namespace.as_deref().unwrap_or_default().to_owned(),
        name: subject.name.to_string(),
        child_id: subject.child.as_deref().unwrap_or_default().to_owned(),
        node_id: subject.node.text(),
        action: record.action.as_str().to_owned(),
        severity: record.action.severity().as_str().to_owned(),
        message: record.text(),
        author: record.author_text().unwrap_or_default(),
        accessor_id: accessor.to_owned(),
        allocations: allocs.collect(),
    }
}
