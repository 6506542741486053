//! Mutual TLS between proxies. A handshake checks the chain; the SPIFFE ID is read from it before any byte passes.

use std::collections::HashMap;
use std::sync::Arc;
use std::{fmt, io};

use model::{Name, ServiceKey, SpiffeId};
use parking_lot::Mutex;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{Resumption, verify_server_cert_signed_by_trust_anchor};
use rustls::crypto::{CryptoProvider, aws_lc_rs, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::server::{ClientHello, ParsedCertificate, ServerSessionMemoryCache, WebPkiClientVerifier};
use rustls::{
    CertificateError, ClientConfig, CommonState, DigitallySignedStruct, DistinguishedName, Error,
    HandshakeKind, OtherError, RootCertStore, ServerConfig, SignatureScheme,
};

use crate::config::Credentials;
use crate::greeting::ALPN;

/// The end of the name that a caller sends, by which a terminating gateway tells its services apart.
const SERVER_NAME_SUFFIX: &str = ".mesh";
/// The sessions that callers of one service can resume.
const SERVER_SESSIONS: usize = 512;
/// Those with one instance; rustls keeps eight for each name.
const CLIENT_SESSIONS: usize = 32;
/// The instances for which sessions are kept; with one more, all are forgotten.
const MAX_INSTANCES: usize = 512;

/// The TLS settings of a proxy. Its sessions end with them, so none outlasts a change of roots.
pub(crate) struct MeshTls {
    /// For calls that it makes.
    client: ClientConfig,
    /// The same with the sessions of each instance, since all instances of a service have one name.
    by_instance: Mutex<HashMap<Name, Arc<ClientConfig>>>,
    /// For calls that it accepts, by service.
    servers: Vec<(Name, Arc<ServerConfig>)>,
}

impl MeshTls {
    pub(crate) fn new(credentials: &Credentials) -> io::Result<Self> {
        let key = PrivateKeyDer::from_pem_slice(credentials.key.as_bytes()).map_err(io::Error::other)?;
        let verifier = Arc::new(Verifier::new(roots(credentials.roots.as_bytes())?)?);

        let mut servers = Vec::new();
        for (service, pem) in &credentials.certificates {
            let config = server_config(&verifier, certificates(pem.as_bytes())?, key.clone_key());
            servers.push((Name::clone(service), Arc::new(config.map_err(io::Error::other)?)));
        }

        let own = credentials.certificates.values().next().ok_or(io::ErrorKind::InvalidData)?;
        let client = client_config(verifier, certificates(own.as_bytes())?, key).map_err(io::Error::other)?;
        Ok(Self { client, by_instance: Mutex::default(), servers })
    }

    pub(crate) fn client(&self, instance: &Name) -> Arc<ClientConfig> {
        let mut configs = self.by_instance.lock();
        if configs.len() > MAX_INSTANCES {
            configs.clear();
        }
        Arc::clone(configs.entry(Name::clone(instance)).or_insert_with(|| {
            let mut config = self.client.clone();
            config.resumption = Resumption::in_memory_sessions(CLIENT_SESSIONS);
            Arc::new(config)
        }))
    }

    /// Returns the service that a caller asks for by name. A proxy of one service needs no name.
    pub(crate) fn server(&self, server_name: Option<&str>) -> Option<&(Name, Arc<ServerConfig>)> {
        if let [only] = self.servers.as_slice() {
            return Some(only);
        }
        let wanted = server_name?.strip_suffix(SERVER_NAME_SUFFIX)?;
        self.servers.iter().find(|(service, _)| service.eq_ignore_ascii_case(wanted))
    }
}

/// Returns the settings for one caller. One that offers only other protocols gets none agreed, instead of a refusal.
pub(crate) fn for_caller(config: &Arc<ServerConfig>, hello: &ClientHello<'_>) -> Arc<ServerConfig> {
    if hello.alpn().is_none_or(|mut offered| offered.any(|protocol| protocol == ALPN)) {
        return Arc::clone(config);
    }
    let mut plain = ServerConfig::clone(config);
    plain.alpn_protocols.clear();
    Arc::new(plain)
}

pub(crate) fn server_name(service: &ServiceKey) -> io::Result<ServerName<'static>> {
    ServerName::try_from(format!("{}{SERVER_NAME_SUFFIX}", service.name)).map_err(io::Error::other)
}

/// Returns the service that the peer has proved to be.
pub(crate) fn peer_service(connection: &CommonState) -> io::Result<ServiceKey> {
    let nameless = || io::Error::other("its certificate names no service");
    let certificate = connection.peer_certificates().and_then(<[_]>::first).ok_or_else(nameless)?;
    // A resumed session proves only that the certificate was valid once.
    let is_valid = || {
        x509_parser::parse_x509_certificate(certificate).is_ok_and(|(_, parsed)| parsed.validity().is_valid())
    };
    if connection.handshake_kind() == Some(HandshakeKind::Resumed) && !is_valid() {
        return Err(io::Error::other(Refusal::of(certificate, CertificateError::Expired.into())));
    }
    service_of(certificate).ok_or_else(nameless)
}

fn service_of(certificate: &CertificateDer<'_>) -> Option<ServiceKey> {
    let parsed = webpki::EndEntityCert::try_from(certificate).ok()?;
    let id = parsed.valid_uri_names().find_map(SpiffeId::parse);
    id.map(|id| id.service)
}

/// Words the failure of a handshake, with the service that a refused certificate claims.
pub(crate) fn explain(error: &io::Error) -> String {
    match error.get_ref().and_then(|inner| inner.downcast_ref()) {
        Some(Error::InvalidCertificate(CertificateError::Other(refusal))) => refusal.to_string(),
        _ => error.to_string(),
    }
}

fn provider() -> Arc<CryptoProvider> {
    Arc::new(aws_lc_rs::default_provider())
}

fn certificates(pem: &[u8]) -> io::Result<Vec<CertificateDer<'static>>> {
    CertificateDer::pem_slice_iter(pem).collect::<Result<_, _>>().map_err(io::Error::other)
}

fn roots(pem: &[u8]) -> io::Result<RootCertStore> {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(certificates(pem)?);
    Ok(roots)
}

fn server_config(
    verifier: &Arc<Verifier>,
    chain: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
) -> Result<ServerConfig, Error> {
    let mut config = ServerConfig::builder_with_provider(Arc::clone(&verifier.provider))
        .with_safe_default_protocol_versions()?
        .with_client_cert_verifier(Arc::<Verifier>::clone(verifier))
        .with_single_cert(chain, key)?;
    config.alpn_protocols = vec![ALPN.to_vec()];
    config.session_storage = ServerSessionMemoryCache::new(SERVER_SESSIONS);
    config.send_tls13_tickets = 1;
    Ok(config)
}

fn client_config(
    verifier: Arc<Verifier>,
    chain: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
) -> Result<ClientConfig, Error> {
    let mut config = ClientConfig::builder_with_provider(Arc::clone(&verifier.provider))
        .with_safe_default_protocol_versions()?
        .dangerous()
        .with_custom_certificate_verifier(verifier)
        .with_client_auth_cert(chain, key)?;
    config.alpn_protocols = vec![ALPN.to_vec()];
    Ok(config)
}

/// Checks the chains of both ends. Unlike the usual verifier it expects no DNS name, since services have none.
#[derive(Debug)]
struct Verifier {
    roots: Arc<RootCertStore>,
    of_callers: Arc<dyn ClientCertVerifier>,
    provider: Arc<CryptoProvider>,
}

impl Verifier {
    fn new(roots: RootCertStore) -> io::Result<Self> {
        let (roots, provider) = (Arc::new(roots), provider());
        let of_callers =
            WebPkiClientVerifier::builder_with_provider(Arc::clone(&roots), Arc::clone(&provider));
        Ok(Self { of_callers: of_callers.build().map_err(io::Error::other)?, roots, provider })
    }
}

/// A refused certificate, with the service that it names.
#[derive(Debug)]
struct Refusal {
    claims: Option<ServiceKey>,
    cause: Error,
}

impl Refusal {
    fn of(certificate: &CertificateDer<'_>, cause: Error) -> Error {
        let refusal = Self { claims: service_of(certificate), cause };
        CertificateError::Other(OtherError(Arc::new(refusal))).into()
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.claims {
            // Anybody can write such a name, control characters included.
            Some(service) => write!(f, "its certificate names {} ", service.to_string().escape_default())?,
            None => f.write_str("its certificate names no service ")?,
        }
        match &self.cause {
            Error::InvalidCertificate(CertificateError::UnknownIssuer | CertificateError::BadSignature) => {
                f.write_str("and is not from the mesh's CA")
            }
            cause => write!(f, "and is not valid ({cause})"),
        }
    }
}

impl std::error::Error for Refusal {}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let (parsed, algorithms) =
            (ParsedCertificate::try_from(end_entity)?, self.provider.signature_verification_algorithms);
        verify_server_cert_signed_by_trust_anchor(&parsed, &self.roots, intermediates, now, algorithms.all)
            .map(|()| ServerCertVerified::assertion())
            .map_err(|cause| Refusal::of(end_entity, cause))
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(
            message,
            certificate,
            signature,
            &self.provider.signature_verification_algorithms,
        )
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(
            message,
            certificate,
            signature,
            &self.provider.signature_verification_algorithms,
        )
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.of_callers.supported_verify_schemes()
    }
}

impl ClientCertVerifier for Verifier {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        let verified = self.of_callers.verify_client_cert(end_entity, intermediates, now);
        verified.map_err(|cause| Refusal::of(end_entity, cause))
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.of_callers.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.of_callers.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.of_callers.supported_verify_schemes()
    }
}
