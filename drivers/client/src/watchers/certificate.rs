//! Certificates of `pkiCert`, from a response of Vault or from the file that they were rendered to.

use integrations::{Lease, chance};
use model::{Nanos, Timestamp};
use serde_json::{Value, json};
use x509_parser::pem::parse_x509_pem;

use crate::shared::access::Issued;

/// Sorts the PEM blocks of a new certificate. Its life counts from now: Vault backdates it, which would make a
/// short-lived one due at once.
pub(super) fn from_response(response: &Value, now: Timestamp) -> Option<Issued> {
    let data = &response["data"];
    let chain = data["ca_chain"].as_array().into_iter().flatten();
    let parts = [&data["certificate"], &data["private_key"], &data["issuing_ca"]].into_iter().chain(chain);
    let issued = from_text(&parts.filter_map(Value::as_str).collect::<Vec<_>>().join("\n"), None)?;
    let left = issued.lease.expires.since(now).to_duration().as_secs();
    (left > 0).then(|| Issued { lease: Lease::fixed(now, left, chance()), ..issued })
}

/// Sorts the PEM blocks in a text; none unless it has exactly one leaf certificate, of this common name if one is given.
pub(super) fn from_text(text: &str, common_name: Option<&str>) -> Option<Issued> {
    let (mut leaves, mut chain, mut key) = (Vec::new(), Vec::new(), String::new());
    for (label, block) in blocks(text) {
        if label.ends_with("PRIVATE KEY") {
            key = block;
            continue;
        }
        let (_, pem) = parse_x509_pem(block.as_bytes()).ok()?;
        let Ok(certificate) = pem.parse_x509() else { continue };
        if !certificate.is_ca() {
            let name = certificate.subject().iter_common_name().next().and_then(|name| name.as_str().ok());
            if common_name.is_some() && name != common_name {
                return None;
            }
            let validity = certificate.validity();
            leaves.push((block, validity.not_before.timestamp(), validity.not_after.timestamp()));
        } else if !chain.contains(&block) {
            chain.push(block);
        }
    }
    leaves.dedup();
    let [(leaf, start, end)] = leaves.as_slice() else { return None };
    let since = Timestamp(Nanos::from_secs(i64::from(u32::try_from(*start).ok()?)).0);
    let issuer = chain.first().cloned().unwrap_or_default();
    Some(Issued {
        response: json!({ "Cert": leaf, "Key": key, "CA": issuer, "CAChain": chain }).into(),
        memory: None,
        lease: Lease::fixed(since, u64::try_from(end - start).ok()?, chance()),
    })
}

/// The PEM blocks of a text with their labels, without the indentation that a template may have added.
fn blocks(text: &str) -> impl Iterator<Item = (&str, String)> {
    text.split("-----BEGIN ").skip(1).filter_map(|rest| {
        let (label, rest) = rest.split_once("-----")?;
        let lines: Vec<&str> = rest.split_once("-----END ")?.0.split_whitespace().collect();
        Some((label, format!("-----BEGIN {label}-----\n{}\n-----END {label}-----\n", lines.join("\n"))))
    })
}
