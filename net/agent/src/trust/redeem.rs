//! Join tokens redeemed at the port for agents, for a server whose HTTPS lets nobody in without a certificate.
//!
//! Limits: such a server answers nothing else to a host without a certificate.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};

use http_api::{Certified, NewHost};
use wire::ca::JoinToken;
use wire::endpoint::Newcomer;
use wire::{Endpoint, EndpointConfig, Region, Role, with_causes};

use super::message::{NEEDS_TOKEN, Question, TrustResponse};
use crate::certificates::{issue, new_ca};
use crate::config::AgentConfig;
use crate::new_hosts::NewHosts;

/// The scheme of the address in such a token.
pub const QUIC: &str = "quic://";

/// Whether an agent's tokens are redeemed in this way.
pub(crate) fn is_needed(config: &AgentConfig) -> bool {
    config.tls.http && config.tls.verify_https_client && !config.tls.ca_key_file.is_empty()
}

/// Answers a host that has no certificate.
pub(crate) async fn receive(hosts: &NewHosts, newcomer: Newcomer) {
    let address = newcomer.address().ip().to_canonical();
    let answer = |question| async move {
        let Question::Redeem { token, request, proof } = question else {
            return TrustResponse::Refused(NEEDS_TOKEN.to_owned());
        };
        match hosts.certify(&NewHost { token, request, proof, address: Some(address) }) {
            Ok(Certified { certificate, ca, proof }) => TrustResponse::Redeemed { certificate, ca, proof },
            Err(error) => TrustResponse::Refused(error.text().to_owned()),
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
pub async fn redeem(address: &str, token: &JoinToken, request: &str) -> Result<Certified, String> {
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
        TrustResponse::Redeemed { certificate, ca, proof } => Ok(Certified { certificate, ca, proof }),
        TrustResponse::Refused(reason) => Err(reason),
        TrustResponse::This(_)
        | TrustResponse::Certified(_)
        | TrustResponse::Federated(_)
        | TrustResponse::Founders(_) => Err("it gave an unexpected answer".to_owned()),
    }
}
