//! Long polling of a page: `have=HASH&index=N` waits until the page differs from the one that the reader has.
//!
//! Like every waiting read, it is authorized again when the caller's rights change.
//! Limits: waits at most [`MAX_WAIT`]. Between two renderings a page rests, the longer the more it costs.

use std::sync::Arc;
use std::time::Duration;

use http::header::{CACHE_CONTROL, HeaderValue, X_CONTENT_TYPE_OPTIONS};
use serde_json::json;
use state::watch::WatchKey;
use state::{Snapshot, Table};
use tokio::time::{Instant, sleep_until, timeout_at};
use web::{Account, Question};

use super::Source;
use super::cache::{Address, Cache, Rendered};
use super::render::render;
use crate::authorize::On;
use crate::cluster::Cluster;
use crate::{ApiError, Call, Reply};

const MAX_WAIT: Duration = Duration::from_secs(60);
/// How often a waiting reader looks at what no table tells: whether there is a leader, and which servers are alive.
const TICK: Duration = Duration::from_secs(2);
/// After this time a page is rendered again, since some of what it says depends on the clock.
const MAX_AGE: Duration = Duration::from_secs(60);
/// A page rests this many times as long as it took to render, within [`REST`].
const REST_FACTOR: u32 = 20;
const REST: [Duration; 2] = [Duration::from_millis(100), Duration::from_secs(5)];
/// Rest for each further reader of a page beyond [`FEW_READERS`], all of whom have to be answered.
const REST_PER_READER: Duration = Duration::from_millis(5);
const FEW_READERS: usize = 100;
/// Parameters that say how to ask, not what for.
const HOW: [&str; 5] = ["have", "index", "wait", "stale", "region"];

pub(super) async fn follow<C: Cluster>(
    call: Call<C>,
    cache: Arc<Cache>,
    tables: &'static [Table],
    source: Source,
) -> Result<Reply, ApiError> {
    let (address, have) = (address(&call), call.query.raw.text("have"));
    let opened = have.is_empty().then(Instant::now);
    let deadline = Instant::now() + call.query.wait.min(MAX_WAIT);
    let tables = [tables, &[Table::Namespaces]].concat();
    let topics: Vec<WatchKey> = tables.iter().copied().map(WatchKey::from).collect();
    let (slot, knew_leader) = (cache.slot(&address), call.backend.contact().known_leader);
    loop {
        let mut cached = slot.lock().await;
        let (now, state) = (Instant::now(), call.backend.snapshot());
        authorize_object(&call, &state, source)?;
        let index = state.indexes.newest(&tables);
        let is_usable = |page: &Arc<Rendered>| {
            page.is_recent(index, now, opened) && page.access.as_ref() == call.authorized.access()
        };
        let page = if let Some(page) = cached.clone().filter(is_usable) {
            page
        } else {
            let (hash, body) = Box::pin(render(&call, &state, &address, source)).await?;
            let rests_until = Instant::now() + rest(source, now.elapsed(), Arc::strong_count(&slot));
            let expires = now + if matches!(source, Source::Servers) { TICK / 2 } else { MAX_AGE };
            let access = call.authorized.access().cloned();
            Arc::clone(cached.insert(Arc::new(Rendered {
                access,
                index,
                hash,
                body,
                taken: now,
                rests_until,
                expires,
            })))
        };
        drop(cached);
        if page.hash != have || now >= deadline || knew_leader != call.backend.contact().known_leader {
            let reply = if page.hash == have {
                Reply::json(&json!({ "hash": have, "build": *web::BUILD }))?
            } else {
                page.body.reply("application/json", &call.parts.headers)?
            };
            return Ok(reply
                .with_meta(call.read_meta(state.index))
                .with_header(CACHE_CONTROL, HeaderValue::from_static("no-store"))
                .with_header(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff")));
        }
        if page.index == index {
            // Changed or not, the next round finds out.
            let _ = timeout_at(deadline.min(now + TICK), call.backend.changed(&state, &topics)).await;
        } else {
            drop(state);
            sleep_until(deadline.min(page.rests_until)).await;
        }
    }
}

fn rest(source: Source, cost: Duration, readers: usize) -> Duration {
    if matches!(source, Source::WhatIf) {
        return REST[1].max(cost * REST_FACTOR);
    }
    let crowd = REST_PER_READER * u32::try_from(readers.saturating_sub(FEW_READERS)).unwrap_or(u32::MAX);
    (cost * REST_FACTOR).max(crowd).clamp(REST[0], REST[1])
}

/// Checks the right to an allocation, whose namespace the request does not name.
fn authorize_object<C: Cluster>(call: &Call<C>, state: &Snapshot, source: Source) -> Result<(), ApiError> {
    if !matches!(source, Source::Allocation) {
        return Ok(());
    }
    let alloc = call.param("id").parse().ok().and_then(|id| state.alloc(id));
    call.authorized.require(alloc.map_or(On::AnyNamespace, |alloc| On::Namespace(&alloc.job.namespace)))
}

fn address<C: Cluster>(call: &Call<C>) -> Address {
    let account = match (call.backend.acl().enabled, &call.authorized.caller().token) {
        (false, _) => Account::Open,
        (true, None) => Account::Anonymous,
        (true, Some(_)) => {
            Account::Token(call.authorized.access().map(|access| access.accessor.clone()).unwrap_or_default())
        }
    };
    // The script adds region and namespace to links by itself.
    let asked =
        call.query.raw.pairs().filter(|(name, _)| name != "namespace" && !HOW.contains(&name.as_str()));
    let (path, namespace) = (call.parts.uri.path().to_owned(), call.query.namespace.clone());
    Address { path, namespace, question: Question::new(asked.cloned().collect()), account }
}
