//! Serving one HTTP connection.

use std::convert::Infallible;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use http::header::UPGRADE;
use http::{Method, Request, Response, StatusCode};
use http_body_util::{Either, Full};
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper::upgrade::{OnUpgrade, Upgraded};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::conn::auto;

use super::message::{adapt_request, edit, find_route, remove_hop_by_hop};
use super::target::Pool;
use crate::config::{HttpRoute, HttpRule};
use crate::outbound::DialError;
use crate::proxy::Proxy;
use crate::relay::relay;
use crate::socket::Socket;

const FIRST_REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// The time for each later request's head. It is longer than load balancers commonly keep idle connections.
const IDLE_TIMEOUT: Duration = Duration::from_mins(15);
const MAX_HEAD_BYTES: u32 = 64 << 10;

type Body = Either<Incoming, Full<Bytes>>;

/// One caller's connection.
struct Session {
    proxy: Arc<Proxy>,
    routes: Vec<HttpRoute>,
    /// One for each route.
    pools: Vec<Pool>,
    has_requests: AtomicBool,
}

pub(crate) async fn serve(proxy: Arc<Proxy>, routes: &[HttpRoute], stream: impl Socket) {
    let pools = routes.iter().map(|_| Pool::default()).collect();
    let session =
        Arc::new(Session { proxy, routes: routes.to_vec(), pools, has_requests: AtomicBool::new(false) });
    let service = service_fn(|request| {
        let session = Arc::clone(&session);
        session.has_requests.store(true, Ordering::Relaxed);
        async move { Ok::<_, Infallible>(session.answer(request).await) }
    });

    let mut builder = auto::Builder::new(TokioExecutor::new());
    builder.http1().timer(TokioTimer::new()).header_read_timeout(IDLE_TIMEOUT).preserve_header_case(true);
    builder.http1().max_buf_size(MAX_HEAD_BYTES as usize).half_close(true);
    builder.http2().max_header_list_size(MAX_HEAD_BYTES);

    // Errors are the caller's, and hyper has answered those that can be.
    let mut connection = pin!(builder.serve_connection_with_upgrades(TokioIo::new(stream), service));
    let is_open = tokio::time::timeout(FIRST_REQUEST_TIMEOUT, &mut connection).await.is_err();
    if is_open && session.has_requests.load(Ordering::Relaxed) {
        connection.await.ok();
    }
}

impl Session {
    async fn answer(&self, mut request: Request<Incoming>) -> Response<Body> {
        let Some(position) =
            find_route(&self.routes, &request).filter(|_| request.method() != Method::CONNECT)
        else {
            return refusal(StatusCode::NOT_FOUND, "no route matches this request");
        };
        let route = &self.routes[position];

        // After an upgrade no request is seen, so an exposed path would open all others.
        let may_upgrade = matches!(route.rule, HttpRule::Ingress { .. })
            && request.headers().get(UPGRADE).is_some_and(|protocol| protocol != "h2c");
        let caller = may_upgrade.then(|| hyper::upgrade::on(&mut request));
        adapt_request(&mut request, route, may_upgrade);

        let mut response = match self.pools[position].send(&self.proxy, route, request).await {
            Ok(response) => response,
            Err(DialError::Denied) => return refusal(StatusCode::FORBIDDEN, "denied by an intention"),
            Err(_) => return refusal(StatusCode::SERVICE_UNAVAILABLE, "the service is unavailable"),
        };

        let is_upgraded = response.status() == StatusCode::SWITCHING_PROTOCOLS;
        match caller {
            Some(caller) if is_upgraded => self.tunnel(caller, hyper::upgrade::on(&mut response)),
            None if is_upgraded => {
                return refusal(StatusCode::BAD_GATEWAY, "the service switched protocols unasked");
            }
            Some(_) | None => {}
        }
        remove_hop_by_hop(response.headers_mut(), is_upgraded);
        edit(response.headers_mut(), &route.response_headers);
        *response.version_mut() = http::Version::default();
        response.map(Either::Left)
    }

    fn tunnel(&self, caller: OnUpgrade, target: OnUpgrade) {
        // The session's own place is given up with the upgrade.
        let Ok(permit) = Arc::clone(&self.proxy.connections).try_acquire_owned() else { return };
        tokio::spawn(async move {
            if let Ok((caller, target)) = tokio::try_join!(caller, target) {
                relay(&mut TokioIo::new(caller), &mut TokioIo::new(target)).await;
            }
            drop(permit);
        });
    }
}

impl Socket for TokioIo<Upgraded> {
    fn reset(&self) {}
}

fn refusal(status: StatusCode, reason: &str) -> Response<Body> {
    let mut response = Response::new(Either::Right(Full::from(format!("{reason}\n"))));
    *response.status_mut() = status;
    response
}
