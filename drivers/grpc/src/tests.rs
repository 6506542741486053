//! Tests against a server whose methods behave and misbehave as their names say.

use std::time::Duration;

use bytes::Bytes;
use h2::{RecvStream, server::SendResponse};
use http::{HeaderMap, Request, Response};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, UnixListener};

use crate::{Channel, Code, Status, health};

const TIMEOUT: Duration = Duration::from_secs(60);

async fn serve(stream: impl AsyncRead + AsyncWrite + Unpin) {
    let mut connection = h2::server::handshake(stream).await.unwrap();
    while let Some(Ok((request, respond))) = connection.accept().await {
        if request.uri().path() == "/disconnect" {
            return;
        }
        tokio::spawn(answer(request, respond));
    }
}

async fn answer(request: Request<RecvStream>, mut respond: SendResponse<Bytes>) -> Result<(), h2::Error> {
    let (head, mut input) = request.into_parts();
    if head.uri.path() == "/refuse" {
        let response = Response::builder().header("grpc-status", "5").header("grpc-message", "no%20disk");
        return respond.send_response(response.body(()).unwrap(), true).map(drop);
    }
    let mut output = respond.send_response(Response::new(()), false)?;
    while let Some(piece) = input.data().await.transpose()? {
        input.flow_control().release_capacity(piece.len())?;
        if head.uri.path() == "/echo" {
            output.send_data(piece, false)?;
        }
    }
    let rest: &[u8] = match head.uri.path() {
        "/hang" => std::future::pending().await,
        "/huge" => &[0, 0xff, 0, 0, 0],
        "/cut" => &[0, 0, 0, 0, 9, 1],
        "/garbage" => &[0, 0, 0, 0, 1, 0xff],
        "/two" => &[0, 0, 0, 0, 2, 8, 1, 0, 0, 0, 0, 2, 8, 2],
        "/grpc.health.v1.Health/Check" => &[0, 0, 0, 0, 2, 8, 1],
        _ => &[],
    };
    output.send_data(Bytes::from_static(rest), false)?;
    output.send_trailers(HeaderMap::from_iter([("grpc-status".parse().unwrap(), 0.into())]))
}

async fn connect() -> Channel {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    tokio::spawn(async move { serve(listener.accept().await.unwrap().0).await });
    Channel::tcp(&address).await.unwrap()
}

#[tokio::test]
async fn messages_may_be_larger_than_the_window() {
    let text = "x".repeat(300_000);
    assert_eq!(connect().await.unary("/echo", &text, TIMEOUT).await, Ok(text));
}

#[tokio::test]
async fn streams_outlive_their_channel_and_end() {
    let mut numbers = connect().await.server_stream::<(), u32>("/two", &()).await.unwrap();
    for expected in [Some(1), Some(2), None, None] {
        assert_eq!(numbers.next().await, Ok(expected));
    }
    let (mut sender, mut echoes) = connect().await.bidi_stream::<u32, u32>("/echo").await.unwrap();
    for number in 0..3 {
        sender.send(&number).await.unwrap();
        assert_eq!(echoes.next().await, Ok(Some(number)));
    }
    drop(sender);
    assert_eq!(echoes.next().await, Ok(None));
}

#[tokio::test]
async fn every_failure_has_a_status() {
    let channel = connect().await;
    let call = async |method, timeout| channel.unary::<(), u32>(method, &(), timeout).await.unwrap_err();
    assert_eq!(call("/refuse", TIMEOUT).await, Status::new(Code::NotFound, "no disk"));
    assert_eq!(call("/hang", Duration::from_millis(20)).await.code, Code::DeadlineExceeded);
    assert_eq!(call("/huge", TIMEOUT).await.code, Code::ResourceExhausted);
    for method in ["/cut", "/garbage", "/two", "/nothing"] {
        assert_eq!(call(method, TIMEOUT).await.code, Code::Internal, "{method}");
    }
    assert_eq!(call("/disconnect", TIMEOUT).await.code, Code::Unavailable);
}

#[tokio::test]
async fn a_socket_is_reached_by_a_path_of_any_length() {
    let directory = tempfile::tempdir().unwrap();
    let (short, deep) = (directory.path().join("s"), directory.path().join("d".repeat(150)));
    let listener = UnixListener::bind(&short).unwrap();
    std::os::unix::fs::symlink(directory.path(), &deep).unwrap();
    tokio::spawn(async move { serve(listener.accept().await.unwrap().0).await });
    let channel = Channel::unix(&deep.join("s")).await.unwrap();
    assert_eq!(health::check(&channel, "", TIMEOUT).await, Ok(health::SERVING));
}
