//! The handshake of a dialled connection: by UDP, and by TCP beside it where UDP stays silent.

use std::net::SocketAddr;
use std::pin::pin;
use std::time::Duration;

use quinn::ConnectionError;
use tokio::time::{sleep, timeout};

use super::dial::explain;
use super::{ConnectionTask, DialError, Endpoint, hello, tcp};
use crate::Carrier;

/// The pause before TCP is tried again, as QUIC repeats its first packet.
const RETRY_PAUSE: Duration = Duration::from_millis(500);

type Outcome = Result<(quinn::Connection, ConnectionTask), DialError>;

pub(super) struct Handshake<'a> {
    pub(super) endpoint: &'a Endpoint,
    pub(super) addr: SocketAddr,
    pub(super) config: quinn::ClientConfig,
    pub(super) alpn: &'static str,
    /// The name in the peer's certificate.
    pub(super) expected: &'a str,
}

impl Handshake<'_> {
    pub(super) async fn run(self) -> Outcome {
        let attempts = async {
            match self.endpoint.config.carrier {
                Some(Carrier::Udp) => self.by_udp().await,
                Some(Carrier::Tcp) => self.by_tcp().await,
                None => self.by_either().await,
            }
        };
        // Boxed, since every caller that may have to dial would carry its size.
        let outcome = timeout(hello::LIMIT, Box::pin(attempts)).await;
        let outcome = outcome.unwrap_or(Err(DialError::NoAnswer { addr: self.addr }));
        outcome.map_err(|error| self.endpoint.with_obstacle(error))
    }

    /// The first answer counts, be it a refusal.
    async fn by_either(&self) -> Outcome {
        let fallback = &self.endpoint.fallback;
        let mut by_tcp = pin!(async {
            while !fallback.decide(self.endpoint.config.addr.ip(), self.addr).await {
                sleep(RETRY_PAUSE).await;
            }
            self.by_tcp().await
        });
        let outcome = tokio::select! {
            biased;
            outcome = self.by_udp() => outcome,
            outcome = &mut by_tcp => return outcome,
        };

        if !matches!(outcome, Err(DialError::NoAnswer { .. })) {
            fallback.udp_answered(self.addr);
        } else if fallback.needs_tcp(self.addr) {
            return by_tcp.await;
        }
        outcome
    }

    async fn by_udp(&self) -> Outcome {
        self.on(&self.endpoint.quic, self.addr, Carrier::Udp).await
    }

    /// Tries until the peer answers. Behind a load balancer, the next stream may reach a server that does.
    async fn by_tcp(&self) -> Outcome {
        loop {
            let stream = tcp::connect(Some(self.endpoint.config.addr.ip()), self.addr).await;
            if let Ok(tunnel) = stream.and_then(|stream| self.endpoint.tunnels.open(stream, None)) {
                match self.on(&tunnel.quic, tunnel.peer, Carrier::Tcp).await {
                    Err(
                        DialError::NoAnswer { .. }
                        | DialError::Broken { source: ConnectionError::LocallyClosed, .. },
                    ) => {}
                    answer => return answer,
                }
            }
            sleep(RETRY_PAUSE).await;
        }
    }

    async fn on(&self, quic: &quinn::Endpoint, peer: SocketAddr, carrier: Carrier) -> Outcome {
        let task = ConnectionTask::new(carrier);
        let connecting = task
            .within(|| quic.connect_with(self.config.clone(), peer, self.expected))
            .map_err(|error| DialError::Address { addr: self.addr, reason: error.to_string() })?;
        let connection =
            connecting.await.map_err(|error| explain(self.addr, self.alpn, self.expected, error))?;
        Ok((connection, task))
    }
}
