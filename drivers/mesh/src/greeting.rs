//! The byte with which a called proxy says whether it takes a connection.
//!
//! In TLS 1.3 a caller's handshake is over before its certificate is looked at. Without this byte it would send a request to
//! an instance that then refuses it, and could not try another. Only peers that agree on [`ALPN`] exchange it, so other
//! proxies can be at either end.

pub(crate) const ALPN: &[u8] = b"nomadctl-mesh/1";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub(crate) enum Greeting {
    /// The service has accepted the connection.
    Connected = 0,
    /// An intention forbids it, at every instance.
    Denied = 1,
    /// The service does not accept connections.
    Unavailable = 2,
}

impl From<u8> for Greeting {
    fn from(byte: u8) -> Self {
        [Self::Connected, Self::Denied]
            .into_iter()
            .find(|known| *known as u8 == byte)
            .unwrap_or(Self::Unavailable)
    }
}
