//! Membership record of an agent: the authority, its own certificate and key.

use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};
use std::{fs, io};

use pki::admission::{RequestedRole, is_bound};
use serde::{Deserialize, Serialize};
use wire::ca::CertInfo;
use wire::{Credentials, Region, Role};

use crate::certificates::{issue, new_ca, write_secret};
use crate::error::{CertificateError, certificate_error};

/// Its file in the data directory.
pub(crate) const FILE: &str = "region.json";

/// The certificates and key that an agent keeps as a member of its region.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Membership {
    /// Certificates of the authorities that it trusts, PEM. The one that signs comes first.
    pub(crate) authority: String,
    /// The agent's own certificate, PEM; those behind it tell who has yet to hear of a new authority why to trust it.
    pub(crate) certificate: String,
    /// Its key, PEM.
    pub(crate) key: String,
}

/// The certificates of a PEM text one by one.
pub fn each(text: &str) -> impl Iterator<Item = String> {
    const BEGIN: &str = "-----BEGIN CERTIFICATE-----";
    const END: &str = "-----END CERTIFICATE-----";
    let whole = text.split_inclusive(END).filter(|part| part.ends_with(END));
    whole.filter_map(|part| Some(part[part.find(BEGIN)?..].to_owned() + "\n"))
}

/// Says which authority a certificate is of.
pub fn fingerprint(authority: &str) -> String {
    CertInfo::from_pem(authority).map_or_else(|_| "unreadable".to_owned(), |info| info.fingerprint)
}

/// The file in a data directory.
pub fn record(data_dir: &Path) -> PathBuf {
    data_dir.join(FILE)
}

/// The agent's own certificate and that of its authority, PEM, in what such a file holds.
pub fn recorded_certificates(text: &str) -> Option<(String, String)> {
    let kept: Membership = serde_json::from_str(text).ok()?;
    Some((kept.certificate, kept.authority))
}

const fn wanted(role: Role) -> RequestedRole {
    match role {
        Role::Server => RequestedRole::Server,
        Role::Client | Role::Cli => RequestedRole::Client,
    }
}

impl Membership {
    /// Reads what is kept; none if the agent has never belonged to a region.
    fn load(data_dir: &Path) -> Result<Option<Self>, CertificateError> {
        let path = data_dir.join(FILE);
        match fs::read(&path) {
            Ok(text) => serde_json::from_slice(&text)
                .map(Some)
                .map_err(|source| CertificateError::DamagedMembership { path, source }),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(source) => Err(CertificateError::File { path, source }),
        }
    }

    pub(crate) fn save(&self, data_dir: &Path) -> Result<(), CertificateError> {
        let path = data_dir.join(FILE);
        let text = serde_json::to_string_pretty(self);
        let text =
            text.map_err(|error| CertificateError::File { path: path.clone(), source: error.into() })?;
        write_secret(&path, &text)
    }

    pub(crate) fn credentials(&self) -> Result<Credentials, CertificateError> {
        Credentials::from_pem(&self.authority, &self.certificate, &self.key).map_err(certificate_error)
    }

    pub(crate) fn is_valid(&self) -> bool {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
        CertInfo::from_pem(&self.certificate).is_ok_and(|info| info.not_after_s > now.try_into().unwrap_or(0))
    }
}

/// The initial state of an agent without a `tls` block.
pub struct Start {
    kept: Option<Membership>,
    is_complete: bool,
}

impl Start {
    /// Reads what the data directory has, and returns the certificate to begin with. One that no other agent knows stands in for
    /// what is missing, has expired, or is for another role or region.
    pub fn read(
        data_dir: &Path,
        role: Role,
        region: &Region,
    ) -> Result<(Self, Credentials), CertificateError> {
        let kept = Membership::load(data_dir)?;
        if let Some(membership) = kept.as_ref().filter(|kept| kept.is_valid()) {
            let credentials = membership.credentials()?;
            if (credentials.identity().role, &credentials.identity().region) == (role, region) {
                return Ok((Self { kept, is_complete: true }, credentials));
            }
        }
        Ok((Self { kept, is_complete: false }, issue(&new_ca()?, role, region)?.provisional()))
    }

    /// Whether other agents know the certificate.
    pub fn is_complete(&self) -> bool {
        self.is_complete
    }

    /// Returns the stored membership if it binds the agent to the first authority that it saw.
    pub(crate) fn bond(&self, role: Role, region: &Region) -> Option<Membership> {
        let kept = self.kept.as_ref()?;
        // One that cannot be read says nothing of a change.
        let is_bound = kept.credentials().map_or(true, |credentials| {
            let was = credentials.identity();
            is_bound(wanted(was.role), wanted(role), was.region == *region)
        });
        is_bound.then(|| kept.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_record_is_reported_as_damaged() {
        let dir = tempfile::tempdir().unwrap();
        fs::write(record(dir.path()), "").unwrap();
        assert!(matches!(Membership::load(dir.path()), Err(CertificateError::DamagedMembership { .. })));
    }
}
