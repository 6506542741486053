//! The echo server and its callers.

use std::time::{Duration, Instant};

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

pub(crate) fn echo_server() -> (u16, JoinHandle<()>) {
    let socket = TcpSocket::new_v4().expect("a socket");
    socket.bind(([127, 0, 0, 1], 0).into()).expect("a port");
    let listener = socket.listen(4_096).expect("a listener");
    let port = listener.local_addr().expect("its address").port();
    let serve = async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            tokio::spawn(async move {
                stream.set_nodelay(true)?;
                let (reader, mut writer) = stream.split();
                tokio::io::copy_buf(&mut tokio::io::BufReader::with_capacity(64 << 10, reader), &mut writer)
                    .await
            });
        }
    };
    (port, tokio::spawn(serve))
}

/// Returns a connection that has carried one request.
async fn connect(port: u16) -> TcpStream {
    let mut stream = TcpStream::connect(local(port)).await.expect("a connection");
    stream.set_nodelay(true).expect("no delay");
    exchange(&mut stream).await;
    stream
}

async fn exchange(stream: &mut TcpStream) {
    let mut bytes = [7; REQUEST_BYTES];
    stream.write_all(&bytes).await.expect("a request");
    stream.read_exact(&mut bytes).await.expect("an answer");
}

pub(crate) async fn open_connections(port: u16, count: usize) -> Vec<TcpStream> {
    let mut open = Vec::new();
    for _ in 0..count {
        open.push(connect(port).await);
    }
    open
}

/// Each connection sends its next request when it has the answer to the last.
pub(crate) async fn requests(port: u16, connections: usize) -> Requests {
    let (open, began) = (open_connections(port, connections).await, Instant::now());
    let callers = open.into_iter().map(|mut stream| async move {
        let mut times = Vec::new();
        while began.elapsed() < RUN {
            let sent = Instant::now();
            exchange(&mut stream).await;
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
pub(crate) async fn bulk(port: u16) -> f64 {
    let (open, began) = (open_connections(port, 4).await, Instant::now());
    let callers = open.into_iter().map(|mut stream| async move {
        let (mut reader, mut writer) = stream.split();
        let (out, mut back, mut blocks) = (vec![7; BLOCK_BYTES], vec![0; BLOCK_BYTES], 0);
        while began.elapsed() < RUN {
            tokio::try_join!(writer.write_all(&out), reader.read_exact(&mut back)).expect("a block");
            blocks += 1;
        }
        blocks
    });
    let blocks: usize = JoinSet::from_iter(callers).join_all().await.iter().sum();
    rate(blocks * (BLOCK_BYTES >> 10), began) * 1_024.0 / 1e6
}

/// Returns the new connections a second that eight callers get a request through.
pub(crate) async fn connections(port: u16) -> f64 {
    let began = Instant::now();
    let callers = (0..8).map(|_| async move {
        let mut count = 0;
        while began.elapsed() < RUN {
            connect(port).await;
            count += 1;
        }
        count
    });
    rate(JoinSet::from_iter(callers).join_all().await.iter().sum(), began)
}

fn rate(count: usize, began: Instant) -> f64 {
    f64::from(u32::try_from(count).expect("a count")) / began.elapsed().as_secs_f64()
}
