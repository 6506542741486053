//! ES512 (ECDSA on P-521), which `jsonwebtoken` lacks.

use aws_lc_rs::signature::{ECDSA_P521_SHA512_FIXED, UnparsedPublicKey};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jsonwebtoken::{AlgorithmFamily, DecodingKeyKind};
use serde_json::Value;

use crate::keys::Key;

pub(crate) const NAME: &str = "ES512";

/// Returns the header of a token that names this algorithm, and no critical extension: none is understood.
pub(crate) fn header(token: &str) -> Option<Value> {
    decode(token.split('.').next()?).filter(|header| header["alg"] == NAME && header["crit"].is_null())
}

/// Returns the claims of a token if `key` has signed it.
pub(crate) fn verify(key: &Key, token: &str) -> Option<Value> {
    let (AlgorithmFamily::Ec, DecodingKeyKind::SecretOrDer(point)) = (key.family, key.key.kind()) else {
        return None;
    };
    let (signed, signature) = token.rsplit_once('.')?;
    let signature = URL_SAFE_NO_PAD.decode(signature).ok()?;
    UnparsedPublicKey::new(&ECDSA_P521_SHA512_FIXED, point).verify(signed.as_bytes(), &signature).ok()?;
    decode(signed.split_once('.')?.1)
}

fn decode(part: &str) -> Option<Value> {
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(part).ok()?).ok()
}
