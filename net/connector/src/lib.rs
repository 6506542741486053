//! Outgoing HTTP/1.1 connections over TCP or a unix socket, with TLS and proxies.
//!
//! The command line and the clients of Vault, Consul, Docker and identity providers all connect through a
//! [`Connector`], so they treat `HTTP_PROXY`, `HTTPS_PROXY`, `NO_PROXY`, `SSL_CERT_FILE` and `SSL_CERT_DIR` alike.
//! Pooling, redirects, retries and limits on bodies are up to the caller. Crates in `drivers` may use this one too.
//!
//! Must never do: use a proxy for loopback or a unix socket; put a proxy's password or a private key into an error.

#![forbid(unsafe_code)]

mod connect;
mod endpoint;
mod error;
#[cfg(feature = "fixture")]
pub mod fixture;
mod http;
mod proxy;
mod system_cas;
mod tls;
mod verify;

pub use connect::{Connector, Stream};
pub use endpoint::Endpoint;
pub use error::{ConnectError, ProxyError, TlsError, explain_certificate};
pub use http::{Driver, RequestBody, Sender, Usage};
pub use proxy::is_exempt;
pub use system_cas::CaLocations;
pub use tls::{Tls, TlsClient, Trust};
