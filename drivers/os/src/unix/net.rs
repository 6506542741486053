//! Sockets and their options. Errors are the system's.

use std::io;
use std::os::unix::net::UnixDatagram;
use std::path::{Path, PathBuf};

pub use super::backend::net::{
    SocketPath, abstract_address, allow_absent_address, forbid_fragments, force_receive_buffer, limit_stall,
    limit_unsent, route_mtu,
};

/// Whether quinn's own UDP socket is used, with its batches and offloads.
pub const HAS_UDP_OFFLOAD: bool = true;
/// Whether trusted CAs are in a store of the system rather than in files.
pub const HAS_CA_STORE: bool = cfg!(target_os = "macos");

/// Connects to a Unix socket, however long its path is.
pub async fn connect_local(path: &Path) -> io::Result<tokio::net::UnixStream> {
    let short = SocketPath::new(path)?;
    tokio::net::UnixStream::connect(&short).await
}

/// A sender of datagrams to a Unix socket, which never blocks.
#[derive(Debug)]
pub struct LocalSender {
    socket: UnixDatagram,
    path: PathBuf,
}

impl LocalSender {
    /// Fails unless somebody listens there now.
    pub fn connect(path: &Path) -> io::Result<Self> {
        UnixDatagram::unbound()?.connect(path)?;
        let socket = UnixDatagram::unbound()?;
        socket.set_nonblocking(true)?;
        Ok(Self { socket, path: path.to_owned() })
    }

    /// Sends by the path, at which a daemon that was restarted has a new socket.
    pub fn send(&self, bytes: &[u8]) -> io::Result<()> {
        self.socket.send_to(bytes, &self.path).map(drop)
    }
}

/// Returns the directory and name of a socket whose path is too long for an address. macOS has room for 103 bytes.
pub(super) fn split_if_long(path: &Path) -> Option<(&Path, &std::ffi::OsStr)> {
    let most = if crate::IS_LINUX { 107 } else { 103 };
    path.parent().zip(path.file_name()).filter(|_| path.as_os_str().len() > most)
}

#[cfg(test)]
mod tests {
    use std::os::unix::net::{UnixListener, UnixStream};

    use super::*;

    #[test]
    fn a_socket_works_below_a_long_path() {
        let dir = tempfile::tempdir().unwrap();
        let deep = dir.path().join("d".repeat(200));
        std::fs::create_dir(&deep).unwrap();
        let path = deep.join("socket");

        let _listener = UnixListener::bind(SocketPath::new(&path).unwrap()).unwrap();
        assert!(path.exists());
        UnixStream::connect(SocketPath::new(&path).unwrap()).unwrap();
    }
}
