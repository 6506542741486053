//! The CA certificates that this host trusts.
//!
//! As in Go and OpenSSL, `SSL_CERT_FILE` replaces only the system's bundle and `SSL_CERT_DIR` only its directories, so
//! setting one of them for a private CA keeps the public ones. Files that cannot be read are skipped.
//! Either variable replaces the store of macOS and Windows.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use rustls::pki_types::CertificateDer;
use rustls_native_certs::load_certs_from_paths;
use serde::{Deserialize, Serialize};

use crate::verify::Roots;

/// Loading reads over a hundred files, which is too much for every request or health check.
const CACHE_TTL: Duration = Duration::from_secs(10);

/// Overrides for the places where the system keeps its CA certificates.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CaLocations {
    /// The value of `SSL_CERT_FILE`.
    pub file: Option<PathBuf>,
    /// The entries of `SSL_CERT_DIR`.
    pub dirs: Vec<PathBuf>,
}

impl CaLocations {
    pub(crate) fn from_variables(variable: impl Fn(&str) -> Option<String>) -> Self {
        // Absolute paths also work in a child process with another working directory.
        let absolute = |path: PathBuf| std::path::absolute(path).ok();
        Self {
            file: variable("SSL_CERT_FILE").map(PathBuf::from).and_then(absolute),
            dirs: std::env::split_paths(&variable("SSL_CERT_DIR").unwrap_or_default())
                .filter_map(absolute)
                .collect(),
        }
    }

    /// Reads the certificates. Blocks.
    #[must_use]
    pub fn load(&self) -> Vec<CertificateDer<'static>> {
        let file = self.file.clone().or_else(|| openssl_probe::probe().cert_file);
        let mut dirs = self.dirs.clone();
        if dirs.is_empty() {
            dirs.extend(openssl_probe::candidate_cert_dirs().map(Path::to_owned));
        }

        // The bundle is usually in the first directory, and one call for both reads it only once.
        let mut dirs = dirs.iter().map(PathBuf::as_path);
        let mut certificates = load_certs_from_paths(file.as_deref(), dirs.next()).certs;
        certificates.extend(dirs.flat_map(|dir| load_certs_from_paths(None, Some(dir)).certs));
        if os::net::HAS_CA_STORE {
            certificates.extend(rustls_native_certs::load_native_certs().certs);
        }
        certificates
    }
}

/// The system's CAs, loaded on first use.
#[derive(Debug, Default)]
pub(crate) struct SystemCas {
    pub(crate) locations: CaLocations,
    cache: Mutex<Option<(Instant, Arc<Roots>)>>,
}

impl SystemCas {
    pub(crate) fn new(locations: CaLocations) -> Self {
        Self { locations, cache: Mutex::default() }
    }

    pub(crate) fn roots(&self) -> Arc<Roots> {
        let mut cache = self.cache.lock();
        cache.take_if(|(loaded_at, _)| loaded_at.elapsed() > CACHE_TTL);

        let (_, roots) =
            cache.get_or_insert_with(|| (Instant::now(), Arc::new(Roots::new(self.locations.load()))));
        Arc::clone(roots)
    }
}
