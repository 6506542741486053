//! Linux's own socket options and addresses.

use std::fs::File;
use std::io;
use std::net::UdpSocket;
use std::os::fd::AsRawFd as _;
use std::os::linux::net::SocketAddrExt as _;
use std::os::unix::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use rustix::net::sockopt::{self, Ipv4PathMtuDiscovery, Ipv6PathMtuDiscovery};

use crate::net::split_if_long;

/// A path of a Unix socket that is short enough for an address, as long as this lives.
#[derive(Debug)]
pub struct SocketPath {
    path: PathBuf,
    _dir: Option<File>,
}

impl SocketPath {
    /// Leads a long path through its open directory.
    pub fn new(path: &Path) -> io::Result<Self> {
        let Some((dir, name)) = split_if_long(path) else {
            return Ok(Self { path: path.to_owned(), _dir: None });
        };
        let dir = File::open(dir)?;
        Ok(Self {
            path: Path::new(&format!("/proc/self/fd/{}", dir.as_raw_fd())).join(name),
            _dir: Some(dir),
        })
    }
}

impl AsRef<Path> for SocketPath {
    fn as_ref(&self) -> &Path {
        &self.path
    }
}

/// Returns the address of a socket that has no file.
pub fn abstract_address(name: &str) -> io::Result<SocketAddr> {
    SocketAddr::from_abstract_name(name)
}

/// Sets the size of a receive buffer beyond the system's limit, which needs a privilege.
pub fn force_receive_buffer(socket: &socket2::Socket, bytes: usize) -> io::Result<()> {
    Ok(sockopt::set_socket_recv_buffer_size_force(socket, bytes)?)
}

/// Has a socket's datagrams dropped rather than fragmented.
pub fn forbid_fragments(socket: &UdpSocket) -> io::Result<()> {
    if socket.local_addr()?.is_ipv4() {
        Ok(sockopt::set_ip_mtu_discover(socket, Ipv4PathMtuDiscovery::DO)?)
    } else {
        Ok(sockopt::set_ipv6_mtu_discover(socket, Ipv6PathMtuDiscovery::DO)?)
    }
}

/// Returns the MTU of a connected socket's route.
pub fn route_mtu(socket: &UdpSocket) -> io::Result<u32> {
    Ok(if socket.local_addr()?.is_ipv4() { sockopt::ip_mtu(socket)? } else { sockopt::ipv6_mtu(socket)? })
}

/// Bounds the bytes that wait in a TCP socket without having been sent.
pub fn limit_unsent(socket: &socket2::Socket, bytes: u32) -> io::Result<()> {
    socket.set_tcp_notsent_lowat(bytes)
}

/// Ends a TCP connection whose peer takes nothing for this long.
pub fn limit_stall(socket: &socket2::Socket, timeout: Duration) -> io::Result<()> {
    socket.set_tcp_user_timeout(Some(timeout))
}

/// Lets a socket bind an IPv4 address that the host does not have yet.
pub fn allow_absent_address(socket: &socket2::Socket) -> io::Result<()> {
    socket.set_freebind_v4(true)
}
