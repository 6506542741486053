//! Clients with bad manners at the TCP listener: nobody else notices, and no request hides behind another.

use std::net::SocketAddr;
use std::time::Duration;

use http_api::listen::{Limits, TcpConfig, serve_tcp};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use crate::agent::api;
use crate::tcp::ask;

/// The time limit for an answer on a busy machine.
const DEADLINE: Duration = Duration::from_secs(60);
/// Connections that are opened and not used.
const IDLE: usize = 300;

async fn listen() -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let addr = listener.local_addr().unwrap();
    let limits = Limits { per_address: 0, ..Limits::default() };
    tokio::spawn(serve_tcp(listener, TcpConfig { limits, tls: None }, api(None)));
    addr
}

/// Sends bytes, and returns the status lines of all answers until the agent hangs up.
async fn statuses(mut stream: TcpStream, bytes: &str) -> Vec<String> {
    // The agent may refuse a request before all of it is sent.
    let _ = stream.write_all(bytes.as_bytes()).await;
    let mut answer = Vec::new();
    // What is left unread when the agent hangs up may end the connection with a reset.
    let _ = tokio::time::timeout(DEADLINE, stream.read_to_end(&mut answer)).await.expect("it hangs up");
    let text = String::from_utf8_lossy(&answer);
    text.split("HTTP/1.1 ").skip(1).map(|one| one.lines().next().unwrap_or_default().to_owned()).collect()
}

#[tokio::test]
async fn a_request_in_the_body_of_another_is_never_answered() {
    let addr = listen().await;
    let hidden = "GET /v1/who HTTP/1.1\r\nhost: localhost\r\n\r\n";
    let both = format!("content-length: {}\r\ntransfer-encoding: chunked", hidden.len() + 5);
    let other_order = format!("transfer-encoding: chunked\r\ncontent-length: {}", hidden.len() + 5);
    for (framing, body) in [
        (both.as_str(), format!("0\r\n\r\n{hidden}")),
        (other_order.as_str(), format!("0\r\n\r\n{hidden}")),
        ("content-length: 0\r\ncontent-length: 44", hidden.to_owned()),
        ("content-length: 0, 44", hidden.to_owned()),
        ("content-length: +0", hidden.to_owned()),
        ("content-length: 0x0", hidden.to_owned()),
        ("transfer-encoding: xchunked", format!("0\r\n\r\n{hidden}")),
        ("transfer-encoding: chunked, identity", format!("0\r\n\r\n{hidden}")),
        ("transfer-encoding : chunked", format!("0\r\n\r\n{hidden}")),
        ("transfer-encoding:\u{b}chunked", format!("0\r\n\r\n{hidden}")),
        ("transfer-encoding: chunked", format!("0;a\nb\r\n\r\n{hidden}")),
        ("transfer-encoding: chunked", format!("-0\r\n\r\n{hidden}")),
    ] {
        let request = format!("PUT /v1/who HTTP/1.1\r\nhost: localhost\r\n{framing}\r\n\r\n{body}");
        let answers = statuses(TcpStream::connect(addr).await.unwrap(), &request).await;
        assert_eq!(answers.len(), 1, "{framing:?} led to {answers:?}");
    }
}

#[tokio::test]
async fn malformed_and_oversized_heads_are_refused() {
    const MALFORMED: &str = "400 Bad Request";
    const TOO_LARGE: &str = "431 Request Header Fields Too Large";

    let addr = listen().await;
    for (head, status) in [
        ("\x16\x03\x01\x02\x00\x01\x00\x01", MALFORMED),
        ("GET\r\n\r\n", MALFORMED),
        ("GET /v1/who HTTP/9.9\r\n\r\n", MALFORMED),
        ("GET /v1/who HTTP/1.1\r\nhost: localhost\r\na\0b: c\r\n\r\n", MALFORMED),
        (&format!("GET /v1/who?{}", "x".repeat(80 << 10)), TOO_LARGE),
        (&format!("GET /v1/who HTTP/1.1\r\n{}\r\n", "a: b\r\n".repeat(5_000)), TOO_LARGE),
    ] {
        let stream = TcpStream::connect(addr).await.unwrap();
        assert_eq!(statuses(stream, head).await, [status], "{head:.40}");
    }
}

#[tokio::test]
async fn idle_and_slow_clients_hold_up_nobody() {
    const REQUEST: &str =
        "PUT /v1/who HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\ncontent-length: 4\r\n\r\nslow";

    let addr = listen().await;
    let mut held = Vec::new();
    // They pause before the request, within its head, or within its body.
    for pause_at in [0, 14, REQUEST.len() - 2].into_iter().cycle().take(IDLE) {
        let (begun, rest) = REQUEST.split_at(pause_at);
        let mut stream = TcpStream::connect(addr).await.unwrap();
        stream.write_all(begun.as_bytes()).await.unwrap();
        held.push((stream, rest));
    }

    let mut good = TcpStream::connect(addr).await.unwrap();
    for _ in 0..20 {
        let answer = ask(&mut good, "GET /v1/who HTTP/1.1\r\nhost: localhost", "");
        let answer = tokio::time::timeout(DEADLINE, answer).await.expect("others do not hold it up");
        assert!(answer.starts_with("HTTP/1.1 200 OK"), "{answer}");
    }

    for (stream, rest) in held {
        assert_eq!(statuses(stream, rest).await, ["200 OK"], "a slow client is answered too");
    }
}
