//! Certificate files.
//!
//! Limits: an existing file is never overwritten; keys are readable by their owner only.

use std::io::Write as _;
use std::path::Path;

use frontend::format::Clock;
use frontend::{CommandError, ErrorKind};
use os::fs::OpenOptionsExt as _;
use serde_json::{Value, json};
use wire::ca::CertInfo;

/// Writes new files, the first of which is a certificate and the second its key.
pub(super) fn write_pair(cert: (&str, &str), key: (&str, &str)) -> Result<(), CommandError> {
    // Both are looked for before either is written.
    expect_absent(&[cert.0, key.0])?;
    write_new(cert, 0o644)?;
    write_new(key, 0o600)
}

/// Refuses to go on where one of the files exists.
pub(super) fn expect_absent(paths: &[&str]) -> Result<(), CommandError> {
    match paths.iter().find(|path| Path::new(path).exists()) {
        Some(path) => Err(CommandError::conflict(format!("{path} already exists"))),
        None => Ok(()),
    }
}

/// Writes a new file.
pub(super) fn write_new((path, text): (&str, &str), mode: u32) -> Result<(), CommandError> {
    let failed = |error: std::io::Error| CommandError::io(format!("Error writing {path}: {error}"));
    let mut options = std::fs::OpenOptions::new();
    let mut file = options.write(true).create_new(true).mode(mode).open(path).map_err(failed)?;
    file.write_all(text.as_bytes()).map_err(failed)
}

/// Reads a text file.
pub(super) fn read(path: &str) -> Result<String, CommandError> {
    let failed = |error: std::io::Error| CommandError::io(format!("Error reading {path}: {error}"));
    std::fs::read_to_string(path).map_err(failed)
}

/// Reads the first certificate of a file.
pub(super) fn read_certificate(path: &str) -> Result<CertInfo, CommandError> {
    CertInfo::from_pem(&read(path)?)
        .map_err(|error| CommandError::caused_by(error).of_kind(ErrorKind::Invalid))
}

/// Returns when a certificate expires.
pub(super) fn expiry(info: &CertInfo, clock: &Clock) -> String {
    clock.absolute(info.not_after_s.saturating_mul(1_000_000_000))
}

/// Returns the details of a certificate for scripts.
pub(super) fn document(info: &CertInfo, clock: &Clock) -> Value {
    json!({
        "SerialNumber": info.serial_number, "IssuerCommonName": info.issuer_common_name, "CommonName": info.common_name,
        "NotAfter": expiry(info, clock), "IsCA": info.is_ca, "DNSNames": info.dns_names, "IPAddresses": info.addresses,
        "PermittedDNSDomains": info.permitted_domains,
    })
}

/// Words why a folder has no authority that can sign.
pub(super) fn no_authority(reason: impl std::fmt::Display) -> CommandError {
    CommandError::because(reason)
        .hint("Run this as root on the first server, with the folder of 'nomadctl tls init' as -dir.")
}
