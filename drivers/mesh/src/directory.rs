//! The directory through which an agent runs a proxy.

use std::path::{Path, PathBuf};
use std::{fs, io};

use crate::config::{Credentials, ProxyConfig, Routes};

pub(crate) const CONFIG_FILE: &str = "proxy.json";
pub(crate) const ROUTES_FILE: &str = "routes.json";
pub(crate) const CREDENTIALS_FILE: &str = "credentials.json";

/// The agent's side of a proxy.
///
/// Every method blocks, and fails if a file cannot be written.
#[derive(Debug, Clone)]
pub struct Directory(dataplane::Directory);

#[expect(clippy::missing_errors_doc, reason = "the type says it for all methods")]
impl Directory {
    /// Names the directory.
    #[must_use]
    pub const fn new(path: PathBuf) -> Self {
        Self(dataplane::Directory::new(path))
    }

    /// Returns its path, which is the proxy's argument.
    #[must_use]
    pub fn path(&self) -> &Path {
        self.0.path()
    }

    /// Makes the directory for the next start of a proxy with this configuration.
    pub fn prepare(&self, config: &ProxyConfig) -> io::Result<()> {
        self.0.create()?;
        self.0.reset()?;
        self.0.write(CONFIG_FILE, config)
    }

    /// Whether the proxy has its ports.
    #[must_use]
    pub fn is_ready(&self) -> bool {
        self.0.is_ready()
    }

    /// Replaces the routes.
    pub fn write_routes(&self, routes: &Routes) -> io::Result<()> {
        self.0.write(ROUTES_FILE, routes)
    }

    /// Replaces the credentials.
    pub fn write_credentials(&self, credentials: &Credentials) -> io::Result<()> {
        self.0.write(CREDENTIALS_FILE, credentials)
    }

    /// Returns the routes, if there are any.
    #[must_use]
    pub fn routes(&self) -> Option<Routes> {
        self.0.read(ROUTES_FILE)
    }

    /// Returns the credentials, if there are any.
    #[must_use]
    pub fn credentials(&self) -> Option<Credentials> {
        self.0.read(CREDENTIALS_FILE)
    }

    /// Returns the proxy's counters.
    #[must_use]
    pub fn counts(&self) -> Option<dataplane::Counts> {
        self.0.counts()
    }

    /// Removes the directory. One that is not there is fine.
    pub fn remove(&self) -> io::Result<()> {
        match fs::remove_dir_all(self.path()) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            other => other,
        }
    }
}
