//! The certificates that an agent begins with: those that its configuration names, or those that it has kept.

use std::fs;
use std::path::Path;
use std::time::SystemTime;

use trust::CertificateError;
use trust::certificates::{self, everybodys_ca, issue};
use wire::{Credentials, CredentialsPart, Region, Role, with_causes};

use crate::{AgentConfig, ConfigError, TlsSection};

/// The reason that an agent has no certificates to begin with.
#[derive(Debug, thiserror::Error)]
pub enum CredentialsError {
    /// The configuration is wrong.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// The certificates or their files are.
    #[error(transparent)]
    Certificates(#[from] CertificateError),
}

impl AgentConfig {
    /// The certificates of an agent with this configuration. What comes along says how it gets those that it lacks; nothing does
    /// where the configuration names them.
    pub fn first_credentials(&self) -> Result<(Credentials, Option<trust::Start>), CredentialsError> {
        let region = Region::new(&self.region).map_err(|error| ConfigError::Invalid(error.to_string()))?;
        let role = if self.server.enabled { Role::Server } else { Role::Client };
        let with_regions = |credentials| certificates::with_regions(credentials, &self.tls.regions);
        if let Some(credentials) = of_agent(self, role, &region)? {
            return Ok((with_regions(credentials)?, None));
        }
        let data_dir = self.data_dir.as_deref().unwrap_or(Path::new(""));
        let (start, credentials) = trust::Start::read(data_dir, role, &region)?;
        Ok((with_regions(credentials)?, Some(start)))
    }

    /// The certificates of an agent with this configuration, as they are now.
    pub fn credentials(&self) -> Result<Credentials, CredentialsError> {
        Ok(self.first_credentials()?.0)
    }

    /// Warns if no authority of `tls.ca_file` has signed `tls.cert_file`. That is no error: other agents may trust more
    /// authorities than this one. Files that cannot be used, and expired certificates, have messages of their own.
    #[must_use]
    pub fn foreign_certificate_warning(&self, now: SystemTime) -> Option<String> {
        let tls = &self.tls;
        let authorities = fs::read_to_string(&tls.ca_file).ok()?;
        let is_signed = self.credentials().ok()?.are_vouched_for_by(&authorities, now);
        let has_expired = self.expiries().iter().any(|expiry| expiry.at <= now.into());
        (!is_signed && !has_expired).then(|| {
            format!(
                "tls.cert_file: {} is not signed by a CA of {}, or not valid yet: agents with that ca_file will \
                 refuse this one",
                tls.cert_file, tls.ca_file
            )
        })
    }
}

/// The certificates that a configuration names, or those of an authority that everybody knows; none of an agent without a
/// `tls` block, which finds its own: see `trust`.
fn of_agent(
    config: &AgentConfig,
    role: Role,
    region: &Region,
) -> Result<Option<Credentials>, CertificateError> {
    if config.has_certificates() {
        let read = |path: &str| {
            fs::read_to_string(path).map_err(|source| CertificateError::File { path: path.into(), source })
        };
        let tls = &config.tls;
        let (ca, cert, key) = (read(&tls.ca_file)?, read(&tls.cert_file)?, read(&tls.key_file)?);
        let credentials = Credentials::from_pem(&ca, &cert, &key).map_err(|error| in_file(tls, &error))?;
        if credentials.have_foreign_key() {
            let (key, cert) = (&tls.key_file, &tls.cert_file);
            return Err(CertificateError::Unusable(format!("{key} is not the key of {cert}")));
        }
        let identity = credentials.identity();
        if identity.role != role || identity.region != *region {
            let advice = if identity.region == *region {
                String::new()
            } else {
                format!(
                    "; if the certificate is right, add region = \"{}\" to the configuration",
                    identity.region
                )
            };
            return Err(CertificateError::Unusable(format!(
                "{} belongs to {}, this agent is {}{advice}",
                tls.cert_file,
                identity.dns_name(),
                role.dns_name(region)
            )));
        }
        return Ok(Some(credentials));
    }
    if config.tls.insecure { issue(&everybodys_ca()?, role, region).map(Some) } else { Ok(None) }
}

/// Adds the name of the file that an error is about.
fn in_file(tls: &TlsSection, error: &wire::CredentialsError) -> CertificateError {
    let part = if let wire::CredentialsError::Pem { what, .. } = error {
        *what
    } else {
        CredentialsPart::Certificate
    };
    let file = match part {
        CredentialsPart::Authorities => &tls.ca_file,
        CredentialsPart::Certificate => &tls.cert_file,
        CredentialsPart::Key => &tls.key_file,
    };
    CertificateError::Unusable(format!("{file}: {}", with_causes(error)))
}
