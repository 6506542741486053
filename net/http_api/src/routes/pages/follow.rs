//! Long polling of a page: `have=HASH&index=N` waits until the page differs from the one that the reader has.
//!
//! Like every waiting read, it is authorized again when the caller's rights change.
//! Limits: waits at most [`MAX_WAIT`]. Between two renderings a page rests, the longer the more it costs.

use std::sync::Arc;
use std::time::Duration;

use http::header::{CACHE_CONTROL, HeaderName, HeaderValue, X_CONTENT_TYPE_OPTIONS};
use model::AclToken;
use serde_json::json;
use state::watch::WatchKey;
use state::{Snapshot, Table};
use tokio::time::{Instant, sleep_until, timeout_at};
use web::{Account, Question};

use super::Source;
use super::cache::{Address, Cache, Rendered, Slot};
use super::render::render;
use super::rest::Rest;
use crate::authorize::{On, policy_names};
use crate::cluster::Cluster;
use crate::{ApiError, Call, Reply};

const MAX_WAIT: Duration = Duration::from_secs(60);
/// How often a waiting reader looks at what no table tells: whether there is a leader, and which servers are alive.
const TICK: Duration = Duration::from_secs(2);
/// After this time a page is rendered again, since some of what it says depends on the clock.
const MAX_AGE: Duration = Duration::from_secs(60);
/// The name of the reader's token, percent-encoded. It is not in the page, which readers with other tokens share.
const TOKEN_NAME: HeaderName = HeaderName::from_static("x-token-name");
/// Parameters that say how to ask, not what for.
const HOW: [&str; 5] = ["have", "index", "wait", "stale", "region"];

/// A reader's request for a page.
struct PageRequest {
    address: Address,
    slot: Arc<Slot>,
    tables: Vec<Table>,
    source: Source,
    /// When they asked, unless they have the page already.
    opened: Option<Instant>,
}

pub(super) async fn follow<C: Cluster>(
    call: Call<C>,
    cache: Arc<Cache>,
    tables: &'static [Table],
    source: Source,
) -> Result<Reply, ApiError> {
    let (address, have) = (address(&call, source), call.query.raw.text("have"));
    let opened = have.is_empty().then(Instant::now);
    let deadline = Instant::now() + call.query.wait.min(MAX_WAIT);
    let tables = [tables, &[Table::Namespaces]].concat();
    let topics: Vec<WatchKey> = tables.iter().copied().map(WatchKey::from).collect();
    let (slot, knew_leader) = (cache.slot(&address), call.backend.contact().known_leader);
    let wanted = PageRequest { address, slot, tables, source, opened };
    loop {
        let (page, state) = Box::pin(current(&call, &wanted)).await?;
        let now = Instant::now();
        if page.hash != have || now >= deadline || knew_leader != call.backend.contact().known_leader {
            let reply = if page.hash == have {
                Reply::json(&json!({ "hash": have, "build": *web::BUILD }))?
            } else {
                page.body.reply("application/json", &call.parts.headers)?
            };
            return Ok(with_token_name(reply, &call, &state)
                .with_meta(call.read_meta(state.index))
                .with_header(CACHE_CONTROL, HeaderValue::from_static("no-store"))
                .with_header(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff")));
        }
        if page.index == state.indexes.newest(&wanted.tables) {
            // Changed or not, the next round finds out.
            let _ = timeout_at(deadline.min(now + TICK), call.backend.changed(&state, &topics)).await;
        } else {
            drop(state);
            sleep_until(deadline.min(page.rest.until)).await;
        }
    }
}

/// Returns a rendering that will do, with the present state. One reader renders when there is none; the others wait.
async fn current<C: Cluster>(
    call: &Call<C>,
    wanted: &PageRequest,
) -> Result<(Arc<Rendered>, Snapshot), ApiError> {
    let (slot, source) = (&wanted.slot, wanted.source);
    let permit = call.authorized.access().map(|access| &access.permit);
    let (mut pages, mut turn) = (slot.page.subscribe(), None);
    loop {
        let last = pages.borrow_and_update().clone();
        let (taken, state) = (Instant::now(), call.backend.snapshot());
        authorize_object(call, &state, source)?;
        let index = state.indexes.newest(&wanted.tables);
        let previous = last.as_ref().map(|page| page.rest);
        let usable =
            last.filter(|page| page.is_recent(index, taken, wanted.opened) && page.permit.as_ref() == permit);
        if let Some(page) = usable {
            return Ok((page, state));
        }
        if turn.is_none() {
            drop(state);
            turn = tokio::select! {
                biased;
                _ = pages.changed() => None,
                mine = slot.turn.lock() => Some(mine),
            };
            continue;
        }
        let (hash, body) = Box::pin(render(call, &state, &wanted.address, source)).await?;
        let (now, took) = (Instant::now(), taken.elapsed());
        let rest = if matches!(source, Source::WhatIf) {
            Rest::long(now, took)
        } else {
            Rest::after(previous, now, took, Arc::strong_count(slot))
        };
        let expires = taken + if matches!(source, Source::Servers) { TICK / 2 } else { MAX_AGE };
        let page = Arc::new(Rendered { permit: permit.cloned(), index, hash, body, taken, rest, expires });
        slot.page.send_replace(Some(Arc::clone(&page)));
        return Ok((page, state));
    }
}

fn own_token<'a, C: Cluster>(call: &Call<C>, state: &'a Snapshot) -> Option<&'a Arc<AclToken>> {
    state.acl_token(&call.authorized.access()?.accessor)
}

fn with_token_name<C: Cluster>(reply: Reply, call: &Call<C>, state: &Snapshot) -> Reply {
    let name = own_token(call, state).map(|token| text::percent_encode(&token.name));
    match name.and_then(|name| HeaderValue::try_from(name).ok()) {
        Some(name) => reply.with_header(TOKEN_NAME, name),
        None => reply,
    }
}

/// Checks the right to an allocation, whose namespace the request does not name.
fn authorize_object<C: Cluster>(call: &Call<C>, state: &Snapshot, source: Source) -> Result<(), ApiError> {
    if !matches!(source, Source::Allocation) {
        return Ok(());
    }
    let alloc = call.param("id").parse().ok().and_then(|id| state.alloc(id));
    call.authorized.require(alloc.map_or(On::AnyNamespace, |alloc| On::Namespace(&alloc.job.namespace)))
}

fn address<C: Cluster>(call: &Call<C>, source: Source) -> Address {
    let state = call.backend.snapshot();
    let token = own_token(call, &state);
    let rights = token.map(|token| (token.is_management(), policy_names(&state, token)));
    let account = match (call.backend.acl().enabled, &call.authorized.caller().token) {
        (false, _) => Account::Open,
        (true, None) => Account::Anonymous,
        (true, Some(_)) => {
            let named = token.filter(|_| matches!(source, Source::Account));
            Account::Token(named.map(|token| token.accessor_id.clone()).unwrap_or_default())
        }
    };
    // The script adds region and namespace to links by itself.
    let asked =
        call.query.raw.pairs().filter(|(name, _)| name != "namespace" && !HOW.contains(&name.as_str()));
    let (path, namespace) = (call.parts.uri.path().to_owned(), call.query.namespace.clone());
    Address { path, namespace, question: Question::new(asked.cloned().collect()), account, rights }
}
