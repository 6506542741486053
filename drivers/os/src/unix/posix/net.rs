//! Addresses of Unix sockets without `/proc`.

use std::fs::Permissions;
use std::io;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::os::unix::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use tempfile::TempDir;

use crate::net::split_if_long;
pub use crate::plain_sockets::{forbid_fragments, force_receive_buffer, limit_unsent, route_mtu};

/// A path of a Unix socket that is short enough for an address, as long as this lives.
#[derive(Debug)]
pub struct SocketPath {
    path: PathBuf,
    _folder: Option<TempDir>,
}

impl SocketPath {
    /// Leads a long path through a link in a private folder.
    pub fn new(path: &Path) -> io::Result<Self> {
        let Some((dir, name)) = split_if_long(path) else {
            return Ok(Self { path: path.to_owned(), _folder: None });
        };
        // The user's own temporary directory may be what makes the path long.
        let folder =
            tempfile::Builder::new().permissions(Permissions::from_mode(0o700)).tempdir_in("/tmp")?;
        let link = folder.path().join("dir");
        symlink(std::path::absolute(dir)?, &link)?;
        Ok(Self { path: link.join(name), _folder: Some(folder) })
    }
}

impl AsRef<Path> for SocketPath {
    fn as_ref(&self) -> &Path {
        &self.path
    }
}

/// Fails.
pub fn abstract_address(_name: &str) -> io::Result<SocketAddr> {
    Err(crate::needs_linux("an abstract socket"))
}

/// Fails.
pub fn limit_stall(_socket: &socket2::Socket, _timeout: Duration) -> io::Result<()> {
    Err(crate::needs_linux("a timeout for stalls"))
}

/// Fails.
pub fn allow_absent_address(_socket: &socket2::Socket) -> io::Result<()> {
    Err(crate::needs_linux("binding an absent address"))
}
