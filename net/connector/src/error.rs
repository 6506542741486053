//! Errors of connections, proxies and TLS settings.

use std::io;
use std::path::PathBuf;

use hyper::StatusCode;
use rustls::{AlertDescription, CertificateError};

/// An error from connecting to a server, or from sending it a request.
#[derive(Debug, thiserror::Error)]
pub enum ConnectError {
    #[error(transparent)]
    Settings(#[from] TlsError),
    /// The host name cannot be resolved.
    #[error(transparent)]
    Lookup(io::Error),
    #[error(transparent)]
    Dial(io::Error),
    /// The TLS handshake failed. The I/O error may wrap a [`rustls::Error`].
    #[error("{}", explain_handshake(.0))]
    Handshake(io::Error),
    #[error("i/o timeout")]
    Timeout,
    #[error(transparent)]
    Proxy(#[from] ProxyError),
    #[error("the request is not valid")]
    Request(#[from] hyper::http::Error),
    /// The connection broke before the head of a response arrived.
    #[error(transparent)]
    Http(#[from] hyper::Error),
}

/// An error from using a proxy. `proxy` is its `host:port`.
#[derive(Debug, thiserror::Error)]
pub enum ProxyError {
    #[error("{variable} is not a valid http:// or https:// URL")]
    InvalidUrl { variable: &'static str },
    #[error("cannot connect through the proxy {proxy}")]
    Unreachable { proxy: String, source: Box<ConnectError> },
    #[error("the proxy {proxy} responded with {status}")]
    Refused { proxy: String, status: StatusCode },
}

/// An error from loading TLS settings. `what` is the role of a file, such as `client key`.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    #[error("cannot read {what} {path}: {source}")]
    Read { what: &'static str, path: PathBuf, source: io::Error },
    /// The parser's own error is dropped, because it may quote a key.
    #[error("{path} does not contain a valid {what} in PEM format")]
    InvalidFile { what: &'static str, path: PathBuf },
    #[error("the configured CA is not a valid certificate in PEM format")]
    InvalidCa,
    #[error("cannot use the TLS files: {key} is not the key of {cert}")]
    KeyMismatch { cert: PathBuf, key: PathBuf },
    #[error("cannot use the TLS files: {0}")]
    Unusable(#[from] rustls::Error),
}

fn explain_handshake(error: &io::Error) -> String {
    match error.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>()) {
        Some(rustls::Error::InvalidCertificate(reason)) => {
            format!("invalid peer certificate: {}", explain_certificate(reason))
        }
        Some(rustls::Error::InvalidMessage(_)) => "the server does not speak TLS on this port".to_owned(),
        Some(rustls::Error::AlertReceived(
            AlertDescription::BadCertificate | AlertDescription::UnknownCA,
        )) => "the server requires a client certificate that it trusts".to_owned(),
        _ => error.to_string(),
    }
}

/// Describes why a server's certificate was refused. For these common reasons, rustls prints only the name of a variant.
#[must_use]
pub fn explain_certificate(reason: &CertificateError) -> String {
    let explanation = match reason {
        CertificateError::UnknownIssuer => {
            "it is signed by an unknown authority; check the configured CA file"
        }
        CertificateError::BadSignature => "a signature does not match its key; check the configured CA file",
        CertificateError::Expired => "it has expired",
        CertificateError::NotValidYet => "it is not valid yet",
        CertificateError::InvalidPurpose => "its extended key usage lacks serverAuth",
        CertificateError::Other(other) => match other.0.downcast_ref::<webpki::Error>() {
            Some(webpki::Error::CaUsedAsEndEntity) => {
                "it is marked as a CA; add this very certificate to the CA file, or reissue it with CA:FALSE"
            }
            Some(webpki::Error::UnsupportedCertVersion) => {
                "it is not of X.509 version 3; reissue it with a subjectAltName"
            }
            _ => return reason.to_string(),
        },
        _ => return reason.to_string(),
    };
    explanation.to_owned()
}
