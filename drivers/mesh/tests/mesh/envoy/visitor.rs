//! Sending a case through a gateway.

use std::time::Duration;

use http::{Request, Response};
use hyper::body::Incoming;
use hyper::client::conn::{http1, http2};
use hyper_util::rt::{TokioExecutor, TokioIo};
use mesh::fixture::local;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use super::case::{Case, End};
use super::service::Service;
use super::{Seen, note_body, note_headers};

/// Returns what the visitor and the service have seen of complete messages.
pub(super) async fn send(case: &Case, port: u16, service: &Service) -> Seen {
    let id = format!("{port}-{}-{}", case.to_http2, case.seed);
    service.expect(&id, case);
    let exchange = async { read(case, request(case, port, &id).await.ok()?).await };
    let answer = tokio::time::timeout(Duration::from_secs(30), exchange).await;
    let answer = answer.unwrap_or_else(|_| Some([("hangs".to_owned(), id.clone())].into()));
    if case.request.end == End::Aborted {
        // Time for a gateway that would pass it on as complete.
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    service.seen(&id).into_iter().chain(answer.unwrap_or_default()).collect()
}

async fn request(case: &Case, port: u16, id: &str) -> hyper::Result<Response<Incoming>> {
    let stream = TcpStream::connect(local(port)).await.unwrap();
    stream.set_nodelay(true).unwrap();
    let mut head = Request::builder().method(case.method).header("x-case", id);
    head.headers_mut().unwrap().extend(case.request.headers.clone());

    if case.from_http2 {
        let (mut sender, connection) = http2::handshake(TokioExecutor::new(), TokioIo::new(stream)).await?;
        tokio::spawn(connection);
        sender
            .send_request(
                head.uri(format!("http://{}{}", case.host, case.path)).body(case.request.body()).unwrap(),
            )
            .await
    } else {
        let (mut sender, connection) = http1::handshake(TokioIo::new(stream)).await?;
        tokio::spawn(connection.with_upgrades());
        sender
            .send_request(head.uri(case.path).header("host", case.host).body(case.request.body()).unwrap())
            .await
    }
}

/// Returns `None` for a refusal, which may overtake a body or break it.
async fn read(case: &Case, response: Response<Incoming>) -> Option<Seen> {
    let mut seen = Seen::from([("status".to_owned(), response.status().to_string())]);
    if response.status() != case.status {
        return None;
    }

    note_headers(&mut seen, "response", response.headers());
    if case.status != 101 {
        return note_body(&mut seen, "response", response.into_body()).await.then_some(seen);
    }
    let mut stream = TokioIo::new(hyper::upgrade::on(response).await.ok()?);
    stream.write_u64(case.seed).await.ok()?;
    seen.insert("echo".to_owned(), stream.read_u64().await.ok()?.to_string());
    Some(seen)
}
