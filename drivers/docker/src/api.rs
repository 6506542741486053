//! HTTP to a daemon, over its socket or TCP. Paths name no version of the API, so each daemon speaks its newest.
//!
//! Limits: one connection per request.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use connector::{ConnectError, Connector};
use futures::TryStreamExt;
use futures::stream::BoxStream;
use http_body_util::combinators::UnsyncBoxBody;
use http_body_util::{BodyExt, Full, StreamBody};
use hyper::body::{Bytes, Frame, Incoming};
use hyper::http::request::Builder;
use hyper::upgrade::Upgraded;
use hyper::{Request, Response, StatusCode};
use hyper_util::rt::TokioIo;
use serde_json::Value;
use tokio::io::WriteHalf;
use tokio::task::JoinSet;
use tokio_util::io::StreamReader;

use crate::address::Address;
use crate::answer::{Answer, text};

/// A request that failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Error {
    /// The daemon answered with the status of an error.
    #[error("{message}")]
    Refused { status: u16, message: String },
    /// The daemon began the work, and reported that it failed.
    #[error("{0}")]
    Reported(String),
    #[error("the request to the daemon timed out")]
    Timeout,
    #[error(transparent)]
    Connect(#[from] ConnectError),
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error(transparent)]
    Request(#[from] hyper::http::Error),
    #[error(transparent)]
    Http(#[from] hyper::Error),
    #[error(transparent)]
    Json(#[from] serde_json::Error),
}

/// What is written to a command that is attached.
pub(crate) type Input = WriteHalf<TokioIo<Upgraded>>;

/// A request.
pub(crate) struct Call {
    head: Builder,
    body: UnsyncBoxBody<Bytes, io::Error>,
}

impl Call {
    /// Returns a request without a body; `path` includes the query, and is encoded.
    pub(crate) fn new(method: &str, path: &str) -> Self {
        let head = Request::builder().method(method).uri(path).header("content-type", "application/json");
        Self { head, body: UnsyncBoxBody::default() }
    }

    pub(crate) fn header(self, name: &str, value: &str) -> Self {
        Self { head: self.head.header(name, value), ..self }
    }

    pub(crate) fn json(self, body: &Value) -> Self {
        self.bytes(body.to_string().into_bytes())
    }

    pub(crate) fn bytes(self, body: Vec<u8>) -> Self {
        let body = BodyExt::map_err(Full::new(Bytes::from(body)), |never| -> io::Error { never });
        Self { body: UnsyncBoxBody::new(body), ..self }
    }

    pub(crate) fn chunks(self, body: BoxStream<'static, io::Result<Bytes>>) -> Self {
        Self { body: UnsyncBoxBody::new(StreamBody::new(body.map_ok(Frame::data))), ..self }
    }
}

/// Where a daemon listens, and how long it may take.
#[derive(Clone, Debug, Default)]
pub(crate) struct Api {
    address: Arc<Address>,
    timeout: Duration,
}

impl Api {
    pub(crate) fn new(address: Address, timeout: Duration) -> Self {
        Self { address: Arc::new(address), timeout }
    }

    pub(crate) fn with_timeout(&self, timeout: Duration) -> Self {
        Self { timeout, ..self.clone() }
    }

    pub(crate) async fn get(&self, path: &str) -> Result<Value, Error> {
        self.json(Call::new("GET", path)).await
    }

    /// Makes a request of which only the success matters.
    pub(crate) async fn order(&self, method: &str, path: &str) -> Result<(), Error> {
        self.bytes(Call::new(method, path)).await.map(drop)
    }

    pub(crate) async fn json(&self, call: Call) -> Result<Value, Error> {
        Ok(serde_json::from_slice(&self.bytes(call).await?)?)
    }

    /// Returns a whole answer, which has to end within the timeout.
    pub(crate) async fn bytes(&self, call: Call) -> Result<Bytes, Error> {
        let whole = async { self.open(call).await?.rest().await };
        tokio::time::timeout(self.timeout, whole).await.map_err(|_| Error::Timeout)?
    }

    /// Returns an answer that has begun within the timeout, and may go on for ever.
    pub(crate) async fn open(&self, call: Call) -> Result<Answer, Error> {
        let (response, connection) = self.respond(call).await?;
        Ok(answer(response, connection))
    }

    /// Makes a request after which the connection carries the output and the input of a command.
    pub(crate) async fn attach(&self, call: Call) -> Result<(Answer, Input), Error> {
        let call = call.header("connection", "Upgrade").header("upgrade", "tcp");
        let (response, connection) = self.respond(call).await?;
        let (output, input) = tokio::io::split(TokioIo::new(hyper::upgrade::on(response).await?));
        Ok((Answer::new(Box::pin(output), connection), input))
    }

    /// Returns a response that is no error, and the task that serves its connection.
    async fn respond(&self, call: Call) -> Result<(Response<Incoming>, JoinSet<()>), Error> {
        let exchange = async {
            let (server, tls) = self.address.parse()?;
            let request = call.head.header("host", server.authority()).body(call.body)?;
            let (response, task) = Connector::global().send(&server, tls.as_ref(), request).await?;
            let status = response.status();
            // "Not modified" is said of a container that is started or stopped already.
            let fine = [StatusCode::NOT_MODIFIED, StatusCode::SWITCHING_PROTOCOLS];
            if status.is_success() || fine.contains(&status) {
                return Ok((response, task));
            }
            let body = answer(response, task).rest().await?;
            Err::<_, Error>(refusal(status, &body))
        };
        tokio::time::timeout(self.timeout, exchange).await.map_err(|_| Error::Timeout)?
    }
}

fn answer(response: Response<Incoming>, connection: JoinSet<()>) -> Answer {
    let chunks = BodyExt::map_err(response.into_body(), io::Error::other).into_data_stream();
    Answer::new(Box::pin(StreamReader::new(chunks)), connection)
}

fn refusal(status: StatusCode, body: &[u8]) -> Error {
    let message = match serde_json::from_slice::<Value>(body).ok().and_then(|error| text(&error["message"])) {
        Some(message) => message,
        None if body.is_empty() => status.to_string(),
        None => String::from_utf8_lossy(body).into_owned(),
    };
    Error::Refused { status: status.as_u16(), message }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;

    use super::*;
    use crate::daemon::{reason, status};

    /// Returns what a client makes of a response.
    async fn get(response: &str) -> Result<Value, Error> {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("port");
        let endpoint = format!("tcp://{}/", listener.local_addr().expect("address"));
        let api = Api::new(Address::without_tls(&endpoint), Duration::from_secs(60));
        let serve = async {
            let (mut socket, _) = listener.accept().await.expect("client");
            let mut head = Vec::new();
            while !head.ends_with(b"\r\n\r\n") {
                head.push(socket.read_u8().await.expect("request"));
            }
            assert!(head.starts_with(b"GET /info HTTP/1.1\r\n"));
            socket.write_all(response.as_bytes()).await.expect("response");
        };
        tokio::join!(api.get("/info"), serve).0
    }

    #[tokio::test]
    async fn a_daemon_is_reached_by_tcp() {
        assert_eq!(get("HTTP/1.1 200 OK\r\n\r\n{\"a\":1}").await.expect("answer")["a"], 1);
    }

    #[tokio::test]
    async fn a_refusal_has_the_words_of_the_daemon() {
        for (body, words) in
            [("{\"message\":\"gone\"}", "gone"), ("no page\n", "no page"), ("", "404 Not Found")]
        {
            let error = get(&format!("HTTP/1.1 404 Not Found\r\n\r\n{body}")).await.expect_err("refused");
            assert_eq!((status(&error), reason(&error).as_str()), (Some(404), words));
        }
    }
}
