//! Forwarding of queries to other servers. Bytes pass unchanged both ways, and nothing is cached.
//!
//! The host gives each of its servers a whole timeout, whereas a task gives us one for all. So the next server is asked early, and
//! those before it may still answer. Their order still counts for "no such name", since the first may know names that others do not.

use std::collections::HashMap;
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use dataplane::log;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use parking_lot::Mutex;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpStream, UdpSocket};
use tokio::time::{Instant, sleep_until, timeout};

const MAX_SERVERS: usize = 3;
/// The time that a server has to itself if it left its last query unanswered.
const SHORT_HEAD_START: Duration = Duration::from_millis(50);
/// The time in which it can still contradict another's "no such name".
const SHORT_VETO: Duration = Duration::from_millis(400);
/// After this time it gets its whole head start again: it may only be far away.
const SILENT_FOR: Duration = Duration::from_secs(20);
/// The least time for a late answer: a task may wait longer than its host.
const MIN_LISTENING: Duration = Duration::from_secs(5);
const SERVFAIL: u8 = 2;
const NXDOMAIN: u8 = 3;
const NOTIMP: u8 = 4;
const REFUSED: u8 = 5;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Transport {
    Udp,
    Tcp,
}

/// The servers to ask, in order.
pub(crate) struct Upstreams {
    pub(crate) servers: Vec<SocketAddr>,
    /// The time for which a task waits.
    pub(crate) timeout: Duration,
}

#[derive(Default)]
pub(crate) struct Forwarder {
    /// The servers that have not answered since another one overtook them, and when that was.
    silent: Mutex<HashMap<SocketAddr, Instant>>,
}

impl Forwarder {
    /// Returns the first useful answer of the servers, else the last failure that one sent.
    pub(crate) async fn forward(
        &self,
        query: &[u8],
        upstreams: &Upstreams,
        transport: Transport,
    ) -> Option<Vec<u8>> {
        let servers = &upstreams.servers[..upstreams.servers.len().min(MAX_SERVERS)];
        self.silent.lock().retain(|_, since| since.elapsed() < SILENT_FOR);
        let ask = async |server| {
            let answer =
                timeout(upstreams.timeout.max(MIN_LISTENING), exchange(query, server, transport)).await;
            (server, answer.ok().and_then(Result::ok))
        };

        let began = Instant::now();
        let (mut untried, mut running, mut next_at) =
            (servers.iter().copied(), FuturesUnordered::new(), began);
        let (mut awaited, mut failure) = (Vec::new(), None);
        let (mut negative, mut held_until) = (None, began);
        loop {
            if negative.is_none()
                && next_at <= Instant::now()
                && let Some(server) = untried.next()
            {
                running.push(ask(server));
                awaited.push(server);
                next_at = Instant::now()
                    + if self.is_silent(server) { SHORT_HEAD_START } else { upstreams.timeout * 2 / 5 };
            }
            let finished = tokio::select! {
                finished = running.next() => finished,
                () = sleep_until(next_at), if negative.is_none() && untried.len() > 0 => continue,
                () = sleep_until(held_until), if negative.is_some() => None,
            };
            let Some((server, answer)) = finished else {
                awaited.into_iter().for_each(|server| self.note(server, false));
                return negative.or(failure);
            };

            self.note(server, answer.is_some());
            let place = awaited.iter().position(|other| *other == server)?;
            awaited.remove(place);
            let overtaken = &awaited[..place];
            match answer.as_ref().and_then(|answer| answer.get(3)).map(|flags| flags & 0x0f) {
                None | Some(SERVFAIL | NOTIMP | REFUSED) => (failure, next_at) = (answer.or(failure), began),
                Some(NXDOMAIN) if !overtaken.is_empty() => {
                    let are_silent = overtaken.iter().all(|server| self.is_silent(*server));
                    held_until = began + if are_silent { SHORT_VETO } else { upstreams.timeout * 9 / 10 };
                    negative = answer;
                }
                Some(_) => {
                    overtaken.iter().for_each(|server| self.note(*server, false));
                    return answer;
                }
            }
        }
    }

    fn is_silent(&self, server: SocketAddr) -> bool {
        self.silent.lock().contains_key(&server)
    }

    fn note(&self, server: SocketAddr, has_answered: bool) {
        let mut silent = self.silent.lock();
        if has_answered && silent.remove(&server).is_some() {
            log(format_args!("{server} answers again"));
        } else if !has_answered && !silent.contains_key(&server) {
            silent.insert(server, Instant::now());
            log(format_args!("{server} does not answer"));
        }
    }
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
        // A query that waits holds no buffer.
        socket.peek_sender().await?;
        let mut answer = Vec::with_capacity(u16::MAX.into());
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
