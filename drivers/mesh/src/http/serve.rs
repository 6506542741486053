//! Serving one HTTP connection.

use std::convert::Infallible;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use http::header::CONNECTION;
use http::{HeaderValue, Method, Request, Response, StatusCode};
use http_body_util::{Either, Full};
use hyper::body::{Body as _, Incoming};
use hyper::service::service_fn;
use hyper::upgrade::OnUpgrade;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::conn::auto;
use parking_lot::Mutex;

use super::body::Holding;
use super::departure::DelayedEnd;
use super::last_words::LastWords;
use super::message::{adapt_request, edit, has_unknown_coding, offers_upgrade, remove_hop_by_hop};
use super::routing::{find_route, has_ambiguous_host};
use super::target::{InProgress, Target};
use super::{MAX_HEAD_BYTES, STREAM_WINDOW};
use crate::config::{HttpRoute, HttpRule};
use crate::memory::{Reservation, Use};
use crate::outbound::DialError;
use crate::proxy::Proxy;
use crate::relay::relay;
use crate::socket::{ReadAhead, Socket};

const FIRST_REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// The time for each later request's head. It is longer than load balancers commonly keep idle connections.
const IDLE_TIMEOUT: Duration = Duration::from_mins(15);
/// The announced length from which an answer is a download.
const DOWNLOAD_BYTES: u64 = 1 << 20;

type Body = Either<Holding<(InProgress, Reservation, Arc<()>)>, Full<Bytes>>;

/// What the connections of one listener share.
pub(crate) struct Gateway {
    proxy: Arc<Proxy>,
    targets: Vec<Target>,
    builder: auto::Builder<TokioExecutor>,
}

impl Gateway {
    pub(crate) fn new(proxy: &Arc<Proxy>, routes: Vec<HttpRoute>) -> Self {
        let mut builder = auto::Builder::new(TokioExecutor::new());
        builder.http1().timer(TokioTimer::new()).header_read_timeout(IDLE_TIMEOUT).preserve_header_case(true);
        builder.http1().max_buf_size(MAX_HEAD_BYTES as usize);
        builder.http2().max_header_list_size(MAX_HEAD_BYTES).max_send_buf_size(MAX_HEAD_BYTES as usize);
        builder.http2().initial_stream_window_size(STREAM_WINDOW);

        let targets = routes.into_iter().map(|route| Target::new(proxy, route)).collect();
        Self { proxy: Arc::clone(proxy), targets, builder }
    }
}

/// One caller's connection.
struct Visitor {
    gateway: Arc<Gateway>,
    address: Option<HeaderValue>,
    /// Held until its first request.
    setup: Mutex<Option<Reservation>>,
    /// Has one more reference for each open request.
    requests: Arc<()>,
    may_stall: Arc<AtomicBool>,
}

pub(crate) async fn serve(gateway: Arc<Gateway>, stream: impl Socket, setup: Reservation) {
    let visitor = Arc::new(Visitor {
        gateway: Arc::clone(&gateway),
        address: stream.peer().and_then(|address| address.to_string().try_into().ok()),
        setup: Mutex::new(Some(setup)),
        requests: Arc::default(),
        may_stall: stream.may_stall(),
    });
    let stream = DelayedEnd::new(Box::new(stream), Arc::downgrade(&visitor.requests));
    let service = service_fn(|request| {
        let (visitor, open) = (Arc::clone(&visitor), Arc::clone(&visitor.requests));
        // Boxed, so that an idle connection does not keep its memory.
        Box::pin(async move { Ok::<_, Infallible>(visitor.answer(request, open).await) })
    });
    let stays_silent = async {
        tokio::time::sleep(FIRST_REQUEST_TIMEOUT).await;
        visitor.setup.lock().is_some()
    };

    // Errors are the caller's, and hyper has answered those that can be.
    let mut connection = pin!(gateway.builder.serve_connection_with_upgrades(TokioIo::new(stream), service));
    tokio::select! {
        biased;
        _ = &mut connection => return,
        true = stays_silent => return,
        () = gateway.proxy.work.stopping() => {}
    }
    connection.as_mut().graceful_shutdown();
    connection.await.ok();
}

impl Visitor {
    async fn answer(&self, mut request: Request<Incoming>, open: Arc<()>) -> Response<Body> {
        let Gateway { proxy, targets, .. } = &*self.gateway;
        proxy.work.counts().requests += 1;
        let Some(mut reservation) = self.admit().await else { return overloaded(proxy) };
        let is_get = request.method() == Method::GET;
        if has_unknown_coding(request.headers()) {
            return refusal(StatusCode::NOT_IMPLEMENTED, "the transfer coding is not supported");
        }

        let position = find_route(targets.iter().map(|target| &target.route.rule), &request);
        let Some(position) = position.filter(|_| request.method() != Method::CONNECT) else {
            return refusal(StatusCode::NOT_FOUND, "no route matches this request");
        };
        let (target, route) = (&targets[position], &targets[position].route);
        let is_ingress = matches!(route.rule, HttpRule::Ingress { .. });
        if is_ingress && has_ambiguous_host(&request) {
            return refusal(StatusCode::BAD_REQUEST, "the host is not valid");
        }

        // After an upgrade no request is seen, so an exposed path would open all others.
        let may_upgrade = is_ingress && offers_upgrade(request.headers());
        let caller = may_upgrade.then(|| hyper::upgrade::on(&mut request));
        adapt_request(&mut request, route, self.address.as_ref().filter(|_| is_ingress), may_upgrade);

        let (mut response, in_progress) = match target.send(request).await {
            Ok(sent) => sent,
            Err(DialError::Denied) => return refusal(StatusCode::FORBIDDEN, "denied by an intention"),
            Err(DialError::BrokenRequest) => return refusal(StatusCode::BAD_REQUEST, "the body is broken"),
            Err(_) => return refusal(StatusCode::SERVICE_UNAVAILABLE, "the service is unavailable"),
        };
        if has_unknown_coding(response.headers()) && !response.body().is_end_stream() {
            return refusal(StatusCode::BAD_GATEWAY, "the service's transfer coding is not supported");
        }

        // Better refused now than cut halfway.
        if is_get && response.body().size_hint().lower() >= DOWNLOAD_BYTES {
            let Some(download) = proxy.memory.reserve_download() else { return overloaded(proxy) };
            reservation = download;
            self.may_stall.store(true, Ordering::Relaxed);
        }

        let is_upgraded = response.status() == StatusCode::SWITCHING_PROTOCOLS;
        let keeps_upgrade = is_upgraded || response.status() == StatusCode::UPGRADE_REQUIRED;
        remove_hop_by_hop(response.headers_mut(), keeps_upgrade);
        edit(response.headers_mut(), &route.response_headers);
        *response.version_mut() = http::Version::default();
        if !is_upgraded {
            return response
                .map(|body| Either::Left(Holding { body, _held: (in_progress, reservation, open) }));
        }

        let Some(caller) = caller else {
            return refusal(StatusCode::BAD_GATEWAY, "the service switched protocols unasked");
        };
        proxy.work.spawn(tunnel(caller, hyper::upgrade::on(&mut response), in_progress));
        response.map(|_| Either::Right(Full::default()))
    }

    /// Only a visitor who has been served may use the memory that is kept from newcomers, for one request at a time.
    async fn admit(&self) -> Option<Reservation> {
        let is_new = self.setup.lock().take().is_some() || Arc::strong_count(&self.requests) > 2;
        self.gateway
            .proxy
            .memory
            .reserve_request(if is_new { Use::NewRequest } else { Use::NextRequest })
            .await
    }
}

async fn tunnel(caller: OnUpgrade, target: OnUpgrade, _in_progress: InProgress) {
    let Ok((caller, target)) = tokio::try_join!(caller, target) else { return };
    // Only the sockets themselves can be reset.
    let caller = auto::upgrade::downcast::<TokioIo<DelayedEnd>>(caller).expect("the stream that was served");
    let target = target.downcast::<TokioIo<LastWords>>().expect("the stream that was dialled");
    let mut caller = ReadAhead::resume(Vec::from(caller.read_buf), caller.io.into_inner().into_tunnel());
    let mut target = ReadAhead::resume(Vec::from(target.read_buf), target.io.into_inner().into_tunnel());
    relay(&mut caller, &mut target).await;
}

fn overloaded(proxy: &Proxy) -> Response<Body> {
    proxy.memory.report("refused a request");
    let mut response = refusal(StatusCode::SERVICE_UNAVAILABLE, "the gateway is overloaded");
    response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
    response
}

fn refusal(status: StatusCode, reason: &str) -> Response<Body> {
    let mut response = Response::new(Either::Right(Full::from(format!("{reason}\n"))));
    *response.status_mut() = status;
    response
}
