//! TLS settings of the client.
//!
//! Purpose: turn files into settings for `https://` and into credentials for `quic://`.
//! Limits: PEM files only. Without a CA of one's own, the system's CAs are trusted for `https://`.

use std::path::{Path, PathBuf};

use connector::{Tls, TlsError, Trust};

/// Files and switches for TLS.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TlsFiles {
    /// CA certificate that agents are verified with.
    pub ca_cert: Option<PathBuf>,
    /// Directory of CA certificates; used when there is no `ca_cert`.
    pub ca_path: Option<PathBuf>,
    /// Own certificate.
    pub client_cert: Option<PathBuf>,
    /// Key of the own certificate.
    pub client_key: Option<PathBuf>,
    /// Name to expect in the agent's certificate instead of the host's.
    pub server_name: Option<String>,
    /// Accepts any certificate of an agent. Not possible over QUIC.
    pub skip_verify: bool,
}

/// An error in the TLS settings.
#[derive(Debug, thiserror::Error)]
pub enum TlsSetupError {
    /// A file cannot be read or used.
    #[error(transparent)]
    File(#[from] TlsError),
    /// A certificate without its key, or the other way round.
    #[error("a client certificate needs its key: give both -client-cert and -client-key")]
    HalfPair,
    /// QUIC needs a certificate on both sides.
    #[error("quic:// needs a CA certificate, a client certificate and its key; {missing} is missing")]
    QuicNeeds {
        /// The missing setting.
        missing: &'static str,
    },
    /// QUIC cannot skip verification.
    #[error("quic:// always verifies the agent; -tls-skip-verify does not apply to it")]
    QuicVerifies,
    /// Certificate and key do not fit.
    #[error("cannot use the TLS files: {0}")]
    Unusable(String),
}

impl TlsFiles {
    /// Returns the settings for `https://`.
    pub(super) fn https(&self) -> Result<Tls, TlsSetupError> {
        if self.client_cert.is_some() != self.client_key.is_some() {
            return Err(TlsSetupError::HalfPair);
        }
        Ok(Tls {
            server_name: self.server_name.clone(),
            trust: Trust::new(!self.skip_verify, self.ca_cert.clone().or_else(|| self.ca_path.clone())),
            identity: self.client_cert.clone().zip(self.client_key.clone()),
        })
    }

    /// Reads the three PEM texts that QUIC needs.
    pub fn quic(&self) -> Result<wire::Credentials, TlsSetupError> {
        if self.skip_verify {
            return Err(TlsSetupError::QuicVerifies);
        }
        let needed = |file: &Option<PathBuf>, missing: &'static str| {
            file.clone().ok_or(TlsSetupError::QuicNeeds { missing })
        };
        let ca = text("CA certificate", &needed(&self.ca_cert, "the CA certificate (-ca-cert)")?)?;
        let cert = text("client certificate", &needed(&self.client_cert, "the certificate (-client-cert)")?)?;
        let key = text("client key", &needed(&self.client_key, "the key (-client-key)")?)?;
        wire::Credentials::from_pem(&ca, &cert, &key).map_err(|error| {
            let cause = std::error::Error::source(&error).map(|cause| format!(": {cause}"));
            TlsSetupError::Unusable(format!("{error}{}", cause.unwrap_or_default()))
        })
    }
}

fn text(what: &'static str, path: &Path) -> Result<String, TlsError> {
    std::fs::read_to_string(path).map_err(|source| TlsError::Read { what, path: path.to_owned(), source })
}
