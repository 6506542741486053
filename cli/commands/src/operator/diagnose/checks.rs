//! The checks of one server: name resolution, UDP with its packet size, TCP, certificates. One of UDP and TCP is enough.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use futures::future::join_all;
use wire::endpoint::probe_tcp;
use wire::path::{self, Obstacle, QUIC_PAYLOAD, SMALL_PAYLOAD};
use wire::{Carrier, Credentials, DialError, Endpoint, EndpointConfig, Expect, with_causes};

use super::report::{Outcome, Report};

/// The time allowed for telling a server that the test connection is closed.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(200);

/// This host's end of the path.
pub(super) struct Origin {
    /// The address that its agent binds, if that is known.
    pub(super) ip: Option<IpAddr>,
    /// Its setting `rpc_transport`.
    pub(super) carrier: Option<Carrier>,
    /// Its certificates or, without usable ones, the outcome of checking them.
    pub(super) credentials: Result<Credentials, Outcome>,
}

impl Origin {
    /// Checks every address that `server` resolves to.
    pub(super) async fn check(&self, server: &str) -> Vec<Report> {
        match wire::resolve_all(server).await {
            Ok(addresses) => {
                join_all(addresses.into_iter().map(|address| self.check_address(server, address))).await
            }
            Err(error) => vec![Report::new(server, None, Outcome::Fail(with_causes(&error)))],
        }
    }

    async fn check_address(&self, server: &str, address: SocketAddr) -> Report {
        let mut report = Report::new(server, Some(address), Outcome::Pass(format!("resolves to {address}")));
        let by_udp = async {
            report.udp = self.udp(address).await;
            if !report.udp.has_failed() {
                report.packet_size = self.packet_size(address).await;
            }
        };
        ((), report.tcp) = futures::join!(by_udp, self.tcp(address));

        if let Some(carrier) = report.choose_carrier(self.carrier) {
            report.certificate = self.certificate(address, carrier).await;
        }
        report
    }

    async fn tcp(&self, address: SocketAddr) -> Outcome {
        match probe_tcp(self.ip, address).await {
            Ok(()) => Outcome::Pass(format!("TCP port {} answers", address.port())),
            Err(error) => Outcome::Fail(format!("no server answers at TCP port {}: {error}", address.port())),
        }
    }

    async fn udp(&self, address: SocketAddr) -> Outcome {
        let obstacle = Obstacle::find(self.ip, address);
        if let Some(obstacle) = obstacle.filter(|obstacle| !matches!(obstacle, Obstacle::SmallMtu { .. })) {
            return Outcome::Fail(obstacle.to_string());
        }

        match path::probe(self.ip, address, SMALL_PAYLOAD).await {
            Ok(()) => Outcome::Pass(format!("UDP port {} answers", address.port())),
            Err(error) => Outcome::Fail(error.to_string()),
        }
    }

    async fn packet_size(&self, address: SocketAddr) -> Outcome {
        let required = path::required_mtu(address);
        if path::probe(self.ip, address, QUIC_PAYLOAD).await.is_ok() {
            return Outcome::Pass(format!("packets of {required} bytes arrive"));
        }

        Outcome::Fail(match Obstacle::find(self.ip, address) {
            Some(obstacle) => obstacle.to_string(),
            None => format!(
                "only small packets arrive: QUIC needs an MTU of at least {required} bytes on the whole path"
            ),
        })
    }

    async fn certificate(&self, address: SocketAddr, carrier: Carrier) -> Outcome {
        let credentials = match &self.credentials {
            Ok(credentials) => credentials,
            Err(outcome) => return outcome.clone(),
        };
        let config = EndpointConfig {
            carrier: Some(carrier),
            ..EndpointConfig::new(path::source_address(self.ip, address))
        };
        let endpoint = match Endpoint::dial_only(config, credentials) {
            Ok(endpoint) => endpoint,
            Err(error) => return Outcome::Fail(with_causes(&error)),
        };

        let own = credentials.identity();
        let peer = if own.role == wire::Role::Server {
            // Servers also join those of other regions.
            endpoint.dial_server(address).await.map(|connection| connection.peer().dns_name())
        } else {
            let expect = Expect::server(own.region.clone());
            endpoint.dial::<wire::Http>(address, &expect).await.map(|connection| connection.peer().dns_name())
        };
        endpoint.wait_idle(CLOSE_TIMEOUT).await;

        match peer {
            Ok(peer) => {
                Outcome::Pass(format!("{peer} is trusted, and accepts this host as {}", own.dns_name()))
            }
            Err(DialError::NoAnswer { .. }) => Outcome::Fail(
                "the handshake timed out: the server is overloaded, or the MTU of the way back is too small"
                    .to_owned(),
            ),
            Err(error) => Outcome::Fail(with_causes(&error)),
        }
    }
}
