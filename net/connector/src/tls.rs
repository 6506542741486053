//! TLS settings of a client, and the handshake.
//!
//! Limits: PEM files only.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls::ClientConfig;
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls_native_certs::load_certs_from_paths;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use crate::system_cas::SystemCas;
use crate::verify::{Roots, Verifier, public_key};
use crate::{ConnectError, Endpoint, Stream, TlsError};

pub(crate) type ReadFile<'a> = &'a dyn Fn(&Path) -> io::Result<Vec<u8>>;

/// The TLS settings for a connection.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tls {
    /// The name to expect in the server's certificate, instead of the endpoint's host.
    pub server_name: Option<String>,
    pub trust: Trust,
    /// The files of the client certificate and of its key.
    pub identity: Option<(PathBuf, PathBuf)>,
}

/// The CAs that a server's certificate is verified with.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Trust {
    #[default]
    System,
    /// Those in a file, or in the files of a directory.
    Path(PathBuf),
    /// Those in a PEM text.
    Pem(String),
    /// None: every certificate is accepted.
    Unverified,
}

impl Trust {
    /// Returns the trust that an operator's settings describe.
    #[must_use]
    pub fn new(verify: bool, ca_path: Option<PathBuf>) -> Self {
        if verify { ca_path.map_or(Self::System, Self::Path) } else { Self::Unverified }
    }
}

/// [`Tls`] settings whose files have been read.
#[derive(Clone, Debug)]
pub struct TlsClient {
    config: Arc<ClientConfig>,
    server_name: Option<String>,
}

impl TlsClient {
    pub(crate) fn new(tls: &Tls, system_cas: &SystemCas) -> Result<Self, TlsError> {
        Self::read_with(tls, system_cas, &|path| std::fs::read(path))
    }

    pub(crate) fn read_with(tls: &Tls, system_cas: &SystemCas, read: ReadFile<'_>) -> Result<Self, TlsError> {
        let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
        let roots = match &tls.trust {
            Trust::System => Some(system_cas.roots()),
            Trust::Path(path) => Some(read_cas(path, read)?),
            Trust::Pem(pem) => Some(parse_cas(&text::clean_pem(pem)).ok_or(TlsError::InvalidCa)?),
            Trust::Unverified => None,
        };
        let verifier = Verifier { roots, algorithms: provider.signature_verification_algorithms };
        let builder = ClientConfig::builder_with_provider(Arc::clone(&provider))
            .with_safe_default_protocol_versions()?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier));

        let mut config = match &tls.identity {
            Some((cert, key)) => {
                builder.with_client_cert_resolver(Arc::new(read_identity(cert, key, &provider, read)?))
            }
            None => builder.with_no_client_auth(),
        };
        config.alpn_protocols = vec![b"http/1.1".to_vec()];
        Ok(Self { config: Arc::new(config), server_name: tls.server_name.clone() })
    }

    /// Offers the server HTTP/2 instead of HTTP/1.1.
    #[must_use]
    pub fn for_http2(mut self) -> Self {
        Arc::make_mut(&mut self.config).alpn_protocols = vec![b"h2".to_vec()];
        self
    }

    /// Offers no protocol, for a stream that need not be HTTP.
    #[must_use]
    pub fn for_any_protocol(mut self) -> Self {
        Arc::make_mut(&mut self.config).alpn_protocols.clear();
        self
    }

    /// Does the handshake on a stream that the caller has connected to `endpoint`.
    pub async fn secure<S: Stream>(&self, endpoint: &Endpoint, stream: S) -> io::Result<TlsStream<S>> {
        let name = self.server_name.as_deref().unwrap_or(endpoint.host());
        let name = ServerName::try_from(name.trim_matches(['[', ']']).to_owned())
            .map_err(|_| io::Error::other(format!("{name:?} is not a valid server name")))?;
        TlsConnector::from(Arc::clone(&self.config)).connect(name, stream).await
    }

    pub(crate) async fn handshake(
        &self,
        endpoint: &Endpoint,
        stream: Box<dyn Stream>,
    ) -> Result<Box<dyn Stream>, ConnectError> {
        Ok(Box::new(self.secure(endpoint, stream).await.map_err(ConnectError::Handshake)?))
    }
}

fn read_cas(path: &Path, read: ReadFile<'_>) -> Result<Arc<Roots>, TlsError> {
    let what = "CA certificate";
    if path.is_dir() {
        let roots = usable_roots(load_certs_from_paths(None, Some(path)).certs);
        return roots.ok_or_else(|| TlsError::InvalidFile { what, path: path.to_owned() });
    }
    read_pem(what, path, read, parse_cas)
}

/// Reads a client certificate and its key. Unlike rustls' own loader it takes any X.509 version: that is for the server to judge.
fn read_identity(
    cert: &Path,
    key: &Path,
    provider: &CryptoProvider,
    read: ReadFile<'_>,
) -> Result<SingleCertAndKey, TlsError> {
    let chain = read_chain(cert, read)?;
    let signer = provider.key_provider.load_private_key(read_key(key, read)?)?;

    let certified = public_key(&chain[0])
        .map_err(|_| TlsError::InvalidFile { what: "client certificate", path: cert.to_owned() })?;
    if signer.public_key().is_some_and(|own| own != certified) {
        return Err(TlsError::KeyMismatch { cert: cert.to_owned(), key: key.to_owned() });
    }
    Ok(CertifiedKey::new(chain, signer).into())
}

fn read_chain(path: &Path, read: ReadFile<'_>) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    read_pem("client certificate", path, read, |pem| {
        let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem).collect();
        chain.ok().filter(|chain| !chain.is_empty())
    })
}

fn read_key(path: &Path, read: ReadFile<'_>) -> Result<PrivateKeyDer<'static>, TlsError> {
    read_pem("client key", path, read, |pem| PrivateKeyDer::from_pem_slice(pem).ok())
}

fn read_pem<T>(
    what: &'static str,
    path: &Path,
    read: ReadFile<'_>,
    parse: fn(&[u8]) -> Option<T>,
) -> Result<T, TlsError> {
    let pem = read(path).map_err(|source| TlsError::Read { what, path: path.to_owned(), source })?;
    let pem = text::clean_pem(&String::from_utf8_lossy(&pem));
    parse(&pem).ok_or_else(|| TlsError::InvalidFile { what, path: path.to_owned() })
}

fn parse_cas(pem: &[u8]) -> Option<Arc<Roots>> {
    usable_roots(CertificateDer::pem_slice_iter(pem).flatten().collect())
}

fn usable_roots(certificates: Vec<CertificateDer<'static>>) -> Option<Arc<Roots>> {
    let roots = Roots::new(certificates);
    (!roots.is_empty()).then(|| Arc::new(roots))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::Certificates;

    #[test]
    fn byte_order_marks_are_skipped_also_within_a_bundle() {
        let files = Certificates::generate();
        let (cert, key) = files.identity();
        let read = |path: &Path| {
            std::fs::read_to_string(path).map(|pem| format!("\u{feff}{pem}").repeat(2).into_bytes())
        };

        assert_eq!(read_chain(&cert, &read).unwrap().len(), 2);
        read_key(&key, &read).unwrap();
        read_cas(&cert, &read).unwrap();
    }
}
