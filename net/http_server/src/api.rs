//! From a request to its answer.
//!
//! Purpose: the one service behind all listeners: guard, path, route, query, forwarding, check, handler, answer.
//! Limits: keeps nothing between requests. Requests that a handler cannot answer here are passed on as they are,
//! before their body is read.

use std::convert::Infallible;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::{Duration, Instant};

use axum::body::{Body, HttpBody as _};
use axum::extract::Request;
use axum::response::Response;
use futures::future::{BoxFuture, TryFutureExt as _};
use http::request::Parts;
use http::uri::PathAndQuery;
use http::{Extensions, HeaderName, HeaderValue, Method, StatusCode, header};
use telemetry::metrics;
use tower::Service;
use wire::http::ListenerKind;

use crate::answer::{AnswerBudget, Charge, ResponseFormat, SharedAnswers, render, render_error};
use crate::audit::{Audit, CheckedNamespace, Recording};
use crate::authorize::{Authorized, Caller, Nothing, Permit, Scope, Token, authorize};
use crate::body::BodyMemory;
use crate::dispatch::{Dispatched, confirm_refusal, dispatch};
use crate::fair_pool::Owner;
use crate::query::Consistency;
use crate::requests::{Measured, Target};
use crate::route::{Cleaned, Filter, HandlerFuture, Params, Reach, Route, RouteMatch, clean};
use crate::streams::{EVENT_STREAM, Streams, until_revoked};
use crate::{
    ApiError, Backend, Call, Guard, GuardError, Query, Reply, RouteTable, answer::ReplyBody, cors, cut_off,
    forward, requests,
};

/// The time limit for resolving the token of a request that is audited.
const WHO_ASKS: Duration = Duration::from_secs(2);

pub(crate) type ResponseFuture = BoxFuture<'static, Result<Response, Infallible>>;

/// Settings of the API.
#[derive(Clone, Debug, Default)]
pub struct ApiConfig {
    /// The rules by which the TCP listener refuses requests.
    pub guard: Guard,
    /// Headers put on every answer below `/v1` (`http_api_response_headers`).
    pub response_headers: Vec<(HeaderName, HeaderValue)>,
    /// The audit log of requests, if there is one.
    pub audit: Option<Arc<Audit>>,
}

/// The API as a service. Clones share everything.
pub struct Api<B: ?Sized>(Arc<Shared<B>>);

struct Shared<B: ?Sized> {
    config: ApiConfig,
    routes: RouteTable<B>,
    streams: Streams,
    answers: Arc<SharedAnswers>,
    answer_budget: Arc<AnswerBudget>,
    body_memory: Arc<BodyMemory>,
    backend: Arc<B>,
}

impl<B: ?Sized> Clone for Api<B> {
    fn clone(&self) -> Api<B> {
        Api(self.0.clone())
    }
}

impl<B: ?Sized> std::fmt::Debug for Api<B> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Api").field("config", &self.0.config).finish_non_exhaustive()
    }
}

impl<B: Backend + ?Sized> Service<Request> for Api<B> {
    type Response = Response;
    type Error = Infallible;
    type Future = ResponseFuture;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request) -> Self::Future {
        self.answer(request)
    }
}

impl<B: Backend + ?Sized> Api<B> {
    /// Makes the API of a backend.
    #[must_use]
    pub fn new(config: ApiConfig, routes: RouteTable<B>, backend: Arc<B>) -> Api<B> {
        Api(Arc::new(Shared {
            config,
            routes,
            streams: Streams::default(),
            answers: Arc::default(),
            answer_budget: Arc::default(),
            body_memory: Arc::default(),
            backend,
        }))
    }

    /// Answers a request of this agent itself, as if it had come by its unix socket.
    pub async fn ask(&self, mut request: Request) -> Response {
        request.extensions_mut().insert(ListenerKind::Unix);
        let Ok(response) = self.answer(request).await;
        response
    }

    /// Ends the streams of events, since the agent stops; waits for their readers up to `limit`.
    pub async fn end_streams(&self, limit: Duration) {
        self.0.streams.end(limit).await;
    }

    /// Returns the route table.
    #[must_use]
    pub fn routes(&self) -> &RouteTable<B> {
        &self.0.routes
    }

    /// Answers a request that came by the socket of a task, where nobody is anonymous.
    pub async fn answer_task(&self, request: Request) -> Response {
        let known = match Token::from_headers(request.headers()) {
            None => Err(ApiError::new(StatusCode::UNAUTHORIZED, "Unauthorized")),
            Some(token) => match self.0.backend.knows(&token).await {
                Ok(true) => Ok(()),
                Ok(false) => Err(ApiError::new(StatusCode::FORBIDDEN, "Forbidden")),
                Err(error) => Err(error),
            },
        };
        match known {
            Ok(()) => {
                let Ok(response) = self.answer(request).await;
                response
            }
            Err(error) => {
                render_error(&error, ResponseFormat::of(request.headers()), Charge::default()).await
            }
        }
    }

    /// Answers a request. What a blocking query keeps during its wait is out of the processor's cache when it is woken,
    /// so this future is small: the steps before and after the handler are on the heap, each for a moment.
    pub(crate) fn answer(&self, mut request: Request) -> ResponseFuture {
        let (start, method) = (Instant::now(), request.method().clone());
        let target = Target::new(request.uri().path_and_query().map_or("", PathAndQuery::as_str));
        let is_events = request.uri().path() == EVENT_STREAM;
        requests::count(&method);
        let format = ResponseFormat::of(request.headers());
        let below_v1 = request.uri().path().starts_with("/v1/");
        let follows = request.uri().query().is_some_and(|query| query.contains("follow=true"));
        let streams_to_browser = follows && crate::guard::may_be_browser(request.headers());
        let sharing = cors::Sharing::of(&request);
        let namespace = CheckedNamespace::attach(&mut request, self.0.config.audit.is_some());
        let api = self.clone();
        Box::pin(async move {
            let mut recording: Option<Box<Recording>> = None;
            let mut charge = Charge::default();
            let routed = Box::pin(api.route_request(request, &mut recording)).await;
            let mut outcome = match routed {
                Ok(Routed::Running(running, measured)) => api.finish(running, &mut charge, measured).await,
                Ok(Routed::Replied(reply)) => Ok(reply),
                Err(error) => Err(error),
            };
            namespace.take_from(&mut outcome);
            let mut response = Box::pin(respond(outcome, recording, format, charge)).await;
            namespace.report(&mut response);
            if let Some(sharing) = sharing {
                sharing.put(&mut response);
            }
            if streams_to_browser {
                // Otherwise nginx holds the stream back until its buffer is full.
                response.headers_mut().insert("x-accel-buffering", HeaderValue::from_static("no"));
            }
            if below_v1 {
                for (name, value) in &api.0.config.response_headers {
                    response.headers_mut().insert(name, value.clone());
                }
            }
            requests::note(&method, &target, response.status(), start);
            Ok(if is_events { api.0.streams.ends(response) } else { response })
        })
    }

    /// Writes a request down before it is carried out, unless the server that passed it on has done so.
    fn record(
        &self,
        request: &Request,
    ) -> impl Future<Output = Result<Option<Recording>, ApiError>> + Send + use<'_, B> {
        let audit = self.0.config.audit.as_ref();
        let noted = audit.zip(request.extensions().get::<ListenerKind>()).and_then(|(audit, via)| {
            let token = Token::from_headers(request.headers());
            let caller = Caller { token, via: via.clone(), forwarded: None };
            let is_first = !forward::is_passed_on(request.headers(), via);
            is_first.then(|| (audit.note(request, via), caller))
        });
        async move {
            let Some((recording, caller)) = noted else { return Ok(None) };
            let permit = tokio::time::timeout(WHO_ASKS, self.0.backend.authenticate(&caller)).await;
            recording.received(permit.ok().and_then(Result::ok).as_deref()).map(Some)
        }
    }

    /// Does all that comes before the handler. The recording is left to the caller, who completes it for errors too.
    async fn route_request(
        &self,
        mut request: Request,
        recording: &mut Option<Box<Recording>>,
    ) -> Result<Routed<'_, B>, ApiError> {
        *recording = self.record(&request).await?.map(Box::new);
        let via = request.extensions().get::<ListenerKind>().cloned();
        let via = via.ok_or_else(|| ApiError::internal("the request came through no known listener"))?;
        let (guard, is_static_file) = (&self.0.config.guard, self.0.routes.is_static_file);
        if let Err(refusal) =
            guard.check(&via, request.method(), request.uri(), request.headers(), is_static_file)
        {
            self.excuse(Token::from_headers(request.headers()), &refusal).await?;
        }
        let forwarded = forward::receive(request.headers_mut(), &via);

        let path = match clean(request.uri().path()) {
            Cleaned::Path(path) => path,
            Cleaned::Redirect(path) => {
                // Clients turn a write into a read when they follow a 301.
                let reads = [Method::GET, Method::HEAD].contains(request.method());
                let status =
                    if reads { StatusCode::MOVED_PERMANENTLY } else { StatusCode::TEMPORARY_REDIRECT };
                return redirect(status, &path, &request).map(Routed::Replied);
            }
            Cleaned::Broken => return Err(ApiError::bad_request("invalid URL escape")),
        };
        match &*path {
            "/" => return redirect(StatusCode::TEMPORARY_REDIRECT, "/ui/", &request).map(Routed::Replied),
            // Relative, so that it stays below the path of a proxy.
            "/ui" => return redirect(StatusCode::MOVED_PERMANENTLY, "ui/", &request).map(Routed::Replied),
            _ => {}
        }
        let RouteMatch { route, params } = self.0.routes.find(request.method(), &path)?;
        let measured = Measured::new(request.method(), route.path);
        let query = Query::parse(request.uri().query().unwrap_or_default())?;

        let backend = &self.0.backend;
        let mut request = match dispatch(&**backend, route, &query, forwarded.as_ref(), request).await? {
            Dispatched::Here(request) => request,
            Dispatched::Answered(response) => {
                return Ok(Routed::Replied(Reply::new(ReplyBody::Response(Box::new(response)))));
            }
        };
        if route.reach == Reach::Region {
            backend.prepare_read(query.consistency).await?;
        }
        let token = Token::from_headers(request.headers());
        let caller = Caller { token, via, forwarded };
        // The caller has the listener. Most requests have no other extension, and so have less to free after a wait.
        request.extensions_mut().remove::<ListenerKind>();
        if request.extensions().is_empty() {
            *request.extensions_mut() = Extensions::new();
        }
        let (parts, body) = request.into_parts();
        let running = self.begin(route, MatchedRequest { caller, params, query, parts }, body).await?;
        Ok(Routed::Running(running, measured))
    }

    /// Refuses what a web page may have sent, unless it carries a token that is worth something: any page can make one up.
    async fn excuse(&self, token: Option<Token>, refusal: &GuardError) -> Result<(), ApiError> {
        let is_known = match token {
            Some(token) => self.0.backend.knows(&token).await.unwrap_or(false),
            None => false,
        };
        if is_known { Ok(()) } else { Err(ApiError::new(StatusCode::FORBIDDEN, refusal.to_string())) }
    }

    /// Waits for the reply of a handler, and leaves the charge for it or its error in `charge`. What waits or goes on ends
    /// with the rights of its caller.
    async fn finish<'a>(
        &'a self,
        mut running: Running<'a, B>,
        charge: &mut Charge,
        _measured: Option<Measured>,
    ) -> Result<Reply, ApiError> {
        let mut account = self.0.answer_budget.account(running.owner);
        let mut has_queued = false;
        loop {
            let Running { route, answer, mut revoked, mut again, pretty, .. } = running;
            let blocks = again.as_ref().is_some_and(|request| request.query.index > 0);
            let of_region = again.as_ref().filter(|_| route.reach == Reach::Region);
            let consistency = of_region.map_or(Consistency::Stale, |request| request.query.consistency);
            let outcome = tokio::select! {
                biased;
                outcome = answer => Some(outcome),
                () = &mut revoked, if blocks => None,
                () = cut_off(&*self.0.backend, consistency), if blocks => Some(Err(ApiError::no_leader())),
            };

            if let Some(outcome) = outcome {
                let outcome = if pretty { outcome.map(Reply::indented) } else { outcome };
                let shortage = match account.charge_outcome(&outcome) {
                    Ok(granted) => {
                        *charge = granted;
                        return Ok(end_with(route.path, checked(route, outcome?), revoked));
                    }
                    Err(shortage) => shortage,
                };
                drop(outcome);

                let request = again.as_mut().filter(|_| !has_queued).ok_or(shortage)?;
                request.query.wait = Duration::ZERO;
                Box::pin(account.reserve(shortage)).await?;
                has_queued = true;
            }

            let request = again.expect("only reads block or queue");
            running = Box::pin(self.begin(route, *request, Body::empty())).await?;
        }
    }

    /// Checks a request and hands it to its handler.
    async fn begin<'a>(
        &self,
        route: &'a Route<B>,
        asked: MatchedRequest,
        body: Body,
    ) -> Result<Running<'a, B>, ApiError> {
        // Reads have passed a barrier already.
        let leader =
            matches!(route.reach, Reach::Leader | Reach::AuthoritativeRegion).then_some(&self.0.backend);
        let authorized = match (self.check(route, &asked).await, leader) {
            (Err(refusal), Some(leader)) => return confirm_refusal(Arc::clone(leader), refusal).await,
            (checked, _) => checked?,
        };
        let is_read = asked.parts.method == Method::GET && (asked.query.index > 0 || body.is_end_stream());
        let again = is_read.then(|| Box::new(asked.clone()));
        let pretty = asked.query.pretty;
        let owner = match &asked.caller.token {
            _ if asked.caller.is_agent() => Owner::Agents,
            Some(token) if !is_open(route) => Owner::Token(token.clone()),
            _ => Owner::Anonymous,
        };

        let call = Call {
            backend: Arc::clone(&self.0.backend),
            params: asked.params,
            query: asked.query,
            authorized: authorized.noting(CheckedNamespace::of(&asked.parts.extensions)),
            parts: asked.parts,
            body: body.into(),
            account: self.0.answer_budget.account(owner.clone()),
            answers: Arc::clone(&self.0.answers),
            scope: route.scope,
            body_memory: Arc::clone(&self.0.body_memory),
            lease: None,
        };
        let revoked = call.revoked();
        let mut answer = route.handler.run(call);
        if let Some(leader) = leader.cloned() {
            answer = Box::pin(answer.or_else(|refusal| confirm_refusal(leader, refusal)));
        }
        Ok(Running { route, answer, revoked, again, owner, pretty })
    }

    /// Finds out who asks, and whether they may.
    async fn check(&self, route: &Route<B>, asked: &MatchedRequest) -> Result<Authorized, ApiError> {
        let backend = &self.0.backend;
        let open = is_open(route);
        let start = Instant::now();
        let permit: Arc<dyn Permit> =
            if open { Arc::new(Nothing) } else { backend.authenticate(&asked.caller).await? };
        if !open {
            metrics::time("nomad.nomad.acl.resolve_token", start);
        }
        authorize(asked.caller.clone(), permit, route.capability, route.scope, &asked.query)
    }
}

/// A request that is answered here.
#[derive(Clone)]
struct MatchedRequest {
    caller: Caller,
    params: Params,
    query: Query,
    parts: Parts,
}

/// A request that has found who answers it.
enum Routed<'a, B: ?Sized> {
    /// It was redirected, or answered by another agent.
    Replied(Reply),
    /// Its handler has it.
    Running(Running<'a, B>, Option<Measured>),
}

/// A request that its handler has.
struct Running<'a, B: ?Sized> {
    route: &'a Route<B>,
    answer: HandlerFuture,
    /// Completes when the rights of the caller change.
    revoked: BoxFuture<'static, ()>,
    /// A read starts over when the rights of its token change while it blocks, or after it has queued for memory.
    again: Option<Box<MatchedRequest>>,
    owner: Owner,
    pretty: bool,
}

/// Records what became of a request, and makes its response.
async fn respond(
    mut outcome: Result<Reply, ApiError>,
    recording: Option<Box<Recording>>,
    format: ResponseFormat,
    charge: Charge,
) -> Response {
    if let Some(recording) = recording {
        outcome = recording.complete(outcome);
    }
    match outcome {
        Ok(reply) => render(reply, format, charge).await,
        Err(error) => render_error(&error, format, charge).await,
    }
}

/// Tells whether anybody may use a route, whatever token comes along.
fn is_open<B: ?Sized>(route: &Route<B>) -> bool {
    route.scope == Scope::Open && route.capability.is_empty()
}

/// Checks that a list was filtered.
fn checked<B: ?Sized>(route: &Route<B>, reply: Reply) -> Reply {
    debug_assert!(
        route.filter == Filter::None || reply.filtered || !matches!(reply.body, ReplyBody::Json(_)),
        "{} is a list, but its answer was not made from filtered entries",
        route.path
    );
    reply
}

/// Ends a body that goes on when the rights of its reader change.
fn end_with(path: &str, reply: Reply, revoked: BoxFuture<'static, ()>) -> Reply {
    let cut = |body: Body| until_revoked(path, body, revoked);
    let body = match reply.body {
        ReplyBody::Stream(content_type, body) => ReplyBody::Stream(content_type, cut(body)),
        // Another agent answers; what has a length ends by itself, and a switch to another protocol has no body.
        ReplyBody::Response(response)
            if response.status() == StatusCode::OK
                && !response.headers().contains_key(header::CONTENT_LENGTH) =>
        {
            ReplyBody::Response(Box::new(response.map(cut)))
        }
        other @ (ReplyBody::Empty
        | ReplyBody::Json(_)
        | ReplyBody::LongList(_)
        | ReplyBody::Bytes(..)
        | ReplyBody::Response(_)) => other,
    };
    Reply { body, ..reply }
}

/// Sends the client to another path of this agent; the query is kept.
fn redirect(status: StatusCode, path: &str, request: &Request) -> Result<Reply, ApiError> {
    let query = request.uri().query().map(|query| format!("?{query}")).unwrap_or_default();
    let target = format!("{path}{query}");
    let location =
        HeaderValue::from_bytes(target.as_bytes()).map_err(|_| ApiError::bad_request("invalid URL"))?;
    let words = status.canonical_reason().unwrap_or_default();
    let escaped =
        target.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&#34;");
    let page = format!("<a href=\"{escaped}\">{words}</a>.\n\n");
    let reply = Reply::new(ReplyBody::Bytes("text/html; charset=utf-8", page.into()));
    Ok(reply.with_status(status).with_header(header::LOCATION, location))
}

#[cfg(test)]
mod tests;
