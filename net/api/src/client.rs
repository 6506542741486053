//! The client itself.
//!
//! Purpose: turn a [`Request`] into an HTTP exchange with region, namespace and token, and its answer into a
//! [`Reply`] or a stream.
//! Limits: one exchange per call; a blocking query may take its `wait` and 30 s more.

use std::sync::Arc;
use std::time::Duration;

use base64::Engine as _;
use bytes::{Bytes, BytesMut};
use connector::Connector;
use http::{HeaderMap, HeaderValue, Method, header};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio_tungstenite::tungstenite::handshake::client::generate_key;
use wire::http::ErrorKind;

use crate::call::{ExecReceiver, ExecSender, Query, session};
use crate::reply::RawReply;
use crate::transport::{Address, QuicCloser, SendError, TlsFiles, Transport};
use crate::{ApiError, LeaderlessReads, Meta, Reply};

/// Largest answer that is collected, in bytes.
pub(crate) const MAX_BODY: usize = 256 << 20;
/// Longest text of an error that is kept, in bytes.
const MAX_ERROR: usize = 64 << 10;
/// The time limit for requests that wait for a storage plugin. They may make several calls of two minutes each.
const STORAGE_TIMEOUT: Duration = Duration::from_mins(15);
/// The pauses before an inquiry is repeated. A dead leader may be named until the others have elected its successor.
const INQUIRY_PAUSES: [Duration; 2] = [Duration::from_millis(250), Duration::from_secs(2)];

/// The settings for reaching an agent, and the caller's credentials.
#[derive(Clone, Debug)]
pub struct ClientConfig {
    /// The agent's address.
    pub address: Address,
    /// Region to ask; `None` leaves it to the agent.
    pub region: Option<String>,
    /// Namespace to ask; `None` is `default`.
    pub namespace: Option<String>,
    /// Secret id of the ACL token.
    pub token: Option<String>,
    /// `user:password` for a proxy in front of the agent.
    pub basic_auth: Option<String>,
    /// TLS files and switches.
    pub tls: TlsFiles,
    /// The proxies and the system's CAs.
    pub connector: Connector,
    /// The time limit for the head of an answer, on top of the wait of a blocking query.
    pub timeout: Duration,
    /// Has reads answered also while nobody leads, and remembers that; `None` leaves them refused.
    pub leaderless: Option<Arc<LeaderlessReads>>,
}

impl ClientConfig {
    /// Settings without token, region, proxy or TLS files; 30 s for an answer.
    #[must_use]
    pub fn new(address: Address) -> ClientConfig {
        ClientConfig {
            address,
            region: None,
            namespace: None,
            token: None,
            basic_auth: None,
            tls: TlsFiles::default(),
            connector: Connector::default(),
            timeout: Duration::from_secs(30),
            leaderless: None,
        }
    }
}

/// A client of one agent. Clones share its connections; over QUIC, streams end with the last clone.
#[derive(Clone)]
pub struct Client {
    config: Arc<ClientConfig>,
    transport: Arc<Transport>,
}

/// The body of a request.
#[derive(Clone, Debug, Default)]
pub enum Body {
    /// Nothing.
    #[default]
    Empty,
    /// A JSON document.
    Json(Value),
    /// Bytes as they are.
    Bytes(Vec<u8>),
}

/// One request.
#[derive(Clone, Debug)]
pub struct Request {
    /// HTTP method.
    pub method: Method,
    /// Path with encoded segments, such as `/v1/job/web`; may carry a query of its own.
    pub path: String,
    /// Options and parameters.
    pub query: Query,
    /// Body.
    pub body: Body,
    /// Further headers, as `name: value` pairs.
    pub headers: Vec<(String, String)>,
}

/// The head of an answer with its body still to come.
pub struct Response {
    /// HTTP status.
    pub status: u16,
    /// Headers.
    pub headers: HeaderMap,
    body: Incoming,
    verb: String,
    pub(crate) url: String,
}

/// An answer as it came.
struct Exchange {
    response: http::Response<Incoming>,
    verb: String,
    pub(crate) url: String,
}

impl Request {
    /// A request without a body.
    #[must_use]
    pub fn new(method: Method, path: impl Into<String>, query: Query) -> Request {
        Request { method, path: path.into(), query, body: Body::Empty, headers: Vec::new() }
    }

    /// A `GET`.
    #[must_use]
    pub fn get(path: impl Into<String>, query: Query) -> Request {
        Request::new(Method::GET, path, query)
    }

    /// A `PUT` with a JSON body.
    #[must_use]
    pub fn put(path: impl Into<String>, query: Query, body: impl serde::Serialize) -> Request {
        let body = serde_json::to_value(body).expect("the keys of a request are strings");
        Request { body: Body::Json(body), ..Request::new(Method::PUT, path, query) }
    }
}

impl Client {
    /// Makes a client. Reads TLS files; connects with the first request.
    pub fn new(config: ClientConfig) -> Result<Client, ApiError> {
        let transport = Transport::new(config.address.clone(), &config.tls, &config.connector)?;
        Ok(Client { config: Arc::new(config), transport: Arc::new(transport) })
    }

    /// Returns the settings.
    #[must_use]
    pub fn config(&self) -> &ClientConfig {
        &self.config
    }

    /// Returns a handle for closing the connection, if the address is `quic://`.
    #[must_use]
    pub fn quic_closer(&self) -> Option<QuicCloser> {
        self.transport.quic_closer()
    }

    /// Returns the same client for another region or namespace; `None` keeps what there is.
    #[must_use]
    pub fn scoped(&self, region: Option<&str>, namespace: Option<&str>) -> Client {
        let mut config = (*self.config).clone();
        config.region = region.map(str::to_owned).or(config.region);
        config.namespace = namespace.map(str::to_owned).or(config.namespace);
        Client { config: Arc::new(config), transport: self.transport.clone() }
    }

    /// Returns the same client for reads that decide something: only a leader answers them.
    #[must_use]
    pub fn without_stale_reads(&self) -> Client {
        let config = ClientConfig { leaderless: None, ..(*self.config).clone() };
        Client { config: Arc::new(config), transport: self.transport.clone() }
    }

    /// Returns the same client with enough time for a storage plugin to do its work.
    pub(crate) fn for_storage(&self) -> Client {
        self.with_timeout(STORAGE_TIMEOUT)
    }

    /// Returns the same client with another time limit for each answer.
    pub(crate) fn with_timeout(&self, timeout: Duration) -> Client {
        let config = ClientConfig { timeout, ..(*self.config).clone() };
        Client { config: Arc::new(config), transport: self.transport.clone() }
    }

    /// Sends a request and returns the answer's head, whatever its status.
    pub async fn send(&self, request: Request) -> Result<Response, ApiError> {
        let Exchange { response, verb, url } = self.exchange(request).await?;
        let (head, body) = response.into_parts();
        Ok(Response { status: head.status.as_u16(), headers: head.headers, body, verb, url })
    }

    /// Opens a WebSocket for a command; another answer is an error.
    pub(crate) async fn web_socket(
        &self,
        mut request: Request,
    ) -> Result<(ExecSender, ExecReceiver), ApiError> {
        let wanted = [
            ("connection", "Upgrade".to_owned()),
            ("upgrade", "websocket".to_owned()),
            ("sec-websocket-version", "13".to_owned()),
            ("sec-websocket-key", generate_key()),
        ];
        request.headers.extend(wanted.map(|(name, value)| (name.to_owned(), value)));
        let Exchange { mut response, verb, url } = self.exchange(request).await?;
        if response.status() != http::StatusCode::SWITCHING_PROTOCOLS {
            let (head, body) = response.into_parts();
            let status = head.status.as_u16();
            let refused =
                Response { status, headers: head.headers, body, verb: verb.clone(), url: url.clone() };
            refused.checked().await?;
            return Err(ApiError::Broken { verb, url, reason: "the agent opened no WebSocket".to_owned() });
        }
        match hyper::upgrade::on(&mut response).await {
            Ok(upgraded) => Ok(session(upgraded).await),
            Err(error) => Err(ApiError::Broken { verb, url, reason: error.to_string() }),
        }
    }

    async fn exchange(&self, request: Request) -> Result<Exchange, ApiError> {
        let path = self.path_and_query(&request);
        let url = format!("{}{path}", self.transport.address());
        let verb = title_case(request.method.as_str());
        let limit = self.config.timeout + request.query.wait.unwrap_or_default();
        let broken = |reason: String| ApiError::Broken { verb: verb.clone(), url: url.clone(), reason };
        let http = self.http_request(request, &path).map_err(|error| broken(error.to_string()))?;
        let sent = tokio::time::timeout(limit, self.transport.send(http)).await;
        match sent {
            Err(_) => Err(broken(format!("timeout: no answer within {} s", limit.as_secs()))),
            Ok(Err(SendError::Broken(reason))) => Err(broken(reason)),
            Ok(Err(SendError::Alert { reason, is_expired })) => {
                Err(ApiError::Alert { verb, url, reason, is_expired })
            }
            Ok(Err(SendError::Connect(failure))) => {
                let address = self.transport.address();
                let (network, address) = (address.network(), address.target());
                Err(ApiError::Connect { verb, url, network, address, failure })
            }
            Ok(Ok(response)) => Ok(Exchange { response, verb, url }),
        }
    }

    /// Sends a request and decodes its JSON answer; another status than 2xx is an error. A read that is refused because
    /// nobody leads is answered from the asked server's own state, where the settings allow that.
    pub async fn json<T: DeserializeOwned>(&self, request: Request) -> Result<Reply<T>, ApiError> {
        self.raw_json(request).await?.decode()
    }

    /// Sends a request that has a body but changes nothing. Unlike a write, it is repeated if its leader has not answered.
    pub(crate) async fn inquire<T: DeserializeOwned>(&self, request: Request) -> Result<Reply<T>, ApiError> {
        for pause in INQUIRY_PAUSES {
            match self.json(request.clone()).await {
                Err(error) if error.is_unanswered() => tokio::time::sleep(pause).await,
                answer => return answer,
            }
        }
        self.json(request).await
    }

    /// The part of [`Client::json`] that is the same for every type of answer.
    async fn raw_json(&self, request: Request) -> Result<RawReply, ApiError> {
        let Some(leaderless) = &self.config.leaderless else { return self.ask(request).await };
        let mut asked = request.clone();
        let is_read = request.method == Method::GET;
        asked.query.stale |= is_read && leaderless.skips_leader();
        let refused = match self.ask(asked).await {
            Ok(reply) => {
                if is_read {
                    leaderless.note_answer(&request, reply.meta.known_leader, reply.meta.last_contact_ms);
                }
                return Ok(reply);
            }
            Err(error) => error,
        };
        let Some(again) = LeaderlessReads::instead(&request, &refused) else { return Err(refused) };
        let reply = self.ask(again).await.map_err(|_| refused)?;
        leaderless.note_refusal(&request, reply.meta.last_contact_ms);
        Ok(reply)
    }

    async fn ask(&self, request: Request) -> Result<RawReply, ApiError> {
        RawReply::read(self.send(request).await?).await
    }

    /// Returns what follows the address in the URL of a request.
    #[must_use]
    pub fn path_and_query(&self, request: &Request) -> String {
        let query = request.query.encode(self.config.region.as_deref(), self.config.namespace.as_deref());
        match (query.is_empty(), request.path.contains('?')) {
            (true, _) => request.path.clone(),
            (false, true) => format!("{}&{query}", request.path),
            (false, false) => format!("{}?{query}", request.path),
        }
    }

    fn http_request(&self, request: Request, path: &str) -> Result<http::Request<Full<Bytes>>, http::Error> {
        let mut builder = http::Request::builder()
            .method(request.method)
            .uri(path)
            .header(header::HOST, self.transport.address().host_header());
        if let Some(token) = &self.config.token {
            let mut token = HeaderValue::from_bytes(token.as_bytes())?;
            token.set_sensitive(true);
            builder = builder.header("x-nomad-token", token);
        }
        if let Some(auth) = &self.config.basic_auth {
            let encoded = base64::engine::general_purpose::STANDARD.encode(auth);
            builder = builder.header(header::AUTHORIZATION, format!("Basic {encoded}"));
        }
        for (name, value) in &request.headers {
            builder = builder.header(name, value.as_bytes());
        }
        match request.body {
            Body::Empty => builder.body(Full::default()),
            Body::Json(value) => builder
                .header(header::CONTENT_TYPE, "application/json")
                .body(Full::new(Bytes::from(value.to_string()))),
            Body::Bytes(bytes) => builder.body(Full::new(Bytes::from(bytes))),
        }
    }
}

impl std::fmt::Debug for Client {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Client").field("address", self.transport.address()).finish_non_exhaustive()
    }
}

impl Response {
    /// Turns a status other than 2xx into an error with the body's text.
    pub async fn checked(self) -> Result<Response, ApiError> {
        if (200..300).contains(&self.status) {
            return Ok(self);
        }
        let (status, kind) = (self.status, ErrorKind::from_headers(&self.headers));
        let text = self.collect(MAX_ERROR).await?;
        Err(ApiError::Status { status, kind, text: String::from_utf8_lossy(&text).trim().to_owned() })
    }

    /// Returns what the headers say about the answer.
    #[must_use]
    pub fn meta(&self) -> Meta {
        Meta::from_headers(&self.headers)
    }

    /// Decodes the body; another status than 2xx is an error.
    pub async fn json<T: DeserializeOwned>(self) -> Result<Reply<T>, ApiError> {
        RawReply::read(self).await?.decode()
    }

    /// Returns the next piece of the body; `None` at its end.
    pub async fn chunk(&mut self) -> Result<Option<Bytes>, ApiError> {
        loop {
            match self.body.frame().await {
                None => return Ok(None),
                Some(Err(error)) => return Err(self.broken(&error)),
                Some(Ok(frame)) => {
                    if let Ok(bytes) = frame.into_data() {
                        return Ok(Some(bytes));
                    }
                }
            }
        }
    }

    /// Returns the whole body, of at most `limit` bytes.
    pub async fn collect(mut self, limit: usize) -> Result<Bytes, ApiError> {
        let mut all = BytesMut::new();
        while let Some(bytes) = self.chunk().await? {
            if all.len() + bytes.len() > limit {
                return Err(ApiError::TooLarge { url: self.url, limit });
            }
            all.extend_from_slice(&bytes);
        }
        Ok(all.freeze())
    }

    /// Returns the URL that was asked.
    #[must_use]
    pub fn url(&self) -> &str {
        &self.url
    }

    fn broken(&self, error: &hyper::Error) -> ApiError {
        ApiError::Broken { verb: self.verb.clone(), url: self.url.clone(), reason: error.to_string() }
    }
}

impl std::fmt::Debug for Response {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Response").field("status", &self.status).field("url", &self.url).finish()
    }
}

/// Returns `GET` as `Get`.
fn title_case(method: &str) -> String {
    let (first, rest) = method.split_at(method.len().min(1));
    format!("{first}{}", rest.to_ascii_lowercase())
}
