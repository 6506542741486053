//! The files of a `tls` block, and what another agent can have written into them.
//!
//! Purpose: only the holder of the key of an authority that this agent trusts can make it trust another one. Neither the
//! certificate of a server nor an ACL token is enough.
//! Limits: key, role and region of the agent never change.

use std::path::Path;
use std::time::SystemTime;

use agent_config::TlsSection;
use http_api::ApiError;
use trust::authority_folder::{is_link_to, with_chain};
use trust::certificates::{FileError, overwrite, read_text};
use trust::each;
use wire::ca::CertInfo;
use wire::{Credentials, CredentialsError};

/// A reason why the files cannot be read, or cannot take a new certificate or CA.
#[derive(Debug, thiserror::Error)]
pub(crate) enum TlsFilesError {
    #[error(transparent)]
    File(#[from] FileError),
    #[error(transparent)]
    Invalid(#[from] CredentialsError),
    #[error("it is for another key, role or region")]
    OtherIdentity,
    #[error("no CA in tls.ca_file has signed it")]
    UntrustedCertificate,
    #[error("no CA has vouched for a new one")]
    MissingLink,
    #[error("no CA in tls.ca_file has vouched for the new one")]
    UntrustedCa,
    #[error("the new CA has not signed the certificate")]
    NotSignedByNewCa,
    #[error("tls.ca_file holds a CA that the servers do not know")]
    WouldDropCa,
    /// An agent that signs certificates itself does not follow others.
    #[error(
        "it has a CA's key itself: copy ca-link.pem, ca.pem and ca-key.pem there from the server that has the new ones"
    )]
    HasCaKey,
}

impl From<TlsFilesError> for ApiError {
    fn from(error: TlsFilesError) -> Self {
        Self::internal(wire::with_causes(&error))
    }
}

/// The contents of the files.
pub(crate) struct Files {
    ca: String,
    cert: String,
    key: String,
}

impl Files {
    pub(crate) fn read(tls: &TlsSection) -> Result<Self, TlsFilesError> {
        let read = |path: &str| read_text(Path::new(path));
        Ok(Self { ca: read(&tls.ca_file)?, cert: read(&tls.cert_file)?, key: read(&tls.key_file)? })
    }

    /// The certificates of the trusted authorities, PEM, without anything else that their file holds.
    pub(crate) fn authorities(&self) -> String {
        each(&self.ca).collect()
    }

    /// Whether the agent's certificate is of its first authority, and that one came by `tls ca rotate`.
    pub(crate) fn has_moved(&self) -> bool {
        each(&self.cert).nth(1).is_some_and(|link| is_link_to(&link, &self.ca))
    }

    /// Whether these authorities are the agent's without the one that it has moved away from.
    pub(crate) fn is_finished_by(&self, authorities: &str) -> bool {
        self.has_moved()
            && each(&self.ca).count() == 2
            && each(&self.ca).next().as_deref() == Some(authorities)
    }

    fn is_vouched_for(&self, chain: &str, authorities: &str) -> bool {
        let credentials = Credentials::from_pem(authorities, chain, &self.key);
        credentials.is_ok_and(|own| own.are_vouched_for_by(authorities, SystemTime::now()))
    }

    /// Checks a new certificate, and the authorities that are to be trusted with it.
    pub(crate) fn check(&self, chain: &str, wanted: Option<&str>) -> Result<(), TlsFilesError> {
        let load = |chain: &str| Credentials::from_pem(&self.ca, chain, &self.key);
        if load(chain)?.identity() != load(&self.cert)?.identity() {
            return Err(TlsFilesError::OtherIdentity);
        }
        if !self.is_vouched_for(chain, &self.ca) {
            return Err(TlsFilesError::UntrustedCertificate);
        }
        let Some(wanted) = wanted else { return Ok(()) };
        let (chain, wanted): (Vec<String>, Vec<String>) = (each(chain).collect(), each(wanted).collect());
        let ([own, link], Some((first, others))) = (chain.as_slice(), wanted.split_first()) else {
            return Err(TlsFilesError::MissingLink);
        };
        let trusted: Vec<String> = each(&self.ca).collect();
        // If the certificate counts with the link and not without it, a trusted authority has signed the link.
        let is_vouched = is_link_to(link, first) && !self.is_vouched_for(own, &self.ca);
        if !(is_vouched || trusted.contains(first)) || !others.iter().all(|one| trusted.contains(one)) {
            return Err(TlsFilesError::UntrustedCa);
        }
        if !self.is_vouched_for(own, first) {
            return Err(TlsFilesError::NotSignedByNewCa);
        }
        if !trusted.iter().all(|one| wanted.contains(one) || self.has_left(one)) {
            return Err(TlsFilesError::WouldDropCa);
        }
        Ok(())
    }

    /// Whether the agent has moved away from an authority before.
    fn has_left(&self, authority: &str) -> bool {
        let link = each(&self.cert).nth(1).and_then(|link| CertInfo::from_pem(&link).ok());
        self.has_moved() && link.is_some_and(|link| link.issuer_common_name == trust::name_of(authority))
    }

    /// Writes the authorities that are trusted from now on.
    pub(crate) fn trust(&self, tls: &TlsSection, authorities: &str) -> Result<(), TlsFilesError> {
        let authorities: String = each(authorities).collect();
        if authorities == self.authorities() {
            return Ok(());
        }
        if !tls.ca_key_file.is_empty() || self.ca.contains("PRIVATE KEY") {
            return Err(TlsFilesError::HasCaKey);
        }
        Ok(overwrite(Path::new(&tls.ca_file), &authorities)?)
    }

    /// Writes the certificate that is shown from now on.
    pub(crate) fn show(&self, tls: &TlsSection, chain: &str) -> Result<(), TlsFilesError> {
        Ok(overwrite(Path::new(&tls.cert_file), &with_chain(&self.cert, chain))?)
    }
}

#[cfg(test)]
mod tests {
    use trust::certificates::new_ca;
    use wire::ca::{ClusterCa, LeafRequest, Presented};
    use wire::{Region, Role};

    use super::*;

    #[test]
    fn only_the_key_of_a_trusted_authority_brings_in_a_new_one() {
        let [old, new, foreign] = [(); 3].map(|()| new_ca().unwrap());
        let now = SystemTime::now();
        let request = LeafRequest::new(Role::Client, Region::new("eu").unwrap());
        let pair = old.issue(&request, now).unwrap();
        let signed = |by: &ClusterCa| by.renew(&Presented::own(&pair.cert_pem).unwrap(), 365, now).unwrap();
        let link = |by: &ClusterCa, to: &ClusterCa| by.vouch_for(to, now).unwrap();
        let files =
            Files { ca: old.cert_pem().to_owned(), cert: pair.cert_pem.clone(), key: pair.key_pem.clone() };
        let takes = |chain: [String; 2], wanted: &[&ClusterCa]| {
            let wanted: String = wanted.iter().map(|one| one.cert_pem()).collect();
            files.check(&chain.concat(), Some(&wanted)).is_ok()
        };
        assert!(takes([signed(&new), link(&old, &new)], &[&new, &old]));
        assert!(!takes([signed(&new), link(&old, &new)], &[&new, &old, &foreign]));
        assert!(!takes([signed(&new), link(&old, &new)], &[&foreign, &old]));
        assert!(!takes([signed(&new), link(&old, &new)], &[&new]), "others still need the old one");
        assert!(!takes([signed(&foreign), link(&new, &foreign)], &[&foreign, &old]));
        assert!(!takes([signed(&old), link(&new, &foreign)], &[&foreign, &old]));
        let for_another_key = old.issue(&request, now).unwrap().cert_pem;
        assert!(matches!(
            files.check(&for_another_key, None),
            Err(TlsFilesError::Invalid(_) | TlsFilesError::OtherIdentity)
        ));
    }
}
