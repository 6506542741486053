//! The options of sockets where Linux's are missing.

use std::io;
use std::net::UdpSocket;

/// Fails: only Linux lets a privileged process exceed the system's limit.
pub fn force_receive_buffer(_socket: &socket2::Socket, _bytes: usize) -> io::Result<()> {
    Err(crate::needs_linux("forcing a buffer's size"))
}

/// Does nothing, so a probe may arrive in fragments.
pub const fn forbid_fragments(_socket: &UdpSocket) -> io::Result<()> {
    Ok(())
}

/// Fails.
pub fn route_mtu(_socket: &UdpSocket) -> io::Result<u32> {
    Err(crate::needs_linux("reading a route's MTU"))
}

/// Does nothing, so only the send buffer bounds them.
pub const fn limit_unsent(_socket: &socket2::Socket, _bytes: u32) -> io::Result<()> {
    Ok(())
}
