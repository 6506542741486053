//! Verification of a server's certificate.
//!
//! This is rustls' own verification, plus two cases that Go programs accept. A certificate that is itself among the trusted
//! ones needs no issuer and may be marked as a CA. One that is not verified at all may be of X.509 version 1.

use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{self, WebPkiSupportedAlgorithms};
use rustls::pki_types::{CertificateDer, ServerName, SubjectPublicKeyInfoDer, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, RootCertStore, SignatureScheme};
use webpki::RawPublicKeyEntity;
use x509_parser::certificate::X509Certificate;

/// Trusted certificates.
#[derive(Debug)]
pub(crate) struct Roots {
    store: RootCertStore,
    certificates: Vec<CertificateDer<'static>>,
}

impl Roots {
    pub(crate) fn new(certificates: Vec<CertificateDer<'static>>) -> Self {
        let mut store = RootCertStore::empty();
        store.add_parsable_certificates(certificates.iter().cloned());
        Self { store, certificates }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.store.is_empty()
    }
}

#[derive(Debug)]
pub(crate) struct Verifier {
    /// `None` accepts every certificate, but the server must still have its key.
    pub(crate) roots: Option<Arc<Roots>>,
    pub(crate) algorithms: WebPkiSupportedAlgorithms,
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        cert: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        let Some(roots) = &self.roots else { return Ok(ServerCertVerified::assertion()) };

        let parsed = ParsedCertificate::try_from(cert)?;
        if roots.certificates.iter().any(|trusted| trusted[..] == cert[..]) {
            check_dates_and_purpose(&parse(cert)?, now)?;
        } else {
            verify_server_cert_signed_by_trust_anchor(
                &parsed,
                &roots.store,
                intermediates,
                now,
                self.algorithms.all,
            )?;
        }
        verify_server_name(&parsed, name)?;
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        if self.roots.is_some() {
            return crypto::verify_tls12_signature(message, cert, signed, &self.algorithms);
        }

        // rustls has a variant for bare keys only for TLS 1.3.
        let key = public_key(cert)?;
        let key = RawPublicKeyEntity::try_from(&key).map_err(|_| CertificateError::BadEncoding)?;
        let schemes = self.algorithms.mapping.iter().filter(|(scheme, _)| *scheme == signed.scheme);
        let is_valid = schemes
            .flat_map(|(_, algorithms)| *algorithms)
            .any(|algorithm| key.verify_signature(*algorithm, message, signed.signature()).is_ok());
        if is_valid {
            Ok(HandshakeSignatureValid::assertion())
        } else {
            Err(CertificateError::BadSignature.into())
        }
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        if self.roots.is_some() {
            return crypto::verify_tls13_signature(message, cert, signed, &self.algorithms);
        }
        crypto::verify_tls13_signature_with_raw_key(message, &public_key(cert)?, signed, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

/// Returns the public key of a certificate of any X.509 version.
pub(crate) fn public_key(cert: &[u8]) -> Result<SubjectPublicKeyInfoDer<'static>, CertificateError> {
    Ok(parse(cert)?.public_key().raw.to_vec().into())
}

fn parse(cert: &[u8]) -> Result<X509Certificate<'_>, CertificateError> {
    let (_, parsed) = x509_parser::parse_x509_certificate(cert).map_err(|_| CertificateError::BadEncoding)?;
    Ok(parsed)
}

fn check_dates_and_purpose(cert: &X509Certificate<'_>, now: UnixTime) -> Result<(), CertificateError> {
    let now = i64::try_from(now.as_secs()).unwrap_or(i64::MAX);
    if now < cert.validity().not_before.timestamp() {
        return Err(CertificateError::NotValidYet);
    }
    if now > cert.validity().not_after.timestamp() {
        return Err(CertificateError::Expired);
    }

    match cert.extended_key_usage() {
        Ok(None) => Ok(()),
        Ok(Some(usage)) if usage.value.server_auth || usage.value.any => Ok(()),
        Ok(Some(_)) | Err(_) => Err(CertificateError::InvalidPurpose),
    }
}

#[cfg(test)]
mod tests {
    use base64::prelude::{BASE64_STANDARD, Engine as _};
    use rcgen::{BasicConstraints, CertificateParams, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair};
    use rustls::pki_types::PrivateKeyDer;
    use rustls::pki_types::pem::PemObject;
    use rustls::sign::{CertifiedKey, SingleCertAndKey};
    use rustls::{ServerConfig, SupportedProtocolVersion};
    use tokio_rustls::TlsAcceptor;

    use super::*;
    use crate::{Connector, Endpoint, Tls, TlsError, Trust};

    /// Connects to a server with this certificate and key by each version of TLS. Success is `connected`.
    async fn check(cert: &str, key: &KeyPair, trust: Trust, expected: &str) {
        let client = Connector::default().load_tls_blocking(&Tls { trust, ..Tls::default() }).unwrap();
        let endpoint = Endpoint::Tcp("vault.test:8200".to_owned());
        for version in rustls::ALL_VERSIONS {
            let (near, far) = tokio::io::duplex(1 << 16);
            let accepting = acceptor(cert, key, version).accept(far);
            let (outcome, _) = tokio::join!(client.handshake(&endpoint, Box::new(near)), accepting);
            let outcome = outcome.map_or_else(|error| error.to_string(), |_| "connected".to_owned());
            assert!(outcome.contains(expected), "{version:?}: {outcome}");
        }
    }

    fn acceptor(cert: &str, key: &KeyPair, version: &'static SupportedProtocolVersion) -> TlsAcceptor {
        let provider = Arc::new(crypto::aws_lc_rs::default_provider());
        let key =
            provider.key_provider.load_private_key(PrivateKeyDer::Pkcs8(key.serialize_der().into())).unwrap();
        let identity = CertifiedKey::new(vec![CertificateDer::from_pem_slice(cert.as_bytes()).unwrap()], key);
        let config =
            ServerConfig::builder_with_provider(provider).with_protocol_versions(&[version]).unwrap();
        Arc::new(config.with_no_client_auth().with_cert_resolver(Arc::new(SingleCertAndKey::from(identity))))
            .into()
    }

    /// Returns a certificate from a CA that nobody knows.
    fn issue(key: &KeyPair, change: fn(&mut CertificateParams)) -> String {
        let mut params = CertificateParams::new(["vault.test".to_owned()]).unwrap();
        params.distinguished_name.push(rcgen::DnType::CommonName, "vault");
        change(&mut params);
        params
            .signed_by(key, &Issuer::new(CertificateParams::default(), KeyPair::generate().unwrap()))
            .unwrap()
            .pem()
    }

    #[tokio::test]
    async fn a_trusted_leaf_needs_no_issuer_but_is_checked_otherwise() {
        let key = KeyPair::generate().unwrap();
        for (cert, expected) in [
            (issue(&key, |_| ()), "connected"),
            (issue(&key, |cert| cert.is_ca = IsCa::Ca(BasicConstraints::Unconstrained)), "connected"),
            (issue(&key, |cert| cert.not_after = rcgen::date_time_ymd(2001, 1, 1)), "expired"),
            (issue(&key, |cert| cert.not_before = rcgen::date_time_ymd(4000, 1, 1)), "not valid yet"),
            (issue(&key, |cert| cert.subject_alt_names.clear()), "not valid for name"),
            (
                issue(&key, |cert| cert.extended_key_usages.push(ExtendedKeyUsagePurpose::ClientAuth)),
                "serverAuth",
            ),
            (issue(&KeyPair::generate().unwrap(), |_| ()), "signature"),
        ] {
            check(&cert, &key, Trust::Pem(cert.clone()), expected).await;
        }
    }

    #[tokio::test]
    async fn other_certificates_are_refused_in_plain_words() {
        let key = KeyPair::generate().unwrap();
        let trust = Trust::Pem(issue(&key, |_| ()));
        check(&issue(&key, |_| ()), &key, trust.clone(), "signed by an unknown authority").await;

        let ca = issue(&key, |cert| cert.is_ca = IsCa::Ca(BasicConstraints::Unconstrained));
        check(&ca, &key, trust, "marked as a CA").await;
    }

    /// Returns a certificate that says it is of version 1. That breaks its issuer's signature, which no test here needs.
    fn version_1(key: &KeyPair) -> String {
        let pem = issue(key, |cert| cert.subject_alt_names.clear());
        let mut der = CertificateDer::from_pem_slice(pem.as_bytes()).unwrap().to_vec();
        let version_field = der.windows(5).position(|bytes| bytes == [0xa0, 3, 2, 1, 2]).unwrap();
        der[version_field + 4] = 0;
        format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", BASE64_STANDARD.encode(der))
    }

    #[tokio::test]
    async fn a_server_of_x509_version_1_is_accepted_only_without_verification() {
        let key = KeyPair::generate().unwrap();
        let cert = version_1(&key);
        check(&cert, &key, Trust::Unverified, "connected").await;
        check(&cert, &KeyPair::generate().unwrap(), Trust::Unverified, "signature").await;
        check(&cert, &key, Trust::Pem(issue(&key, |_| ())), "X.509 version 3").await;
    }

    #[test]
    fn a_client_certificate_of_x509_version_1_is_loaded_with_its_own_key_only() {
        let (dir, key) = (tempfile::tempdir().unwrap(), KeyPair::generate().unwrap());
        let (cert_file, key_file) = (dir.path().join("cert.pem"), dir.path().join("key.pem"));
        std::fs::write(&cert_file, version_1(&key)).unwrap();
        let tls = Tls {
            trust: Trust::Unverified,
            identity: Some((cert_file, key_file.clone())),
            server_name: None,
        };
        let load_with = |key: &KeyPair| {
            std::fs::write(&key_file, key.serialize_pem()).unwrap();
            Connector::default().load_tls_blocking(&tls)
        };

        load_with(&key).unwrap();
        assert!(matches!(load_with(&KeyPair::generate().unwrap()), Err(TlsError::KeyMismatch { .. })));
    }
}
