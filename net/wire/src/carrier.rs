//! The two ways in which QUIC's packets travel.

/// What carries the packets of a connection.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Carrier {
    /// Datagrams, the first choice.
    #[default]
    Udp,
    /// A TCP stream, where UDP does not get through.
    Tcp,
}

impl Carrier {
    /// Returns its name in settings and attributes.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Udp => "udp",
            Self::Tcp => "tcp",
        }
    }
}
