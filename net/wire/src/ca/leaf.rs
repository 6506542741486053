//! Role certificates: what servers, clients and command lines present.
//!
//! Purpose: sign a certificate named `ROLE.REGION.nomad`, with `localhost` and 127.0.0.1 for local use.
//! Limits: the caller decides who gets one; nothing is checked but the names' form.

use std::net::{IpAddr, Ipv4Addr};
use std::time::SystemTime;

use rcgen::{
    CertificateParams, CertificateSigningRequestParams, DnType, ExtendedKeyUsagePurpose, KeyPair,
    KeyUsagePurpose, PublicKeyData, SanType, SubjectPublicKeyInfo,
};
use rustls_pki_types::{CertificateDer, pem::PemObject};

use super::authority::{fresh_serial, validity};
use super::{CaError, CertInfo, ClusterCa};
use crate::{PeerIdentity, Region, Role};

/// A certificate and its private key as PEM texts.
#[derive(Clone)]
pub struct PemPair {
    /// The certificate.
    pub cert_pem: String,
    /// The private key (PKCS #8). Keep it secret.
    pub key_pem: String,
}

impl std::fmt::Debug for PemPair {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("PemPair").field("cert_pem", &self.cert_pem).finish_non_exhaustive()
    }
}

/// The parameters of a new role certificate.
#[derive(Clone, Debug)]
pub struct LeafRequest {
    /// The holder's role.
    pub role: Role,
    /// The holder's region.
    pub region: Region,
    /// Days from now until it expires.
    pub days: u32,
    /// Domain of the first name, `nomad` by default. Agents accept `nomad` only.
    pub domain: String,
    /// Further DNS names.
    pub additional_dns_names: Vec<String>,
    /// Further addresses.
    pub additional_addresses: Vec<IpAddr>,
    /// Whether the holder has shown nothing to get it, which the certificate then says.
    pub unproven: bool,
}

/// The organizational unit that marks a certificate as unproven.
pub(super) const UNPROVEN: &str = "joined without a proof";

impl LeafRequest {
    /// A certificate with default names, valid for a year.
    #[must_use]
    pub fn new(role: Role, region: Region) -> LeafRequest {
        LeafRequest {
            role,
            region,
            days: 365,
            domain: crate::role::DOMAIN.to_owned(),
            additional_dns_names: Vec::new(),
            additional_addresses: Vec::new(),
            unproven: false,
        }
    }

    fn common_name(&self) -> String {
        format!("{}.{}.{}", self.role.label(), self.region, self.domain)
    }

    fn names(&self) -> impl Iterator<Item = String> {
        [self.common_name(), "localhost".to_owned()]
            .into_iter()
            .chain(self.additional_dns_names.iter().cloned())
    }

    fn addresses(&self) -> impl Iterator<Item = IpAddr> {
        [IpAddr::V4(Ipv4Addr::LOCALHOST)].into_iter().chain(self.additional_addresses.iter().copied())
    }
}

/// A certificate as a peer has presented it in a handshake, which proves that it has the key.
pub struct Presented(pub(crate) Vec<u8>);

impl Presented {
    /// The own certificate of a process, PEM, which has the key as well.
    pub fn own(pem: &str) -> Result<Presented, CaError> {
        let der = CertificateDer::from_pem_slice(&text::clean_pem(pem));
        der.map(|der| Presented(der.to_vec()))
            .map_err(|error| CaError::Read { reason: crate::describe_pem_error(&error) })
    }

    /// Describes it.
    pub fn info(&self) -> Result<CertInfo, CaError> {
        CertInfo::from_der(&self.0)
    }
}

/// Makes a key and a request to have it signed: what a new host begins with. Returns both as PEM texts.
pub fn key_and_request() -> Result<(String, String), CaError> {
    let failed = |source| CaError::Make { subject: "a signing request".to_owned(), source };
    let key = KeyPair::generate().map_err(failed)?;
    let request = CertificateParams::default().serialize_request(&key).map_err(failed)?;
    Ok((key.serialize_pem(), request.pem().map_err(failed)?))
}

impl ClusterCa {
    /// Makes a key and signs a role certificate for it, valid from `now` on.
    pub fn issue(&self, request: &LeafRequest, now: SystemTime) -> Result<PemPair, CaError> {
        let key =
            KeyPair::generate().map_err(|source| CaError::Make { subject: request.common_name(), source })?;
        Ok(PemPair { cert_pem: self.certify(&key, request, now)?, key_pem: key.serialize_pem() })
    }

    /// Signs a role certificate for the key of another host, which has made the signing request `asked` (PEM). Its names are
    /// those of `request`: what the host would like to be called does not count.
    pub fn sign(&self, asked: &str, request: &LeafRequest, now: SystemTime) -> Result<String, CaError> {
        let asked = CertificateSigningRequestParams::from_pem(asked)
            .map_err(|source| CaError::Make { subject: request.common_name(), source })?;
        self.certify(&asked.public_key, request, now)
    }

    /// Signs a certificate anew, which its holder has proven to own: the same key and names, valid from `now` on.
    pub fn renew(&self, certificate: &Presented, days: u32, now: SystemTime) -> Result<String, CaError> {
        let info = CertInfo::from_der(&certificate.0)?;
        let failed = |source| CaError::Make { subject: info.common_name.clone(), source };
        let unreadable = |error: &dyn std::fmt::Display| CaError::Read { reason: error.to_string() };
        let (_, parsed) =
            x509_parser::parse_x509_certificate(&certificate.0).map_err(|error| unreadable(&error))?;
        let key = SubjectPublicKeyInfo::from_der(parsed.public_key().raw).map_err(failed)?;
        let identity = PeerIdentity::from_chain(&[CertificateDer::from(certificate.0.as_slice())]);
        let identity = identity.map_err(|error| unreadable(&error))?;
        let mut request = LeafRequest { days, ..LeafRequest::new(identity.role, identity.region) };
        request.unproven = info.unproven;
        let (names, addresses): (Vec<String>, Vec<IpAddr>) =
            (request.names().collect(), request.addresses().collect());
        request.additional_dns_names = info.dns_names;
        request.additional_dns_names.retain(|name| !names.contains(name));
        request.additional_addresses = info.addresses;
        request.additional_addresses.retain(|address| !addresses.contains(address));
        self.certify(&key, &request, now)
    }

    fn certify(
        &self,
        key: &impl PublicKeyData,
        request: &LeafRequest,
        now: SystemTime,
    ) -> Result<String, CaError> {
        let common_name = request.common_name();
        let failed = |source| CaError::Make { subject: common_name.clone(), source };

        let mut params = CertificateParams::default();
        (params.not_before, params.not_after) = validity(now, request.days)?;
        params.serial_number = Some(fresh_serial()?);
        params.distinguished_name = rcgen::DistinguishedName::new();
        params.distinguished_name.push(DnType::CommonName, common_name.as_str());
        if request.unproven {
            params.distinguished_name.push(DnType::OrganizationalUnitName, UNPROVEN);
        }
        for name in request.names() {
            params.subject_alt_names.push(SanType::DnsName(name.try_into().map_err(failed)?));
        }
        params.subject_alt_names.extend(request.addresses().map(SanType::IpAddress));
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature, KeyUsagePurpose::KeyEncipherment];
        params.extended_key_usages = match request.role {
            Role::Server | Role::Client => {
                vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth]
            }
            Role::Cli => vec![ExtendedKeyUsagePurpose::ClientAuth],
        };
        params.use_authority_key_identifier_extension = true;

        Ok(params.signed_by(key, &self.issuer).map_err(failed)?.pem())
    }
}
