//! Serving queries: who asks, and whether the zone or another server answers.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use dataplane::{Work, log};
use hickory_proto::op::{Message, MessageType, OpCode, Query, ResponseCode};
use hickory_proto::rr::{DNSClass, RData};
use tokio::net::{TcpListener, TcpStream, UdpSocket};
use tokio::time::{Instant, sleep, timeout};

use crate::answer::{self, MAX_UDP_BYTES};
use crate::directory::Zone;
use crate::forward::{Forwarder, Transport, read_frame, write_frame};
use crate::name::{self, Domain};
use crate::quota::{Permit, Quota};
use crate::sources::Sources;

/// The time for which a query waits for the agent. A container can ask before its address is known, and the first task
/// of a namespace before its zone is.
const AGENT_TIMEOUT: Duration = Duration::from_secs(3);
const POLL: Duration = Duration::from_millis(20);
const IDLE_TIMEOUT: Duration = Duration::from_secs(10);
/// The longest chain of services that name each other.
const MAX_ALIASES: usize = 8;
const MAX_QUERY_BYTES: usize = 4_096;

pub(crate) struct Server {
    pub(crate) sources: Sources,
    quota: Quota,
    forwarder: Forwarder,
    work: Work,
}

enum Asker {
    /// A task of this namespace.
    Task(String),
    /// A process in the host's network, whose namespace cannot be told.
    Host,
}

enum Reply {
    Own(Message),
    Forward,
}

impl Server {
    pub(crate) fn new(sources: Sources, work: Work) -> Self {
        Self { sources, quota: Quota::default(), forwarder: Forwarder::default(), work }
    }

    pub(crate) async fn serve_udp(self: Arc<Self>, socket: UdpSocket) {
        let socket = Arc::new(socket);
        let mut buffer = vec![0; MAX_QUERY_BYTES];
        loop {
            let Ok((length, from)) = socket.recv_from(&mut buffer).await else { continue };
            let Some(permit) = self.admit(from.ip()) else { continue };
            let (server, socket, query) = (Arc::clone(&self), Arc::clone(&socket), buffer[..length].to_vec());
            self.work.spawn(async move {
                if let Some(answer) = server.respond(&query, from.ip(), Transport::Udp).await {
                    // The asker repeats what gets lost.
                    socket.send_to(&answer, from).await.ok();
                }
                drop(permit);
            });
        }
    }

    pub(crate) async fn serve_tcp(self: Arc<Self>, listener: TcpListener) {
        loop {
            let Ok((stream, from)) = listener.accept().await else {
                sleep(POLL).await;
                continue;
            };
            let Some(permit) = self.admit(from.ip()) else { continue };
            let server = Arc::clone(&self);
            self.work.counts().connections += 1;
            self.work.spawn(async move {
                server.serve_connection(stream, from.ip()).await;
                drop(permit);
            });
        }
    }

    async fn serve_connection(&self, mut stream: TcpStream, from: IpAddr) -> Option<()> {
        loop {
            let query = timeout(IDLE_TIMEOUT, read_frame(&mut stream)).await.ok()?.ok()?;
            let answer = self.respond(&query, from, Transport::Tcp).await?;
            timeout(IDLE_TIMEOUT, write_frame(&mut stream, &answer)).await.ok()?.ok()?;
        }
    }

    fn admit(&self, from: IpAddr) -> Option<Permit> {
        let permit = self.quota.try_acquire(self.asker(from).map(|_| from));
        if permit.is_none() {
            self.work.counts().overloaded += 1;
            log(format_args!("dropped a query of {from}: too many are in progress"));
        }
        permit
    }

    fn asker(&self, from: IpAddr) -> Option<Asker> {
        let settings = self.sources.settings();
        let task = settings.askers.get(&from).cloned().map(Asker::Task);
        task.or_else(|| settings.host.contains(&from).then_some(Asker::Host))
    }

    /// Returns the answer to a query. Strangers and what is no query get none, so that nothing can be reflected.
    async fn respond(&self, query: &[u8], from: IpAddr, transport: Transport) -> Option<Vec<u8>> {
        let request = Message::from_vec(query)
            .ok()
            .filter(|request| request.metadata.message_type == MessageType::Query)?;
        self.work.counts().requests += 1;
        let Some(asker) = wait_for(|| self.asker(from)).await else {
            self.work.counts().denied += 1;
            return None;
        };

        let response = match self.reply(&request, &asker).await {
            Reply::Own(response) => response,
            Reply::Forward => match self.forward(query, transport).await {
                Some(answer) => return Some(answer),
                None => answer::empty(&request, ResponseCode::ServFail),
            },
        };
        let limit = match transport {
            Transport::Udp => request.max_payload().min(MAX_UDP_BYTES),
            Transport::Tcp => u16::MAX,
        };
        answer::encode(response, usize::from(limit))
    }

    async fn reply(&self, request: &Message, asker: &Asker) -> Reply {
        let refuse = |code| Reply::Own(answer::empty(request, code));
        let query = match (request.metadata.op_code, request.queries.as_slice()) {
            (OpCode::Query, [query]) => query,
            (OpCode::Query, _) => return refuse(ResponseCode::FormErr),
            _ => return refuse(ResponseCode::NotImp),
        };
        let Some(name) = name::parse(&query.name).filter(|_| query.query_class == DNSClass::IN) else {
            return Reply::Forward;
        };

        let zone = match (asker, name.1) {
            (Asker::Task(namespace), _) => wait_for(|| self.sources.zone(namespace)).await,
            (Asker::Host, Domain::Nomad) => return refuse(ResponseCode::Refused),
            (Asker::Host, Domain::Consul) => None,
        };
        match zone.filter(|zone| name.1 == Domain::Nomad || zone.answers_consul) {
            Some(zone) => {
                let mut response = answer::from_zone(request, query, &name, &zone);
                self.follow_alias(&mut response, query, &zone).await;
                Reply::Own(response)
            }
            None if name.1 == Domain::Consul => Reply::Forward,
            None => refuse(ResponseCode::ServFail),
        }
    }

    /// Adds the addresses of a service that is registered by host name, since stub resolvers do not ask again.
    async fn follow_alias(&self, response: &mut Message, query: &Query, zone: &Zone) -> Option<()> {
        for step in 0..MAX_ALIASES {
            let RData::CNAME(alias) = &response.answers.get(step)?.data else { return None };
            let query = Query::query(alias.0.clone(), query.query_type);
            let mut request = Message::query();
            request.metadata.recursion_desired = true;
            request.add_query(query.clone());

            let Some(own) =
                name::parse(&query.name).filter(|name| name.1 == Domain::Nomad || zone.answers_consul)
            else {
                let answer = self.forward(&request.to_vec().ok()?, Transport::Udp).await?;
                response.answers.extend(Message::from_vec(&answer).ok()?.answers);
                break;
            };
            response.answers.extend(answer::from_zone(&request, &query, &own, zone).answers);
        }
        Some(())
    }

    async fn forward(&self, query: &[u8], transport: Transport) -> Option<Vec<u8>> {
        let answer = self.forwarder.forward(query, &self.sources.upstreams(), transport).await;
        let mut counts = self.work.counts();
        counts.failed += u64::from(answer.is_none());
        counts.failed_in_a_row = if answer.is_none() { counts.failed_in_a_row + 1 } else { 0 };
        answer
    }
}

async fn wait_for<T>(look: impl Fn() -> Option<T>) -> Option<T> {
    let deadline = Instant::now() + AGENT_TIMEOUT;
    loop {
        match look() {
            None if Instant::now() < deadline => sleep(POLL).await,
            found => return found,
        }
    }
}

#[cfg(test)]
mod tests;
