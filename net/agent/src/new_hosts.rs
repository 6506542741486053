//! Certificates for hosts with a `tls` block: the first one for a token, later ones for the one before.
//!
//! ```text
//!  operator ── asks a server that has the CA's key ──▶ token ── handed to the new host
//!  new host ── signing request, proof of the token ──▶ the same server ── certificate, CA, proof ──▶ new host
//! ```
//!
//! Limits: a token signs one certificate, and only on the server that made it.

use std::fs;
use std::path::Path;
use std::time::{Duration, SystemTime};

use agent_config::AgentConfig;
use futures::future::BoxFuture;
use http::StatusCode;
use http_api::ApiError;
use parking_lot::Mutex;
use server::Server;
use trust::Authority;
use trust::authority_folder::link_to;
use trust::certificates::authority_in;
use trust::redeem::{self, Redeemed, Redemption};
use wire::ca::{JoinToken, LeafRequest, Presented};
use wire::endpoint::Newcomer;
use wire::{Region, Role, with_causes};

use crate::api_errors::unsupported;
use crate::join_tokens::JoinTokens;

/// Signs the certificates of new hosts.
pub(crate) struct NewHosts {
    region: Region,
    /// The address at which tokens are redeemed, with its scheme.
    address: String,
    source: Source,
    tokens: Mutex<JoinTokens>,
}

/// The location of the signing authority.
enum Source {
    /// In files that the configuration names.
    Files { ca: String, key: String },
    /// In the server's keyring, as far as the agent's certificate is of the same one.
    Keyring { server: Server, ca: String },
}

impl NewHosts {
    /// Builds the signer for a server that has the authority's key.
    pub(crate) fn of(
        config: &AgentConfig,
        region: &Region,
        (rpc_address, http_address): (&str, &str),
        server: Option<&Server>,
        raft_dir: Option<&Path>,
    ) -> Option<Self> {
        let (ca, key) = (config.tls.ca_file.clone(), config.tls.ca_key_file.clone());
        let source = match server {
            _ if !key.is_empty() => Source::Files { ca, key },
            Some(server) if !config.tls.insecure => Source::Keyring { server: server.clone(), ca },
            Some(_) | None => return None,
        };
        let address = match config.tls.http {
            _ if redeems_over_quic(config) => format!("{}{rpc_address}", redeem::QUIC),
            true => format!("https://{http_address}"),
            false => format!("http://{http_address}"),
        };
        let tokens = JoinTokens::open(raft_dir.map(|dir| dir.with_file_name("join-tokens.json")));
        Some(Self { region: region.clone(), address, source, tokens: Mutex::new(tokens) })
    }

    /// Makes a token for a host of a role.
    pub(crate) fn invite(&self, role: Role, valid: Duration) -> Result<String, ApiError> {
        // A key that cannot be read is better noticed now.
        self.authority()?;
        let token = JoinToken::new(&self.address);
        self.tokens.lock().add(&token, role, SystemTime::now(), valid)?;
        Ok(token.to_string())
    }

    /// Signs the certificate of a host that has a token, which is spent then.
    pub(crate) fn certify(&self, host: &Redemption) -> Result<Redeemed, ApiError> {
        let (token, role) = self.tokens.lock().redeem(host, SystemTime::now())?;
        let authority = self.authority()?;
        let mut request = LeafRequest::new(role, self.region.clone());
        request.additional_addresses.extend(host.address.filter(|address| !address.is_loopback()));
        let signed = authority.sign(&host.request, &request, SystemTime::now());
        let certificate = signed.map_err(|error| ApiError::bad_request(with_causes(&error)))?;
        let ca = authority.bundle();
        let proof = token.prove(&["certificate", &certificate, &ca]);
        let address =
            host.address.map_or_else(|| "an unknown address".to_owned(), |address| address.to_string());
        tracing::info!("the new {role} at {address} has got its certificate");
        Ok(Redeemed { certificate, ca, proof })
    }

    /// Signs a certificate of this authority anew.
    pub(crate) fn renew(&self, presented: &Presented) -> Result<String, ApiError> {
        let signed = self.authority()?.prolong(presented, SystemTime::now());
        let signed = signed.map_err(|error| ApiError::internal(with_causes(&error)))?;
        signed.ok_or_else(|| {
            ApiError::new(StatusCode::FORBIDDEN, "the certificate has expired, or is from another CA")
        })
    }

    fn authority(&self) -> Result<Authority, ApiError> {
        let read = |path: &str| {
            fs::read_to_string(path)
                .map_err(|error| ApiError::internal(format!("cannot read {path}: {error}")))
        };
        match &self.source {
            Source::Files { ca, key } => {
                let loaded = authority_in(&read(ca)?, &read(key)?, &self.region);
                let unusable =
                    |reason| ApiError::internal(format!("cannot sign with {key} for {ca}: {reason}"));
                let signs = loaded.map_err(unusable)?;
                let link = link_to(signs.cert_pem(), Path::new(key));
                Ok(Authority::linked(signs, link))
            }
            Source::Keyring { server, ca } => {
                let kept = Authority::kept_in(&server.keyring());
                let kept = kept.map_err(|error| ApiError::internal(with_causes(&error)))?;
                // The region may have moved to another authority, in files, since.
                let trusted = if ca.is_empty() { None } else { Some(read(ca)?) };
                let is_in_use = |kept: &Authority| trusted.is_none_or(|trusted| kept.is_in(&trusted));
                kept.filter(is_in_use).ok_or_else(|| unsupported(NO_KEY))
            }
        }
    }
}

/// The error message of an agent that cannot sign.
pub(crate) const NO_KEY: &str = "this agent cannot sign certificates: it has no tls.ca_key_file; ask the server on which \
                                 'nomadctl tls init' made the CA, or if that is lost see 'nomadctl help production'";

/// Whether an agent's tokens are redeemed at its port for agents, since its HTTPS lets nobody in without a certificate.
pub(crate) fn redeems_over_quic(config: &AgentConfig) -> bool {
    config.tls.http && config.tls.verify_https_client && !config.tls.ca_key_file.is_empty()
}

/// Answers a host that redeems its token there.
pub(crate) fn receive<'a>(hosts: &'a NewHosts, newcomer: Newcomer) -> BoxFuture<'a, ()> {
    Box::pin(async move {
        let certify = |host| hosts.certify(&host).map_err(|error| error.text().to_owned());
        redeem::receive(newcomer, &certify).await;
    })
}

#[cfg(test)]
mod tests {
    use wire::ca::{CaRequest, ClusterCa, key_and_request};
    use wire::{Credentials, PeerIdentity};

    use super::*;

    fn inviting(dir: &Path) -> NewHosts {
        let pair = ClusterCa::create(&CaRequest::default(), SystemTime::now()).unwrap().to_pem();
        let mut config = AgentConfig::default();
        for (name, text, slot) in [
            ("ca.pem", pair.cert_pem, &mut config.tls.ca_file),
            ("ca-key.pem", pair.key_pem, &mut config.tls.ca_key_file),
        ] {
            fs::write(dir.join(name), text).unwrap();
            *slot = dir.join(name).to_string_lossy().into_owned();
        }
        NewHosts::of(&config, &Region::new("eu").unwrap(), ("10.0.0.1:4647", "10.0.0.1:4646"), None, None)
            .unwrap()
    }

    fn asking(token: &JoinToken, request: &str) -> Redemption {
        Redemption {
            token: token.id.clone(),
            request: request.to_owned(),
            proof: token.prove(&["request", request]),
            address: Some([10, 0, 0, 9].into()),
        }
    }

    #[test]
    fn the_authority_of_the_key_signs_while_a_cluster_moves_to_a_new_one() {
        let dir = tempfile::tempdir().unwrap();
        let hosts = inviting(dir.path());
        let write = |name: &str, text: &str| fs::write(dir.path().join(name), text).unwrap();
        let new = ClusterCa::create(&CaRequest::default(), SystemTime::now()).unwrap().to_pem();
        let old = fs::read_to_string(dir.path().join("ca.pem")).unwrap();

        write("ca.pem", &new.cert_pem);
        let refused = hosts.invite(Role::Client, Duration::from_secs(60)).unwrap_err();
        assert!(refused.text().contains("the key belongs to none"), "{}", refused.text());

        write("ca.pem", &format!("{old}{}", new.cert_pem));
        write("ca-key.pem", &new.key_pem);
        let token: JoinToken = hosts.invite(Role::Client, Duration::from_secs(60)).unwrap().parse().unwrap();
        let (key, request) = key_and_request().unwrap();
        let certified = hosts.certify(&asking(&token, &request)).unwrap();
        let credentials = Credentials::from_pem(&certified.ca, &certified.certificate, &key).unwrap();
        assert!(credentials.are_vouched_for_by(&new.cert_pem, SystemTime::now()));
        assert_eq!(trust::each(&certified.ca).count(), 2, "the new host trusts both");
    }

    #[test]
    fn a_token_gives_one_certificate_of_its_role_and_no_second() {
        let dir = std::env::temp_dir().join(format!("nomadctl-new-hosts-{}", std::process::id()));
        fs::create_dir_all(&dir).unwrap();
        let hosts = inviting(&dir);
        let token: JoinToken = hosts.invite(Role::Client, Duration::from_secs(60)).unwrap().parse().unwrap();
        assert_eq!(token.address, "http://10.0.0.1:4646");
        let (key, request) = key_and_request().unwrap();
        let forged = Redemption { proof: "00".repeat(32), ..asking(&token, &request) };
        assert_eq!(hosts.certify(&forged).unwrap_err().status(), 403);
        let certified = hosts.certify(&asking(&token, &request)).unwrap();
        assert!(token.is_proof(&["certificate", &certified.certificate, &certified.ca], &certified.proof));
        let credentials = Credentials::from_pem(&certified.ca, &certified.certificate, &key).unwrap();
        let PeerIdentity { role, region, .. } = credentials.identity();
        assert_eq!((*role, region.as_str()), (Role::Client, "eu"));
        assert_eq!(hosts.certify(&asking(&token, &request)).unwrap_err().status(), 403, "it is spent");
        let late: JoinToken = hosts.invite(Role::Server, Duration::ZERO).unwrap().parse().unwrap();
        assert_eq!(hosts.certify(&asking(&late, &request)).unwrap_err().status(), 403, "it has expired");
        fs::remove_dir_all(&dir).unwrap();
    }
}
