//! Products of root keys: sealed bytes, and the public key for signatures.

use serde::{Deserialize, Serialize};

use crate::{Blob, RootKeyId};

/// Bytes that only the holder of a root key can read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sealed {
    /// The key.
    pub key: RootKeyId,
    /// The bytes, with all that is needed to open them but the key.
    pub data: Blob,
}

/// An RSA key with which signatures are checked (RS256). Both numbers are big-endian.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PublicKey {
    /// The modulus.
    pub modulus: Blob,
    /// The exponent.
    pub exponent: Blob,
}
