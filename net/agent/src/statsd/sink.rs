//! The socket to one collector.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use agent_config::TelemetrySection;
use telemetry::metrics::Sample;
use telemetry::metrics::statsd::Dialect;
use tokio::net::{UdpSocket, UnixDatagram, lookup_host};
use tokio::time::{Instant, timeout};

const DEFAULT_PORT: u16 = 8125;
const SEND_TIMEOUT: Duration = Duration::from_secs(2);
const RETRY_DELAY: Duration = Duration::from_secs(5);
/// A collector that has moved causes no error, so its name is resolved again this often.
const SOCKET_LIFETIME: Duration = Duration::from_secs(60);
const WARNING_INTERVAL: Duration = Duration::from_mins(10);

/// A collector.
pub(super) struct Sink {
    address: String,
    dialect: Dialect,
    socket: Option<Socket>,
    connect_at: Instant,
    warn_at: Instant,
}

impl Sink {
    pub(super) fn configured(telemetry: &TelemetrySection) -> Vec<Self> {
        let now = Instant::now();
        let datadog = Dialect::Datadog { tags: telemetry.datadog_tags.clone() };
        [(telemetry.statsd_address.clone(), Dialect::Plain), (telemetry.datadog_address.clone(), datadog)]
            .into_iter()
            .filter(|(address, _)| !address.is_empty())
            .map(|(address, dialect)| Self { address, dialect, socket: None, connect_at: now, warn_at: now })
            .collect()
    }

    /// Sends samples, or drops them within [`RETRY_DELAY`] of a failure.
    pub(super) async fn send(&mut self, samples: &[Sample]) {
        let outcome = timeout(SEND_TIMEOUT, self.try_send(samples)).await;
        let Err(error) = outcome.unwrap_or_else(|elapsed| Err(elapsed.into())) else { return };

        let now = Instant::now();
        (self.socket, self.connect_at) = (None, now + RETRY_DELAY);
        if now >= self.warn_at {
            self.warn_at = now + WARNING_INTERVAL;
            tracing::warn!(address = self.address, %error, "cannot send metrics");
        }
    }

    async fn try_send(&mut self, samples: &[Sample]) -> io::Result<()> {
        if Instant::now() >= self.connect_at {
            self.socket = Some(Socket::connect(&self.address).await?);
            self.connect_at = Instant::now() + SOCKET_LIFETIME;
        }

        let Some(socket) = &self.socket else { return Ok(()) };
        for packet in self.dialect.packets(samples) {
            match socket {
                Socket::Udp(socket) => socket.send(packet.as_bytes()).await?,
                Socket::Unix(socket) => socket.send(packet.as_bytes()).await?,
            };
        }
        Ok(())
    }
}

enum Socket {
    Udp(UdpSocket),
    Unix(UnixDatagram),
}

impl Socket {
    async fn connect(address: &str) -> io::Result<Self> {
        if let Some(path) = address.strip_prefix("unix://") {
            let socket = UnixDatagram::unbound()?;
            socket.connect(path)?;
            return Ok(Self::Unix(socket));
        }

        // As in Go, `:8125` means this host, and IPv4 is preferred.
        let address = wire::with_default_port(address, DEFAULT_PORT);
        let address = if address.starts_with(':') { format!("127.0.0.1{address}") } else { address };
        let peer =
            lookup_host(address).await?.min_by_key(SocketAddr::is_ipv6).ok_or(io::ErrorKind::NotFound)?;

        let any: IpAddr =
            if peer.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
        let socket = UdpSocket::bind((any, 0)).await?;
        socket.connect(peer).await?;
        Ok(Self::Udp(socket))
    }
}

#[cfg(test)]
mod tests {
    use telemetry::metrics::{SampleKind, Series};

    use super::*;

    #[tokio::test]
    async fn a_collector_that_starts_late_gets_what_follows() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("dsd.socket");
        let datadog_address = format!("unix://{}", path.display());
        let mut sink =
            Sink::configured(&TelemetrySection { datadog_address, ..TelemetrySection::default() }).remove(0);
        let gauge = |value| [Sample { series: Series::new("a"), kind: SampleKind::Gauge, value }];
        sink.send(&gauge(1.0)).await;

        let collector = std::os::unix::net::UnixDatagram::bind(path).unwrap();
        collector.set_nonblocking(true).unwrap();
        tokio::time::pause();
        tokio::time::advance(RETRY_DELAY).await;
        tokio::time::resume();
        sink.send(&gauge(2.0)).await;

        let mut packet = [0; 64];
        let length = collector.recv(&mut packet).unwrap();
        assert_eq!(&packet[..length], b"a:2|g\n");
    }
}
