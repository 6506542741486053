//! The target of a route. Each request chooses an instance, and all visitors share a pool of connections to it.

use std::collections::HashMap;
use std::error::Error as _;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::{Duration, Instant};

use http::{Request, Response, Uri};
use hyper::body::{Body as _, Incoming};
use hyper_util::client::legacy::connect::{Connected, Connection};
use hyper_util::client::legacy::{self, Client};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use model::Name;
use parking_lot::Mutex;
use text::with_causes;

use super::body::SharedBody;
use super::last_words::LastWords;
use super::{MAX_HEAD_BYTES, STREAM_WINDOW};
use crate::balance::Lease;
use crate::config::{HttpRoute, HttpRule};
use crate::inbound::LOCAL_TIMEOUT;
use crate::link::{Link, Peer};
use crate::outbound::{self, DialError, SEARCH_TIME, search};
use crate::proxy::Proxy;
use crate::socket::Socket;

const MAX_IDLE: usize = 128;
/// Shorter than the 5 s of many servers, which would otherwise close a connection while a request is on its way.
const IDLE_TIMEOUT: Duration = Duration::from_secs(4);
/// The requests on one HTTP/2 connection. Servers commonly allow 100, and would keep further ones waiting.
const MAX_STREAMS: u32 = 64;
/// A request that breaks this soon has probably met a connection that was being closed.
const RETRY_WITHIN: Duration = Duration::from_secs(1);
/// Requests that have waited for one HTTP/2 connection share its failure. The pool would have each dial in turn.
const SHARE_FAILURE: Duration = Duration::from_millis(90);

/// It has one more reference for each request in progress.
type Pool = Arc<Client<Dialler, SharedBody>>;
type Sent = (Result<Response<Incoming>, legacy::Error>, Pool);

pub(super) struct Target {
    proxy: Arc<Proxy>,
    pub(super) route: Arc<HttpRoute>,
    /// By instance: one for HTTP/1, and one for each connection of HTTP/2.
    pools: Mutex<HashMap<Name, Vec<Pool>>>,
}

/// Counts as a request to an instance until it is dropped.
pub(super) struct InProgress {
    _pool: Pool,
    _lease: Option<Lease>,
}

impl Target {
    pub(super) fn new(proxy: &Arc<Proxy>, route: HttpRoute) -> Self {
        Self { proxy: Arc::clone(proxy), route: Arc::new(route), pools: Mutex::default() }
    }

    /// Passes a request on, and reports why that failed.
    pub(super) async fn send(
        &self,
        request: Request<Incoming>,
    ) -> Result<(Response<Incoming>, InProgress), DialError> {
        let called = match &self.route.rule {
            HttpRule::Expose { .. } => &self.proxy.service,
            HttpRule::Ingress { destination, .. } => &destination.service,
        };
        self.send_to_any(&SharedBody::wrap(request))
            .await
            .inspect_err(|error| outbound::report(&self.proxy, called, error))
    }

    async fn send_to_any(
        &self,
        request: &Request<SharedBody>,
    ) -> Result<(Response<Incoming>, InProgress), DialError> {
        let began = Instant::now();
        let mut may_repeat = request.method().is_safe() && request.body().is_end_stream();
        loop {
            let ((response, pool), lease) = match &self.route.rule {
                HttpRule::Expose { local, .. } => (self.send_to(local.as_str().into(), request).await?, None),
                HttpRule::Ingress { destination, .. } => {
                    let (sent, lease) = search(&self.proxy, destination, SEARCH_TIME, |address| {
                        self.send_to(address, request)
                    })
                    .await?;
                    (sent, Some(lease))
                }
            };
            match response {
                Ok(response) => return Ok((response, InProgress { _pool: pool, _lease: lease })),
                Err(_) if request.body().is_broken() => return Err(DialError::BrokenRequest),
                Err(_) if may_repeat && began.elapsed() < RETRY_WITHIN => may_repeat = false,
                Err(error) => {
                    return Err(io::Error::other(with_causes(error.source().unwrap_or(&error))).into());
                }
            }
        }
    }

    /// Fails only if nothing was sent, so that another instance can be tried.
    async fn send_to(&self, address: Name, request: &Request<SharedBody>) -> Result<Sent, DialError> {
        let pool = self.pool(address);
        let response = pool.request(request.clone()).await;
        match response.as_ref().err().and_then(|error| error.source()?.downcast_ref::<DialError>()) {
            Some(DialError::Denied) => Err(DialError::Denied),
            Some(error) => Err(io::Error::other(error.to_string()).into()),
            None => Ok((response, pool)),
        }
    }

    fn pool(&self, address: Name) -> Pool {
        let mut pools = self.pools.lock();
        let has_room = |pool: &&Pool| !self.route.http2 || Arc::strong_count(pool) <= MAX_STREAMS as usize;
        if let Some(pool) = pools.get(&address).and_then(|pools| pools.iter().find(has_room)) {
            return Arc::clone(pool);
        }

        if let HttpRule::Ingress { destination, .. } = &self.route.rule {
            let routes = self.proxy.routes();
            pools.retain(|known, _| routes.addresses(destination).any(|listed| listed == known));
        }
        let dialler = Dialler {
            proxy: Arc::clone(&self.proxy),
            route: Arc::clone(&self.route),
            address: Name::clone(&address),
            failed_at: Arc::default(),
        };
        let client = Client::builder(TokioExecutor::new())
            .pool_timer(TokioTimer::new())
            .pool_idle_timeout(IDLE_TIMEOUT)
            .pool_max_idle_per_host(MAX_IDLE)
            .set_host(false)
            .http1_preserve_header_case(true)
            .http1_max_buf_size(MAX_HEAD_BYTES as usize)
            .http2_only(self.route.http2)
            .http2_max_header_list_size(MAX_HEAD_BYTES)
            .http2_max_send_buf_size(MAX_HEAD_BYTES as usize)
            .http2_initial_stream_window_size(STREAM_WINDOW)
            // So that stalled visitors cannot hold up the others.
            .http2_initial_connection_window_size(2 * MAX_STREAMS * STREAM_WINDOW)
            .build(dialler);
        let pool = Arc::new(client);
        pools.entry(address).or_default().push(Arc::clone(&pool));
        pool
    }
}

/// Makes the connections to one instance.
#[derive(Clone)]
struct Dialler {
    proxy: Arc<Proxy>,
    route: Arc<HttpRoute>,
    address: Name,
    failed_at: Arc<Mutex<Option<Instant>>>,
}

impl tower::Service<Uri> for Dialler {
    type Response = TokioIo<LastWords>;
    type Error = DialError;
    type Future = Pin<Box<dyn Future<Output = Result<Self::Response, DialError>> + Send>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), DialError>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, _: Uri) -> Self::Future {
        let dialler = self.clone();
        Box::pin(async move {
            if dialler.failed_at.lock().is_some_and(|time| time.elapsed() < SHARE_FAILURE) {
                return Err(DialError::Unavailable);
            }
            let stream = dialler.dial().await;
            if dialler.route.http2 && !matches!(stream, Ok(_) | Err(DialError::Denied)) {
                *dialler.failed_at.lock() = Some(Instant::now());
            }
            stream.map(LastWords::new).map(TokioIo::new)
        })
    }
}

impl Dialler {
    async fn dial(&self) -> Result<Box<dyn Socket>, DialError> {
        let Self { proxy, address, .. } = self;
        Ok(match &self.route.rule {
            HttpRule::Expose { .. } => {
                Box::new(Link::connect(address, LOCAL_TIMEOUT, Peer::Program, &proxy.memory).await?)
            }
            HttpRule::Ingress { destination, .. } => {
                outbound::call(proxy, destination, Name::clone(address)).await?
            }
        })
    }
}

impl Connection for LastWords {
    fn connected(&self) -> Connected {
        Connected::new()
    }
}
