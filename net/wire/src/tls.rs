//! TLS settings of the endpoint.
//!
//! Purpose: a certificate chain, its key and the trusted CAs as one value, and the rustls configurations made
//! from it: mutual TLS 1.3 with aws-lc-rs, no early data, no session resumption (a resumed session would outlive
//! a certificate).
//! Limits: chain and names are verified by webpki; what a verified role may do is decided in `admission`.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

use aws_lc_rs::hmac;
use quinn::crypto::rustls::{QuicClientConfig, QuicServerConfig};
use rustls::client::Resumption;
use rustls::crypto::CryptoProvider;
use rustls::server::{NoServerSessionStorage, WebPkiClientVerifier};
use rustls::sign::CertifiedKey;
use rustls::{CipherSuite, InconsistentKeys, RootCertStore, version::TLS13};
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, PrivateKeyDer, UnixTime};

use crate::ca::{CaError, ClusterCa, LeafRequest};
use crate::chain_only::{ChainOnly, verify_chain};
use crate::endpoint::ADMISSION;
use crate::regions::Regions;
use crate::{Alpn, IdentityError, PeerIdentity, Region, describe_pem_error, signature_cache};

/// This agent's identity, the certificate and key that prove it, and the authorities that it trusts.
pub struct Credentials {
    chain: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
    /// Every authority that is trusted for anything.
    roots: Arc<RootCertStore>,
    regions: Regions,
    identity: PeerIdentity,
    /// Whether they only stand in until the agent has got its certificate.
    pub(crate) is_provisional: bool,
}

/// One of the three PEM texts that make up [`Credentials`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CredentialsPart {
    /// The trusted CAs.
    Authorities,
    /// The agent's own chain.
    Certificate,
    /// Its private key.
    Key,
}

impl CredentialsPart {
    const fn name(self) -> &'static str {
        match self {
            Self::Authorities => "the CA certificate",
            Self::Certificate => "the certificate",
            Self::Key => "the private key",
        }
    }
}

/// An error that makes credentials unusable.
#[derive(Debug, thiserror::Error)]
pub enum CredentialsError {
    /// A PEM text holds nothing usable.
    #[error("cannot read {}: {reason}", what.name())]
    Pem {
        /// The faulty text.
        what: CredentialsPart,
        /// The parser's complaint.
        reason: String,
    },
    /// The own certificate names no role.
    #[error("the agent's own certificate is not usable")]
    Identity(#[from] IdentityError),
    /// Certificate, key and CA do not fit together.
    #[error("certificate, key and CA do not fit together")]
    Tls(#[from] rustls::Error),
    /// The trusted CAs cannot verify clients.
    #[error("the trusted CA cannot be used to verify peers: {reason}")]
    Verifier {
        /// The library's complaint.
        reason: String,
    },
    /// The certificate is not that of a server of the expected region.
    #[error("the certificate belongs to {name}, which is not a server of region {region}")]
    NoServer {
        /// The certificate's holder.
        name: String,
        /// The region of the server that was expected.
        region: Region,
    },
    /// A certificate could not be made.
    #[error("cannot make a certificate")]
    Ca(#[from] CaError),
}

impl Credentials {
    /// Reads credentials from PEM texts: trusted CAs, own chain (own certificate first) and key.
    pub fn from_pem(ca_pem: &str, cert_pem: &str, key_pem: &str) -> Result<Credentials, CredentialsError> {
        let roots = authorities(ca_pem)?;
        let chain = certificates(CredentialsPart::Certificate, cert_pem)?;
        let key = PrivateKeyDer::from_pem_slice(&text::clean_pem(key_pem)).map_err(|error| {
            CredentialsError::Pem { what: CredentialsPart::Key, reason: describe_pem_error(&error) }
        })?;
        let identity = PeerIdentity::from_chain(&chain)?;
        let regions = Regions { home: roots.clone(), others: BTreeMap::new() };
        Ok(Credentials { chain, key, roots, regions, identity, is_provisional: false })
    }

    /// Marks them as standing in until the agent has got its certificate: that handshakes fail meanwhile is no news.
    #[must_use]
    pub fn provisional(self) -> Credentials {
        Credentials { is_provisional: true, ..self }
    }

    /// The same, trusting the authorities of another region (PEM) for that region.
    pub fn trusting(mut self, region: Region, ca_pem: &str) -> Result<Credentials, CredentialsError> {
        self.regions.others.insert(region, authorities(ca_pem)?);
        self.roots = self.regions.all();
        Ok(self)
    }

    pub(crate) fn regions(&self) -> &Regions {
        &self.regions
    }

    /// Whether the private key is that of another certificate.
    #[must_use]
    pub fn have_foreign_key(&self) -> bool {
        let pair = CertifiedKey::from_der(self.chain.clone(), self.key.clone_key(), &provider());
        matches!(pair, Err(rustls::Error::InconsistentKeys(InconsistentKeys::KeyMismatch)))
    }

    /// Whether one of these authorities (PEM) stands behind the own certificate, by way of those that came along with it.
    #[must_use]
    pub fn are_vouched_for_by(&self, authorities_pem: &str, now: SystemTime) -> bool {
        let now = UnixTime::since_unix_epoch(now.duration_since(UNIX_EPOCH).unwrap_or_default());
        let (Ok(roots), Some((own, rest))) = (authorities(authorities_pem), self.chain.split_first()) else {
            return false;
        };
        verify_chain(&roots, &provider(), own, rest, now).is_ok()
    }

    /// Signs new credentials with an in-memory CA: how a development cluster equips its agents.
    pub fn issue(
        ca: &ClusterCa,
        request: &LeafRequest,
        now: SystemTime,
    ) -> Result<Credentials, CredentialsError> {
        let pair = ca.issue(request, now)?;
        Credentials::from_pem(ca.cert_pem(), &pair.cert_pem, &pair.key_pem)
    }

    /// Returns the identity that peers will see.
    #[must_use]
    pub fn identity(&self) -> &PeerIdentity {
        &self.identity
    }

    /// Returns a secret that follows from the private key, a different one for every `label`.
    pub(crate) fn derive(&self, label: &str) -> [u8; 32] {
        let key = hmac::Key::new(hmac::HMAC_SHA256, self.key.secret_der());
        let tag = hmac::sign(&key, label.as_bytes());
        tag.as_ref().try_into().expect("HMAC-SHA256 has 32 bytes")
    }

    /// Checks that a trusted authority has signed a chain, and returns whose it is.
    pub(crate) fn verify(
        &self,
        chain: &[CertificateDer<'_>],
        now: SystemTime,
    ) -> Result<PeerIdentity, CredentialsError> {
        let (own, rest) = chain.split_first().ok_or(IdentityError::Missing)?;
        let now = UnixTime::since_unix_epoch(now.duration_since(UNIX_EPOCH).unwrap_or_default());
        verify_chain(&self.regions.home, &provider(), own, rest, now)?;
        Ok(PeerIdentity::from_chain(chain)?)
    }

    /// Returns the accepting side's configuration, for all protocols. One that `admits` hosts without a certificate offers them
    /// the protocol by which they ask for one; whoever speaks another protocol is asked for a certificate after the handshake.
    pub(crate) fn server_crypto(&self, admits: bool) -> Result<Arc<QuicServerConfig>, CredentialsError> {
        let verifier = WebPkiClientVerifier::builder_with_provider(self.roots.clone(), provider());
        let verifier = if admits { verifier.allow_unauthenticated() } else { verifier }
            .build()
            .map_err(|error| CredentialsError::Verifier { reason: error.to_string() })?;
        let mut config = rustls::ServerConfig::builder_with_provider(provider())
            .with_protocol_versions(&[&TLS13])?
            .with_client_cert_verifier(verifier)
            .with_single_cert(self.chain.clone(), self.key.clone_key())?;
        config.alpn_protocols = Alpn::ALL.iter().map(|alpn| alpn.name().as_bytes().to_vec()).collect();
        if admits {
            config.alpn_protocols.push(ADMISSION.as_bytes().to_vec());
        }
        config.max_early_data_size = 0;
        config.send_tls13_tickets = 0;
        config.session_storage = Arc::new(NoServerSessionStorage {});
        Ok(Arc::new(
            QuicServerConfig::try_from(config).expect("TLS 1.3 has the suite of QUIC's first packets"),
        ))
    }

    /// Returns the dialling side's configuration for one protocol.
    pub(crate) fn client_crypto(&self, alpn: Alpn) -> Result<Arc<QuicClientConfig>, CredentialsError> {
        let config = rustls::ClientConfig::builder_with_provider(provider())
            .with_protocol_versions(&[&TLS13])?
            .with_root_certificates(self.roots.clone())
            .with_client_auth_cert(self.chain.clone(), self.key.clone_key())?;
        Ok(quic_client(config, alpn.name()))
    }

    /// Returns the dialling side's configuration for a peer whose region is not known yet: its chain is verified, its
    /// name has to be looked at by the caller.
    pub(crate) fn nameless_crypto(&self, alpn: Alpn) -> Result<Arc<QuicClientConfig>, CredentialsError> {
        let verifier = ChainOnly { roots: Some(self.roots.clone()), provider: provider() };
        let config = rustls::ClientConfig::builder_with_provider(provider())
            .with_protocol_versions(&[&TLS13])?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier))
            .with_client_auth_cert(self.chain.clone(), self.key.clone_key())?;
        Ok(quic_client(config, alpn.name()))
    }
}

/// Returns the dialling side's configuration for one that has no certificate and verifies none.
pub(crate) fn stranger_crypto(protocol: &str) -> Result<Arc<QuicClientConfig>, CredentialsError> {
    let verifier = ChainOnly { roots: None, provider: provider() };
    let config = rustls::ClientConfig::builder_with_provider(provider())
        .with_protocol_versions(&[&TLS13])?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(verifier))
        .with_no_client_auth();
    Ok(quic_client(config, protocol))
}

fn quic_client(mut config: rustls::ClientConfig, protocol: &str) -> Arc<QuicClientConfig> {
    config.alpn_protocols = vec![protocol.as_bytes().to_vec()];
    config.enable_early_data = false;
    config.resumption = Resumption::disabled();
    Arc::new(QuicClientConfig::try_from(config).expect("TLS 1.3 has the suite of QUIC's first packets"))
}

impl std::fmt::Debug for Credentials {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Credentials").field("identity", &self.identity).finish_non_exhaustive()
    }
}

/// Returns the one crypto provider; passed explicitly, so that nothing depends on a process-wide default. Suites with
/// SHA-256 come first: most processors have instructions for it, and a handshake derives two dozen keys.
pub(crate) fn provider() -> Arc<CryptoProvider> {
    let mut provider = rustls::crypto::aws_lc_rs::default_provider();
    provider.cipher_suites.sort_by_key(|suite| suite.suite() != CipherSuite::TLS13_AES_128_GCM_SHA256);
    provider.signature_verification_algorithms.all = &signature_cache::ALGORITHMS;
    Arc::new(provider)
}

fn authorities(pem: &str) -> Result<Arc<RootCertStore>, CredentialsError> {
    let mut roots = RootCertStore::empty();
    let what = CredentialsPart::Authorities;
    for ca in certificates(what, pem)? {
        roots
            .add(ca)
            .map_err(|_| CredentialsError::Pem { what, reason: "it is not valid X.509".to_owned() })?;
    }
    Ok(Arc::new(roots))
}

fn certificates(what: CredentialsPart, pem: &str) -> Result<Vec<CertificateDer<'static>>, CredentialsError> {
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&text::clean_pem(pem)).collect();
    let found = found.map_err(|error| CredentialsError::Pem { what, reason: describe_pem_error(&error) })?;
    if found.is_empty() {
        return Err(CredentialsError::Pem { what, reason: "no certificate in it".to_owned() });
    }
    Ok(found)
}
