//! HTTP/1.1 connections and single requests.
//!
//! Plain requests go to a proxy with an absolute URL, since many proxies allow tunnels only to port 443. TLS and
//! upgrades need a tunnel. Limits: [`MAX_BUFFER`] bytes for the head of a response.

use std::pin::Pin;

use hyper::body::{Body, Bytes, Incoming};
use hyper::client::conn::http1;
use hyper::header::UPGRADE;
use hyper::http::uri::PathAndQuery;
use hyper::{Request, Response, StatusCode, Uri};
use hyper_util::rt::TokioIo;
use tokio::task::JoinSet;

use crate::proxy::Proxy;
use crate::{ConnectError, Connector, Endpoint, Tls, TlsClient};

const MAX_BUFFER: usize = 64 << 10;

/// The body of a request.
pub trait RequestBody: Body<Data = Bytes, Error: std::error::Error + Send + Sync> + Send + 'static {}
impl<B: Body<Data = Bytes, Error: std::error::Error + Send + Sync> + Send + 'static> RequestBody for B {}

/// Does the I/O of a connection. It ends when that closes, or when its [`Sender`] and last response are dropped.
pub type Driver = Pin<Box<dyn Future<Output = ()> + Send>>;

/// The purpose of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Usage {
    Requests,
    /// One request that switches to another protocol, such as WebSocket.
    Upgrade,
}

impl Usage {
    pub fn of<B>(request: &Request<B>) -> Self {
        if request.headers().contains_key(UPGRADE) { Self::Upgrade } else { Self::Requests }
    }
}

impl Connector {
    /// Opens an HTTP connection. The caller spawns the driver.
    pub async fn connect_http<B: RequestBody>(
        &self,
        server: &Endpoint,
        tls: Option<&TlsClient>,
        usage: Usage,
    ) -> Result<(Sender<B>, Driver), ConnectError> {
        let needs_tunnel = tls.is_some() || usage == Usage::Upgrade;
        let proxy = if needs_tunnel { None } else { self.proxies.select(server, tls.is_some())? };

        // Boxed, so that a long request does not hold on to the memory of a TLS handshake.
        let stream = match &proxy {
            Some(proxy) => Box::pin(self.dial_proxy(proxy)).await?,
            None => Box::pin(self.connect(server, tls)).await?,
        };

        let (inner, connection) =
            http1::Builder::new().max_buf_size(MAX_BUFFER).handshake(TokioIo::new(stream)).await?;
        let driver = Box::pin(async move {
            // The pending response or its body reports the error too.
            let _ = connection.with_upgrades().await;
        });
        Ok((Sender { inner, server: server.clone(), proxy }, driver))
    }

    /// Sends one request on a new connection, which lives as long as the returned task.
    ///
    /// The files of `tls` are read each time, so renewed certificates take effect at once.
    pub async fn send<B: RequestBody>(
        &self,
        server: &Endpoint,
        tls: Option<&Tls>,
        request: Request<B>,
    ) -> Result<(Response<Incoming>, JoinSet<()>), ConnectError> {
        let tls = match tls {
            Some(tls) => Some(self.load_tls(tls).await?),
            None => None,
        };
        let usage = Usage::of(&request);
        let (mut sender, driver) = self.connect_http(server, tls.as_ref(), usage).await?;

        // The request is queued first, so that it learns the cause if the server hangs up at once with a TLS alert.
        let response = sender.send(request);
        let mut connection = JoinSet::new();
        connection.spawn(driver);
        Ok((response.await?, connection))
    }
}

/// The sending half of an HTTP connection.
pub struct Sender<B> {
    inner: http1::SendRequest<B>,
    server: Endpoint,
    /// The proxy that forwards each request; `None` for a direct connection or a tunnel.
    proxy: Option<Proxy>,
}

impl<B: RequestBody> Sender<B> {
    /// Queues a request, which has a path as its URI and a `Host` header.
    pub fn send(
        &mut self,
        request: Request<B>,
    ) -> impl Future<Output = Result<Response<Incoming>, ConnectError>> + Send + use<B> {
        let response = self.address(request).map(|request| self.inner.send_request(request));
        let proxy = self.proxy.clone();

        async move {
            let response = response?.await?;
            match (proxy, response.status()) {
                // Callers would mistake this for the server's rejection of their own token.
                (Some(proxy), status @ StatusCode::PROXY_AUTHENTICATION_REQUIRED) => {
                    Err(proxy.refusal(status))
                }
                _ => Ok(response),
            }
        }
    }

    /// Waits until the connection can take a request.
    pub async fn ready(&mut self) -> Result<(), ConnectError> {
        Ok(self.inner.ready().await?)
    }

    #[must_use]
    pub fn is_ready(&self) -> bool {
        self.inner.is_ready()
    }

    #[must_use]
    pub fn is_closed(&self) -> bool {
        self.inner.is_closed()
    }

    /// Adds what a forwarding proxy needs: the absolute URL and its credentials.
    fn address(&self, mut request: Request<B>) -> Result<Request<B>, ConnectError> {
        if let Some(proxy) = &self.proxy {
            let path = request.uri().path_and_query().map_or("/", PathAndQuery::as_str);
            let url = Uri::builder().scheme("http").authority(self.server.authority()).path_and_query(path);
            *request.uri_mut() = url.build()?;
            proxy.authorize(&mut request);
        }
        Ok(request)
    }
}
