//! The error of certificates and their files.

use std::path::PathBuf;

use wire::with_causes;

/// A failure to make, read or keep certificates.
#[derive(Debug, thiserror::Error)]
pub enum CertificateError {
    /// Certificates cannot be used.
    #[error("cannot use the certificates: {0}")]
    Unusable(String),
    /// The membership record cannot be parsed.
    #[error("{} is damaged (remove it to have this agent join its region like a new host)", path.display())]
    DamagedMembership {
        /// The file.
        path: PathBuf,
        /// The cause.
        source: serde_json::Error,
    },
    /// A file cannot be read or written.
    #[error("cannot use {}", path.display())]
    File {
        /// The file.
        path: PathBuf,
        /// The cause.
        source: std::io::Error,
    },
}

/// Reports an error, with its causes, as the reason that certificates cannot be used.
pub fn certificate_error(error: impl std::error::Error + 'static) -> CertificateError {
    CertificateError::Unusable(with_causes(&error))
}
