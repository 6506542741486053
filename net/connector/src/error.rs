//! Errors of connections, proxies and TLS settings.

use std::io;
use std::path::PathBuf;

use hyper::StatusCode;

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
    #[error(transparent)]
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
    #[error("cannot use the TLS files: {0}")]
    Unusable(#[from] rustls::Error),
}
