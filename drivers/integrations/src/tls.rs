//! TLS for whoever is asked: whose certificates count, under which name, and which one is shown.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{CryptoProvider, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::{ClientConfig, DigitallySignedStruct, RootCertStore, SignatureScheme};
use tokio::net::TcpStream;
use tokio::task::spawn_blocking;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

/// The TLS settings for a connection: the expected peer, and the identity to present.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tls {
    /// Name or address in its certificate.
    pub name: String,
    /// The certificates to trust.
    pub trust: Trust,
    /// Files of the certificate that is shown, and of its key.
    pub identity: Option<(PathBuf, PathBuf)>,
}

/// The source of trusted certificates.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Trust {
    /// Those of the authorities that this host trusts.
    #[default]
    Host,
    /// Those of the authorities in a file, or in the files of a directory.
    File(PathBuf),
    /// Everybody's.
    Anybody,
}

impl Trust {
    /// The trust that an operator's settings describe.
    pub fn new(verify: bool, authorities: Option<PathBuf>) -> Self {
        if verify { authorities.map_or(Self::Host, Self::File) } else { Self::Anybody }
    }
}

/// Connects to `host:port` for a protocol such as `h2`.
pub async fn connect(address: &str, tls: &Tls, protocol: &str) -> io::Result<TlsStream<TcpStream>> {
    let name = ServerName::try_from(tls.name.clone()).map_err(io::Error::other)?;
    let (tls, protocol) = (tls.clone(), protocol.as_bytes().to_vec());
    // Reading a bundle of authorities takes milliseconds.
    let config = spawn_blocking(move || config(&tls, protocol)).await??;
    let stream = TcpStream::connect(address).await?;
    TlsConnector::from(Arc::new(config)).connect(name, stream).await
}

fn config(tls: &Tls, protocol: Vec<u8>) -> io::Result<ClientConfig> {
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let builder = ClientConfig::builder_with_provider(Arc::clone(&provider))
        .with_safe_default_protocol_versions()
        .map_err(io::Error::other)?;
    let builder = match &tls.trust {
        Trust::Anybody => builder.dangerous().with_custom_certificate_verifier(Arc::new(Anybody(provider))),
        Trust::File(path) => builder.with_root_certificates(authorities(path)?),
        Trust::Host => {
            let bundle = artifact::trust_bundle();
            builder.with_root_certificates(bundle.map_or_else(|| Ok(RootCertStore::empty()), authorities)?)
        }
    };
    let mut config = match &tls.identity {
        None => builder.with_no_client_auth(),
        Some((certificate, key)) => {
            let chain = CertificateDer::pem_file_iter(certificate).and_then(Iterator::collect);
            let chain: Vec<CertificateDer<'static>> =
                chain.map_err(|error| unreadable(certificate, &error))?;
            let key = PrivateKeyDer::from_pem_file(key).map_err(|error| unreadable(key, &error))?;
            builder.with_client_auth_cert(chain, key).map_err(io::Error::other)?
        }
    };
    config.alpn_protocols = vec![protocol];
    Ok(config)
}

fn unreadable(path: &Path, error: &pem::Error) -> io::Error {
    io::Error::other(format!("cannot read {}: {error}", path.display()))
}

fn authorities(path: &Path) -> io::Result<RootCertStore> {
    let mut files = vec![path.to_owned()];
    if path.is_dir() {
        files = std::fs::read_dir(path)?
            .flatten()
            .map(|entry| entry.path())
            .filter(|file| file.is_file())
            .collect();
    }
    let mut roots = RootCertStore::empty();
    for file in files {
        let pem = std::fs::read(&file).map_err(|error| unreadable(&file, &pem::Error::Io(error)))?;
        roots.add_parsable_certificates(CertificateDer::pem_slice_iter(&pem).flatten());
    }
    Ok(roots)
}

/// Takes every certificate; that the other side has its key is checked all the same.
#[derive(Debug)]
struct Anybody(Arc<CryptoProvider>);

impl ServerCertVerifier for Anybody {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls12_signature(message, cert, signature, &self.0.signature_verification_algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls13_signature(message, cert, signature, &self.0.signature_verification_algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.signature_verification_algorithms.supported_schemes()
    }
}
