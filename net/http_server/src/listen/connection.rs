//! HTTP/1.1 with upgrades on one byte stream, the same for TCP, TLS and unix sockets.
//!
//! Limits: heads of 64 KiB within 120 s; a client that goes away cancels its handler. A connection is closed after a chunked
//! request, so that no request can be smuggled past a proxy, and when its client stops reading an answer that holds memory.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use axum::body::Body;
use futures::TryFutureExt as _;
use http::{HeaderValue, Request, header};
use hyper::body::{Body as _, Incoming};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::io::{AsyncRead, AsyncWrite};
use wire::http::ListenerKind;

use super::write_timeout::WriteTimeout;
use crate::EVENT_STREAM;
use crate::api::ResponseFuture;

/// Largest request head in bytes.
const MAX_HEAD: usize = 64 << 10;
/// The time limit for sending a request head, which is also the time for which an idle connection is kept.
const HEAD_TIMEOUT: Duration = Duration::from_secs(120);

/// Serves a connection until it ends.
pub(super) async fn serve(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    answer: impl Fn(Request<Body>) -> ResponseFuture,
    via: ListenerKind,
) {
    let times_out = Arc::new(AtomicBool::new(false));
    let stream = WriteTimeout::new(stream, Arc::clone(&times_out));

    let service = service_fn(move |mut request: Request<Incoming>| {
        request.extensions_mut().insert(via.clone());
        let is_chunked = request.headers().contains_key(header::TRANSFER_ENCODING);
        let is_events = request.uri().path() == EVENT_STREAM;
        let times_out = Arc::clone(&times_out);

        answer(request.map(Body::new)).map_ok(move |mut response| {
            // Logs, files and terminals hold one small piece at a time, and may sit in a pager for hours.
            let is_whole = response.body().size_hint().lower() > 0;
            times_out.store(is_whole || is_events, Ordering::Relaxed);

            if is_chunked {
                response.headers_mut().insert(header::CONNECTION, HeaderValue::from_static("close"));
            }
            response
        })
    });

    let connection = http1::Builder::new()
        .max_buf_size(MAX_HEAD)
        // Otherwise hyper may copy a body, and the copy would escape the budget of answers.
        .writev(true)
        .timer(TokioTimer::new())
        .header_read_timeout(HEAD_TIMEOUT)
        .serve_connection(TokioIo::new(stream), service)
        .with_upgrades();
    if let Err(error) = connection.await {
        tracing::debug!(%error, "a connection has ended early");
    }
}

#[cfg(test)]
mod tests {
    use axum::response::Response;
    use bytes::Bytes;
    use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream};
    use tokio::sync::{mpsc, oneshot};
    use tokio::time::{Instant, sleep};

    use super::*;
    use crate::listen::write_timeout::WRITE_TIMEOUT;

    const QUERY: &str = "GET /v1/jobs?index=1 HTTP/1.1\r\n\r\n";

    /// Sends `requests` through a narrow pipe. Each comes out as the sender for the body of its response.
    async fn connect(requests: &str) -> (DuplexStream, mpsc::UnboundedReceiver<oneshot::Sender<Body>>) {
        let (mut client, server) = tokio::io::duplex(1_024);
        let (started, handlers) = mpsc::unbounded_channel();
        let answer = move |_| -> ResponseFuture {
            let (sender, body) = oneshot::channel();
            started.send(sender).unwrap();
            Box::pin(async move { Ok(Response::new(body.await.unwrap())) })
        };
        tokio::spawn(serve(server, answer, ListenerKind::Unix));

        client.write_all(requests.as_bytes()).await.unwrap();
        (client, handlers)
    }

    /// Reads until the server hangs up, and returns the body of each response.
    async fn bodies(mut client: DuplexStream) -> Vec<String> {
        let mut received = String::new();
        client.read_to_string(&mut received).await.unwrap();

        let responses = received.split("HTTP/1.1 200 OK").skip(1);
        responses.map(|response| response.split_once("\r\n\r\n").unwrap().1.to_owned()).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn pipelined_requests_are_answered_in_order() {
        let expected = ["long".repeat(2_000), "second".to_owned(), "third".to_owned()];
        let (client, mut handlers) = connect(&QUERY.repeat(3)).await;
        let received = tokio::spawn(bodies(client));

        for body in expected.clone() {
            handlers.recv().await.unwrap().send(body.into()).unwrap();
        }
        assert_eq!(received.await.unwrap(), expected);
    }

    #[tokio::test(start_paused = true)]
    async fn a_client_that_goes_away_cancels_its_handler() {
        let (client, mut handlers) = connect(QUERY).await;
        let handler = handlers.recv().await.unwrap();

        drop(client);
        sleep(Duration::from_secs(1)).await;
        assert!(handler.is_closed());
    }

    #[tokio::test(start_paused = true)]
    async fn the_idle_timeout_counts_from_the_last_response() {
        for wait in [HEAD_TIMEOUT / 2, HEAD_TIMEOUT * 2] {
            let (client, mut handlers) = connect(QUERY).await;
            sleep(wait).await;
            handlers.recv().await.unwrap().send("late".into()).unwrap();

            let start = Instant::now();
            assert_eq!(bodies(client).await, ["late"]);
            assert_eq!(start.elapsed().as_secs(), HEAD_TIMEOUT.as_secs());
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_stalled_reader_is_dropped_unless_it_follows_a_log() {
        for (path, is_stream, is_dropped) in
            [("/v1/jobs", false, true), (EVENT_STREAM, true, true), ("/v1/client/fs/logs/a", true, false)]
        {
            let (client, mut handlers) = connect(&format!("GET {path} HTTP/1.1\r\n\r\n")).await;
            let answer = Bytes::from("x".repeat(10_000));
            let body = Body::from(answer.clone());
            let body = if is_stream { Body::from_stream(body.into_data_stream()) } else { body };
            handlers.recv().await.unwrap().send(body).unwrap();

            sleep(WRITE_TIMEOUT / 2).await;
            assert!(!answer.is_unique(), "{path}");

            sleep(WRITE_TIMEOUT).await;
            assert_eq!(answer.is_unique(), is_dropped, "{path}");
            assert_eq!(bodies(client).await[0].len() < answer.len(), is_dropped, "{path}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_reader_gets_the_whole_answer() {
        let (mut client, mut handlers) = connect(QUERY).await;
        handlers.recv().await.unwrap().send(("x".repeat(10_000) + "end").into()).unwrap();

        let mut received = Vec::with_capacity(20_000);
        while client.read_buf(&mut received).await.unwrap() > 0 {
            sleep(WRITE_TIMEOUT / 2).await;
        }
        assert!(received.ends_with(b"end"));
    }

    #[tokio::test(start_paused = true)]
    async fn an_unfinished_head_times_out() {
        let start = Instant::now();
        let (client, _handlers) = connect("GET /v1/jobs HT").await;

        assert!(bodies(client).await.is_empty());
        assert_eq!(start.elapsed().as_secs(), HEAD_TIMEOUT.as_secs());
    }

    #[tokio::test(start_paused = true)]
    async fn a_chunked_request_is_the_last_of_its_connection() {
        let chunked = "PUT /v1/jobs HTTP/1.1\r\ntransfer-encoding: chunked\r\n\r\n0\r\n\r\n";
        let (client, mut handlers) = connect(&format!("{chunked}{QUERY}")).await;
        handlers.recv().await.unwrap().send("first".into()).unwrap();

        assert!(handlers.recv().await.is_none());
        assert_eq!(bodies(client).await, ["first"]);
    }
}
