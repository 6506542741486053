//! The key that operators keep for the root keys in saved states.
//!
//! Any file of random bytes is one: its SHA-256 is the secret, from which HKDF makes the key of AES-256-GCM and a name
//! by which people tell keys apart. Limits: it is no password; whoever can guess the file can open what it sealed.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use aws_lc_rs::aead::{AES_256_GCM, Aad, NONCE_LEN, Nonce, RandomizedNonceKey};
use aws_lc_rs::digest::{SHA256, digest};
use aws_lc_rs::hkdf::{HKDF_SHA256, Prk};
use zeroize::Zeroizing;

use crate::KeyringError;

/// Size of the secret, and of what is derived from it.
const BYTES: usize = 32;
/// The smallest file that can hold enough randomness.
const LEAST: u64 = 32;
/// The largest file that is read.
const MOST: u64 = 64 << 10;
/// Different bytes that even 32 random hexadecimal digits have.
const LEAST_DIFFERENT: usize = 8;
/// Digits of a key's name.
const NAME_DIGITS: usize = 16;
/// Names the purpose, so that nothing else that the key may seal is taken for root keys.
const PURPOSE: &[u8] = b"nomadctl root keys in a saved state 1";

/// An error that makes a file unusable as the key for saved states.
#[derive(Debug, thiserror::Error)]
pub enum SnapshotKeyError {
    /// It cannot be read.
    #[error("cannot read the key file {}: {source}", path.display())]
    File {
        /// The file.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// It cannot hold enough randomness.
    #[error(
        "{} is not a valid key: it needs {LEAST} to {MOST} random bytes; `nomadctl operator snapshot key FILE` makes one",
        path.display()
    )]
    NotRandom {
        /// The file.
        path: PathBuf,
    },
}

/// The source of the key that seals the root keys in a saved state.
#[derive(Debug)]
pub enum KeySource {
    /// One that the caller has.
    Given(SnapshotKey),
    /// The one that the servers' configuration names, if it names one.
    Configured,
    /// None: root keys are left out.
    None,
}

/// The key that operators keep for the root keys in saved states.
pub struct SnapshotKey(Zeroizing<[u8; BYTES]>);

impl std::fmt::Debug for SnapshotKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("SnapshotKey").field(&self.name()).finish()
    }
}

impl SnapshotKey {
    /// Reads a key from its file. White space at the end does not count: editors add it.
    ///
    /// # Errors
    /// It cannot be read, or cannot hold enough randomness.
    pub fn read(path: &Path) -> Result<Self, SnapshotKeyError> {
        let failed = |source| SnapshotKeyError::File { path: path.to_owned(), source };
        let mut bytes = Zeroizing::new(Vec::new());
        File::open(path).map_err(failed)?.take(MOST + 1).read_to_end(&mut bytes).map_err(failed)?;
        let different = bytes.iter().collect::<BTreeSet<_>>().len();
        if !(LEAST..=MOST).contains(&(bytes.len() as u64)) || different < LEAST_DIFFERENT {
            return Err(SnapshotKeyError::NotRandom { path: path.to_owned() });
        }
        let secret = digest(&SHA256, bytes.trim_ascii_end());
        Self::from_secret(secret.as_ref()).ok_or_else(|| failed(io::ErrorKind::InvalidData.into()))
    }

    /// The key of a secret that [`SnapshotKey::secret`] gave out.
    #[must_use]
    pub fn from_secret(secret: &[u8]) -> Option<Self> {
        Some(Self(Zeroizing::new(secret.try_into().ok()?)))
    }

    /// All that a server needs to use the key.
    #[must_use]
    pub fn secret(&self) -> &[u8] {
        &*self.0
    }

    /// The name by which people tell keys apart; it says nothing about the secret.
    #[must_use]
    pub fn name(&self) -> String {
        let bytes = self.derive(b"name");
        let digits = bytes.iter().map(|byte| format!("{byte:02x}"));
        digits.take(NAME_DIGITS / 2).collect()
    }

    pub(crate) fn seal(&self, plain: &[u8]) -> Result<Vec<u8>, KeyringError> {
        let failed = |_| KeyringError::Crypto("encrypt root keys for a snapshot");
        let mut bytes = plain.to_vec();
        let nonce = self.cipher().map_err(failed)?.seal_in_place_append_tag(Aad::from(PURPOSE), &mut bytes);
        Ok([nonce.map_err(failed)?.as_ref().as_slice(), &bytes].concat())
    }

    pub(crate) fn open(&self, sealed: &[u8]) -> Result<Zeroizing<Vec<u8>>, KeyringError> {
        let failed = || KeyringError::Crypto("decrypt the root keys of a snapshot");
        let (nonce, bytes) = sealed.split_at_checked(NONCE_LEN).ok_or_else(failed)?;
        let nonce = Nonce::try_assume_unique_for_key(nonce).map_err(|_| failed())?;
        let mut bytes = Zeroizing::new(bytes.to_vec());
        let cipher = self.cipher().map_err(|_| failed())?;
        let length = cipher.open_in_place(nonce, Aad::from(PURPOSE), &mut bytes).map_err(|_| failed())?.len();
        bytes.truncate(length);
        Ok(bytes)
    }

    fn cipher(&self) -> Result<RandomizedNonceKey, aws_lc_rs::error::Unspecified> {
        RandomizedNonceKey::new(&AES_256_GCM, &*self.derive(b"root keys"))
    }

    /// Makes 32 bytes for one use of the key.
    fn derive(&self, purpose: &[u8]) -> Zeroizing<[u8; BYTES]> {
        let mut bytes = Zeroizing::new([0; BYTES]);
        let (secret, purpose) = (Prk::new_less_safe(HKDF_SHA256, self.secret()), [purpose]);
        let derived = secret.expand(&purpose, HKDF_SHA256).and_then(|derived| derived.fill(&mut *bytes));
        derived.expect("HKDF has 32 bytes for everybody");
        bytes
    }
}
