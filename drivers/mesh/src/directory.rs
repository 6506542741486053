//! The directory through which an agent runs a proxy.

use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::{fs, io};

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::config::{Credentials, ProxyConfig, Routes};

pub(crate) const CONFIG_FILE: &str = "proxy.json";
pub(crate) const ROUTES_FILE: &str = "routes.json";
pub(crate) const CREDENTIALS_FILE: &str = "credentials.json";
/// Made by the proxy once it has its ports.
pub(crate) const READY_FILE: &str = "ready";

/// The agent's side of a proxy. Its parent must be private, since the files are readable by the proxy's user.
///
/// Every method blocks, and fails if a file cannot be written.
#[derive(Debug, Clone)]
pub struct Directory(PathBuf);

#[expect(clippy::missing_errors_doc, reason = "the type says it for all methods")]
impl Directory {
    /// Names the directory.
    #[must_use]
    pub const fn new(path: PathBuf) -> Self {
        Self(path)
    }

    /// Returns its path, which is the proxy's argument.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.0
    }

    /// Makes the directory for the next start of a proxy with this configuration.
    pub fn prepare(&self, config: &ProxyConfig) -> io::Result<()> {
        fs::create_dir_all(&self.0)?;
        fs::set_permissions(&self.0, fs::Permissions::from_mode(0o755))?;
        files::remove(&self.0.join(READY_FILE))?;
        self.write(CONFIG_FILE, config)
    }

    /// Whether the proxy has its ports.
    #[must_use]
    pub fn is_ready(&self) -> bool {
        self.0.join(READY_FILE).exists()
    }

    /// Replaces the routes.
    pub fn write_routes(&self, routes: &Routes) -> io::Result<()> {
        self.write(ROUTES_FILE, routes)
    }

    /// Replaces the credentials.
    pub fn write_credentials(&self, credentials: &Credentials) -> io::Result<()> {
        self.write(CREDENTIALS_FILE, credentials)
    }

    /// Returns the routes, if there are any.
    #[must_use]
    pub fn routes(&self) -> Option<Routes> {
        parse(&fs::read(self.0.join(ROUTES_FILE)).ok()?).ok()
    }

    /// Returns the credentials, if there are any.
    #[must_use]
    pub fn credentials(&self) -> Option<Credentials> {
        parse(&fs::read(self.0.join(CREDENTIALS_FILE)).ok()?).ok()
    }

    /// Removes the directory. One that is not there is fine.
    pub fn remove(&self) -> io::Result<()> {
        match fs::remove_dir_all(&self.0) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            other => other,
        }
    }

    fn write(&self, name: &str, content: &impl Serialize) -> io::Result<()> {
        let path = self.0.join(name);
        files::write_atomic_unsynced(&path, serde_json::to_vec(content)?, 0o644)?;
        // The agent's umask must not hide it from the proxy.
        fs::set_permissions(&path, fs::Permissions::from_mode(0o644))
    }
}

pub(crate) fn parse<T: DeserializeOwned>(bytes: &[u8]) -> io::Result<T> {
    Ok(serde_json::from_slice(bytes)?)
}
