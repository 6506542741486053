//! The certificates of an agent whose configuration says which, and what it takes to make some.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::time::SystemTime;

use wire::ca::{CaRequest, ClusterCa, LeafRequest};
use wire::{Credentials, Region, Role, with_causes};

use crate::config::AgentConfig;
use crate::error::AgentError;
use crate::trust;

/// The file in which an agent of the first release without a `tls` block kept its self-made authority.
pub(crate) const OWN_CA: &str = "own-ca.pem";
pub(crate) const OWN_KEY: &str = "own-ca-key.pem";

/// The certificates that a configuration names, or those of an authority that everybody knows; none of an agent without a
/// `tls` block, which finds its own: see `trust`.
pub(crate) fn of_agent(
    config: &AgentConfig,
    role: Role,
    region: &Region,
) -> Result<Option<Credentials>, AgentError> {
    if config.has_certificates() {
        let read = |path: &str| {
            fs::read_to_string(path).map_err(|source| AgentError::File { path: path.into(), source })
        };
        let tls = &config.tls;
        let (ca, cert, key) = (read(&tls.ca_file)?, read(&tls.cert_file)?, read(&tls.key_file)?);
        let credentials = Credentials::from_pem(&ca, &cert, &key).map_err(certificate_error)?;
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
            return Err(AgentError::Certificates(format!(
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

/// Adds the authorities of other regions that a configuration names.
pub(crate) fn with_regions(
    mut credentials: Credentials,
    files: &BTreeMap<String, String>,
) -> Result<Credentials, AgentError> {
    for (region, file) in files {
        let text = fs::read_to_string(file);
        let text = text.map_err(|source| AgentError::File { path: file.into(), source })?;
        let region = Region::new(region).map_err(|error| AgentError::Certificates(error.to_string()))?;
        credentials = credentials.trusting(region, &text).map_err(certificate_error)?;
    }
    Ok(credentials)
}

/// Days for which certificates of an agent's own making are valid: it may run for as long as its authority lasts.
pub(crate) const OWN_DAYS: u32 = 1_825;

/// A certificate of an authority, for this process only.
pub(crate) fn issue(ca: &ClusterCa, role: Role, region: &Region) -> Result<Credentials, AgentError> {
    let request = LeafRequest { days: OWN_DAYS, ..LeafRequest::new(role, region.clone()) };
    Credentials::issue(ca, &request, SystemTime::now()).map_err(certificate_error)
}

/// The authority among those of a PEM text that a key belongs to; the others stay in its text, behind it.
///
/// # Errors
/// The texts cannot be read, or nobody who trusts these authorities would take what the key signs.
pub fn authority_in(trusted: &str, key: &str, region: &Region) -> Result<ClusterCa, String> {
    let all: Vec<String> = trust::each(trusted).collect();
    for own in &all {
        let others: String = all.iter().filter(|other| *other != own).map(String::as_str).collect();
        let ca = ClusterCa::load(&format!("{own}{others}"), key).map_err(|error| with_causes(&error))?;
        // Loading does not compare key and certificate.
        if issue(&ca, Role::Server, region).is_ok_and(|one| one.are_vouched_for_by(own, SystemTime::now())) {
            return Ok(ca);
        }
    }
    Err("the key belongs to none of these authorities, or to one that has expired".to_owned())
}

/// A new authority that lives in memory.
pub(crate) fn new_ca() -> Result<ClusterCa, AgentError> {
    ClusterCa::create(&CaRequest::default(), SystemTime::now()).map_err(certificate_error)
}

/// The authority of agents with `tls { insecure = true }`. Its key is part of this program, so it proves nothing; it lets
/// agents that nobody gave certificates speak the same protocols as all others.
pub(crate) fn everybodys_ca() -> Result<ClusterCa, AgentError> {
    ClusterCa::load(include_str!("insecure/ca.pem"), include_str!("insecure/ca-key.pem"))
        .map_err(certificate_error)
}

/// Writes a file that only its owner may read, whole or not at all: half of one would keep the next agent from starting.
pub(crate) fn write_secret(path: &Path, text: &str) -> Result<(), AgentError> {
    replace_file(path, text, 0o600)
}

/// Replaces the text of a file, whole or not at all. Its mode, its owner and links to it stay.
pub(crate) fn overwrite(path: &Path, text: &str) -> Result<(), String> {
    use std::os::unix::fs::MetadataExt as _;
    let failed = |error: std::io::Error| format!("cannot write {}: {error}", path.display());
    let real = fs::canonicalize(path).map_err(failed)?;
    let before = fs::metadata(&real).map_err(failed)?;
    replace_file(&real, text, before.mode()).map_err(|error| with_causes(&error))?;
    // Only root can give a file away; whoever else has written it can read it.
    let _ = std::os::unix::fs::chown(&real, Some(before.uid()), Some(before.gid()));
    Ok(())
}

/// Reads a text file.
pub(crate) fn read_text(path: &Path) -> Result<String, String> {
    fs::read_to_string(path).map_err(|error| format!("cannot read {}: {error}", path.display()))
}

/// Writes a file whole or not at all.
pub(crate) fn replace_file(path: &Path, text: &str, mode: u32) -> Result<(), AgentError> {
    use std::io::Write as _;
    use std::os::unix::fs::OpenOptionsExt as _;
    let mut new = path.as_os_str().to_owned();
    new.push(".new");
    let write = || {
        let mut file =
            fs::OpenOptions::new().write(true).create(true).truncate(true).mode(mode).open(&new)?;
        file.write_all(text.as_bytes())?;
        file.sync_all()?;
        fs::rename(&new, path)
    };
    write().map_err(|source| AgentError::File { path: path.to_owned(), source })
}

pub(crate) fn certificate_error(error: impl std::error::Error + 'static) -> AgentError {
    AgentError::Certificates(with_causes(&error))
}
