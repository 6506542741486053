//! The headers by which an allocation asks for the data of the one that it replaces, and learns where that is.

use http::HeaderName;
use primitives::{AllocId, SecretId};
use sha2::{Digest as _, Sha256};

/// Says which allocation replaces the one that is asked for, and proves that its node asks.
pub const HEIR: HeaderName = HeaderName::from_static("x-nomad-heir");
/// Tells an heir the name of the node that has the data, percent-encoded.
pub const DATA_NODE: HeaderName = HeaderName::from_static("x-nomad-data-node");
/// Tells an heir the directory that has the data, percent-encoded.
pub const DATA_PATH: HeaderName = HeaderName::from_static("x-nomad-data-path");
/// Tells an heir that it has to wait because the node with the data cannot be reached.
pub const DATA_UNREACHABLE: HeaderName = HeaderName::from_static("x-nomad-data-unreachable");
/// Tells an heir that it has to wait, without a limit of its own, because the node with the data is silent and may come back.
pub const DATA_AWAITED: HeaderName = HeaderName::from_static("x-nomad-data-awaited");

/// Returns the value of [`HEIR`] by which the node with this secret asks for the data of `previous`.
#[must_use]
pub fn heir_proof(heir: AllocId, previous: AllocId, secret: SecretId) -> String {
    let digest = Sha256::new().chain_update(secret.0.to_be_bytes()).chain_update(previous.0.to_be_bytes());
    let proof: String = digest.finalize().iter().map(|byte| format!("{byte:02x}")).collect();
    format!("{heir} {proof}")
}
