//! Join tokens redeemed at the port for agents, for a server whose HTTPS lets nobody in without a certificate.
//!
//! Limits: such a server answers nothing else to a host without a certificate.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use wire::ca::JoinToken;
use wire::endpoint::Newcomer;
use wire::{Endpoint, EndpointConfig, Region, Role, with_causes};

use super::message::{NEEDS_TOKEN, Question, TrustResponse};
use crate::certificates::{issue, new_ca};

/// The scheme of the address in such a token.
pub const QUIC: &str = "quic://";

/// A new host's request for a certificate, with its join token.
#[derive(Debug)]
pub struct Redemption {
    /// The id of the token.
    pub token: String,
    /// The certificate signing request, PEM.
    pub request: String,
    /// Proof that the host knows the token's secret.
    pub proof: String,
    /// The address that it asks from, unless it came through a unix socket or another agent.
    pub address: Option<IpAddr>,
}

/// The answer to a new host.
#[derive(Debug)]
pub struct Redeemed {
    /// Its certificate, PEM.
    pub certificate: String,
    /// The certificate of the authority, PEM.
    pub ca: String,
    /// Proof that the server knows the token's secret.
    pub proof: String,
}

/// Answers a host that has no certificate.
pub async fn receive(newcomer: Newcomer, certify: &(dyn Fn(Redemption) -> Result<Redeemed, String> + Sync)) {
    let address = newcomer.address().ip().to_canonical();
    let answer = |question| async move {
        let Question::Redeem { token, request, proof } = question else {
            return TrustResponse::Refused(NEEDS_TOKEN.to_owned());
        };
        match certify(Redemption { token, request, proof, address: Some(address) }) {
            Ok(Redeemed { certificate, ca, proof }) => TrustResponse::Redeemed { certificate, ca, proof },
            Err(reason) => TrustResponse::Refused(reason),
        }
    };
    if let Err(error) = newcomer.converse(answer).await {
        tracing::debug!(%address, error = with_causes(&error), "a host without a certificate went away");
    }
}

/// Has the server at `address` sign a request. The caller checks the proof in the answer.
///
/// # Errors
/// The server is not reached, or refuses.
pub async fn redeem(address: &str, token: &JoinToken, request: &str) -> Result<Redeemed, String> {
    let server = wire::resolve(address).await.map_err(|error| with_causes(&error))?;
    let own = if server.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    // An endpoint has to have a certificate; this one is never shown.
    let region = Region::new("global").map_err(|error| error.to_string())?;
    let unused =
        new_ca().and_then(|ca| issue(&ca, Role::Cli, &region)).map_err(|error| with_causes(&error))?;
    let endpoint = Endpoint::dial_only(EndpointConfig::new(SocketAddr::new(own, 0)), &unused);
    let endpoint = endpoint.map_err(|error| with_causes(&error))?;
    let proof = token.prove(&["request", request]);
    let question = Question::Redeem { token: token.id.clone(), request: request.to_owned(), proof };
    match endpoint.ask_stranger(server, &question).await.map_err(|error| with_causes(&error))?.0 {
        TrustResponse::Redeemed { certificate, ca, proof } => Ok(Redeemed { certificate, ca, proof }),
        TrustResponse::Refused(reason) => Err(reason),
        TrustResponse::This(_)
        | TrustResponse::Certified(_)
        | TrustResponse::Federated(_)
        | TrustResponse::Founders(_) => Err("it gave an unexpected answer".to_owned()),
    }
}
