//! One root key: AES-256-GCM for variables, RSA with SHA-256 for identities.

use aws_lc_rs::aead::{AES_256_GCM, Aad, NONCE_LEN, Nonce, RandomizedNonceKey};
use aws_lc_rs::encoding::AsDer as _;
use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::rsa::{KeyPair, KeySize};
use aws_lc_rs::signature::{KeyPair as _, RSA_PKCS1_SHA256, RsaPublicKeyComponents};
use primitives::{Blob, PublicKey};
use zeroize::Zeroizing;

use crate::KeyringError;

/// Size of the key of AES-256.
const AES_BYTES: usize = 32;

/// A root key.
pub(crate) struct Root {
    /// The AES key, then the RSA key in PKCS#8.
    bytes: Zeroizing<Vec<u8>>,
    cipher: RandomizedNonceKey,
    signer: KeyPair,
}

impl Root {
    /// Makes one; takes a tenth of a second or a few, mostly for the RSA key.
    pub(crate) fn new() -> Result<Self, KeyringError> {
        let failed = |_| KeyringError::Crypto("make a root key");
        let mut bytes = Zeroizing::new(vec![0; AES_BYTES]);
        aws_lc_rs::rand::fill(&mut bytes).map_err(failed)?;
        let signer = KeyPair::generate(KeySize::Rsa2048).map_err(failed)?;
        bytes.extend_from_slice(signer.as_der().map_err(failed)?.as_ref());
        Self::from_bytes(bytes)
    }

    pub(crate) fn from_bytes(bytes: Zeroizing<Vec<u8>>) -> Result<Self, KeyringError> {
        let damaged = || KeyringError::Crypto("read a root key");
        let (aes, rsa) = bytes.split_at_checked(AES_BYTES).ok_or_else(damaged)?;
        let cipher = RandomizedNonceKey::new(&AES_256_GCM, aes).map_err(|_| damaged())?;
        let signer = KeyPair::from_pkcs8(rsa).map_err(|_| damaged())?;
        Ok(Self { cipher, signer, bytes })
    }

    pub(crate) fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    pub(crate) fn public(&self) -> PublicKey {
        let RsaPublicKeyComponents { n, e } = self.signer.public_key().into();
        PublicKey { modulus: Blob::from(n), exponent: Blob::from(e) }
    }

    /// Encrypts: a random nonce, then the bytes with their tag.
    pub(crate) fn seal(&self, about: &[u8], plain: &[u8]) -> Result<Vec<u8>, KeyringError> {
        let mut bytes = plain.to_vec();
        let sealed = self.cipher.seal_in_place_append_tag(Aad::from(about), &mut bytes);
        let nonce = sealed.map_err(|_| KeyringError::Crypto("encrypt"))?;
        Ok([nonce.as_ref().as_slice(), &bytes].concat())
    }

    pub(crate) fn open(&self, about: &[u8], sealed: &[u8]) -> Result<Vec<u8>, KeyringError> {
        let failed = || KeyringError::Crypto("decrypt");
        let (nonce, bytes) = sealed.split_at_checked(NONCE_LEN).ok_or_else(failed)?;
        let nonce = Nonce::try_assume_unique_for_key(nonce).map_err(|_| failed())?;
        let mut bytes = bytes.to_vec();
        let plain = self.cipher.open_in_place(nonce, Aad::from(about), &mut bytes).map_err(|_| failed())?;
        Ok(plain.to_vec())
    }

    /// Signs with RSASSA-PKCS1-v1_5 and SHA-256 (RS256).
    pub(crate) fn sign(&self, message: &[u8]) -> Result<Vec<u8>, KeyringError> {
        let mut signature = vec![0; self.signer.public_modulus_len()];
        self.signer
            .sign(&RSA_PKCS1_SHA256, &SystemRandom::new(), message, &mut signature)
            .map_err(|_| KeyringError::Crypto("sign"))?;
        Ok(signature)
    }
}
