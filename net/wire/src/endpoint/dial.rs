//! Dialling connections.
//!
//! Purpose: connect to an address as a given role of a given region, and know that the peer has admitted us.
//! Limits: 5 s for the handshake and 5 s for the hello; no retries (see `Pool`).

use std::net::SocketAddr;

use quinn::ConnectionError;

use super::Endpoint;
use super::accept::without_times;
use super::handshake::Handshake;
use super::hello::{self, HelloError};
use crate::connection::CLOSE_REFUSED;
use crate::path::Obstacle;
use crate::{AdmissionError, Connection, Gossip, IdentityError, PeerIdentity, Protocol, Region, Role, admit};

/// TLS alert codes (RFC 8446, section 6), as QUIC carries them: 0x100 + alert.
const NO_PROTOCOL: u64 = 0x178;
const CERTIFICATE_REQUIRED: u64 = 0x174;
/// The QUIC error code for a connection refused before its handshake (RFC 9000, section 20.1).
const CONNECTION_REFUSED: u64 = 0x2;
const CERTIFICATE_ALERTS: std::ops::RangeInclusive<u64> = 0x12a..=0x130;
const UNKNOWN_AUTHORITY: u64 = 0x130;

/// The message for the case that one side does not know the other's authority.
const TWO_AUTHORITIES: &str = "the two have certificates of different CAs; agents join with those of one, \
                               made by `nomadctl tls init` on the first host and `nomadctl tls token` for others";

/// The placeholder name for a server of unknown region; no certificate is compared with it.
const ANY_SERVER: &str = "server.nomad";

/// The peer that a dialler expects.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Expect {
    /// The peer's role.
    pub role: Role,
    /// The peer's region.
    pub region: Region,
}

impl Expect {
    /// Expects a server of a region.
    #[must_use]
    pub fn server(region: Region) -> Expect {
        Expect { role: Role::Server, region }
    }

    /// Returns the certificate name that TLS checks.
    #[must_use]
    pub fn dns_name(&self) -> String {
        self.role.dns_name(&self.region)
    }
}

/// An error from making a connection.
#[derive(Debug, thiserror::Error)]
pub enum DialError {
    /// The address cannot be dialled at all.
    #[error("cannot dial {addr}: {reason}")]
    Address {
        /// The peer's address.
        addr: SocketAddr,
        /// The endpoint's complaint.
        reason: String,
    },
    /// The peer has its hands full with others who want to connect.
    #[error("{addr} has too many new connections at the moment")]
    Busy {
        /// The peer's address.
        addr: SocketAddr,
    },
    /// Nobody answered in time.
    #[error(
        "no answer from {addr} over UDP or TCP: its agent is down, or a firewall is in the way (see 'nomadctl operator \
         diagnose')"
    )]
    NoAnswer {
        /// The peer's address.
        addr: SocketAddr,
    },
    /// Packets from this host cannot get there.
    #[error("no answer from {addr} over UDP: {obstacle}")]
    Unreachable {
        /// The peer's address.
        addr: SocketAddr,
        /// The cause.
        obstacle: Obstacle,
    },
    /// The peer requires a certificate and got none.
    #[error("{addr} requires a client certificate, and none was presented")]
    CertificateRequired {
        /// The peer's address.
        addr: SocketAddr,
    },
    /// The peer does not trust our certificate.
    #[error("{addr} does not trust our certificate: {reason}")]
    NotTrusted {
        /// The peer's address.
        addr: SocketAddr,
        /// The alert it sent.
        reason: String,
    },
    /// The peer's certificate is not that of `expected`, or is not signed by a trusted CA.
    #[error("{addr} could not prove to be {expected}: {reason}")]
    WrongPeer {
        /// The peer's address.
        addr: SocketAddr,
        /// The certificate name that was expected.
        expected: String,
        /// The problem with its certificate.
        reason: String,
    },
    /// The peer does not speak the protocol.
    #[error("{addr} does not speak {alpn}")]
    WrongProtocol {
        /// The peer's address.
        addr: SocketAddr,
        /// The protocol that was asked for.
        alpn: &'static str,
    },
    /// The peer knows who we are and refused us, in its own words.
    #[error("{addr} refused the connection: {reason}")]
    Refused {
        /// The peer's address.
        addr: SocketAddr,
        /// The reason that the peer gave.
        reason: String,
    },
    /// The peer speaks another version of the exchange.
    #[error("{addr} speaks version {theirs} of the connection, this program speaks {ours}", ours = hello::VERSION)]
    Version {
        /// The peer's address.
        addr: SocketAddr,
        /// The peer's version.
        theirs: u8,
    },
    /// Our own table forbids to speak this protocol with that peer.
    #[error(transparent)]
    Admission(#[from] AdmissionError),
    /// The connection broke for another reason.
    #[error("the connection to {addr} failed")]
    Broken {
        /// The peer's address.
        addr: SocketAddr,
        /// The underlying connection error.
        source: ConnectionError,
    },
}

impl Endpoint {
    /// Dials a peer and returns once it has admitted us.
    pub async fn dial<P: Protocol>(
        &self,
        addr: SocketAddr,
        expect: &Expect,
    ) -> Result<Connection<P>, DialError> {
        let secrets = self.secrets();
        let config = secrets.client_config(P::ALPN);
        self.connect(addr, config, &expect.dns_name(), |peer| {
            if (peer.role, &peer.region) != (expect.role, &expect.region) {
                return Err(format!("it is {}", peer.dns_name()));
            }
            Ok(())
        })
        .await
    }

    /// Dials a server of any region, for gossip: whoever joins by address alone learns the region from the certificate.
    pub async fn dial_server(&self, addr: SocketAddr) -> Result<Connection<Gossip>, DialError> {
        let config = self.secrets().joining.clone();
        self.connect(addr, config, ANY_SERVER, |peer| {
            if peer.role == Role::Server { Ok(()) } else { Err(format!("it is {}", peer.dns_name())) }
        })
        .await
    }

    /// Replaces a failure to get through by its cause, if this host can see one.
    #[must_use]
    pub fn with_obstacle(&self, error: DialError) -> DialError {
        let (DialError::NoAnswer { addr } | DialError::Address { addr, .. }) = error else { return error };
        Obstacle::find(Some(self.config.addr.ip()), addr)
            .map_or(error, |obstacle| DialError::Unreachable { addr, obstacle })
    }

    /// Dials and returns once the peer has admitted us and `check` has accepted the peer.
    async fn connect<P: Protocol>(
        &self,
        addr: SocketAddr,
        config: quinn::ClientConfig,
        expected: &str,
        check: impl Fn(&PeerIdentity) -> Result<(), String>,
    ) -> Result<Connection<P>, DialError> {
        self.gate.note(addr, P::ALPN);
        let (connection, task) =
            Handshake { endpoint: self, addr, config, alpn: P::ALPN.name(), expected }.run().await?;
        let secrets = self.secrets();
        let own = &secrets.identity.region;
        let wrong = |reason| DialError::WrongPeer { addr, expected: expected.to_owned(), reason };
        let peer = PeerIdentity::chain_of(&connection)
            .and_then(|chain| Ok((PeerIdentity::from_chain(&chain)?, chain)))
            .map_err(|error: IdentityError| wrong(error.to_string()))
            .and_then(|(peer, chain)| check(&peer).map_err(wrong).map(|()| (peer, chain)))
            .and_then(|(peer, chain)| {
                admit(own, P::ALPN, &peer)?;
                secrets.regions.check(own, &peer, &chain)?;
                Ok(peer)
            })
            .inspect_err(|error| connection.close(CLOSE_REFUSED.into(), error.to_string().as_bytes()))?;
        match hello::receive(&connection).await {
            Ok(()) => Ok(Connection::new(connection, peer, self.config.max_streams, task)),
            Err(HelloError::Closed(error)) => Err(explain(addr, P::ALPN.name(), expected, error)),
            Err(HelloError::Version(theirs)) => Err(DialError::Version { addr, theirs }),
            Err(HelloError::Silent) => Err(DialError::NoAnswer { addr }),
        }
    }
}

/// Says what a failed handshake or hello means.
pub(super) fn explain(
    addr: SocketAddr,
    alpn: &'static str,
    expected: &str,
    error: ConnectionError,
) -> DialError {
    let reason = |code, reason: String| {
        if code == UNKNOWN_AUTHORITY { TWO_AUTHORITIES.to_owned() } else { without_times(reason) }
    };
    match &error {
        ConnectionError::ConnectionClosed(close) => match u64::from(close.error_code) {
            CONNECTION_REFUSED => DialError::Busy { addr },
            NO_PROTOCOL => DialError::WrongProtocol { addr, alpn },
            CERTIFICATE_REQUIRED => DialError::CertificateRequired { addr },
            code if CERTIFICATE_ALERTS.contains(&code) => {
                DialError::NotTrusted { addr, reason: reason(code, close.to_string()) }
            }
            _ => DialError::Broken { addr, source: error },
        },
        ConnectionError::TransportError(own) => match u64::from(own.code) {
            NO_PROTOCOL => DialError::WrongProtocol { addr, alpn },
            code if CERTIFICATE_ALERTS.contains(&code) => {
                let reason = reason(code, own.reason.clone());
                DialError::WrongPeer { addr, expected: expected.to_owned(), reason }
            }
            _ => DialError::Broken { addr, source: error },
        },
        ConnectionError::ApplicationClosed(close) => {
            DialError::Refused { addr, reason: String::from_utf8_lossy(&close.reason).into_owned() }
        }
        ConnectionError::TimedOut => DialError::NoAnswer { addr },
        _ => DialError::Broken { addr, source: error },
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::time::SystemTime;

    use quinn::crypto::rustls::QuicClientConfig;
    use rustls_pki_types::CertificateDer;
    use rustls_pki_types::pem::PemObject;

    use super::*;
    use crate::ca::{CaRequest, ClusterCa, LeafRequest};
    use crate::endpoint::EndpointConfig;
    use crate::endpoint::bind::Secrets;
    use crate::{Alpn, Client, Credentials, Http, Peer, Raft};

    fn any_port() -> EndpointConfig {
        EndpointConfig::new("127.0.0.1:0".parse().unwrap())
    }

    /// Gives an endpoint client settings that present no certificate.
    fn disarm(endpoint: &Endpoint, ca_pem: &str) {
        let mut roots = rustls::RootCertStore::empty();
        roots.add(CertificateDer::from_pem_slice(ca_pem.as_bytes()).unwrap()).unwrap();
        let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
        let tls = rustls::ClientConfig::builder_with_provider(provider)
            .with_protocol_versions(&[&rustls::version::TLS13])
            .unwrap()
            .with_root_certificates(roots)
            .with_no_client_auth();
        let config = |alpn: Alpn| {
            let mut tls = tls.clone();
            tls.alpn_protocols = vec![alpn.name().as_bytes().to_vec()];
            quinn::ClientConfig::new(Arc::new(QuicClientConfig::try_from(tls).unwrap()))
        };
        let (identity, regions) = (endpoint.identity(), endpoint.secrets().regions.clone());
        let [joining, asking] = [config(Alpn::Gossip), config(Alpn::Http)];
        *endpoint.secrets.write() = Arc::new(Secrets {
            server: None,
            identity,
            regions,
            client: Alpn::ALL.map(config),
            joining,
            asking,
            is_provisional: false,
        });
    }

    #[tokio::test]
    async fn a_dialler_without_a_certificate_is_told_that_it_needs_one() {
        refuse_all(false, "requires a client certificate, and none was presented").await;
    }

    #[tokio::test]
    async fn a_host_that_may_ask_to_be_admitted_speaks_nothing_else() {
        refuse_all(true, "refused the connection: the peer presented no certificate").await;
    }

    async fn refuse_all(admits: bool, reason: &str) {
        let ca = ClusterCa::create(&CaRequest::default(), SystemTime::now()).unwrap();
        let region = Region::new("global").unwrap();
        let credentials = |role| {
            Credentials::issue(&ca, &LeafRequest::new(role, region.clone()), SystemTime::now()).unwrap()
        };
        let (server, mut listener) =
            Endpoint::bind(EndpointConfig { admits, ..any_port() }, &credentials(Role::Server)).unwrap();
        let accepting = tokio::spawn(async move { listener.next().await.is_none() });
        let addr = server.local_addr().unwrap();

        let client = Endpoint::dial_only(any_port(), &credentials(Role::Server)).unwrap();
        disarm(&client, ca.cert_pem());
        let expect = Expect::server(region);
        for error in [
            client.dial::<Raft>(addr, &expect).await.unwrap_err(),
            client.dial::<Peer>(addr, &expect).await.unwrap_err(),
            client.dial::<Client>(addr, &expect).await.unwrap_err(),
            client.dial::<Gossip>(addr, &expect).await.unwrap_err(),
            client.dial::<Http>(addr, &expect).await.unwrap_err(),
        ] {
            assert_eq!(error.to_string(), format!("{addr} {reason}"));
        }

        server.close("test over");
        assert!(accepting.await.unwrap(), "nobody may have been let in");
    }
}
