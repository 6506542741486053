//! One connection over a byte stream.
//!
//! Purpose: HTTP/1.1 with upgrades on any stream, the same for TCP, TLS and unix sockets.
//! Limits: heads of 64 KiB within 120 s; a client that goes away cancels its handler. A connection is closed after a
//! request in chunks, so that no request can be smuggled past a proxy.

use std::convert::Infallible;
use std::time::Duration;

use axum::body::Body;
use axum::response::Response;
use http::{HeaderValue, Request, Uri, header};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::io::{AsyncRead, AsyncWrite};
use tower::{Service, ServiceExt};
use wire::http::ListenerKind;

/// Largest request head in bytes.
const MAX_HEAD: usize = 64 << 10;
/// How long a client may take to send it, and how long an idle connection is kept.
const HEAD_LIMIT: Duration = Duration::from_secs(120);

/// Serves a connection until it ends.
pub(super) async fn serve<S, I>(io: I, service: S, via: ListenerKind)
where
    S: Service<Request<Body>, Response = Response, Error = Infallible> + Clone + Send + 'static,
    S::Future: Send,
    I: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    let service = service_fn(move |request: Request<Incoming>| {
        let mut request = request.map(Body::new);
        request.extensions_mut().insert(via.clone());
        if request.uri().query().is_some_and(|query| query.contains("index=")) {
            copy_head(&mut request);
        }
        let in_chunks = request.headers().contains_key(header::TRANSFER_ENCODING);
        let answer = service.clone().oneshot(request);
        async move {
            let mut response = answer.await?;
            if in_chunks {
                response.headers_mut().insert(header::CONNECTION, HeaderValue::from_static("close"));
            }
            Ok::<_, Infallible>(response)
        }
    });
    let connection = http1::Builder::new()
        .max_buf_size(MAX_HEAD)
        .timer(TokioTimer::new())
        .header_read_timeout(HEAD_LIMIT)
        .serve_connection(TokioIo::new(io), service)
        .with_upgrades();
    if let Err(error) = connection.await {
        tracing::debug!(%error, "a connection has ended early");
    }
}

/// Gives a request that may wait for long its own copy of its head. As it comes, the head points into the connection's read
/// buffer of 8 KiB, so that hyper needs a second one to notice that the client goes away.
fn copy_head(request: &mut Request<Body>) {
    if let Ok(uri) = request.uri().to_string().parse::<Uri>() {
        *request.uri_mut() = uri;
    }
    for value in request.headers_mut().values_mut() {
        if let Ok(copy) = HeaderValue::from_bytes(value.as_bytes()) {
            *value = copy;
        }
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;

    #[test]
    fn a_copied_head_is_the_same_and_lets_go_of_the_read_buffer() {
        let buffer = Bytes::from(b"/v1/jobs?index=7 gzip".to_vec());
        let mut request = Request::new(Body::empty());
        *request.uri_mut() = Uri::from_maybe_shared(buffer.slice(..16)).unwrap();
        let value = HeaderValue::from_maybe_shared(buffer.slice(17..)).unwrap();
        request.headers_mut().insert(header::ACCEPT_ENCODING, value);
        assert!(!buffer.is_unique());
        copy_head(&mut request);
        assert!(buffer.is_unique());
        assert_eq!(request.uri().to_string(), "/v1/jobs?index=7");
        assert_eq!(request.headers()[header::ACCEPT_ENCODING], "gzip");
    }
}
