//! Connections that are kept between requests.
//!
//! Purpose: send a request on an idle HTTP/1.1 connection or on a new one.
//! Limits: at most 8 idle connections; one that breaks before it has sent anything is replaced once.

use std::time::Duration;

use bytes::Bytes;
use connector::{ConnectError, Connector, Endpoint, TlsClient, Usage};
use http::{Request, Response};
use http_body_util::Full;
use hyper::body::Incoming;
use parking_lot::Mutex;

use super::quic::{Quic, QuicCloser};
use super::{Address, TlsFiles, TlsSetupError};
use crate::ConnectFailure;

/// Idle connections that are kept.
const MAX_IDLE: usize = 8;
/// The timeout for connecting, and again for the TLS handshake.
const DIAL_TIMEOUT: Duration = Duration::from_secs(5);

type Sender = connector::Sender<Full<Bytes>>;

/// An error from sending a request or awaiting its answer.
pub(crate) enum SendError {
    Connect(ConnectFailure),
    Broken(String),
    Alert { reason: String, is_expired: bool },
}

impl From<ConnectError> for SendError {
    fn from(error: ConnectError) -> SendError {
        SendError::Connect(match error {
            ConnectError::Http(_) | ConnectError::Request(_) => return broken(&error),
            ConnectError::Lookup(error) => ConnectFailure::Lookup(error.to_string()),
            ConnectError::Dial(error) => error.into(),
            ConnectError::Timeout => ConnectFailure::Timeout,
            ConnectError::Handshake(error) => explain_handshake(&error),
            ConnectError::Settings(error) => ConnectFailure::Tls(error.to_string()),
            ConnectError::Proxy(error) => ConnectFailure::Proxy(text::with_causes(&error)),
        })
    }
}

/// The way to one address.
pub(crate) struct Transport {
    address: Address,
    connector: Connector,
    tls: Option<TlsClient>,
    quic: Option<Quic>,
    idle: Mutex<Vec<Sender>>,
}

impl Transport {
    pub(crate) fn new(
        address: Address,
        files: &TlsFiles,
        connector: &Connector,
    ) -> Result<Transport, TlsSetupError> {
        let tls = match &address {
            Address::Tcp { tls: true, .. } => Some(connector.load_tls_blocking(&files.https()?)?),
            _ => None,
        };
        let quic = match &address {
            Address::Quic { .. } => Some(Quic::new(files)?),
            _ => None,
        };
        let connector = connector.with_step_timeout(DIAL_TIMEOUT);
        Ok(Transport { address, connector, tls, quic, idle: Mutex::new(Vec::new()) })
    }

    pub(crate) fn address(&self) -> &Address {
        &self.address
    }

    pub(crate) fn quic_closer(&self) -> Option<QuicCloser> {
        self.quic.as_ref().map(Quic::closer)
    }

    /// Sends a request and returns the head of the answer.
    pub(crate) async fn send(&self, request: Request<Full<Bytes>>) -> Result<Response<Incoming>, SendError> {
        if let (Some(quic), Address::Quic { host, port }) = (&self.quic, &self.address) {
            let connection = quic.connection(host, *port).await.map_err(SendError::Connect)?;
            return wire::http::request(&connection, request).await.map_err(|error| broken(&error));
        }

        // An idle connection may lead to a proxy that would not pass an upgrade on.
        let usage = Usage::of(&request);
        if usage == Usage::Upgrade {
            return Ok(self.connect(usage).await?.send(request).await?);
        }

        let mut sender = match self.idle_sender() {
            Some(sender) => sender,
            None => self.connect(usage).await?,
        };
        if sender.ready().await.is_err() {
            sender = self.connect(usage).await?;
        }
        let response = sender.send(request).await?;
        self.keep(sender);
        Ok(response)
    }

    async fn connect(&self, usage: Usage) -> Result<Sender, ConnectError> {
        let endpoint = match &self.address {
            Address::Unix { path } => Endpoint::Unix(path.clone()),
            Address::Tcp { .. } | Address::Quic { .. } => Endpoint::Tcp(self.address.target()),
        };
        let (sender, driver) = self.connector.connect_http(&endpoint, self.tls.as_ref(), usage).await?;
        // The driver ends when the connection is closed or its sender dropped.
        tokio::spawn(driver);
        Ok(sender)
    }

    fn idle_sender(&self) -> Option<Sender> {
        let mut idle = self.idle.lock();
        idle.retain(|sender| !sender.is_closed());
        let ready = idle.iter().position(Sender::is_ready)?;
        Some(idle.swap_remove(ready))
    }

    /// Keeps a sender; it becomes ready once the answer's body was read.
    fn keep(&self, sender: Sender) {
        let mut idle = self.idle.lock();
        idle.retain(|sender| !sender.is_closed());
        if idle.len() < MAX_IDLE {
            idle.push(sender);
        }
    }
}

/// Describes a failed handshake; a plain HTTP answer is the most common reason.
fn explain_handshake(error: &std::io::Error) -> ConnectFailure {
    use rustls::CertificateError::{NotValidForName, NotValidForNameContext};
    let inner = error.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>());
    ConnectFailure::Tls(match inner {
        Some(rustls::Error::InvalidMessage(_)) => {
            "the agent does not speak TLS here (try http:// instead of https://)".to_owned()
        }
        Some(rustls::Error::InvalidCertificate(
            reason @ (NotValidForName | NotValidForNameContext { .. }),
        )) => {
            return ConnectFailure::WrongName(reason.to_string());
        }
        Some(rustls::Error::InvalidCertificate(reason)) => {
            format!("failed to verify the agent's certificate: {}", connector::explain_certificate(reason))
        }
        _ => error.to_string(),
    })
}

fn broken(error: &(dyn std::error::Error + 'static)) -> SendError {
    let reason = text::with_causes(error);
    let mut cause = Some(error);
    while let Some(one) = cause {
        // What an I/O error wraps is not among its sources.
        let wrapped = one.downcast_ref::<std::io::Error>().and_then(std::io::Error::get_ref);
        if let Some(rustls::Error::AlertReceived(alert)) =
            wrapped.and_then(|inner| inner.downcast_ref::<rustls::Error>())
        {
            return SendError::Alert {
                reason,
                is_expired: *alert == rustls::AlertDescription::CertificateExpired,
            };
        }
        cause = one.source();
    }
    SendError::Broken(reason)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_alert_is_known_by_its_type_and_not_by_its_text() {
        let alert = rustls::Error::AlertReceived(rustls::AlertDescription::CertificateExpired);
        assert!(matches!(broken(&std::io::Error::other(alert.to_string())), SendError::Broken(_)));
        assert!(matches!(broken(&std::io::Error::other(alert)), SendError::Alert { is_expired: true, .. }));
    }
}
