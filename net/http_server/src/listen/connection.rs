//! One connection over a byte stream.
//!
//! Purpose: HTTP/1.1 with upgrades on any stream, the same for TCP, TLS and unix sockets. While a blocking query or a page of
//! the web interface waits for a change, its connection is parked: taken out of hyper, whose buffers are most of what it
//! costs. It comes back with the next request, or for a response that is not [plain](direct::is_plain).
//! Limits: heads of 64 KiB within 120 s, which on a parked connection count anew from the first byte; a client that goes away
//! cancels its handler. A connection is closed after a request in chunks, so that no request can be smuggled past a proxy.

use std::convert::Infallible;
use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::task::{Poll, ready};
use std::time::Duration;

use axum::body::Body;
use axum::response::Response;
use http::{HeaderValue, Method, Request, Uri, Version, header};
use hyper::body::{Body as _, Incoming};
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use parking_lot::Mutex;
use tokio::time::Instant;
use wire::http::ListenerKind;

use super::any_service::{Answer, AnyService};
use super::direct;
use super::rewind::Rewind;

/// Largest request head in bytes.
const MAX_HEAD: usize = 64 << 10;
/// The time limit for sending a request head, which is also the time for which an idle connection is kept.
const HEAD_LIMIT: Duration = Duration::from_secs(120);
/// Stands for the request of a parked connection, so that hyper has something to send its response to.
const STAND_IN: &[u8] = b"GET / HTTP/1.1\r\n\r\n";

/// The values that a parked connection takes out of hyper and brings back.
#[derive(Default)]
struct Handover {
    /// The answer that is being waited for, if the connection may be parked meanwhile.
    waiting: Option<Answer>,
    /// The response to [`STAND_IN`].
    response: Option<Response>,
}

/// The service as hyper sees it.
struct Requests {
    service: AnyService,
    via: ListenerKind,
    handover: Arc<Mutex<Handover>>,
}

/// Serves a connection until it ends.
pub(super) async fn serve(mut stream: Box<Rewind>, service: AnyService, via: ListenerKind) {
    let handover = Arc::<Mutex<Handover>>::default();
    let mut idle = pin!(tokio::time::sleep(HEAD_LIMIT));
    loop {
        let requests =
            Requests { service: service.clone(), via: via.clone(), handover: Arc::clone(&handover) };
        let Some((parked, answer)) = Box::pin(serve_until_parked(stream, requests)).await else { return };
        stream = parked;
        // Set before the wait: while a timer runs it is moved without the lock, for which thousands would queue when woken together.
        idle.as_mut().reset(Instant::now() + HEAD_LIMIT);
        let answered: Result<Response, Infallible> = tokio::select! {
            biased;
            answered = answer => answered,
            () = stream.closed() => return,
        };
        let Ok(response) = answered;
        if direct::is_plain(&response) {
            // On the heap, where it is for a moment; or every connection would have room for it.
            if Box::pin(direct::send(stream.writer(), response)).await.is_err() {
                return;
            }
            idle.as_mut().reset(Instant::now() + HEAD_LIMIT);
            let has_more = tokio::select! {
                biased;
                has_more = stream.has_more() => has_more,
                () = idle.as_mut() => false,
            };
            if !has_more {
                return;
            }
        } else {
            handover.lock().response = Some(response);
            stream.put_back(STAND_IN);
        }
    }
}

/// Returns the stream with the answer that it waits for; nothing when the connection has ended.
async fn serve_until_parked(stream: Box<Rewind>, requests: Requests) -> Option<(Box<Rewind>, Answer)> {
    let (handover, is_writing) = (Arc::clone(&requests.handover), Arc::clone(&stream.is_writing));
    let mut connection = http1::Builder::new()
        .max_buf_size(MAX_HEAD)
        .timer(TokioTimer::new())
        .header_read_timeout(HEAD_LIMIT)
        .serve_connection(TokioIo::new(stream), requests)
        .with_upgrades();
    let answer = poll_fn(|cx| match Pin::new(&mut connection).poll(cx) {
        Poll::Ready(Ok(())) => Poll::Ready(None),
        Poll::Ready(Err(error)) => {
            tracing::debug!(target: "http_api::listen::connection", %error, "a connection has ended early");
            Poll::Ready(None)
        }
        // The end of an earlier response would be lost with hyper's buffers.
        Poll::Pending if is_writing.load(Relaxed) => Poll::Pending,
        Poll::Pending => {
            handover.lock().waiting.take().map_or(Poll::Pending, |answer| Poll::Ready(Some(answer)))
        }
    })
    .await?;
    let parts = connection.into_parts()?;
    let mut stream = parts.io.into_inner();
    stream.put_back(&parts.read_buf);
    Some((stream, answer))
}

impl hyper::service::Service<Request<Incoming>> for Requests {
    type Response = Response;
    type Error = Infallible;
    type Future = Answer;

    fn call(&self, request: Request<Incoming>) -> Answer {
        if let Some(response) = self.handover.lock().response.take() {
            return Box::pin(std::future::ready(Ok(response)));
        }
        let mut request =
            request.map(|body| if body.is_end_stream() { Body::empty() } else { Body::new(body) });
        request.extensions_mut().insert(self.via.clone());
        let waits = request.uri().query().is_some_and(|query| query.contains("index="));
        if waits {
            copy_head(&mut request);
        }
        let parks = waits && is_like_stand_in(&request);
        let in_chunks = request.headers().contains_key(header::TRANSFER_ENCODING);
        let answer = self.service.answer(request);
        if in_chunks {
            return Box::pin(closing(answer));
        }
        if !parks {
            return answer;
        }
        self.handover.lock().waiting = Some(answer);
        Box::pin(unless_parked(Arc::clone(&self.handover)))
    }
}

/// Tells whether hyper would send the response to a request as it does that to [`STAND_IN`], and then go on alike.
fn is_like_stand_in(request: &Request<Body>) -> bool {
    let headers = request.headers();
    request.method() == Method::GET
        && request.version() == Version::HTTP_11
        && request.body().is_end_stream()
        && !headers.contains_key(header::UPGRADE)
        && headers.get_all(header::CONNECTION).iter().all(|value| value == "keep-alive")
}

async fn closing(answer: Answer) -> Result<Response, Infallible> {
    let mut response = answer.await?;
    response.headers_mut().insert(header::CONNECTION, HeaderValue::from_static("close"));
    Ok(response)
}

/// Waits for the answer where it can be taken away.
async fn unless_parked(handover: Arc<Mutex<Handover>>) -> Result<Response, Infallible> {
    poll_fn(|cx| {
        let mut held = handover.lock();
        let Some(answer) = held.waiting.as_mut() else { return Poll::Pending };
        let response = ready!(answer.as_mut().poll(cx));
        held.waiting = None;
        Poll::Ready(response)
    })
    .await
}

/// Gives a request that may wait for long its own copy of its head. As it comes, the head points into the connection's read
/// buffer of 8 KiB, and would keep it while the connection is parked.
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
    use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream};
    use tokio::sync::{mpsc, oneshot};

    use super::*;

    const PAGE: &str = "GET /v1/ui/jobs?index=1 HTTP/1.1\r\nconnection: keep-alive\r\n\r\n";
    const LAST: &str = "GET /last HTTP/1.1\r\nconnection: close\r\n\r\n";

    /// A connection through a narrow pipe; each request comes out with its path and the place for its response's body.
    fn connect() -> (DuplexStream, mpsc::UnboundedReceiver<(String, oneshot::Sender<String>)>) {
        let ((client, server), (requests, received)) = (tokio::io::duplex(1_024), mpsc::unbounded_channel());
        let service = AnyService::new(move |request| {
            let (sender, body) = oneshot::channel::<String>();
            requests.send((request.uri().path().to_owned(), sender)).unwrap();
            Box::pin(async move { Ok(Response::new(Body::from(body.await.unwrap()))) })
        });
        tokio::spawn(serve(Rewind::boxed(server), service, ListenerKind::Unix));
        (client, received)
    }

    #[tokio::test]
    async fn parking_loses_neither_the_response_before_nor_the_request_after() {
        for first in ["short".to_owned(), "long".repeat(2_000)] {
            let (mut client, mut requests) = connect();
            client
                .write_all(format!("GET /first HTTP/1.1\r\n\r\n{PAGE}{PAGE}{LAST}").as_bytes())
                .await
                .unwrap();
            let expected =
                [("/first", &*first), ("/v1/ui/jobs", "one"), ("/v1/ui/jobs", "two"), ("/last", "three")];
            let answering = async {
                for (path, body) in expected {
                    let (asked, sender) = requests.recv().await.unwrap();
                    assert_eq!(asked, path);
                    sender.send(body.to_owned()).unwrap();
                }
            };
            let mut all = String::new();
            let ((), read) = tokio::join!(answering, client.read_to_string(&mut all));
            read.unwrap();
            let responses = all.split("HTTP/1.1 200 OK").skip(1);
            let bodies: Vec<&str> = responses.map(|one| one.split_once("\r\n\r\n").unwrap().1).collect();
            assert_eq!(bodies, expected.map(|(_, body)| body));
        }
    }

    #[tokio::test]
    async fn a_parked_request_ends_with_its_client_and_not_with_what_that_sends() {
        let (mut client, mut requests) = connect();
        client.write_all(PAGE.as_bytes()).await.unwrap();
        let (_, sender) = requests.recv().await.unwrap();
        client.write_all(PAGE.as_bytes()).await.unwrap();
        tokio::task::yield_now().await;
        sender.send(String::new()).unwrap();
        let (path, mut sender) = requests.recv().await.unwrap();
        assert_eq!(path, "/v1/ui/jobs");
        drop(client);
        sender.closed().await;
    }

    /// Answers two requests for `target` and a last one alike, none at once; returns what the client gets, without dates.
    async fn answered(target: &str, response: fn() -> Response) -> String {
        let (mut client, server) = tokio::io::duplex(1_024);
        let service = AnyService::new(move |_| {
            Box::pin(async move {
                tokio::task::yield_now().await;
                Ok(response())
            })
        });
        tokio::spawn(serve(Rewind::boxed(server), service, ListenerKind::Unix));
        let request = format!("GET {target} HTTP/1.1\r\n\r\n");
        client.write_all(format!("{request}{request}{LAST}").as_bytes()).await.unwrap();
        let mut all = String::new();
        client.read_to_string(&mut all).await.unwrap();
        let lines = all.split("\r\n").map(|line| if line.ends_with(" GMT") { "date" } else { line });
        lines.collect::<Vec<&str>>().join("\r\n")
    }

    #[tokio::test]
    async fn a_parked_request_gets_the_bytes_that_hyper_would_send() {
        fn with(name: &str, value: &str, body: Body) -> Response {
            Response::builder().header("vary", "a").header(name, value).body(body).unwrap()
        }
        let responses: [fn() -> Response; 7] = [
            || with("x-nomad-index", "7", Body::from("{}")),
            || with("vary", "b", Body::empty()),
            || with("x-nomad-index", "7", Body::from("long".repeat(10_000))),
            || with("content-length", "2", Body::from("{}")),
            || with("transfer-encoding", "chunked", Body::from("{}")),
            || {
                with(
                    "x-nomad-index",
                    "7",
                    Body::from_stream(futures::stream::iter([Ok::<_, Infallible>("{}")])),
                )
            },
            || Response::builder().status(404).body(Body::from("not found")).unwrap(),
        ];
        for response in responses {
            let by_hyper = answered("/v1/jobs", response).await;
            assert_eq!(by_hyper.matches("HTTP/1.1 ").count(), 3);
            assert_eq!(answered("/v1/jobs?index=1", response).await, by_hyper);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_parked_connection_serves_a_later_request_and_is_closed_when_none_comes() {
        let (mut client, mut requests) = connect();
        for _ in 0..2 {
            client.write_all(PAGE.as_bytes()).await.unwrap();
            requests.recv().await.unwrap().1.send("one".to_owned()).unwrap();
            let mut response = Vec::new();
            while !response.ends_with(b"one") {
                response.push(client.read_u8().await.unwrap());
            }
        }
        let start = Instant::now();
        assert!(client.read_u8().await.is_err());
        assert_eq!(start.elapsed().as_secs(), HEAD_LIMIT.as_secs());
    }

    #[tokio::test(start_paused = true)]
    async fn the_idle_time_of_a_parked_connection_counts_from_its_response() {
        for wait in [HEAD_LIMIT / 2, HEAD_LIMIT * 2] {
            let (mut client, mut requests) = connect();
            client.write_all(PAGE.as_bytes()).await.unwrap();
            let (_, sender) = requests.recv().await.unwrap();
            tokio::time::sleep(wait).await;
            sender.send("one".to_owned()).unwrap();
            let (start, mut all) = (Instant::now(), String::new());
            client.read_to_string(&mut all).await.unwrap();
            assert!(all.ends_with("one"));
            assert_eq!(start.elapsed().as_secs(), HEAD_LIMIT.as_secs());
        }
    }

    #[tokio::test]
    async fn a_query_that_waits_gives_up_its_place_in_hyper() {
        let (mut client, server) = tokio::io::duplex(1_024);
        client.write_all(b"GET /v1/jobs?index=1 HTTP/1.1\r\n\r\n").await.unwrap();
        let service = AnyService::new(|_| Box::pin(std::future::pending()));
        let requests = Requests { service, via: ListenerKind::Unix, handover: Arc::default() };
        assert!(serve_until_parked(Rewind::boxed(server), requests).await.is_some());
    }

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
