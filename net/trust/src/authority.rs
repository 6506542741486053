//! The authority of a region, as its servers keep it, and its way to the next one.
//!
//! Limits: what a step means, `pki::rollover` decides; at most [`LINKS`] authorities before this one are remembered, by whose
//! word agents that were away that long come back.

use std::fs;
use std::path::Path;
use std::time::SystemTime;

use keyring::Keyring;
use pki::rollover::{self, Authorities, Holding, Stage, Step};
use primitives::Timestamp;
use serde::{Deserialize, Serialize};
use wire::ca::{CertInfo, ClusterCa, LeafRequest, PemPair, Presented};
use wire::{Region, Role, with_causes};

use crate::certificates::{OWN_CA, OWN_KEY, new_ca};
use crate::each;
use crate::error::{CertificateError, certificate_error};

/// Changes of authority that an agent may have missed.
const LINKS: usize = 3;

/// The form in which the authority is stored in the keyring, which seals it.
#[derive(Serialize, Deserialize)]
struct Stored {
    certificate: String,
    key: String,
    #[serde(default)]
    stage: Stage,
    #[serde(default)]
    other: Option<Other>,
    #[serde(default)]
    links: Vec<String>,
    #[serde(default)]
    revision: u64,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    needs_backup: bool,
}

/// The authority that is trusted besides.
#[derive(Clone, Serialize, Deserialize)]
struct Other {
    certificate: String,
    /// Its key, while it has yet to sign.
    #[serde(default)]
    key: String,
}

/// The authority of a region.
pub struct Authority {
    signs: ClusterCa,
    stage: Stage,
    other: Option<Other>,
    /// Certificates by which each authority was vouched for by the one before, the last one first.
    links: Vec<String>,
    /// Each change has a higher one.
    pub revision: u64,
    /// Whether a rotation has ended, and no snapshot with keys was saved since.
    pub needs_backup: bool,
}

fn unusable(error: &(dyn std::error::Error + 'static)) -> CertificateError {
    CertificateError::Unusable(format!("the CA of the region: {}", with_causes(error)))
}

/// By what authorities are told apart.
pub fn name_of(certificate: &str) -> String {
    CertInfo::from_pem(certificate).map(|info| info.common_name).unwrap_or_default()
}

/// Returns the facts that a certificate shows about its holder.
pub fn holding(certificate: &CertInfo, trusts: &str) -> Holding {
    let at = |seconds: i64| Timestamp(seconds.saturating_mul(1_000_000_000));
    Holding {
        signed_by: certificate.issuer_common_name.clone(),
        begins: at(certificate.not_before_s),
        ends: at(certificate.not_after_s),
        trusts: each(trusts).map(|one| name_of(&one)).collect(),
    }
}

/// The authority that an agent of the first release made for itself. Its files stay, so that this release can be put back.
pub(crate) fn of_first_release(data_dir: &Path) -> Result<Option<Authority>, CertificateError> {
    let [cert, key] = [OWN_CA, OWN_KEY].map(|name| fs::read_to_string(data_dir.join(name)));
    match (cert, key) {
        (Ok(cert), Ok(key)) => {
            ClusterCa::load(&cert, &key).map(|ca| Some(Authority::new(ca))).map_err(certificate_error)
        }
        _ => Ok(None),
    }
}

impl Authority {
    /// One that is the first of its region.
    pub fn new(signs: ClusterCa) -> Self {
        Self {
            signs,
            stage: Stage::Settled,
            other: None,
            links: Vec::new(),
            revision: 0,
            needs_backup: false,
        }
    }

    /// One in files, with the certificate by which the one before has vouched for it, if there was one.
    pub fn linked(signs: ClusterCa, link: Option<String>) -> Self {
        Self { links: link.into_iter().collect(), ..Self::new(signs) }
    }

    /// Reads an authority as servers hand it to each other.
    pub fn read(text: &[u8]) -> Result<Self, CertificateError> {
        let stored: Stored = serde_json::from_slice(text).map_err(|error| unusable(&error))?;
        let Stored { certificate, key, stage, other, links, revision, needs_backup } = stored;
        let signs = ClusterCa::load(&certificate, &key).map_err(certificate_error)?;
        Ok(Self { signs, stage, other, links, revision, needs_backup })
    }

    /// The authority that a server holds, if any.
    pub fn kept_in(keyring: &Keyring) -> Result<Option<Self>, CertificateError> {
        let text = keyring.authority().map_err(|error| unusable(&error))?;
        text.map(|text| Self::read(&text)).transpose()
    }

    /// Has a server keep it.
    pub fn keep(&self, keyring: &Keyring) -> Result<(), CertificateError> {
        let PemPair { cert_pem: certificate, key_pem: key } = self.signs.to_pem();
        let (stage, other, links, revision) =
            (self.stage, self.other.clone(), self.links.clone(), self.revision);
        let needs_backup = self.needs_backup;
        let text =
            serde_json::to_vec(&Stored { certificate, key, stage, other, links, revision, needs_backup });
        let text = zeroize::Zeroizing::new(text.map_err(|error| unusable(&error))?);
        keyring.keep_authority(&text).map_err(|error| unusable(&error))
    }

    /// The certificates of all that are trusted, PEM; the one that signs comes first.
    pub fn bundle(&self) -> String {
        let other = self.other.as_ref().map(|other| other.certificate.as_str());
        self.signs.cert_pem().to_owned() + other.unwrap_or_default()
    }

    /// Whether those who trust the authorities of a PEM text trust what it signs.
    pub fn is_in(&self, trusted: &str) -> bool {
        trusted.contains(self.signs.cert_pem().trim())
    }

    /// Returns the stage and the authority names on which decisions about members are based.
    pub fn authorities(&self) -> Authorities {
        Authorities {
            stage: self.stage,
            signs: name_of(self.signs.cert_pem()),
            other: self.other.as_ref().map(|other| name_of(&other.certificate)),
        }
    }

    /// Names of the authorities in whose place it came.
    pub fn before(&self) -> Vec<String> {
        let issuer = |link: &String| CertInfo::from_pem(link).ok().map(|info| info.issuer_common_name);
        self.links.iter().filter_map(issuer).collect()
    }

    /// Certificates of a member: its own, and those that tell older members why to trust it.
    fn chain(&self, own: String) -> String {
        own + &self.links.concat()
    }

    fn days(&self, now: SystemTime) -> u32 {
        let ends = CertInfo::from_pem(self.signs.cert_pem()).map_or(0, |info| info.not_after_s);
        rollover::days(Timestamp(ends.saturating_mul(1_000_000_000)), now.into())
    }

    fn request(&self, request: &LeafRequest, now: SystemTime) -> LeafRequest {
        LeafRequest { days: self.days(now).min(request.days), ..request.clone() }
    }

    /// Makes a key and its certificate.
    pub fn issue(&self, request: &LeafRequest, now: SystemTime) -> Result<PemPair, CertificateError> {
        let pair = self.signs.issue(&self.request(request, now), now).map_err(certificate_error)?;
        Ok(PemPair { cert_pem: self.chain(pair.cert_pem), ..pair })
    }

    /// Signs what a host asks for.
    pub fn sign(
        &self,
        asked: &str,
        request: &LeafRequest,
        now: SystemTime,
    ) -> Result<String, CertificateError> {
        let signed = self.signs.sign(asked, &self.request(request, now), now);
        signed.map(|own| self.chain(own)).map_err(certificate_error)
    }

    /// Signs a member's certificate anew.
    pub fn renew(&self, presented: &Presented, now: SystemTime) -> Result<String, CertificateError> {
        let signed = self.signs.renew(presented, self.days(now), now);
        signed.map(|own| self.chain(own)).map_err(certificate_error)
    }

    /// The same for a certificate in a file, which keeps its lifetime; none if it has ended or is another authority's. The
    /// one that this authority replaces counts as long as it is trusted.
    pub fn prolong(
        &self,
        presented: &Presented,
        now: SystemTime,
    ) -> Result<Option<String>, CertificateError> {
        const DAY_S: i64 = 24 * 3_600;
        let info = presented.info().map_err(certificate_error)?;
        let held = holding(&info, "");
        let is_replaced = self.before().contains(&held.signed_by)
            && each(self.signs.cert_pem()).any(|one| name_of(&one) == held.signed_by);
        let is_ours = is_replaced || held.signed_by == name_of(self.signs.cert_pem());
        if !is_ours || held.ends <= now.into() {
            return Ok(None);
        }
        let life = u32::try_from((info.not_after_s - info.not_before_s) / DAY_S).unwrap_or(0).max(1);
        let signed = self.signs.renew(presented, self.days(now).min(life), now);
        signed.map(|own| Some(self.chain(own))).map_err(certificate_error)
    }

    /// The authority after a step of its rollover, which the caller has permitted.
    pub fn after(&self, step: Step, now: SystemTime) -> Result<Self, CertificateError> {
        let load = |pair: &PemPair| ClusterCa::load(&pair.cert_pem, &pair.key_pem).map_err(certificate_error);
        let (own, revision) = (self.signs.to_pem(), self.revision + 1);
        let links = self.links.clone();
        match (step, &self.other) {
            (Step::Begin, _) => {
                let PemPair { cert_pem: certificate, key_pem: key } = new_ca()?.to_pem();
                let other = Some(Other { certificate, key });
                Ok(Self {
                    signs: load(&own)?,
                    stage: Stage::Introduced,
                    other,
                    links,
                    revision,
                    needs_backup: false,
                })
            }
            (Step::Renew, Some(next)) => {
                let next = PemPair { cert_pem: next.certificate.clone(), key_pem: next.key.clone() };
                self.replaced_by(load(&next)?, now)
            }
            (Step::Renew | Step::Finish, _) => Ok(Self {
                signs: load(&own)?,
                stage: Stage::Settled,
                other: None,
                links,
                revision,
                needs_backup: true,
            }),
        }
    }

    /// The authority after a snapshot has taken it along.
    #[must_use]
    pub fn backed_up(self) -> Self {
        Self { revision: self.revision + 1, needs_backup: false, ..self }
    }

    /// Has another authority sign from now on, whom this one vouches for.
    pub fn replaced_by(&self, next: ClusterCa, now: SystemTime) -> Result<Self, CertificateError> {
        let link = self.signs.vouch_for(&next, now).map_err(certificate_error)?;
        let links = [link].into_iter().chain(self.links.iter().cloned()).take(LINKS).collect();
        let other = Other { certificate: self.signs.cert_pem().to_owned(), key: String::new() };
        let revision = self.revision + 1;
        Ok(Self {
            signs: next,
            stage: Stage::Replacing,
            other: Some(other),
            links,
            revision,
            needs_backup: false,
        })
    }

    /// Whether this is another one, or came in its place.
    pub fn follows_on(&self, other: &Self) -> bool {
        let (name, ours) = (name_of(other.signs.cert_pem()), self.authorities());
        ours.trusted().contains(&name) || self.before().contains(&name)
    }

    /// The part that signs, of one that comes from elsewhere.
    pub fn into_signing(self) -> ClusterCa {
        self.signs
    }
}

/// Builds the request for a certificate of the region.
pub(crate) fn request(role: Role, region: &Region) -> LeafRequest {
    LeafRequest { days: rollover::MOST_DAYS, ..LeafRequest::new(role, region.clone()) }
}
