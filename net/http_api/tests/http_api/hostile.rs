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

/// Sends bytes, ends the sending side, and returns the status lines of all answers.
async fn statuses(addr: SocketAddr, bytes: &str) -> Vec<String> {
    let mut stream = TcpStream::connect(addr).await.unwrap();
    stream.write_all(bytes.as_bytes()).await.unwrap();
    stream.shutdown().await.unwrap();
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
        let answers = statuses(addr, &request).await;
        assert!(answers.len() <= 1, "{framing:?} led to {answers:?}");
    }
}

#[tokio::test]
async fn heads_that_are_none_are_refused() {
    let addr = listen().await;
    for head in [
        "\x16\x03\x01\x02\x00\x01\x00\x01".to_owned(),
        "GET\r\n\r\n".to_owned(),
        "GET /v1/who HTTP/9.9\r\n\r\n".to_owned(),
        "GET /v1/who HTTP/1.1\r\nhost: localhost\r\na\0b: c\r\n\r\n".to_owned(),
        format!("GET /v1/who?{} HTTP/1.1\r\nhost: localhost\r\n\r\n", "x".repeat(80 << 10)),
        format!("GET /v1/who HTTP/1.1\r\nhost: localhost\r\n{}\r\n", "a: b\r\n".repeat(5_000)),
    ] {
        let answers = statuses(addr, &head).await;
        assert!(
            answers.iter().all(|status| status.starts_with('4')),
            "{:?}: {answers:?}",
            &head[..20.min(head.len())]
        );
    }
}

#[tokio::test]
async fn idle_and_slow_clients_hold_up_nobody() {
    let addr = listen().await;
    let mut held = Vec::new();
    for number in 0..IDLE {
        let mut stream = TcpStream::connect(addr).await.unwrap();
        let begun: &[u8] = match number % 3 {
            0 => b"",
            1 => b"GET /v1/who HT",
            _ => b"PUT /v1/who HTTP/1.1\r\nhost: localhost\r\ncontent-length: 100\r\n\r\nslow",
        };
        stream.write_all(begun).await.unwrap();
        held.push(stream);
    }
    let mut good = TcpStream::connect(addr).await.unwrap();
    for _ in 0..20 {
        let answer = ask(&mut good, "GET /v1/who HTTP/1.1\r\nhost: localhost", "");
        let answer = tokio::time::timeout(DEADLINE, answer).await.expect("others do not hold it up");
        assert!(answer.starts_with("HTTP/1.1 200 OK"), "{answer}");
    }
    assert_eq!(held.len(), IDLE);
}
