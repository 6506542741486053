//! One request on its way to a handler.
//!
//! Purpose: everything a handler gets: the backend, the path's parameters, the query, the proof of the check and
//! the body.
//! Limits: a body is read once, and only for a caller who may have the route's right. Its memory is leased until the call is dropped.

use std::sync::Arc;

use axum::body::{Body, HttpBody as _};
use bytes::Bytes;
use futures::future::BoxFuture;
use http::request::Parts;
use parking_lot::Mutex;
use serde::de::DeserializeOwned;

use crate::answer::{AnswerAccount, Asker, SharedAnswers};
use crate::authorize::Scope;
use crate::body::{BodyMemory, Lease, MAX_BODY, MAX_RESTRICTED_BODY, MeasuredJson, Sender};
use crate::route::Params;
use crate::{ApiError, Authorized, Backend, Meta, Query, body};

/// A request that has been routed and checked.
#[derive(Debug)]
pub struct Call<B: ?Sized> {
    /// The agent behind the API.
    pub backend: Arc<B>,
    /// The values in the path.
    pub params: Params,
    /// The common query parameters, and the raw ones.
    pub query: Query,
    /// Proof that the caller may ask this.
    pub authorized: Authorized,
    /// The request's head, for what needs it whole (a WebSocket upgrade, for example). Its listener is in the caller.
    pub parts: Parts,
    /// The body, unread; behind a lock only so that a call can be shared between threads.
    pub body: Mutex<Body>,
    /// The caller's budget for answers. A whole reply is charged to it when the handler returns.
    pub account: AnswerAccount,
    pub(crate) answers: Arc<SharedAnswers>,
    pub(crate) scope: Scope,
    pub(crate) body_memory: Arc<BodyMemory>,
    /// Opened by the first read of the body; boxed, since the many queries that wait have none.
    pub(crate) lease: Option<Box<Lease>>,
}

impl<B: Backend + ?Sized> Call<B> {
    /// Completes when the caller's rights change or end. Sessions that outlive their answer end with it.
    pub fn revoked(&self) -> BoxFuture<'static, ()> {
        if self.authorized.access().is_none() {
            return Box::pin(std::future::pending());
        }
        let (backend, authorized) = (Arc::clone(&self.backend), self.authorized.clone());
        Box::pin(async move { backend.revoked(authorized.caller(), &**authorized.permit()).await })
    }

    /// Returns the headers of a read at an index.
    #[must_use]
    pub fn read_meta(&self, index: u64) -> Meta {
        Meta::read(index, self.backend.contact())
    }
}

impl<B: ?Sized> Call<B> {
    /// Returns a value of the path.
    #[must_use]
    pub fn param(&self, name: &str) -> &str {
        self.params.get(name)
    }

    /// Counts a blocking query among those that ask the same; `None` for any other request.
    pub fn asker(&self) -> Option<Asker> {
        if self.parts.method != http::Method::GET || self.query.index == 0 {
            return None;
        }
        let target = self.parts.uri.path_and_query()?.as_str();
        Some(self.answers.join(target, self.authorized.caller(), Arc::clone(self.authorized.permit())))
    }

    /// Takes the body as it came, to pass it on.
    pub fn unread_body(&mut self) -> Body {
        std::mem::take(self.body.get_mut())
    }

    /// Puts a body back that was only looked at, so that the call can be passed on.
    pub fn put_back(&mut self, body: Bytes) {
        self.body = Mutex::new(Body::from(body));
    }

    /// Adds to the query the node that the body names, so that whoever the call is passed on to finds it.
    pub fn name_node(&mut self, node: &str) -> Result<(), ApiError> {
        let query = self.parts.uri.query().map(|query| format!("{query}&")).unwrap_or_default();
        let uri = format!("{}?{query}node_id={}", self.parts.uri.path(), text::percent_encode(node));
        self.parts.uri = uri.parse().map_err(|_| ApiError::bad_request("invalid node id"))?;
        self.query = Query::parse(self.parts.uri.query().unwrap_or_default())?;
        Ok(())
    }

    /// Reads the whole body.
    pub async fn take_body(&mut self) -> Result<Bytes, ApiError> {
        self.take_body_up_to(MAX_BODY).await
    }

    /// Reads the whole body for a route that has its own limit.
    pub async fn take_body_up_to(&mut self, limit: usize) -> Result<Bytes, ApiError> {
        let body = self.unread_body();
        // Other scopes were checked before the handler ran; here the body may name the object.
        if self.scope == Scope::Object
            && let Err(refusal) = self.authorized.require_anywhere()
        {
            body::discard(body);
            return Err(refusal);
        }

        let limit = if self.lease().is_restricted() { limit.min(MAX_RESTRICTED_BODY) } else { limit };
        if limit <= MAX_BODY {
            return body::receive(body, limit, Some(self.lease())).await;
        }

        // An archive may be larger than all buffers together, so it takes working memory instead.
        let announced = body.size_hint().exact().and_then(|length| usize::try_from(length).ok());
        self.reserve_memory(announced.unwrap_or(limit)).await?;
        body::collect_at_most(body, limit).await
    }

    /// Reads the body as the request that the handler [`takes`](crate::route::Handler::takes); an empty one is refused.
    pub async fn take<T: DeserializeOwned>(&mut self) -> Result<T, ApiError> {
        body::typed(self.take_json().await?)
    }

    /// The same for a request whose body may be empty.
    pub async fn take_optional<T: DeserializeOwned>(&mut self) -> Result<Option<T>, ApiError> {
        self.take_optional_json().await?.map(body::typed).transpose()
    }

    /// Reads the body as JSON; an empty one is refused.
    pub(crate) async fn take_json(&mut self) -> Result<serde_json::Value, ApiError> {
        let bytes = self.take_body().await?;
        self.decode_json(&bytes).await
    }

    /// Reads the body as JSON; `None` when it is empty.
    async fn take_optional_json(&mut self) -> Result<Option<serde_json::Value>, ApiError> {
        let bytes = self.take_body().await?;
        if bytes.is_empty() { Ok(None) } else { self.decode_json(&bytes).await.map(Some) }
    }

    /// Decodes the body that was taken, once there is memory for the result.
    pub async fn decode_json(&mut self, bytes: &[u8]) -> Result<serde_json::Value, ApiError> {
        let json = MeasuredJson::new(bytes, self.lease().working_limit())?;
        self.reserve_memory(json.footprint).await?;
        json.decode()
    }

    /// Waits for memory to work on the body. It replaces what was reserved before, so drop the decoded JSON first.
    pub async fn reserve_memory(&mut self, bytes: usize) -> Result<(), ApiError> {
        self.lease().reserve(bytes).await
    }

    fn lease(&mut self) -> &mut Lease {
        self.lease.get_or_insert_with(|| {
            let caller = self.authorized.caller();
            let sender = if self.scope == Scope::Open && !caller.is_agent() {
                Sender::Anybody
            } else if self.query.index > 0 {
                Sender::BlockingQuery
            } else {
                Sender::Entitled(caller.token.clone())
            };
            Box::new(self.body_memory.lease(sender))
        })
    }
}
