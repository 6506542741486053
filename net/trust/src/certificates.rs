//! Certificates of an agent's own making, and the files that hold certificates.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use wire::ca::{CaRequest, ClusterCa, LeafRequest};
use wire::{Credentials, Region, Role, with_causes};

use crate::each;
use crate::error::{CertificateError, certificate_error};

/// The file in which an agent of the first release without a `tls` block kept its self-made authority.
pub const OWN_CA: &str = "own-ca.pem";
pub(crate) const OWN_KEY: &str = "own-ca-key.pem";

/// Adds the authorities of other regions that a configuration names.
pub fn with_regions(
    mut credentials: Credentials,
    files: &BTreeMap<String, String>,
) -> Result<Credentials, CertificateError> {
    for (region, file) in files {
        let text = fs::read_to_string(file);
        let text = text.map_err(|source| CertificateError::File { path: file.into(), source })?;
        let region = Region::new(region).map_err(|error| CertificateError::Unusable(error.to_string()))?;
        credentials = credentials
            .trusting(region, &text)
            .map_err(|error| CertificateError::Unusable(format!("{file}: {}", with_causes(&error))))?;
    }
    Ok(credentials)
}

/// Days for which certificates of an agent's own making are valid: it may run for as long as its authority lasts.
pub(crate) const OWN_DAYS: u32 = 1_825;

/// A certificate of an authority, for this process only.
pub fn issue(ca: &ClusterCa, role: Role, region: &Region) -> Result<Credentials, CertificateError> {
    let request = LeafRequest { days: OWN_DAYS, ..LeafRequest::new(role, region.clone()) };
    Credentials::issue(ca, &request, SystemTime::now()).map_err(certificate_error)
}

/// The authority among those of a PEM text that a key belongs to; the others stay in its text, behind it.
///
/// # Errors
/// The texts cannot be read, or nobody who trusts these authorities would take what the key signs.
pub fn authority_in(trusted: &str, key: &str, region: &Region) -> Result<ClusterCa, String> {
    let all: Vec<String> = each(trusted).collect();
    for own in &all {
        let others: String = all.iter().filter(|other| *other != own).map(String::as_str).collect();
        let ca = ClusterCa::load(&format!("{own}{others}"), key).map_err(|error| with_causes(&error))?;
        // Loading does not compare key and certificate.
        if issue(&ca, Role::Server, region).is_ok_and(|one| one.are_vouched_for_by(own, SystemTime::now())) {
            return Ok(ca);
        }
    }
    Err("the key belongs to none of these CAs, or to one that has expired".to_owned())
}

/// A new authority that lives in memory.
pub fn new_ca() -> Result<ClusterCa, CertificateError> {
    ClusterCa::create(&CaRequest::default(), SystemTime::now()).map_err(certificate_error)
}

/// The authority of agents with `tls { insecure = true }`. Its key is part of this program, so it proves nothing; it lets
/// agents that nobody gave certificates speak the same protocols as all others.
pub fn everybodys_ca() -> Result<ClusterCa, CertificateError> {
    ClusterCa::load(include_str!("insecure/ca.pem"), include_str!("insecure/ca-key.pem"))
        .map_err(certificate_error)
}

/// Writes a file that only its owner may read, whole or not at all: half of one would keep the next agent from starting.
pub(crate) fn write_secret(path: &Path, text: &str) -> Result<(), CertificateError> {
    replace_file(path, text, 0o600)
}

/// A failure to read or replace a file.
#[derive(Debug, thiserror::Error)]
pub enum FileError {
    #[error("cannot read {}", path.display())]
    Read { path: PathBuf, source: std::io::Error },
    #[error("cannot write {}", path.display())]
    Write { path: PathBuf, source: std::io::Error },
}

/// For callers whose errors are sentences for the operator.
impl From<FileError> for String {
    fn from(error: FileError) -> Self {
        with_causes(&error)
    }
}

/// Replaces the text of a file, whole or not at all. Its mode, its owner and links to it stay.
pub fn overwrite(path: &Path, text: &str) -> Result<(), FileError> {
    let failed = |source| FileError::Write { path: path.to_owned(), source };
    let real = fs::canonicalize(path).map_err(failed)?;
    let before = fs::metadata(&real).map_err(failed)?;
    files::write_atomic(&real, text, os::fs::mode(&before)).map_err(failed)?;
    // Only root can give a file away; whoever else has written it can read it.
    let _ = os::fs::copy_owner(&before, &real);
    Ok(())
}

/// Reads a text file.
pub fn read_text(path: &Path) -> Result<String, FileError> {
    fs::read_to_string(path).map_err(|source| FileError::Read { path: path.to_owned(), source })
}

/// Writes a file whole or not at all.
pub fn replace_file(path: &Path, text: &str, mode: u32) -> Result<(), CertificateError> {
    files::write_atomic(path, text, mode)
        .map_err(|source| CertificateError::File { path: path.to_owned(), source })
}
