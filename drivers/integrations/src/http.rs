//! One request of HTTP/1.1, over TLS or without, and the beginning of its answer.
//!
//! Bounds: 64 KiB of headers; of the body what the caller wants. Whoever asks sets the time.

use http_body_util::{BodyExt, Full};
use hyper::body::{Body, Bytes, Incoming};
use hyper::client::conn::http1;
use hyper::header::LOCATION;
use hyper::{HeaderMap, Request, StatusCode};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpStream, UnixStream};

use crate::tls::{self, Tls};

/// Bytes of an answer's headers that are read.
const MAX_HEADERS: usize = 64 << 10;

/// An error from making a request.
#[derive(Debug, thiserror::Error)]
pub enum AskError {
    #[error("cannot connect")]
    Connect(#[from] std::io::Error),
    #[error("bad request")]
    Request(#[from] hyper::http::Error),
    #[error("no answer")]
    Exchange(#[from] hyper::Error),
}

/// An HTTP response.
pub struct HttpAnswer {
    pub status: StatusCode,
    /// The target of a redirect.
    pub location: Option<String>,
    pub headers: HeaderMap,
    /// The beginning of its body.
    pub body: Vec<u8>,
}

/// Asks `host:port`, or who listens at the path of a unix socket; `kept` says how much of the body is read for a
/// status.
pub async fn ask(
    address: &str,
    tls: Option<&Tls>,
    request: Request<Full<Bytes>>,
    kept: fn(StatusCode) -> usize,
) -> Result<HttpAnswer, AskError> {
    match tls {
        None if address.starts_with('/') => over(UnixStream::connect(address).await?, request, kept).await,
        None => over(TcpStream::connect(address).await?, request, kept).await,
        Some(tls) => over(tls::connect(address, tls, "http/1.1").await?, request, kept).await,
    }
}

async fn over<S: AsyncRead + AsyncWrite + Unpin + Send + 'static>(
    stream: S,
    request: Request<Full<Bytes>>,
    kept: fn(StatusCode) -> usize,
) -> Result<HttpAnswer, AskError> {
    let (mut sender, connection) =
        http1::Builder::new().max_buf_size(MAX_HEADERS).handshake(TokioIo::new(stream)).await?;
    // The connection ends with the request: both are dropped together.
    let answer = async {
        let response = sender.send_request(request).await?;
        let status = response.status();
        let location = response.headers().get(LOCATION).and_then(|location| location.to_str().ok());
        let location = location.map(str::to_owned);
        Ok::<_, hyper::Error>(HttpAnswer {
            status,
            location,
            headers: response.headers().clone(),
            body: read(response.into_body(), kept(status)).await,
        })
    };
    tokio::pin!(answer);
    tokio::select! {
        answer = &mut answer => Ok(answer?),
        // An answer counts even if its server then hangs up without closing TLS.
        ended = connection => answer.await.map_err(|error| ended.err().unwrap_or(error).into()),
    }
}

async fn read(mut body: Incoming, most: usize) -> Vec<u8> {
    let mut bytes = Vec::new();
    while bytes.len() < most && !body.is_end_stream() {
        let Some(Ok(frame)) = body.frame().await else { break };
        if let Some(data) = frame.data_ref() {
            bytes.extend_from_slice(&data[..data.len().min(most - bytes.len())]);
        }
    }
    bytes
}
