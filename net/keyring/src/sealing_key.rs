//! The sealing key: a server's own key pair, to which others seal what only it may read.
//!
//! Its file and the messages that carry its public half call it `door`, a name that is stored and sent.

use rustls::crypto::aws_lc_rs::hpke::DH_KEM_X25519_HKDF_SHA256_AES_256 as SUITE;
use rustls::crypto::hpke::{EncapsulatedSecret, Hpke as _, HpkePrivateKey, HpkePublicKey};
use zeroize::Zeroizing;

use crate::KeyringError;

/// Names the purpose, so that nothing that was sealed for another one is taken for a root key.
const PURPOSE: &[u8] = b"nomadctl root key 1";
/// Size of a key of either kind, and of what stands before sealed bytes.
const KEY_BYTES: usize = 32;

/// A server's key pair for sealed messages.
pub(crate) struct SealingKey {
    public: Vec<u8>,
    private: HpkePrivateKey,
}

impl SealingKey {
    pub(crate) fn new() -> Result<Self, KeyringError> {
        let (public, private) = SUITE.generate_key_pair().map_err(|_| KeyringError::Crypto("make a key"))?;
        Ok(Self { public: public.0, private })
    }

    /// The address to seal for.
    pub(crate) fn public(&self) -> &[u8] {
        &self.public
    }

    pub(crate) fn to_bytes(&self) -> Zeroizing<Vec<u8>> {
        Zeroizing::new([self.public.as_slice(), self.private.secret_bytes()].concat())
    }

    pub(crate) fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (public, private) = bytes.split_at_checked(KEY_BYTES)?;
        (private.len() == KEY_BYTES)
            .then(|| Self { public: public.to_vec(), private: HpkePrivateKey::from(private.to_vec()) })
    }

    /// Reads what was sealed for this key; `about` must be what it was sealed with.
    pub(crate) fn open(&self, about: &[u8], sealed: &[u8]) -> Result<Zeroizing<Vec<u8>>, KeyringError> {
        let failed = || KeyringError::Crypto("decrypt a root key that was encrypted for this server");
        let (secret, bytes) = sealed.split_at_checked(KEY_BYTES).ok_or_else(failed)?;
        let secret = EncapsulatedSecret(secret.to_vec());
        let plain = SUITE.open(&secret, PURPOSE, about, bytes, &self.private).map_err(|_| failed())?;
        Ok(Zeroizing::new(plain))
    }
}

/// Seals bytes for the owner of that public key.
pub(crate) fn seal_for(public: &[u8], about: &[u8], plain: &[u8]) -> Result<Vec<u8>, KeyringError> {
    let recipient = HpkePublicKey(public.to_vec());
    let sealed = SUITE.seal(PURPOSE, about, plain, &recipient);
    let (secret, bytes) =
        sealed.map_err(|_| KeyringError::Crypto("encrypt a root key for another server"))?;
    Ok([secret.0, bytes].concat())
}
