//! No view of the other end of a TCP connection. Only the mesh asks for one.

use std::io;
use std::os::fd::AsFd;

pub use crate::endings::Delivery;

/// Fails.
pub fn delivery(_socket: impl AsFd) -> io::Result<Delivery> {
    Err(os::needs_linux("looking at a connection"))
}
