//! Forwarding of queries to other servers. Bytes pass unchanged both ways, and nothing is cached.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpStream, UdpSocket};

/// The time that one server gets. Two fit into the 5 s that the C library waits for ours.
const TIMEOUT: Duration = Duration::from_secs(2);
const MAX_SERVERS: usize = 3;
const MAX_DATAGRAM_BYTES: usize = 4_096;
const SERVFAIL: u8 = 2;
const REFUSED: u8 = 5;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Transport {
    Udp,
    Tcp,
}

/// Returns the first useful answer of the servers, else the last failure that one sent.
pub(crate) async fn forward(query: &[u8], servers: &[SocketAddr], transport: Transport) -> Option<Vec<u8>> {
    let mut failure = None;
    for server in servers.iter().take(MAX_SERVERS) {
        let Ok(Ok(answer)) = tokio::time::timeout(TIMEOUT, exchange(query, *server, transport)).await else {
            continue;
        };
        if answer.get(3).is_some_and(|flags| ![SERVFAIL, REFUSED].contains(&(flags & 0x0f))) {
            return Some(answer);
        }
        failure = Some(answer);
    }
    failure
}

async fn exchange(query: &[u8], server: SocketAddr, transport: Transport) -> io::Result<Vec<u8>> {
    if transport == Transport::Tcp {
        let mut stream = TcpStream::connect(server).await?;
        write_frame(&mut stream, query).await?;
        return read_frame(&mut stream).await;
    }

    // A socket for each query gives each a random port, which makes answers hard to forge.
    let any =
        if server.is_ipv4() { IpAddr::from(Ipv4Addr::UNSPECIFIED) } else { Ipv6Addr::UNSPECIFIED.into() };
    let socket = UdpSocket::bind((any, 0)).await?;
    socket.connect(server).await?;
    socket.send(query).await?;
    loop {
        let mut answer = Vec::with_capacity(MAX_DATAGRAM_BYTES);
        socket.recv_buf(&mut answer).await?;
        if answer.get(..2) == query.get(..2) {
            return Ok(answer);
        }
    }
}

pub(crate) async fn read_frame(stream: &mut TcpStream) -> io::Result<Vec<u8>> {
    let mut message = vec![0; usize::from(stream.read_u16().await?)];
    stream.read_exact(&mut message).await?;
    Ok(message)
}

pub(crate) async fn write_frame(stream: &mut TcpStream, message: &[u8]) -> io::Result<()> {
    let length = u16::try_from(message.len()).map_err(io::Error::other)?;
    stream.write_all(&[&length.to_be_bytes(), message].concat()).await
}
