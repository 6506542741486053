//! The CA of the service mesh. Each root key has one whose key is derived from it, so every server can sign and nothing
//! more is stored.
//!
//! It is not the CA of the agents: a service's certificate must not pass as an agent's.

use aws_lc_rs::agreement::{ECDH_P256, PrivateKey};
use aws_lc_rs::encoding::{AsDer, Pkcs8V1Der};
use aws_lc_rs::hkdf::{HKDF_SHA256, Salt};
use primitives::{Blob, RootKeyId, Timestamp};
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer,
    KeyPair, KeyUsagePurpose, SanType, SerialNumber, SubjectPublicKeyInfo,
};
use time::OffsetDateTime;
use zeroize::Zeroizing;

use crate::{Keyring, KeyringError};

/// Separates this use of a root key from any other. Changing it would change every cluster's CA.
const DERIVATION_SALT: &[u8] = b"nomadctl mesh CA 1";
const SERIAL_BYTES: usize = 16;

impl Keyring {
    /// Returns the certificate of a root key's CA, in DER. Servers make different bytes for the same CA.
    ///
    /// # Errors
    /// The key is not here.
    pub fn mesh_root(&self, key: RootKeyId) -> Result<Blob, KeyringError> {
        let certificate = ca_params(key).self_signed(&self.mesh_key(key)?);
        Ok(certificate.map_err(|_| KeyringError::Crypto("sign the mesh's root"))?.der().to_vec().into())
    }

    /// Returns the CA of `key` as that of `earlier` signs it, in DER.
    ///
    /// # Errors
    /// One of the keys is not here.
    pub fn cross_sign_mesh_root(&self, key: RootKeyId, earlier: RootKeyId) -> Result<Blob, KeyringError> {
        let issuer = Issuer::new(ca_params(earlier), self.mesh_key(earlier)?);
        let certificate = ca_params(key).signed_by(&self.mesh_key(key)?, &issuer);
        Ok(certificate.map_err(|_| KeyringError::Crypto("cross-sign the mesh's root"))?.der().to_vec().into())
    }

    /// Signs a certificate that binds a public key (a `SubjectPublicKeyInfo` in DER) to a SPIFFE ID.
    ///
    /// # Errors
    /// The root key is not here, or the public key is invalid.
    pub fn sign_mesh_certificate(
        &self,
        key: RootKeyId,
        spiffe_id: &str,
        public_key: &[u8],
        validity: std::ops::Range<Timestamp>,
    ) -> Result<Blob, KeyringError> {
        let issuer = Issuer::new(ca_params(key), self.mesh_key(key)?);
        let public_key = SubjectPublicKeyInfo::from_der(public_key)
            .map_err(|_| KeyringError::Crypto("read a public key"))?;
        let certificate =
            leaf_params(spiffe_id, validity).and_then(|params| params.signed_by(&public_key, &issuer).ok());
        Ok(certificate.ok_or(KeyringError::Crypto("sign a mesh certificate"))?.der().to_vec().into())
    }

    fn mesh_key(&self, key: RootKeyId) -> Result<KeyPair, KeyringError> {
        let secret = Salt::new(HKDF_SHA256, DERIVATION_SALT).extract(self.root(key)?.bytes());
        // One in four billion numbers is too large for the curve.
        let derive = |attempt: u8| {
            let mut scalar = Zeroizing::new([0; 32]);
            secret.expand(&[&[attempt]], HKDF_SHA256).ok()?.fill(&mut *scalar).ok()?;
            let pkcs8: Pkcs8V1Der<'_> =
                PrivateKey::from_private_key(&ECDH_P256, &*scalar).ok()?.as_der().ok()?;
            KeyPair::try_from(pkcs8.as_ref()).ok()
        };
        (0..u8::MAX).find_map(derive).ok_or(KeyringError::Crypto("derive the mesh's CA"))
    }
}

fn ca_params(key: RootKeyId) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name = common_name(&format!("nomadctl mesh CA {key}"));
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
    params
}

fn leaf_params(spiffe_id: &str, validity: std::ops::Range<Timestamp>) -> Option<CertificateParams> {
    let time = |time: Timestamp| OffsetDateTime::from_unix_timestamp_nanos(time.0.into()).ok();
    let mut serial = [0; SERIAL_BYTES];
    aws_lc_rs::rand::fill(&mut serial).ok()?;

    let mut params = CertificateParams::default();
    params.distinguished_name = common_name("nomadctl mesh service");
    params.subject_alt_names = vec![SanType::URI(spiffe_id.try_into().ok()?)];
    params.serial_number = Some(SerialNumber::from_slice(&serial));
    (params.not_before, params.not_after) = (time(validity.start)?, time(validity.end)?);
    params.is_ca = IsCa::ExplicitNoCa;
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    params.extended_key_usages =
        vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
    params.use_authority_key_identifier_extension = true;
    Some(params)
}

fn common_name(name: &str) -> DistinguishedName {
    let mut subject = DistinguishedName::new();
    subject.push(DnType::CommonName, name);
    subject
}
