//! The connector, and byte streams to a server.
//!
//! Limits: each address of a host name is tried once, in the resolver's order.

use std::io;
use std::net::IpAddr;
use std::path::Path;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpStream, lookup_host};

use crate::proxy::{Proxies, Proxy};
use crate::system_cas::SystemCas;
use crate::{CaLocations, ConnectError, Endpoint, Tls, TlsClient, TlsError};

/// A bidirectional byte stream.
pub trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

/// Opens connections with the proxies and CAs of an environment. The default has no proxy and no timeout.
#[derive(Clone, Debug, Default)]
pub struct Connector {
    pub(crate) proxies: Proxies,
    system_cas: Arc<SystemCas>,
    step_timeout: Option<Duration>,
    forbidden: Vec<IpAddr>,
}

impl Connector {
    /// Returns the connector for the environment of this process.
    #[must_use]
    pub fn global() -> &'static Self {
        static GLOBAL: LazyLock<Connector> =
            LazyLock::new(|| Connector::from_variables(|name| std::env::var(name).ok()));
        &GLOBAL
    }

    /// Returns a connector for the environment variables that `lookup` finds. Empty ones count as unset.
    pub fn from_variables(lookup: impl Fn(&str) -> Option<String>) -> Self {
        let variable = |name: &str| lookup(name).filter(|value| !value.is_empty());
        Self {
            proxies: Proxies::from_variables(variable),
            system_cas: Arc::new(SystemCas::new(CaLocations::from_variables(variable))),
            step_timeout: None,
            forbidden: Vec::new(),
        }
    }

    /// Returns a connector with the same CAs that always connects directly.
    #[must_use]
    pub fn without_proxies(&self) -> Self {
        Self { proxies: Proxies::default(), ..self.clone() }
    }

    /// Returns a connector that allows `timeout` each for dialling, opening a tunnel and the TLS handshake.
    #[must_use]
    pub fn with_step_timeout(&self, timeout: Duration) -> Self {
        Self { step_timeout: Some(timeout), ..self.clone() }
    }

    /// Returns a connector that refuses to dial these addresses, whatever name leads to them.
    #[must_use]
    pub fn forbidding(self, addresses: Vec<IpAddr>) -> Self {
        Self { forbidden: addresses, ..self }
    }

    #[must_use]
    pub fn ca_locations(&self) -> &CaLocations {
        &self.system_cas.locations
    }

    /// Reads the files of TLS settings on this thread.
    pub fn load_tls_blocking(&self, tls: &Tls) -> Result<TlsClient, TlsError> {
        TlsClient::new(tls, &self.system_cas)
    }

    /// The same with the caller's way of reading a file, such as one that stays below a directory.
    pub fn load_tls_with(
        &self,
        tls: &Tls,
        read: impl Fn(&Path) -> io::Result<Vec<u8>>,
    ) -> Result<TlsClient, TlsError> {
        TlsClient::read_with(tls, &self.system_cas, &read)
    }

    /// Reads the files of TLS settings.
    pub async fn load_tls(&self, tls: &Tls) -> Result<TlsClient, ConnectError> {
        let (tls, system_cas) = (tls.clone(), Arc::clone(&self.system_cas));
        let loaded = tokio::task::spawn_blocking(move || TlsClient::new(&tls, &system_cas)).await;
        Ok(loaded.map_err(|cancelled| ConnectError::Handshake(cancelled.into()))??)
    }

    /// Opens a stream to a server, through a tunnel if a proxy applies.
    pub async fn connect(
        &self,
        server: &Endpoint,
        tls: Option<&TlsClient>,
    ) -> Result<Box<dyn Stream>, ConnectError> {
        let stream = match self.proxies.select(server, tls.is_some())? {
            Some(proxy) => {
                let stream = self.dial_proxy(&proxy).await?;
                self.step(proxy.tunnel(stream, server)).await.map_err(|error| proxy.blame(error))?
            }
            None => self.step(dial(server, &self.forbidden)).await?,
        };

        match tls {
            Some(tls) => self.step(tls.handshake(server, stream)).await,
            None => Ok(stream),
        }
    }

    pub(crate) async fn dial_proxy(&self, proxy: &Proxy) -> Result<Box<dyn Stream>, ConnectError> {
        let connecting = async {
            let stream = dial(&proxy.endpoint, &self.forbidden).await?;
            if !proxy.uses_tls {
                return Ok(stream);
            }
            self.load_tls(&Tls::default()).await?.handshake(&proxy.endpoint, stream).await
        };
        self.step(connecting).await.map_err(|error| proxy.blame(error))
    }

    async fn step<T>(&self, work: impl Future<Output = Result<T, ConnectError>>) -> Result<T, ConnectError> {
        match self.step_timeout {
            Some(timeout) => tokio::time::timeout(timeout, work).await.map_err(|_| ConnectError::Timeout)?,
            None => work.await,
        }
    }
}

async fn dial(endpoint: &Endpoint, forbidden: &[IpAddr]) -> Result<Box<dyn Stream>, ConnectError> {
    match endpoint {
        Endpoint::Unix(path) => Ok(Box::new(os::net::connect_local(path).await.map_err(ConnectError::Dial)?)),
        Endpoint::Tcp(address) => {
            let addresses: Vec<_> = lookup_host(address).await.map_err(ConnectError::Lookup)?.collect();
            if addresses.iter().any(|address| forbidden.contains(&address.ip().to_canonical())) {
                return Err(ConnectError::Dial(io::ErrorKind::PermissionDenied.into()));
            }
            let stream = TcpStream::connect(addresses.as_slice()).await.map_err(ConnectError::Dial)?;
            // A failure only costs latency.
            let _ = stream.set_nodelay(true);
            Ok(Box::new(stream))
        }
    }
}
