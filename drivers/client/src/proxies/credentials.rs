//! The key and the certificates of a proxy. The key is made here, and only its public part goes to the servers.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use mesh::config::Credentials;
use model::{AllocId, Blob, MeshCertificate, MeshRoot, Name, Timestamp};
use rcgen::{KeyPair, PublicKeyData as _};

use crate::{LinkError, ServerLink, clock};

const NANOS_PER_SECOND: i64 = 1_000_000_000;
/// The time that other proxies get to learn of a new root before certificates are signed with it. Servers before 0.4 do not
/// cross-sign.
pub(super) const ROOT_SPREAD_TIME: Duration = Duration::from_secs(10);

/// New credentials.
pub(super) struct Issued {
    pub(super) credentials: Credentials,
    /// Whether they are not valid by this host's clock.
    pub(super) is_clock_wrong: bool,
}

pub(super) async fn request(
    link: &dyn ServerLink,
    alloc: AllocId,
    service: &Name,
    roots: &[MeshRoot],
) -> Result<Issued, LinkError> {
    let key =
        KeyPair::generate().map_err(|error| LinkError::Unavailable(format!("cannot make a key: {error}")))?;
    let signed =
        link.mesh_certificates(alloc, Name::clone(service), key.subject_public_key_info().into()).await?;
    let first =
        signed.first().ok_or_else(|| LinkError::Refused("the proxy speaks for no service".to_owned()))?;

    let now = clock::now();
    let certificate = |signed: &MeshCertificate| {
        let chain = std::iter::once(&signed.certificate).chain(&signed.cross_signed);
        (Name::clone(&signed.service), chain.map(pem).collect())
    };
    let credentials = Credentials {
        key: key.serialize_pem(),
        certificates: signed.iter().map(certificate).collect(),
        roots: roots_pem(roots),
        issuer: first.issuer.to_string(),
        not_before: first.not_before.0 / NANOS_PER_SECOND,
        renew_at: (first.not_before.0 + (first.not_after.0 - first.not_before.0) / 2) / NANOS_PER_SECOND,
    };
    Ok(Issued { credentials, is_clock_wrong: !(first.not_before..first.not_after).contains(&now) })
}

/// Whether half of the certificates' time is over, or has not begun, by the servers' clock.
pub(super) const fn is_due(credentials: &Credentials, now: Timestamp) -> bool {
    let second = now.0 / NANOS_PER_SECOND;
    second < credentials.not_before || second >= credentials.renew_at
}

/// Whether the certificates have begun and have a quarter of their time left, by this host's clock.
pub(super) fn is_still_good(credentials: &Credentials) -> bool {
    let Credentials { not_before, renew_at, .. } = *credentials;
    (not_before..renew_at + (renew_at - not_before) / 2).contains(&(clock::now().0 / NANOS_PER_SECOND))
}

/// Whether another root key than the active one has signed them. It may be deleted, and its root with it.
pub(super) fn is_outdated(credentials: &Credentials, roots: &[MeshRoot]) -> bool {
    roots.iter().any(|root| root.active && root.key.to_string() != credentials.issuer)
}

pub(super) fn roots_pem(roots: &[MeshRoot]) -> String {
    roots.iter().map(|root| pem(&root.certificate)).collect()
}

fn pem(certificate: &Blob) -> String {
    let lines: Vec<String> = certificate.0.chunks(48).map(|bytes| STANDARD.encode(bytes)).collect();
    format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", lines.join("\n"))
}
