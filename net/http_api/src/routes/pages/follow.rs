//! Long polling of a page: `have=HASH&index=N` waits until the page differs from the one that the reader has.
//!
//! With `follow=true`, a page that keeps changing is answered with a stream of frames, each four bytes of length and then
//! the page's JSON in gzip: a change costs the server one write for each reader instead of a whole request. Like every
//! waiting read, it is authorized again when the caller's rights change, and a stream ends then.
//! Limits: waits at most [`MAX_WAIT`]. A stream ends after [`MAX_STREAM`], or after [`QUIET`] without a change, which bounds
//! the delay behind a proxy that buffers. Between two renderings a page rests, the longer the more it costs.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use bytes::Bytes;
use futures::{StreamExt, stream};
use http::header::{CACHE_CONTROL, HeaderName, HeaderValue, X_CONTENT_TYPE_OPTIONS};
use model::AclToken;
use state::watch::WatchKey;
use state::{Snapshot, Table};
use tokio::time::{Instant, sleep_until, timeout};
use web::{Account, Question};

use super::Source;
use super::answer::WebPage;
use super::cache::{Address, Cache, Rendered, Slot};
use super::render::{Drawn, render};
use super::rest::Rest;
use crate::access::policy_names;
use crate::answer::ReplyBody;
use crate::authorize::On;
use crate::cluster::Cluster;
use crate::{ApiError, Call, Json, Reply};

const MAX_WAIT: Duration = Duration::from_secs(60);
const MAX_STREAM: Duration = Duration::from_secs(10);
const QUIET: Duration = Duration::from_secs(1);
/// The interval at which a waiting reader polls facts that are in no table: the presence of a leader and the live servers.
const TICK: Duration = Duration::from_secs(2);
/// After this time a page is rendered again, since some of what it says depends on the clock.
const MAX_AGE: Duration = Duration::from_secs(60);
/// The name of the reader's token, percent-encoded. It is not in the page, which readers with other tokens share.
const TOKEN_NAME: HeaderName = HeaderName::from_static("x-token-name");
/// Parameters that say how to ask, not what for.
const HOW: [&str; 6] = ["have", "index", "wait", "follow", "stale", "region"];

/// A reader's request for a page.
struct Follower<C> {
    call: Call<C>,
    slot: Arc<Slot>,
    tables: &'static [Table],
    source: Source,
}

pub(super) async fn follow<C: Cluster>(
    call: Call<C>,
    cache: Arc<Cache>,
    tables: &'static [Table],
    source: Source,
) -> Result<Json<WebPage<'static>>, ApiError> {
    let slot = cache.slot(address(&call, source), call.authorized.access().map(|access| &access.permit));
    let follower = Box::new(Follower { call, slot, tables, source });
    let (asked, call) = (Instant::now(), &follower.call);
    // Only a read with an index is checked again when its rights change, so no other may wait.
    let wait = if call.query.index > 0 { call.query.wait.min(MAX_WAIT) } else { Duration::ZERO };
    let (have, deadline) = (call.query.raw.text("have"), asked + wait);
    let first = Box::pin(follower.current(have.is_empty().then_some(asked))).await?.0;
    let page = if first.hash == have { follower.next_page(have, deadline).await? } else { Some(first) };

    let state = call.backend.snapshot();
    let (meta, name) = (call.read_meta(state.index), token_name(call, &state));
    // The headers of a stream are those of its beginning, and a reader has to hear when there is a leader again.
    let may_stream =
        call.query.raw.text("follow") == "true" && meta.contact.is_some_and(|one| one.known_leader);
    let mut reply = match page {
        None => Reply::from(Json::new(&WebPage { build: &web::BUILD, hash: have, title: None, html: None })?),
        Some(page) if may_stream && page.is_busy => frames(follower, page, deadline),
        Some(page) => page.body.reply("application/json", &call.parts.headers)?,
    };
    reply.headers.extend(name.map(|name| (TOKEN_NAME, name)));
    Ok(Json::assume(reply)
        .with_meta(meta)
        .with_header(CACHE_CONTROL, HeaderValue::from_static("no-store"))
        .with_header(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff")))
}

/// Sends a page and those that follow it. A slow reader skips some; after an error they ask again, and are told of it.
fn frames<C: Cluster>(follower: Box<Follower<C>>, first: Arc<Rendered>, deadline: Instant) -> Reply {
    let end = deadline.min(Instant::now() + MAX_STREAM);
    let start = stream::iter([first.frame.clone()]);
    let rest = stream::unfold((follower, first), move |(follower, last)| async move {
        let now = Instant::now();
        if now >= end {
            return None;
        }
        let page = follower.next_page(&last.hash, end.min(now + QUIET)).await.ok().flatten()?;
        Some((page.frame.clone(), (follower, page)))
    });
    let body = Body::from_stream(start.chain(rest).map(Ok::<Bytes, Infallible>));
    Reply::new(ReplyBody::Stream("application/octet-stream", body))
}

impl<C: Cluster> Follower<C> {
    /// Waits for a page with another hash; none when the time is up or there is no leader.
    async fn next_page(&self, have: &str, deadline: Instant) -> Result<Option<Arc<Rendered>>, ApiError> {
        tokio::select! {
            biased;
            page = self.slot.other_than(have) => Ok(Some(page)),
            () = self.give_up(deadline) => Ok(None),
            error = self.look_out() => Err(error),
        }
    }

    async fn give_up(&self, deadline: Instant) {
        loop {
            sleep_until(deadline.min(Instant::now() + TICK)).await;
            if Instant::now() >= deadline || !self.call.backend.contact().known_leader {
                return;
            }
        }
    }

    /// Keeps the page current for all its readers, once it is this one's turn. The others hold no snapshot and no watch.
    async fn look_out(&self) -> ApiError {
        let _lookout = self.slot.lookout.lock().await;
        loop {
            if let Err(error) = Box::pin(self.refresh()).await {
                return error;
            }
        }
    }

    /// Renders the page if that is due, and waits until it may be due again.
    async fn refresh(&self) -> Result<(), ApiError> {
        let (page, state) = self.current(None).await?;
        if page.index == self.index_of(&state) {
            let mut topics: Vec<WatchKey> = self.tables.iter().copied().map(WatchKey::from).collect();
            topics.push(Table::Namespaces.into());
            // Changed or not, the next round finds out.
            let _ = timeout(TICK, self.call.backend.changed(&state, &topics)).await;
        } else {
            drop(state);
            sleep_until(page.rest.until).await;
        }
        Ok(())
    }

    /// The newest index of the tables that the page is made of.
    fn index_of(&self, state: &Snapshot) -> u64 {
        state.indexes.newest(self.tables).max(state.indexes.of(Table::Namespaces))
    }

    /// Returns a rendering that will do, with the present state. One reader renders when there is none; the others wait.
    /// `opened` is when this one asked, unless they have the page already.
    async fn current(&self, opened: Option<Instant>) -> Result<(Arc<Rendered>, Snapshot), ApiError> {
        let (call, slot, source) = (&self.call, &self.slot, self.source);
        let (mut pages, mut turn) = (slot.page.subscribe(), None);
        loop {
            let last = pages.borrow_and_update().clone();
            let (taken, state) = (Instant::now(), call.backend.snapshot());
            authorize_object(call, &state, source)?;
            let index = self.index_of(&state);
            if let Some(page) = last.clone().filter(|page| page.is_recent(index, taken, opened)) {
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
            let Drawn { hash, body, took } = Box::pin(render(call, &state, &slot.address, source)).await?;
            let rest = if matches!(source, Source::WhatIf) {
                Rest::long(Instant::now(), took)
            } else {
                Rest::after(
                    last.as_ref().map(|page| page.rest),
                    Instant::now(),
                    took,
                    Arc::strong_count(slot),
                )
            };
            let expires = taken + if matches!(source, Source::Servers) { TICK / 2 } else { MAX_AGE };
            let (since, is_busy) = match &last {
                Some(last) if last.hash == hash => (last.since, last.is_busy),
                Some(last) => (taken, taken < last.since + QUIET),
                None => (taken, false),
            };
            let frame = frame(body.as_gzip());
            let page = Arc::new(Rendered { index, hash, body, frame, since, is_busy, taken, rest, expires });
            slot.publish(&page);
            return Ok((page, state));
        }
    }
}

fn frame(gzip: &[u8]) -> Bytes {
    let length = u32::try_from(gzip.len()).unwrap_or(u32::MAX).to_be_bytes();
    Bytes::from([length.as_slice(), gzip].concat())
}

fn own_token<'a, C: Cluster>(call: &Call<C>, state: &'a Snapshot) -> Option<&'a Arc<AclToken>> {
    state.acl_token(&call.authorized.access()?.accessor)
}

fn token_name<C: Cluster>(call: &Call<C>, state: &Snapshot) -> Option<HeaderValue> {
    HeaderValue::try_from(text::percent_encode(&own_token(call, state)?.name)).ok()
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
    let asked = call.query.raw.pairs().filter(|(name, _)| *name != "namespace" && !HOW.contains(name));
    let asked = asked.map(|(name, value)| (name.to_owned(), value.to_owned()));
    let (path, namespace) = (call.parts.uri.path().to_owned(), call.query.namespace.clone());
    Address { path, namespace, question: Question::new(asked.collect()), account, rights }
}
