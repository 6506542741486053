//! Sockets and their options.

use std::io;
use std::path::Path;

pub use crate::plain_sockets::{forbid_fragments, force_receive_buffer, limit_unsent, route_mtu};

/// Whether quinn's own UDP socket is used. It does not run under Wine, where this system is tested.
pub const HAS_UDP_OFFLOAD: bool = false;
/// Whether trusted CAs are in a store of the system rather than in files.
pub const HAS_CA_STORE: bool = true;

/// Fails: no agent runs here.
pub async fn connect_local(_path: &Path) -> io::Result<tokio::net::TcpStream> {
    Err(no_unix_sockets())
}

/// A sender of datagrams to a Unix socket, of which there is none.
#[derive(Debug)]
pub enum LocalSender {}

impl LocalSender {
    /// Fails.
    pub fn connect(_path: &Path) -> io::Result<Self> {
        Err(no_unix_sockets())
    }

    /// Cannot be called.
    pub const fn send(&self, _bytes: &[u8]) -> io::Result<()> {
        match *self {}
    }
}

fn no_unix_sockets() -> io::Error {
    io::Error::new(io::ErrorKind::Unsupported, "Unix sockets are not supported on Windows")
}
