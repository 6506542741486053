//! The echo server and its callers.

use std::time::{Duration, Instant};

use http::{Request, Response};
use http_body_util::{BodyExt as _, Full};
use hyper::body::{Bytes, Incoming};
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use mesh::fixture::local;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpSocket, TcpStream};
use tokio::task::{JoinHandle, JoinSet};

const RUN: Duration = Duration::from_secs(2);
const REQUEST_BYTES: usize = 1 << 10;
const BLOCK_BYTES: usize = 256 << 10;

pub(crate) struct Requests {
    pub(crate) per_second: f64,
    pub(crate) p50: f64,
    pub(crate) p99: f64,
}

/// A port that leads to the echo server.
#[derive(Clone, Copy)]
pub(crate) struct Way {
    pub(crate) port: u16,
    pub(crate) is_http: bool,
}

pub(crate) fn echo_server(is_http: bool) -> (u16, JoinHandle<()>) {
    let socket = TcpSocket::new_v4().expect("a socket");
    socket.bind(([127, 0, 0, 1], 0).into()).expect("a port");
    let listener = socket.listen(4_096).expect("a listener");
    let port = listener.local_addr().expect("its address").port();
    let serve = async move {
        while let Ok((stream, _)) = listener.accept().await {
            tokio::spawn(echo(stream, is_http));
        }
    };
    (port, tokio::spawn(serve))
}

async fn echo(mut stream: TcpStream, is_http: bool) -> Option<()> {
    stream.set_nodelay(true).ok()?;
    if is_http {
        let answer = hyper::service::service_fn(async |request: Request<Incoming>| {
            hyper::Result::Ok(Response::new(Full::new(request.collect().await?.to_bytes())))
        });
        return hyper::server::conn::http1::Builder::new()
            .serve_connection(TokioIo::new(stream), answer)
            .await
            .ok();
    }
    let (reader, mut writer) = stream.split();
    tokio::io::copy_buf(&mut tokio::io::BufReader::with_capacity(64 << 10, reader), &mut writer)
        .await
        .ok()
        .map(drop)
}

pub(crate) enum Caller {
    Tcp(TcpStream, Vec<u8>),
    Http(http1::SendRequest<Full<Bytes>>),
}

/// Returns a connection that has carried one request.
async fn connect(way: Way) -> Caller {
    let stream = TcpStream::connect(local(way.port)).await.expect("a connection");
    stream.set_nodelay(true).expect("no delay");
    let mut caller = if way.is_http {
        let (sender, connection) = http1::handshake(TokioIo::new(stream)).await.expect("a handshake");
        tokio::spawn(connection);
        Caller::Http(sender)
    } else {
        Caller::Tcp(stream, Vec::new())
    };
    caller.exchange(REQUEST_BYTES).await;
    caller
}

impl Caller {
    async fn exchange(&mut self, length: usize) {
        static BLOCK: [u8; BLOCK_BYTES] = [7; BLOCK_BYTES];
        match self {
            Self::Tcp(stream, back) => {
                back.resize(length, 0);
                let (mut reader, mut writer) = stream.split();
                tokio::try_join!(writer.write_all(&BLOCK[..length]), reader.read_exact(back))
                    .expect("an answer");
            }
            Self::Http(sender) => {
                let request = Request::post("/").header("host", "api").body(Full::from(&BLOCK[..length]));
                sender.ready().await.expect("an open connection");
                let response = sender.send_request(request.expect("a request")).await.expect("an answer");
                assert_eq!(response.status(), 200);
                response.collect().await.expect("its body");
            }
        }
    }
}

pub(crate) async fn open_connections(way: Way, count: usize) -> Vec<Caller> {
    let mut open = Vec::new();
    for _ in 0..count {
        open.push(connect(way).await);
    }
    open
}

/// Each connection sends its next request when it has the answer to the last.
pub(crate) async fn requests(way: Way, connections: usize) -> Requests {
    let (open, began) = (open_connections(way, connections).await, Instant::now());
    let callers = open.into_iter().map(|mut caller| async move {
        let mut times = Vec::new();
        while began.elapsed() < RUN {
            let sent = Instant::now();
            caller.exchange(REQUEST_BYTES).await;
            times.push(sent.elapsed());
        }
        times
    });

    let mut times = JoinSet::from_iter(callers).join_all().await.concat();
    times.sort_unstable();
    let percentile = |percent: usize| times[times.len() * percent / 100].as_secs_f64() * 1e6;
    Requests { per_second: rate(times.len(), began), p50: percentile(50), p99: percentile(99) }
}

/// Returns the megabytes a second that four connections get back.
pub(crate) async fn bulk(way: Way) -> f64 {
    let (open, began) = (open_connections(way, 4).await, Instant::now());
    let callers = open.into_iter().map(|mut caller| async move {
        let mut blocks = 0;
        while began.elapsed() < RUN {
            caller.exchange(BLOCK_BYTES).await;
            blocks += 1;
        }
        blocks
    });
    let blocks: usize = JoinSet::from_iter(callers).join_all().await.iter().sum();
    rate(blocks * (BLOCK_BYTES >> 10), began) * 1_024.0 / 1e6
}

/// Returns the new connections a second that eight callers get a request through.
pub(crate) async fn connections(way: Way) -> f64 {
    let began = Instant::now();
    let callers = (0..8).map(|_| async move {
        let mut count = 0;
        while began.elapsed() < RUN {
            connect(way).await;
            count += 1;
        }
        count
    });
    rate(JoinSet::from_iter(callers).join_all().await.iter().sum(), began)
}

fn rate(count: usize, began: Instant) -> f64 {
    f64::from(u32::try_from(count).expect("a count")) / began.elapsed().as_secs_f64()
}
