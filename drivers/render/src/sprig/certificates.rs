//! Private keys and X.509 certificates.
//!
//! Limits: no DSA. `genPrivateKey "rsa"` makes 3,072 bits, since the search for 4,096 would now and then exceed the
//! CPU time limit.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use aws_lc_rs::encoding::AsDer as _;
use aws_lc_rs::signature::{ECDSA_P256_SHA256_ASN1_SIGNING, EcdsaKeyPair, Ed25519KeyPair};
use base64::engine::general_purpose::STANDARD;
use gotmpl::Value;
use pem::{EncodeConfig, LineEnding, Pem};
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer,
    KeyPair, KeyUsagePurpose, PKCS_RSA_SHA256, RsaKeySize, SanType, SerialNumber,
};

use super::random::random_bytes;
use super::{Arguments, Function, base64_decode};

/// Keeps the year of expiry within four digits.
const MAX_DAYS: u64 = 2_000_000;

pub(super) const FUNCTIONS: &[(&str, Function)] = &[
    ("genPrivateKey", |of| of.answer(private_key(of)?)),
    ("genCA", |of| issue(of, authority(of)?, rsa_key(of, RsaKeySize::_2048)?, None)),
    ("genCAWithKey", |of| issue(of, authority(of)?, of.text(2)?, None)),
    ("genSelfSignedCert", |of| issue(of, leaf(of)?, rsa_key(of, RsaKeySize::_2048)?, None)),
    ("genSelfSignedCertWithKey", |of| issue(of, leaf(of)?, of.text(4)?, None)),
    ("genSignedCert", |of| issue(of, leaf(of)?, rsa_key(of, RsaKeySize::_2048)?, Some(of.value(4)?))),
    ("genSignedCertWithKey", |of| issue(of, leaf(of)?, of.text(5)?, Some(of.value(4)?))),
    ("buildCustomCert", |of| {
        let decode = |at| base64_decode(of, at, &STANDARD);
        let pair = certificate_and_key(decode(0)?, decode(1)?);
        parse_issuer(of, &pair)?;
        Ok(pair)
    }),
];

fn private_key(of: &Arguments<'_>) -> gotmpl::Result<String> {
    match of.text(0)?.as_str() {
        "" | "rsa" => rsa_key(of, RsaKeySize::_3072),
        "ecdsa" => {
            let key =
                EcdsaKeyPair::generate(&ECDSA_P256_SHA256_ASN1_SIGNING).map_err(|error| of.failed(error))?;
            let der = key.private_key().as_der().map_err(|error| of.failed(error))?;
            Ok(to_pem("EC PRIVATE KEY", der.as_ref()))
        }
        "ed25519" => {
            // Older releases of OpenSSL cannot read version 2 of PKCS #8.
            let key = Ed25519KeyPair::generate().and_then(|key| key.to_pkcs8v1());
            Ok(to_pem("PRIVATE KEY", key.map_err(|error| of.failed(error))?.as_ref()))
        }
        _ => Err(of.failed("the supported types are rsa, ecdsa and ed25519")),
    }
}

/// Generates a key in the format of PKCS #1, which is the last field of PKCS #8.
fn rsa_key(of: &Arguments<'_>, size: RsaKeySize) -> gotmpl::Result<String> {
    let key = KeyPair::generate_rsa_for(&PKCS_RSA_SHA256, size).map_err(|error| of.failed(error))?;
    let der = yasna::parse_der(key.serialized_der(), |reader| {
        reader.read_sequence(|fields| {
            let _version = fields.next().read_der()?;
            let _algorithm = fields.next().read_der()?;
            fields.next().read_bytes()
        })
    });
    Ok(to_pem("RSA PRIVATE KEY", &der.map_err(|error| of.failed(error))?))
}

fn to_pem(label: &str, der: &[u8]) -> String {
    pem::encode_config(&Pem::new(label, der), EncodeConfig::new().set_line_ending(LineEnding::LF))
}

/// `NAME DAYS`
fn authority(of: &Arguments<'_>) -> gotmpl::Result<CertificateParams> {
    let mut params = base_params(of, of.int(1)?)?;
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.key_usages.push(KeyUsagePurpose::KeyCertSign);
    Ok(params)
}

/// `NAME ADDRESSES DNS_NAMES DAYS`
fn leaf(of: &Arguments<'_>) -> gotmpl::Result<CertificateParams> {
    let mut params = base_params(of, of.int(3)?)?;
    params.is_ca = IsCa::ExplicitNoCa;

    for name in of.list(2)? {
        let parsed = name.as_str().and_then(|name| name.try_into().ok());
        let name = parsed.ok_or_else(|| of.failed(format!("{name} is not a valid DNS name")))?;
        params.subject_alt_names.push(SanType::DnsName(name));
    }
    for address in of.list(1)? {
        let parsed = address.as_str().and_then(|address| address.parse().ok());
        let address = parsed.ok_or_else(|| of.failed(format!("{address} is not a valid IP address")))?;
        params.subject_alt_names.push(SanType::IpAddress(address));
    }
    Ok(params)
}

fn base_params(of: &Arguments<'_>, days: i64) -> gotmpl::Result<CertificateParams> {
    let days = u64::try_from(days).ok().filter(|days| *days <= MAX_DAYS);
    let days = days.ok_or_else(|| of.failed(format!("the validity must be 0 to {MAX_DAYS} days")))?;

    let mut params = CertificateParams::default();
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::CommonName, of.text(0)?);
    params.serial_number = Some(SerialNumber::from_slice(&random_bytes(of)?));
    params.not_before = SystemTime::now().into();
    params.not_after = params.not_before + Duration::from_hours(24 * days);
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature, KeyUsagePurpose::KeyEncipherment];
    params.extended_key_usages =
        vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
    Ok(params)
}

fn issue(
    of: &Arguments<'_>,
    mut params: CertificateParams,
    key_pem: String,
    issuer: Option<&Value>,
) -> gotmpl::Result<Value> {
    let key = KeyPair::from_pem(&key_pem).map_err(|error| of.failed(error))?;
    params.use_authority_key_identifier_extension = issuer.is_some();

    let certificate = match issuer {
        Some(issuer) => params.signed_by(&key, &parse_issuer(of, issuer)?),
        None => params.self_signed(&key),
    };
    let certificate = certificate.map_err(|error| of.failed(error))?;
    Ok(certificate_and_key(of.answer(certificate.pem())?, of.answer(key_pem)?))
}

fn parse_issuer(of: &Arguments<'_>, pair: &Value) -> gotmpl::Result<Issuer<'static, KeyPair>> {
    let field = |name| pair.field(name).and_then(Value::as_str).unwrap_or_default();
    KeyPair::from_pem(field("Key"))
        .and_then(|key| Issuer::from_ca_cert_pem(field("Cert"), key))
        .map_err(|error| of.failed(error))
}

fn certificate_and_key(certificate: Value, key: Value) -> Value {
    Value::Map(Arc::new([("Cert".into(), certificate), ("Key".into(), key)].into()))
}
