//! Hosts without a certificate, and the one question that they may ask.
//!
//! ```text
//!  host without a certificate ── question ──▶ server     nothing is known of either side but its address
//!                             ◀── answer ───             what it is worth, the certificates in it prove
//! ```
//! Purpose: how a host gets its first certificate over the port for agents.
//! Limits: only an endpoint that [admits](super::EndpointConfig::admits) offers this protocol. One question and one answer of at
//! most [`CAP`] bytes per connection, within [`LIMIT`]. Must never do: let a peer without a certificate speak another protocol.

use std::net::SocketAddr;
use std::time::{Duration, SystemTime};

use quinn::crypto::rustls::HandshakeData;
use rustls_pki_types::CertificateDer;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::dial::explain;
use super::handshake::Handshake;
use super::{DialError, Endpoint, Turn};
use crate::connection::CLOSE_DONE;
use crate::frame::{CallError, once};
use crate::limit::Permit;
use crate::{Alpn, Credentials, CredentialsError, Region, Role, tls};

/// The name of the protocol in the handshake.
pub(crate) const ADMISSION: &str = "nomad/admission";
/// Largest question or answer in bytes: a few certificates.
const CAP: usize = 64 << 10;
/// The timeout for the exchange after the handshake.
const LIMIT: Duration = Duration::from_secs(10);
/// The placeholder name for an unknown server; no certificate is compared with it.
const ANY_SERVER: &str = "server.nomad";

/// A caller that has no certificate, and may ask one question.
#[derive(Debug)]
pub struct Newcomer {
    quic: quinn::Connection,
    /// Count and turn end with the exchange.
    _held: (Permit, Turn),
}

/// A server as it answered, before anything of it was verified.
#[derive(Debug)]
pub struct Stranger {
    chain: Vec<CertificateDer<'static>>,
}

/// An error from a newcomer's request.
#[derive(Debug, thiserror::Error)]
pub enum AskError {
    /// There is no connection.
    #[error(transparent)]
    Dial(#[from] DialError),
    /// The connection gave no answer.
    #[error(transparent)]
    Call(#[from] CallError),
    /// It took too long.
    #[error("timeout: no answer within {} s", LIMIT.as_secs())]
    Slow,
}

impl Newcomer {
    /// Whether the handshake was one of a host that asks to be admitted.
    pub(super) fn is_one(connection: &quinn::Connection) -> bool {
        let data = connection.handshake_data().and_then(|data| data.downcast::<HandshakeData>().ok());
        data.and_then(|data| data.protocol).is_some_and(|name| name == ADMISSION.as_bytes())
    }

    pub(super) fn new(quic: quinn::Connection, permit: Permit, turn: Turn) -> Newcomer {
        Newcomer { quic, _held: (permit, turn) }
    }

    /// Returns its remote address, as the socket reports it.
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.quic.remote_address()
    }

    /// Hears the question and answers it.
    pub async fn converse<Q, A, F>(self, answer: impl FnOnce(Q) -> F) -> Result<(), AskError>
    where
        Q: DeserializeOwned,
        A: Serialize,
        F: Future<Output = A>,
    {
        let exchange = async {
            let (question, send) = once::hear(&self.quic, CAP).await?;
            let said = answer(question).await;
            once::answer(send, &said, CAP).await.map_err(CallError::Frame)
        };
        Ok(tokio::time::timeout(LIMIT, exchange).await.map_err(|_| AskError::Slow)??)
    }
}

impl Endpoint {
    /// Asks the server at an address as a host without a certificate. Neither side proves who it is: the answer has to.
    pub async fn ask_stranger<Q, A>(&self, addr: SocketAddr, question: &Q) -> Result<(A, Stranger), AskError>
    where
        Q: Serialize,
        A: DeserializeOwned,
    {
        let config = self.secrets().asking.clone();
        let exchange = async {
            let (quic, _) = Handshake { endpoint: self, addr, config, alpn: ADMISSION, expected: ANY_SERVER }
                .run()
                .await?;
            let answer = once::ask(&quic, question, CAP).await;
            let identity = quic.peer_identity().and_then(|identity| identity.downcast().ok());
            quic.close(CLOSE_DONE.into(), b"asked");
            let answer = answer.map_err(|error| match error {
                CallError::Closed(error) => explain(addr, ADMISSION, ANY_SERVER, error).into(),
                error => AskError::Call(error),
            })?;
            Ok((answer, Stranger { chain: identity.map(|chain| *chain).unwrap_or_default() }))
        };
        tokio::time::timeout(LIMIT, exchange).await.map_err(|_| AskError::Slow)?
    }
}

impl Stranger {
    /// Checks that the authority of `credentials` has signed this server's certificate, which is one for a server of `region`.
    pub fn verify(
        &self,
        credentials: &Credentials,
        region: &Region,
        now: SystemTime,
    ) -> Result<(), CredentialsError> {
        let identity = credentials.verify(&self.chain, now)?;
        if (identity.role, &identity.region) == (Role::Server, region) {
            return Ok(());
        }
        Err(CredentialsError::NoServer { name: identity.dns_name(), region: region.clone() })
    }
}

/// The settings of the one who asks.
pub(super) fn settings(config: &super::EndpointConfig) -> Result<quinn::ClientConfig, CredentialsError> {
    // One exchange like those of HTTP: the same silence means that nobody is there.
    Ok(super::transport::client_config(config, Alpn::Http, tls::stranger_crypto(ADMISSION)?))
}
